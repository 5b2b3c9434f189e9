/* victims.h - one node chooses the keys that the cluster is to evict.
 *
 * The state machine cannot choose: it sees no reads, and nodes differ in their memory. So a node takes a
 * sample of the keys that the cluster's policy allows, and writes the least valuable of them into an entry.
 * Choosing changes nothing in the state. evict.h applies the entry. */
#ifndef FL_KEYSPACE_EVICTION_VICTIMS_H
#define FL_KEYSPACE_EVICTION_VICTIMS_H

#include <fairlead/raft.h>

#include "keyspace/entry/upkeep_format.h"
#include "keyspace/keyspace.h"

#include <stddef.h>

struct fl__store;

/* What one choice leaves to the next. */
struct fl__sampler {
    uint64_t random;
    uint64_t positions[FL__DATABASE_COUNT]; /* Where the next sample of each database begins. */
    uint64_t mean_size;                     /* Of the last victims, in bytes; 0: there were none. */
};

void fl__victims_init(struct fl__sampler *sampler, uint64_t seed);

/* Whether the store holds a key that the policy allows to evict. */
bool fl__victims_exist(const struct fl__store *store);

/* Writes the data of an entry that frees about `size` bytes, and returns its size. It looks at `samples` keys
 * for each victim. The entry has no victims if `size` is 0, or if expired keys wait to be freed. */
size_t fl__victims_choose(struct fl__sampler *sampler, const struct fl__store *store, uint64_t size,
                          uint32_t samples, char out[FL__EVICTION_SIZE_MAX]);

#endif
