/* quarantine_record.c - the file "vote-outvoted-INCARNATION-INDEX": the state was outvoted after entry INDEX.
 *
 * Both numbers have 16 hexadecimal digits. The file is empty, so it cannot be torn or damaged. It counts only
 * for the incarnation in its name, and so not after a recovery of the directory.
 *
 * Invariant:
 *   R1  record->index names the file from before its creation begins until its deletion is durable. So a file
 *       that a failed attempt has left is not forgotten, and the directory never has two such files. */
#include "host/integrity/quarantine_record.h"

#include "host/common/backoff.h"
#include "host/common/directory.h"
#include "host/common/module.h"
#include "host/node/host.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME "vote-outvoted-%016" PRIx64 "-%016" PRIx64
#define RETRY_US 1000000u

struct search {
    fl_id incarnation;
    fl_index index;
};

static void on_name(void *context, const char *name)
{
    struct search *search = context;
    const char *dash = strrchr(name, '-');
    const fl_index index = dash ? strtoull(dash + 1, NULL, 16) : 0;
    char expected[64];
    (void)snprintf(expected, sizeof expected, NAME, search->incarnation, index);
    if (strcmp(name, expected) == 0)
        search->index = index;
}

fl_index fl__quarantine_record_in(const struct fl__buffer *listing, fl_id incarnation)
{
    struct search search = {.incarnation = incarnation};
    fl__directory_each_name(listing, on_name, &search);
    return search.index;
}

int fl__quarantine_record_find(struct fl_io *io, const char *directory, fl_id incarnation, fl_index *index,
                               struct fl_error_report *report)
{
    struct fl__buffer listing = {0};
    const int result = fl__directory_list(io, directory, &listing, report);
    *index = fl__quarantine_record_in(&listing, incarnation);
    fl__buffer_release(&listing);
    return result;
}

static void on_job_done(void *context)
{
    struct fl_node *node = context;
    struct fl__quarantine_record *record = node->quarantine_record;
    const bool was_deletion = record->job.action == FL__FILE_DELETE;
    if (record->job.result != FL_OK) {
        record->pause_us = fl__backoff(record->pause_us, RETRY_US);
        record->retry_at = node->now + record->pause_us;
        fl__say(&node->log, FL_LOG_WARN, "cannot %s the record of its quarantine in %s: %s; tries again",
                was_deletion ? "delete" : "write", node->directory, fl_error_text(record->job.result));
        return;
    }
    record->pause_us = 0;
    if (was_deletion)
        record->index = 0;
}

void fl__quarantine_record_look(struct fl_node *node)
{
    struct fl__quarantine_record *record = node->quarantine_record;
    const fl_index outvoted = node->snapshots.quarantine.outvoted;
    /* After a failed attempt the file may exist or not, so the attempt is repeated. */
    const bool is_up_to_date = record->index == outvoted && record->job.result == FL_OK;
    if (is_up_to_date || record->job.is_busy)
        return;
    if (node->now < record->retry_at || node->is_closing)
        return;
    if (record->index == 0)
        record->index = outvoted;
    /* The file of a quarantine that has ended goes first. A later turn creates the file of a new one. */
    const bool has_ended = record->index != outvoted;
    fl__file_job_init(&record->job, node->io, has_ended ? FL__FILE_DELETE : FL__FILE_CREATE, node->directory,
                      NAME, node->identity.incarnation, record->index);
    fl__file_job_begin(&record->job, on_job_done, node);
}

static bool is_busy(const struct fl_node *node)
{
    return node->quarantine_record->job.is_busy;
}

static void check(const struct fl_node *node)
{
    const struct fl__quarantine_record *record = node->quarantine_record;
    const bool may_file_exist = record->job.is_busy || record->job.result != FL_OK;
    if (may_file_exist)
        fl_assert(record->index != 0); /* R1 */
}

const struct fl__module fl__quarantine_record_module = {
    .state_offset = offsetof(struct fl_node, quarantine_record),
    .state_size = sizeof(struct fl__quarantine_record),
    .is_busy = is_busy,
    .check = check,
};
