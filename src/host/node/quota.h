/* quota.h - limits the memory that the groups of a process use to catch up.
 *
 * Entries on their way to a follower take memory on both sides until they are acknowledged. Entries that are
 * read for the state machine do so until they are applied. A group first makes a claim for that memory.
 * Each other process has a quota of its own, so a slow one delays no other. One more is for applying.
 *
 *     [ waiting ] --in order of arrival--> [ granted ] --stuck--> [ overdue ]
 *
 * A member gets more only while it holds less than is free. An overdue claim no longer counts, and its member
 * gets nothing until it ends. So stuck groups cannot keep a quota from the others. */
#ifndef FL_HOST_NODE_QUOTA_H
#define FL_HOST_NODE_QUOTA_H

#include "host/node/budget.h"

struct fl__quota;
struct fl__slot;

enum fl__claim_state { FL__CLAIM_WAITING, FL__CLAIM_GRANTED, FL__CLAIM_OVERDUE };

/* The beginning of a block from malloc(). */
struct fl__quota_claim {
    struct fl_node *node;
    struct fl__slot *slot; /* The follower; NULL: the state machine. */
    uint64_t size;
    /* Both are called outside the node's flush, and may end this claim but no other. The first follows a
     * wait. The second is called a few times a second, and may be NULL. */
    void (*on_granted)(struct fl__quota_claim *claim), (*on_tick)(struct fl__quota_claim *claim);

    /* Set by quota.c. */
    enum fl__claim_state state;
    fl_time_us granted_at;
    struct fl__quota *quota;
    struct fl__link in_quota, in_node;
};

/* Takes the claim, and grants it at once or lets it wait. False: no memory; the claim is freed. */
FL_MUST_USE bool fl__claim_begin(struct fl__quota_claim *claim);
void fl__claim_resize(struct fl__quota_claim *claim,
                      uint64_t size);              /* Also grants a waiting one out of turn. */
void fl__claim_end(struct fl__quota_claim *claim); /* Frees it. NULL is allowed. */
void fl__claim_end_all(struct fl_node *node);
/* The node's claim for this slot that follows `after`, or its oldest one if that is NULL. NULL: none. */
struct fl__quota_claim *fl__claim_next(struct fl_node *node, const struct fl__slot *slot,
                                       const struct fl__quota_claim *after);

/* Between the flushes of nodes: grants the waiting claims that fit now, and frees unused quotas. */
void fl__quotas_grant(struct fl__budget *budget);
void fl__quotas_tick(struct fl__budget *budget);
uint64_t fl__quotas_size(const struct fl__budget *budget); /* Of the granted claims. */

#endif
