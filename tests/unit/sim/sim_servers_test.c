/* sim_servers_test.c - lives of whole servers and their clients: no acknowledged write is lost, no read is
 * stale, nothing is done twice, and a majority that is whole again answers everything.
 *
 * FL_TEST_CASES sets the number of seeds, FL_TEST_LONG=1 makes it many, FL_TEST_SEED runs one.
 * FL_TEST_BRIEF=1: the rare events are not waited for. */
#include <fairlead/sim.h>

#include "sim/common/marks.h"
#include "sim/workloads/durable_machine.h"
#include "sim/workloads/eviction.h"
#include "sim/workloads/pauses.h"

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

static struct fl_sim_result live(uint64_t seed)
{
    struct fl_sim_options options;
    struct fl_sim_result result;
    fl_sim_options_init(&options);
    options.seed = seed;
    options.mode = FL_SIM_SERVERS;
    fl_sim_run(&options, &result);
    return result;
}

/* The first mark of servers that is not among these; FL__MARK_COUNT: there is none. */
static uint32_t missing(uint64_t marks)
{
    uint32_t mark = FL__MARK_UNKNOWN;
    while (mark < FL__MARK_COUNT && (marks >> mark & 1))
        mark++;
    return mark;
}

static void test_servers_lose_nothing_and_answer_when_a_majority_heals(void **state)
{
    (void)state;
    const char *only = getenv("FL_TEST_SEED");
    uint64_t count = seeds_count(100, 2000), first = 1, marks = 0;
    if (only)
        first = count = strtoull(only, NULL, 10);
    for (uint64_t seed = first; seed <= count; seed++) {
        struct fl_sim_result result = live(seed);
        if (result.failed)
            fail_msg("seed %" PRIu64 ": %s", seed, result.text);
        marks |= result.marks;
    }
    assert_true(only || marks >> FL__MARK_SERVED_ALL & 1); /* Histories were judged. */
    const char *brief = getenv("FL_TEST_BRIEF"); /* Under a sanitizer: all marks are seen without it. */
    if (brief && strcmp(brief, "1") == 0)
        return;
    /* Some marks hang on the words of a server's log. Three are reached by ledgers alone, the rarest
     * by one of these lives in forty. */
    for (uint64_t seed = count + 1; !only && missing(marks) < FL__MARK_COUNT && seed <= 1000; seed++)
        if (missing(marks) < FL__MARK_RESUMED || missing(marks) > FL__MARK_HELD ||
            seed % FL__DURABLE_MACHINE_EVERY == 0)
            marks |= live(seed).marks;
    if (!only && missing(marks) < FL__MARK_COUNT)
        fail_msg("never: %s", fl_sim_mark_name(missing(marks)));
}

static void count_told(void *context, const struct fl_sim_event *event)
{
    uint32_t *counts = context;
    counts[0] += strcmp(event->text, FL__TOLD_PAUSES) == 0;
    counts[1] += strcmp(event->text, FL__TOLD_ROLLBACK) == 0;
    counts[2] += strcmp(event->text, FL__TOLD_EVICTION) == 0;
}

static void test_some_runs_have_pauses_rollbacks_and_evictions(void **state)
{
    (void)state;
    uint32_t counts[3] = {0};
    for (uint64_t seed = 1; seed <= 100 && (counts[0] == 0 || counts[1] == 0 || counts[2] == 0); seed++) {
        struct fl_sim_options options;
        struct fl_sim_result result;
        fl_sim_options_init(&options);
        options.seed = seed;
        options.mode = FL_SIM_SERVERS;
        options.tell = count_told;
        options.tell_context = counts;
        fl_sim_run(&options, &result);
    }
    assert_true(counts[0] > 0 && counts[1] > 0 && counts[2] > 0);
}

static void test_a_servers_life_follows_from_its_seed(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 4; seed++)
        assert_int_equal(live(seed).trace_hash, live(seed).trace_hash);
    assert_true(live(1).trace_hash != live(2).trace_hash);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_servers_lose_nothing_and_answer_when_a_majority_heals),
        cmocka_unit_test(test_some_runs_have_pauses_rollbacks_and_evictions),
        cmocka_unit_test(test_a_servers_life_follows_from_its_seed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
