/* unordered.h - finds and changes the elements of a hash or a set, by their names. Each name is there once.
 *
 * A packed value keeps its elements in the order in which they came, as in Redis. A packed set of integers is
 * sorted by number, and may have more elements. A large value is one tree, in the order of the names' hashes.
 * So all nodes list the elements in the same order.
 *
 * collection.h has the handle, and says what holds after FL_ENOMEM. */
#ifndef FL_KEYSPACE_VALUES_UNORDERED_H
#define FL_KEYSPACE_VALUES_UNORDERED_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__call;
struct fl__collection;
struct fl__element;

/* False: no element has that name, or it is an overdue field (field_expiry.h). *value is valid until the
 * next change. */
bool fl__unordered_find(const struct fl__collection *collection, struct fl__bytes name,
                        struct fl__bytes *value);

/* Adds an element, or replaces its value. 1: the name is new; 0: it was there; or FL_ENOMEM. The element must
 * not point into the collection. A field keeps its deadline, also one that is past. */
FL_MUST_USE int fl__unordered_put(struct fl__collection *collection, const struct fl__element *element);
/* Also removes a field's deadline. 1: the name was there; 0: it was not; or FL_ENOMEM. */
FL_MUST_USE int fl__unordered_remove(struct fl__collection *collection, struct fl__bytes name);
/* Removes the element of that rank, which must exist and have no deadline. False: no memory. */
FL_MUST_USE bool fl__unordered_remove_at(struct fl__collection *collection, uint64_t rank);

/* The reply of SRANDMEMBER, HRANDFIELD and ZRANDMEMBER: `count` different elements at random. With a negative
 * count, elements may repeat. A call without args[2] gets a single element instead of an array. */
void fl__unordered_reply_random(struct fl__call *call, const struct fl__collection *collection, int64_t count,
                                bool has_values);

#endif
