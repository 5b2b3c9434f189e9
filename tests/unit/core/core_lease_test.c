/* core_lease_test.c - promises not to vote, and reads from the leader's lease (thesis §6.4.1).
 *
 * Replica 1 is the one looked at; its peers are written by hand. CheckQuorum is off, so that only a promise
 * keeps the replica from voting. */
#include <stdint.h>
#include <string.h>

#include "support/single.h"
#include "support/test.h"

#define TERM 6
#define HEARTBEAT ((fl_time_us)100000)
#define LEASE ((fl_time_us)500000)
#define COUNTED ((fl_time_us)450000)

static const struct fl_run old_runs[] = {{2, 1}};

/* Starts at the given term, with two entries. */
static void start(struct single *single, uint32_t voters, fl_term term, fl_time_us lease_us,
                  fl_time_us promised_us)
{
    const struct fl_member list[] = {
        {1, FL_VOTER}, {2, FL_VOTER}, {3, FL_VOTER}, {4, FL_VOTER}, {5, FL_VOTER}};
    struct fl_raft_config config;
    fl_raft_config_init(&config);
    config.id = 1;
    config.pre_vote = config.check_quorum = false;
    config.lease_us = lease_us;
    const struct fl_raft_start disk = {.term = term,
                                       .runs = old_runs,
                                       .run_count = term > 0,
                                       .last = term > 0 ? 2 : 0,
                                       .members = {.count = voters, .list = list},
                                       .promised_us = promised_us};
    single_init_with(single, &config, &disk);
}

static void receive(struct single *single, struct fl_message message)
{
    message.to = 1;
    message.boot = message.from;
    message.term = message.term ? message.term : TERM;
    assert_int_equal(single_receive(single, &message), FL_OK);
}

/* -------------------------------------------------------------------------------------------------- voter */

static void promise(struct single *single)
{
    start(single, 3, TERM, LEASE, 0);
    single->now += LEASE;
    receive(single, single_append(2, TERM, 2, 2, 0));
    receive(single, (struct fl_message){.type = FL_MSG_LEASE, .from = 2, .number = 4711});
}

static bool grants(struct single *single, enum fl_message_type type, fl_term term, bool is_invited)
{
    struct fl_message request = single_vote(3, term, 9, TERM);
    request.type = type;
    request.granted = is_invited;
    single_clear(single);
    receive(single, request);
    const struct fl_message *reply =
        single_sent(single, type == FL_MSG_VOTE ? FL_MSG_VOTE_REPLY : FL_MSG_PREVOTE_REPLY, 3, 0);
    return reply && reply->granted;
}

TEST(test_a_voter_keeps_its_promise_to_the_last_microsecond)
{
    struct single single;
    promise(&single);
    const struct fl_message *reply = single_sent(&single, FL_MSG_LEASE_REPLY, 2, 0);
    assert_int_equal(reply->number, 4711);
    assert_int_equal(reply->last, LEASE);
    single_tick(&single, LEASE - 1);
    assert_false(grants(&single, FL_MSG_PREVOTE, TERM + 1, false));
    assert_false(grants(&single, FL_MSG_VOTE, TERM + 1, false));
    assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_EREFUSED);
    single.now++;
    assert_true(grants(&single, FL_MSG_VOTE, TERM + 1, false));
    single_release(&single);
}

TEST(test_a_promise_outlasts_a_change_of_term)
{
    struct single single;
    promise(&single);
    receive(&single, (struct fl_message){.type = FL_MSG_FETCH, .from = 3, .term = TERM + 1});
    assert_int_equal(single_look(&single).term, TERM + 1);
    assert_false(grants(&single, FL_MSG_VOTE, TERM + 1, false));
    single_release(&single);
}

