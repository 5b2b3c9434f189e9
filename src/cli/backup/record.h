/* record.h - tells the cluster of its backups, for the metrics and for `doctor`.
 *
 * A failure here never fails a backup: these functions only print a warning. They may renew the survey. */
#ifndef FL_CLI_BACKUP_RECORD_H
#define FL_CLI_BACKUP_RECORD_H

#include <stdbool.h>
#include <stdint.h>

struct fl__nodes;
struct fl_backup;

/* Records the date of a backup that was verified and stored. False: it may not have been recorded. */
bool fl__backup_record(struct fl__nodes *nodes, const struct fl_backup *backup);
/* Sets backup-max-age, unless it has that value. */
void fl__backup_record_max_age(struct fl__nodes *nodes, uint64_t max_age_s);

#endif
