/* limits.h - the limits of memory and open files under which the process runs. In a container or a systemd
 * unit, control groups may allow less memory than the machine has. */
#ifndef FL_CLI_SERVE_LIMITS_H
#define FL_CLI_SERVE_LIMITS_H

#include <stdint.h>

/* The least limit of our cgroups; UINT64_MAX: there is none. `root` has them all, `groups` names ours. */
uint64_t fl__limits_group_memory(const char *root, const char *groups);
void fl__limits_raise_files(void); /* To as many open files as this process may have. */

#endif
