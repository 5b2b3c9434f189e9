/* history.c - the last hour of this node in numbers, for people who open the page after an incident.
 *
 *   FAIRLEAD HISTORY [SINCE second]   one JSON object: the samples that ended after that second since 1970
 *
 * The ring has a fixed size and begins with the web port, or with the first FAIRLEAD STATUS. Each overview
 * that is published for the web port is looked at, and one becomes a sample when five seconds of the wall
 * clock are over. So the samples of all
 * nodes are of the same moments, and their counts can be added up. Latencies are those of the sample alone:
 * the commands' counters (stats.c) at its end, without those at its beginning. The numbers in FAIRLEAD VIEW
 * are made the same way, once a second.
 *
 * Invariant: the samples that count are in the order of their time. When this machine's clock is set back,
 * the older ones are forgotten. */
#include "server/monitor/history.h"

#include "admin/monitor/namesakes.h"
#include "resp/json.h"
#include "server/monitor/stats.h"
#include "server/monitor/status.h"
#include "server/state/server.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define SECOND_US 1000000u
#define SAMPLE_S 5u
#define KEPT 720 /* An hour. */

enum kind { WRITES, READS, KINDS };

struct sample {
    uint64_t end_s; /* Since 1970. */
    uint64_t memory, disk;
    struct fl__rate rates[KINDS];
    uint64_t sync_us;             /* Average duration of a disk sync; 0: there was none. */
    bool leads;                   /* Then it knows how many entries each member of the configuration lags: */
    int64_t lags[FL_MEMBERS_MAX]; /* -1: it has not heard of its log yet. */
};

/* The counters at the beginning of a span of time. */
struct span {
    fl_time_us since;
    struct fl__usage usage[KINDS];
    uint64_t syncs, sync_us;
    uint64_t number; /* Of a sample: how many would have been before it since 1970. */
};

struct fl__hour {
    struct span second, sample;
    struct fl__rate latest[KINDS];
    struct sample ring[KEPT];
    uint64_t count; /* Of all samples; the next one goes to its remainder by KEPT. */
    uint64_t first; /* The oldest one that counts. */
};

struct fl__hour *fl__history_create(void)
{
    return calloc(1, sizeof(struct fl__hour));
}

void fl__history_destroy(struct fl__hour *history)
{
    free(history);
}

/* ------------------------------------------------------------------------------------------------ looking */

static void add_usage(struct fl__usage *sum, const struct fl__usage *usage)
{
    sum->calls += usage->calls;
    sum->failed += usage->failed;
    for (uint32_t power = 0; power < FL__USAGE_POWERS; power++)
        for (uint32_t slice = 0; slice < FL__USAGE_SLICES; slice++)
            sum->by_time[power][slice] += usage->by_time[power][slice];
}

/* All reads and all writes of this node's clients. */
static void count_usage(const struct fl_server *server, struct fl__usage out[KINDS])
{
    memset(out, 0, KINDS * sizeof *out);
    for (uint32_t row = 0; row < fl__commands.count; row++) {
        enum fl__class class = fl__commands.rows[row].class;
        if (server->stats->usage[row].calls > 0 && (class == FL__CLASS_READ || class == FL__CLASS_WRITE))
            add_usage(&out[class == FL__CLASS_READ ? READS : WRITES], &server->stats->usage[row]);
    }
}

static uint64_t since(uint64_t now, uint64_t before)
{
    return now > before ? now - before : 0;
}

/* After CONFIG RESETSTAT the counters are lower than before, and all their calls are new. */
static struct fl__rate rate_of(const struct fl__usage *now, const struct fl__usage *before, fl_time_us passed)
{
    static const struct fl__usage none;
    struct fl__usage new = {.calls = 0};
    if (now->calls < before->calls)
        before = &none;
    for (uint32_t power = 0; power < FL__USAGE_POWERS; power++)
        for (uint32_t slice = 0; slice < FL__USAGE_SLICES; slice++)
            new.by_time[power][slice] = since(now->by_time[power][slice], before->by_time[power][slice]);
    uint64_t done = since(now->calls - before->calls, since(now->failed, before->failed));
    return (struct fl__rate){
        .per_second = (done * SECOND_US + passed / 2) / passed,
        .p50_us = fl__stats_percentile(&new, 50),
        .p99_us = fl__stats_percentile(&new, 99),
    };
}

static void begin_span(struct span *span, const struct fl__usage usage[KINDS],
                       const struct fl__overview *overview, fl_time_us now)
{
    memcpy(span->usage, usage, sizeof span->usage);
    span->since = now;
    span->number = overview->common.wall_us / SECOND_US / SAMPLE_S;
    span->syncs = overview->common.node.sync_time.count;
    span->sync_us = overview->common.node.sync_time.sum_us;
}

static int64_t lag_of(const struct fl_node_status *node, const struct fl_node_peer *peer)
{
    if (peer->self)
        return 0;
    return peer->up || peer->match > 0 ? (int64_t)since(node->last, peer->match) : -1;
}

