/* next_leader.h - judges whether another member could take over the leadership from this node.
 *
 * One function finds all *objections* to a member, as bits. Each caller decides which objections matter for
 * its purpose. For example, a member whose disk is slow may take over from a leader that has to stop. But the
 * same member is not worth trying for a leader that only looks for a steadier majority. */
#ifndef FL_HOST_MEMBERS_NEXT_LEADER_H
#define FL_HOST_MEMBERS_NEXT_LEADER_H

#include <fairlead/raft.h>

struct fl_node;
struct fl__slot;

enum fl__objection {
    /* From the configuration. */
    FL__OBJECTION_NO_VOTE = 1 << 0,  /* The member is a learner, or is not in the configuration. */
    FL__OBJECTION_LEAVING = 1 << 1,  /* It is being removed. */
    FL__OBJECTION_JOINING = 1 << 2,  /* It votes only in the new half of a joint configuration. */
    FL__OBJECTION_REPLACED = 1 << 3, /* Another member catches up in order to replace it. */
    FL__OBJECTION_WITNESS = 1 << 22, /* It has no state, and leads only if it wins an election. */

    /* From the connection. If the member is down, none of the later objections is looked for. */
    FL__OBJECTION_DOWN = 1 << 4,
    FL__OBJECTION_RESTARTS = 1 << 5, /* It restarts in a loop: rule 4 of ranking.h. */

    /* From the member's STATE frame. */
    FL__OBJECTION_STARTING = 1 << 6, /* It runs no Raft core yet. */
    FL__OBJECTION_DRAINED = 1 << 7,
    FL__OBJECTION_DISK_FULL = 1 << 8,
    FL__OBJECTION_DISK_HUNG = 1 << 9,
    FL__OBJECTION_CANNOT_STORE = 1 << 10,   /* For any reason: see fl__peer_state_stores(). */
    FL__OBJECTION_CANNOT_SUCCEED = 1 << 11, /* It loads or replays, or a fault forbids it to campaign. */
    FL__OBJECTION_UNFIT = 1 << 12,          /* One of its faults forbids it to lead. */

    /* From a comparison with this node and the other voters. */
    FL__OBJECTION_LESS_FIT = 1 << 13,      /* It is certainly unfit, and this node is fit. */
    FL__OBJECTION_FEWER_LINKS = 1 << 14,   /* It is connected to fewer members than this node is. */
    FL__OBJECTION_RANKS_LOWER = 1 << 15,   /* See fl__ranking_compare(). */
    FL__OBJECTION_TOO_SLOW = 1 << 16,      /* Its disk is slow, and a majority's are fast. */
    FL__OBJECTION_STATE_DIFFERS = 1 << 17, /* See integrity/compare_states.h. */

    /* From the replication of the log. These have a meaning only on a leader. */
    FL__OBJECTION_SILENT = 1 << 18,        /* It has not answered for an election time-out. */
    FL__OBJECTION_STOPPED = 1 << 19,       /* Its log contradicts a committed entry. */
    FL__OBJECTION_NOT_STREAMING = 1 << 20, /* Its progress is not FL_PROGRESS_STREAM. */
    FL__OBJECTION_FAR_BEHIND = 1 << 21,    /* It lacks compacted entries, or more than a window of entries. */
};

/* The member could not accept the leadership, by its connection and its own report. */
#define FL__OBJECTIONS_UNAVAILABLE                                                                           \
    (FL__OBJECTION_DOWN | FL__OBJECTION_STARTING | FL__OBJECTION_DRAINED | FL__OBJECTION_DISK_FULL)
/* The member would not have the whole log soon. The core refuses a transfer to it. */
#define FL__OBJECTIONS_LAGGING                                                                               \
    (FL__OBJECTION_SILENT | FL__OBJECTION_STOPPED | FL__OBJECTION_NOT_STREAMING | FL__OBJECTION_FAR_BEHIND)
/* A leader never chooses such a member, even if no other member is left: rule 1 of ranking.h. */
#define FL__OBJECTIONS_INELIGIBLE                                                                            \
    (FL__OBJECTION_NO_VOTE | FL__OBJECTION_LEAVING | FL__OBJECTION_WITNESS | FL__OBJECTIONS_UNAVAILABLE |    \
     FL__OBJECTIONS_LAGGING)

/* The bits of enum fl__objection. About this node itself, only the configuration is asked. */
uint32_t fl__next_leader_objections(struct fl_node *node, fl_id id);
/* On a leader: the eligible member that ranks highest (ranking.h). NULL: no other member is eligible. */
const struct fl__slot *fl__next_leader_best(struct fl_node *node);
/* The same, but among the members to which none of these objections applies. */
const struct fl__slot *fl__next_leader_best_without(struct fl_node *node, uint32_t objections);

#endif
