/* restore_history.c - writes the directory of a restored node: see restore_history.h.
 *
 * The new identity is written first, under the name FL__UNFINISHED_RESTORE, and is renamed last. So a
 * directory that has this file holds only what an interrupted restore has left, and the next restore may
 * delete that. The file can never stay behind in the directory of a node. */
#include "host/archive/restore_history.h"

#include "host/common/application.h"
#include "host/common/directory.h"
#include "host/common/report.h"
#include "host/common/stamp.h"
#include "host/common/thread_check.h"
#include "host/node/roster.h"
#include "host/offline/log_files.h"
#include "host/offline/new_cluster.h"
#include "host/offline/restore.h"
#include "host/offline/snapshot_copy.h"
#include "log/file_job.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define WRITE_SIZE ((uint64_t)8 << 20) /* Bytes of entries in one write to the log. Two are in memory. */
#define LISTED_MAX 64                  /* Names that one listing collects for deletion. */

struct restoring {
    struct fl_io *io;
    const char *directory;
    struct fl__history *history;
    const struct fl__restore_plan *plan;
    struct fl_error_report *report;
    struct fl__identity identity;
    struct fl__roster roster; /* Of the new cluster. */

    /* The base. The file is open unless the base is the empty state. */
    char base_path[FL__HISTORY_PATH_SIZE];
    struct fl__backup base;
    struct fl__stamp stamp;
    struct fl__snapshot_id snapshot; /* Its copy in the directory. */
    uint64_t copied;                 /* Bytes of its state. */

    /* The log. */
    struct fl__log_files files;
    fl_ticket ticket;     /* Of the last write that was begun. */
    uint64_t queued_size; /* Bytes of the entries since. */
    bool has_log_failed;  /* The report says why. */
    struct fl__entry
        *configuration; /* The newest one among the restored entries, or else that of the base. */
    fl_term last_term;
    uint64_t last_time_us;
};

static int refuse(struct restoring *restoring, int64_t error, const char *what)
{
    return fl__report(restoring->report, (int)error, "%s: %s: %s", restoring->directory, what,
                      fl_error_text((int)error));
}

/* ------------------------------------------------------------------------------------------ the directory */

struct listing {
    bool has_identity, is_unfinished;
    char used[FL_NAME_MAX]; /* A file that only a node or a restore writes; empty: there is none. */
    uint32_t count;
    char names[LISTED_MAX][FL_NAME_MAX]; /* Files that a restore writes. */
};

static void on_name(void *context, const char *name)
{
    struct listing *listing = context;
    const bool is_vote = strcmp(name, "vote-1") == 0 || strcmp(name, "vote-2") == 0;
    const bool is_of_identity = strncmp(name, "identity-", strlen("identity-")) == 0;
    listing->has_identity |= strcmp(name, "identity") == 0;
    listing->is_unfinished |= strcmp(name, FL__UNFINISHED_RESTORE) == 0;
    if (is_vote || fl__wal_owns(name))
        (void)snprintf(listing->used, sizeof listing->used, "%s", name);
    const bool is_written_by_restore = is_vote || is_of_identity || fl__wal_owns(name);
    if (is_written_by_restore && listing->count < LISTED_MAX && strlen(name) < FL_NAME_MAX)
        (void)snprintf(listing->names[listing->count++], FL_NAME_MAX, "%s", name);
}

static int list(const struct restoring *restoring, struct listing *listing)
{
    struct fl_io_op op = {0};
    *listing = (struct listing){.count = 0};
    restoring->io->vtable->list(restoring->io, &op, restoring->directory, on_name, listing);
    const int64_t result = restoring->io->vtable->wait(restoring->io, &op);
    return result < 0 ? (int)result : FL_OK;
}

static int delete_file(const struct restoring *restoring, enum fl__file_action action, const char *name)
{
    struct fl__file_job job;
    fl__file_job_init(&job, restoring->io, action, restoring->directory, "%s", name);
    return fl__file_job_run(&job);
}

static int sync_directory(const struct restoring *restoring)
{
    struct fl_io_op op = {0};
    restoring->io->vtable->sync_directory(restoring->io, &op, restoring->directory);
    const int64_t result = restoring->io->vtable->wait(restoring->io, &op);
    return result < 0 ? (int)result : FL_OK;
}

/* Deletes the files of an unfinished restore. The file that says so goes last, when the others are gone for
 * good. A directory without that file is left as it is. */
