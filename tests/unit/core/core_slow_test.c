/* core_slow_test.c - elections and leaderships with disks and links that are slower than the election
 * time-out. Replica 1 is the one under test; the tests write the messages of its peers. */
#include "support/test.h"
#include "support/votes.h"

#define TIMEOUT ((fl_time_us)1000000)
#define HEARTBEAT ((fl_time_us)100000)
#define TERM 5

static void pass(struct single *single, fl_time_us duration)
{
    for (fl_time_us passed = 0; passed < duration; passed += HEARTBEAT) {
        single_clear(single);
        single_tick(single, HEARTBEAT);
    }
}

static void become_candidate(struct single *single)
{
    single_campaign(single);
    votes_answer(single, FL_MSG_PREVOTE_REPLY, 2, single_look(single).term + 1, true);
}

TEST(test_a_candidates_timer_starts_when_its_vote_is_durable)
{
    for (fl_time_us sync_us = 5 * TIMEOUT; sync_us < 7 * TIMEOUT; sync_us += TIMEOUT / 2) {
        struct single single;
        votes_start_as_served(&single, 3, TERM - 1);
        single.persist_at_once = false;
        become_candidate(&single);
        pass(&single, sync_us);
        single_persist(&single);
        assert_non_null(single_sent(&single, FL_MSG_VOTE, 2, 0));
        pass(&single, TIMEOUT - HEARTBEAT);
        votes_check_role(&single, FL_CANDIDATE, TERM);
        pass(&single, TIMEOUT + HEARTBEAT);
        votes_check_role(&single, FL_PRECANDIDATE, TERM);
        single_release(&single);
    }
}

TEST(test_a_vote_that_comes_after_the_time_out_elects)
{
    struct single single;
    votes_start_as_served(&single, 3, TERM - 1);
    become_candidate(&single);
    pass(&single, 20 * TIMEOUT);
    votes_check_role(&single, FL_PRECANDIDATE, TERM);
    votes_grant(&single, 2, TERM);
    votes_check_role(&single, FL_LEADER, TERM);
    single_release(&single);
}

static fl_time_us time_as_candidate(struct single *single)
{
    const fl_time_us began = single->now;
    become_candidate(single);
    while (single_look(single).role == FL_CANDIDATE)
        pass(single, HEARTBEAT);
    return single->now - began;
}

TEST(test_failed_elections_do_not_lengthen_the_timer)
{
    struct single single;
    votes_start_as_served(&single, 3, TERM);
    for (int k = 0; k < 10; k++)
        assert_in_range(time_as_candidate(&single), TIMEOUT, 2 * TIMEOUT);
    single_release(&single);
}

/* Its peer may be in a loop of restarts, and the third voter slow. */
TEST(test_a_candidate_that_has_timed_out_asks_a_peer_that_reconnects_for_its_vote)
{
    struct single single;
    votes_start_as_served(&single, 5, TERM - 1);
    become_candidate(&single);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 3, TERM, true);
    votes_answer(&single, FL_MSG_VOTE_REPLY, 3, TERM, false);
    pass(&single, 2 * TIMEOUT);
    single_clear(&single);
    fl_raft_peer_up(single.raft, single.now, 2);
    fl_raft_peer_up(single.raft, single.now, 3);
    single_tick(&single, HEARTBEAT);
    const struct fl_message *vote = single_sent(&single, FL_MSG_VOTE, 2, 0);
    assert_true(vote && vote->term == TERM && vote < single_sent(&single, FL_MSG_PREVOTE, 2, 0));
    for (fl_id id = 3; id <= 4; id++) {
        assert_null(single_sent(&single, FL_MSG_VOTE, id, 0));
        assert_non_null(single_sent(&single, FL_MSG_PREVOTE, id, 0));
    }
    single_release(&single);
}

TEST(test_late_votes_and_pre_votes_are_not_added_up)
{
    struct single single;
    votes_start_as_served(&single, 5, TERM - 1);
    become_candidate(&single);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 3, TERM, true);
    pass(&single, 2 * TIMEOUT);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, TERM + 1, true);
    votes_grant(&single, 3, TERM);
    votes_check_role(&single, FL_PRECANDIDATE, TERM);
    single_release(&single);
}

