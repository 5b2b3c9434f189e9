/* core_election_test.c - votes and pre-votes by the paper's rules, one replica at a time: whom it votes for,
 * what must be durable before it says so, and whose votes make it a leader. What terms and time-outs do
 * beside that is in core_term_test.c.
 *
 * Replica 1 is the one looked at; its peers are written by hand. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
// cmocka wants the four headers above before its own.
#include <cmocka.h>

#include "support/votes.h"

#define TIMEOUT 1000000u
#define HEARTBEAT 100000u

/* ------------------------------------------------------------ votes: paper §5.2, Figure 2 RequestVote RPC */

static void test_a_replica_votes_for_one_candidate_in_a_term(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 0, NULL, 0, 0);
    assert_true(votes_grants(&single, 2, 1));
    assert_false(votes_grants(&single, 3, 1));
    assert_true(votes_grants(&single, 2, 1)); /* Its answer may have been lost. */
    assert_true(votes_grants(&single, 3, 2));
    assert_false(votes_grants(&single, 2, 2));
    single_release(&single);
}

static void test_a_vote_is_kept_over_a_restart(void **state)
{
    struct single single;
    struct votes_setup setup;
    (void)state;
    votes_set_up(&setup, 3, 4);
    setup.start.has_vote = true;
    setup.start.vote = 2;
    votes_start(&single, &setup);
    assert_false(votes_grants(&single, 3, 4));
    assert_true(votes_grants(&single, 2, 4));
    assert_int_equal(single_count(&single, FL_WORK_PERSIST), 0); /* It was durable before. */
    assert_true(votes_grants(&single, 3, 5));
    single_release(&single);
}

static void test_id_0_is_a_candidate_like_any_other(void **state)
{
    (void)state;
    for (int before = 0; before < 3; before++) { /* No vote yet, voted for 0, voted for 2. */
        struct single single;
        struct votes_setup setup;
        votes_set_up(&setup, 3, 4);
        setup.list[2].id = 0;
        setup.start.has_vote = before > 0;
        setup.start.vote = before == 2 ? 2 : 0;
        votes_start(&single, &setup);
        if (before > 0)
            assert_int_equal(votes_grants(&single, 2, 4), before == 2);
        assert_int_equal(votes_grants(&single, 0, 4), before < 2);
        assert_int_equal(votes_grants(&single, 2, 4), before == 2);
        assert_true(single_look(&single).has_vote);
        assert_int_equal(single_look(&single).vote, before == 2 ? 2 : 0);
        single_release(&single);
    }
}

static void test_a_candidate_has_voted_for_itself(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    single_campaign(&single);
    votes_check_role(&single, FL_CANDIDATE, 5);
    const struct fl_persist *persist = &single_last(&single, FL_WORK_PERSIST)->persist;
    assert_true(persist->is_vote && persist->has_vote);
    assert_int_equal(persist->vote, 1);
    assert_int_equal(persist->term, 5);
    assert_false(votes_grants(&single, 2, 5));
    single_release(&single);
}

static void test_a_term_that_has_a_leader_gets_no_vote_for_another(void **state)
{
    struct single single;
    struct fl_message heartbeat = single_append(2, 4, 0, 0, 0), vote = single_vote(3, 4, 0, 0);
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    assert_int_equal(single_receive(&single, &heartbeat), FL_OK);
    const struct fl_message *reply = votes_ask(&single, &vote); /* Late: 2 has won. */
    assert_false(reply->granted);
    assert_false(reply->rejected);
    assert_false(single_look(&single).has_vote);
    single_release(&single);
}

static void test_a_vote_request_names_the_candidates_term_and_last_entry(void **state)
{
    const struct fl_run runs[] = {{1, 1}, {4, 6}};
    struct single single;
    (void)state;
    single_init(&single, 3, 7, runs, 2, 9);
    single_campaign(&single);
    for (fl_id peer = 2; peer <= 3; peer++) {
        const struct fl_message *request = single_sent(&single, FL_MSG_VOTE, peer, 0);
        assert_non_null(request);
        assert_int_equal(request->term, 8);
        assert_int_equal(request->prev, 9);
        assert_int_equal(request->prev_term, 4);
    }
    single_release(&single);
}

