/* stored_log.c - reads the log of a stopped node, and changes nothing.
 *
 * The log is recovered by the same code as at a node's start, but from files that are open only for reading.
 * So a reader sees exactly the entries that the node would have. */
#include "host/common/report.h"
#include "host/common/thread_check.h"
#include "host/node/roster.h"
#include "host/offline/log_line.h"
#include "log/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define READ_SIZE ((uint64_t)1 << 20)
#define POLL_US 100

struct reader {
    struct fl_stored_log log; /* First, so that the caller's pointer leads here. */
    struct fl_io *io;
    struct fl__identity identity;
    struct fl__vote *vote;
    struct fl__wal *wal;
    struct fl__wal_recovered found;
    struct fl__roster roster; /* Empty if the log has no readable configuration. */
};

static void ignore_name(void *context, const char *name)
{
    (void)context, (void)name;
}

/* While a group is open, its "lock" is a directory: see groups/disk/directory.h. */
static bool needs_journal(struct fl_io *io, const char *directory)
{
    char path[FL__PATH_MAX];
    struct fl_io_op op = {0};
    (void)snprintf(path, sizeof path, "%s/lock", directory);
    io->vtable->list(io, &op, path, ignore_name, NULL);
    return io->vtable->wait(io, &op) >= 0;
}

static int open_files(struct reader *reader, const char *directory, struct fl_error_report *report)
{
    struct fl_io *io = reader->io;
    struct fl__owner owner;
    int result = fl__identity_read(io, directory, &reader->identity, report);
    if (result == FL_ENOENT)
        return fl__report(report, result, "%s is not the data directory of a node", directory);
    if (result == FL_OK)
        result = fl__owner_load(io, directory, &reader->identity, &owner, report);
    if (result != FL_OK)
        return result;
    fl__buffer_release(&owner.members);
    result =
        fl__vote_open_read_only(&reader->vote, io, directory, owner.cluster_id, owner.incarnation, report);
    if (result != FL_OK)
        return result;
    struct fl__wal_options options = {.directory = directory,
                                      .vote = reader->vote,
                                      .incarnation = owner.incarnation,
                                      .may_lack_snapshot = true,
                                      .is_read_only = true};
    memcpy(options.cluster_id, owner.cluster_id, sizeof options.cluster_id);
    return fl__wal_open(&reader->wal, io, &options, &reader->found, report);
}

static void describe_vote(struct reader *reader)
{
    struct fl_stored_log *log = &reader->log;
    const struct fl__vote_state state = fl__vote_current(reader->vote);
    const struct fl_node_member *member = fl__roster_find(&reader->roster, state.vote);
    log->term = state.term;
    if (state.has_vote && member)
        memcpy(log->vote, member->name, sizeof log->vote);
    else if (state.has_vote)
        (void)snprintf(log->vote, sizeof log->vote, "%016" PRIx64, state.vote);
}

static void describe(struct reader *reader)
{
    struct fl_stored_log *log = &reader->log;
    struct fl__wal_recovered *found = &reader->found;
    if (!found->configuration || fl__roster_from_entry(found->configuration, &reader->roster) != FL_OK)
        fl__roster_clear(&reader->roster);
    describe_vote(reader);
    memcpy(log->name, reader->identity.name, sizeof log->name);
    memcpy(log->cluster_id, reader->identity.cluster_id, sizeof log->cluster_id);
    memcpy(log->snapshot_id, found->snapshots[0].id, sizeof log->snapshot_id);
    log->snapshot = found->snapshots[0].index;
    log->compacted = found->compacted;
    log->commit = found->commit;
    log->last = found->last;
    log->runs = found->runs;
    log->run_count = found->run_count;
    log->torn_size = found->torn_size;
    (void)snprintf(log->damage, sizeof log->damage, "%s", found->damage);
    if (found->lacks_terms) /* The first run is a placeholder, and true only from the log's base on. */
        found->runs[0].first = fl__vote_base(reader->vote).last;
    if (log->damage[0] == '\0' && log->snapshot < fl__vote_base(reader->vote).snapshots[0].index)
        (void)snprintf(log->damage, sizeof log->damage, "the snapshot of entry %" PRIu64 " cannot be read",
                       fl__vote_base(reader->vote).snapshots[0].index);
}

