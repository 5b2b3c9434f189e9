/* sim_machine_test.c - state machines of users in the simulator: a good one lives, and what is wrong with the
 * others is found.
 *
 * FL_TEST_CASES sets the number of seeds, FL_TEST_LONG=1 makes it many. */
#include <fairlead/sim.h>

#include "sim/common/marks.h"

#include <inttypes.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

// cmocka wants the four headers above before its own.
#include <cmocka.h>

#include "support/seeds.h"

/* Sums up numbers; one of these things may be wrong with it. */
enum wrong {
    NOTHING,
    USES_ITS_NODE, /* The sum depends on where it is. */
    REMEMBERS,     /* The sum depends on whether the process is its node's first one. */
    FORGETS,       /* Of a hundred entries it leaves out one, everywhere. */
    LISTENS,       /* What nobody here asked for is not applied. */
};

struct sum {
    struct world *world;
    uint32_t node;
    uint64_t value;
    size_t loaded; /* Its bytes that a snapshot has brought. */
    bool is_reborn;
};

/* A number to add, or a read; of a node's process. */
struct wish {
    struct fl_request request;
    struct sum *sum;
    uint64_t number;
    bool is_read;
    uint64_t known; /* A read: what was acknowledged before. */
};

struct world {
    enum wrong wrong;
    struct fl_sim_life *life;
    uint64_t asked, acknowledged; /* Sums of what was asked for, and of what was done for sure. */
    uint64_t answers, reads;
    struct sum *sums[16];
    bool was_there[16];
};

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    struct sum *sum = state;
    struct wish *wish = request ? request->owner : NULL;
    enum wrong wrong = sum->world->wrong;
    uint64_t number = 0;
    bool is_lost = (wrong == FORGETS && entry->index % 100 == 50) || (wrong == LISTENS && !request);
    if (entry->data && !is_lost)
        memcpy(&number, entry->data, sizeof number);
    sum->value += number;
    if (entry->index == 20)
        sum->value += wrong == USES_ITS_NODE ? sum->node : wrong == REMEMBERS ? sum->is_reborn : 0;
    if (!wish)
        return;
    sum->world->acknowledged += wish->number;
    sum->world->answers++;
    free(wish);
}

static void answer(void *state, struct fl_request *request, int outcome)
{
    struct sum *sum = state;
    struct wish *wish = request->owner;
    struct world *world = sum->world;
    if (outcome == FL_EUNAVAILABLE && !wish->is_read)
        world->asked -= wish->number; /* It is not in any log, and never will be. */
    if (outcome == FL_OK && (sum->value < wish->known || sum->value > world->asked))
        fl_sim_fail(world->life, "read", "read: the sum is impossible");
    world->reads += outcome == FL_OK;
    world->answers++;
    free(wish);
}

static void begin(void *context, struct fl_sim_life *life)
{
    struct world *world = context;
    *world = (struct world){.wrong = world->wrong, .life = life};
}

static void start(void *context, struct fl_sim_life *life, uint32_t n, struct fl_machine *machine)
{
    struct world *world = context;
    struct sum *sum = calloc(1, sizeof *sum);
    (void)life;
    *sum = (struct sum){.world = world, .node = n, .is_reborn = world->was_there[n]};
    world->sums[n] = sum;
    world->was_there[n] = true;
    *machine = (struct fl_machine){.state = sum, .apply = apply, .answer = answer};
}

static void stop(void *context, uint32_t n, void *state)
{
    struct world *world = context;
    world->sums[n] = NULL;
    free(state);
}

static void work(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node, uint64_t random)
{
    struct world *world = context;
    struct wish *wish = calloc(1, sizeof *wish);
    (void)life;
    *wish = (struct wish){.sum = world->sums[n], .number = random % 1000, .known = world->acknowledged};
    wish->request.owner = wish;
    wish->is_read = random >> 32 & 1;
    wish->number = wish->is_read ? 0 : wish->number;
    int error = wish->is_read ? fl_node_read(node, &wish->request)
                              : fl_node_propose(node, &wish->request, &wish->number, sizeof wish->number);
    if (error == FL_OK)
        world->asked += wish->number;
    else
        free(wish);
}

static uint64_t hash(const void *state)
{
    const struct sum *sum = state;
    return sum->value;
}

