/* watch_list.c - see watch_list.h. */
#include "cli/watch/watch_list.h"

#include "cli/watch/watch_copy.h"
#include "cli/watch/watch_errors.h"
#include "keyspace/feed_state/feeds.h"

#include <stdlib.h>
#include <string.h>

#define SCAN_COUNT "1000"
#define RANGE_END "65536" /* GETRANGE returns one byte more than a record may have. */
_Static_assert(FL__FEED_VALUE_MAX == 65536, "RANGE_END must be the largest size of a recorded value");

/* The commands about one page are sent in groups. A group is small enough for the sockets' buffers: a node
 * stops reading from a client that does not read its replies. */
enum { GROUP_SIZE_MAX = 32 << 10 };

struct listing {
    struct fl__watch_feed *feed;
    struct fl__watch_copy *copy;
    struct fl__stream_id position; /* The records up to here are merged. */
    struct fl__word pattern;
    struct fl__answer page; /* The last reply to SCAN: [cursor, [key, ...]]. */
    bool *is_stream;        /* For each part of the page. */
    char value[FL__FEED_VALUE_MAX];
};

enum { CURSOR_PLACE = 1, FIRST_KEY_PLACE = 3 };

/* One kind of question about the keys of a page. */
struct question {
    void (*add)(struct listing *listing, size_t place);
    enum fl__watch_step (*hear)(struct listing *listing, size_t place);
};

static enum fl__watch_step add_key(struct listing *listing, size_t place, struct fl__bytes type,
                                   struct fl__bytes value)
{
    const struct fl__watch_key key = {fl__watch_bytes_at(&listing->page, place), type, value};
    return fl__watch_copy_add_scanned(listing->copy, &key) ? FL__WATCH_DONE
                                                           : fl__watch_say_no_memory(listing->feed);
}

/* GETRANGE comes first, because it returns "" for a key that has expired. TYPE then says that it is gone. */
static void ask_content(struct listing *listing, size_t place)
{
    const struct fl__word range[] = {
        {"GETRANGE", 8}, fl__word_at(&listing->page, place), {"0", 1}, {RANGE_END, sizeof RANGE_END - 1}};
    const struct fl__word type[] = {{"TYPE", 4}, fl__word_at(&listing->page, place)};
    if (listing->feed->has_values)
        fl__draft_command(&listing->feed->link.route.talk.draft, range, 4);
    fl__draft_command(&listing->feed->link.route.talk.draft, type, 2);
}

static enum fl__watch_step hear_value(struct listing *listing, struct fl__bytes *value)
{
    struct fl__watch_link *link = &listing->feed->link;
    const enum fl__watch_step step = fl__watch_link_hear(link, 0);
    if (step != FL__WATCH_DONE || fl__watch_link_error(link) == FL__CAUSE_WRONGTYPE)
        return step;
    if (fl__watch_link_error(link) != FL__CAUSE_NONE)
        return fl__watch_say_refused(listing->feed, "GETRANGE");
    const struct fl__bytes heard = fl__watch_bytes_at(&link->route.talk.answer, 0);
    if (heard.data != NULL && heard.size <= sizeof listing->value)
        *value = (struct fl__bytes){memcpy(listing->value, heard.data, heard.size), heard.size};
    return FL__WATCH_DONE;
}

static enum fl__watch_step hear_content(struct listing *listing, size_t place)
{
    struct fl__watch_link *link = &listing->feed->link;
    struct fl__bytes value = {NULL, 0};
    enum fl__watch_step step = listing->feed->has_values ? hear_value(listing, &value) : FL__WATCH_DONE;
    if (step == FL__WATCH_DONE)
        step = fl__watch_link_hear(link, 0);
    if (step != FL__WATCH_DONE)
        return step;
    if (fl__watch_link_error(link) != FL__CAUSE_NONE)
        return fl__watch_say_refused(listing->feed, "TYPE");
    const struct fl__bytes type = fl__watch_bytes_at(&link->route.talk.answer, 0);
    if (!fl__watch_is_word(type))
        return fl__watch_say_malformed(listing->feed, "TYPE");
    listing->is_stream[place] = fl__bytes_is(type, "stream");
    if (listing->is_stream[place] || fl__bytes_is(type, "none"))
        return FL__WATCH_DONE;
    return add_key(listing, place, type, value);
}

/* A stream may be a feed, and no feed records another one. */
static void ask_stream(struct listing *listing, size_t place)
{
    const struct fl__word words[] = {{"XINFO", 5}, {"STREAM", 6}, fl__word_at(&listing->page, place)};
    if (listing->is_stream[place])
        fl__draft_command(&listing->feed->link.route.talk.draft, words, 3);
}