TEST(test_a_former_leader_is_not_elected_again_in_its_term)
{
    struct single single;
    votes_start_as_served(&single, 3, TERM - 1);
    become_candidate(&single);
    votes_grant(&single, 2, TERM);
    pass(&single, 4 * TIMEOUT);
    votes_grant(&single, 3, TERM);
    votes_check_role(&single, FL_PRECANDIDATE, TERM);
    single_release(&single);
}

/* Replica 1 votes for replica 2, and the save takes so long. */
static void vote_slowly(struct single *single, fl_time_us save_us)
{
    const struct fl_message vote = single_vote(2, TERM, 0, 0), prevote = votes_prevote(3, TERM + 1, 0, 0);
    votes_start_as_served(single, 3, TERM - 1);
    single->persist_at_once = false;
    assert_int_equal(single_receive(single, &vote), FL_OK);
    pass(single, save_us);
    assert_int_equal(single_receive(single, &prevote), FL_OK);
    single_persist(single);
    votes_check_role(single, FL_FOLLOWER, TERM);
    assert_true(single_sent(single, FL_MSG_VOTE_REPLY, 2, 0)->granted);
    assert_null(single_sent(single, FL_MSG_PREVOTE_REPLY, 3, 0));
}

/* Replica 3 asks for a pre-vote in vain, and the voter saves its vote again in so much time. A slow voter may
 * do that several times. */
static void probe(struct single *single, fl_time_us save_us)
{
    const struct fl_message prevote = votes_prevote(3, TERM + 1, 0, 0);
    assert_null(votes_ask(single, &prevote));
    for (int left = save_us > 0 ? 20 : 1; left > 0; left--) {
        const fl_ticket ticket = single->ticket;
        const struct fl_persist *persist = &single_last(single, FL_WORK_PERSIST)->persist;
        assert_true(persist->is_vote && persist->term == TERM && persist->vote == 2);
        pass(single, save_us);
        assert_null(votes_ask(single, &prevote));
        assert_int_equal(single->ticket, ticket);
        single_persist(single);
        if (votes_ask(single, &prevote) != NULL)
            return;
    }
    fail_msg("the voter goes on probing");
}

static bool grants_prevote(struct single *single)
{
    const struct fl_message prevote = votes_prevote(3, TERM + 1, 0, 0);
    return votes_is_granted(single, &prevote);
}

TEST(test_a_voter_that_saves_its_vote_quickly_supports_the_next_election_at_once)
{
    struct single single;
    vote_slowly(&single, TIMEOUT / 2 - HEARTBEAT);
    assert_true(grants_prevote(&single));
    single_release(&single);
}

TEST(test_after_a_slow_save_a_voter_waits_as_long_as_its_disk_needs_now)
{
    for (fl_time_us probe_us = 0; probe_us <= 5 * TIMEOUT; probe_us += 5 * TIMEOUT) {
        struct single single;
        const struct fl_message prevote = votes_prevote(3, TERM + 1, 0, 0);
        vote_slowly(&single, 30 * TIMEOUT);
        pass(&single, TIMEOUT - HEARTBEAT);
        assert_null(votes_ask(&single, &prevote));
        assert_int_equal(single_count(&single, FL_WORK_PERSIST), 0); /* The winner may be about to write. */
        pass(&single, HEARTBEAT);
        probe(&single, probe_us);
        assert_true(grants_prevote(&single));
        fl_raft_peer_up(single.raft, single.now + 1, 3); /* It may have restarted. */
        if (probe_us > 0)
            probe(&single, probe_us);
        assert_true(grants_prevote(&single));
        single_release(&single);
    }
}