static void judge(void *context, struct fl_sim_life *life, uint32_t n, const void *state)
{
    const struct sum *sum = state;
    const struct world *world = context;
    (void)n;
    if (sum->value < world->acknowledged || sum->value > world->asked)
        fl_sim_fail(life, "sum", "sum: the sum is impossible");
}

/* The sum as a snapshot. */
static void *take(void *state)
{
    const struct sum *sum = state;
    uint64_t *picture = malloc(2 * sizeof *picture);
    picture[0] = sum->value;
    picture[1] = 0; /* Its bytes that were read. */
    return picture;
}

static int64_t read_picture(void *state, void *picture, void *out, size_t size)
{
    uint64_t *values = picture;
    (void)state;
    size_t left = sizeof *values - (size_t)values[1];
    size_t count = left < size ? left : size;
    memcpy(out, (const uint8_t *)values + values[1], count);
    values[1] += count;
    return (int64_t)count;
}

static void release(void *state, void *picture)
{
    (void)state;
    free(picture);
}

static int load(void *state, const void *data, size_t size)
{
    struct sum *sum = state;
    if (!data)
        sum->value = sum->loaded = 0;
    else if (size > sizeof sum->value - sum->loaded)
        return FL_EDAMAGED;
    else if (size > 0)
        memcpy((uint8_t *)&sum->value + sum->loaded, data, size);
    sum->loaded += size;
    return FL_OK;
}

static const struct fl_snapshots snapshots = {
    .take = take, .read = read_picture, .release = release, .load = load};

/* A machine that nobody looks into: its nodes compare their snapshots, and that is all. */
static struct fl_sim_result live_unseen(struct world *world, uint64_t seed)
{
    const struct fl_sim_machine machine = {.context = world,
                                           .begin = begin,
                                           .start = start,
                                           .work = work,
                                           .stop = stop,
                                           .snapshots = &snapshots};
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_options_init(&options);
    options.seed = seed;
    options.machine = &machine;
    fl_sim_run(&options, &result);
    return result;
}

static struct fl_sim_result live(struct world *world, uint64_t seed)
{
    const struct fl_sim_machine machine = {.context = world,
                                           .begin = begin,
                                           .start = start,
                                           .work = work,
                                           .stop = stop,
                                           .hash = hash,
                                           .judge = judge};
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_options_init(&options);
    options.seed = seed;
    options.machine = &machine;
    fl_sim_run(&options, &result);
    return result;
}

static void test_a_good_machine_lives_through_all_faults(void **state)
{
    uint64_t count = seeds_count(100, 200), answers = 0, reads = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= count; seed++) {
        struct world world = {.wrong = NOTHING};
        struct fl_sim_result result = live(&world, seed);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", seed, result.text);
        assert_true(result.checks > 0);
        answers += world.answers;
        reads += world.reads;
    }
    assert_true(answers > 100 * count && reads > 10 * count);
}

static void test_a_machines_life_follows_from_its_seed(void **state)
{
    struct world world = {.wrong = NOTHING};
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++)
        assert_int_equal(live(&world, seed).trace_hash, live(&world, seed).trace_hash);
    assert_true(live(&world, 1).trace_hash != live(&world, 2).trace_hash);
}

/* Among the first seeds one must say so, by this rule and no other. */
static void assert_found(enum wrong wrong, const char *rule)
{
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct world world = {.wrong = wrong};
        struct fl_sim_result result = live(&world, seed);
        if (!result.failed)
            continue;
        assert_string_equal(result.rule, rule);
        return;
    }
    fail_msg("nothing was wrong");
}

static void test_a_machine_that_depends_on_its_node_is_found(void **state)
{
    (void)state;
    assert_found(USES_ITS_NODE, "R21");
    assert_found(LISTENS, "R21");
}

static void test_nodes_find_by_themselves_that_they_save_different_states(void **state)
{
    uint64_t count = seeds_count(40, 80), compared = 0, found = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= count; seed++) {
        struct world good = {.wrong = NOTHING}, bad = {.wrong = USES_ITS_NODE};
        struct fl_sim_result result = live_unseen(&good, seed);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", seed, result.text);
        compared += result.marks >> FL__MARK_COMPARED & 1;
        result = live_unseen(&bad, seed);
        found += result.failed && strstr(result.text, "have saved different states") != NULL;
    }
    assert_true(compared > count / 4);
    assert_true(found > count / 8); /* In most, a reader of the sum is first. */
}

