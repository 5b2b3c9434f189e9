/* directory.h - creates and locks a data directory.
 *
 * A node and the offline tools take the same lock, so at most one process works on a directory. All functions
 * wait for the disk. */
#ifndef FL_HOST_COMMON_DIRECTORY_H
#define FL_HOST_COMMON_DIRECTORY_H

#include <fairlead/raft.h>

struct fl_error_report;
struct fl_io;
struct fl_io_file;

/* Creates the directory if it is missing. */
FL_MUST_USE int fl__directory_create(struct fl_io *io, const char *directory, struct fl_error_report *report);
/* Creates the directory if it is missing, and keeps other processes out until *lock is closed. */
FL_MUST_USE int fl__directory_lock(struct fl_io *io, const char *directory, struct fl_io_file **lock,
                                   struct fl_error_report *report);
void fl__directory_unlock(struct fl_io *io, struct fl_io_file *lock);
/* Makes the directory's name durable. An earlier process may have created it, and died before the sync. */
int64_t fl__directory_sync_parent(struct fl_io *io, const char *path);

#endif
