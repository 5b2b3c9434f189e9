/* new_cluster.c - continues the log of one cluster as the log of a new one.
 *
 * A node whose cluster is lost keeps its log, and gets a new identity in a new cluster. Its files are not
 * rewritten, so they still carry the old identity, which the owner file records (struct fl__owner). The log
 * continues with a configuration of this node alone, in a term above all that the node has seen.
 *
 *     [ owner file, with the configuration ] --> [ identity ] --> [ term, configuration entry ]
 *         --> [ owner file, without the configuration ]
 *
 * Each step is durable before the next begins. Replacing the identity is the commit point. Before it, the
 * directory is the old node's, and its log is unchanged. After it, any process that opens the directory, also
 * after a power failure, first appends the configuration, exactly once.
 *
 * Earlier configurations list nodes of the old cluster, whose names may be in use again. So they are never
 * sent to another member. A new member begins with a snapshot from after the new configuration
 * (snapshot_files.c, send.c), which this node takes at its first start (schedule.c). */
#include "host/offline/new_cluster.h"

#include "host/common/limits.h"
#include "host/common/report.h"
#include "host/node/ancestry.h"
#include "host/node/roster.h"
#include "host/offline/log_files.h"
#include "log/log.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

void fl__new_cluster_inherit(struct fl_io *io, struct fl__roster *roster, const uint8_t old_id[16],
                             fl_index shared)
{
    const size_t at = offsetof(struct fl__roster, count);
    const uint64_t now_us = io->vtable->wall_clock_us(io);
    memset((uint8_t *)roster + at, 0, offsetof(struct fl__roster, skips) - at);
    memcpy(roster->parent.cluster_id, old_id, sizeof roster->parent.cluster_id);
    roster->parent.last = shared;
    fl__ancestry_add(&roster->ancestry, old_id);
    if (roster->restored_us == 0)
        roster->first = roster->parent;
    else if (shared < roster->first.last) /* Damage has cost entries shared with the first ancestor. */
        roster->first.last = shared;
    roster->restored_us = now_us > roster->restored_us ? now_us : roster->restored_us + 1;
}

void fl__new_cluster_place(struct fl__roster *roster, fl_index index)
{
    roster->index = index;
    /* Damage may have ended the log before the entry that began a level. */
    for (uint32_t level = FL__LEVEL_FIRST + 1; level <= roster->level; level++)
        roster->began[level] = roster->began[level] < index ? roster->began[level] : index;
    uint32_t kept = 0; /* Damage may also have ended it before the entry that decided a skip. */
    for (uint32_t k = 0; k < roster->skip_count; k++) {
        const struct fl__skip skip = roster->skips[k];
        if (skip.index < index)
            roster->skips[kept++] =
                (struct fl__skip){skip.index, skip.decided < index ? skip.decided : index};
    }
    roster->skip_count = kept;
    struct fl__release_record *release = &roster->release;
    fl_index *const entries[] = {&release->index, &release->opened, &release->base, &release->closed,
                                 &release->void_until};
    for (size_t k = 0; k < sizeof entries / sizeof *entries; k++)
        *entries[k] = *entries[k] < index ? *entries[k] : index;
    for (uint32_t k = 0; k < release->count; k++)
        if (release->builds[k].until != UINT64_MAX && release->builds[k].until > index)
            release->builds[k].until = index;
    release->left = index;
    /* A cluster at the first level stays there: its state machine may lack snapshots, which higher levels
     * need. */
    if (roster->level > FL__LEVEL_FIRST)
        fl__roster_raise(roster, FL__LEVEL_MAX, index);
}

/* Whether the configuration is in the log already, as after a crash before the last step. `roster` is scratch
 * space. */
static bool has_configuration(const struct fl__wal_recovered *found, const struct fl__identity *identity,
                              struct fl__roster *roster)
{
    return found->configuration && fl__roster_from_entry(found->configuration, roster) == FL_OK &&
           fl__roster_find(roster, identity->incarnation) != NULL;
}

