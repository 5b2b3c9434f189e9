/* uv_lock.c - locks a file against other processes, on a worker's thread.
 *
 * The file "lock" guards its directory. If somebody deleted it, a second process could create and lock a new
 * one, so the directory has a lock too. That one is a record lock, which leaves flock() on the directory to
 * the user's programs.
 *
 * The lock also pins the directory. If its path comes to name another one, as below a mount that is missing,
 * nothing is changed there: new files would vanish when the mount returns. */
#include "engine.h"
#include "lock_wait.h"
#include "process.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

struct locked_directory {
    struct locked_directory *next;
    const struct anchor *anchor;
    int descriptor;
    uint64_t device, inode;
    size_t size;
    char path[]; /* With a slash at its end. */
};

/* A directory cannot be opened for writing, so all take a read lock, and then look for another's. */
static int try_lock(int descriptor, bool is_directory)
{
    if (!is_directory)
        return flock(descriptor, LOCK_EX | LOCK_NB);
#ifdef F_OFD_SETLK
    struct flock own = {.l_type = F_RDLCK}, other = {.l_type = F_WRLCK};
    if (fcntl(descriptor, F_OFD_SETLK, &own) != 0 || fcntl(descriptor, F_OFD_GETLK, &other) != 0 ||
        other.l_type == F_UNLCK)
        return 0; /* Some file systems cannot lock a directory. */
    errno = EWOULDBLOCK;
    return -1;
#else
    return 0;
#endif
}

/* Returns a locked descriptor, or an error. */
static int take_lock(struct file_request *request, const char *path, int flags)
{
    const struct timespec pause = {.tv_nsec = FL__LOCK_PAUSE_US * 1000L};
    unsigned forks = fl__fork_count();
    int descriptor;
    do
        descriptor = fl__process_open(fl__anchor_descriptor(request->anchor), path, flags | O_CLOEXEC);
    while (!fl__fork_claim(request->base.engine, descriptor, &forks));
    if (descriptor < 0)
        return fl__engine_error(-errno);
    int result = try_lock(descriptor, flags & O_DIRECTORY);
    for (int k = 0; k < FL__LOCK_PAUSE_COUNT && result != 0 && errno == EWOULDBLOCK; k++) {
        (void)nanosleep(&pause, NULL);
        result = try_lock(descriptor, flags & O_DIRECTORY);
    }
    if (result == 0)
        return descriptor;
    result = fl__engine_error(-errno);
    close(descriptor);
    return result;
}

/* A directory that cannot be read has only the lock on its file. */
static int lock_directory(struct file_request *request, size_t size)
{
    struct locked_directory *directory = calloc(1, sizeof *directory + size + 1);
    struct stat status;
    if (!directory)
        return FL_ENOMEM;
    memcpy(directory->path, request->path, size);
    const int descriptor = take_lock(request, directory->path, O_RDONLY | O_DIRECTORY);
    if (descriptor < 0 || fstat(descriptor, &status) != 0) {
        if (descriptor >= 0)
            close(descriptor);
        free(directory);
        return descriptor == FL_ELOCKED || descriptor == FL_EMFILE ? descriptor : FL_OK;
    }
    directory->anchor = request->anchor;
    directory->descriptor = descriptor;
    directory->device = status.st_dev;
    directory->inode = status.st_ino;
    directory->size = size;
    request->file->directory = directory;
    return FL_OK;
}

int64_t fl__file_perform_lock(struct file_request *request)
{
    struct fl_io_file *file = request->file;
    const char *slash = strrchr(request->path, '/');
    file->descriptor = take_lock(request, request->path, O_RDWR | O_CREAT);
    if (file->descriptor < 0)
        return file->descriptor;
    const bool guards_directory = slash && strcmp(slash, "/lock") == 0;
    const int result =
        guards_directory ? lock_directory(request, (size_t)(slash + 1 - request->path)) : FL_OK;
    if (result != FL_OK)
        close(file->descriptor);
    file->is_lock = result == FL_OK;
    return result;
}

/* A forked child may still have the descriptors, so closing them would not release the locks. */
void fl__file_unlock(struct fl_io_file *file)
{
    if (file->directory) {
#ifdef F_OFD_SETLK
        (void)fcntl(file->directory->descriptor, F_OFD_SETLK, &(struct flock){.l_type = F_UNLCK});
#endif
        close(file->directory->descriptor);
    }
    (void)flock(file->descriptor, LOCK_UN);
}

/* ------------------------------------------------------------------------------------------------ pinning */

void fl__lock_pin(struct engine *engine, const struct fl_io_file *lock)
{
    if (!lock->directory)
        return;
    lock->directory->next = engine->directories;
    engine->directories = lock->directory;
}

void fl__lock_unpin(struct engine *engine, const struct fl_io_file *lock)
{
    if (!lock->directory)
        return;
    struct locked_directory **link = &engine->directories;
    while (*link != lock->directory)
        link = &(*link)->next;
    *link = lock->directory->next;
    free(lock->directory);
}

void fl__lock_find_pin(struct file_request *request)
{
    for (const struct locked_directory *locked = request->base.engine->directories; locked;
         locked = locked->next)
        if (locked->anchor == request->anchor && strncmp(request->path, locked->path, locked->size) == 0)
            request->pin = (struct directory_pin){locked->size, locked->device, locked->inode};
}

bool fl__lock_has_moved(const struct file_request *request)
{
    const struct directory_pin *pin = &request->pin;
    char path[PATH_MAX];
    struct stat status;
    if (pin->size == 0)
        return false;
    (void)snprintf(path, sizeof path, "%.*s", (int)pin->size, request->path);
    return fstatat(fl__anchor_descriptor(request->anchor), path, &status, 0) == 0 &&
           (status.st_dev != pin->device || status.st_ino != pin->inode);
}
