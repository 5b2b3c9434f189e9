/* key_use.h - when this node last saw a key used, and how often: the data of LRU and LFU.
 *
 * The store stamps a key at each write, and at each read that this node executes (usage/use_clock.h). Nodes
 * differ in that. So only the choice of victims and the replies to plain reads may depend on it. */
#ifndef FL_KEYSPACE_EVICTION_KEY_USE_H
#define FL_KEYSPACE_EVICTION_KEY_USE_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__item;
struct fl__lfu_settings;
struct fl__store;

/* Tells the store the node's monotonic time: some times a second, and before victims are chosen. */
void fl__key_use_advance(struct fl__store *store, uint64_t now_us);
/* The store reads these settings from now on, so they must outlive it. */
void fl__key_use_configure(struct fl__store *store, const struct fl__lfu_settings *lfu);
/* While this is on, reads do not count as use: CLIENT NO-TOUCH. Returns whether it was on. */
bool fl__key_use_ignore(struct fl__store *store, bool is_ignored);

/* OBJECT IDLETIME and OBJECT FREQ. In an entry or a script, both answer as for a key that was just made. */
uint64_t fl__key_use_idle_s(const struct fl__store *store, const struct fl__item *item);
uint32_t fl__key_use_frequency(const struct fl__store *store, const struct fl__item *item);

/* IDLETIME and FREQ of RESTORE; negative: not given. No effect if the key was not written by this entry. */
void fl__key_use_restore(struct fl__store *store, struct fl__bytes key, int64_t idle_s, int64_t frequency);

#endif
