/* accept_file.h - `skip ENTRY --accept --dir PATH` for a member of a replica, which needs no admin port
 * and may be stopped. The command leaves a file that the member takes: see host/release/acceptance.h. */
#ifndef FL_CLI_ADMIN_ACCEPT_FILE_H
#define FL_CLI_ADMIN_ACCEPT_FILE_H

#include <fairlead/raft.h>

/* Whether this is one member's data directory, and not that of a local cluster. */
bool fl__accept_file_fits(const char *directory);
/* Leaves the file, and gives a running member `timeout_us` to take it. Returns the exit code. */
int fl__accept_file_leave(const char *directory, fl_index entry, fl_time_us timeout_us);

#endif