static enum fl__watch_step hear_stream(struct listing *listing, size_t place)
{
    struct fl__watch_link *link = &listing->feed->link;
    struct fl__watch_info info;
    if (!listing->is_stream[place])
        return FL__WATCH_DONE;
    const enum fl__watch_step step = fl__watch_link_hear(link, 0);
    if (step != FL__WATCH_DONE || fl__watch_link_error(link) == FL__CAUSE_NO_KEY ||
        fl__watch_link_error(link) == FL__CAUSE_WRONGTYPE ||
        fl__watch_info_parse(&link->route.talk.answer, &info))
        return step;
    if (fl__watch_link_error(link) != FL__CAUSE_NONE)
        return fl__watch_say_refused(listing->feed, "XINFO STREAM");
    return add_key(listing, place, fl__bytes_of("stream"), (struct fl__bytes){NULL, 0});
}

static enum fl__watch_step ask_page(struct listing *listing, struct question question)
{
    const struct fl__draft *draft = &listing->feed->link.route.talk.draft;
    enum fl__watch_step step = FL__WATCH_DONE;
    for (size_t heard = FIRST_KEY_PLACE, asked = heard;
         step == FL__WATCH_DONE && heard < listing->page.part_count;) {
        do
            question.add(listing, asked++);
        while (asked < listing->page.part_count && draft->size < GROUP_SIZE_MAX);
        while (step == FL__WATCH_DONE && heard < asked)
            step = question.hear(listing, heard++);
    }
    return step;
}

static bool is_page(const struct fl__answer *answer)
{
    if (!fl__part_holds(answer, 0, "$*"))
        return false;
    for (size_t place = FIRST_KEY_PLACE; place < answer->part_count; place++)
        if (answer->parts[place].kind != '$')
            return false;
    return true;
}

static enum fl__watch_step scan_page(struct listing *listing)
{
    struct fl__watch_link *link = &listing->feed->link;
    const struct fl__word cursor =
        listing->page.part_count > 0 ? fl__word_at(&listing->page, CURSOR_PLACE) : (struct fl__word){"0", 1};
    const struct fl__word words[] = {{"SCAN", 4},      cursor,       {"MATCH", 5},
                                     listing->pattern, {"COUNT", 5}, {SCAN_COUNT, sizeof SCAN_COUNT - 1}};
    enum fl__watch_step step = fl__watch_link_ask(link, words, sizeof words / sizeof words[0]);
    if (step != FL__WATCH_DONE)
        return step;
    if (fl__watch_link_error(link) != FL__CAUSE_NONE)
        return fl__watch_say_refused(listing->feed, "SCAN");
    if (!is_page(&link->route.talk.answer))
        return fl__watch_say_malformed(listing->feed, "SCAN");
    /* No other reply is due, so the page can take the connection's buffer. */
    fl__answer_release(&listing->page);
    listing->page = link->route.talk.answer;
    link->route.talk.answer = (struct fl__answer){0};
    free(listing->is_stream);
    listing->is_stream = calloc(listing->page.part_count, sizeof *listing->is_stream);
    if (listing->is_stream == NULL)
        return fl__watch_say_no_memory(listing->feed);
    step = ask_page(listing, (struct question){ask_content, hear_content});
    return step == FL__WATCH_DONE ? ask_page(listing, (struct question){ask_stream, hear_stream}) : step;
}

static bool merge_record(void *copy, const struct fl__watch_record *record)
{
    return fl__watch_copy_add_record(copy, &record->key);
}

/* Merges the records up to the feed's present last ID. */
static enum fl__watch_step catch_up(struct listing *listing)
{
    struct fl__watch_feed *feed = listing->feed;
    enum fl__watch_step step = fl__watch_feed_describe(feed);
    const struct fl__stream_id end = feed->last;
    while (step == FL__WATCH_DONE && fl__stream_id_compare(listing->position, end) != 0) {
        const struct fl__stream_id before = listing->position;
        step = fl__watch_feed_read(feed, &listing->position, &end, merge_record, listing->copy);
        /* Without a record that leads to the end, the listing cannot be made exact. */
        if (step == FL__WATCH_DONE && fl__stream_id_compare(listing->position, before) == 0)
            step = FL__WATCH_COMPACTED;
    }
    return step;
}

enum fl__watch_step fl__watch_list(struct fl__watch_feed *feed, struct fl__watch_copy *copy,
                                   struct fl__stream_id *position)
{
    enum fl__watch_step step = fl__watch_feed_describe(feed);
    if (step != FL__WATCH_DONE)
        return step;
    struct listing listing = {.feed = feed, .copy = copy, .position = feed->last};
    char *pattern = malloc(2 * feed->prefix_size + 1);
    if (pattern == NULL)
        return fl__watch_say_no_memory(feed);
    listing.pattern = (struct fl__word){
        pattern, fl__watch_pattern((struct fl__bytes){feed->prefix, feed->prefix_size}, pattern)};
    /* The records are merged after each page, so that the feed need not hold those of the whole scan. */
    do {
        step = scan_page(&listing);
        if (step == FL__WATCH_DONE)
            step = catch_up(&listing);
    } while (step == FL__WATCH_DONE && !fl__part_is(&listing.page, CURSOR_PLACE, "0"));
    if (step == FL__WATCH_DONE) {
        fl__watch_copy_finish(copy);
        *position = listing.position;
    }
    fl__answer_release(&listing.page);
    free(listing.is_stream);
    free(pattern);
    return step;
}
