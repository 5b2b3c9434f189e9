/* watch_record.c - see watch_record.h. */
#include "cli/watch/watch_record.h"

#include "client/client.h"
#include "keyspace/feed_state/feeds.h"

#include <string.h>

enum { WORD_MAX = 32 };

bool fl__watch_position_parse(struct fl__bytes text, struct fl__stream_id *out)
{
    return fl__stream_id_parse(text, 0, out) && (out->seq == 0 || fl__is_feed_number(out->seq));
}

char *fl__watch_id_text(struct fl__stream_id id, char out[FL__WATCH_ID_SIZE])
{
    out[fl__stream_id_print(id, out)] = '\0';
    return out;
}

bool fl__watch_id_shares_epoch(struct fl__stream_id a, struct fl__stream_id b)
{
    return fl__epoch_of(a.seq) == fl__epoch_of(b.seq);
}

struct fl__bytes fl__watch_bytes_at(const struct fl__answer *answer, size_t place)
{
    if (place >= answer->part_count || strchr("$+:", answer->parts[place].kind) == NULL)
        return (struct fl__bytes){NULL, 0};
    return (struct fl__bytes){fl__text_at(answer, place), answer->parts[place].size};
}

/* The value of a name in an array of names and values. */
static struct fl__bytes find_field(const struct fl__answer *answer, size_t array, const char *name)
{
    const size_t place = fl__part_named(answer, array, name);
    return fl__watch_bytes_at(answer, place < fl__part_after(answer, array) ? place : answer->part_count);
}

bool fl__watch_is_word(struct fl__bytes text)
{
    return text.size > 0 && text.size <= WORD_MAX &&
           strspn(text.data, "abcdefghijklmnopqrstuvwxyz0123456789-_") == text.size;
}

bool fl__watch_records_find(const struct fl__answer *answer, size_t *place)
{
    *place = answer->part_count;
    if (answer->parts[0].kind == '_')
        return true;
    /* The reply is [[name, [record, ...]]]. */
    if (!fl__part_holds(answer, 0, "*") || !fl__part_holds(answer, 1, "$*") ||
        fl__part_after(answer, 3) != answer->part_count)
        return false;
    *place = 4;
    return true;
}

bool fl__watch_record_parse(const struct fl__answer *answer, size_t place, struct fl__watch_record *out)
{
    if (!fl__part_holds(answer, place, "$*"))
        return false;
    const size_t fields = place + 2;
    out->op = find_field(answer, fields, "op");
    out->key = (struct fl__watch_key){.name = find_field(answer, fields, "key"),
                                      .type = find_field(answer, fields, "type"),
                                      .value = find_field(answer, fields, "value")};
    return fl__stream_id_parse(fl__watch_bytes_at(answer, place + 1), 0, &out->id) &&
           fl__number_parse(find_field(answer, fields, "left"), &out->left) && out->left >= 0 &&
           out->key.name.data != NULL && fl__watch_is_word(out->op) &&
           (fl__bytes_is(out->op, "set") ? fl__watch_is_word(out->key.type) : out->key.type.data == NULL);
}

bool fl__watch_info_parse(const struct fl__answer *answer, struct fl__watch_info *out)
{
    out->prefix = find_field(answer, 0, "feed-prefix");
    out->has_values = fl__bytes_is(find_field(answer, 0, "feed-values"), "1");
    return out->prefix.data != NULL &&
           fl__stream_id_parse(find_field(answer, 0, "last-generated-id"), 0, &out->last) &&
           fl__stream_id_parse(find_field(answer, 0, "feed-horizon"), 0, &out->horizon);
}
