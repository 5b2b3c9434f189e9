/* crash_file.c - the file "crashes" in a data directory: see crash_file.h.
 *
 * A shared mapping keeps what was stored in it when the process dies, also by SIGKILL, and costs no system
 * call. The file is never synced. A store into the mapping raises SIGBUS if the file system has become
 * read-only, or is full and copies on write. The node must survive that, so the handler puts plain memory in
 * the mapping's place: this process then counts no deaths. */
#include "cli/serve/crash_file.h"

#include "cli/common/cli.h"
#include "cli/serve/side_file.h"
#include "io/program_id.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define SIZE sizeof(struct fl_crash_record)

/* For the signal handler. */
static struct {
    void *record;
    bool has_file;
    struct sigaction previous;
} crash_mapping;

static void *map_memory(void *at)
{
    return mmap(at, SIZE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | (at != NULL ? MAP_FIXED : 0),
                -1, 0);
}

static void on_bus_error(int number, siginfo_t *info, void *context)
{
    const int error = errno;
    const bool is_fault = info->si_code > 0;
    (void)context;
    if (!is_fault || (uintptr_t)info->si_addr - (uintptr_t)crash_mapping.record >= SIZE ||
        map_memory(crash_mapping.record) == MAP_FAILED) {
        sigaction(number, &crash_mapping.previous, NULL); /* A fault happens again, and goes there. */
        if (!is_fault)
            raise(number);
    }
    errno = error;
}

void fl__crash_file_prepare(struct fl_node_options *options)
{
    const struct sigaction action = {.sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO};
    void *record = map_memory(NULL);
    if (record == MAP_FAILED)
        return;
    crash_mapping.record = options->crash_record = record;
    crash_mapping.has_file = false;
    options->program_id = fl__program_id();
    sigaction(SIGBUS, &action, &crash_mapping.previous);
}

static int open_file(const struct fl_node_options *options, int flags)
{
    errno = ENOMEM;
    return options->crash_record != NULL
               ? fl__side_file_open(options->directory, "crashes", flags | O_RDWR, 0600)
               : -1;
}

/* Closes the file. */
static bool map_file(int file, bool is_whole)
{
    void *record = crash_mapping.record;
    const struct fl_crash_record before = *(struct fl_crash_record *)record;
    crash_mapping.has_file =
        is_whole && mmap(record, SIZE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, file, 0) != MAP_FAILED;
    const int error = errno;
    if (is_whole && !crash_mapping.has_file &&
        map_memory(record) != MAP_FAILED) /* The old memory may be gone. */
        memcpy(record, &before, SIZE);
    close(file);
    errno = error;
    return crash_mapping.has_file;
}

void fl__crash_file_open(const struct fl_node_options *options)
{
    struct stat found;
    const int file = open_file(options, 0);
    if (file >= 0)
        (void)map_file(file, fstat(file, &found) == 0 && (size_t)found.st_size >= SIZE);
}

bool fl__crash_file_create(const struct fl_node_options *options)
{
    if (crash_mapping.has_file)
        return true;
    const int file = open_file(options, O_CREAT);
    return file >= 0 && map_file(file, pwrite(file, options->crash_record, SIZE, 0) == (ssize_t)SIZE);
}

void fl__crash_file_close(struct fl_node_options *options)
{
    if (options->crash_record == NULL)
        return;
    sigaction(SIGBUS, &crash_mapping.previous, NULL);
    munmap(options->crash_record, SIZE);
    options->crash_record = NULL;
}

void fl__crash_file_delete(const char *directory)
{
    char path[PATH_MAX];
    if ((size_t)snprintf(path, sizeof path, "%s/crashes", directory) < sizeof path)
        (void)unlink(path);
}
