/* crash_file.c - the file "crashes" of a replica: see crash_file.h. */
#include "replica/crash_file.h"

#include "host/node/fatal_state.h"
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

static struct fl__crashes *fields_of(struct fl__crash_file *crashes)
{
    return (struct fl__crashes *)&crashes->record;
}

static bool write_applied(struct fl__crash_file *crashes, fl_index index)
{
    crashes->applied = index;
    return pwrite(crashes->file, &index, sizeof index, sizeof crashes->record) == sizeof index;
}

void fl__replica_crash_file_read(struct fl__crash_file *crashes, struct fl_node_options *options)
{
    const int file = open_file(options->directory, O_RDONLY);
    fl_index applied;
    if (file >= 0 && pread(file, &crashes->written, sizeof crashes->written, 0) == sizeof crashes->written)
        crashes->record = crashes->written;
    if (file >= 0 && pread(file, &applied, sizeof applied, sizeof crashes->record) == sizeof applied &&
        applied > fields_of(crashes)->reached)
        fields_of(crashes)->reached = applied;
    if (file >= 0)
        close(file);
    options->crash_record = &crashes->record;
    options->program_id = fl__program_id();
}

/* A node that starts over opens twice, and has reset the record. */
void fl__replica_crash_file_open(struct fl__crash_file *crashes, const char *directory)
{
    if (crashes->file < 0)
        crashes->file = open_file(directory, O_WRONLY | O_CREAT);
    crashes->is_replaying = crashes->file >= 0;
    fl__replica_crash_file_update(crashes);
    (void)write_applied(crashes, fields_of(crashes)->reached);
}

void fl__replica_crash_file_update(struct fl__crash_file *crashes)
{
    if (crashes->is_replaying && memcmp(&crashes->record, &crashes->written, sizeof crashes->record) != 0 &&
        pwrite(crashes->file, &crashes->record, sizeof crashes->record, 0) == sizeof crashes->record)
        crashes->written = crashes->record;
}

void fl__replica_crash_file_note_applied(struct fl__crash_file *crashes, fl_index index)
{
    if (index > crashes->applied)
        (void)write_applied(crashes, index);
}

void fl__replica_crash_file_close(struct fl__crash_file *crashes)
{
    fl__replica_crash_file_update(crashes);
    if (crashes->file >= 0)
        close(crashes->file);
    crashes->file = -1;
    crashes->is_replaying = false;
}
