/* directory.c - creates and locks a data directory: see directory.h. */
#include "host/common/directory.h"

#include "host/common/report.h"
#include "log/log.h"

#include <stdio.h>
#include <string.h>

static int64_t make_directory(struct fl_io *io, const char *path)
{
    struct fl_io_op op = {0};
    io->vtable->make_directory(io, &op, path);
    int64_t result = io->vtable->wait(io, &op);
    return result == FL_EEXIST ? FL_OK : result;
}

int64_t fl__directory_sync_parent(struct fl_io *io, const char *path)
{
    struct fl_io_op op = {0};
    char parent[FL__PATH_MAX];
    size_t size = strlen(path);
    while (size > 1 && path[size - 1] == '/')
        size--;
    while (size > 0 && path[size - 1] != '/')
        size--;
    (void)snprintf(parent, sizeof parent, "%.*s", (int)size, path);
    io->vtable->sync_directory(io, &op, size > 0 ? parent : ".");
    return io->vtable->wait(io, &op);
}

int fl__directory_create(struct fl_io *io, const char *directory, struct fl_error_report *report)
{
    if (!io->vtable->lock)
        return fl__report(
            report, FL_EINVAL,
            "this engine has no files\n  do     pass a TLS engine as `network`, and the engine below it as `io`");
    const int64_t result = make_directory(io, directory);
    if (result < 0)
        return fl__report(report, (int)result,
                          "the data directory %s cannot be created: %s\n"
                          "  do     make sure that its parent exists and can be written to",
                          directory, fl_error_text((int)result));
    return FL_OK;
}

static int refuse_as_in_use(const char *directory, struct fl_error_report *report)
{
    return fl__report(report, FL_ELOCKED,
                      "the data directory %s is in use by another process\n"
                      "  do     stop that process first. If you are starting a node: either it runs already, "
                      "or it needs a directory of its own",
                      directory);
}

int fl__directory_lock(struct fl_io *io, const char *directory, struct fl_io_file **lock,
                       struct fl_error_report *report)
{
    struct fl_io_op op = {0};
    char path[FL__PATH_MAX];
    int64_t result = fl__directory_create(io, directory, report);
    if (result != FL_OK)
        return (int)result;
    (void)snprintf(path, sizeof path, "%s/" FL__LOCK_NAME, directory);
    io->vtable->lock(io, &op, path);
    result = io->vtable->wait(io, &op);
    if (result == FL_ELOCKED)
        return refuse_as_in_use(directory, report);
    if (result == FL_EISDIR) /* See groups/disk/directory.h. */
        return fl__report(
            report, FL_ELOCKED,
            "%s belongs to a group that is open, or was not closed: its latest writes may be only "
            "in the journal of its process\n"
            "  do     open the group with fl_group_open() where it ran, and close it. Only a closed "
            "group can be copied or opened by itself",
            directory);
    if (result == FL_ENOENT) /* Its name exists, or it would have been created. */
        return fl__report(
            report, FL_ENOENT,
            "the data directory %s, or its file `lock`, is a link whose target is missing; mount the volume, or "
            "correct the link",
            directory);
    if (result < 0)
        return fl__report(report, (int)result, "%s cannot be locked: %s", path, fl_error_text((int)result));
    *lock = op.file;
    return FL_OK;
}

static bool is_lock_missing(struct fl_io *io, const char *directory)
{
    struct fl_io_op op = {0};
    char path[FL__PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/" FL__LOCK_NAME, directory);
    io->vtable->open(io, &op, path, FL_IO_READ);
    const int64_t result = io->vtable->wait(io, &op);
    if (result >= 0) {
        struct fl_io_op closing = {0};
        io->vtable->close_file(io, &closing, op.file);
        (void)io->vtable->wait(io, &closing);
    }
    return result == FL_ENOENT;
}

/* The claim comes first. So a process that waits for the claim never holds the lock, not even for a moment,
 * and cannot keep the claim's owner from opening its node. */
int fl__directory_claim(struct fl_io *io, const char *directory, const struct fl__logger *logger,
                        struct fl_io_file **claim, struct fl_error_report *report)
{
    struct fl_io_op op = {0};
    struct fl_io_file *lock = NULL;
    char path[FL__PATH_MAX];
    *claim = NULL;
    int result = fl__directory_create(io, directory, report);
    if (result != FL_OK)
        return result;
    (void)snprintf(path, sizeof path, "%s/" FL__CLAIM_NAME, directory);
    io->vtable->lock(io, &op, path);
    const int claim_result = (int)io->vtable->wait(io, &op);
    if (claim_result == FL_ELOCKED)
        return refuse_as_in_use(directory, report);
    struct fl_io_file *taken = claim_result < 0 ? NULL : op.file;

    /* fl_node_open() holds only the lock, so it is tested too. A missing lock is not
     * created for that: after a brief start by root, the directory's owner could not open it. But without a
     * claim, the lock shows whether the directory can be used at all. */
    if (!taken || !is_lock_missing(io, directory))
        result = fl__directory_lock(io, directory, &lock, report);
    if (result != FL_OK) {
        fl__directory_unlock(io, taken);
        return result;
    }
    fl__directory_unlock(io, lock);

    /* The lock still guards the data. So a node starts although its disk is too full for one more file. */
    if (claim_result < 0)
        fl__say(logger, FL_LOG_WARN,
                "cannot lock %s: %s. Its data is safe, but a second process could disturb its start", path,
                fl_error_text(claim_result));
    *claim = taken;
    return FL_OK;
}

void fl__directory_unlock(struct fl_io *io, struct fl_io_file *lock)
{
    struct fl_io_op op = {0};
    if (!lock)
        return;
    io->vtable->close_file(io, &op, lock);
    (void)io->vtable->wait(io, &op);
}

static void add_name(void *listing, const char *name)
{
    fl__buffer_put(listing, name, strlen(name) + 1);
}

int fl__directory_list(struct fl_io *io, const char *directory, struct fl__buffer *listing,
                       struct fl_error_report *report)
{
    struct fl_io_op op = {0};
    io->vtable->list(io, &op, directory, add_name, listing);
    const int listed = (int)io->vtable->wait(io, &op);
    const int result = listed < 0 ? listed : listing->failed ? FL_ENOMEM : FL_OK;
    if (result == FL_OK)
        return FL_OK;
    return fl__report(report, result, "%s cannot be read: %s", directory, fl_error_text(result));
}

void fl__directory_each_name(const struct fl__buffer *listing, void (*each)(void *context, const char *name),
                             void *context)
{
    for (size_t at = 0; at < listing->size;) {
        const char *name = (const char *)listing->data + at;
        each(context, name);
        at += strlen(name) + 1;
    }
}