TEST(test_after_a_reset_connection_the_campaign_begins_when_the_promise_ends)
{
    struct single single;
    promise(&single);
    const fl_time_us promised_at = single.now;
    fl_raft_peer_down(single.raft, single.now, 2);
    assert_false(grants(&single, FL_MSG_VOTE, TERM + 1, false));
    while (single_look(&single).role == FL_FOLLOWER)
        single_tick(&single, fl_raft_deadline(single.raft) - single.now);
    assert_in_range(single.now - promised_at, LEASE, LEASE + HEARTBEAT);
    single_release(&single);
}

TEST(test_a_restarted_voter_keeps_the_longer_of_its_old_and_new_promise)
{
    const fl_time_us cases[][3] = {{LEASE, 0, LEASE}, {0, LEASE, LEASE}, {LEASE, 2 * LEASE, 2 * LEASE}};
    struct single single;
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++) {
        start(&single, 3, TERM, cases[k][0], cases[k][1]);
        single.now += cases[k][2] - 1;
        assert_false(grants(&single, FL_MSG_VOTE, TERM + 1, false));
        single.now++;
        assert_true(grants(&single, FL_MSG_VOTE, TERM + 1, false));
        single_release(&single);
    }
}

TEST(test_a_new_replica_and_a_sole_voter_campaign_at_once)
{
    struct single single;
    start(&single, 3, 0, LEASE, 0);
    assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_OK);
    single_release(&single);
    start(&single, 1, TERM, LEASE, 0);
    assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_OK);
    single_release(&single);
}

TEST(test_a_restarted_sole_voter_keeps_its_promise_against_other_candidates)
{
    struct single single;
    start(&single, 1, TERM, LEASE, 0);
    assert_false(grants(&single, FL_MSG_VOTE, TERM + 1, false));
    single_release(&single);
}

TEST(test_only_a_follower_with_leases_promises_and_only_to_its_leader)
{
    struct single single;
    start(&single, 3, TERM, 0, 0);
    receive(&single, single_append(2, TERM, 2, 2, 0));
    receive(&single, (struct fl_message){.type = FL_MSG_LEASE, .from = 2});
    assert_null(single_sent(&single, FL_MSG_LEASE_REPLY, 2, 0));
    single_release(&single);
    promise(&single);
    single.now += LEASE;
    single_campaign(&single);
    single_clear(&single);
    receive(&single, (struct fl_message){.type = FL_MSG_LEASE, .from = 2});
    assert_null(single_sent(&single, FL_MSG_LEASE_REPLY, 2, 0));
    single_release(&single);
}

TEST(test_a_transfer_overrides_a_promise)
{
    struct single single;
    promise(&single);
    assert_true(grants(&single, FL_MSG_VOTE, TERM + 1, true));
    single_release(&single);
}

/* The leader may have a lease again by then: it has committed the entry that this candidate fetches. */
TEST(test_an_invited_candidate_that_fetches_entries_is_bound_by_its_promise_again)
{
    const struct fl_run runs[] = {{TERM, 3}}, later_runs[] = {{TERM, 4}};
    struct single single;
    promise(&single);
    receive(&single, (struct fl_message){.type = FL_MSG_APPEND,
                                         .from = 2,
                                         .prev = 2,
                                         .prev_term = 2,
                                         .last = 3,
                                         .runs = runs,
                                         .run_count = 1});
    receive(&single, (struct fl_message){.type = FL_MSG_CAMPAIGN, .from = 2, .prev = 3, .prev_term = TERM});
    assert_int_equal(single_look(&single).role, FL_CANDIDATE);
    receive(&single,
            (struct fl_message){.type = FL_MSG_VOTE_REPLY, .from = 3, .term = TERM + 1, .rejected = true});
    receive(&single, (struct fl_message){
                         .type = FL_MSG_FETCH_REPLY,
                         .from = 3,
                         .term = TERM + 1,
                         .prev = 3,
                         .prev_term = TERM,
                         .last = 4,
                         .runs = later_runs,
                         .run_count = 1,
                         .number = single_sent(&single, FL_MSG_FETCH, 3, 0)->number,
                         .outline = {.present = true, .low = 4, .low_term = TERM, .top = 4, .last = 4}});
    assert_int_equal(single_look(&single).last, 4);
    assert_int_equal(single_look(&single).role, FL_FOLLOWER);
    single_release(&single);
}