static void test_a_candidate_of_an_older_term_is_told_of_the_newer_one(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 5, NULL, 0, 0);
    struct fl_message vote = single_vote(2, 4, 0, 0);
    assert_null(votes_ask(&single, &vote));
    assert_false(single_look(&single).has_vote);
    const struct fl_message *told = single_sent(&single, FL_MSG_APPEND_REPLY, 2, 0);
    assert_non_null(told);
    assert_int_equal(told->term, 5);
    single_release(&single);
}

/* --------------------------------------------------- durable first: paper §5.2, Figure 2 persistent state */

static void test_no_vote_request_leaves_before_term_and_vote_are_durable(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    single.persist_at_once = false;
    single_campaign(&single);
    assert_int_equal(single_count(&single, FL_WORK_PERSIST), 1);
    assert_int_equal(single_count(&single, FL_WORK_SEND), 0);
    single_tick(&single, HEARTBEAT);
    assert_int_equal(single_count(&single, FL_WORK_SEND), 0);
    single_persist(&single);
    assert_non_null(single_sent(&single, FL_MSG_VOTE, 2, 0));
    assert_non_null(single_sent(&single, FL_MSG_VOTE, 3, 0));
    single_release(&single);
}

static void test_no_grant_leaves_before_term_and_vote_are_durable(void **state)
{
    (void)state;
    for (fl_term term = 4; term <= 5; term++) { /* In the voter's term, and in a new one. */
        struct single single;
        single_init(&single, 3, 4, NULL, 0, 0);
        single.persist_at_once = false;
        struct fl_message vote = single_vote(2, term, 0, 0);
        assert_null(votes_ask(&single, &vote));
        assert_int_equal(single_count(&single, FL_WORK_PERSIST), 1);
        const struct fl_persist *persist = &single_last(&single, FL_WORK_PERSIST)->persist;
        assert_true(persist->is_vote && persist->has_vote);
        assert_int_equal(persist->vote, 2);
        assert_int_equal(persist->term, term);
        single_persist(&single);
        const struct fl_message *reply = single_sent(&single, FL_MSG_VOTE_REPLY, 2, 0);
        assert_non_null(reply);
        assert_true(reply->granted);
        single_release(&single);
    }
}

static void test_an_older_vote_on_disk_does_not_let_a_newer_one_leave(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    single.persist_at_once = false;
    struct fl_message first = single_vote(2, 5, 0, 0), second = single_vote(3, 6, 0, 0);
    assert_int_equal(single_receive(&single, &first), FL_OK);
    fl_ticket older = single.ticket;
    assert_int_equal(single_receive(&single, &second), FL_OK);
    assert_true(single.ticket > older);
    assert_int_equal(fl_raft_persisted(single.raft, single.now, older), FL_OK);
    single_take(&single);
    assert_int_equal(single_count(&single, FL_WORK_SEND), 0);
    single_persist(&single);
    assert_null(single_sent(&single, FL_MSG_VOTE_REPLY, 2, 0)); /* Void: that term is over. */
    assert_true(single_sent(&single, FL_MSG_VOTE_REPLY, 3, 0)->granted);
    single_release(&single);
}

static void test_a_candidates_own_vote_counts_once_it_is_durable(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    single.persist_at_once = false;
    single_campaign(&single);
    votes_grant(&single, 2, 5);
    votes_check_role(&single, FL_CANDIDATE, 5);
    single_persist(&single);
    votes_check_role(&single, FL_LEADER, 5);
    single_release(&single);
}

/* ----------------------------------------------------------------------------- counting votes: paper §5.2 */

static void test_a_majority_of_voters_elects(void **state)
{
    (void)state;
    for (uint32_t voters = 2; voters <= 9; voters++) {
        struct single single;
        single_init(&single, voters, 0, NULL, 0, 0);
        single_campaign(&single);
        for (fl_id voter = 2; voter < voters / 2 + 1; voter++)
            votes_grant(&single, voter, 1);
        votes_check_role(&single, FL_CANDIDATE, 1);
        votes_grant(&single, voters, 1);
        votes_check_role(&single, FL_LEADER, 1);
        single_release(&single);
    }
}

