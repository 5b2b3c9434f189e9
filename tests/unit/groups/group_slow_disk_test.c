/* group_slow_disk_test.c - operations on a group's file run one at a time, so reads can wait for syncs. */
#include "support/group_set.h"
#include "support/test.h"

TEST(test_a_read_that_waits_for_a_slow_sync_ends_no_leadership)
{
    static const char command[40 << 10]; /* It is too large for the journal. */
    struct group_set *set = set_create(3);
    for (uint32_t n = 0; n < 3; n++) {
        set->processes[n].options.cache_size = 1;
        set->processes[n].options.journal_size = 128 << 10;
    }
    struct set_member *leader = set_leader(set_start_all(set, 1), 0);
    struct set_member *lagging = &set->processes[leader->process == set->processes].members[0];
    const fl_term term = set_status(leader).term;
    set_close(lagging);
    for (uint32_t n = 0; n < 3; n++)
        if (&set->processes[n] != lagging->process)
            fl__memory_slow_syncs(set->processes[n].io, (fl_time_us)3 * SET_SECOND);
    assert_int_equal(set_add(leader), FL_OK);
    assert_int_equal(set_propose(leader, command, sizeof command), FL_OK);
    assert_int_equal(set_open(lagging), FL_OK);
    fl__world_advance(set->world, (fl_time_us)40 * SET_SECOND);
    assert_int_equal(lagging->count, 2);
    assert_int_equal(set_status(leader).term, term);
    set_destroy(set);
}