/* Three rivals among four voters would otherwise all campaign when the fourth answers, in every term. */
TEST(test_a_slow_replica_gives_up_the_pre_vote_of_a_rival_that_it_supports)
{
    struct single single;
    const struct fl_message vote = single_vote(2, TERM, 0, 0);
    votes_start_as_served(&single, 4, TERM - 1);
    single.persist_at_once = false;
    assert_int_equal(single_receive(&single, &vote), FL_OK);
    pass(&single, 5 * TIMEOUT);
    single_persist(&single);
    pass(&single, 2 * TIMEOUT);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 3, TERM + 1, true);
    probe(&single, 5 * TIMEOUT);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 3, TERM + 1, true);
    assert_true(grants_prevote(&single));
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 4, TERM + 1, true);
    votes_check_role(&single, FL_PRECANDIDATE, TERM);
    pass(&single, HEARTBEAT);
    assert_non_null(single_sent(&single, FL_MSG_PREVOTE, 3, 0));
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 3, TERM + 1, true);
    votes_check_role(&single, FL_CANDIDATE, TERM + 1);
    single_release(&single);
}

/* Its rival and the deciding voter are slow, so that voter answers both at the same time in every term. */
TEST(test_a_fast_replica_gives_up_the_pre_vote_of_a_rival_too)
{
    struct single single;
    votes_start_as_served(&single, 4, TERM);
    single_campaign(&single);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 3, TERM + 1, true);
    assert_true(grants_prevote(&single));
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 4, TERM + 1, true);
    votes_check_role(&single, FL_PRECANDIDATE, TERM);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 3, TERM + 1, true);
    votes_check_role(&single, FL_CANDIDATE, TERM + 1);
    single_release(&single);
}

TEST(test_a_probe_holds_back_no_message_and_a_leader_ends_the_wait)
{
    struct single single;
    const struct fl_message prevote = votes_prevote(3, TERM + 1, 0, 0);
    vote_slowly(&single, 5 * TIMEOUT);
    pass(&single, TIMEOUT);
    assert_null(votes_ask(&single, &prevote));
    votes_hear(&single, 2, TERM);
    assert_non_null(single_sent(&single, FL_MSG_APPEND_REPLY, 2, 0));
    pass(&single, TIMEOUT);
    assert_true(grants_prevote(&single));
    single_release(&single);
}

TEST(test_only_the_leaders_bytes_delay_an_election)
{
    for (fl_id sender = 2; sender <= 3; sender++) {
        struct single single;
        votes_start_as_served(&single, 3, TERM);
        votes_hear(&single, 2, TERM);
        for (int k = 0; k < 10; k++) {
            pass(&single, TIMEOUT / 2);
            fl_raft_hear(single.raft, single.now, sender);
        }
        votes_check_role(&single, sender == 2 ? FL_FOLLOWER : FL_PRECANDIDATE, TERM);
        single_release(&single);
    }
}

/* ------------------------------------------------------------------------------------------------ leaders */

/* The leader's own disk then stores nothing until single_persist(). */
static void lead(struct single *single)
{
    single->persist_at_once = true;
    become_candidate(single);
    single->persist_at_once = false;
    votes_grant(single, 2, single_look(single).term);
}

static void acknowledge(struct single *single, fl_id from, fl_index stored, fl_index held)
{
    const struct fl_message reply = {.type = FL_MSG_APPEND_REPLY,
                                     .from = from,
                                     .to = 1,
                                     .boot = from,
                                     .term = single_look(single).term,
                                     .number = 1,
                                     .last = stored,
                                     .held = held};
    assert_int_equal(single_receive(single, &reply), FL_OK);
}

/* The followers from 2 to `last_follower` store the log after `sync_us`. Returns how long it takes until the
 * leader hands over or steps down; at most `limit_us`. */
static fl_time_us lead_for(struct single *single, fl_id last_follower, fl_time_us sync_us,
                           fl_time_us limit_us)
{
    const fl_index last = single_look(single).last;
    fl_time_us led_us = 0;
    for (; led_us < limit_us && single_look(single).role == FL_LEADER && !single_look(single).is_transferring;
         led_us += HEARTBEAT) {
        for (fl_id id = 2; id <= last_follower; id++)
            acknowledge(single, id, last - (led_us <= sync_us), last - (led_us == 0));
        pass(single, HEARTBEAT);
    }
    return led_us;
}

