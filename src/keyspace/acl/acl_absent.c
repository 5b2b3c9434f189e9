/* acl_absent.c - the commands of Redis 7.0 that Fairlead does not have.
 *
 * Rules of ACL SETUSER may name them, so that the users of a Redis can be taken over as they are. A rule is
 * kept as text, and takes effect in a version that has the command. A name that gets a row in the command
 * table leaves this list. */
#include "keyspace/acl/acl_absent.h"

#include <string.h>

/* clang-format off */
static const char *const names[] = {
    "bgrewriteaof", "cluster|count-failure-reports", "debug", "failover", "lolwut", "migrate",
    "pfdebug", "pfselftest", "replconf", "replicaof",
    "restore-asking", "slaveof",
};
/* clang-format on */

#define NAME_COUNT (sizeof names / sizeof names[0])

bool fl__acl_is_absent(struct fl__bytes name, bool *is_container)
{
    for (size_t k = 0; k < NAME_COUNT; k++) {
        if (!fl__bytes_is(name, names[k]))
            continue;
        /* Subcommands stand right behind their container. */
        *is_container = k + 1 < NAME_COUNT && strncmp(names[k + 1], names[k], name.size) == 0 &&
                        names[k + 1][name.size] == '|';
        return true;
    }
    return false;
}
