/* snapshot.h - has the cluster take a snapshot, for `fairlead snapshot`, `backup save` and `export`. */
#ifndef FL_CLI_BACKUP_SNAPSHOT_H
#define FL_CLI_BACKUP_SNAPSHOT_H

struct fl__nodes;

/* Has the nodes take a snapshot with all writes that were acknowledged before, and waits for it. One node that
 * has it is enough. Returns an fl__exit, and has printed any error but FL__EXIT_NO_QUORUM. */
int fl__snapshot_take(struct fl__nodes *nodes);
/* Prints that error, and returns FL__EXIT_NO_QUORUM. */
int fl__snapshot_say_no_leader(const struct fl__nodes *nodes);

#endif