/* Replica 2 has elected it and is gone. Replica 3 is as slow as the leader, and still saves its vote. */
TEST(test_a_new_leader_waits_for_a_voter_that_saves_its_vote_but_only_until_its_first_commit)
{
    struct single single;
    votes_start_as_served(&single, 3, TERM - 1);
    single.persist_at_once = false;
    become_candidate(&single);
    pass(&single, 5 * TIMEOUT);
    single_persist(&single);
    single.persist_at_once = true;
    votes_grant(&single, 2, TERM);
    pass(&single, 5 * TIMEOUT);
    votes_check_role(&single, FL_LEADER, TERM);
    acknowledge(&single, 3, 1, 1);
    assert_int_equal(single_look(&single).commit, 1);
    pass(&single, TIMEOUT);
    votes_check_role(&single, FL_FOLLOWER, TERM);
    single_release(&single);
}

/* Otherwise it would raise the term again and again, and a slow voter with better links could never win. */
TEST(test_a_leader_that_has_won_through_a_slow_link_waits_for_the_first_answer)
{
    for (int is_connected = 0; is_connected <= 1; is_connected++) {
        struct single single;
        votes_start_as_served(&single, 3, TERM - 1);
        become_candidate(&single);
        pass(&single, 3 * TIMEOUT);
        votes_grant(&single, 2, TERM);
        for (fl_id id = 2; id <= 3 && !is_connected; id++)
            fl_raft_peer_down(single.raft, single.now, id);
        pass(&single, is_connected ? 4 * TIMEOUT - HEARTBEAT : TIMEOUT - HEARTBEAT);
        votes_check_role(&single, FL_LEADER, TERM);
        pass(&single, HEARTBEAT);
        votes_check_role(&single, FL_FOLLOWER, TERM);
        single_release(&single);
    }
}

/* Replica 2 is the target, and needs three seconds for an entry. Replica 3 needs as long, or no time. */
TEST(test_a_transfer_to_a_slow_voter_is_given_up_early_if_a_fast_majority_waits)
{
    for (int is_fast = 0; is_fast <= 1; is_fast++) {
        struct single single;
        votes_start_as_served(&single, 3, TERM - 1);
        become_candidate(&single);
        votes_grant(&single, 2, TERM);
        for (fl_time_us led_us = 0; led_us <= 3 * TIMEOUT; led_us += HEARTBEAT) {
            acknowledge(&single, 2, led_us == 3 * TIMEOUT, led_us > 0);
            acknowledge(&single, 3, led_us == 3 * TIMEOUT || (is_fast && led_us > 0), led_us > 0);
            pass(&single, HEARTBEAT);
        }
        assert_int_equal(fl_raft_transfer(single.raft, single.now, 2), FL_OK);
        const fl_time_us began = single.now;
        while (single_look(&single).is_transferring) {
            acknowledge(&single, 3, 1, 1);
            pass(&single, HEARTBEAT);
        }
        assert_int_equal(single.now - began, is_fast ? 4 * TIMEOUT : 25 * TIMEOUT);
        votes_check_role(&single, FL_LEADER, TERM);
        single_release(&single);
    }
}

TEST(test_a_leader_hands_over_only_to_a_much_faster_majority)
{
    for (fl_time_us sync_us = 0; sync_us <= TIMEOUT; sync_us += TIMEOUT) {
        struct single single;
        votes_start_as_served(&single, 3, TERM - 1);
        lead(&single);
        assert_int_equal(lead_for(&single, 3, sync_us, 20 * TIMEOUT),
                         sync_us ? 4 * (sync_us + HEARTBEAT) : TIMEOUT);
        assert_true(single_look(&single).is_transferring);
        single_release(&single);
    }
}

