/* directory.c - marks and clears the directory of a node that is no member yet: see directory.h.
 *
 * The identity is deleted first, and the mark last. So after a crash no node opens with a part of its log,
 * and the next start finishes the deletion. Without the mark nothing is ever deleted. */
#include "admin/member/directory.h"

#include "host/common/directory.h"
#include "host/common/report.h"
#include "host/common/stamp.h"
#include "log/log.h"

#include <stdio.h>
#include <string.h>

#define MARK "joining"
#define IDENTITY "identity"
#define BATCH_NAMES 32

struct listing {
    bool has_identity, has_mark;
    uint32_t log_count; /* Of the first files of the log and its snapshots. */
    char logs[BATCH_NAMES][FL_NAME_MAX];
};

static void on_name(void *context, const char *name)
{
    struct listing *listing = context;
    if (strcmp(name, IDENTITY) == 0)
        listing->has_identity = true;
    if (strcmp(name, MARK) == 0)
        listing->has_mark = true;
    if (fl__wal_owns(name) && listing->log_count < BATCH_NAMES)
        (void)snprintf(listing->logs[listing->log_count++], FL_NAME_MAX, "%s", name);
}

static int list(const struct fl__join_directory *directory, struct listing *listing)
{
    struct fl_io *io = directory->io;
    struct fl_io_op op = {0};
    *listing = (struct listing){0};
    io->vtable->list(io, &op, directory->path, on_name, listing);
    const int64_t result = io->vtable->wait(io, &op);
    return result < 0 ? (int)result : FL_OK;
}

static int delete_file(const struct fl__join_directory *directory, enum fl__file_action action,
                       const char *name)
{
    struct fl__file_job job;
    fl__file_job_init(&job, directory->io, action, directory->path, "%s", name);
    return fl__file_job_run(&job);
}

static int sync_directory(const struct fl__join_directory *directory)
{
    struct fl_io_op op = {0};
    directory->io->vtable->sync_directory(directory->io, &op, directory->path);
    return (int)directory->io->vtable->wait(directory->io, &op);
}

/* The caller has the lock, and *listing has the mark. Leaves *listing up to date. */
static int delete_node(const struct fl__join_directory *directory, struct listing *listing)
{
    static const char *const names[] = {"vote-1", "vote-2", FL__CHECKPOINT_NAME, FL__CHECKPOINT_NAME ".part",
                                        FL__REFUSED_CHECKPOINT_NAME};
    int result = delete_file(directory, FL__FILE_DELETE, IDENTITY);
    /* The order of the files between the identity and the mark does not matter, so they share one sync. */
    for (size_t k = 0; result == FL_OK && k < sizeof names / sizeof *names; k++)
        result = delete_file(directory, FL__FILE_DELETE_UNSYNCED, names[k]);
    while (result == FL_OK && listing->log_count > 0) {
        for (uint32_t k = 0; result == FL_OK && k < listing->log_count; k++)
            result = delete_file(directory, FL__FILE_DELETE_UNSYNCED, listing->logs[k]);
        if (result == FL_OK)
            result = list(directory, listing);
    }
    if (result == FL_OK)
        result = sync_directory(directory);
    return result == FL_OK ? delete_file(directory, FL__FILE_DELETE, MARK) : result;
}

enum fl__directory_use fl__join_directory_examine(struct fl__join_directory *directory)
{
    struct fl_error_report report;
    struct listing listing;
    struct fl_io_file *lock;
    directory->is_marked = false;
    int result = directory->io->vtable->list ? list(directory, &listing) : FL_EINVAL;
    if (result != FL_OK)
        return result == FL_ENOENT ? FL__DIRECTORY_UNUSED : FL__DIRECTORY_USED;
    /* An unused directory is not locked even for a moment: a restore would fail. */
    if (!listing.has_identity && !listing.has_mark && listing.log_count == 0)
        return FL__DIRECTORY_UNUSED;
    directory->is_marked = listing.has_mark && listing.has_identity;
    result = fl__directory_lock(directory->io, directory->path, &lock, &report);
    if (result != FL_OK)
        return result == FL_ELOCKED ? FL__DIRECTORY_LOCKED : FL__DIRECTORY_USED;
    result = list(directory, &listing);
    if (result == FL_OK && listing.has_mark && !listing.has_identity)
        result = delete_node(directory, &listing);
    fl__directory_unlock(directory->io, lock);
    directory->is_marked = result == FL_OK && listing.has_mark && listing.has_identity;
    const bool is_unused = result == FL_OK && !listing.has_identity && listing.log_count == 0;
    return is_unused ? FL__DIRECTORY_UNUSED : FL__DIRECTORY_USED;
}

int fl__join_directory_abandon(struct fl__join_directory *directory, struct fl_error_report *report)
{
    struct listing listing;
    struct fl_io_file *lock;
    int result = fl__directory_lock(directory->io, directory->path, &lock, report);
    if (result != FL_OK)
        return result;
    result = list(directory, &listing);
    if (result == FL_OK)
        result = listing.has_mark ? delete_node(directory, &listing) : FL_EREFUSED;
    fl__directory_unlock(directory->io, lock);
    if (result == FL_OK)
        return FL_OK;
    return fl__report(report, result,
                      "the node has not become a member, and cannot empty %s to start over: %s\n"
                      "  do     start it with an empty directory",
                      directory->path,
                      result == FL_EREFUSED ? "the file \"" MARK "\" is gone" : fl_error_text(result));
}

/* ----------------------------------------------------------------------------------------------- the mark */

static void on_marked(void *context)
{
    struct fl__join_directory *directory = context;
    directory->is_marked = directory->job.result == FL_OK;
}

void fl__join_directory_mark(struct fl__join_directory *directory)
{
    fl__file_job_init(&directory->job, directory->io, FL__FILE_CREATE, directory->path, MARK);
    fl__file_job_begin(&directory->job, on_marked, directory);
}

void fl__join_directory_unmark(struct fl__join_directory *directory)
{
    directory->is_marked = false;
    fl__file_job_init(&directory->job, directory->io, FL__FILE_DELETE, directory->path, MARK);
    fl__file_job_begin(&directory->job, NULL, NULL);
}
