/* reclaim_test.c - a sweep returns free pages and changes no live byte; sweeps happen when they are
 * worthwhile. */
#include "io/process.h"
#include "server/monitor/reclaim.h"
#include "support/skips.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define MIB ((uint64_t)1 << 20)
#define SECOND ((uint64_t)1000000)

enum { BLOCK_COUNT = 40000, BLOCK_SIZE = 1000 };

/* Allocates 40 MB, and frees all but every 64th block and the last one. */
static char **make_holes(void)
{
    char **blocks = calloc(BLOCK_COUNT, sizeof *blocks);
    for (size_t k = 0; k < BLOCK_COUNT; k++)
        blocks[k] = memset(malloc(BLOCK_SIZE), 0x5a, BLOCK_SIZE);
    for (size_t k = 0; k < BLOCK_COUNT - 1; k++) {
        if (k % 64 != 0) {
            free(blocks[k]);
            blocks[k] = NULL;
        }
    }
    return blocks;
}

static void free_all(char **blocks)
{
    for (size_t k = 0; k < BLOCK_COUNT; k++)
        free(blocks[k]);
    free((void *)blocks);
}

static void test_a_sweep_returns_the_pages_between_live_blocks_in_small_steps(void **state)
{
    (void)state;
    struct fl__sweep sweep = {0};
    if (sysconf(_SC_PAGESIZE) != 4096) /* Larger pages are as large as the holes. */
        SKIP_BECAUSE("the machine's pages do not have 4 KiB");
    char **blocks = make_holes();
    const uint64_t before = fl__process_resident();
    uint64_t latest = before;
    fl__sweep_begin(&sweep);
    while (fl__sweep_step(&sweep)) {
        uint64_t resident = fl__process_resident();
        assert_true(resident + 8 * MIB > latest);
        latest = resident;
    }
    assert_null(sweep.held);
    assert_true(fl__process_resident() + 25 * MIB < before);
    free_all(blocks);
}

static void test_blocks_keep_their_bytes_while_sweeps_run_and_are_canceled(void **state)
{
    enum { SLOTS = 1000 };
    struct {
        unsigned char *data;
        size_t size;
    } slots[SLOTS] = {0};
    struct fl__sweep sweep = {0};
    unsigned seed = 73;
    (void)state;
    for (unsigned step = 0; step < 30000; step++) {
        const unsigned k = (unsigned)rand_r(&seed) % SLOTS;
        if (slots[k].data != NULL) {
            assert_int_equal(slots[k].data[0], k % 255 + 1);
            assert_int_equal(memcmp(slots[k].data, slots[k].data + 1, slots[k].size - 1), 0);
            free(slots[k].data);
            slots[k].data = NULL;
        } else {
            slots[k].size = 1 + (size_t)rand_r(&seed) % (k % 2 ? 40000 : 300);
            slots[k].data = memset(malloc(slots[k].size), (int)(k % 255 + 1), slots[k].size);
        }
        if (step % 7001 == 0)
            fl__sweep_cancel(&sweep);
        if (!fl__sweep_step(&sweep))
            fl__sweep_begin(&sweep);
    }
    fl__sweep_cancel(&sweep);
    assert_null(sweep.held);
    for (unsigned k = 0; k < SLOTS; k++)
        free(slots[k].data);
}

/* Looks once a second for `seconds`; each sweep takes `work_us` and finds nothing. */
static unsigned count_sweeps(struct fl__reclaim *reclaim, struct fl__memory_look *look, unsigned seconds,
                             uint64_t work_us)
{
    unsigned count = 0;
    for (unsigned k = 0; k < seconds; k++, look->now_us += SECOND) {
        if (!fl__reclaim_is_due(reclaim, look))
            continue;
        count++;
        reclaim->is_requested = false;
        reclaim->resident_before = look->resident;
        reclaim->work_us = work_us;
        fl__reclaim_note_end(reclaim, look);
    }
    return count;
}

static void test_a_small_excess_is_swept_only_on_request(void **state)
{
    (void)state;
    struct fl__reclaim reclaim = {0};
    struct fl__memory_look look = {.used = 1000 * MIB, .resident = 1100 * MIB};
    assert_int_equal(count_sweeps(&reclaim, &look, 1000, 0), 0);
    reclaim.is_requested = true;
    assert_int_equal(count_sweeps(&reclaim, &look, 1000, 0), 1);
}

static void test_sweeps_that_find_nothing_become_rare_until_more_is_freed(void **state)
{
    (void)state;
    struct fl__reclaim reclaim = {0};
    struct fl__memory_look look = {.used = 500 * MIB, .resident = 1000 * MIB};
    assert_int_equal(count_sweeps(&reclaim, &look, 63, 0), 6);
    assert_int_equal(count_sweeps(&reclaim, &look, 640, 0), 10);
    assert_int_equal(count_sweeps(&reclaim, &look, 1000, 2 * SECOND), 5);
    look.used = 300 * MIB;
    assert_int_equal(count_sweeps(&reclaim, &look, 1, 0), 1);
}

static void test_the_deletion_of_a_few_scattered_keys_begins_a_sweep(void **state)
{
    (void)state;
    struct fl__reclaim reclaim = {0};
    struct fl__memory_look look = {.used = 16 * MIB, .resident = 170 * MIB};
    assert_int_equal(count_sweeps(&reclaim, &look, 10, SECOND), 1);
    look.used = 10 * MIB;
    assert_int_equal(count_sweeps(&reclaim, &look, 10, SECOND), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_sweep_returns_the_pages_between_live_blocks_in_small_steps),
        cmocka_unit_test(test_blocks_keep_their_bytes_while_sweeps_run_and_are_canceled),
        cmocka_unit_test(test_a_small_excess_is_swept_only_on_request),
        cmocka_unit_test(test_sweeps_that_find_nothing_become_rare_until_more_is_freed),
        cmocka_unit_test(test_the_deletion_of_a_few_scattered_keys_begins_a_sweep),
    };
#ifdef FL_TEST_SANITIZED /* A sanitizer has an allocator of its own, which a sweep does not reach. */
    cmocka_set_skip_filter("test_a_sweep_returns_the_pages_between_live_blocks_in_small_steps");
#endif
    return cmocka_run_group_tests(tests, NULL, NULL);
}