TEST(test_a_leader_whose_disk_is_needed_waits_twice_as_long_the_next_time)
{
    struct single single;
    votes_start_as_served(&single, 3, TERM - 1);
    for (fl_time_us limit_us = 8 * TIMEOUT; limit_us <= 32 * TIMEOUT; limit_us *= 2) {
        lead(&single);
        assert_int_equal(lead_for(&single, 2, 0, 100 * TIMEOUT), limit_us);
        assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_EREFUSED);
        single_persist(&single);
        pass(&single, limit_us / 2 - HEARTBEAT);
        assert_int_equal(single_look(&single).role, FL_FOLLOWER); /* Others may campaign first. */
        pass(&single, 3 * TIMEOUT);
        const fl_term term = single_look(&single).term;
        votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, term, false);
        /* The next leader has stalled too, and may have left that voter with a longer log. */
        const bool is_ahead = limit_us == 16 * TIMEOUT;
        struct fl_message reply = {.type = FL_MSG_PREVOTE_REPLY,
                                   .from = 2,
                                   .to = 1,
                                   .boot = 2,
                                   .term = term + !is_ahead,
                                   .granted = !is_ahead,
                                   .rejected = is_ahead};
        assert_int_equal(single_receive(&single, &reply), FL_OK);
        votes_check_role(&single, FL_FOLLOWER, term);
    }
    lead(&single);
    single_persist(&single);
    assert_int_equal(lead_for(&single, 2, 0, 500 * TIMEOUT), 500 * TIMEOUT);
    assert_int_equal(single_propose(&single, 1, &(fl_index){0}), FL_OK);
    assert_int_equal(lead_for(&single, 2, 0, 100 * TIMEOUT), 8 * TIMEOUT);
    single_release(&single);
}

TEST(test_a_follower_that_restarts_and_never_stores_keeps_no_leader)
{
    struct single single;
    struct fl_message reply = {.type = FL_MSG_APPEND_REPLY, .from = 2, .to = 1, .term = TERM};
    votes_start_as_served(&single, 3, TERM - 1);
    lead(&single);
    single_persist(&single);
    for (reply.boot = reply.number = 1; reply.boot < 40; reply.boot++, reply.number++) {
        assert_int_equal(single_receive(&single, &reply), FL_OK);
        fl_raft_moving(single.raft, single.now, 2);
        pass(&single, TIMEOUT / 2);
    }
    votes_check_role(&single, FL_PRECANDIDATE, TERM);
    /* The next leadership has forgotten the restarts, so that progress counts again. */
    single.persist_at_once = true;
    become_candidate(&single);
    votes_grant(&single, 2, TERM + 1);
    for (int k = 0; k < 80; k++) {
        fl_raft_hear(single.raft, single.now, 2);
        fl_raft_moving(single.raft, single.now, 2);
        pass(&single, TIMEOUT / 2);
    }
    votes_check_role(&single, FL_LEADER, TERM + 1);
    single_release(&single);
}

TEST(test_a_disk_that_makes_progress_is_not_stalled)
{
    struct single single;
    votes_start_as_served(&single, 3, TERM - 1);
    lead(&single);
    const fl_ticket first = single.ticket;
    assert_int_equal(lead_for(&single, 3, 0, TIMEOUT / 2), TIMEOUT / 2);
    assert_int_equal(single_propose(&single, 1, &(fl_index){0}), FL_OK);
    for (int k = 0; k < 6; k++) {
        fl_raft_moving(single.raft, single.now, 1);
        fl_raft_moving(single.raft, single.now, 77); /* No member has this id. */
        assert_int_equal(lead_for(&single, 3, 0, TIMEOUT / 2), TIMEOUT / 2);
    }
    assert_int_equal(fl_raft_persisted(single.raft, single.now, first), FL_OK);
    assert_int_equal(lead_for(&single, 3, 0, 20 * TIMEOUT), TIMEOUT);
    single_release(&single);
}

TEST(test_bytes_keep_a_leader_but_confirm_no_read)
{
    struct single single;
    votes_start_as_served(&single, 3, TERM - 1);
    lead(&single);
    single_persist(&single);
    (void)lead_for(&single, 3, 0, TIMEOUT);
    assert_int_equal(fl_raft_read(single.raft, single.now, &(fl_ticket){0}), FL_OK);
    for (int k = 0; k < 30; k++) {
        fl_raft_hear(single.raft, single.now, 2);
        pass(&single, HEARTBEAT);
        assert_int_equal(single_count(&single, FL_WORK_READ), 0);
    }
    assert_true(single_look(&single).leader_ready);
    single_release(&single);
}
