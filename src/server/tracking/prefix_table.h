/* prefix_table.h - the prefixes of all clients that track in BCAST mode.
 *
 * The table is one array in the order of the prefixes' bytes. So finding the prefixes of a key takes a few
 * binary searches, however many clients there are. Adding and removing move the array. */
#ifndef FL_SERVER_TRACKING_PREFIX_TABLE_H
#define FL_SERVER_TRACKING_PREFIX_TABLE_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__tracker;

struct fl__prefix {
    struct fl__tracker *tracker;
    struct fl__bytes bytes; /* An allocation of its own, also if the prefix is empty. */
};

/* Zeroed: empty. */
struct fl__prefix_table {
    struct fl__prefix *list;
    uint32_t count, capacity;
    uint64_t memory;
};

FL_MUST_USE bool fl__prefix_table_add(struct fl__prefix_table *table, struct fl__tracker *tracker,
                                      struct fl__bytes prefix); /* False: no memory. */
void fl__prefix_table_remove(struct fl__prefix_table *table, const struct fl__tracker *tracker);
uint32_t fl__prefix_table_distinct(const struct fl__prefix_table *table);

/* Goes through the prefixes of a key. Begin with {key, table->count}; the table may not change meanwhile. */
struct fl__prefix_search {
    struct fl__bytes rest; /* The part of the key that a further prefix can match, */
    uint32_t end;          /* and the place below which that prefix stands. */
};

/* NULL: there are no more. */
const struct fl__prefix *fl__prefix_table_next(const struct fl__prefix_table *table,
                                               struct fl__prefix_search *search);

bool fl__prefixes_overlap(struct fl__bytes one, struct fl__bytes other); /* One begins with the other. */

#endif
