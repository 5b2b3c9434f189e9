/* scan.h - the part that HSCAN, SSCAN and ZSCAN have in common: the cursor, the options, and one step through
 * the elements of a value. */
#ifndef FL_KEYSPACE_COMMANDS_SCAN_H
#define FL_KEYSPACE_COMMANDS_SCAN_H

#include <fairlead/raft.h>

#include "keyspace/collections/tree.h"

struct fl__call;
struct fl__collection;
struct fl__reply;

/* The elements to go through, and how each of them is written. */
struct fl__element_scan {
    const char *pack;     /* A pack is returned in one step. NULL: the elements are in the tree. */
    struct fl__tree tree; /* Ordered by hash. */
    const struct fl__trees *trees;
    uint32_t parts; /* Replies that `put` writes for an element. */
    void (*put)(struct fl__reply *reply, const struct fl__element *element);
    const char *names_only_option; /* NOVALUES or NOSCORES, in lower case; NULL: there is none. */
    const struct fl__collection *expiring_hash; /* Its overdue fields are skipped; NULL: it has none. */
};

struct fl__element_scan fl__scan_of(const struct fl__collection *collection, uint32_t parts,
                                    void (*put)(struct fl__reply *reply, const struct fl__element *element));
/* Whether a call of HSCAN or ZSCAN has that option, which takes no value. */
bool fl__scan_has_option(const struct fl__bytes *args, uint32_t arg_count, const char *option);
/* Reads the cursor, args[2]. False: the call got an error reply. */
FL_MUST_USE bool fl__scan_cursor(const struct fl__call *call, uint64_t *cursor);
/* Reads the options, and replies with the next step. `scan` is NULL if the key does not exist. */
void fl__scan_elements(struct fl__call *call, uint64_t cursor, const struct fl__element_scan *scan);

#endif
