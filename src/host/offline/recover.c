/* recover.c - makes a new cluster from the data of one node, after a majority is lost for good.
 *
 * A committed entry is only guaranteed to be on a majority. So this node may lack committed entries, and it
 * may have entries that were never committed. It cannot distinguish the latter from committed ones. No client
 * was told that they failed, so all entries are kept. */
#include "host/common/directory.h"
#include "host/common/report.h"
#include "host/common/thread_check.h"
#include "host/integrity/quarantine_record.h"
#include "host/node/roster.h"
#include "host/offline/log_files.h"
#include "host/offline/new_cluster.h"
#include "log/log.h"

#include <stdlib.h>
#include <string.h>

struct recovering {
    struct fl_io *io;
    const char *directory;
    struct fl_error_report *report;
    struct fl__identity identity; /* The old identity, and later the new one. */
    struct fl__owner owner;
    struct fl__roster roster; /* The old configuration, and later the new one. */
    struct fl_remains remains;
    struct fl_backup snapshot; /* The snapshot that is being checked. */
};

/* The date of the log's last entry. */
static uint64_t find_date(struct recovering *recovering, struct fl__log_files *files, fl_index last)
{
    const char *directory = recovering->directory;
    const struct fl__snapshot_id *snapshot = &files->found.snapshots[0];
    struct fl__snapshot_head head;
    struct fl_error_report unused;
    uint64_t time_us;
    int64_t ahead_us = fl__wall_at(&files->found.wall, last);
    if (files->found.wall.count == 0 && snapshot->index > 0 &&
        fl__snapshot_read(recovering->io, directory, snapshot, &head) == FL_OK) {
        ahead_us = head.wall_ahead_us;
        fl__snapshot_release(&head);
    }
    return fl__log_files_last_time(files, directory, &time_us, &unused) == FL_OK
               ? time_us + (uint64_t)ahead_us
               : 0;
}

static int look(struct recovering *recovering, struct fl__log_files *files)
{
    const struct fl__wal_recovered *found = &files->found;
    const struct fl__roster *roster = &recovering->roster;
    struct fl_remains *out = &recovering->remains;
    if (!found->configuration)
        return fl__report(
            recovering->report, FL_ENOENT,
            "%s holds a node that never completed a bootstrap or a join, so there is nothing to recover",
            recovering->directory);
    int result = fl__roster_from_entry(found->configuration, &recovering->roster);
    if (result != FL_OK)
        return fl__report(recovering->report, result, "the members in the log of %s cannot be read: %s",
                          recovering->directory, fl_error_text(result));
    out->last = fl__log_files_last(files);
    out->last_term = fl__wal_term_at(files->wal, out->last);
    out->term = fl__vote_current(files->vote).term;
    out->commit = found->commit < out->last ? found->commit : out->last;
    out->damaged = found->damaged ? found->damaged : found->lost ? found->last + 1 : 0;
    out->wall_us = find_date(recovering, files, out->last);
    out->lineage = roster->lineage;
    out->member_count = roster->count;
    memcpy(out->members, roster->members, roster->count * sizeof *out->members);
    for (uint32_t k = 0; k < roster->count; k++)
        out->voters[k] = roster->kinds[k] == FL_VOTER;
    return fl__quarantine_record_find(recovering->io, recovering->directory, recovering->identity.incarnation,
                                      &out->outvoted, recovering->report);
}

static int ignore_piece(void *context, const void *data, size_t size)
{
    (void)context, (void)data, (void)size;
    return 0;
}

/* The recovered node has no peer from which to fetch a snapshot. Without one, a compacted log is useless. */
static int check_snapshots(struct recovering *recovering, const struct fl__wal_recovered *found)
{
    int result = found->compacted == 0 ? FL_OK : FL_EDAMAGED;
    char path[FL__PATH_MAX];
    for (uint32_t k = 0; k < 2 && result != FL_OK && found->snapshots[k].index >= found->compacted; k++) {
        fl__snapshot_path(recovering->directory, found->snapshots[k].index, false, path, sizeof path);
        result = fl_backup_read(recovering->io, path, &recovering->snapshot, ignore_piece, NULL,
                                recovering->report);
        result = result == FL_EINVAL ? FL_OK : result; /* A head; the state machine has the state. */
    }
    if (result == FL_OK || result == FL_ENOMEM)
        return result;
    return fl__report(
        recovering->report, FL_EDAMAGED,
        "no snapshot in %s can be read, and its log does not reach back to the beginning\n"
        "  do     recover another node; or copy a file snapshot-* of the same name from another "
        "node; or restore a backup",
        recovering->directory);
}

/* A member may have stopped before it fetched the state of a switch. No build can then run its whole log, so
 * the release counts as closed, and an operator must accept the cut. */
static void check_release(struct fl__release_record *record, const struct fl__wal_recovered *found)
{
    if (fl__release_record_voids(record, found->snapshots[0].index) &&
        fl__release_record_voids(record, found->snapshots[1].index))
        *record = (struct fl__release_record){
            .index = UINT64_MAX, .closed = UINT64_MAX, .next = FL__RELEASE_LOST, .count = 1};
}

