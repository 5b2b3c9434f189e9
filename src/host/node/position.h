/* position.h - the contents of struct fl_position, and whether a position belongs to this node's log. */
#ifndef FL_HOST_NODE_POSITION_H
#define FL_HOST_NODE_POSITION_H

#include <fairlead/on_disk.h>

struct fl__state_position {
    bool has_cluster; /* False after fl_node_resume(), which gives only index, term and time. */
    uint8_t cluster_id[16];
    uint64_t lineage; /* 0: the cluster had none at this entry. */
    fl_index index;   /* 0: the state is empty. */
    fl_term term;
    uint64_t time_us;
    fl_index skips_checked; /* The state agrees with all skips that were decided up to this entry. */
};

void fl__position_encode(const struct fl__state_position *position, struct fl_position *out);
/* FL_EDAMAGED, FL_EVERSION: then *out is the empty position. */
FL_MUST_USE int fl__position_decode(const struct fl_position *position, struct fl__state_position *out);
/* Why a state with this position is another cluster's, as a clause. NULL: nothing shows that so far. */
const char *fl__position_why_foreign(const struct fl_node *node, const struct fl__state_position *position);

#endif
