/* only_feeds.h - finds out whether all keys of a backup are change feeds.
 *
 * FLUSHALL empties a feed, but leaves its key. So the number of keys does not show that a backup is empty. */
#ifndef FL_CLI_BACKUP_ONLY_FEEDS_H
#define FL_CLI_BACKUP_ONLY_FEEDS_H

#include <fairlead/backup.h>

/* Sets *out if one of the backup's `keys` keys is no change feed. Errors as for fl_backup_read(). */
FL_MUST_USE int fl__backup_has_keys(struct fl_io *io, const char *path, uint64_t keys, bool *out,
                                    struct fl_error_report *report);

#endif
