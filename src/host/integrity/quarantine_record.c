/* quarantine_record.c - the files that record a verdict on this node's state:
 *
 *     vote-outvoted-INCARNATION-INDEX        The state was outvoted after entry INDEX.
 *     vote-disputed-INCARNATION-INDEX-BASE   The state is disputed. No snapshot after BASE and up to INDEX is
 *                                            loaded.
 *     vote-chosen-INCARNATION-INDEX          An operator has chosen this state when the log ended with INDEX.
 *
 * All numbers have 16 hexadecimal digits. A file is empty, so it cannot be torn or damaged. It counts only
 * for the incarnation in its name, and so not after a recovery of the directory.
 *
 * Invariant:
 *   R1  A record names its file from before its creation begins until its deletion is durable. So a file that
 *       a failed attempt has left is not forgotten, and the directory never has two files of one kind. */
#include "host/integrity/quarantine_record.h"

#include "host/common/backoff.h"
#include "host/common/directory.h"
#include "host/common/module.h"
#include "host/node/host.h"
#include "log/file_job.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NAME_SIZE 80
#define NUMBER_SIZE 17 /* A dash and the digits. */
#define RETRY_US 1000000u

enum kind { OUTVOTED, DISPUTED, CHOSEN, KIND_COUNT };

struct record {
    fl_index index; /* 0: there is no file. */
    fl_index base;  /* Only of a dispute. */
};

struct fl__quarantine_record {
    struct record files[KIND_COUNT]; /* Those that may exist. */
    enum kind job_kind;
    struct fl__file_job job; /* The present attempt to create or delete a file, or the last one. */
    fl_time_us retry_at, pause_us;
};

static void make_name(enum kind kind, fl_id incarnation, struct record record, char out[NAME_SIZE])
{
    static const char *const words[KIND_COUNT] = {"outvoted", "disputed", "chosen"};
    const int size = snprintf(out, NAME_SIZE, "vote-%s-%016" PRIx64 "-%016" PRIx64, words[kind], incarnation,
                              record.index);
    if (kind == DISPUTED)
        (void)snprintf(out + size, NAME_SIZE - (size_t)size, "-%016" PRIx64, record.base);
}

/* ------------------------------------------------------------------------------------------------ reading */

struct search {
    fl_id incarnation;
    struct record found[KIND_COUNT];
};

static void on_name(void *context, const char *name)
{
    struct search *search = context;
    const char *dash = strrchr(name, '-');
    if (!dash || dash - name < NUMBER_SIZE)
        return;
    const fl_index last = strtoull(dash + 1, NULL, 16), before = strtoull(dash + 1 - NUMBER_SIZE, NULL, 16);
    for (enum kind kind = 0; kind < KIND_COUNT; kind++) {
        const struct record record = kind == DISPUTED ? (struct record){.index = before, .base = last}
                                                      : (struct record){.index = last};
        char expected[NAME_SIZE];
        make_name(kind, search->incarnation, record, expected);
        if (strcmp(name, expected) == 0)
            search->found[kind] = record;
    }
}

void fl__quarantine_record_open(struct fl_node *node)
{
    struct fl__snapshot_state *snapshots = &node->snapshots;
    struct search search = {.incarnation = node->identity.incarnation};
    fl__directory_each_name(&node->listing, on_name, &search);
    memcpy(node->quarantine_record->files, search.found, sizeof search.found);
    snapshots->quarantine.outvoted = search.found[OUTVOTED].index;
    snapshots->dispute.index = search.found[DISPUTED].index;
    snapshots->dispute.base = search.found[DISPUTED].base;
    if (!fl__node_is_set_aside(node)) /* Otherwise a later verdict has undone the choice. */
        snapshots->dispute.chosen = search.found[CHOSEN].index;
}

int fl__quarantine_record_find(struct fl_io *io, const char *directory, fl_id incarnation, fl_index *index,
                               struct fl_error_report *report)
{
    struct fl__buffer listing = {0};
    struct search search = {.incarnation = incarnation};
    const int result = fl__directory_list(io, directory, &listing, report);
    fl__directory_each_name(&listing, on_name, &search);
    *index = search.found[search.found[OUTVOTED].index != 0 ? OUTVOTED : DISPUTED].index;
    fl__buffer_release(&listing);
    return result;
}

/* ------------------------------------------------------------------------------------------------ writing */

static struct record find_wanted(const struct fl_node *node, enum kind kind)
{
    const struct fl__dispute *dispute = &node->snapshots.dispute;
    if (kind == OUTVOTED)
        return (struct record){.index = node->snapshots.quarantine.outvoted};
    if (kind == CHOSEN)
        return (struct record){.index = fl__node_is_set_aside(node) ? 0 : dispute->chosen};
    if (dispute->is_rebuild_due)
        return (struct record){0}; /* The two numbers are not known yet. */
    return (struct record){.index = dispute->index, .base = dispute->base};
}

static void on_job_done(void *context)
{
    struct fl_node *node = context;
    struct fl__quarantine_record *records = node->quarantine_record;
    const bool was_deletion = records->job.action == FL__FILE_DELETE;
    fl__node_wake(node);
    if (records->job.result != FL_OK) {
        records->pause_us = fl__backoff(records->pause_us, RETRY_US);
        records->retry_at = node->now + records->pause_us;
        fl__say(&node->log, FL_LOG_WARN, "cannot %s the record of its quarantine in %s: %s; tries again",
                was_deletion ? "delete" : "write", node->directory, fl_error_text(records->job.result));
        return;
    }
    records->pause_us = 0;
    if (was_deletion)
        records->files[records->job_kind].index = 0;
}

/* The kind of the next file to create or delete; KIND_COUNT: all are up to date. */
static enum kind find_outdated(const struct fl_node *node)
{
    const struct fl__quarantine_record *records = node->quarantine_record;
    if (records->job.result != FL_OK)
        return records->job_kind; /* The file may exist or not, so the attempt is repeated. */
    enum kind kind = 0;
    while (kind < KIND_COUNT && records->files[kind].index == find_wanted(node, kind).index)
        kind++;
    return kind;
}

void fl__quarantine_record_look(struct fl_node *node)
{
    struct fl__quarantine_record *records = node->quarantine_record;
    if (records->job.is_busy || node->now < records->retry_at || node->is_closing)
        return;
    const enum kind kind = find_outdated(node);
    if (kind == KIND_COUNT)
        return;
    struct record *file = &records->files[kind];
    const struct record wanted = find_wanted(node, kind);
    if (file->index == 0)
        *file = wanted;
    /* The file of a verdict that has ended goes first. A later turn creates the file of a new one. */
    const bool has_ended = file->index != wanted.index;
    char name[NAME_SIZE];
    make_name(kind, node->identity.incarnation, *file, name);
    records->job_kind = kind;
    fl__file_job_init(&records->job, node->io, has_ended ? FL__FILE_DELETE : FL__FILE_CREATE, node->directory,
                      "%s", name);
    fl__file_job_begin(&records->job, on_job_done, node);
}

static bool is_busy(const struct fl_node *node)
{
    return node->quarantine_record->job.is_busy;
}

static void check(const struct fl_node *node)
{
    const struct fl__quarantine_record *records = node->quarantine_record;
    const bool may_file_exist = records->job.is_busy || records->job.result != FL_OK;
    if (may_file_exist)
        fl_assert(records->files[records->job_kind].index != 0); /* R1 */
}

const struct fl__module fl__quarantine_record_module = {
    .state_offset = offsetof(struct fl_node, quarantine_record),
    .state_size = sizeof(struct fl__quarantine_record),
    .is_busy = is_busy,
    .check = check,
};
