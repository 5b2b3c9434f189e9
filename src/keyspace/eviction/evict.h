/* evict.h - applies an entry that names keys to evict (entry/upkeep_format.h).
 *
 * The entry only proposes. A key goes if it is live, has not changed since the node chose it, and the policy
 * at this entry allows it. All of that is state, so all nodes remove the same keys. */
#ifndef FL_KEYSPACE_EVICTION_EVICT_H
#define FL_KEYSPACE_EVICTION_EVICT_H

struct fl__eviction_entry;
struct fl__store;

void fl__evict_apply(struct fl__store *store, const struct fl__eviction_entry *entry);

#endif
