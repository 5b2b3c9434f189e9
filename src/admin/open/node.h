/* node.h - opens a node together with its struct fl__admin. */
#ifndef FL_ADMIN_OPEN_NODE_H
#define FL_ADMIN_OPEN_NODE_H

#include <fairlead/node.h>

struct fl__admin;
struct fl__budget;

/* What a group has in place of a lone node's port. */
struct fl__admin_group {
    uint64_t id;
    const char *listen; /* The process's admin port; empty: it has none. */
    struct fl_io *network;
    struct fl__budget *budget;
};

/* As fl_node_open(). `group` is NULL for a lone node. */
FL_MUST_USE int fl__admin_open_node(struct fl_node **out, struct fl_io *io,
                                    const struct fl_node_options *options, const struct fl_machine *machine,
                                    const struct fl__admin_group *group, struct fl_error_report *report);

/* Creates the admin of a node that is not open yet, and opens the port that options->admin names. So a
 * program can answer FAIRLEAD STATUS before it opens the node. Not inside callbacks. */
FL_MUST_USE int fl__admin_create(struct fl__admin **out, struct fl_io *io,
                                 const struct fl_node_options *options, const struct fl__admin_group *group,
                                 struct fl_error_report *report);
/* Frees an admin that has no node, and waits until its port is closed. NULL is allowed. */
void fl__admin_discard(struct fl__admin *admin);

#endif
