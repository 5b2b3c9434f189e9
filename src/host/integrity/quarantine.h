/* quarantine.h - keeps a state that a majority has outvoted from spreading, and replaces it.
 *
 * A state is outvoted if a majority of all voters agrees on another one after the same entry
 * (compare_states.h). In an upgrade of a replica, one member is enough if its state has fields that this
 * state lacks. The outvoted member is then in *quarantine*, also after a restart. It leaves the leadership to
 * others, and sends its state to no member. It still votes, stores the log and applies it.
 *
 * With options.replace_outvoted_state, which the server and struct fl_replica set, the state is also *set
 * aside*: the member refuses all requests, and repeats a resync (resync.c) until that succeeds. Without the
 * option it goes on answering, and its program decides about a resync.
 *
 * The state is *cleared* when the member has loaded another member's state of a later entry, or when a
 * majority agrees with it in a later comparison. A restart could still load an older, wrong snapshot. So the
 * quarantine ends only when the member has a snapshot of the cleared state, and has dropped the older ones.
 *
 * The quarantine also ends if for 30 seconds all other voters are connected, and say that they have no good
 * state either. A state that may be wrong is then better than none. */
#ifndef FL_HOST_INTEGRITY_QUARANTINE_H
#define FL_HOST_INTEGRITY_QUARANTINE_H

#include <fairlead/node.h>

/* Continues the quarantine of an earlier process, while the node opens. */
void fl__quarantine_open(struct fl_node *node);
/* The machine has loaded the snapshot of this entry, which may be the node's own. */
void fl__quarantine_loaded(struct fl_node *node, fl_index index);
/* The machine has installed another member's on-disk state, which reaches this entry. */
void fl__quarantine_installed(struct fl_node *node, fl_index index);
fl_time_us fl__quarantine_look(struct fl_node *node); /* Once a turn; returns when to come again. */

extern const struct fl__module fl__quarantine_module;

#endif