static void test_a_voter_counts_once_however_often_it_answers(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 5, 0, NULL, 0, 0);
    single_campaign(&single);
    for (int k = 0; k < 5; k++)
        votes_grant(&single, 2, 1);
    votes_check_role(&single, FL_CANDIDATE, 1);
    votes_grant(&single, 3, 1);
    votes_check_role(&single, FL_LEADER, 1);
    single_release(&single);
}

static void test_a_refusal_and_a_vote_of_another_term_do_not_count(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    single_campaign(&single);
    single_campaign(&single);
    votes_grant(&single, 2, 5); /* For the campaign before. */
    votes_answer(&single, FL_MSG_VOTE_REPLY, 3, 6, false);
    votes_check_role(&single, FL_CANDIDATE, 6);
    votes_grant(&single, 2, 6);
    votes_check_role(&single, FL_LEADER, 6);
    single_release(&single);
}

static void test_a_vote_that_no_voter_gave_is_not_counted(void **state)
{
    struct single single;
    struct votes_setup setup;
    (void)state;
    votes_set_up(&setup, 4, 0);
    setup.list[3].kind = FL_LEARNER;
    votes_start(&single, &setup);
    single_campaign(&single);
    votes_grant(&single, 4, 1);  /* A learner. */
    votes_grant(&single, 99, 1); /* A stranger. */
    votes_check_role(&single, FL_CANDIDATE, 1);
    assert_null(single_sent(&single, FL_MSG_VOTE, 4, 0));
    votes_grant(&single, 2, 1);
    votes_check_role(&single, FL_LEADER, 1);
    single_release(&single);
}

static void test_a_candidate_asks_again_whoever_did_not_answer(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 5, 0, NULL, 0, 0);
    single_campaign(&single);
    votes_grant(&single, 2, 1);
    votes_answer(&single, FL_MSG_VOTE_REPLY, 3, 1, false);
    single_clear(&single);
    single_tick(&single, HEARTBEAT);
    assert_null(single_sent(&single, FL_MSG_VOTE, 2, 0));
    assert_null(single_sent(&single, FL_MSG_VOTE, 3, 0)); /* A vote refused stays refused. */
    assert_non_null(single_sent(&single, FL_MSG_VOTE, 4, 0));
    assert_non_null(single_sent(&single, FL_MSG_VOTE, 5, 0));
    single_release(&single);
}

static void test_a_sole_voter_leads_a_new_term_once_its_disk_has_it(void **state)
{
    (void)state;
    for (int pre_vote = 0; pre_vote < 2; pre_vote++) {
        struct single single;
        struct votes_setup setup;
        votes_set_up(&setup, 1, 4);
        setup.config.pre_vote = pre_vote;
        votes_start(&single, &setup);
        single.persist_at_once = false;
        single_tick(&single, 2 * TIMEOUT);
        votes_check_role(&single, FL_CANDIDATE, 5);
        single_persist(&single);
        votes_check_role(&single, FL_LEADER, 5);
        assert_int_equal(single_count(&single, FL_WORK_SEND), 0);
        single_release(&single);
    }
}

/* ------------------------------------------------------------------------ who is up to date: paper §5.4.1 */

static void check_compare(fl_index last, fl_term last_term, bool up_to_date)
{
    const struct fl_run runs[] = {{2, 1}, {5, 4}}; /* Ends with (index 8, term 5). */
    for (int pre = 0; pre < 2; pre++) {
        struct single single;
        single_init(&single, 3, 9, runs, 2, 8);
        struct fl_message request =
            pre ? votes_prevote(2, 10, last, last_term) : single_vote(2, 10, last, last_term);
        const struct fl_message *reply = votes_ask(&single, &request);
        assert_non_null(reply);
        assert_int_equal(reply->granted, up_to_date);
        assert_int_equal(reply->rejected, !up_to_date); /* And only for its log. */
        single_release(&single);
    }
}

static void test_the_higher_last_term_is_more_up_to_date_whatever_the_lengths(void **state)
{
    (void)state;
    check_compare(1, 6, true);
    check_compare(8, 6, true);
    check_compare(100, 6, true);
    check_compare(1, 4, false);
    check_compare(8, 4, false);
    check_compare(100, 4, false);
    check_compare(0, 0, false);
}