/* ------------------------------------------------------------------------------------------------- leader */

static void acknowledge(struct single *single, fl_id from, fl_index last, uint64_t round)
{
    receive(single, (struct fl_message){.type = FL_MSG_APPEND_REPLY,
                                        .from = from,
                                        .last = last,
                                        .held = last,
                                        .number = 1,
                                        .round = round});
}

static void get_promise(struct single *single, fl_id from, fl_time_us asked_at, fl_time_us length)
{
    receive(single, (struct fl_message){
                        .type = FL_MSG_LEASE_REPLY, .from = from, .number = asked_at, .last = length});
}

/* It has just asked for promises. */
static void win(struct single *single, uint32_t voters)
{
    start(single, voters, TERM - 1, LEASE, 0);
    fl_raft_allow(single->raft, FL_ALLOW_LEASES | FL_ALLOW_FOLLOWER_COMMIT);
    single->now += LEASE;
    single_win(single, NULL);
    assert_int_equal(single_sent(single, FL_MSG_LEASE, 2, 0)->number, single->now);
}

static void lead(struct single *single, uint32_t voters)
{
    win(single, voters);
    for (fl_id peer = 2; peer <= voters; peer++)
        acknowledge(single, peer, 3, 0);
}

static bool reads_at_once(struct single *single)
{
    fl_ticket ticket;
    single_clear(single);
    assert_int_equal(fl_raft_read(single->raft, single->now, &ticket), FL_OK);
    single_take(single);
    const struct fl_work *work = single_last(single, FL_WORK_READ);
    if (!work)
        return false;
    assert_int_equal(work->read.ticket, ticket);
    assert_int_equal(work->read.index, single_look(single).commit);
    assert_int_equal(single_count(single, FL_WORK_SEND), 0);
    return true;
}

TEST(test_b42_a_lease_counts_from_the_request_with_a_margin_for_drift)
{
    struct single single;
    lead(&single, 3);
    const fl_time_us asked_at = single.now;
    assert_false(reads_at_once(&single));
    single.now += HEARTBEAT / 2;
    get_promise(&single, 2, asked_at, LEASE);
    assert_int_equal(single_look(&single).lease_until, asked_at + COUNTED);
    single.now = asked_at + COUNTED - 1;
    assert_true(reads_at_once(&single));
    single_clear(&single);
    acknowledge(&single, 2, 3, 1); /* The first read was answered with the second. */
    assert_null(single_last(&single, FL_WORK_READ));
    single.now++;
    assert_false(reads_at_once(&single));
    assert_int_equal(single_look(&single).lease_reads, 1);
    single_release(&single);
}

TEST(test_a_lease_needs_a_majority_and_ends_with_its_shortest_promise)
{
    struct single single;
    lead(&single, 5);
    get_promise(&single, 2, single.now, LEASE);
    get_promise(&single, 4, single.now + 1, LEASE); /* It was never asked for. */
    assert_false(reads_at_once(&single));
    get_promise(&single, 3, single.now, LEASE / 5);
    assert_int_equal(single_look(&single).lease_until, single.now + COUNTED / 5);
    single_clear(&single);
    receive(&single, (struct fl_message){.type = FL_MSG_READ, .from = 5, .number = 1, .round = 5});
    assert_non_null(single_sent(&single, FL_MSG_READ_REPLY, 5, 0));
    single_release(&single);
}

