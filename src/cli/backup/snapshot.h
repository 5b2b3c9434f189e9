/* snapshot.h - has the cluster take a snapshot, for `fairlead snapshot`, `backup save` and `export`. */
#ifndef FL_CLI_BACKUP_SNAPSHOT_H
#define FL_CLI_BACKUP_SNAPSHOT_H

#include <stdbool.h>

struct fl__nodes;
struct fl__survey;

/* Whether the nodes take snapshots at all. If they do not, this prints that `verb` does not apply. */
bool fl__snapshot_check_state(const struct fl__survey *survey, const char *verb);

/* Has the nodes take a snapshot with all writes that were acknowledged before, and waits for it. One node
 * that has it is enough. Returns an fl__exit. Errors are printed; a missing leader only if it is needed. */
int fl__snapshot_take(struct fl__nodes *nodes, bool needs_leader);

#endif
