/* unlisted.h - acts on differences between a node's list and its members, which can lead to a second cluster.
 *
 * The node warns about voters that its list lacks: if all listed nodes lose their data and reach none of
 * these voters, they bootstrap again. After a restore or a recovery it also calls the listed nodes that are
 * no members, because nobody else dials them, and their own lists may lack this node. */
#ifndef FL_HOST_MEMBERS_UNLISTED_H
#define FL_HOST_MEMBERS_UNLISTED_H

#include <fairlead/raft.h>

struct fl_node;
struct fl_node_member;

/* Copies the list. Errors: FL_ENOMEM. */
FL_MUST_USE int fl__unlisted_watch(struct fl_node *node, const struct fl_node_member *members,
                                   uint32_t count);
void fl__unlisted_destroy(struct fl_node *node);
void fl__unlisted_look(struct fl_node *node);
/* The names of those voters, with commas between them. */
const char *fl__unlisted_names(const struct fl_node *node);

#endif
