/* group_backup.h - backs up the groups of a process while they run, and restores them.
 *
 * The groups are copied one after the other, in pieces, each into a file that has its id as the name. All
 * disk work goes through the engine, so no group waits for it. See docs/library/groups.md. */
#ifndef GROUP_BACKUP_H
#define GROUP_BACKUP_H

#include <fairlead/backup.h>

#include <inttypes.h>
#include <stdio.h>

enum { BACKUP_PATH_MAX = 4096, BACKUP_RETRY_US = 10000, BACKUP_RETRIES_MAX = 1000 };

/* Fill in the first part, leave the rest zero, and call back_up_next(). */
struct group_backup {
    struct fl_io *io;
    const char *directory; /* It exists, and is empty. */
    const uint64_t *ids;
    size_t count; /* The groups that are left. 0: the backup has ended. */
    struct fl_node *(*find_node)(void *context, uint64_t id); /* NULL: the group is closed. */
    void (*report)(void *context, uint64_t id, int result);   /* FL_OK: this group's file is durable. */
    void *context;

    struct fl_io_op op;
    struct fl_io_file *file;
    uint64_t cursor, offset;
    int result, retries;
    char piece[256 << 10];
};

static void back_up_next(struct group_backup *backup);

static struct fl_io_op *then(struct group_backup *backup, void (*done)(struct fl_io_op *op))
{
    backup->op = (struct fl_io_op){.done = done, .owner = backup};
    return &backup->op;
}

/* Keeps the first error of this group. */
static struct group_backup *take_result(struct fl_io_op *op)
{
    struct group_backup *backup = op->owner;
    if (backup->result == FL_OK && op->result < 0)
        backup->result = (int)op->result;
    return backup;
}

static void end_group(struct fl_io_op *op)
{
    struct group_backup *backup = take_result(op);
    backup->report(backup->context, *backup->ids++, backup->result);
    backup->count--;
    back_up_next(backup);
}

static void sync_name(struct fl_io_op *op)
{
    struct group_backup *backup = take_result(op);
    backup->io->vtable->sync_directory(backup->io, then(backup, end_group), backup->directory);
}

static void close_copy(struct fl_io_op *op)
{
    struct group_backup *backup = take_result(op);
    backup->io->vtable->close_file(backup->io, then(backup, sync_name), backup->file);
}

static void copy_piece(struct fl_io_op *op)
{
    struct group_backup *backup = take_result(op);
    struct fl_io *io = backup->io;
    struct fl_node *node = backup->find_node(backup->context, *backup->ids);
    int64_t size = node ? backup->result : FL_ESTOPPED;
    if (size == FL_OK)
        size = fl_node_rescue(node, &backup->cursor, backup->piece, sizeof backup->piece);
    if (size > 0) {
        const struct fl_io_buffer buffer = {backup->piece, (size_t)size};
        io->vtable->write(io, then(backup, copy_piece), backup->file, &buffer, 1, backup->offset, false);
        backup->offset += buffer.size;
        backup->retries = 0;
    } else if (size == FL_EBUSY && backup->retries++ < BACKUP_RETRIES_MAX) {
        io->vtable->timer(io, then(backup, copy_piece), io->vtable->now(io) + BACKUP_RETRY_US);
    } else {
        backup->result = (int)size; /* 0 at the end. */
        io->vtable->sync(io, then(backup, close_copy), backup->file);
    }
}

static void on_created(struct fl_io_op *op)
{
    struct group_backup *backup = op->owner;
    backup->file = op->file;
    if (op->result < 0)
        end_group(op);
    else
        copy_piece(op);
}

static void back_up_next(struct group_backup *backup)
{
    char path[BACKUP_PATH_MAX];
    if (backup->count == 0)
        return;
    backup->cursor = backup->offset = 0;
    backup->result = backup->retries = 0;
    (void)snprintf(path, sizeof path, "%s/%" PRIu64, backup->directory, *backup->ids);
    backup->io->vtable->open(backup->io, then(backup, on_created), path,
                             FL_IO_WRITE | FL_IO_CREATE | FL_IO_EXCLUSIVE);
}

/* Creates the group in `root`, the directory of the process members[0]. */
static int restore_group(struct fl_io *io, const char *backups, const char *root, uint64_t id,
                         const struct fl_node_member *members, uint32_t count, struct fl_error_report *report)
{
    char file[BACKUP_PATH_MAX], directory[BACKUP_PATH_MAX];
    uint8_t cluster_id[16];
    (void)snprintf(file, sizeof file, "%s/%" PRIu64, backups, id);
    (void)snprintf(directory, sizeof directory, "%s/group-%" PRIu64, root, id);
    const struct fl_beginning beginning = {
        .directory = directory, .name = members[0].name, .members = members, .member_count = count};
    return fl_backup_restore(io, file, &beginning, cluster_id, report);
}

#endif
