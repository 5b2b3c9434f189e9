/* import_parcel.h - the batches in which `import` writes keys to the cluster.
 *
 * A parcel is a transaction of RESTOREs with a token of its own (ONCE). So it can be sent again whenever its
 * answer is lost, and is applied once all the same: no key is written again later, when others may already
 * have changed it. A pile is the queue of parcels that were read and are not sent yet. */
#ifndef FL_CLI_IMPORT_IMPORT_PARCEL_H
#define FL_CLI_IMPORT_IMPORT_PARCEL_H

#include "cli/import/import_count.h"
#include "client/client.h"

#define FL__PARCEL_KEYS 256
#define FL__PARCEL_SIZE (256u << 10) /* It is closed once it has so many bytes. */

/* One RESTORE of a parcel. */
struct fl__packed {
    size_t at, size;         /* In the draft, */
    size_t key_at, key_size; /* and its key. */
    enum fl__rdb_kind kind;
};

struct fl__parcel {
    struct fl__parcel *next;
    unsigned base;
    struct fl__draft draft;
    struct fl__packed keys[FL__PARCEL_KEYS];
    unsigned count;
    char token[64];  /* Empty: it was never sent. */
    bool is_piece;   /* Of a large value: its answer is for import_large.c. */
    bool is_removal; /* Of an outdated copy: its answer does not count. */
};

struct fl__parcel *fl__parcel_create(unsigned base); /* NULL: there is no memory. */
void fl__parcel_release(struct fl__parcel *parcel);
struct fl__word fl__parcel_key(const struct fl__parcel *parcel, unsigned place);

/* A queue of parcels, which it owns. */
struct fl__pile {
    struct fl__parcel *first, *last;
    size_t size;             /* Of all drafts, in bytes. */
    struct fl__parcel *open; /* Is being filled, and not in the queue yet. */
};

void fl__pile_add(struct fl__pile *pile, struct fl__parcel *parcel);
void fl__pile_add_first(struct fl__pile *pile, struct fl__parcel *parcel);
struct fl__parcel *fl__pile_take(struct fl__pile *pile); /* NULL: it is empty. */
void fl__pile_release(struct fl__pile *pile);

/* A command about one key. */
struct fl__restore {
    struct fl__word key;
    size_t payload_size; /* 0: the key is deleted. */
    enum fl__rdb_kind kind;
    int64_t time_ms; /* Its time to live, or its date; 0: none. */
    bool is_date, replaces;
};

/* Adds RESTORE or DEL to the open parcel; a full one is queued before. The caller writes the payload to
 * *payload at once. False: there is no memory. */
bool fl__pile_pack(struct fl__pile *pile, unsigned base, const struct fl__restore *restore, char **payload);
void fl__pile_close(struct fl__pile *pile); /* Queues the open parcel, if there is one. */
/* Has the cluster delete its earlier copy of a key that is left behind now. False: there is no memory. */
bool fl__pile_add_removal(struct fl__pile *pile, unsigned base, struct fl__word key);

#endif