static fl_term highest_term(const struct fl__log_files *files)
{
    const struct fl__wal_recovered *found = &files->found;
    fl_term term = fl__vote_current(files->vote).term;
    if (found->run_count > 0 && found->runs[found->run_count - 1].term > term)
        term = found->runs[found->run_count - 1].term;
    return found->lost_term > term ? found->lost_term : term;
}

/* Truncates the log at the first unreadable entry, and appends `entry` there. No other member could repair
 * the damage, so it would keep the node from ever serving. */
static int append(struct fl__log_files *files, struct fl__entry *entry, struct fl_error_report *report)
{
    int result = entry ? FL_OK : FL_ENOMEM;
    if (result == FL_OK && entry->index <= files->found.last)
        result = fl__wal_truncate(files->wal, entry->index);
    if (result == FL_OK)
        result = fl__wal_append(files->wal, entry);
    fl__entry_release(entry);
    if (result != FL_OK)
        return fl__report(report, result, "%s", fl_error_text(result));
    fl__wal_ticket(files->wal, 1);
    fl__wal_flush(files->wal);
    return fl__log_files_await(files, 1, report);
}

static int append_configuration(struct fl__log_files *files, const char *directory,
                                const struct fl__identity *identity, struct fl__owner *owner,
                                struct fl__roster *roster, struct fl_error_report *report)
{
    struct fl__entry model = {.index = fl__log_files_last(files) + 1,
                              .term = highest_term(files) + 1,
                              .kind = FL_ENTRY_CONFIGURATION,
                              .origin = identity->incarnation};
    owner->first = model.index;
    int result = fl__roster_decode(owner->members.data, owner->members.size, UINT64_MAX, roster);
    if (result != FL_OK)
        return fl__report(report, result, "%s: the configuration of the recovered node cannot be read: %s",
                          directory, fl_error_text(result));
    fl__new_cluster_place(roster, model.index);
    result = fl__log_files_last_time(files, directory, &model.time_us, report);
    if (result == FL_OK)
        result = fl__log_files_save_term(files, model.term, report);
    return result == FL_OK ? append(files, fl__roster_to_entry(roster, &model), report) : result;
}

int fl__new_cluster_settle(struct fl_io *io, const char *directory, const struct fl__identity *identity,
                           struct fl__owner *owner, struct fl_error_report *report)
{
    int result = fl__owner_load(io, directory, identity, owner, report);
    if (result != FL_OK || owner->members.size == 0) {
        fl__buffer_release(&owner->members);
        return result;
    }
    struct fl__log_files files;
    struct fl__roster *roster = malloc(sizeof *roster);
    result = fl__log_files_open(&files, io, directory, owner, false, report);
    if (result == FL_OK && !roster)
        result = fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
    else if (result == FL_OK && has_configuration(&files.found, identity, roster))
        owner->first = files.found.configuration->index;
    else if (result == FL_OK)
        result = append_configuration(&files, directory, identity, owner, roster, report);
    free(roster);
    fl__log_files_close(&files);
    fl__buffer_release(&owner->members);
    return result == FL_OK ? fl__owner_save(io, directory, identity, owner, report) : result;
}

int fl__new_cluster_commit(struct fl_io *io, const char *directory, const struct fl__identity *identity,
                           const struct fl__owner *owner, const struct fl__roster *roster,
                           struct fl_error_report *report)
{
    struct fl__owner noted = *owner, settled;
    noted.members = (struct fl__buffer){0};
    noted.first = 0;
    int result = fl__roster_encode(roster, &noted.members);
    if (result != FL_OK)
        (void)fl__report(report, result, "%s", fl_error_text(result));
    if (result == FL_OK)
        result = fl__owner_save(io, directory, identity, &noted, report);
    if (result == FL_OK)
        result = fl__identity_create(io, directory, identity, report);
    fl__buffer_release(&noted.members);
    return result == FL_OK ? fl__new_cluster_settle(io, directory, identity, &settled, report) : result;
}
