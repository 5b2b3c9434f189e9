/* watch_feed.c - see watch_feed.h. */
#include "cli/watch/watch_feed.h"

#include "cli/watch/watch_errors.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define BATCH_COUNT "512" /* With the largest values, such a reply has 32 MiB. */

enum { SHORT_BLOCK_MS = 1000, LONG_BLOCK_MS = 6000, QUIET_READS_PER_LONG_BLOCK = 10 };

enum fl__watch_step fl__watch_feed_describe(struct fl__watch_feed *feed)
{
    const struct fl__word words[] = {fl__word_of("XINFO"), fl__word_of("STREAM"), fl__word_of(feed->name)};
    struct fl__watch_info info;
    const enum fl__watch_step step = fl__watch_link_ask(&feed->link, words, 3);
    if (step != FL__WATCH_DONE)
        return step;
    if (!fl__watch_info_parse(&feed->link.route.talk.answer, &info))
        return fl__watch_say_no_feed(feed);
    char *prefix = realloc(feed->prefix, info.prefix.size + 1);
    if (prefix == NULL)
        return fl__watch_say_no_memory(feed);
    feed->prefix = memcpy(prefix, info.prefix.data, info.prefix.size + 1);
    feed->prefix_size = info.prefix.size;
    feed->last = info.last;
    feed->horizon = info.horizon;
    feed->has_values = info.has_values;
    return FL__WATCH_DONE;
}

enum fl__watch_step fl__watch_feed_connect(struct fl__watch_feed *feed)
{
    enum fl__watch_step step = FL__WATCH_LOST;
    while (step == FL__WATCH_LOST) {
        step = fl__watch_link_connect(&feed->link);
        if (step == FL__WATCH_NO_DATABASE)
            return fl__watch_say_refused(feed, "SELECT");
        if (step == FL__WATCH_DONE)
            step = fl__watch_feed_describe(feed);
    }
    return step;
}

/* The reply to XREAD has no records of a feed. The most likely cause is that another key has replaced it. */
static enum fl__watch_step explain_reply(struct fl__watch_feed *feed)
{
    const struct fl__answer *answer = &feed->link.route.talk.answer;
    const enum fl__cause cause = fl__watch_link_error(&feed->link);
    const bool is_error = cause != FL__CAUSE_NONE;
    if (is_error && fl__answer_begins_with(answer, "COMPACTED "))
        return FL__WATCH_COMPACTED;
    if (is_error && cause != FL__CAUSE_WRONGTYPE && !fl__answer_begins_with(answer, "UNBLOCKED"))
        return fl__watch_say_refused(feed, "XREAD");
    const enum fl__watch_step step = fl__watch_feed_describe(feed);
    return step == FL__WATCH_DONE && !is_error ? fl__watch_say_malformed(feed, "XREAD") : step;
}

/* XREAD waits briefly, so that a silent node is soon known to have failed. But a node that serves stale reads
 * reveals the loss of its leader only in its status, or by disconnecting a client that has waited for 4 s. So
 * a user who may not ask for the status waits that long now and then, and before an outage counts as over. */
static unsigned choose_block_ms(const struct fl__watch_feed *feed)
{
    const bool is_due =
        feed->link.failure_count > 0 || (feed->quiet_reads + 1) % QUIET_READS_PER_LONG_BLOCK == 0;
    return is_due && feed->link.route.probe != FL__PROBE_STATUS ? LONG_BLOCK_MS : SHORT_BLOCK_MS;
}

enum fl__watch_step fl__watch_feed_read(struct fl__watch_feed *feed, struct fl__stream_id *position,
                                        const struct fl__stream_id *end, fl__watch_taker take, void *context)
{
    char block[16];
    const unsigned block_ms = choose_block_ms(feed);
    snprintf(block, sizeof block, "%u", block_ms);
    const struct fl__answer *answer = &feed->link.route.talk.answer;
    const struct fl__word words[] = {fl__word_of("XREAD"),     fl__word_of("COUNT"),
                                     fl__word_of(BATCH_COUNT), fl__word_of("BLOCK"),
                                     fl__word_of(block),       fl__word_of("STREAMS"),
                                     fl__word_of(feed->name),  fl__word_of(FL__WATCH_ID_TEXT(*position))};
    size_t place = 0;
    fl__draft_command(&feed->link.route.talk.draft, words, sizeof words / sizeof words[0]);
    const enum fl__watch_step step = fl__watch_link_hear(&feed->link, (fl_time_us)block_ms * 1000);
    if (step != FL__WATCH_DONE)
        return step;
    if (!fl__watch_records_find(answer, &place))
        return explain_reply(feed);
    feed->quiet_reads = place < answer->part_count ? 0 : feed->quiet_reads + 1;
    for (; place < answer->part_count; place = fl__part_after(answer, place)) {
        struct fl__watch_record record;
        if (!fl__watch_record_parse(answer, place, &record) ||
            fl__stream_id_compare(record.id, *position) <= 0)
            return explain_reply(feed);
        if (end != NULL && fl__stream_id_compare(record.id, *end) > 0)
            break;
        if (!take(context, &record))
            return fl__watch_say_no_memory(feed);
        *position = record.id;
    }
    return FL__WATCH_DONE;
}

void fl__watch_feed_release(struct fl__watch_feed *feed)
{
    fl__route_release(&feed->link.route);
    free(feed->prefix);
}