static void test_of_equal_last_terms_the_longer_log_is_more_up_to_date(void **state)
{
    (void)state;
    check_compare(7, 5, false);
    check_compare(8, 5, true);
    check_compare(9, 5, true);
}

static void test_an_outdated_candidate_still_moves_the_voter_to_its_term(void **state)
{
    const struct fl_run runs[] = {{3, 1}};
    struct single single;
    (void)state;
    single_init(&single, 3, 3, runs, 1, 2);
    struct fl_message vote = single_vote(2, 8, 1, 3);
    assert_false(votes_is_granted(&single, &vote));
    assert_int_equal(single_look(&single).term, 8);
    assert_false(single_look(&single).has_vote);
    vote = single_vote(3, 8, 2, 3); /* Its vote is still free. */
    assert_true(votes_is_granted(&single, &vote));
    single_release(&single);
}

static void test_a_refusal_because_of_a_vote_given_is_not_blamed_on_the_log(void **state)
{
    const struct fl_run runs[] = {{3, 1}};
    struct single single;
    (void)state;
    single_init(&single, 3, 3, runs, 1, 2);
    struct fl_message vote = single_vote(2, 4, 2, 3);
    assert_true(votes_is_granted(&single, &vote));
    vote = single_vote(3, 4, 1, 3);
    const struct fl_message *reply = votes_ask(&single, &vote);
    assert_false(reply->granted);
    assert_false(reply->rejected);
    single_release(&single);
}

/* --------------------------------------------------------------------------------- pre-votes: thesis §9.6 */

static void test_a_pre_vote_changes_neither_term_nor_vote(void **state)
{
    struct single single;
    (void)state;
    votes_start_as_served(&single, 3, 4);
    for (fl_id candidate = 2; candidate <= 3; candidate++) { /* Unlike a vote it is no promise. */
        struct fl_message request = votes_prevote(candidate, 5, 0, 0);
        const struct fl_message *reply = votes_ask(&single, &request);
        assert_true(reply->granted);
        assert_int_equal(reply->term, 5);
        assert_int_equal(single_count(&single, FL_WORK_PERSIST), 0);
    }
    assert_int_equal(single_look(&single).term, 4);
    assert_false(single_look(&single).has_vote);
    single_release(&single);
}

static void test_a_pre_vote_for_a_term_that_is_not_higher_is_refused(void **state)
{
    struct single single;
    (void)state;
    votes_start_as_served(&single, 3, 4);
    struct fl_message request = votes_prevote(2, 4, 0, 0);
    const struct fl_message *reply = votes_ask(&single, &request);
    assert_false(reply->granted);
    assert_false(reply->rejected);
    assert_int_equal(reply->term, 4);
    single_release(&single);
}

static void test_a_precandidate_changes_nothing_until_a_majority_would_vote_for_it(void **state)
{
    struct single single;
    (void)state;
    votes_start_as_served(&single, 5, 4);
    single_tick(&single, 2 * TIMEOUT);
    votes_check_role(&single, FL_PRECANDIDATE, 4);
    assert_int_equal(single_sent(&single, FL_MSG_PREVOTE, 2, 0)->term, 5);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, 5, true);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, 5, true);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 3, 6, true); /* Asked for another term. */
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 4, 4, false);
    votes_check_role(&single, FL_PRECANDIDATE, 4);
    assert_int_equal(single_count(&single, FL_WORK_PERSIST), 0);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 5, 5, true);
    votes_check_role(&single, FL_CANDIDATE, 5);
    assert_non_null(single_sent(&single, FL_MSG_VOTE, 2, 0)); /* A pre-vote is no vote. */
    single_release(&single);
}

static void test_a_precandidate_still_grants(void **state)
{
    struct single single;
    (void)state;
    votes_start_as_served(&single, 3, 4);
    single_campaign(&single);
    const struct fl_message longer_log = votes_prevote(2, 5, 1, 1), later_term = votes_prevote(2, 6, 0, 0);
    assert_true(votes_is_granted(&single, &longer_log));
    assert_true(votes_is_granted(&single, &later_term));
    votes_check_role(&single, FL_PRECANDIDATE, 4);
    assert_true(votes_grants(&single, 3, 5));
    votes_check_role(&single, FL_FOLLOWER, 5);
    single_release(&single);
}

