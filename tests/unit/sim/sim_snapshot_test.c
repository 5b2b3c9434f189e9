/* sim_snapshot_test.c - machines of users that are saved and loaded: a good one lives through all faults, and
 * what is wrong with the others is found.
 *
 * FL_TEST_CASES sets the number of seeds, FL_TEST_LONG=1 makes it many. */
#include <fairlead/sim.h>

#include "sim/common/marks.h"

#include <inttypes.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "support/seeds.h"
#include "support/test.h"

enum { NUMBERS = 64 };

enum wrong {
    NOTHING,
    READS_LATER,   /* The picture is what the state has become. */
    SAVES_HALF,    /* Part of the state is not in it, */
    LOADS_HALF,    /* or is not taken out again. */
    ADDS_TO_STATE, /* What was there before stays. */
};

/* Each entry adds to one of the numbers. */
struct numbers {
    const enum wrong *wrong;
    uint64_t list[NUMBERS], picture[NUMBERS], loaded[NUMBERS];
    size_t read_size, loaded_size;
};

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    struct numbers *numbers = state;
    if (entry->data)
        numbers->list[entry->seed % NUMBERS] += *(const uint8_t *)entry->data;
    if (request)
        free(request);
}

static void answer(void *state, struct fl_request *request, int outcome)
{
    (void)state;
    (void)outcome;
    free(request);
}

static void *take(void *state)
{
    struct numbers *numbers = state;
    memcpy(numbers->picture, numbers->list, sizeof numbers->list);
    numbers->read_size = 0;
    return *numbers->wrong == READS_LATER ? numbers->list : numbers->picture;
}

static int64_t read_some(void *state, void *picture, void *out, size_t size)
{
    struct numbers *numbers = state;
    size_t left = sizeof numbers->list - numbers->read_size;
    size = left < size ? left : size;
    if (*numbers->wrong == SAVES_HALF && size > 0 && numbers->read_size >= sizeof numbers->list / 2)
        memset(out, 0, size);
    else
        memcpy(out, (const char *)picture + numbers->read_size, size);
    numbers->read_size += size;
    return (int64_t)size;
}

static void release(void *state, void *picture)
{
    (void)state;
    (void)picture;
}

static int load(void *state, const void *data, size_t size)
{
    struct numbers *numbers = state;
    enum wrong wrong = *numbers->wrong;
    if (!data) {
        numbers->loaded_size = 0;
        if (wrong != ADDS_TO_STATE)
            memset(numbers->list, 0, sizeof numbers->list);
        return FL_OK;
    }
    assert_true(size <= sizeof numbers->loaded - numbers->loaded_size);
    memcpy((char *)numbers->loaded + numbers->loaded_size, data, size);
    numbers->loaded_size += size;
    if (size > 0)
        return FL_OK;
    assert_int_equal(numbers->loaded_size, sizeof numbers->loaded);
    for (int k = 0; k < (wrong == LOADS_HALF ? NUMBERS / 2 : NUMBERS); k++)
        numbers->list[k] += numbers->loaded[k];
    return FL_OK;
}

static void start(void *context, struct fl_sim_life *life, uint32_t n, struct fl_machine *machine)
{
    struct numbers *numbers = calloc(1, sizeof *numbers);
    (void)life;
    (void)n;
    assert_non_null(numbers);
    numbers->wrong = context;
    *machine = (struct fl_machine){.state = numbers, .apply = apply, .answer = answer};
}

static void stop(void *context, uint32_t n, void *state)
{
    (void)context;
    (void)n;
    free(state);
}

static void work(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node, uint64_t random)
{
    static const uint8_t numbers[] = {1, 2, 3, 4};
    struct fl_request *request = calloc(1, sizeof *request);
    (void)context;
    (void)life;
    (void)n;
    assert_non_null(request);
    if (fl_node_propose(node, request, &numbers[random % 4], 1) != FL_OK)
        free(request);
}

static uint64_t hash(const void *state)
{
    const struct numbers *numbers = state;
    uint64_t hash = 0;
    for (int k = 0; k < NUMBERS; k++)
        hash = hash * 0x100000001b3u + numbers->list[k];
    return hash;
}

static struct fl_sim_result live(enum wrong wrong, uint64_t seed)
{
    const struct fl_snapshots snapshots = {.take = take, .read = read_some, .release = release, .load = load};
    const struct fl_sim_machine machine = {
        .context = &wrong, .start = start, .work = work, .stop = stop, .hash = hash, .snapshots = &snapshots};
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_options_init(&options);
    options.seed = seed;
    options.machine = &machine;
    fl_sim_run(&options, &result);
    return result;
}

TEST(test_saved_and_loaded_machines_live_through_all_faults)
{
    uint64_t count = seeds_count(50, 200), loaded = 0, installed = 0;
    for (uint64_t seed = 1; seed <= count; seed++) {
        struct fl_sim_result result = live(NOTHING, seed);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", seed, result.text);
        loaded += result.marks >> FL__MARK_LOADED & 1;
        installed += result.marks >> FL__MARK_INSTALLED & 1;
    }
    assert_true(loaded > count / 4 || count < 50);
    assert_true(installed > 0 || count < 50);
}

TEST(test_what_is_wrong_with_saving_and_loading_is_found)
{
    for (enum wrong wrong = READS_LATER; wrong <= ADDS_TO_STATE; wrong++) {
        struct fl_sim_result result = {0};
        for (uint64_t seed = 1; seed <= 60 && !result.failed; seed++)
            result = live(wrong, seed);
        if (!result.failed)
            fail_msg("nothing was wrong with %d", (int)wrong);
        assert_string_equal(result.rule, "R21");
    }
}
