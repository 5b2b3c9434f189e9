/* acl_parse.h - checks the arguments of ACL SETUSER, and gives them the form that they have in a log entry.
 *
 * The node that is asked does this before it proposes the entry, so no password gets into the log. */
#ifndef FL_KEYSPACE_ACL_ACL_PARSE_H
#define FL_KEYSPACE_ACL_ACL_PARSE_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__command_table;
struct fl__reply;
struct fl__text_list;

/* The name of the category 1 << k; NULL: there is none. */
const char *fl__category_name(uint32_t k);
FL_MUST_USE bool fl__category_find(struct fl__bytes name, uint32_t *bit); /* In any case. */

/* The arguments of ACL SETUSER as they stand in an entry: passwords as hashes, names in lower case, a
 * selector in one piece. `out` gets one text for each, from the rules on. False: complained. */
FL_MUST_USE bool fl__acl_prepare(const struct fl__command_table *table, const struct fl__bytes *args,
                                 uint32_t arg_count, struct fl__text_list *out, struct fl__reply *error);

#endif
