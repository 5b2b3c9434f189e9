/* log_users.c - the users at the end of this node's log, for a node that has no quorum.
 *
 * Such a node cannot learn whether the last entries of its log are committed, so it does not apply them. They
 * may hold an acknowledged ACL SETUSER. This file applies the changes of users among them to a copy of the
 * users, in a store of its own. The keyspace's own code does that, so a change that its sender may not make
 * has no effect here either. Unreadable entries are skipped, unless a snapshot that is not loaded covers
 * them. A transaction that changes users leaves them unknown: only its keys could tell whether a WATCH or a
 * limit discards it. */
#include "server/session/log_users.h"

#include "admin/monitor/jobs.h"
#include "admin/state/admin.h"
#include "keyspace/acl/acl.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/apply/apply.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/rights.h"
#include "keyspace/store/store.h"
#include "server/connection/login.h"
#include "server/session/confirm.h"
#include "server/state/figures.h"
#include "server/state/server.h"

#include <stdlib.h>

#define SCAN_ENTRIES 65536 /* Asked of the node at a time. */

void fl__log_users_release(struct fl_server *server)
{
    struct fl__log_users *log = &server->confirmations->log;
    if (log->store == NULL || log->is_reading)
        return;
    fl__store_destroy(log->store);
    *log = (struct fl__log_users){0};
}

/* Applies the call that the reader has just read. False: no memory. */
static bool apply_call(struct fl__log_users *log, const struct fl__payload_reader *reader, fl_index index)
{
    const struct fl__sender sender = {.name = reader->sender.name, .born = reader->sender.born};
    const size_t head_size = fl__payload_sender_size(&sender);
    const size_t size = head_size + fl__payload_command_size(reader->args, reader->arg_count);
    const struct fl__context context = {.level = log->level, .index = index};
    char *data = malloc(size);
    if (data == NULL)
        return false;
    fl__payload_sender_write(data, &sender);
    fl__payload_command_write(data + head_size, reader->args, reader->arg_count);
    const int result = fl__store_apply(log->store, &context, (struct fl__bytes){data, size}, NULL);
    free(data);
    return result != FL_ENOMEM;
}

static bool changes_users(const struct fl__payload_reader *reader)
{
    const struct fl__command *command =
        reader->arg_count > 0 ? fl__command_find(&fl__commands, reader->args, reader->arg_count, NULL) : NULL;
    return command != NULL && fl__login_is_changed_by(command);
}

/* The first entry of a level, and the first after a restore, change passwords without a call. */
static void follow_era(struct fl_server *server, const struct fl_log_line *line)
{
    struct fl__log_users *log = &server->confirmations->log;
    struct fl__context context = {.index = line->index, .time_us = line->wall_us};
    uint64_t restored_us;
    fl__admin_entry_era(fl__admin_of(server->node), line->index, &context.level, &restored_us);
    const bool is_restored = restored_us > log->restored_us;
    if (context.level == log->level && !is_restored)
        return;
    log->level = context.level;
    if (is_restored)
        context.restored_us = log->restored_us = restored_us;
    if (context.time_us == 0) /* Without a date, every overlap would seem to run. */
        context.time_us = server->io->vtable->wall_clock_us(server->io);
    log->has_failed |= fl__store_apply(log->store, &context, (struct fl__bytes){0}, NULL) == FL_ENOMEM;
}

static void on_entry(void *context, const struct fl_log_line *line)
{
    struct fl_server *server = context;
    struct fl__log_users *log = &server->confirmations->log;
    const struct fl__bytes data = {line->data, line->size};
    struct fl__payload_reader reader = {0};
    struct fl__bytes key;
    uint64_t note;
    log->next = line->index + 1;
    follow_era(server, line);
    if (line->is_skipped || line->is_fatal) /* Reading it might end the process. */
        return;
    if (line->kind != FL_ENTRY_COMMAND || data.size == 0 || fl__payload_check(data) != FL_OK)
        return;
    fl__payload_open(&reader, data);
    while (reader.conditions_left > 0)
        fl__payload_next_condition(&reader, &key, &note);
    while (reader.left > 0 && !log->has_failed)
        log->has_failed = fl__payload_next(&reader) != FL_OK ||
                          (changes_users(&reader) &&
                           (reader.kind != FL__PAYLOAD_COMMAND || !apply_call(log, &reader, line->index)));
    fl__payload_release(&reader);
}

static void on_done(void *context, int result)
{
    struct fl_server *server = context;
    struct fl__log_users *log = &server->confirmations->log;
    log->is_reading = false;
    if ((result == FL_EDAMAGED || result == FL_EIO) && log->next > log->snapshot)
        log->next++;
    else if (result != FL_OK)
        log->has_failed = true;
}

/* Whether the entries that were read are still those of the log, and the next ones are still there. */
static bool is_valid(const struct fl__log_users *log, const struct fl_node_status *status)
{
    return !log->has_failed && log->truncated == status->truncated_entries && log->next > status->applied &&
           log->next <= status->last + 1;
}

static bool begin(struct fl_server *server, const struct fl_node_status *status)
{
    struct fl__log_users *log = &server->confirmations->log;
    fl__log_users_release(server);
    *log = (struct fl__log_users){.store = fl__store_create(&fl__commands, 0),
                                  .next = status->applied + 1,
                                  .truncated = status->truncated_entries};
    uint32_t level;
    fl__admin_entry_era(fl__admin_of(server->node), status->applied, &level, &log->restored_us);
    log->has_failed = log->store == NULL || !fl__store_copy_users(log->store, server->users);
    return !log->has_failed;
}

const struct fl__users *fl__log_users_get(struct fl_server *server, const struct fl_node_status *status)
{
    struct fl__log_users *log = &server->confirmations->log;
    const bool lacks_snapshot = status->applied < status->compacted || status->snapshot > status->last ||
                                fl__job_find(status, FL_JOB_LOAD) != NULL;
    if (lacks_snapshot || log->is_reading)
        return NULL;
    /* A keyspace that ran out of memory has left out entries that the node counts as applied. */
    struct fl_node_status known = *status;
    if (server->availability.broken)
        known.applied = fl__figures_index(server);
    if (known.applied >= known.last)
        return server->users;
    if (known.applied < known.compacted || (!is_valid(log, &known) && !begin(server, &known)))
        return NULL;
    log->snapshot = status->snapshot;
    while (log->next <= known.last && !log->is_reading && !log->has_failed) {
        const fl_index last = known.last - log->next < SCAN_ENTRIES ? known.last : log->next + SCAN_ENTRIES;
        log->is_reading = true;
        if (fl_node_log(server->node, log->next, last, on_entry, on_done, server) != FL_OK) {
            log->is_reading = false;
            return NULL;
        }
    }
    return log->is_reading || log->has_failed ? NULL : fl__store_users(log->store);
}
