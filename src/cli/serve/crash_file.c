/* crash_file.c - the file "crashes" in a data directory: see crash_file.h.
 *
 * While its record is stale, the server maps the file itself (S3 in io/crash_store.h), because a flush for
 * each entry would slow the replay. A store into that mapping raises SIGBUS if the file system has become
 * read-only, or is full and copies on write. The node must survive that, so the handler puts plain memory in
 * the mapping's place: this replay then counts no deaths. */
#include "cli/serve/crash_file.h"

#include "cli/common/cli.h"
#include "cli/serve/side_file.h"
#include "io/crash_store.h"
#include "io/program_id.h"

#include <errno.h>
#include <signal.h>
#include <sys/mman.h>
#include <unistd.h>

#define SIZE sizeof(union fl__crash_content)

/* For the signal handler. */
static struct {
    struct fl__crash_store store;
    bool maps_file;
    struct sigaction previous;
} crash_mapping;

static bool map(int flags, int file)
{
    return mmap(crash_mapping.store.content, SIZE, PROT_READ | PROT_WRITE, MAP_FIXED | flags, file, 0) !=
           MAP_FAILED;
}

/* The file may be gone, so the memory gets the record with which the replay began. */
static bool map_memory(void)
{
    const bool is_mapped = map(MAP_PRIVATE | MAP_ANONYMOUS, -1);
    if (is_mapped)
        *crash_mapping.store.content = crash_mapping.store.written;
    return is_mapped;
}

static void on_bus_error(int number, siginfo_t *info, void *context)
{
    const int error = errno;
    const bool is_fault = info->si_code > 0;
    (void)context;
    if (!is_fault || (uintptr_t)info->si_addr - (uintptr_t)crash_mapping.store.content >= SIZE ||
        !map_memory()) {
        sigaction(number, &crash_mapping.previous, NULL); /* A fault happens again, and goes there. */
        if (!is_fault)
            raise(number);
    }
    errno = error;
}

void fl__crash_file_prepare(struct fl_node_options *options)
{
    const struct sigaction action = {.sa_sigaction = on_bus_error, .sa_flags = SA_SIGINFO};
    crash_mapping.maps_file = false;
    if (!fl__crash_store_init(&crash_mapping.store))
        return;
    options->crash_record = (struct fl_crash_record *)crash_mapping.store.content;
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

void fl__crash_file_open(const struct fl_node_options *options)
{
    fl__crash_store_read(&crash_mapping.store, open_file(options, 0));
}

bool fl__crash_file_create(const struct fl_node_options *options)
{
    struct fl__crash_store *store = &crash_mapping.store;
    const bool is_written = fl__crash_store_attach(store, open_file(options, O_CREAT));
    const int error = errno;
    crash_mapping.maps_file = is_written && store->content->is_stale;
    if (!crash_mapping.maps_file)
        fl__crash_store_share(store);
    else if (!map(MAP_SHARED, store->file))
        (void)map_memory(); /* The old memory may be gone. */
    errno = error;
    return is_written;
}

void fl__crash_file_note_ready(void)
{
    if (crash_mapping.maps_file)
        fl__crash_store_share(&crash_mapping.store);
    crash_mapping.maps_file = false;
    if (crash_mapping.store.content != NULL)
        crash_mapping.store.content->is_stale = false;
}

void fl__crash_file_close(struct fl_node_options *options)
{
    if (options->crash_record == NULL)
        return;
    sigaction(SIGBUS, &crash_mapping.previous, NULL);
    fl__crash_store_release(&crash_mapping.store);
    options->crash_record = NULL;
}

void fl__crash_file_delete(const char *directory)
{
    char path[PATH_MAX];
    if ((size_t)snprintf(path, sizeof path, "%s/crashes", directory) < sizeof path)
        (void)unlink(path);
}
