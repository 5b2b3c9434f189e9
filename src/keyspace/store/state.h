/* state.h - the members of struct fl__store, and the functions that work on them directly.
 *
 * This header is for the files that implement the store and apply entries. A change that goes around store.h
 * must keep the invariants at the head of store.c itself. */
#ifndef FL_KEYSPACE_STORE_STATE_H
#define FL_KEYSPACE_STORE_STATE_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "base/sha1.h"
#include "base/sha256.h"
#include "keyspace/acl/acl.h"
#include "keyspace/collections/tree.h"
#include "keyspace/entry/payload.h"
#include "keyspace/feed_state/changes.h"
#include "keyspace/feed_state/feeds.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/cluster_settings.h"
#include "keyspace/store/deadline.h"
#include "keyspace/store/deletions.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/item.h"
#include "keyspace/store/keymap.h"
#include "keyspace/store/memo.h"
#include "keyspace/store/record_buffer.h"
#include "keyspace/store/revision.h"
#include "keyspace/store/undo.h"
#include "keyspace/store/work.h"
#include "keyspace/usage/use_clock.h"

struct fl__libraries;
struct fl__sandbox;
struct fl__state_load;
struct fl__state_walk;
struct fl__token_walk;

/* A database: its keys, and when they expire. One that is not a part of the state any more is a leftover, and
 * has deadlines as long as a snapshot needs them. */
struct fl__database {
    struct fl__map map;
    struct fl__deadlines deadlines;
    struct fl__tree hash_schedule; /* Its expiring hashes: collections/field_deadlines.h. */
    uint64_t swapped; /* The revision at which SWAPDB last gave it another number: all its keys changed. */
    uint32_t in_snapshot; /* Its number in the running snapshot; FL__DATABASE_COUNT: it has none. */
    uint64_t position;    /* Up to where a leftover has been freed. */
    struct fl__database *next;
};

/* The tokens of ONCE: once_tokens.h. */
struct fl__tokens {
    struct fl__map map;
    struct fl__deadlines deadlines;
    struct fl__token_walk *walk; /* The snapshot's way through them; NULL: it has none to write. */
};

#define FL__READY_MAX 128

/* The hashes of the keys that the running entry has created, if it serves blocked clients. */
struct fl__ready {
    bool is_noted;
    uint32_t count;
    uint64_t hashes[FL__READY_MAX];
};

/* A script under its SHA-1: script_cache.h. */
struct fl__script {
    uint32_t references;
    uint32_t text_size;
    uint64_t order; /* Rises with what came later. */
    bool is_loaded; /* By SCRIPT LOAD, and not brought by EVAL. */
    uint8_t hash[FL__SHA1_SIZE];
    char section[]; /* As a snapshot has it; the text is its end. */
};

struct fl__scripts {
    struct fl__script **list; /* In the order of their hashes. */
    uint32_t count, capacity;
    uint64_t size;                        /* Bytes of all. */
    uint64_t brought_count, brought_size; /* By EVAL: how many, and bytes of their texts. */
};

enum fl__use_mode { FL__USE_IGNORED = 1 << 0, FL__USE_COUNTED = 1 << 1 /* The policy is LFU. */ };

/* How this node notes the use of keys: eviction/key_use.h. No part of the state. */
struct fl__use_state {
    uint32_t mode; /* enum fl__use_mode; 0: a use only stamps the key. */
    struct fl__use_clock clock;
    const struct fl__lfu_settings *lfu;
    uint64_t counted_hash;   /* An entry counts a key once: the key that was counted last, */
    fl_index counted_at;     /* and by which entry. */
    uint64_t change_count;   /* The store's, when changes last ended a step of the clock. */
    uint32_t renew_database; /* Where the pass over all stamps goes on. */
    uint64_t renew_position;
};

struct fl__store {
    const struct fl__command_table *table;
    struct fl__database *base;                      /* The database that is selected, */
    uint32_t database;                              /* and its number. */
    uint32_t base_end;                              /* Behind the last number that ever had keys. */
    struct fl__database *bases[FL__DATABASE_COUNT]; /* &none: it is empty, and has no table. */
    struct fl__database none;                       /* Nothing is ever put into that. */
    struct fl__tokens tokens;
    struct fl__trees trees;
    struct fl__state_walk *walk; /* The snapshot being written; NULL: there is none. */
    struct fl__state_load *load; /* What is being loaded; NULL: nothing. */
    struct fl__database *leftovers;
    uint64_t leftover_count; /* Keys in there, not freed yet. */
    struct fl__use_state use;
    struct fl__cluster_values cluster;
    struct fl__payload_reader reader;
    uint64_t hash_seed;
    uint64_t clock_us;
    int64_t wall_ahead_ms; /* In whole milliseconds, so that both clocks tick together. */
    bool is_replaying_aof;
    fl_index index;
    struct fl__revisions revisions;
    uint64_t misordered_count; /* Loaded values that have a sorted copy (reorder.h); 0: no value has one. */
    fl_index repaired_at;      /* The entry at which this store replaced such values; no part of the state. */
    bool is_applying;          /* An entry runs. */
    uint64_t expired_count, evicted_count, hit_count, miss_count, change_count;
    struct fl__work_count work;
    struct fl__undo undo;
    struct fl__record_buffer effects; /* Queued for the listener: effects.h. */
    size_t last_effect_at;            /* Where the newest of them begins, if there is one. */
    struct fl__store_listener listener;
    struct fl__store_observer observer;
    bool is_observed;
    struct fl__feeds feeds;
    struct fl__feed_changes changes; /* For the feeds; empty between entries. */
    struct fl__users users;
    struct { /* Not of the state: see fl__store_set_own_file(). */
        struct fl__own_file (*find)(const void *node);
        const void *node;
    } own_file;
    uint32_t level;      /* Of the entry that runs. */
    bool is_once;        /* What runs is done once. */
    bool script_has_run; /* Since once.c cleared this. */
    bool used_pattern;   /* Likewise: SORT has looked for keys by BY or GET. */
    struct fl__scripts scripts;
    struct fl__libraries *libraries; /* Of Lua functions; NULL: there are none. */
    struct fl__sandbox *sandbox;     /* NULL: no script was run yet. */
    const struct fl__sender *asker;  /* Of the read that runs; NULL: the entry says it. */
    bool is_scripted;                /* A script is running that all nodes run. */
    bool is_script_call;             /* The current call comes from a script, also from a read-only one. */
    bool is_in_script;               /* Any script is running. */
    bool is_replicated_call; /* All nodes run the current call of an entry, and count its work alike. */
    bool is_unasked;         /* It is a read, and this node makes no reply for it. */
    struct fl__ready ready;
    bool broken;
    bool may_have_expiring_hashes; /* False: no database ever had one. No part of the state. */
    struct fl__deletions deletions;
    struct fl__memo memos[FL__MEMO_COUNT]; /* No part of the state. */
};

