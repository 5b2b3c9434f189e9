/* sim_orders_test.c - random runs make each order of sim/cores/orders.h, and scenario files repeat them. */
#include "sim/cores/cores.h"
#include "sim/cores/script.h"

#include <stdio.h>
#include <stdlib.h>

#include "support/test.h"

enum { SEEDS = 400, ACTS = 600 };

static void run(struct fl__cores *cores, struct fl__acts *acts, uint64_t seed, uint32_t without)
{
    struct fl_sim_options options;
    struct fl__core_plan plan;
    fl_sim_options_init(&options);
    options.seed = seed;
    options.without = without;
    fl__plan_draw_for(&plan, &options);
    plan.strikes = NULL;
    fl__cores_open(cores, &plan, acts, NULL, NULL);
    while (acts->count < ACTS && fl__cores_step(cores, UINT64_MAX))
        continue;
    assert_int_equal(cores->world->judge.trip_count, 0);
}

struct seen {
    uint32_t acts, calls; /* A bit for each kind that reached a node which had deferred its work. */
};

static struct seen see_bursts(uint32_t without)
{
    struct seen seen = {0};
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct fl__cores cores;
        struct fl__acts acts = {0};
        struct fl__stage stage;
        run(&cores, &acts, seed, without);
        fl__stage_open(&stage, &cores.plan, NULL, NULL);
        for (const struct fl__act *act = acts.list; act < acts.list + acts.count; act++) {
            const uint32_t n = act->kind == FL__ACT_DELIVER ? act->peer : act->node;
            const bool is_in_burst = stage.world->nodes[n].defers_work;
            if (!fl__stage_act(&stage, act) || !is_in_burst)
                continue;
            seen.acts |= 1u << act->kind;
            seen.calls |= act->kind == FL__ACT_CALL ? 1u << act->b : 0;
        }
        fl__stage_close(&stage);
        fl__cores_close(&cores);
        fl__acts_release(&acts);
    }
    return seen;
}

TEST(test_bursts_have_inputs_of_each_kind)
{
    static const enum fl__act_kind inputs[] = {
        FL__ACT_TICK,    FL__ACT_DELIVER, FL__ACT_SYNC,   FL__ACT_LOAD,     FL__ACT_CRASH,
        FL__ACT_PEER,    FL__ACT_WRITE,   FL__ACT_READ,   FL__ACT_CAMPAIGN, FL__ACT_TRANSFER,
        FL__ACT_COMPACT, FL__ACT_INSTALL, FL__ACT_CHANGE, FL__ACT_ALLOW,    FL__ACT_HURRY};
    const struct seen seen = see_bursts(0);
    for (size_t k = 0; k < sizeof inputs / sizeof *inputs; k++)
        if (!(seen.acts >> inputs[k] & 1))
            fail_msg("no burst has an act of kind %d", (int)inputs[k]);
    assert_int_equal(seen.calls | 1u << FL_CALL_DEFER, (1u << FL_CALLS) - 1);
}

TEST(test_bursts_can_be_left_out)
{
    assert_int_equal(see_bursts(1u << FL_SIM_BURST).acts, 0);
}

TEST(test_the_scenario_file_of_a_run_ends_in_the_same_state)
{
    const struct fl_scenario_settings settings = {.allocator = fl__stage_allocator()};
    for (uint64_t seed = 1; seed <= 10; seed++) {
        struct fl__cores cores;
        struct fl__acts acts = {0};
        struct fl_player *player;
        char *text;
        size_t size;
        run(&cores, &acts, seed, 0);
        FILE *file = open_memstream(&text, &size);
        assert_non_null(file);
        fl__acts_write(&acts, &cores.plan, file);
        assert_int_equal(fclose(file), 0);
        assert_int_equal(fl_player_create(&player, &settings, 0), FL_OK);
        assert_int_equal(fl_player_play(player, text, size), FL_OK);
        const struct fl_world *played = fl_player_world(player);
        assert_int_equal(played->sent_messages, cores.world->sent_messages);
        assert_int_equal(played->judge.committed, cores.world->judge.committed);
        fl_player_destroy(player);
        free(text);
        fl__cores_close(&cores);
        fl__acts_release(&acts);
    }
}
