/* watch_print.c - see watch_print.h. */
#include "cli/watch/watch_print.h"

#include "cli/common/quote.h"
#include "cli/common/table.h"

#include <inttypes.h>

static const char *colour(const struct fl__watch_output *output, enum fl__colour which)
{
    return fl__colour(output->has_colours, which);
}

static void print_json_field(const char *name, struct fl__bytes text, FILE *file)
{
    if (text.data == NULL)
        return;
    fprintf(file, ",\"%s\":", name);
    fl__print_json_string(text, file);
}

static void print_json_key(const struct fl__watch_key *key, FILE *file)
{
    print_json_field("key", key->name, file);
    print_json_field("type", key->type, file);
    print_json_field("value", key->value, file);
}

static void print_text_key(const struct fl__watch_key *key, FILE *file)
{
    fl__print_quoted(key->name, FL__QUOTE_UTF8, file);
    if (key->type.data != NULL)
        fprintf(file, "  %.*s", (int)key->type.size, key->type.data);
    if (key->value.data != NULL) {
        fputs("  ", file);
        fl__print_quoted(key->value, FL__QUOTE_UTF8, file);
    }
    fputc('\n', file);
}

void fl__watch_print_change(const struct fl__watch_output *output, const struct fl__watch_record *record)
{
    const char *id = FL__WATCH_ID_TEXT(record->id);
    if (output->is_json) {
        fprintf(output->file, "{\"event\":\"change\",\"id\":\"%s\"", id);
        print_json_field("op", record->op, output->file);
        print_json_key(&record->key, output->file);
        fprintf(output->file, ",\"left\":%" PRId64 "}\n", record->left);
        return;
    }
    fprintf(output->file, "%s%s  %-4s%s  %s%-7.*s%s  ", colour(output, FL__DIM), id,
            record->left > 0 ? "more" : "end", colour(output, FL__PLAIN),
            colour(output, record->key.type.data != NULL ? FL__GREEN : FL__RED), (int)record->op.size,
            record->op.data, colour(output, FL__PLAIN));
    print_text_key(&record->key, output->file);
}

void fl__watch_print_list_begin(const struct fl__watch_output *output, struct fl__bytes prefix)
{
    if (output->is_json) {
        fputs("{\"event\":\"list-begin\",\"prefix\":", output->file);
        fl__print_json_string(prefix, output->file);
        fputs("}\n", output->file);
        return;
    }
    fprintf(output->file, "%s# listing of %s", colour(output, FL__BOLD),
            prefix.size > 0 ? "the keys that begin with " : "all keys");
    if (prefix.size > 0)
        fl__print_quoted(prefix, FL__QUOTE_UTF8, output->file);
    fprintf(output->file, "%s\n", colour(output, FL__PLAIN));
}

void fl__watch_print_key(const struct fl__watch_output *output, const struct fl__watch_key *key)
{
    if (output->is_json) {
        fputs("{\"event\":\"key\"", output->file);
        print_json_key(key, output->file);
        fputs("}\n", output->file);
        return;
    }
    fputs("key  ", output->file);
    print_text_key(key, output->file);
}

void fl__watch_print_list_end(const struct fl__watch_output *output, size_t key_count,
                              struct fl__stream_id id)
{
    const char *text = FL__WATCH_ID_TEXT(id);
    if (output->is_json)
        fprintf(output->file, "{\"event\":\"list-end\",\"id\":\"%s\",\"keys\":%zu}\n", text, key_count);
    else
        fprintf(output->file, "%s# end of the listing: %zu key%s at ID %s%s\n", colour(output, FL__BOLD),
                key_count, key_count == 1 ? "" : "s", text, colour(output, FL__PLAIN));
}

void fl__watch_print_compacted(const struct fl__watch_output *output, struct fl__stream_id id)
{
    const char *text = FL__WATCH_ID_TEXT(id);
    if (output->is_json)
        fprintf(output->file, "{\"event\":\"compacted\",\"after\":\"%s\"}\n", text);
    else
        fprintf(output->file,
                "%s# compacted: the changes after %s are gone; a new listing replaces all keys%s\n",
                colour(output, FL__YELLOW), text, colour(output, FL__PLAIN));
}
