/* join.h - `serve --join`: finds the members at the given addresses.
 *
 * From then on the node joins as with --members (member_list.h), and these members are its contacts. */
#ifndef FL_CLI_SERVE_JOIN_H
#define FL_CLI_SERVE_JOIN_H

#include <fairlead/node.h>

struct fl__settings;

struct fl__join_search {
    /* The owner sets these, and zeroes the rest. */
    const struct fl__settings *settings;
    struct fl_io *io;
    uint32_t closing_count; /* Of discoveries that still wait for a name lookup, which cannot be cancelled. */
};

/* Runs the engine while it asks on the peer ports, for some seconds at most. Returns the number of members
 * that have answered, with their names and peer addresses in `out`. If there is none, and `explains` is set,
 * it prints an error. */
uint32_t fl__join_find_contacts(struct fl__join_search *owner, const struct fl_node_options *node,
                                bool explains, struct fl_node_member out[FL_MEMBERS_MAX]);
/* Before the engine is destroyed: runs it until the questions have ended. */
void fl__join_finish(struct fl__join_search *owner);
/* Appends a contact unless the list is full, or has its name. Returns the new count. */
uint32_t fl__join_add_contact(struct fl_node_member list[FL_MEMBERS_MAX], uint32_t count,
                              const struct fl_node_member *contact);

#endif
