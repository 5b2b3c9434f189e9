/* replica_reruns.h - checks what a simulated replica reports about the writes of an accepted cut.
 *
 *   rerun  A member counts the entries that it has run again, those of them with a digest in the log, and
 *          those whose results have changed. The simulator's history gives the same three numbers. */
#ifndef FL_SIM_MACHINES_REPLICA_RERUNS_H
#define FL_SIM_MACHINES_REPLICA_RERUNS_H

#include <fairlead/raft.h>

struct fl__replica_state;

/* Of a state, since it was last loaded. */
struct fl__reruns {
    uint64_t first, last; /* The positions that it has reached with entries of an earlier release; 0: none. */
    fl_index compared_in; /* The counts were compared in the release that this entry has opened. */
};

/* The state has reached its position with a command of this entry. */
void fl__reruns_note(struct fl__replica_state *state, fl_index index);
/* For a member that runs. */
void fl__reruns_check(struct fl__replica_state *state);

#endif
