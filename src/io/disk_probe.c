/* disk_probe.c - checks whether a node could start again after a disk error: see disk_probe.h. */
#include "disk_probe.h"

#include "engine.h"
#include "process.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define CHECK_US 1000000u
#define FIRST_FILE_PART 64 /* The smallest log file has this fraction of the full size. */
#define PROBE_FILE "disk-probe"

/* Records the obstacle, with the text of errno. Returns false. */
static bool refuse(struct fl__disk_probe *probe, const char *what)
{
    (void)snprintf(probe->obstacle, sizeof probe->obstacle, "%.80s: %s", what, strerror(errno));
    return false;
}

/* If this entry of /proc/self/fd is a file of the log or of the vote, the directory must have the same file.
 * The kernel appends " (deleted)" to the name of a file that was deleted or replaced. */
static bool is_in_place(struct fl__disk_probe *probe, int directory, int descriptors, const char *number)
{
    char path[PATH_MAX] = "";
    struct stat opened, named;
    if (!fl__open_files_has(probe->io, (int)strtol(number, NULL, 10))) /* It may be another node's. */
        return true;
    if (readlinkat(descriptors, number, path, sizeof path - 1) < 0 || path[0] != '/')
        return true;
    const char *name = strrchr(path, '/') + 1;
    if (fnmatch("log-0000????????????*", name, 0) != 0 && fnmatch("vote-[12]*", name, 0) != 0)
        return true;
    if (fstatat(descriptors, number, &opened, 0) != 0 || fstatat(directory, name, &named, 0) != 0)
        return refuse(probe, name);
    errno = ESTALE;
    return (opened.st_dev == named.st_dev && opened.st_ino == named.st_ino) || refuse(probe, name);
}

/* A node keeps all files of its log and its vote open, also after it has failed. */
static bool has_open_files(struct fl__disk_probe *probe, int directory)
{
    DIR *descriptors = fl__process_list(AT_FDCWD, "/proc/self/fd");
    if (descriptors == NULL)
        return refuse(probe, "/proc/self/fd");
    bool has_all = true;
    for (const struct dirent *entry; has_all && (entry = readdir(descriptors)) != NULL;)
        has_all = is_in_place(probe, directory, dirfd(descriptors), entry->d_name);
    (void)closedir(descriptors);
    return has_all;
}

static bool has_file(struct fl__disk_probe *probe, int directory, const char *name)
{
    return faccessat(directory, name, R_OK, 0) == 0 || refuse(probe, name);
}

static bool is_intact(struct fl__disk_probe *probe, int directory)
{
    char snapshot[32];
    (void)snprintf(snapshot, sizeof snapshot, "snapshot-%016" PRIx64, probe->snapshot);
    return has_file(probe, directory, "identity") && has_open_files(probe, directory) &&
           (probe->snapshot == 0 || has_file(probe, directory, snapshot));
}

/* Some file systems, such as ramfs, report no sizes. */
static bool has_room(struct fl__disk_probe *probe, int directory)
{
    struct statvfs disk;
    errno = ENOSPC;
    const int result =
        engine_of(probe->io)->base ? fstatvfs(directory, &disk) : statvfs(probe->directory, &disk);
    return (result == 0 && (disk.f_blocks == 0 || (uint64_t)disk.f_bavail * disk.f_frsize >=
                                                      probe->segment_size / FIRST_FILE_PART)) ||
           refuse(probe, "the next log file");
}

/* The probe is a new file each time: after a failed sync, the next sync of the same file proves nothing. */
static bool is_writable(struct fl__disk_probe *probe, int directory)
{
    static const char block[4096] = "Fairlead checks with this file whether the disk works again.\n";
    (void)unlinkat(directory, PROBE_FILE, 0);
    errno = ENOSPC; /* A short write sets none. */
    const int file = openat(directory, PROBE_FILE, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    const bool is_synced = (file >= 0 && write(file, block, sizeof block) == (ssize_t)sizeof block &&
                            fdatasync(file) == 0 && fsync(directory) == 0) ||
                           refuse(probe, "a test write");
    if (file >= 0)
        (void)close(file);
    (void)unlinkat(directory, PROBE_FILE, 0);
    return is_synced;
}

static void *check(void *context)
{
    struct fl__disk_probe *probe = context;
    const int directory = fl__process_open(fl__anchor_descriptor(engine_of(probe->io)->base),
                                           probe->directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) {
        (void)refuse(probe, "the directory");
        return NULL;
    }
    if (is_intact(probe, directory) && has_room(probe, directory) && is_writable(probe, directory))
        probe->obstacle[0] = '\0';
    (void)close(directory);
    return NULL;
}

static bool finish_check(struct fl__disk_probe *probe)
{
    const bool is_new = strcmp(probe->obstacle, probe->reported) != 0;
    probe->is_checking = false;
    probe->check_at = uv_hrtime() / 1000 + CHECK_US;
    probe->is_recovered = probe->obstacle[0] == '\0';
    memcpy(probe->reported, probe->obstacle, sizeof probe->reported);
    return probe->is_recovered || is_new;
}

bool fl__disk_probe_poll(struct fl__disk_probe *probe, int64_t disk_error, fl_index snapshot)
{
    if (disk_error == FL_ENOENT) /* Memory may hold the last copy of the data. */
        return false;
    /* The next start would have the same limit for the size of a file, and the probe is below it. */
    if (probe->is_recovered || disk_error == FL_OK || disk_error == FL_EFBIG)
        return false;
    if (probe->is_checking)
        return pthread_tryjoin_np(probe->thread, NULL) == 0 && finish_check(probe);
    if (uv_hrtime() / 1000 >= probe->check_at) {
        probe->snapshot = snapshot;
        probe->is_checking = pthread_create(&probe->thread, NULL, check, probe) == 0;
    }
    return false;
}

void fl__disk_probe_stop(struct fl__disk_probe *probe)
{
    if (probe->is_checking)
        (void)pthread_join(probe->thread, NULL);
    probe->is_checking = false;
}
