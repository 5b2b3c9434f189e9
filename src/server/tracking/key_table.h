/* key_table.h - the keys that clients may have cached, each with the ids of these clients.
 *
 * A key is a name, whatever its database, as in Redis. The table knows which key it has had for longest, and
 * has no limit of its own. The id of a client that has gone stays until its key is removed, or needs the
 * room. */
#ifndef FL_SERVER_TRACKING_KEY_TABLE_H
#define FL_SERVER_TRACKING_KEY_TABLE_H

#include "base/link.h"
#include "base/number.h"
#include "server/state/hash_table.h"

struct fl__tracked_key;

struct fl__key_table {
    struct fl__hash_table keys;
    struct fl__link by_age;    /* The oldest first. */
    struct fl__link discarded; /* Keys that fl__key_table_clear() has left to be freed. */
    uint64_t hash_seed;
    uint64_t reader_count;             /* Of all keys. */
    uint64_t memory, discarded_memory; /* Bytes; the first number includes the second. */
    bool (*is_tracking)(void *context, uint64_t client_id);
    void *context;
};

/* False: no memory; the table may be released all the same. */
FL_MUST_USE bool fl__key_table_init(struct fl__key_table *table, uint64_t hash_seed,
                                    bool (*is_tracking)(void *context, uint64_t client_id), void *context);
void fl__key_table_release(struct fl__key_table *table);

/* Notes that a client has read a key. False: no memory. */
FL_MUST_USE bool fl__key_table_add(struct fl__key_table *table, struct fl__bytes name, uint64_t client_id);
/* NULL: there is none. */
struct fl__tracked_key *fl__key_table_find(const struct fl__key_table *table, struct fl__bytes name);
struct fl__tracked_key *fl__key_table_oldest(const struct fl__key_table *table);
void fl__key_table_remove(struct fl__key_table *table, struct fl__tracked_key *key);

struct fl__bytes fl__tracked_key_name(const struct fl__tracked_key *key);
/* Returns the number of the key's readers, and their ids in ascending order. */
uint32_t fl__tracked_key_readers(const struct fl__tracked_key *key, const uint64_t **ids);

/* Removes all keys at once. fl__key_table_tidy() frees them, at most `count` in one call. */
void fl__key_table_clear(struct fl__key_table *table);
void fl__key_table_tidy(struct fl__key_table *table, uint64_t count);

#endif
