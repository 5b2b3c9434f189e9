/* part_file.c - writes a file under a temporary name, and renames it: see part_file.h.
 *
 * Invariant: only the run that holds the lock of NAME.part writes to that file, renames it or removes it. */
#include "cli/backup/part_file.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/text_file.h"
#include "cli/query/progress.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define OPEN_TRIES_MAX 100

static bool say_failed(struct fl__part_file *part, const char *what)
{
    const int error = errno;
    part->is_full = error == ENOSPC || error == EDQUOT;
    fl__progress_end(part->progress);
    fl__say_error(FL__CODE_FILE, "the %s cannot be %s: %s", part->noun, what,
                  part->path != NULL ? part->path : "stdout");
    fl__say_cause(error);
    return false;
}

bool fl__part_file_lock(int file, const char *path)
{
    struct stat opened, named;
    /* A file system without locks is used all the same. */
    if ((flock(file, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK) || fstat(file, &opened) != 0)
        return false;
    /* Between open() and flock(), another run may have renamed this file: it is that run's backup then. */
    if (stat(path, &named) == 0 && named.st_dev == opened.st_dev && named.st_ino == opened.st_ino)
        return true;
    errno = ESTALE;
    return false;
}

/* The file of a killed run is not used again: another user may own it or have it open, and rename_to_new()
 * may have left it as a second name of a good backup. Returns ESTALE if the name is free now, or an errno. */
static int remove_leftover(const char *path)
{
    const int file = open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    if (file < 0)
        return errno == ENOENT ? ESTALE : errno;
    const int error = fl__part_file_lock(file, path) && unlink(path) == 0 ? ESTALE : errno;
    close(file);
    return error;
}

int fl__part_file_create(const char *path)
{
    int error = ESTALE;
    for (unsigned tries = 0; error == ESTALE && tries < OPEN_TRIES_MAX; tries++) {
        const int file = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
        if (file >= 0 && fl__part_file_lock(file, path))
            return file;
        error = errno;
        if (file >= 0)
            close(file);
        else if (error == EEXIST)
            error = remove_leftover(path);
    }
    errno = error;
    return -1;
}

bool fl__part_file_open(struct fl__part_file *part, const char *target)
{
    (void)signal(SIGXFSZ, SIG_IGN); /* So that a limit of the file's size gives an error. */
    part->file = STDOUT_FILENO;
    if (target == NULL)
        return true;
    if (asprintf(&part->path, "%s.part", target) < 0) {
        part->path = NULL;
        return say_failed(part, "begun");
    }
    part->file = fl__part_file_create(part->path);
    part->is_open = part->file >= 0;
    if (!part->is_open && errno == EWOULDBLOCK) {
        fl__say_error(FL__CODE_FILE, "another %s is being written to %s", part->noun, part->path);
        fl__say_fact("do", "wait for it, or name another destination");
        return false;
    }
    return part->is_open || say_failed(part, "written");
}

bool fl__part_file_write(struct fl__part_file *part, const void *bytes, size_t size)
{
    return fl__write_all(part->file, bytes, size) || say_failed(part, "written");
}

static bool say_not_compressed(struct fl__part_file *out, const char *why)
{
    fl__progress_end(out->progress);
    fl__say_error(FL__CODE_SYSTEM, "the backup cannot be compressed: %s", why);
    return false;
}

bool fl__compress(ZSTD_CCtx **zstd, struct fl__part_file *out, const void *bytes, size_t size, bool is_last)
{
    if (*zstd == NULL && ((*zstd = ZSTD_createCCtx()) == NULL ||
                          ZSTD_isError(ZSTD_CCtx_setParameter(*zstd, ZSTD_c_checksumFlag, 1))))
        return say_not_compressed(out, "there is not enough memory");
    char buffer[64 << 10];
    ZSTD_inBuffer in = {bytes, size, 0};
    size_t pending;
    do {
        ZSTD_outBuffer packed = {buffer, sizeof buffer, 0};
        pending = ZSTD_compressStream2(*zstd, &packed, &in, is_last ? ZSTD_e_end : ZSTD_e_continue);
        if (ZSTD_isError(pending))
            return say_not_compressed(out, ZSTD_getErrorName(pending));
        if (!fl__part_file_write(out, buffer, packed.pos))
            return false;
    } while (is_last ? pending > 0 : in.pos < in.size);
    return true;
}

bool fl__part_file_sync(struct fl__part_file *part)
{
    if (fsync(part->file) != 0)
        return say_failed(part, "saved on the disk");
    (void)posix_fadvise(part->file, 0, 0, POSIX_FADV_DONTNEED);
    return true;
}

/* Some file systems, such as NFS, cannot rename without replacing. They can link. Others, such as mounted
 * object stores, can do neither; there the lock keeps other runs from taking the name. */
static bool rename_to_new(const char *from, const char *to)
{
    struct stat about;
    if (renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0)
        return true;
    if (errno != EINVAL && errno != ENOSYS)
        return false;
    if (link(from, to) != 0)
        return errno != EEXIST && lstat(to, &about) != 0 && errno == ENOENT && rename(from, to) == 0;
    (void)unlink(from);
    return true;
}

bool fl__part_file_rename(struct fl__part_file *part, const char *name, bool replaces)
{
    part->is_kept = true;
    if (name == NULL || (replaces ? rename(part->path, name) != 0 : !rename_to_new(part->path, name))) {
        (void)say_failed(part, "renamed");
        fl__say_fact("do", "%s is a complete %s: move it away, or the next run overwrites it", part->path,
                     part->noun);
        return false;
    }
    return fl__sync_parent(name) ||
           fl__say_errno(FL__CODE_FILE,
                         "the directory of %s cannot be synced: a power failure may undo the %s", name,
                         part->noun);
}

void fl__part_file_close(struct fl__part_file *part)
{
    if (part->is_open) {
        if (!part->is_kept) /* Before the lock ends: afterwards, the name may be another run's. */
            (void)unlink(part->path);
        close(part->file);
    }
    free(part->path);
    part->path = NULL;
    part->is_open = false;
}
