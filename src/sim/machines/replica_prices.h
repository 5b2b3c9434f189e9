/* replica_prices.h - the part of a simulated replica's state that depends on its program's logic.
 *
 * Some writes store a price, and each logic has its own. The sequences of prices that states have had form a
 * tree. A state is a node of that tree, whose number its results, snapshots and checksums carry. The user's
 * state does not depend on the logic, so the rules of replica_history.h hold for all builds.
 *
 *   rewrite  All states that callers have seen lie on one path from the root. A write may get a second
 *            price only if the operator has accepted that, or from a logic that has passed a trial on a
 *            history that could not show it. */
#ifndef FL_SIM_MACHINES_REPLICA_PRICES_H
#define FL_SIM_MACHINES_REPLICA_PRICES_H

#include <fairlead/raft.h>

#define FL__LOGICS_MAX 8
#define FL__PRICES_TAG "sim-prices" /* In a saved state, it precedes the number of the node. */

struct fl__replica_state;

struct fl__price {
    uint64_t position;
    uint32_t logic; /* From 1; 0: this write stores no price. */
    uint32_t parent, children[FL__LOGICS_MAX];
};

struct fl__replica_prices {
    struct fl__price *nodes; /* The first is the empty state. */
    size_t count, capacity;
    uint32_t chance; /* That a write stores a price, in a thousand. */
    uint32_t told;   /* The latest state that a caller has seen. */
    fl_index
        unnoticed_until[FL__LOGICS_MAX]; /* The switch after that logic has run unnoticed; 0: it has not. */
};

void fl__prices_init(struct fl__replica_prices *prices, uint32_t chance);
/* A command or a timer takes the state to its next position. */
void fl__prices_apply(struct fl__replica_state *state);
/* A caller of this process has got a result from the state `seen`. */
void fl__prices_tell(const struct fl__replica_state *state, uint32_t seen);
/* The earlier state of `node` at this position; `node` itself if it is not past that. */
uint32_t fl__prices_rewind(const struct fl__replica_prices *prices, uint32_t node, uint64_t position);
/* Reads the state that this process has in a file. Returns the last entry that has stored a price there, of
 * another logic than `logic`; 0: there is none, or no such file. With logic 0, any price counts. */
fl_index fl__prices_find_other(const struct fl__replica_state *state, const char *path, uint32_t logic);

#endif