/* The revision that the entry that runs, or ran last, gives to the keys that it changes. */
static inline uint64_t fl__store_entry_revision(const struct fl__store *store)
{
    return store->index + store->revisions.offset;
}

static inline bool fl__store_wants_changes(const struct fl__store *store)
{
    return (store->is_observed | store->feeds.count) != 0;
}

/* Reports a change of a key of the selected database. Code that gives a key a new revision, or takes it out
 * of the state, must call this; the functions of store.c do. */
static inline void fl__store_changed(struct fl__store *store, struct fl__bytes key,
                                     enum fl__change_cause cause)
{
    if (fl__store_wants_changes(store))
        fl__effects_changed(store, key, cause);
}

/* --------------------------------------------------------------------------------------------- database.c */

struct fl__database *fl__database_create(struct fl__store *store); /* NULL: no memory. */
/* Gives the selected database a table, if it has none. False: no memory. */
FL_MUST_USE bool fl__database_begin(struct fl__store *store);
void fl__database_forget(struct fl__store *store); /* Drops all databases before a snapshot is loaded. */
/* Puts a database, or `none`, in the place of a number. */
void fl__database_put(struct fl__store *store, uint32_t database, struct fl__database *base);
/* Takes a database that FLUSHDB has removed from the state. */
void fl__database_discard(struct fl__store *store, struct fl__database *base);
/* Queues a database to be freed in small pieces, and frees so many buckets of the queued ones. */
void fl__store_leave(struct fl__store *store, struct fl__database *leftover);
void fl__store_free_leftovers(struct fl__store *store, uint64_t bucket_count);
/* The item of the selected database that expires first; NULL: none ever does. */
struct fl__item *fl__database_first_due(const struct fl__store *store);
/* The item of all databases that expires first; selects that item's database. */
struct fl__item *fl__store_first_due(struct fl__store *store);
/* When the first key or field expires, in milliseconds of the log's clock; INT64_MAX: never. */
int64_t fl__store_due_ms(const struct fl__store *store);
/* Keep the schedule of the selected database exact. An item is scheduled after it has entered the table with
 * its value, and unscheduled before it leaves the table, or loses its name or its value. Both do nothing
 * unless it is an expiring hash. */
void fl__database_schedule(struct fl__store *store, const struct fl__item *item);
void fl__database_unschedule(struct fl__store *store, const struct fl__item *item);
/* The earliest deadline of a hash's fields has changed. Either may be FL__NO_FIELD_DEADLINE. */
void fl__database_reschedule(struct fl__store *store, const struct fl__item *item, uint64_t from_ms,
                             uint64_t to_ms);
/* The revision of an item's last change. */
static inline uint64_t fl__database_revision(const struct fl__database *base, const struct fl__item *item)
{
    return item->revision > base->swapped ? item->revision : base->swapped;
}

/* ------------------------------------------------------------------------------------------------ store.c */

uint64_t fl__store_hash_key(const struct fl__store *store, struct fl__bytes key);
/* Stands for a key of the selected database in struct fl__ready. */
uint64_t fl__store_ready_hash(const struct fl__store *store, struct fl__bytes key);
/* A key of that type may have something new for blocked clients: tells the listener and the running entry. */
void fl__store_tell_ready(struct fl__store *store, struct fl__bytes key, uint32_t type);
struct fl__moment fl__store_moment(const struct fl__store *store);

/* Changes the size of an item's value, for the entry being applied: it is the state's own then, and no
 * snapshot's. What the value was is kept only if asked for. NULL: no memory. */
struct fl__item *fl__store_resize(struct fl__store *store, struct fl__item **link, size_t value_size,
                                  bool spare, bool keeps_value);

/* As fl__store_resize(), before a change of the elements of a large value. Its trees are uncounted until the
 * caller has written their roots back and called fl__map_count_trees(). False: no memory. */
FL_MUST_USE bool fl__store_change_elements(struct fl__store *store, struct fl__item **link,
                                           const struct fl__element_change *change);
/* Sets or clears the deadline of an item of the selected database, and does nothing else. FL__KEEP_DEADLINE
 * clears it too. */
void fl__store_set_deadline(struct fl__store *store, struct fl__item *item, struct fl__deadline deadline);

/* Frees a few expired keys, tokens and leftovers before an entry runs; more of them if it has no calls. */
void fl__store_free_some(struct fl__store *store, bool has_calls);
/* Frees all keys that have expired. */
void fl__store_free_expired(struct fl__store *store);

#endif