/* This replica reaches only one of four peers, so it cannot win, and must not block that peer. */
static void test_the_lower_id_grants_a_crossing_pre_vote_once_its_own_is_granted(void **state)
{
    struct single single;
    (void)state;
    votes_start_as_served(&single, 5, 4);
    single_campaign(&single);
    const struct fl_message request = votes_prevote(2, 5, 0, 0);
    assert_null(votes_ask(&single, &request));
    assert_non_null(single_sent(&single, FL_MSG_PREVOTE, 2, 0));
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, 5, true);
    assert_true(votes_is_granted(&single, &request));
    votes_check_role(&single, FL_PRECANDIDATE, 4);
    single_release(&single);
}

static void test_a_precandidate_asks_again_whoever_refused(void **state)
{
    struct single single;
    (void)state;
    votes_start_as_served(&single, 3, 4);
    single_campaign(&single);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, 4, false); /* It may lose its leader soon. */
    single_clear(&single);
    single_tick(&single, HEARTBEAT);
    assert_non_null(single_sent(&single, FL_MSG_PREVOTE, 2, 0));
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, 5, true);
    votes_check_role(&single, FL_CANDIDATE, 5);
    single_release(&single);
}

/* Thesis §4.2.3. */
static void check_ignored(struct single *single, const struct fl_message *request)
{
    const struct fl_message *reply = votes_ask(single, request);
    assert_int_equal(reply != NULL, request->type == FL_MSG_PREVOTE);
    assert_true(reply == NULL || !reply->granted);
    assert_int_equal(single_count(single, FL_WORK_NOTE), 1);
    const struct fl_note *note = &single_last(single, FL_WORK_NOTE)->note;
    assert_int_equal(note->kind, FL_NOTE_IGNORED);
    assert_int_equal(note->message, request->type);
    assert_int_equal(note->peer, request->from);
    assert_int_equal(note->term, request->term);
}

static void test_who_hears_a_leader_or_leads_notes_whom_it_ignores(void **state)
{
    (void)state;
    for (uint32_t leads = 0; leads < 2; leads++) {
        struct single single;
        struct fl_message pre = votes_prevote(3, 6, 9, 5), vote = single_vote(3, 6, 9, 5);
        votes_start_as_served(&single, 3, 4);
        if (leads) {
            single_campaign(&single);
            votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, 5, true);
            votes_grant(&single, 2, 5);
        } else {
            votes_hear(&single, 2, 5);
        }
        check_ignored(&single, &pre);
        check_ignored(&single, &vote);
        check_ignored(&single, &vote); /* Each time: who listens knows what is news. */
        votes_check_role(&single, leads ? FL_LEADER : FL_FOLLOWER, 5);
        single_release(&single);
    }
}

static void test_what_is_refused_for_another_reason_is_not_noted(void **state)
{
    struct single single;
    (void)state;
    votes_start_as_served(&single, 3, 4);
    struct fl_message pre = votes_prevote(3, 4, 0, 0), vote = single_vote(3, 3, 0, 0);
    votes_hear(&single, 2, 4);
    assert_false(votes_is_granted(&single, &pre)); /* Of a term that the voter is in, */
    assert_int_equal(single_count(&single, FL_WORK_NOTE), 0);
    assert_null(votes_ask(&single, &vote)); /* and of one before. */
    assert_int_equal(single_count(&single, FL_WORK_NOTE), 0);
    single_release(&single);
}

/* fl_raft_yield(): a replica that others would replace with profit. */
static void yield(struct single *single, bool yields)
{
    fl_raft_yield(single->raft, single->now, yields);
    single_take(single);
}

static void test_a_leader_that_yields_hands_over_first(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    single_win(&single, NULL);
    single_clear(&single);
    yield(&single, true);
    assert_int_equal(single.list[0].work.note.kind, FL_NOTE_YIELDED);
    assert_true(single_look(&single).is_transferring);
    single_tick(&single, TIMEOUT); /* Nobody takes over. */
    votes_check_role(&single, FL_FOLLOWER, 5);
    single_release(&single);
}