static int delete_unfinished(const struct restoring *restoring)
{
    struct listing listing;
    int result = list(restoring, &listing);
    if (result != FL_OK || !listing.is_unfinished || listing.has_identity)
        return result;
    while (result == FL_OK && listing.count > 0) {
        for (uint32_t k = 0; result == FL_OK && k < listing.count; k++)
            result = delete_file(restoring, FL__FILE_DELETE_UNSYNCED, listing.names[k]);
        if (result == FL_OK)
            result = list(restoring, &listing);
    }
    if (result == FL_OK)
        result = sync_directory(restoring);
    return result == FL_OK ? delete_file(restoring, FL__FILE_DELETE, FL__UNFINISHED_RESTORE) : result;
}

static int check_unused(struct restoring *restoring)
{
    struct listing listing;
    int result = delete_unfinished(restoring);
    if (result != FL_OK)
        return refuse(restoring, result, "the files of an interrupted restore cannot be removed");
    result = list(restoring, &listing);
    if (result != FL_OK)
        return refuse(restoring, result, "it cannot be read");
    if (!listing.has_identity && listing.used[0] == '\0')
        return FL_OK;
    return fl__restore_refuse_used(restoring->directory, listing.has_identity ? "identity" : listing.used,
                                   restoring->report);
}

/* This is the commit point: from here on the directory belongs to a node. */
static int rename_identity(struct restoring *restoring)
{
    char from[FL__HISTORY_PATH_SIZE], to[FL__HISTORY_PATH_SIZE];
    struct fl_io_op op = {0};
    (void)snprintf(from, sizeof from, "%s/" FL__UNFINISHED_RESTORE, restoring->directory);
    (void)snprintf(to, sizeof to, "%s/identity", restoring->directory);
    restoring->io->vtable->rename(restoring->io, &op, from, to);
    int64_t result = restoring->io->vtable->wait(restoring->io, &op);
    if (result >= 0)
        result = sync_directory(restoring);
    return result < 0 ? refuse(restoring, result, "the node's identity cannot be written to it") : FL_OK;
}

/* ---------------------------------------------------------------------------------------- the new cluster */

/* The new configuration descends from the newest one that the history has, because that one knows all
 * ancestors, levels and skips. fl__new_cluster_place() later cuts these back to the restored entries. */
static void choose_identity(struct restoring *restoring, const struct fl_node_member *member)
{
    const struct fl__history *history = restoring->history;
    const fl_index last = restoring->plan->last;
    struct fl_io *io = restoring->io;
    struct fl__identity *identity = &restoring->identity;
    struct fl__roster *roster = &restoring->roster;
    fl__roster_copy(roster, history->newest);
    fl__new_cluster_inherit(io, roster, history->cluster.id, last < history->commit ? last : history->commit);
    /* A skip in an entry that is neither restored nor known to be committed may never have happened. */
    const fl_index decided_max = last > history->commit ? last : history->commit;
    while (roster->skip_count > 0 && roster->skips[roster->skip_count - 1].decided > decided_max)
        roster->skip_count--;

    *identity = (struct fl__identity){.founder_count = 1, .ancestry = roster->ancestry};
    while (identity->incarnation == 0)
        io->vtable->random(io, &identity->incarnation, sizeof identity->incarnation);
    io->vtable->random(io, identity->cluster_id, sizeof identity->cluster_id);
    struct fl_node_member *self = &roster->members[0];
    *self = (struct fl_node_member){.id = identity->incarnation, .id_known = true};
    (void)snprintf(self->name, sizeof self->name, "%s", member->name);
    (void)snprintf(self->address, sizeof self->address, "%s", member->address);
    (void)snprintf(self->client, sizeof self->client, "%s", member->client);
    roster->count = 1;
    roster->kinds[0] = FL_VOTER;
    memcpy(identity->name, self->name, sizeof self->name);
    memcpy(identity->founders[0].name, self->name, sizeof self->name);
    memcpy(identity->founders[0].address, self->address, sizeof self->address);
}

/* Makes the first entry of the new cluster. It keeps the release of the restored entries, so that only a
 * build of that release runs them. */
static int make_configuration(struct restoring *restoring, struct fl__entry **out)
{
    struct fl__roster *old = malloc(sizeof *old);
    int result = old ? FL_EDAMAGED : FL_ENOMEM;
    if (old && restoring->configuration)
        result = fl__roster_from_entry(restoring->configuration, old);
    if (result == FL_OK)
        restoring->roster.release = old->release;
    free(old);
    if (result != FL_OK)
        return refuse(restoring, result, "the members of the old cluster are not known");
    const struct fl__entry model = {.index = restoring->plan->last + 1,
                                    .term = restoring->last_term + 1,
                                    .kind = FL_ENTRY_CONFIGURATION,
                                    .time_us = restoring->last_time_us,
                                    .origin = restoring->identity.incarnation};
    fl__new_cluster_place(&restoring->roster, model.index);
    *out = fl__roster_to_entry(&restoring->roster, &model);
    return *out ? FL_OK : refuse(restoring, FL_ENOMEM, "the new members cannot be written to it");
}