static int load_identity(struct recovering *recovering)
{
    int result =
        fl__identity_load(recovering->io, recovering->directory, &recovering->identity, recovering->report);
    return result == FL_ENOENT
               ? fl__report(
                     recovering->report, FL_ENOENT,
                     "%s is not the data directory of a node\n  do     name the one with the node's file "
                     "\"identity\"; of a local cluster, for example fairlead-data/n1",
                     recovering->directory)
               : result;
}

/* Fills in `remains`. The files are closed before the user is asked, so declining is like any other stop. */
static int examine(struct recovering *recovering)
{
    const char *directory = recovering->directory;
    struct fl__identity *identity = &recovering->identity;
    struct fl_remains *out = &recovering->remains;
    struct fl__log_files files;
    int result = load_identity(recovering);
    if (result == FL_OK)
        result = fl__new_cluster_settle(recovering->io, directory, identity, &recovering->owner,
                                        recovering->report);
    if (result != FL_OK)
        return result;
    memcpy(out->name, identity->name, sizeof out->name);
    memcpy(out->cluster_id, identity->cluster_id, sizeof out->cluster_id);
    result =
        fl__log_files_open(&files, recovering->io, directory, &recovering->owner, false, recovering->report);
    if (result == FL_EDAMAGED) {
        const struct fl_error_report cause = *recovering->report;
        (void)fl__report(
            recovering->report, result,
            "%s\n  do     keep the directory, and recover another node or a copy of this one; or restore a backup",
            cause.text);
    }
    if (result == FL_OK)
        result = look(recovering, &files);
    if (result == FL_OK)
        result = check_snapshots(recovering, &files.found);
    if (result == FL_OK)
        check_release(&recovering->roster.release, &files.found);
    fl__log_files_close(&files);
    return result;
}

/* Makes a new identity, and a configuration of this node alone, at its old address. */
static int become_alone(struct recovering *recovering)
{
    struct fl_io *io = recovering->io;
    struct fl__identity *identity = &recovering->identity;
    struct fl__roster *roster = &recovering->roster;
    const struct fl_node_member *self = fl__roster_named(roster, identity->name);
    if (!self)
        return fl__report(recovering->report, FL_EINVAL,
                          "%s had been removed from its cluster\n"
                          "  do     recover a node that was still a member",
                          identity->name);
    const struct fl_node_member *own = fl__roster_find(roster, identity->incarnation);
    const struct fl_node_member alone = own ? *own : *self; /* A successor of its name may be elsewhere. */
    fl__new_cluster_inherit(io, roster, identity->cluster_id, recovering->remains.commit);
    *identity = (struct fl__identity){.founder_count = 1, .ancestry = roster->ancestry};
    while (identity->incarnation == 0)
        io->vtable->random(io, &identity->incarnation, sizeof identity->incarnation);
    io->vtable->random(io, identity->cluster_id, sizeof identity->cluster_id);
    memcpy(identity->name, alone.name, FL_NAME_MAX);
    memcpy(identity->founders[0].name, alone.name, FL_NAME_MAX);
    memcpy(identity->founders[0].address, alone.address, FL_ADDRESS_MAX);
    roster->count = 1;
    roster->kinds[0] = FL_VOTER;
    roster->members[0] = alone;
    roster->members[0].id = identity->incarnation;
    roster->members[0].is_witness = false; /* Its snapshot and its log give the whole state. */
    return FL_OK;
}

int fl_node_recover(struct fl_io *io, const char *directory,
                    bool (*agrees)(void *context, const struct fl_remains *remains), void *context,
                    uint8_t cluster_id[16], struct fl_error_report *report)
{
    fl_require_arguments(io, directory, agrees, cluster_id);
    fl_require(io->vtable->open, "`io` is a TLS engine: pass the engine below it");
    report = report ? report : &(struct fl_error_report){0};
    struct fl_io_file *lock;
    fl__thread_check(io, __func__);
    struct recovering *recovering = calloc(1, sizeof *recovering);
    if (!recovering)
        return fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
    recovering->io = io;
    recovering->directory = directory;
    recovering->report = report;
    /* Checked first, so that no lock file is left in a wrong directory. */
    int result = load_identity(recovering);
    if (result == FL_OK)
        result = fl__directory_lock(io, directory, &lock, report);
    if (result == FL_OK) {
        result = examine(recovering);
        if (result == FL_OK && !agrees(context, &recovering->remains))
            result = fl__report(report, FL_ECANCELED, "nothing was changed");
        if (result == FL_OK)
            result = become_alone(recovering);
        memcpy(cluster_id, recovering->identity.cluster_id, 16);
        if (result == FL_OK)
            result = fl__new_cluster_commit(io, directory, &recovering->identity, &recovering->owner,
                                            &recovering->roster, report);
        fl__directory_unlock(io, lock);
    }
    free(recovering);
    return result;
}
