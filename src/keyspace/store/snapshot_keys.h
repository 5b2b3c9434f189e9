/* snapshot_keys.h - lists the keys in the bytes of a snapshot, without loading it.
 *
 * Operators see by this in which keys two snapshots differ, and what a backup holds. Of a value it gives the
 * size and a checksum, and never the content. The bytes may come in pieces of any size. */
#ifndef FL_KEYSPACE_STORE_SNAPSHOT_KEYS_H
#define FL_KEYSPACE_STORE_SNAPSHOT_KEYS_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/store/deadline.h"

struct fl__cluster_settings;
struct fl__snapshot_keys;
struct fl__store;

/* A key as it stands in a snapshot. */
struct fl__listed_key {
    uint64_t offset, end; /* Where its bytes begin, and where the next key's do. */
    uint32_t database;
    uint64_t hash; /* Keys stand in the order of the database, of this, and then of their bytes. */
    struct fl__bytes key;
    uint64_t revision;
    struct fl__deadline deadline; /* FL__NO_DEADLINE: it has none. */
    uint64_t value_size, value_sum;
    bool is_large; /* Its value is kept in trees. */
};

/* For the bytes from `offset` on: 0, or where a key begins. The store only computes the keys' hashes. NULL:
 * no memory. */
struct fl__snapshot_keys *fl__snapshot_keys_create(const struct fl__store *store, uint64_t offset);
void fl__snapshot_keys_destroy(struct fl__snapshot_keys *keys);
/* Goes on after the keys, and reads the cluster's settings into *out, which must outlive `keys`. */
void fl__snapshot_keys_read_settings(struct fl__snapshot_keys *keys, struct fl__cluster_settings *out);
/* Calls `found` for each key that ends in this piece. FL_EDAMAGED, FL_EVERSION: no key begins there, or one
 * that this version does not know; nothing may follow. */
FL_MUST_USE int fl__snapshot_keys_feed(struct fl__snapshot_keys *keys, struct fl__bytes piece,
                                       void (*found)(void *context, const struct fl__listed_key *key),
                                       void *context);
bool fl__snapshot_keys_is_at_end(const struct fl__snapshot_keys *keys); /* No key follows. */
/* The keys of the whole snapshot, and of one database in it. 0 unless the bytes began with the head. */
uint64_t fl__snapshot_keys_key_count(const struct fl__snapshot_keys *keys);
uint64_t fl__snapshot_keys_count_base(const struct fl__snapshot_keys *keys, uint32_t database);

#endif