static void test_a_leader_that_yields_steps_down_and_leaves_elections_to_the_others(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    single_win(&single, NULL);
    for (fl_id peer = 2; peer <= 3; peer++) /* Whom it could hand over to. */
        fl_raft_peer_down(single.raft, single.now, peer);
    single_clear(&single);
    yield(&single, true);
    votes_check_role(&single, FL_FOLLOWER, 5);
    assert_int_equal(single.list[0].work.note.kind, FL_NOTE_YIELDED);
    assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_EREFUSED);
    for (uint32_t k = 0; k < 3; k++) {
        single_tick(&single, TIMEOUT);
        votes_check_role(&single, FL_FOLLOWER, 5);
    }
    votes_hear(&single, 2, 6); /* One of them leads, and is lost again. */
    for (uint32_t k = 0; k < 3; k++) {
        single_tick(&single, TIMEOUT);
        votes_check_role(&single, FL_FOLLOWER, 6);
    }
    const struct fl_message vote = single_vote(3, 7, 1, 5);
    assert_true(votes_is_granted(&single, &vote));
    yield(&single, false);
    single_campaign(&single);
    votes_check_role(&single, FL_CANDIDATE, 8);
    yield(&single, true);
    votes_check_role(&single, FL_FOLLOWER, 8);
    single_release(&single);
}

/* The others may be unable to. */
static void test_who_yields_leads_if_nobody_else_does(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    yield(&single, true);
    for (uint32_t k = 0; k < 6; k++)
        single_tick(&single, TIMEOUT);
    assert_int_equal(single_look(&single).role, FL_CANDIDATE);
    votes_grant(&single, 2, single_look(&single).term);
    assert_int_equal(single_look(&single).role, FL_LEADER);
    yield(&single, true); /* No news. */
    assert_int_equal(single_look(&single).role, FL_LEADER);
    yield(&single, false);
    assert_int_equal(single_look(&single).role, FL_LEADER);
    yield(&single, true);
    assert_int_equal(single_look(&single).role, FL_FOLLOWER);
    single_release(&single);
}

/* ------------------------------------------------------------------- repeated, late and marked messages */

static void refuse_for_log(struct single *single, enum fl_message_type type, fl_id from, fl_term term)
{
    const struct fl_message reply = {.type = type, .from = from, .to = 1, .term = term, .rejected = true};
    assert_int_equal(single_receive(single, &reply), FL_OK);
}

static void test_a_refusal_takes_back_no_grant_and_asks_for_no_entries(void **state)
{
    struct single single;
    (void)state;
    votes_start_as_served(&single, 5, 4);
    single_campaign(&single);
    for (int is_pre = 1; is_pre >= 0; is_pre--) {
        const enum fl_message_type type = is_pre ? FL_MSG_PREVOTE_REPLY : FL_MSG_VOTE_REPLY;
        votes_answer(&single, type, 9, 5, true); /* A stranger. */
        votes_answer(&single, type, 2, 5, true);
        votes_answer(&single, type, 2, is_pre ? 4 : 5, false);
        votes_answer(&single, type, 4, is_pre ? 4 : 5, false);
        votes_answer(&single, type, 3, 5, true);
        votes_check_role(&single, is_pre ? FL_CANDIDATE : FL_LEADER, 5);
    }
    for (fl_id id = 2; id <= 4; id++)
        assert_null(single_sent(&single, FL_MSG_FETCH, id, 0));
    single_release(&single);
}

static void test_a_follower_fetches_nothing_after_a_late_refusal(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    single_campaign(&single);
    votes_hear(&single, 3, 5);
    refuse_for_log(&single, FL_MSG_PREVOTE_REPLY, 2, 5);
    refuse_for_log(&single, FL_MSG_VOTE_REPLY, 2, 5);
    assert_null(single_sent(&single, FL_MSG_FETCH, 2, 0));
    single_release(&single);
}

