/* key_use.c - drives the clock of use, renews the stamps of keys, and reads them: see key_use.h. */
#include "keyspace/eviction/key_use.h"

#include "keyspace/store/keymap.h"
#include "keyspace/store/state.h"
#include "keyspace/usage/use_clock.h"

#define SECOND_US 1000000
#define STEPS_PER_TURNOVER 256 /* In a cache, the clock steps each time this part of the keys has changed. */
#define RENEW_PARTS 512        /* One call renews this part of the keys, */
#define RENEW_MIN 64           /* but at least so many, */
#define RENEW_MAX 4096         /* and at most so many. */

static uint64_t count_keys(const struct fl__store *store)
{
    uint64_t count = 0;
    for (uint32_t k = 0; k < store->base_end; k++)
        count += store->bases[k]->map.count;
    return count;
}

/* Goes on with the pass over all keys that a merge of steps needs. */
static void renew_stamps(struct fl__store *store, uint64_t count)
{
    struct fl__use_state *use = &store->use;
    for (; use->renew_database < store->base_end; use->renew_database++, use->renew_position = 0) {
        const struct fl__map *map = &store->bases[use->renew_database]->map;
        struct fl__item *item = fl__map_seek(map, use->renew_position);
        for (; item != NULL && count > 0; item = fl__map_after(map, item), count--)
            item->stamp = fl__use_clock_renew(&use->clock, item->stamp);
        if (item != NULL) {
            use->renew_position = item->hash;
            return;
        }
    }
    use->renew_database = 0;
    use->renew_position = 0;
    fl__use_clock_end_merge(&use->clock);
}

void fl__key_use_advance(struct fl__store *store, uint64_t now_us)
{
    struct fl__use_state *use = &store->use;
    if (store->load != NULL) /* All keys of a snapshot get one stamp, and are evicted by their revisions. */
        return;
    const uint64_t key_count = count_keys(store), part = key_count / RENEW_PARTS;
    const bool ends_step = fl__policy_evicts(store->cluster.policy) &&
                           store->change_count - use->change_count > key_count / STEPS_PER_TURNOVER;
    if (ends_step)
        use->change_count = store->change_count;
    fl__use_clock_advance(&use->clock, now_us, ends_step);
    if (use->clock.is_merging)
        renew_stamps(store, part < RENEW_MIN ? RENEW_MIN : part > RENEW_MAX ? RENEW_MAX : part);
}

void fl__key_use_configure(struct fl__store *store, const struct fl__lfu_settings *lfu)
{
    store->use.lfu = lfu;
}

bool fl__key_use_ignore(struct fl__store *store, bool is_ignored)
{
    const bool was_ignored = store->use.mode & FL__USE_IGNORED;
    store->use.mode = (store->use.mode & ~(uint32_t)FL__USE_IGNORED) | (is_ignored ? FL__USE_IGNORED : 0);
    return was_ignored;
}

/* A script can store a reply, ONCE does, and the size of a reply counts as work. */
static bool is_hidden(const struct fl__store *store)
{
    return store->is_applying || store->is_in_script;
}

uint64_t fl__key_use_idle_s(const struct fl__store *store, const struct fl__item *item)
{
    if (is_hidden(store))
        return 0;
    /* The age counts from the end of a step, which lasted up to a second. */
    return (fl__use_clock_age_us(&store->use.clock, item->stamp) + SECOND_US / 2) / SECOND_US;
}

uint32_t fl__key_use_frequency(const struct fl__store *store, const struct fl__item *item)
{
    if (is_hidden(store))
        return FL__FREQUENCY_FIRST;
    return fl__use_clock_decay(&store->use.clock, store->use.lfu, item->stamp, item->frequency);
}

void fl__key_use_restore(struct fl__store *store, struct fl__bytes key, int64_t idle_s, int64_t frequency)
{
    bool found;
    struct fl__item *item = *fl__map_find(&store->base->map, fl__store_hash_key(store, key), key, &found);
    if (!found || item->revision != fl__store_entry_revision(store))
        return;
    const bool is_lfu = store->use.mode & FL__USE_COUNTED;
    if (frequency >= 0 && is_lfu)
        item->frequency = (uint8_t)frequency;
    if (idle_s >= 0 && !is_lfu) {
        const bool is_too_old = (uint64_t)idle_s > FL__AGE_MAX_US / SECOND_US;
        const uint64_t age_us = is_too_old ? FL__AGE_MAX_US : (uint64_t)idle_s * SECOND_US;
        item->stamp = fl__use_clock_stamp_of(&store->use.clock, age_us);
    }
}
