/* restarts_test.c - a node counts the restarts of the other members. */
#include "admin/state/restarts.h"

#include "support/test.h"

static uint32_t see(struct fl__restarts *restarts, fl_time_us seconds, fl_id id, uint64_t pass, bool is_up)
{
    const struct fl_node_status status = {.peer_count = 1,
                                          .peers = {{.member.id = id, .pass = pass, .up = is_up}}};
    fl__restarts_update(restarts, &status, seconds * 1000000);
    return restarts->members[0].count;
}

TEST(test_a_lost_connection_is_no_restart)
{
    struct fl__restarts restarts = {0};
    assert_int_equal(see(&restarts, 1, 7, 100, true), 0);
    assert_int_equal(see(&restarts, 2, 7, 0, false), 0);
    assert_int_equal(see(&restarts, 3, 7, 100, true), 0);
}

TEST(test_restarts_count_across_long_pauses_until_a_process_runs_for_a_minute)
{
    struct fl__restarts restarts = {0};
    assert_int_equal(see(&restarts, 1, 7, 100, true), 0);
    assert_int_equal(see(&restarts, 2, 7, 101, true), 1);
    assert_int_equal(see(&restarts, 302, 7, 101, false), 1);
    assert_int_equal(see(&restarts, 303, 7, 102, true), 2);
    assert_int_equal(see(&restarts, 362, 7, 102, true), 2);
    assert_int_equal(see(&restarts, 363, 7, 102, true), 0);
}

TEST(test_a_member_that_is_replaced_or_stays_down_is_not_restarting)
{
    struct fl__restarts restarts = {0};
    assert_int_equal(see(&restarts, 1, 7, 100, true), 0);
    assert_int_equal(see(&restarts, 2, 7, 101, true), 1);
    assert_int_equal(see(&restarts, 3, 8, 102, true), 0);
    assert_int_equal(see(&restarts, 4, 8, 103, true), 1);
    assert_int_equal(see(&restarts, 604, 8, 103, false), 0);
}
