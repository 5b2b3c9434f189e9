/* addresses.h - the options of `serve` that list members with their addresses: --members, --bootstrap and
 * --new-addresses. */
#ifndef FL_CLI_SERVE_ADDRESSES_H
#define FL_CLI_SERVE_ADDRESSES_H

#include <fairlead/node.h>

struct fl__serve_log;
struct fl__settings;

/* Returns how many members the option lists; 0 if it is not set. */
unsigned fl__addresses_read(const struct fl__settings *settings, const char *option,
                            struct fl_node_member out[FL_MEMBERS_MAX]);
/* The address that the option has for this member. False: it has none, and `out` is unchanged. */
bool fl__addresses_find(const struct fl__settings *settings, const char *option, const char *name,
                        char out[FL_ADDRESS_MAX]);
/* Gives the node the others' --new-addresses, and logs a warning for each that it cannot use. They are hints
 * (fl_node_locate()), and change nothing until a leader writes them to the log. */
void fl__new_addresses_give(struct fl_node *node, const struct fl__settings *settings, const char *own_name,
                            struct fl__serve_log *log);

#endif