/* ----------------------------------------------------------------------------------------------- the base */

static int open_base(struct restoring *restoring)
{
    const struct fl__history_base *base = restoring->plan->base;
    struct fl_io *io = restoring->history->io;
    if (!base->name)
        return FL_OK;
    fl__history_path(restoring->history, base->name, restoring->base_path);
    restoring->stamp = fl__stamp_read(io, restoring->base_path);
    const int result = fl__backup_open(&restoring->base, io, restoring->base_path, restoring->report);
    if (result != FL_OK) {
        restoring->base.file = NULL;
        return result;
    }
    const struct fl__snapshot_head *head = &restoring->base.head;
    if (head->index != base->index || head->term != base->term)
        return fl__report(restoring->report, FL_ESTALE, "%s was replaced during the restore",
                          restoring->base_path);
    restoring->configuration = fl__entry_hold(head->configuration);
    restoring->last_term = head->term;
    restoring->last_time_us = head->time_us;
    return FL_OK;
}

static bool on_copied(void *context, uint64_t done)
{
    struct restoring *restoring = context;
    const uint64_t size = done - restoring->copied;
    restoring->copied = done;
    return fl__history_count_read(restoring->history, size) == FL_OK;
}

/* The head stays that of the old cluster, because the entries after it may refer to the old configuration.
 * The node never sends this snapshot to another member: see `first` in struct fl__owner. */
static int copy_base(struct restoring *restoring)
{
    const bool has_stamp = fl__snapshot_is_same(&restoring->stamp.id, &restoring->base.id);
    const struct fl__snapshot_copy copy = {.source = &restoring->base,
                                           .source_path = restoring->base_path,
                                           .io = restoring->io,
                                           .directory = restoring->directory,
                                           .head = &restoring->base.head,
                                           .stamp = has_stamp ? &restoring->stamp : NULL,
                                           .on_copied = on_copied,
                                           .context = restoring};
    return restoring->base.file ? fl__snapshot_copy(&copy, &restoring->snapshot, restoring->report) : FL_OK;
}

/* ------------------------------------------------------------------------------------------------ the log */

/* Begins to write the queued entries. The caller reads the next ones while the disk works. */
static int begin_write(struct restoring *restoring)
{
    /* The ticket comes first, because the log may take the queued entries when the previous write ends. */
    const fl_ticket previous = restoring->ticket;
    fl__wal_ticket(restoring->files.wal, ++restoring->ticket);
    const int result = fl__log_files_await(&restoring->files, previous, restoring->report);
    if (result != FL_OK)
        return result;
    fl__wal_flush(restoring->files.wal);
    restoring->queued_size = 0;
    return FL_OK;
}

static int finish_writes(struct restoring *restoring)
{
    const int result = begin_write(restoring);
    return result == FL_OK ? fl__log_files_await(&restoring->files, restoring->ticket, restoring->report)
                           : result;
}

static int append(struct restoring *restoring, struct fl__entry *entry)
{
    const int result = fl__wal_append(restoring->files.wal, entry);
    if (result != FL_OK)
        return refuse(restoring, result, "its log cannot be written");
    restoring->queued_size += FL__ENTRY_OVERHEAD + entry->size;
    return restoring->queued_size >= WRITE_SIZE ? begin_write(restoring) : FL_OK;
}

static int on_entry(void *context, struct fl__entry *entry, uint64_t wall_us)
{
    struct restoring *restoring = context;
    (void)wall_us; /* The base and the log's own entries give the node the same date again. */
    if (entry->kind == FL_ENTRY_CONFIGURATION) {
        fl__entry_release(restoring->configuration);
        restoring->configuration = fl__entry_hold(entry);
    }
    restoring->last_term = entry->term;
    if (entry->time_us > restoring->last_time_us)
        restoring->last_time_us = entry->time_us;
    const int result = append(restoring, entry);
    restoring->has_log_failed = result != FL_OK;
    return result;
}

static int copy_entries(struct restoring *restoring)
{
    struct fl__history *history = restoring->history;
    const struct fl__history_base *base = restoring->plan->base;
    const struct fl__archive_link previous = {.index = base->index, .term = base->term};
    const int result = fl__history_read(history, previous, restoring->plan->last, on_entry, restoring);
    if (result == FL_OK || restoring->has_log_failed)
        return result;
    if (result == FL_ENOMEM || result == FL_ECANCELED)
        return refuse(restoring, result, "the entries were not copied");
    return fl__report(
        restoring->report, FL_ESTALE,
        "%s has changed during the restore\n  now    %s\n  do     repeat the command", history->directory,
        history->problem_count > 0 ? history->problems[history->problem_count - 1] : "an entry is missing");
}

