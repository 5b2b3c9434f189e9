/* core_transfer_test.c - a leader hands over to another voter; scenarios/transfer.txt plays it whole. */
#include "support/single.h"
#include "support/test.h"
#include "support/votes.h"

#include <string.h>

#define TIMEOUT 1000000u

/* Replica 1 leads term 5 of 1 to 3, and 2 holds its log. */
static void lead(struct single *single)
{
    single_init(single, 3, 4, NULL, 0, 0);
    single_win(single, NULL);
    struct fl_message reply = {.type = FL_MSG_APPEND_REPLY,
                               .from = 2,
                               .to = 1,
                               .term = 5,
                               .boot = 2,
                               .last = 1,
                               .held = 1,
                               .number = single_sent(single, FL_MSG_APPEND, 2, 0)->number};
    assert_int_equal(single_receive(single, &reply), FL_OK);
    single_clear(single);
}

static int transfer(struct single *single, fl_id to)
{
    int result = fl_raft_transfer(single->raft, single->now, to);
    single_take(single);
    return result;
}

TEST(test_a_voter_with_the_whole_log_is_asked_at_once)
{
    struct single single;
    fl_index first;
    lead(&single);
    assert_int_equal(transfer(&single, 2), FL_OK);
    const struct fl_message *campaign = single_sent(&single, FL_MSG_CAMPAIGN, 2, 0);
    assert_non_null(campaign);
    assert_int_equal(campaign->prev, 1);
    assert_int_equal(campaign->prev_term, 5);
    assert_true(single_look(&single).is_transferring);
    assert_int_equal(single_propose(&single, 1, &first), FL_EFULL);
    assert_int_equal(transfer(&single, 2), FL_OK); /* Asked again, */
    assert_int_equal(transfer(&single, 3), FL_EBUSY);
    single_release(&single);
}

TEST(test_the_leader_leads_on_if_nothing_comes_of_it)
{
    struct single single;
    fl_index first;
    lead(&single);
    assert_int_equal(transfer(&single, 2), FL_OK);
    single_tick(&single, TIMEOUT);
    assert_false(single_look(&single).is_transferring);
    assert_int_equal(single_look(&single).role, FL_LEADER);
    assert_int_equal(single_propose(&single, 1, &first), FL_OK);
    single_release(&single);
}

TEST(test_only_a_voter_that_is_near_takes_over)
{
    struct single single;
    lead(&single);
    assert_int_equal(transfer(&single, 1), FL_EINVAL);
    assert_int_equal(transfer(&single, 9), FL_EINVAL);
    fl_raft_peer_down(single.raft, single.now, 3);
    assert_int_equal(transfer(&single, 3), FL_EREFUSED);
    single_release(&single);
    single_init(&single, 3, 4, NULL, 0, 0);
    assert_int_equal(transfer(&single, 2), FL_ENOTLEADER);
    single_release(&single);
}

/* As replica 1 follows 2, which asks it to take over with this last entry. */
static const struct fl_message *asked(struct single *single, fl_index last, fl_term last_term, fl_id from)
{
    single_init(single, 3, 5, &(struct fl_run){5, 1}, 1, 3);
    votes_hear(single, 2, 5);
    single_clear(single);
    const struct fl_message campaign = {.type = FL_MSG_CAMPAIGN,
                                        .from = from,
                                        .to = 1,
                                        .term = 5,
                                        .boot = 2,
                                        .prev = last,
                                        .prev_term = last_term};
    assert_int_equal(single_receive(single, &campaign), FL_OK);
    return single_sent(single, FL_MSG_VOTE, 3, 0);
}

TEST(test_it_campaigns_without_a_pre_vote_and_says_who_wants_it)
{
    struct single single;
    const struct fl_message *vote = asked(&single, 3, 5, 2);
    assert_non_null(vote);
    assert_true(vote->granted);
    assert_int_equal(vote->term, 6);
    single_clear(&single);
    single_tick(&single, 2 * TIMEOUT); /* Lost; its next campaign is its own. */
    single_tick(&single, 2 * TIMEOUT);
    for (uint32_t k = 0; k < single.count; k++)
        assert_false(single.list[k].work.type == FL_WORK_SEND && single.list[k].message.granted);
    single_release(&single);
}