static void keep_sample(struct fl__hour *history, const struct fl__usage usage[KINDS],
                        const struct fl__overview *overview, fl_time_us now)
{
    const struct fl_node_status *node = &overview->common.node;
    const struct span *span = &history->sample;
    uint64_t end_s = overview->common.wall_us / SECOND_US / SAMPLE_S * SAMPLE_S,
             syncs = since(node->sync_time.count, span->syncs);
    if (history->count > 0 && history->ring[(history->count - 1) % KEPT].end_s >= end_s)
        history->first = history->count;
    struct sample *sample = &history->ring[history->count++ % KEPT];
    *sample = (struct sample){
        .end_s = end_s,
        .memory = overview->counts.memory,
        .disk = node->log_size,
        .sync_us = syncs > 0 ? since(node->sync_time.sum_us, span->sync_us) / syncs : 0,
        .leads = node->role == FL_LEADER,
    };
    for (uint32_t k = 0; k < KINDS; k++)
        sample->rates[k] = rate_of(&usage[k], &span->usage[k], now - span->since);
    for (uint32_t k = 0, shown = 0; k < node->peer_count; k++)
        if (!fl__namesakes_is_hidden(node, &node->peers[k]))
            sample->lags[shown++] = lag_of(node, &node->peers[k]);
    if (history->count - history->first > KEPT)
        history->first = history->count - KEPT;
}

/* Whether a second, or a sample, is over is seen here. */
static void advance(struct fl__hour *history, const struct fl_server *server,
                    const struct fl__overview *overview)
{
    struct fl__usage usage[KINDS];
    fl_time_us now = server->now;
    bool is_first = history->second.since == 0;
    bool is_second = now - history->second.since >= SECOND_US;
    bool is_sample = now - history->sample.since >= SECOND_US &&
                     overview->common.wall_us / SECOND_US / SAMPLE_S != history->sample.number;
    if (!is_first && !is_second && !is_sample)
        return;
    count_usage(server, usage);
    for (uint32_t k = 0; k < KINDS && !is_first && is_second; k++)
        history->latest[k] = rate_of(&usage[k], &history->second.usage[k], now - history->second.since);
    if (!is_first && is_sample)
        keep_sample(history, usage, overview, now);
    if (is_first || is_second)
        begin_span(&history->second, usage, overview, now);
    if (is_first || is_sample)
        begin_span(&history->sample, usage, overview, now);
}

void fl__history_look(struct fl_server *server, struct fl__overview *overview)
{
    if (server->history == NULL)
        return;
    advance(server->history, server, overview);
    fl__history_last(server->history, &overview->writes, &overview->reads);
}

/* ------------------------------------------------------------------------------------------------ telling */

void fl__history_last(const struct fl__hour *history, struct fl__rate *writes, struct fl__rate *reads)
{
    *writes = history->latest[WRITES];
    *reads = history->latest[READS];
}

static void write_rate(struct fl__reply *out, const struct fl__rate *rate)
{
    fl__reply_print(out, ",%" PRIu64 ",%" PRIu64 ",%" PRIu64, rate->per_second, rate->p50_us, rate->p99_us);
}

static void write_sample(struct fl__reply *out, const struct sample *sample, uint32_t member_count)
{
    fl__reply_print(out, "[%" PRIu64, sample->end_s);
    write_rate(out, &sample->rates[WRITES]);
    write_rate(out, &sample->rates[READS]);
    fl__reply_print(out, ",%" PRIu64 ",%" PRIu64 ",%" PRIu64, sample->sync_us, sample->memory, sample->disk);
    for (uint32_t k = 0; k < member_count && sample->leads; k++)
        fl__reply_print(out, ",%" PRId64, sample->lags[k]);
    fl__reply_print(out, "]");
}

void fl__history_write(const struct fl__hour *history, const struct fl__overview *overview, uint64_t after_s,
                       struct fl__reply *out)
{
    const struct fl_node_status *node = &overview->common.node;
    const char *comma = "";
    uint32_t shown = 0;
    fl__reply_print(out, "{\"name\":");
    fl__json_text(out, node->name);
    fl__reply_print(out, ",\"period_s\":%u,\"members\":[", SAMPLE_S);
    for (uint32_t k = 0; k < node->peer_count; k++) {
        if (fl__namesakes_is_hidden(node, &node->peers[k]))
            continue;
        fl__reply_print(out, "%s", shown++ > 0 ? "," : "");
        fl__json_text(out, node->peers[k].member.name);
    }
    fl__reply_print(out, "],\"samples\":[");
    for (uint64_t k = history != NULL ? history->first : 0; history != NULL && k < history->count; k++) {
        const struct sample *sample = &history->ring[k % KEPT];
        if (sample->end_s <= after_s)
            continue;
        fl__reply_print(out, "%s", comma);
        write_sample(out, sample, shown);
        comma = ",";
    }
    fl__reply_print(out, "]}");
}
