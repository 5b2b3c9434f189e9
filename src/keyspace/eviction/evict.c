/* evict.c - removes the victims that an entry names: see evict.h. */
#include "keyspace/eviction/evict.h"

#include "keyspace/entry/upkeep_format.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/database.h"
#include "keyspace/store/effects.h"
#include "keyspace/store/keymap.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"
#include "keyspace/store/work.h"

static bool may_evict(const struct fl__store *store, const struct fl__item *item, uint64_t revision)
{
    return fl__store_is_live(store, item) && fl__database_revision(store->base, item) <= revision &&
           (item->deadline != 0 || !fl__policy_is_volatile(store->cluster.policy)) &&
           fl__feeds_find(&store->feeds, store->database, fl__item_key(item)) == NULL;
}

/* In the selected database. Two keys may have the same hash. NULL: there is none, or no other one. */
static const struct fl__item *find_victim(const struct fl__store *store, uint64_t hash, uint64_t revision)
{
    const struct fl__item *item = *fl__map_bucket(&store->base->map, hash);
    while (item != NULL && (item->hash != hash || !may_evict(store, item, revision)))
        item = item->next;
    return item;
}

static void remove_victim(struct fl__store *store, const struct fl__item *item)
{
    store->evicted_count++;
    fl__store_notify(store, FL__EVENT_EVICTED, "evicted", fl__item_key(item));
    fl__store_evict(store, fl__item_key(item));
}

void fl__evict_apply(struct fl__store *store, const struct fl__eviction_entry *entry)
{
    const uint32_t before = store->database;
    for (uint32_t k = 0; k < entry->count && !store->broken; k++) {
        const struct fl__victim victim = fl__upkeep_victim(entry, k);
        const struct fl__item *item;
        if (!fl__cluster_may_evict_in(&store->cluster, victim.database))
            continue;
        (void)fl__store_select(store, victim.database);
        while ((item = find_victim(store, victim.hash, entry->revision)) != NULL)
            remove_victim(store, item);
        fl__work_progress(store, 3 * (uint64_t)FL__COST_KEY);
    }
    (void)fl__store_select(store, before);
}
