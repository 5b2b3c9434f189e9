/* item.h - a key with its value, as the hash table (keymap.h) holds it.
 *
 * An item may move in memory when its value changes, so a pointer to it is valid only until the next change.
 * type.h says what the bytes of the value mean. */
#ifndef FL_KEYSPACE_STORE_ITEM_H
#define FL_KEYSPACE_STORE_ITEM_H

#include "base/number.h"

/* A key with its value: one allocation. */
struct fl__item {
    struct fl__item *next;  /* In its bucket, in order. */
    uint64_t stamp : 12;    /* Of its last use on this node; no part of the state: usage/use_clock.h. */
    uint64_t hash : 52;     /* Keys are ordered by (hash, key): see FL__HASH_BITS in tree.h. */
    uint64_t revision;      /* Of the last change: revision.h. */
    uint32_t deadline : 31; /* Place in a heap of deadlines, from 1; 0: it has none. */
    uint32_t is_dated : 1;  /* That heap is the one of dates. */
    uint32_t key_size : 17;
    uint32_t is_saved : 1;  /* In the undo log, if the running entry has changed it: undo.h. */
    uint32_t type : 3;      /* enum fl__type */
    uint32_t form : 3;      /* enum fl__form */
    uint32_t frequency : 8; /* For LFU; no part of the state either. */
    uint32_t value_size;
    uint32_t capacity; /* Bytes of data: at least key_size + value_size. */
    char data[];       /* The key, then the value. */
};

static inline struct fl__bytes fl__item_key(const struct fl__item *item)
{
    return (struct fl__bytes){item->data, item->key_size};
}

static inline struct fl__bytes fl__item_value(const struct fl__item *item)
{
    return (struct fl__bytes){item->data + item->key_size, item->value_size};
}

uint64_t fl__item_memory(const struct fl__item *item); /* Bytes, as malloc takes them. */
/* Whether an item stands before a key in the order. */
bool fl__item_precedes(const struct fl__item *item, uint64_t hash, struct fl__bytes key);

#endif
