/* wal_cut_test.c - a log that is cut behind snapshots, or replaced by one: whenever power fails, it is the
 * log as it was, and begins within the older of two snapshots. */
#include <stdio.h>
#include <stdlib.h>

#include "support/seeds.h"
#include "support/test.h"
#include "support/wal_life.h"

static const enum fl__survival survivals[] = {FL__SURVIVES_NONE, FL__SURVIVES_ALL, FL__SURVIVES_PREFIX,
                                              FL__SURVIVES_SOME};

static struct life *create_life(void)
{
    struct life *life = calloc(1, sizeof *life);
    assert_non_null(life);
    life->term = 1;
    return life;
}

static struct fl__disk *lose_power(struct fl__disk *disk, uint64_t choice)
{
    struct fl__disk *found = fl__disk_after_power_loss(disk, survivals[choice % 4], choice / 4);
    fl__disk_destroy(disk);
    return found;
}

/* Power fails in each call in turn, and then in one of the recovery. */
TEST(test_a_log_with_snapshots_survives_a_crash_between_any_two_calls)
{
    struct life *life = malloc(sizeof *life);
    uint64_t snapshots = 0, installs = 0, compacted = 0;
    assert_non_null(life);
    for (uint64_t seed = 1; seed <= seeds_count(300, 1500) / 50; seed++) {
        bool is_crashed = true;
        for (uint64_t call = 1; is_crashed; call++) {
            struct fl__disk *disk = fl__disk_create();
            char what[64];
            snprintf(what, sizeof what, "seed %d, call %d", (int)seed, (int)call);
            *life = (struct life){.term = 1};
            assert_true(life_begin(life, disk, seed, 0));
            fl__memory_crash_at(life->machine.io, fl__memory_calls(life->machine.io) + call);
            life_go_on(life, 150);
            is_crashed = fl__memory_is_crashed(life->machine.io);
            life_end(life);
            disk = lose_power(disk, call * 31 + seed);
            (void)life_begin(life, disk, seed + call, 1 + call % 40);
            halt(&life->machine);
            disk = lose_power(disk, call * 17 + seed);
            assert_true(life_begin(life, disk, seed + call, 0));
            snapshots += life->snapshots;
            installs += life->installs;
            compacted += life->machine.found.compacted > 0;
            life_check(life, what);
            life_end(life);
            fl__disk_destroy(disk);
        }
    }
    print_message("%d snapshots, %d installed, %d logs begin later\n", (int)snapshots, (int)installs,
                  (int)compacted);
    assert_true(snapshots > 100 && installs > 100 && compacted > 100);
    free(life);
}

/* Processes that end in any way, one after another. */
TEST(test_a_log_with_snapshots_survives_many_lives)
{
    for (uint64_t seed = 1; seed <= seeds_count(300, 1500); seed++) {
        struct life *life = create_life();
        struct fl__disk *disk = fl__disk_create();
        uint64_t random = seed;
        for (int n = 0; n < 8; n++) {
            char what[64];
            snprintf(what, sizeof what, "seed %d, life %d", (int)seed, n);
            if (life_begin(life, disk, fl__memory_random(&random),
                           fl__memory_random(&random) % 3 ? 0 : fl__memory_draw(&random, 1, 60))) {
                life_check(life, what);
                fl__memory_crash_at(life->machine.io,
                                    fl__memory_calls(life->machine.io) + fl__memory_draw(&random, 1, 200));
                life_go_on(life, LIFE_STEPS);
            }
            life_end(life);
            if (fl__memory_random(&random) % 4)
                disk = lose_power(disk, fl__memory_random(&random) % 400);
        }
        fl__disk_destroy(disk);
        free(life);
    }
}