static int install_base(struct restoring *restoring)
{
    const struct fl__snapshot_head *head = &restoring->base.head;
    if (!restoring->base.file)
        return FL_OK;
    const int result =
        fl__wal_install(restoring->files.wal, &restoring->snapshot, head->runs, head->run_count);
    return result == FL_OK ? finish_writes(restoring)
                           : refuse(restoring, result, "its log cannot be created");
}

static int append_configuration(struct restoring *restoring)
{
    struct fl__entry *entry = NULL;
    /* Nothing is queued if the restore ends with its base, or if the last entry has begun a write. */
    int result = restoring->queued_size > 0
                     ? finish_writes(restoring)
                     : fl__log_files_await(&restoring->files, restoring->ticket, restoring->report);
    if (result == FL_OK)
        result = make_configuration(restoring, &entry);
    if (result == FL_OK)
        result = fl__log_files_save_term(&restoring->files, entry->term, restoring->report);
    if (result == FL_OK) {
        /* No other member can replace these entries, so the node may replay them before it is elected. */
        fl__wal_commit_hint(restoring->files.wal, restoring->plan->last);
        result = append(restoring, entry);
    }
    fl__entry_release(entry);
    return result == FL_OK ? finish_writes(restoring) : result;
}

static int make_log(struct restoring *restoring, const struct fl__owner *owner)
{
    int result = fl__log_files_open(&restoring->files, restoring->io, restoring->directory, owner, true,
                                    restoring->report);
    if (result == FL_OK) {
        /* All entries stay until the node has replayed them. A log that retains nothing would begin a new
         * file at each of the old cluster's snapshot markers, and leave most of each file empty. */
        fl__wal_retain(restoring->files.wal, 1);
        result = install_base(restoring);
    }
    if (result == FL_OK)
        result = copy_entries(restoring);
    if (result == FL_OK)
        result = append_configuration(restoring);
    fl__log_files_close(&restoring->files);
    return result;
}

/* ---------------------------------------------------------------------------------------------- all of it */

static int write_files(struct restoring *restoring)
{
    struct fl_io *io = restoring->io;
    const char *directory = restoring->directory;
    struct fl__owner owner = fl__owner_of(&restoring->identity);
    owner.first = restoring->plan->last + 1;
    int result =
        fl__identity_stage(io, directory, FL__UNFINISHED_RESTORE, &restoring->identity, restoring->report);
    if (result == FL_OK)
        result = copy_base(restoring);
    if (result == FL_OK)
        result = make_log(restoring, &owner);
    if (result == FL_OK)
        result = fl__owner_save(io, directory, &restoring->identity, &owner, restoring->report);
    if (result == FL_OK)
        result =
            fl__application_record(io, directory, restoring->history->cluster.application, restoring->report);
    if (result == FL_OK)
        result = rename_identity(restoring);
    if (result != FL_OK)
        (void)delete_unfinished(restoring); /* If this fails too, the next restore does it. */
    return result;
}

static int restore(struct restoring *restoring, const struct fl_beginning *beginning)
{
    struct fl_io_file *lock;
    int result = open_base(restoring);
    if (result != FL_OK)
        return result;
    if (beginning->opened && !beginning->opened(beginning->context))
        return fl__report(restoring->report, FL_ECANCELED, "nothing was changed");
    choose_identity(restoring, &beginning->members[0]);
    result = fl__directory_lock(restoring->io, restoring->directory, &lock, restoring->report);
    if (result != FL_OK)
        return result;
    const int64_t synced = fl__directory_sync_parent(restoring->io, restoring->directory);
    result = synced < 0 ? refuse(restoring, synced, "its parent directory cannot be synced")
                        : check_unused(restoring);
    if (result == FL_OK)
        result = write_files(restoring);
    fl__directory_unlock(restoring->io, lock);
    return result;
}

int fl__restore_history(struct fl_io *io, struct fl__history *history, const struct fl__restore_plan *plan,
                        const struct fl_beginning *beginning, uint8_t cluster_id[16],
                        struct fl_error_report *report)
{
    fl__thread_check(io, __func__);
    fl_assert(plan->refusal == FL__RESTORE_POSSIBLE && beginning->member_count == 1);
    int result = fl__restore_check_beginning(beginning, report);
    if (result != FL_OK)
        return result;
    struct restoring *restoring = calloc(1, sizeof *restoring);
    if (!restoring)
        return fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
    restoring->io = io;
    restoring->directory = beginning->directory;
    restoring->history = history;
    restoring->plan = plan;
    restoring->report = report;
    result = restore(restoring, beginning);
    memcpy(cluster_id, restoring->identity.cluster_id, sizeof restoring->identity.cluster_id);
    fl__entry_release(restoring->configuration);
    if (restoring->base.file)
        fl__backup_close(&restoring->base);
    free(restoring);
    return result;
}
