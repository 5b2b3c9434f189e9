/* restore.h - makes a data directory from a backup, for `up --restore`. No node is asked. */
#ifndef FL_CLI_BACKUP_RESTORE_H
#define FL_CLI_BACKUP_RESTORE_H

#include <stdbool.h>

struct fl__settings;

/* Whether all of a backup is good; says what is wrong with it. Of a good one it prints the eviction policy,
 * unless it is quiet, and warns if nodes with the options `serve` may evict its keys. */
bool fl__backup_is_good(const char *path, const struct fl__settings *serve, bool is_quiet);
/* Makes the data directory of node `name`, which is alone in a new cluster, from a backup. Says so, unless it
 * is quiet, or what went wrong. */
bool fl__backup_begin(const char *path, const char *directory, const char *name, const char *address,
                      bool is_quiet, char cluster_id[33]);

#endif
