/* forward_dedup.h - makes a leader take each forwarded command only once.
 *
 * A member sends its unanswered commands again after a lost connection. The leader drops those whose sequence
 * number it has seen in its term. forward.c owns the list, which is valid when zeroed. */
#ifndef FL_HOST_REPLICATION_FORWARD_DEDUP_H
#define FL_HOST_REPLICATION_FORWARD_DEDUP_H

#include <fairlead/node.h>

#include "host/net/frame.h"
#include "host/net/peer.h"

#define FL__FORWARD_DEDUP_MAX (FL__SLOTS_MAX + FL_MEMBERS_MAX + 1)

/* The last command that the leader of `term` has taken from each origin's process. */
struct fl__forward_dedup {
    fl_term term;
    uint32_t count;
    struct fl__forward_origin {
        fl_id id;
        uint64_t boot, last;
        uint64_t refused_first, refused_last; /* Its latest commands in a row that were refused, */
        int error;                            /* and why. */
    } list[FL__FORWARD_DEDUP_MAX];
};

/* Notes a command from the slot's member. False: it is a duplicate. */
FL_MUST_USE bool fl__forward_dedup_take(struct fl__forward_dedup *dedup, struct fl_node *node,
                                        const struct fl__slot *slot, uint64_t sequence);
/* The command was taken in the present term, and will never be appended in it. */
void fl__forward_dedup_note_refusal(struct fl__forward_dedup *dedup,
                                    const struct fl__forward_refused *refused, fl_id id);
/* For a duplicate: the error with which it was refused; FL_OK: it was not, or later ones were too. */
int fl__forward_dedup_find_refusal(struct fl__forward_dedup *dedup, const struct fl__slot *slot,
                                   uint64_t sequence);

#endif