static void test_a_machine_that_depends_on_its_process_is_found(void **state)
{
    (void)state;
    assert_found(REMEMBERS, "R21");
}

/* All nodes agree on it: the judge of the machine's own sees it, or a reader. */
static void test_what_only_the_user_can_know_is_for_the_user_to_say(void **state)
{
    (void)state;
    struct world world = {.wrong = FORGETS};
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct fl_sim_result result = live(&world, seed);
        if (!result.failed)
            continue;
        assert_true(strcmp(result.rule, "sum") == 0 || strcmp(result.rule, "read") == 0);
        return;
    }
    fail_msg("nothing was wrong");
}

static uint32_t count_strikes(const struct fl_sim_options *options)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < FL_SIM_STRIKES_MAX; k++)
        count += options->strikes.bits[k / 64] >> k % 64 & 1;
    assert_true(options->strikes.is_chosen);
    return count;
}

/* Shrinking lives the life many times, each from its beginning. */
static void test_a_failure_is_shrunk_to_the_faults_it_needs(void **state)
{
    (void)state;
    struct world world = {.wrong = USES_ITS_NODE};
    const struct fl_sim_machine machine = {
        .context = &world, .begin = begin, .start = start, .work = work, .stop = stop, .hash = hash};
    struct fl_sim_options options;
    struct fl_sim_result result;
    char *script;
    fl_sim_options_init(&options);
    options.machine = &machine;
    assert_true(fl_sim_shrink(&options, &script, &result));
    assert_null(script);
    assert_string_equal(result.rule, "R21");
    assert_int_equal(options.without, (1u << FL_SIM_FAULTS) - 1); /* It needs none. */
    assert_int_equal(count_strikes(&options), 0);
    assert_true(options.events_max < 2000);
}

/* A process must end; what is left must say so by itself. */
static void test_a_failure_is_shrunk_to_the_moments_it_needs(void **state)
{
    (void)state;
    struct world world = {.wrong = REMEMBERS};
    const struct fl_sim_machine machine = {
        .context = &world, .begin = begin, .start = start, .work = work, .stop = stop, .hash = hash};
    struct fl_sim_options options;
    struct fl_sim_result result;
    char *script;
    fl_sim_options_init(&options);
    options.machine = &machine;
    options.seed = 2; /* The first one's failure needs a chain of them. */
    while (options.seed <= 20 && !fl_sim_shrink(&options, &script, &result)) {
        uint64_t seed = options.seed + 1;
        fl_sim_options_init(&options);
        options.machine = &machine;
        options.seed = seed;
    }
    assert_string_equal(result.rule, "R21");
    assert_in_range(count_strikes(&options), 1, 4);
    fl_sim_run(&options, &result);
    assert_string_equal(result.rule, "R21");
    options.strikes = (struct fl_sim_strikes){.is_chosen = true};
    fl_sim_run(&options, &result);
    assert_false(result.failed);
}

/* ------------------------------------------------------------------- a machine that leaves nearly all out */

/* Nobody hears what became of these, so they stay where they are. */
struct mute {
    struct fl_request requests[4096];
    uint32_t request_count, entries;
};

static void count_entry(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    struct mute *mute = state;
    (void)request;
    mute->entries += entry->data != NULL;
}

/* Nothing at all. */
static void ignore_entry(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    (void)state;
    (void)entry;
    (void)request;
}

static void start_unheard(void *context, struct fl_sim_life *life, uint32_t n, struct fl_machine *machine)
{
    (void)context;
    (void)life;
    (void)n;
    *machine = (struct fl_machine){.apply = ignore_entry};
}

static void start_mute(void *context, struct fl_sim_life *life, uint32_t n, struct fl_machine *machine)
{
    (void)life;
    (void)n;
    *machine = (struct fl_machine){.state = context, .apply = count_entry};
}

