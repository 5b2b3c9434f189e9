/* stream_cost.h - what operations on a stream cost, and how much memory its records take.
 *
 * The units and the rules are those of store/cost.h: a cost depends only on what all nodes agree on, and
 * changing one needs a new level of the log. */
#ifndef FL_KEYSPACE_STREAM_STREAM_COST_H
#define FL_KEYSPACE_STREAM_STREAM_COST_H

#include <fairlead/raft.h>

#include "base/number.h"
#include "keyspace/collections/tree.h"
#include "keyspace/store/cost.h"
#include "keyspace/stream/stream.h"

#define FL__PENDING_ENTRY_MEMORY 64 /* Bytes of its two records, in leaves that are half full. */
#define FL__COST_STREAM_ID 100      /* Parsing or printing an ID. */

/* The number of binary digits of the count of records. */
static inline uint64_t fl__stream_cost_depth(const struct fl__stream *stream)
{
    return 64 - (uint64_t)__builtin_clzll(fl__tree_count(&stream->tree) | 1);
}

/* Finding a record by its key. A large tree does not fit in the processor's caches. */
static inline uint64_t fl__stream_cost_find(const struct fl__stream *stream)
{
    const uint64_t depth = fl__stream_cost_depth(stream);
    return 150 + 20 * depth + (depth > 16 ? 40 * (depth - 16) : 0);
}

/* Finding a record, and adding, changing or removing it. */
static inline uint64_t fl__stream_cost_change(const struct fl__stream *stream)
{
    return fl__stream_cost_find(stream) + 400;
}

/* Appending an entry, without its bytes. */
static inline uint64_t fl__stream_cost_append(const struct fl__stream *stream)
{
    return 400 + 10 * fl__stream_cost_depth(stream);
}

/* Removing any number of neighbouring records. Whole subtrees are unlinked at once, and freed later. */
static inline uint64_t fl__stream_cost_cut(const struct fl__stream *stream, uint64_t count)
{
    return fl__stream_cost_change(stream) * (65 - (uint64_t)__builtin_clzll(count | 1));
}

/* Adding or removing a pending entry. Giving it to another consumer costs one more change. */
static inline uint64_t fl__stream_cost_pending(const struct fl__stream *stream)
{
    return 2 * fl__stream_cost_change(stream);
}

/* An entry in a reply. */
static inline uint64_t fl__stream_cost_reply(const struct fl__stream_entry *entry)
{
    return 2 * (uint64_t)FL__COST_STREAM_ID + 3 * entry->fields.count * FL__COST_REPLY +
           fl__cost_copy(entry->size);
}

/* Bytes of a new group or consumer. */
static inline uint64_t fl__stream_name_memory(struct fl__bytes name)
{
    return FL__PENDING_ENTRY_MEMORY + 4 * (uint64_t)name.size;
}

#endif
