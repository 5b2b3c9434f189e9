/* crash_file.c - keeps the node's crash record in a file: see crash_file.h. */
#include "replica/crash_file.h"

#include "io/program_id.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static int open_file(const char *directory, int flags)
{
    char path[PATH_MAX];
    if ((size_t)snprintf(path, sizeof path, "%s/crashes", directory) >= sizeof path)
        return -1;
    return open(path, flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
}

void fl__replica_crash_file_read(struct fl__crash_file *crashes, struct fl_node_options *options)
{
    const int file = open_file(options->directory, O_RDONLY);
    *crashes = (struct fl__crash_file){.file = -1};
    if (file >= 0 && pread(file, &crashes->written, sizeof crashes->written, 0) == sizeof crashes->written)
        crashes->record = crashes->written;
    if (file >= 0)
        close(file);
    options->crash_record = &crashes->record;
    options->program_id = fl__program_id();
}

void fl__replica_crash_file_open(struct fl__crash_file *crashes, const char *directory)
{
    fl__replica_crash_file_close(crashes);
    crashes->file = open_file(directory, O_WRONLY | O_CREAT);
    fl__replica_crash_file_update(crashes);
}

void fl__replica_crash_file_update(struct fl__crash_file *crashes)
{
    if (crashes->file >= 0 && memcmp(&crashes->record, &crashes->written, sizeof crashes->record) != 0 &&
        pwrite(crashes->file, &crashes->record, sizeof crashes->record, 0) == sizeof crashes->record)
        crashes->written = crashes->record;
}

void fl__replica_crash_file_close(struct fl__crash_file *crashes)
{
    fl__replica_crash_file_update(crashes);
    if (crashes->file >= 0)
        close(crashes->file);
    crashes->file = -1;
}