static void ask_mute(void *context, struct fl_sim_life *life, uint32_t n, struct fl_node *node,
                     uint64_t random)
{
    struct mute *mute = context;
    struct fl_node_status status;
    (void)life;
    (void)n;
    fl_node_status(node, &status);
    assert_true(status.pending < 200); /* Or peace would be too short for all the answers. */
    if (mute->request_count == 4096)
        return;
    struct fl_request *request = &mute->requests[mute->request_count++];
    (void)!(random % 2 ? fl_node_read(node, request) : fl_node_propose(node, request, "x", 1));
}

static struct fl_sim_result live_with(const struct fl_sim_machine *machine, uint64_t seed)
{
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_options_init(&options);
    options.seed = seed;
    options.machine = machine;
    fl_sim_run(&options, &result);
    return result;
}

static void test_nobody_need_listen(void **state)
{
    struct mute *mute = calloc(1, sizeof *mute);
    const struct fl_sim_machine silent = {.context = mute, .start = start_mute};
    const struct fl_sim_machine asked = {.context = mute, .start = start_mute, .work = ask_mute};
    (void)state;
    for (uint64_t seed = 1; seed <= 10; seed++) {
        assert_false(live_with(&silent, seed).failed);
        assert_int_equal(mute->entries, 0);
        assert_false(live_with(&asked, seed).failed);
        assert_true(mute->entries > 0);
        memset(mute, 0, sizeof *mute);
    }
    free(mute);
}

static void start_nothing(void *context, struct fl_sim_life *life, uint32_t n, struct fl_machine *machine)
{
    (void)context;
    (void)life;
    (void)n;
    (void)machine;
}

static void test_what_is_required_is_asked_for_by_name(void **state)
{
    const struct fl_sim_machine no_start = {.work = ask_mute}, no_apply = {.start = start_nothing};
    struct fl_sim_result result = live_with(&no_start, 1);
    (void)state;
    assert_true(result.failed);
    assert_string_equal(result.rule, "machine");
    assert_non_null(strstr(result.text, "start()"));
    result = live_with(&no_apply, 1);
    assert_true(result.failed);
    assert_string_equal(result.rule, "machine");
    assert_non_null(strstr(result.text, "apply"));
}

/* ---------------------------------------------------------------------------------- the world and engines */

/* A process with a timer that is always set; it is freed with the process. */
struct ticking {
    struct clocks *clocks;
    uint32_t number;
    struct fl_node *node; /* Once there is news of it. */
    struct fl_io_op timer;
    uint32_t ticks;
};

struct clocks {
    struct fl_sim_life *life;
    fl_time_us last;
    uint32_t ticks, processes, fast, slow;
};

static void set_timer(struct ticking *ticking)
{
    struct fl_io *io = fl_sim_io(ticking->clocks->life, ticking->number);
    assert_non_null(io);
    io->vtable->timer(io, &ticking->timer, io->vtable->now(io) + 10000);
}

static void meet_node(void *state, struct fl_node *node)
{
    struct ticking *ticking = state;
    ticking->node = node;
}

/* Whoever is called may call the node. */
static void on_tick(struct fl_io_op *op)
{
    struct ticking *ticking = op->owner;
    fl_time_us now = fl_sim_now(ticking->clocks->life);
    assert_true(now >= ticking->clocks->last);
    ticking->clocks->last = now;
    ticking->clocks->ticks++;
    if (ticking->node)
        assert_true(fl_node_has_room(ticking->node, 1));
    ticking->ticks++;
    set_timer(ticking);
}

static void begin_clocks(void *context, struct fl_sim_life *life)
{
    struct clocks *clocks = context;
    *clocks = (struct clocks){.life = life};
}

static void start_ticking(void *context, struct fl_sim_life *life, uint32_t n, struct fl_machine *machine)
{
    struct clocks *clocks = context;
    struct ticking *ticking = calloc(1, sizeof *ticking);
    (void)life;
    *ticking = (struct ticking){.clocks = clocks, .number = n, .timer = {.done = on_tick}};
    ticking->timer.owner = ticking;
    set_timer(ticking);
    *machine = (struct fl_machine){.state = ticking, .apply = ignore_entry, .notice = meet_node};
    clocks->processes++;
}

static void stop_ticking(void *context, uint32_t n, void *state)
{
    struct clocks *clocks = context;
    assert_null(fl_sim_io(clocks->life, n));
    memset(state, 0xee, sizeof(struct ticking)); /* Whoever still came back would notice. */
    free(state);
}

