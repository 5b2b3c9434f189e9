/* admin_port.h - the admin port of a process with many groups.
 *
 *   FAIRLEAD GROUP id subcommand ...   runs the subcommand on that group
 *   FAIRLEAD STATUS                    a summary of the process, as JSON: docs/library/operating.md */
#ifndef FL_GROUPS_ADMIN_PORT_H
#define FL_GROUPS_ADMIN_PORT_H

#include <fairlead/groups.h>

/* Does nothing without options->admin. Errors as for fl__admin_port_open(). */
FL_MUST_USE int fl__groups_open_admin_port(struct fl_groups *groups, const struct fl_groups_options *options,
                                           struct fl_error_report *report);

#endif