TEST(test_a_lease_needs_a_committed_entry_of_the_leaders_term)
{
    struct single single;
    win(&single, 3);
    receive(&single,
            (struct fl_message){.type = FL_MSG_LEASE_REPLY, .from = 2, .number = single.now, .last = LEASE});
    assert_int_equal(single_look(&single).lease_until, 0);
    acknowledge(&single, 2, 3, 0);
    assert_true(reads_at_once(&single));
    single_release(&single);
}

TEST(test_a_lease_needs_a_majority_of_the_new_voters_at_once)
{
    const struct fl_member list[] = {{1, FL_VOTER}, {2, FL_LEAVING}, {3, FL_VOTER}, {4, FL_JOINING}};
    const struct fl_members members = {.count = 4, .list = list};
    struct single single;
    fl_index index;
    fl_term term;
    lead(&single, 3);
    get_promise(&single, 2, single.now, LEASE);
    assert_int_equal(fl_raft_change(single.raft, single.now, &members, &index, &term), FL_OK);
    single_take(&single);
    assert_false(reads_at_once(&single));
    get_promise(&single, 4, single.now, LEASE);
    assert_true(reads_at_once(&single));
    single_release(&single);
}

TEST(test_b41_after_a_failed_transfer_the_lease_returns_with_the_next_commit)
{
    struct single single;
    fl_index first;
    lead(&single, 3);
    get_promise(&single, 2, single.now, LEASE);
    assert_int_equal(fl_raft_transfer(single.raft, single.now, 3), FL_OK);
    single_take(&single);
    assert_false(reads_at_once(&single));
    single_tick(&single, single.config.election_timeout_us);
    get_promise(&single, 2, single.now, LEASE);
    assert_false(single_look(&single).is_transferring);
    assert_false(reads_at_once(&single)); /* The request may still arrive. */
    assert_int_equal(single_propose(&single, 1, &first), FL_OK);
    acknowledge(&single, 2, first, 0);
    assert_true(reads_at_once(&single));
    single_release(&single);
}

TEST(test_a_forgotten_lease_does_not_return_with_a_late_reply)
{
    struct single single;
    lead(&single, 3);
    get_promise(&single, 2, single.now, LEASE);
    fl_raft_forget_lease(single.raft, single.now);
    get_promise(&single, 3, single.now, LEASE);
    assert_false(reads_at_once(&single));
    single_tick(&single, HEARTBEAT);
    get_promise(&single, 3, single.now, LEASE);
    assert_true(reads_at_once(&single));
    single_release(&single);
}

TEST(test_a_lease_read_waits_for_an_announced_entry_and_stops_further_announcements)
{
    struct single single;
    fl_index first;
    lead(&single, 3);
    get_promise(&single, 2, single.now, LEASE);
    assert_int_equal(single_propose(&single, 2, &first), FL_OK);
    fl_raft_hurry(single.raft, 2, first);
    single_take(&single);
    assert_non_null(single_sent(&single, FL_MSG_SYNCED, 2, 0));
    assert_false(reads_at_once(&single));
    fl_raft_hurry(single.raft, 2, first + 1);
    acknowledge(&single, 2, first, 0);
    assert_null(single_sent(&single, FL_MSG_SYNCED, 2, 0));
    assert_true(reads_at_once(&single));
    single_tick(&single, single.config.election_timeout_us); /* Nobody reads any more. */
    acknowledge(&single, 2, first + 1, 0);
    acknowledge(&single, 3, first + 1, 0);
    assert_int_equal(single_propose(&single, 1, &first), FL_OK);
    fl_raft_hurry(single.raft, 2, first);
    single_take(&single);
    assert_int_equal(single_sent(&single, FL_MSG_SYNCED, 2, 0)->last, first);
    single_release(&single);
}

TEST(test_a_leader_asks_for_no_promise_before_that_is_allowed)
{
    struct single single;
    start(&single, 3, TERM - 1, LEASE, 0);
    single.now += LEASE;
    single_win(&single, NULL);
    assert_null(single_sent(&single, FL_MSG_LEASE, 2, 0));
    single_release(&single);
}