/* How a clock that began at this time with the world's runs against it. */
static void judge_clock(void *context, struct fl_sim_life *life, uint32_t n, const void *state)
{
    struct clocks *clocks = context;
    struct fl_io *io = fl_sim_io(life, n);
    fl_time_us own = io->vtable->now(io), true_time = fl_sim_now(life);
    assert_true(((const struct ticking *)state)->ticks > 0);
    assert_null(fl_sim_io(life, 16));
    clocks->fast += own > true_time;
    clocks->slow += own < true_time;
}

static void test_processes_have_timers_and_clocks_of_their_own(void **state)
{
    struct clocks clocks;
    const struct fl_sim_machine machine = {.context = &clocks,
                                           .begin = begin_clocks,
                                           .start = start_ticking,
                                           .stop = stop_ticking,
                                           .judge = judge_clock};
    uint32_t processes = 0, fast = 0, slow = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 40; seed++) {
        struct fl_sim_result result = live_with(&machine, seed);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", seed, result.text);
        assert_true(clocks.ticks > 100);
        processes += clocks.processes;
        fast += clocks.fast;
        slow += clocks.slow;
    }
    assert_true(processes > 200 && fast > 10 && slow > 10);
}

/* ------------------------------------------------------------------------------------ judged by the story */

struct critic {
    struct fl_sim_life *life;
    uint32_t crashes;
};

static void begin_critic(void *context, struct fl_sim_life *life)
{
    struct critic *critic = context;
    *critic = (struct critic){.life = life};
}

static void dislike_crashes(void *context, const struct fl_sim_event *event)
{
    struct critic *critic = context;
    if (strcmp(event->type, "crashed") == 0 && ++critic->crashes == 2)
        fl_sim_fail(critic->life, "crashes", "crashes: two are too many");
}

/* What shrinking leaves still has the failure, which only the callback sees. */
static void test_shrinking_keeps_who_listens(void **state)
{
    struct critic critic;
    const struct fl_sim_machine machine = {.context = &critic, .begin = begin_critic, .start = start_unheard};
    struct fl_sim_options options;
    struct fl_sim_result result;
    char *script;
    bool has_failed = false;
    (void)state;
    for (uint64_t seed = 1; seed <= 20 && !has_failed; seed++) {
        fl_sim_options_init(&options);
        options.seed = seed;
        options.machine = &machine;
        options.tell = dislike_crashes;
        options.tell_context = &critic;
        has_failed = fl_sim_shrink(&options, &script, &result);
    }
    assert_true(has_failed);
    assert_string_equal(result.rule, "crashes");
    assert_true(count_strikes(&options) > 0);
    fl_sim_run(&options, &result);
    assert_string_equal(result.rule, "crashes");
    for (uint32_t k = 0; k < FL_SIM_STRIKES_MAX; k++) { /* Each that is left is needed. */
        struct fl_sim_options fewer = options;
        if ((options.strikes.bits[k / 64] >> k % 64 & 1) == 0)
            continue;
        fewer.strikes.bits[k / 64] &= ~((uint64_t)1 << k % 64);
        fl_sim_run(&fewer, &result);
        assert_false(result.failed);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_good_machine_lives_through_all_faults),
        cmocka_unit_test(test_a_machines_life_follows_from_its_seed),
        cmocka_unit_test(test_a_machine_that_depends_on_its_node_is_found),
        cmocka_unit_test(test_nodes_find_by_themselves_that_they_save_different_states),
        cmocka_unit_test(test_a_machine_that_depends_on_its_process_is_found),
        cmocka_unit_test(test_what_only_the_user_can_know_is_for_the_user_to_say),
        cmocka_unit_test(test_a_failure_is_shrunk_to_the_faults_it_needs),
        cmocka_unit_test(test_a_failure_is_shrunk_to_the_moments_it_needs),
        cmocka_unit_test(test_nobody_need_listen),
        cmocka_unit_test(test_what_is_required_is_asked_for_by_name),
        cmocka_unit_test(test_processes_have_timers_and_clocks_of_their_own),
        cmocka_unit_test(test_shrinking_keeps_who_listens),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