TEST(test_a_request_of_another_log_or_replica_has_no_effect)
{
    struct single single;
    assert_null(asked(&single, 4, 5, 2));
    votes_check_role(&single, FL_FOLLOWER, 5);
    single_release(&single);
    assert_null(asked(&single, 2, 5, 2));
    single_release(&single);
    assert_null(asked(&single, 3, 5, 3)); /* Which does not lead. */
    single_release(&single);
}

TEST(test_who_hears_the_leader_votes_for_whom_it_has_asked)
{
    struct single single;
    votes_start_as_served(&single, 3, 4);
    votes_hear(&single, 2, 4);
    struct fl_message vote = single_vote(3, 5, 1, 4);
    assert_null(votes_ask(&single, &vote));
    vote.granted = true;
    assert_true(votes_is_granted(&single, &vote));
    single_release(&single);
}

TEST(test_a_failed_transfer_deposes_no_leader_that_has_yielded_in_an_earlier_term)
{
    struct single single;
    lead(&single);
    fl_raft_yield(single.raft, single.now, true);
    single_tick(&single, TIMEOUT);
    votes_check_role(&single, FL_FOLLOWER, 5);
    fl_raft_yield(single.raft, single.now, false);
    single_win(&single, NULL);
    assert_int_equal(transfer(&single, 2), FL_OK);
    single_tick(&single, TIMEOUT);
    assert_false(single_look(&single).is_transferring);
    votes_check_role(&single, FL_LEADER, 6);
    single_release(&single);
}

TEST(test_a_request_without_a_last_entry_is_malformed)
{
    struct single single;
    const struct fl_message campaign = {
        .type = FL_MSG_CAMPAIGN, .from = 2, .to = 1, .term = 6, .prev_term = 6};
    lead(&single);
    assert_int_equal(single_receive(&single, &campaign), FL_EMESSAGE);
    votes_check_role(&single, FL_LEADER, 5);
    single_release(&single);
}

TEST(test_a_replica_that_yields_or_has_another_last_term_does_not_take_over)
{
    const struct fl_message campaign = {
        .type = FL_MSG_CAMPAIGN, .from = 2, .to = 1, .term = 5, .prev = 3, .prev_term = 5};
    for (int yields = 0; yields <= 1; yields++) {
        struct single single;
        single_init(&single, 3, 5, &(struct fl_run){yields ? 5 : 4, 1}, 1, 3);
        votes_hear(&single, 2, 5);
        fl_raft_yield(single.raft, single.now, yields);
        assert_int_equal(single_receive(&single, &campaign), FL_OK);
        votes_check_role(&single, FL_FOLLOWER, 5);
        single_release(&single);
    }
}

/* --------------------------------------------------------------------------------- the choice of a target */

#define WINDOW 4
#define LAST (WINDOW + 2)

static void acknowledge(struct single *single, fl_id from, fl_index last)
{
    const struct fl_message reply = {.type = FL_MSG_APPEND_REPLY,
                                     .from = from,
                                     .to = 1,
                                     .term = 5,
                                     .boot = from,
                                     .last = last,
                                     .held = last,
                                     .number = 1};
    assert_int_equal(single_receive(single, &reply), FL_OK);
}

/* Replica 1 leads term 5 with a log up to LAST. Replicas 2 to 4 vote, 5 is a learner; all hold entry 1. */
static void lead_five(struct single *single)
{
    struct votes_setup setup;
    fl_index first;
    votes_set_up(&setup, 5, 4);
    setup.list[4].kind = FL_LEARNER;
    setup.config.window_entries = WINDOW;
    votes_start(single, &setup);
    single_win(single, NULL);
    for (fl_id id = 2; id <= 5; id++)
        acknowledge(single, id, 1);
    assert_int_equal(single_propose(single, LAST - 1, &first), FL_OK);
    single_clear(single);
}