static void test_a_rival_of_the_leaders_term_is_answered_and_no_pre_vote_counts_as_invited(void **state)
{
    const struct fl_message vote = single_vote(3, 4, 0, 0);
    struct fl_message prevote = votes_prevote(3, 5, 0, 0);
    struct single single;
    (void)state;
    votes_start_as_served(&single, 3, 4);
    votes_hear(&single, 2, 4);
    assert_false(votes_is_granted(&single, &vote));
    prevote.granted = true;
    assert_false(votes_is_granted(&single, &prevote));
    single_release(&single);
}

static void test_a_stalled_leader_does_not_give_way_to_a_voter_that_only_repeats_its_refusal(void **state)
{
    struct single single;
    (void)state;
    votes_start_as_served(&single, 3, 4);
    single_campaign(&single);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, 5, true);
    votes_grant(&single, 2, 5);
    while (single_look(&single).role == FL_LEADER) { /* Replica 2 is heard, but stores nothing. */
        single_clear(&single);
        fl_raft_hear(single.raft, single.now, 2);
        single_tick(&single, HEARTBEAT);
    }
    single_campaign(&single);
    for (int k = 0; k < 2; k++) {
        votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, 5, false);
        refuse_for_log(&single, FL_MSG_PREVOTE_REPLY, 3, 5);
    }
    votes_check_role(&single, FL_PRECANDIDATE, 5);
    votes_answer(&single, FL_MSG_PREVOTE_REPLY, 2, 6, true); /* Now it has lost its leader. */
    votes_check_role(&single, FL_FOLLOWER, 5);
    single_release(&single);
}

static void test_a_slow_save_delays_pre_votes_only_after_a_vote_in_an_open_election(void **state)
{
    const struct fl_message prevote = votes_prevote(3, 6, 0, 0), vote = single_vote(2, 5, 0, 0);
    (void)state;
    for (int has_voted = 0; has_voted <= 1; has_voted++) {
        struct single single;
        single_init(&single, 3, 4, NULL, 0, 0);
        single.persist_at_once = false;
        if (has_voted) {
            assert_null(votes_ask(&single, &vote));
            votes_hear(&single, 2, 5);
        } else {
            votes_answer(&single, FL_MSG_VOTE_REPLY, 2, 5, false);
        }
        single_tick(&single, TIMEOUT - HEARTBEAT);
        single_persist(&single);
        assert_true(votes_is_granted(&single, &prevote));
        single_release(&single);
    }
}

static uint32_t count_notes(const struct single *single, enum fl_note_kind kind)
{
    uint32_t count = 0;
    for (uint32_t k = 0; k < single->count; k++)
        count += single->list[k].work.type == FL_WORK_NOTE && single->list[k].work.note.kind == kind;
    return count;
}

static void test_of_the_losses_that_leaders_report_the_greatest_is_saved_and_the_first_is_noted(void **state)
{
    static const struct {
        fl_index index, saved;
        fl_term term;
    } reports[] = {{5, 5, 2}, {7, 7, 2}, {6, 0, 2}, {7, 0, 2}, {7, 7, 3}};
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    for (size_t k = 0; k < sizeof reports / sizeof *reports; k++) {
        struct fl_message append = single_append(2, 4, reports[k].index, reports[k].term, 0);
        append.held = append.prev;
        single_clear(&single);
        assert_int_equal(single_receive(&single, &append), FL_OK);
        const struct fl_work *work = single_last(&single, FL_WORK_PERSIST);
        assert_int_equal(work ? work->persist.lost : 0, reports[k].saved);
        assert_int_equal(count_notes(&single, FL_NOTE_DATA_LOSS), k == 0);
    }
    single_release(&single);
}

static void test_a_follower_that_yields_keeps_its_leader_and_campaigns_after_four_time_outs(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    votes_hear(&single, 2, 4);
    fl_raft_yield(single.raft, single.now, true);
    assert_true(single_look(&single).has_leader);
    single.now += 4 * (fl_time_us)TIMEOUT;
    assert_int_equal(fl_raft_campaign(single.raft, single.now - 1), FL_EREFUSED);
    single_campaign(&single);
    single_release(&single);
}

