/* list.h - reads a list of members from text: "n1=host1:7600,n2=host2:7600". */
#ifndef FL_ADMIN_MEMBER_LIST_H
#define FL_ADMIN_MEMBER_LIST_H

#include <fairlead/node.h>

/* Commas or blanks separate the members, and blanks may surround a "=". Errors, with a report: FL_EINVAL. */
FL_MUST_USE int fl__list_parse(const char *text, struct fl_node_member members[FL_MEMBERS_MAX],
                               uint32_t *count, struct fl_error_report *report);

#endif
