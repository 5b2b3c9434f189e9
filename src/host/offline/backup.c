/* backup.c - reads a backup: a snapshot file, with no log that records its id or size.
 *
 * The file ends with two padded copies of its head (src/log/snapshot.c). So the search goes backwards from
 * the end, for a head whose own size puts it one or two copies before the end. Either copy will do. */
#include "host/offline/backup.h"

#include "host/common/application.h"
#include "host/common/report.h"
#include "host/common/thread_check.h"
#include "host/node/roster.h"

#include <stdlib.h>
#include <string.h>

#define STEP ((uint64_t)4096)     /* Heads begin at multiples of it. */
#define AHEAD_SIZE 24             /* The first bytes of a head, which include its size. */
#define RUNS_SIZE_MAX (64u << 20) /* The most that a head takes, besides its checksums. */

static int refuse(struct fl_error_report *report, int error, const char *path)
{
    const char *why =
        error == FL_EDAMAGED ? "it is not a backup, or a part of it is missing or damaged"
        : error == FL_EINVAL
            ? "it holds no state, because the state machine keeps that on disk; back up the state itself, and restore it with fl_on_disk_bootstrap()"
        : error == FL_EVERSION
            ? "it was made by a newer version of this program; use that one, or a newer one"
            : fl_error_text(error);
    return fl__report(report, error, "the backup %s cannot be used: %s", path, why);
}

static int64_t read_at(const struct fl__backup *backup, void *out, size_t size, uint64_t offset)
{
    struct fl_io_op op = {0};
    backup->io->vtable->read(backup->io, &op, backup->file, out, size, offset);
    return backup->io->vtable->wait(backup->io, &op);
}

/* Reads the head of `size` bytes at `at`. FL_EDAMAGED: it is not an intact one of the two copies at the
 * end. */
static int read_head(struct fl__backup *backup, uint64_t at, uint64_t size, uint64_t extension)
{
    uint64_t left = backup->size - at, block = (size + STEP - 1) / STEP * STEP + extension;
    if (size < AHEAD_SIZE || (left != block && left != 2 * block) || size > SIZE_MAX / 4)
        return FL_EDAMAGED;
    uint8_t *bytes = malloc((size_t)block);
    if (!bytes)
        return FL_ENOMEM;
    int64_t read = read_at(backup, bytes, (size_t)block, at);
    int result = read == (int64_t)block ? fl__snapshot_decode(bytes, (size_t)size, &backup->head, &backup->id)
                                        : FL_EDAMAGED;
    if (result == FL_OK)
        fl__application_of_label(bytes + size, (size_t)(block - size), backup->application);
    free(bytes);
    if (result == FL_OK && fl__snapshot_head_at(backup->head.size) != backup->size - 2 * block) {
        fl__snapshot_release(&backup->head);
        return FL_EDAMAGED;
    }
    return result;
}

static int find_head(struct fl__backup *backup)
{
    /* 8 bytes for each chunk of the state. */
    uint64_t most = 2 * (backup->size / FL__CHUNK_SIZE * 8 + RUNS_SIZE_MAX);
    int result = FL_EDAMAGED;
    if (backup->size == 0 || backup->size % STEP != 0)
        return FL_EDAMAGED;
    for (uint64_t back = STEP; back <= backup->size && back <= most && result == FL_EDAMAGED; back += STEP) {
        uint8_t ahead[AHEAD_SIZE];
        uint64_t at = backup->size - back;
        int64_t read = read_at(backup, ahead, sizeof ahead, at);
        if (read != sizeof ahead || !fl__snapshot_is_head(ahead))
            continue;
        result = read_head(backup, at, fl__load64(ahead + 16), 0);
        if (result == FL_EDAMAGED) /* A stamp may have extended the padding. */
            result = read_head(backup, at, fl__load64(ahead + 16), STEP);
    }
    return result;
}