int fl_stored_log_open(struct fl_stored_log **out, struct fl_io *io, const char *directory,
                       struct fl_error_report *report)
{
    fl_require_arguments(out, io, directory);
    fl_require(io->vtable->open, "`io` is a TLS engine: pass the engine below it");
    report = report ? report : &(struct fl_error_report){0};
    fl__thread_check(io, __func__);
    struct reader *reader = calloc(1, sizeof *reader);
    *out = NULL;
    if (!reader)
        return fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
    reader->io = io;
    reader->log.needs_journal = needs_journal(io, directory);
    int result = open_files(reader, directory, report);
    if (result == FL_OK && (result = fl_node_application_in(io, directory, reader->log.application)) != FL_OK)
        (void)fl__report(report, result, "%s cannot be listed: %s", directory, fl_error_text(result));
    if (result == FL_EDAMAGED && reader->log.needs_journal) {
        const struct fl_error_report cause = *report;
        result =
            fl__report(report, FL_ELOCKED,
                       "%s belongs to a group that was not closed, and cannot be read without the journal\n"
                       "  now    %.*s\n"
                       "  do     start its process, or a copy of it, and stop it in order",
                       directory, (int)strcspn(cause.text, "\n"), cause.text);
    }
    if (result != FL_OK) {
        fl_stored_log_close(&reader->log);
        return result;
    }
    describe(reader);
    *out = &reader->log;
    return FL_OK;
}

static void on_read(struct fl__wal_read *read)
{
    read->owner = NULL;
}

/* The log has recorded the failed read as a hole. That has the checksum, unless the whole record is lost. */
static struct fl_log_line damaged_line(const struct reader *reader, fl_index index)
{
    struct fl_log_line line = {.index = index,
                               .term = fl__wal_term_at(reader->wal, index),
                               .committed = index <= reader->log.commit,
                               .is_damaged = true};
    const struct fl__log_hole *hole;
    for (uint32_t k = 0; (hole = fl__wal_hole(reader->wal, k)) != NULL && hole->index <= index; k++)
        if (hole->index == index && hole->is_known)
            line.checksum = hole->checksum;
    return line;
}

int fl_stored_log_read(struct fl_stored_log *log, fl_index first, fl_index last,
                       void (*line)(void *context, const struct fl_log_line *line), void *context)
{
    fl_require_arguments(log, line);
    struct reader *reader = (struct reader *)log;
    struct fl_io *io = reader->io;
    fl__thread_check(io, __func__);
    if (first <= last && (first <= log->compacted || last > log->last))
        return FL_EINVAL;
    while (first <= last) {
        struct fl__wal_read read = {
            .first = first, .last = last, .size_max = READ_SIZE, .done = on_read, .owner = reader};
        fl__wal_read(reader->wal, &read);
        while (read.owner) {
            struct fl_io_op pause = {0};
            io->vtable->timer(io, &pause, io->vtable->now(io) + POLL_US);
            (void)io->vtable->wait(io, &pause);
        }
        for (uint32_t k = 0; k < read.entry_count; k++, first++) {
            const struct fl_log_line intact = fl__log_line_of(read.entries[k], &reader->roster, log->commit);
            line(context, &intact);
            fl__entry_release(read.entries[k]);
        }
        free(read.entries);
        if (read.result == FL_ENOMEM)
            return FL_ENOMEM;
        if (read.result != FL_OK) {
            const struct fl_log_line damaged = damaged_line(reader, first++);
            line(context, &damaged);
        }
    }
    return FL_OK;
}

void fl_stored_log_close(struct fl_stored_log *log)
{
    struct reader *reader = (struct reader *)log;
    if (!reader)
        return;
    fl__thread_check(reader->io, __func__);
    if (reader->wal)
        fl__wal_discard(reader->wal);
    if (reader->vote)
        fl__vote_discard(reader->vote);
    fl__wal_recovered_release(&reader->found);
    free(reader);
}
