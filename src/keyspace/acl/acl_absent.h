/* acl_absent.h - the commands of Redis 7.0 that Fairlead does not have.
 *
 * ACL rules may name them, so that the users of a Redis can be imported as they are. */
#ifndef FL_KEYSPACE_ACL_ACL_ABSENT_H
#define FL_KEYSPACE_ACL_ACL_ABSENT_H

#include "base/number.h"

/* Whether Redis 7.0 has a command or subcommand of that name, in any case, and Fairlead does not. */
bool fl__acl_is_absent(struct fl__bytes name, bool *is_container);

#endif