int fl__backup_open(struct fl__backup *backup, struct fl_io *io, const char *path,
                    struct fl_error_report *report)
{
    struct fl_io_op op = {0};
    *backup = (struct fl__backup){.io = io};
    io->vtable->open(io, &op, path, FL_IO_READ);
    int64_t size = io->vtable->wait(io, &op);
    if (size < 0)
        return refuse(report, (int)size, path);
    backup->file = op.file;
    backup->size = (uint64_t)size;
    int result = find_head(backup);
    if (result == FL_OK && backup->head.lacks_state)
        result = FL_EINVAL;
    if (result == FL_OK)
        return FL_OK;
    fl__backup_close(backup);
    return refuse(report, result, path);
}

void fl__backup_close(struct fl__backup *backup)
{
    struct fl_io_op op = {0};
    fl__snapshot_release(&backup->head);
    backup->io->vtable->close_file(backup->io, &op, backup->file);
    (void)backup->io->vtable->wait(backup->io, &op);
}

int64_t fl__backup_piece(struct fl__backup *backup, const char *path, uint64_t offset, uint8_t *out,
                         struct fl_error_report *report)
{
    uint64_t left = backup->head.size - offset;
    size_t size = left < FL__CHUNK_SIZE ? (size_t)left : FL__CHUNK_SIZE;
    if (size == 0)
        return 0;
    int64_t read = read_at(backup, out, size, offset);
    bool is_good = read == (int64_t)size &&
                   fl__snapshot_checksum(out, size) == backup->head.checksums[offset / FL__CHUNK_SIZE];
    if (is_good)
        return read;
    return fl__report(report, read < 0 ? (int)read : FL_EDAMAGED,
                      "the backup %s is damaged: its %zu bytes after byte %llu are not those that were saved",
                      path, size, (unsigned long long)offset);
}

/* --------------------------------------------------------------------------------------- public functions */

uint64_t fl_backup_head_at(uint64_t state_size)
{
    return fl__snapshot_head_at(state_size);
}

static int describe(const struct fl__backup *backup, const char *path, struct fl_backup *out,
                    struct fl_error_report *report)
{
    const struct fl__snapshot_head *head = &backup->head;
    struct fl__roster *roster = malloc(sizeof *roster);
    int result = roster ? fl__roster_from_entry(head->configuration, roster) : FL_ENOMEM;
    if (result != FL_OK) {
        free(roster);
        return refuse(report, result == FL_EMESSAGE ? FL_EDAMAGED : result, path);
    }
    *out = (struct fl_backup){.index = head->index,
                              .term = head->term,
                              .time_us = head->time_us,
                              .wall_us = head->time_us + (uint64_t)head->wall_ahead_us,
                              .size = head->size,
                              .file_size = backup->size,
                              .id = {backup->id.id[0], backup->id.id[1]},
                              .level = head->level,
                              .member_count = roster->count,
                              .lineage = roster->lineage,
                              .first = roster->first,
                              .parent = roster->parent};
    memcpy(out->cluster_id, head->cluster_id, sizeof out->cluster_id);
    memcpy(out->application, backup->application, sizeof out->application);
    memcpy(out->members, roster->members, roster->count * sizeof *out->members);
    free(roster);
    return FL_OK;
}

int fl_backup_read(struct fl_io *io, const char *path, struct fl_backup *out,
                   int (*take)(void *context, const void *data, size_t size), void *context,
                   struct fl_error_report *report)
{
    fl_require_arguments(io, path, out);
    fl_require(io->vtable->open, "`io` is a TLS engine: pass the engine below it");
    report = report ? report : &(struct fl_error_report){0};
    struct fl__backup backup;
    fl__thread_check(io, __func__);
    int result = fl__backup_open(&backup, io, path, report);
    if (result != FL_OK)
        return result;
    result = describe(&backup, path, out, report);
    uint8_t *piece = take && result == FL_OK ? malloc(FL__CHUNK_SIZE) : NULL;
    if (take && result == FL_OK && !piece)
        result = refuse(report, FL_ENOMEM, path);
    for (uint64_t offset = 0; piece && result == FL_OK && offset < backup.head.size;) {
        int64_t size = fl__backup_piece(&backup, path, offset, piece, report);
        result = size < 0 ? (int)size : take(context, piece, (size_t)size);
        offset += size > 0 ? (uint64_t)size : 0;
    }
    free(piece);
    fl__backup_close(&backup);
    return result;
}