static void test_a_candidate_that_yields_gives_up_and_reports_no_handover(void **state)
{
    struct single single;
    (void)state;
    single_init(&single, 3, 4, NULL, 0, 0);
    single_campaign(&single);
    fl_raft_yield(single.raft, single.now, true);
    votes_grant(&single, 2, 5);
    votes_check_role(&single, FL_FOLLOWER, 5);
    assert_int_equal(count_notes(&single, FL_NOTE_YIELDED), 0);
    single_release(&single);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_replica_votes_for_one_candidate_in_a_term),
        cmocka_unit_test(test_a_vote_is_kept_over_a_restart),
        cmocka_unit_test(test_id_0_is_a_candidate_like_any_other),
        cmocka_unit_test(test_a_candidate_has_voted_for_itself),
        cmocka_unit_test(test_a_term_that_has_a_leader_gets_no_vote_for_another),
        cmocka_unit_test(test_a_vote_request_names_the_candidates_term_and_last_entry),
        cmocka_unit_test(test_a_candidate_of_an_older_term_is_told_of_the_newer_one),
        cmocka_unit_test(test_no_vote_request_leaves_before_term_and_vote_are_durable),
        cmocka_unit_test(test_no_grant_leaves_before_term_and_vote_are_durable),
        cmocka_unit_test(test_an_older_vote_on_disk_does_not_let_a_newer_one_leave),
        cmocka_unit_test(test_a_candidates_own_vote_counts_once_it_is_durable),
        cmocka_unit_test(test_a_majority_of_voters_elects),
        cmocka_unit_test(test_a_voter_counts_once_however_often_it_answers),
        cmocka_unit_test(test_a_refusal_and_a_vote_of_another_term_do_not_count),
        cmocka_unit_test(test_a_vote_that_no_voter_gave_is_not_counted),
        cmocka_unit_test(test_a_candidate_asks_again_whoever_did_not_answer),
        cmocka_unit_test(test_a_sole_voter_leads_a_new_term_once_its_disk_has_it),
        cmocka_unit_test(test_the_higher_last_term_is_more_up_to_date_whatever_the_lengths),
        cmocka_unit_test(test_of_equal_last_terms_the_longer_log_is_more_up_to_date),
        cmocka_unit_test(test_an_outdated_candidate_still_moves_the_voter_to_its_term),
        cmocka_unit_test(test_a_refusal_because_of_a_vote_given_is_not_blamed_on_the_log),
        cmocka_unit_test(test_a_pre_vote_changes_neither_term_nor_vote),
        cmocka_unit_test(test_a_pre_vote_for_a_term_that_is_not_higher_is_refused),
        cmocka_unit_test(test_a_precandidate_changes_nothing_until_a_majority_would_vote_for_it),
        cmocka_unit_test(test_a_precandidate_still_grants),
        cmocka_unit_test(test_the_lower_id_grants_a_crossing_pre_vote_once_its_own_is_granted),
        cmocka_unit_test(test_a_precandidate_asks_again_whoever_refused),
        cmocka_unit_test(test_who_hears_a_leader_or_leads_notes_whom_it_ignores),
        cmocka_unit_test(test_what_is_refused_for_another_reason_is_not_noted),
        cmocka_unit_test(test_a_leader_that_yields_hands_over_first),
        cmocka_unit_test(test_a_leader_that_yields_steps_down_and_leaves_elections_to_the_others),
        cmocka_unit_test(test_who_yields_leads_if_nobody_else_does),
        cmocka_unit_test(test_a_refusal_takes_back_no_grant_and_asks_for_no_entries),
        cmocka_unit_test(test_a_follower_fetches_nothing_after_a_late_refusal),
        cmocka_unit_test(test_a_rival_of_the_leaders_term_is_answered_and_no_pre_vote_counts_as_invited),
        cmocka_unit_test(test_a_stalled_leader_does_not_give_way_to_a_voter_that_only_repeats_its_refusal),
        cmocka_unit_test(test_a_slow_save_delays_pre_votes_only_after_a_vote_in_an_open_election),
        cmocka_unit_test(test_of_the_losses_that_leaders_report_the_greatest_is_saved_and_the_first_is_noted),
        cmocka_unit_test(test_a_follower_that_yields_keeps_its_leader_and_campaigns_after_four_time_outs),
        cmocka_unit_test(test_a_candidate_that_yields_gives_up_and_reports_no_handover),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
