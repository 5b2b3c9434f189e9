/* journal_damage.h - checks what one flipped bit in the journal costs.
 *
 * Two copies of a process's disk are opened outside the run. One has the flipped bit, in any batch that a
 * start needs, except the last one.
 *
 *   L84  Each group without a record in that batch opens.
 *   L85  Each group that opens has the same term, vote and last entry as on the intact copy. */
#ifndef FL_SIM_NODES_JOURNAL_DAMAGE_H
#define FL_SIM_NODES_JOURNAL_DAMAGE_H

#include <fairlead/groups.h>

struct fl__life_node;

/* The node's process is about to start. `offset` and `size` give the batch's place in the
 * journal, without its padding. */
void fl__journal_damage_check(const struct fl__life_node *node, uint64_t offset, size_t size);

#endif
