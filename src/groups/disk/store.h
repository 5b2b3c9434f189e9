/* store.h - what a process knows about the stored data of each group, whether the group is open or not. */
#ifndef FL_GROUPS_DISK_STORE_H
#define FL_GROUPS_DISK_STORE_H

#include <fairlead/raft.h>

#include "base/link.h"

struct fl__group_store {
    uint64_t id;
    struct fl__link files; /* Its log and vote files that are open, or have records in the journal. */
    struct fl__link in_failed, in_changed; /* In the lists of struct fl__files. */
    uint64_t age, recorded_age;            /* In its directory, and in "ages": see directory.h. 0: none. */
    /* Its records before this position were discarded. It gets no new ones until the tail has passed them. */
    uint64_t discarded_until;
    bool is_failed;     /* Its log and vote files cannot be used until it is opened again. */
    bool has_unwritten; /* Its file of unwritten records may exist: see unwritten.h. */
};

/* Zero it first. */
struct fl__stores {
    struct fl__group_store **list; /* In the order of their ids. */
    size_t count, capacity;
};

struct fl__group_store *fl__stores_get(struct fl__stores *stores,
                                       uint64_t id); /* Or adds it. NULL: no memory. */
void fl__stores_remove(struct fl__stores *stores, struct fl__group_store *store); /* It must have no files. */
void fl__stores_release(struct fl__stores *stores);

#endif
