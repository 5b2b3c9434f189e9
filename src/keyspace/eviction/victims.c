/* victims.c - samples keys, ranks them by the policy, and writes the entry that evicts them: see victims.h.
 *
 * Each database gives a share of the sample that matches its number of keys, and no key is in it twice. The
 * order of the hash table has nothing to do with use, so a run of neighbours is a fair sample. Each run
 * begins where the last one ended: no unused key can be overlooked for long. */
#include "keyspace/eviction/victims.h"

#include "base/random.h"
#include "keyspace/store/database.h"
#include "keyspace/store/keymap.h"
#include "keyspace/store/state.h"
#include "keyspace/store/store.h"

#include <stdlib.h>

#define SAMPLE_MIN 64  /* Keys that are looked at even for one victim. */
#define SAMPLES_MAX 16 /* For each victim. */
#define RUN_MAX 256    /* Keys that are listed at once. */
#define FREQUENCY_AT 53

struct candidate {
    uint64_t rank; /* The lowest is evicted first; of equal ones, that with the oldest change. */
    const struct fl__item *item;
    uint32_t database;
};

struct sample {
    struct fl__sampler *sampler;
    const struct fl__store *store;
    struct candidate *list;
    uint32_t count;
    uint64_t wanted, eligible; /* Keys to look at, and keys that the policy allows. */
};

void fl__victims_init(struct fl__sampler *sampler, uint64_t seed)
{
    *sampler = (struct fl__sampler){.random = fl__random_begin(seed)};
    for (uint32_t k = 0; k < FL__DATABASE_COUNT; k++)
        sampler->positions[k] = fl__random_below(&sampler->random, FL__HASH_END);
}

static uint64_t count_eligible_in(const struct fl__store *store, uint32_t database)
{
    const struct fl__database *base = store->bases[database];
    if (!fl__cluster_may_evict_in(&store->cluster, database))
        return 0;
    return fl__policy_is_volatile(store->cluster.policy)
               ? fl__deadlines_count(&base->deadlines)
               : base->map.count - fl__feeds_count_in(&store->feeds, database);
}

static uint64_t count_eligible(const struct fl__store *store)
{
    uint64_t count = 0;
    for (uint32_t k = 0; k < store->base_end; k++)
        count += count_eligible_in(store, k);
    return count;
}

bool fl__victims_exist(const struct fl__store *store)
{
    return count_eligible(store) > 0;
}

/* ----------------------------------------------------------------------------------------------- sampling */

static uint64_t rank_of(struct sample *sample, uint32_t database, const struct fl__item *item)
{
    const struct fl__store *store = sample->store;
    const struct fl__use_clock *clock = &store->use.clock;
    const uint64_t recency = FL__AGE_MAX_US - fl__use_clock_age_us(clock, item->stamp);
    switch ((enum fl__policy)store->cluster.policy) {
    case FL__VOLATILE_LRU:
    case FL__ALLKEYS_LRU:
        return recency;
    case FL__VOLATILE_LFU:
    case FL__ALLKEYS_LFU:
        return (uint64_t)fl__use_clock_decay(clock, store->use.lfu, item->stamp, item->frequency)
                   << FREQUENCY_AT |
               recency;
    case FL__VOLATILE_TTL:
        return (uint64_t)fl__store_translate(
            store, fl__deadlines_of(&store->bases[database]->deadlines, item), false);
    case FL__VOLATILE_RANDOM:
    case FL__ALLKEYS_RANDOM:
    case FL__NOEVICTION:
        break;
    }
    return fl__random(&sample->sampler->random);
}

static void add(struct sample *sample, uint32_t database, const struct fl__item *item)
{
    sample->list[sample->count++] = (struct candidate){rank_of(sample, database, item), item, database};
}

/* How many of `count` eligible keys belong into the sample; rounded up. */
static uint64_t share_of(const struct sample *sample, uint64_t count)
{
    return (count * sample->wanted + sample->eligible - 1) / sample->eligible;
}

static void sample_table(struct sample *sample, uint32_t database)
{
    const struct fl__map *map = &sample->store->bases[database]->map;
    uint64_t *position = &sample->sampler->positions[database];
    for (uint64_t left = share_of(sample, count_eligible_in(sample->store, database)); left > 0;) {
        const struct fl__item *items[RUN_MAX];
        if (*position == FL__HASH_END)
            *position = 0;
        const uint32_t count = fl__map_list(map, position, items, left < RUN_MAX ? (uint32_t)left : RUN_MAX);
        for (uint32_t k = 0; k < count; k++) {
            if (fl__feeds_find(&sample->store->feeds, database, fl__item_key(items[k])) != NULL)
                continue;
            add(sample, database, items[k]);
            left--;
        }
    }
}

