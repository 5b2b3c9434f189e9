/* slowlog.c - SLOWLOG: the calls that took long, the newest first.
 *
 * A list of entries, as many as slowlog-max-len says; each keeps a call's first arguments, cut to a size, in
 * one allocation. Without memory for one it is not logged. What a password may stand in is not shown. How
 * long a call took is said in stats.c. */
#include "server/monitor/slowlog.h"

#include <fairlead/io.h>

#include "resp/resp.h"
#include "server/state/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ARGS_MAX 32
#define ARG_SIZE_MAX 128
#define NAME_SHOWN_MAX 128

struct fl__slowlog {
    struct fl__link entries; /* The oldest first. */
    uint32_t count;
    uint64_t next_id;
};

struct fl__slow {
    struct fl__link link; /* Among the server's. */
    uint64_t id, time_s, duration_us;
    uint64_t client; /* Its id. */
    char address[FL_ADDRESS_MAX];
    char name[NAME_SHOWN_MAX];
    uint32_t arg_count;
    struct fl__bytes args[]; /* And their bytes. */
};

/* ------------------------------------------------------------------------------------------- what is kept */

bool fl__slowlog_is_secret(const struct fl__command *command, const struct fl__bytes *args, uint32_t k)
{
    if (command->secret_from > 0 && k >= command->secret_from)
        return true;
    return (command->marks & FL__NAMES_SECRETS) && k > 2 &&
           (fl__bytes_is(args[k - 1], "requirepass") || fl__bytes_is(args[k - 1], "masterauth") ||
            fl__bytes_is(args[k - 1], "tls-key-file-pass") ||
            fl__bytes_is(args[k - 1], "tls-client-key-file-pass"));
}

/* An argument as it is kept; a note in `room` stands for what does not fit. */
static struct fl__bytes shorten(struct fl__bytes arg, char room[ARG_SIZE_MAX + 40])
{
    if (arg.size <= ARG_SIZE_MAX)
        return arg;
    memcpy(room, arg.data, ARG_SIZE_MAX);
    int size = snprintf(room + ARG_SIZE_MAX, 40, "... (%zu more bytes)", arg.size - ARG_SIZE_MAX);
    return (struct fl__bytes){room, ARG_SIZE_MAX + (size_t)size};
}

static struct fl__slow *create(const struct fl__command *command, const struct fl__bytes *args,
                               uint32_t arg_count)
{
    char rooms[ARGS_MAX][ARG_SIZE_MAX + 40];
    struct fl__bytes kept[ARGS_MAX];
    uint32_t count = arg_count < ARGS_MAX ? arg_count : ARGS_MAX;
    for (uint32_t k = 0; k < count; k++)
        kept[k] =
            fl__slowlog_is_secret(command, args, k) ? fl__bytes_of("(redacted)") : shorten(args[k], rooms[k]);
    if (count < arg_count) {
        int size = snprintf(rooms[count - 1], sizeof rooms[0], "... (%u more arguments)",
                            (unsigned)(arg_count - count + 1));
        kept[count - 1] = (struct fl__bytes){rooms[count - 1], (size_t)size};
    }
    struct fl__slow *slow = malloc(sizeof *slow + fl__args_size(kept, count));
    if (slow == NULL)
        return NULL;
    slow->arg_count = count;
    fl__args_pack(slow->args, kept, count);
    return slow;
}

static struct fl__slow *slow_of(struct fl__link *link)
{
    return fl__container(link, struct fl__slow, link);
}

/* Keeps the newest entries, as many as that. */
static void keep_newest(struct fl__slowlog *slowlog, uint32_t count)
{
    for (; slowlog->count > count; slowlog->count--) {
        struct fl__slow *oldest = slow_of(slowlog->entries.next);
        fl__link_remove(&oldest->link);
        free(oldest);
    }
}

struct fl__slowlog *fl__slowlog_create(void)
{
    struct fl__slowlog *slowlog = calloc(1, sizeof *slowlog);
    if (slowlog != NULL)
        fl__link_init(&slowlog->entries);
    return slowlog;
}

void fl__slowlog_destroy(struct fl__slowlog *slowlog)
{
    if (slowlog != NULL)
        keep_newest(slowlog, 0);
    free(slowlog);
}

void fl__slowlog_clear(struct fl__slowlog *slowlog)
{
    keep_newest(slowlog, 0);
}

void fl__slowlog_trim(struct fl_server *server)
{
    keep_newest(server->slowlog, server->settings.slow_max);
}

/* To ask the system takes as long as a command. Where all are slow, whole pipelines are. */
static void put_address(const struct fl_server *server, const struct fl__slowlog_client *client,
                        struct fl__slow *slow)
{
    const struct fl__slow *newest =
        server->slowlog->count > 0 ? slow_of(server->slowlog->entries.previous) : NULL;
    if (newest != NULL && newest->client == client->id)
        memcpy(slow->address, newest->address, sizeof slow->address);
    else
        server->network->vtable->peer_address(server->network, client->stream, slow->address,
                                              sizeof slow->address);
}

void fl__slowlog_add(struct fl_server *server, const struct fl__slowlog_client *client,
                     const struct fl__command *command, const struct fl__bytes *args, uint32_t arg_count,
                     fl_time_us duration)
{
    struct fl_io *io = server->io;
    if (server->settings.slow_max == 0)
        return;
    struct fl__slow *slow = create(command, args, arg_count);
    if (slow == NULL)
        return;
    slow->id = server->slowlog->next_id++;
    slow->time_s = io->vtable->wall_clock_us(io) / 1000000;
    slow->duration_us = duration;
    slow->client = client->id;
    put_address(server, client, slow);
    slow->name[0] = '\0';
    if (client->name != NULL)
        snprintf(slow->name, sizeof slow->name, "%s", client->name);
    fl__link_init(&slow->link);
    fl__link_append(&server->slowlog->entries, &slow->link);
    if (++server->slowlog->count > server->settings.slow_max)
        fl__slowlog_trim(server);
}

bool fl__slowlog_wants(const struct fl_server *server, fl_time_us duration)
{
    return server->settings.slower_than_us >= 0 && duration >= (uint64_t)server->settings.slower_than_us;
}

/* ------------------------------------------------------------------------------------------------ replies */

static void put_entry(struct fl__reply *reply, const struct fl__slow *slow)
{
    fl__reply_array(reply, 6);
    fl__reply_integer(reply, (int64_t)slow->id);
    fl__reply_integer(reply, (int64_t)slow->time_s);
    fl__reply_integer(reply, (int64_t)slow->duration_us);
    fl__reply_array(reply, slow->arg_count);
    for (uint32_t k = 0; k < slow->arg_count; k++)
        fl__reply_bulk(reply, slow->args[k]);
    fl__reply_text(reply, slow->address);
    fl__reply_text(reply, slow->name);
}

void fl__slowlog_reply(const struct fl__slowlog *slowlog, int64_t count, struct fl__reply *reply)
{
    if (count < 0 || count > slowlog->count)
        count = slowlog->count;
    fl__reply_array(reply, (size_t)count);
    for (struct fl__link *link = slowlog->entries.previous; count > 0; link = link->previous, count--)
        put_entry(reply, slow_of(link));
}

uint32_t fl__slowlog_count(const struct fl__slowlog *slowlog)
{
    return slowlog->count;
}
