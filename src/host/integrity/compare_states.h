/* compare_states.h - finds out whether the members' states have diverged, and whose state is wrong.
 *
 * Raft gives all members the same log. Their states can differ all the same, for example if the state machine
 * reads a clock, or if memory is faulty. So the members compare their states:
 *
 *   1. The leader appends a marker. Each member that applies the marker computes an *id* of its state: the
 *      hash of its snapshot, or a checksum that the state machine supplies. Equal states give equal ids.
 *   2. Each member sends its ids to all others.
 *   3. If two members have different ids for one entry, both report that (FL_NODE_DIVERGED) and go on. Two
 *      members cannot know which of them is wrong. The report ends when a later id is the same on both.
 *   4. If a majority of all voters has the same id, that is a *verdict*. A member with another id is
 *      *outvoted*. Each member judges only itself.
 *   5. quarantine.h takes the verdict. An outvoted member sends its state to no member, and leaves the
 *      leadership to others. resync.h then replaces that state by the state of a member of the majority.
 *
 * For example, A, B and C have the ids 7, 7 and 9 after entry 100. C reports a difference with A and with B,
 * and they report one with C. Only C is outvoted. If B were down, A and C would report their difference, but
 * neither would be outvoted.
 *
 * Two other modules use the same ids. result_mismatch.h asks what the members have reported, when this
 * member's results differ from those that a caller got. A repair looks for a member that has a snapshot. */
#ifndef FL_HOST_INTEGRITY_COMPARE_STATES_H
#define FL_HOST_INTEGRITY_COMPARE_STATES_H

#include <fairlead/raft.h>

#include "log/log.h"

#define FL__GAPS_SHIFT 48 /* From this bit on, the version of a replica's checksum counts its gaps. */

struct fl__frame;
struct fl__slot;

/* These handle a NOTED frame, which has the id of a member's snapshot, and a CHECKSUM frame. FL_EMESSAGE. */
FL_MUST_USE int fl__compare_hear(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame);
FL_MUST_USE int fl__compare_hear_checksum(struct fl_node *node, struct fl__slot *slot,
                                          const struct fl__frame *frame);
/* Whether the ids of states are the state machine's checksums, and not the hashes of snapshots. */
bool fl__compare_uses_checksums(const struct fl_node *node);
/* Records a checksum of this node's state, and compares it with those of the other members. */
void fl__compare_add_checksum(struct fl_node *node, const struct fl__snapshot_id *checksum);
/* The checksum of this node's state after this entry; NULL: it is not known. */
const struct fl__snapshot_id *fl__compare_checksum_at(const struct fl_node *node, fl_index index);
void fl__compare_begin_checksum(struct fl_node *node);   /* An on-disk state has just applied a marker. */
void fl__compare_forget_checksums(struct fl_node *node); /* The state is being replaced. */
fl_time_us fl__compare_look(struct fl_node *node);       /* Once a turn; returns when to come again. */

struct fl__state_verdict {
    fl_index index;   /* The states were compared after this entry. 0: there is no verdict. */
    bool is_outvoted; /* False: this node's state is that of the majority. */
    bool has_gaps;    /* It is outvoted by a state with fewer gaps, which needs no majority. */
};

/* Returns the newest verdict on this node's state after an entry from `since` on. There is none unless an id
 * has come since the last call. If this node is outvoted, the call also sets comparison.outvotes of the
 * members that have the winning state, so that a resync knows where to fetch that state. */
struct fl__state_verdict fl__compare_take_verdict(struct fl_node *node, fl_index since);

/* What the members have reported for the newest comparison at which this node's results differed. */
struct fl__result_poll {
    fl_index index;       /* Of that comparison; 0: there was none from `since` on. */
    bool is_equal;        /* A majority has this node's state. */
    bool is_contradicted; /* The results of a majority match the log's digests. */
    bool is_shared;       /* The results of a majority differ from the digests, as this node's do. */
    bool is_confirmed;    /* A member whose results match the digests has this node's state. */
    bool is_unanimous;    /* All voters have this node's state. */
    bool has_dissent; /* A member is stopped or outvoted, or has had another state since the difference. */
    bool is_complete; /* All voters have reported. */
};

struct fl__result_poll fl__compare_poll_results(const struct fl_node *node, fl_index since);

extern const struct fl__module fl__compare_module;

#endif