TEST(test_a_target_votes_was_heard_lately_and_lacks_at_most_a_window)
{
    struct single single;
    lead_five(&single);
    acknowledge(&single, 5, LAST);
    assert_int_equal(transfer(&single, 5), FL_EINVAL);
    assert_int_equal(transfer(&single, 2), FL_EREFUSED);
    acknowledge(&single, 3, LAST);
    single_tick(&single, TIMEOUT);
    assert_int_equal(transfer(&single, 3), FL_EREFUSED);
    acknowledge(&single, 2, LAST - WINDOW);
    assert_int_equal(transfer(&single, 2), FL_OK);
    single_release(&single);
}

TEST(test_a_leader_that_yields_chooses_the_voter_with_the_longest_log)
{
    struct single single;
    lead_five(&single);
    for (fl_id id = 2; id <= 5; id++)
        acknowledge(&single, id, id == 5 ? LAST : id == 3 ? LAST - 1 : LAST - 2);
    fl_raft_yield(single.raft, single.now, true);
    acknowledge(&single, 3, LAST);
    assert_non_null(single_sent(&single, FL_MSG_CAMPAIGN, 3, 0));
    single_release(&single);
}

TEST(test_only_the_target_is_invited_also_if_the_leader_then_yields)
{
    struct single single;
    lead_five(&single);
    acknowledge(&single, 2, LAST - 1);
    assert_int_equal(transfer(&single, 2), FL_OK);
    acknowledge(&single, 3, LAST);
    fl_raft_yield(single.raft, single.now, true);
    acknowledge(&single, 2, LAST);
    assert_non_null(single_sent(&single, FL_MSG_CAMPAIGN, 2, 0));
    assert_null(single_sent(&single, FL_MSG_CAMPAIGN, 3, 0));
    single_release(&single);
}

TEST(test_a_voter_that_is_silent_or_behind_is_no_reason_to_give_up_a_slow_target_early)
{
    for (int is_silent = 0; is_silent <= 1; is_silent++) {
        struct single single;
        lead_five(&single);
        acknowledge(&single, 3, LAST);
        acknowledge(&single, 4, is_silent ? LAST : 1);
        single_tick(&single, 3 * (fl_time_us)TIMEOUT);
        acknowledge(&single, 2, LAST);
        assert_int_equal(transfer(&single, 2), FL_OK);
        single.now += 5 * (fl_time_us)TIMEOUT;
        fl_raft_hear(single.raft, single.now, 3);
        if (!is_silent)
            fl_raft_hear(single.raft, single.now, 4);
        single_tick(&single, 0);
        assert_true(single_look(&single).is_transferring);
        single_release(&single);
    }
}

/* Replica 1 leads, learns from a later leader that 3 is gone, and leads again within an election time-out. */
TEST(test_a_removed_voter_is_neither_asked_for_its_vote_nor_chosen_as_a_target)
{
    static const struct fl_member two[] = {{1, FL_VOTER}, {2, FL_VOTER}};
    struct fl_message append = single_append(2, 6, 1, 5, 2);
    struct single single;
    lead(&single);
    acknowledge(&single, 3, 1);
    append.last = 2;
    append.runs = &(struct fl_run){.term = 6, .first = 2};
    append.configs = &(struct fl_members){.index = 2, .count = 2, .list = two};
    append.run_count = append.config_count = 1;
    assert_int_equal(single_receive(&single, &append), FL_OK);
    single_clear(&single);
    single_win(&single, NULL);
    assert_null(single_sent(&single, FL_MSG_VOTE, 3, 0));
    fl_raft_peer_down(single.raft, single.now, 2);
    fl_raft_yield(single.raft, single.now, true);
    votes_check_role(&single, FL_FOLLOWER, 7);
    single_release(&single);
}
