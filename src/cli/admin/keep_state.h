/* keep_state.h - `skip ENTRY --keep NODE`: chooses the state of one node, where no majority decides. */
#ifndef FL_CLI_ADMIN_KEEP_STATE_H
#define FL_CLI_ADMIN_KEEP_STATE_H

#include <fairlead/raft.h>

struct fl__asker;
struct fl__command_line;
struct fl__survey;

/* Shows the consequences, asks `is_confirmed`, and waits until the node serves. Returns the exit code. */
int fl__keep_state(struct fl__survey *survey, const struct fl__asker *asker,
                   const struct fl__command_line *call, fl_index entry,
                   bool (*is_confirmed)(const struct fl__command_line *call));

#endif
