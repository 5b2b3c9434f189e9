/* database.h - the numbered databases of a store.
 *
 * One of them is selected, and every function that takes a key means the key in that one. An entry selects
 * the database of its sender, and SELECT in the entry another one; fl__store_set_asker() selects it for a
 * read. At all other times database 0 is selected. */
#ifndef FL_KEYSPACE_STORE_DATABASE_H
#define FL_KEYSPACE_STORE_DATABASE_H

#include "base/number.h"

struct fl__call;
struct fl__sender;
struct fl__store;

/* Reads an argument as the number of a database. NULL, or the error reply. */
const char *fl__database_read(struct fl__bytes text, uint32_t *database);
/* Reads args[k] as the number of a database, as the entry that runs knows them. NULL, or the error reply. */
const char *fl__call_database(const struct fl__call *call, uint32_t k, uint32_t *database);
/* Reads and forecasts (forecast.h) are for this sender from now on: in its database, and for
 * scripts by its rights. NULL: for database 0, and the sender that an entry names. */
void fl__store_set_asker(struct fl__store *store, const struct fl__sender *asker);
/* Selects a database; returns which one was before. */
uint32_t fl__store_select(struct fl__store *store, uint32_t database);

/* What WATCH notes of a key of the selected database, and a condition in an entry has: its revision, or 0,
 * and in the top byte the number of the database (FL__CONDITION_BASE_AT). */
uint64_t fl__store_note(const struct fl__store *store, struct fl__bytes key);

struct fl__database_counts {
    uint64_t keys;            /* Live by the log's clock: what DBSIZE says. */
    uint64_t expires;         /* Of these, keys with a deadline. */
    uint64_t expiring_hashes; /* Hashes in which a field has a deadline. */
};
void fl__store_count_base(const struct fl__store *store, uint32_t database, struct fl__database_counts *out);

/* The mean time to live of a database's keys that have one, in milliseconds; of many, an estimate. */
uint64_t fl__store_mean_life_ms(const struct fl__store *store, uint32_t database);

/* Moves a key that exists, with its value and deadline, to another database, where no live key is in its
 * place. */
void fl__store_move(struct fl__store *store, struct fl__bytes key, uint32_t database);
/* Removes all keys. Their memory is freed later, in small pieces. */
void fl__store_clear(struct fl__store *store);     /* The selected database. */
void fl__store_clear_all(struct fl__store *store); /* All databases. */
/* Each gets the other one's keys. Takes no time. */
void fl__store_swap(struct fl__store *store, uint32_t one, uint32_t other);

/* Bytes of the state: keys, values and their tables, tokens, scripts and libraries. A value counts in full
 * even if it shares nodes with a copy. What has left the state does not count, even if a snapshot still needs
 * it or it is not freed yet. apply/memory_check.h checks this figure. */
uint64_t fl__store_memory(const struct fl__store *store);

#endif
