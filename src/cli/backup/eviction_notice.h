/* eviction_notice.h - tells the operator which eviction policy a backup brings, and whether keys may be lost
 * to it. The functions need the contents of a backup that was read as a whole. */
#ifndef FL_CLI_BACKUP_EVICTION_NOTICE_H
#define FL_CLI_BACKUP_EVICTION_NOTICE_H

#include <stdbool.h>

struct fl__settings;
struct fl_server_contents;

/* Prints a line with the policy on stdout, after `prefix`. The options `serve` of a restore may turn eviction
 * off; NULL: there are none. */
void fl__eviction_notice_print(const char *prefix, const struct fl_server_contents *contents,
                               const struct fl__settings *serve);
/* Warns on stderr, and returns true, if a node with these options may evict some of the keys at its start. */
bool fl__eviction_notice_warn(const struct fl_server_contents *contents, const struct fl__settings *serve);

#endif
