/* latency.c - LATENCY: how long commands took, from their counters.
 *
 * HISTOGRAM tells what stats.c counted. Redis' monitor of events (fork, a slow expire cycle, ...) watches
 * what its own process does between commands; none of these events exists here, so there are no samples. */
#include "resp/limits.h"
#include "server/connection/client.h"
#include "server/monitor/stats.h"
#include "server/state/server.h"

#include <stdio.h>

void fl__local_latency_doctor(struct fl__client *client, struct fl__reply *reply,
                              const struct fl__bytes *args, uint32_t arg_count)
{
    (void)client;
    (void)args;
    (void)arg_count;
    fl__reply_verbatim(
        reply, "txt",
        fl__bytes_of("There are no latency events in Fairlead. LATENCY HISTOGRAM shows how long each command "
                     "took, SLOWLOG GET which calls took longest.\n"));
}

void fl__local_latency_graph(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                             uint32_t arg_count)
{
    (void)client;
    (void)arg_count;
    fl__reply_error_format(reply, "ERR No samples available for event '%.*s'",
                           (int)(args[2].size < 128 ? args[2].size : 128), args[2].data);
}

void fl__local_latency_history(struct fl__client *client, struct fl__reply *reply,
                               const struct fl__bytes *args, uint32_t arg_count)
{
    (void)client;
    (void)args;
    (void)arg_count;
    fl__reply_array(reply, 0);
}

void fl__local_latency_latest(struct fl__client *client, struct fl__reply *reply,
                              const struct fl__bytes *args, uint32_t arg_count)
{
    fl__local_latency_history(client, reply, args, arg_count);
}

void fl__local_latency_reset(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                             uint32_t arg_count)
{
    (void)client;
    (void)args;
    (void)arg_count;
    fl__reply_integer(reply, 0);
}

/* ---------------------------------------------------------------------------------------------- HISTOGRAM */

#define NAMES_MAX 1024u /* Each is compared with each command. */

/* A row with calls that took time; a command's name also means its subcommands. */
static bool is_chosen(const struct fl_server *server, uint32_t row, const struct fl__bytes *names,
                      uint32_t name_count)
{
    const char *name = fl__commands.rows[row].name;
    uint64_t count = 0;
    for (uint32_t k = 0; k < FL__USAGE_POWERS; k++)
        count += fl__stats_timed(&server->stats->usage[row], k);
    if (count == 0)
        return false;
    for (uint32_t k = 0; k < name_count; k++) {
        struct fl__bytes start = {name, __builtin_strcspn(name, "|")};
        if (fl__bytes_is(names[k], name))
            return true;
        if (names[k].size == start.size && name[start.size] == '|' &&
            fl__command_named(&fl__commands, names[k]) == fl__command_named(&fl__commands, start))
            return true;
    }
    return name_count == 0;
}

/* How many calls took at most so many microseconds, for each power of two up to the slowest. */
static void put_histogram(struct fl__reply *reply, const struct fl__usage *usage)
{
    uint32_t powers = 0;
    uint64_t count = 0;
    for (uint32_t k = 0; k < FL__USAGE_POWERS; k++) {
        count += fl__stats_timed(usage, k);
        powers += fl__stats_timed(usage, k) > 0;
    }
    fl__reply_map(reply, 2);
    fl__reply_text(reply, "calls");
    fl__reply_integer(reply, (int64_t)count);
    fl__reply_text(reply, "histogram_usec");
    fl__reply_map(reply, powers);
    count = 0;
    for (uint32_t k = 0; k < FL__USAGE_POWERS; k++) {
        uint64_t timed = fl__stats_timed(usage, k);
        count += timed;
        if (timed == 0)
            continue;
        fl__reply_integer(reply, (int64_t)1 << k);
        fl__reply_integer(reply, (int64_t)count);
    }
}

void fl__local_latency_histogram(struct fl__client *client, struct fl__reply *reply,
                                 const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl_server *server = client->server;
    size_t count = 0;
    if (arg_count - 2 > NAMES_MAX) {
        fl__reply_error_format(
            reply,
            "ERR LATENCY HISTOGRAM takes %u names at a time; without names it returns all commands" FL__TOO_BIG,
            NAMES_MAX);
        return;
    }
    for (uint32_t row = 0; row < fl__commands.count; row++)
        count += is_chosen(server, row, args + 2, arg_count - 2);
    fl__reply_map(reply, count);
    for (uint32_t row = 0; row < fl__commands.count; row++) {
        if (!is_chosen(server, row, args + 2, arg_count - 2))
            continue;
        fl__reply_text(reply, fl__commands.rows[row].name);
        put_histogram(reply, &server->stats->usage[row]);
    }
}