/* The first places of a heap have about the earliest deadlines. Other policies need places from all over. */
static void sample_heap(struct sample *sample, uint32_t database, const struct fl__due_heap *heap)
{
    const uint64_t share = share_of(sample, heap->count);
    if (share == 0)
        return;
    const uint64_t span = sample->store->cluster.policy == FL__VOLATILE_TTL ? share : heap->count;
    const uint64_t offset = fl__random_below(&sample->sampler->random, span);
    for (uint64_t k = 0; k < share; k++)
        __builtin_prefetch(fl__due_heap_at(heap, (uint32_t)((k * span + offset) / share)));
    for (uint64_t k = 0; k < share; k++)
        add(sample, database, fl__due_heap_at(heap, (uint32_t)((k * span + offset) / share)));
}

/* False: no memory. */
static bool take_sample(struct sample *sample)
{
    const struct fl__store *store = sample->store;
    sample->list = malloc((sample->wanted + 2 * (size_t)FL__DATABASE_COUNT) * sizeof *sample->list);
    if (sample->list == NULL)
        return false;
    for (uint32_t k = 0; k < store->base_end; k++) {
        if (count_eligible_in(store, k) == 0)
            continue;
        if (fl__policy_is_volatile(store->cluster.policy)) {
            sample_heap(sample, k, &store->bases[k]->deadlines.heaps[false]);
            sample_heap(sample, k, &store->bases[k]->deadlines.heaps[true]);
        } else {
            sample_table(sample, k);
        }
    }
    return true;
}

/* ----------------------------------------------------------------------------------------------- choosing */

static bool goes_before(const struct candidate *one, const struct candidate *other)
{
    return one->rank != other->rank ? one->rank < other->rank : one->item->revision < other->item->revision;
}

/* The sample is a binary heap with the next victim at its root. Puts a candidate at or below a free place. */
static void sift_down(struct sample *sample, uint32_t at, struct candidate candidate)
{
    struct candidate *list = sample->list;
    for (uint32_t child = 2 * at + 1; child < sample->count; at = child, child = 2 * at + 1) {
        child += child + 1 < sample->count && goes_before(&list[child + 1], &list[child]);
        if (!goes_before(&list[child], &candidate))
            break;
        list[at] = list[child];
    }
    list[at] = candidate;
}

static uint64_t size_of(const struct fl__item *item)
{
    return fl__item_memory(item) + fl__item_trees_memory(item) +
           (item->deadline != 0 ? FL__DEADLINE_SIZE : 0);
}

/* Returns the number of victims. */
static uint32_t write_victims(struct sample *sample, uint64_t size, uint32_t count_max, char *out)
{
    uint64_t chosen_size = 0;
    uint32_t count = 0;
    for (uint32_t at = sample->count / 2; at-- > 0;)
        sift_down(sample, at, sample->list[at]);
    for (; chosen_size < size && count < count_max && sample->count > 0; count++) {
        const struct candidate *first = &sample->list[0];
        fl__upkeep_write_victim(out + (size_t)count * FL__VICTIM_SIZE,
                                (struct fl__victim){first->database, first->item->hash});
        chosen_size += size_of(first->item);
        sample->count--;
        sift_down(sample, 0, sample->list[sample->count]);
    }
    sample->sampler->mean_size = count > 0 ? chosen_size / count : 0;
    return count;
}

static uint64_t lower(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

size_t fl__victims_choose(struct fl__sampler *sampler, const struct fl__store *store, uint64_t size,
                          uint32_t samples, char out[FL__EVICTION_SIZE_MAX])
{
    struct sample sample = {.sampler = sampler, .store = store, .eligible = count_eligible(store)};
    fl__upkeep_write_eviction(out, fl__store_entry_revision(store));
    if (size == 0 || sample.eligible == 0 || fl__store_deadline_us(store) <= fl__store_time_us(store))
        return FL__EVICTION_HEAD_SIZE;
    const uint64_t mean_size =
        sampler->mean_size > 0 ? sampler->mean_size : fl__store_memory(store) / sample.eligible + 1;
    samples = (uint32_t)lower(samples > 0 ? samples : 1, SAMPLES_MAX);
    const uint64_t wanted = samples * lower(size / mean_size + 1, FL__VICTIMS_MAX);
    sample.wanted = lower(wanted > SAMPLE_MIN ? wanted : SAMPLE_MIN, sample.eligible);
    if (!take_sample(&sample))
        return FL__EVICTION_HEAD_SIZE;
    /* More victims than this would be chosen less well, unless the sample has all keys. */
    const uint64_t count_max = sample.wanted == sample.eligible ? sample.wanted : sample.wanted / samples;
    const uint32_t count = write_victims(&sample, size, (uint32_t)lower(count_max, FL__VICTIMS_MAX),
                                         out + FL__EVICTION_HEAD_SIZE);
    free(sample.list);
    return FL__EVICTION_HEAD_SIZE + (size_t)count * FL__VICTIM_SIZE;
}
