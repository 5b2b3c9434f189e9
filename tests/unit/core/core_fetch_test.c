/* core_fetch_test.c - which requests for a candidate's missing entries are sent, answered and accepted. */
#include "support/single.h"
#include "support/test.h"
#include "support/votes.h"

#define TERM 10

static const struct fl_run run = {.term = 1, .first = 1};

static void receive(struct single *single, struct fl_message message)
{
    message.to = 1;
    assert_int_equal(single_receive(single, &message), FL_OK);
}

/* Both other voters refuse replica 1 for its empty log. */
static void be_refused(struct single *single)
{
    single_init(single, 3, TERM - 1, NULL, 0, 0);
    single_campaign(single);
    for (fl_id id = 2; id <= 3; id++)
        receive(single,
                (struct fl_message){.type = FL_MSG_VOTE_REPLY, .from = id, .term = TERM, .rejected = true});
}

TEST(test_each_refusing_voter_is_asked_once_in_a_campaign)
{
    struct single single;
    be_refused(&single);
    for (int k = 0; k < 5; k++)
        single_tick(&single, single.config.heartbeat_us);
    for (fl_id id = 2; id <= 3; id++) {
        assert_non_null(single_sent(&single, FL_MSG_FETCH, id, 0));
        assert_null(single_sent(&single, FL_MSG_FETCH, id, 1));
    }
    single_release(&single);
}

TEST(test_only_the_reply_to_an_open_request_is_taken)
{
    for (int distance = -1; distance <= 1; distance++) {
        struct single single;
        be_refused(&single);
        const uint64_t number = single_sent(&single, FL_MSG_FETCH, 2, 0)->number + (uint64_t)distance;
        receive(&single, (struct fl_message){
                             .type = FL_MSG_FETCH_REPLY,
                             .from = 2,
                             .term = TERM,
                             .number = number,
                             .last = 1,
                             .runs = &run,
                             .run_count = 1,
                             .outline = {.present = true, .low = 1, .low_term = 1, .top = 1, .last = 1}});
        assert_int_equal(single_look(&single).last, distance == 0);
        single_release(&single);
    }
}

TEST(test_a_request_of_an_older_term_gets_no_entries)
{
    struct single single;
    single_init(&single, 3, TERM, &run, 1, 1);
    for (fl_term term = TERM - 1; term <= TERM; term++) {
        receive(&single,
                (struct fl_message){.type = FL_MSG_FETCH, .from = 2, .term = term, .outline.present = true});
        assert_int_equal(single_sent(&single, FL_MSG_FETCH_REPLY, 2, 0) != NULL, term == TERM);
    }
    single_release(&single);
}

TEST(test_a_leader_answers_no_request_and_nobody_answers_one_without_an_outline)
{
    struct single single;
    single_init(&single, 3, TERM - 1, &run, 1, 1);
    receive(&single, (struct fl_message){.type = FL_MSG_FETCH, .from = 2, .term = TERM - 1});
    single_win(&single, NULL);
    receive(&single,
            (struct fl_message){.type = FL_MSG_FETCH, .from = 2, .term = TERM, .outline.present = true});
    assert_null(single_sent(&single, FL_MSG_FETCH_REPLY, 2, 0));
    single_release(&single);
}

/* -------------------------------------------------------------------- a log with the terms 1, 1, 2 and 2 */

static const struct fl_run own_runs[] = {{.term = 1, .first = 1}, {.term = 2, .first = 3}};

static void start(struct single *single, uint32_t voters, bool pre_vote, fl_term term)
{
    struct votes_setup setup;
    votes_set_up(&setup, voters, term);
    setup.config.pre_vote = pre_vote;
    setup.start.runs = own_runs;
    setup.start.run_count = 2;
    setup.start.last = 4;
    votes_start(single, &setup);
}

static void refuse(struct single *single, fl_id from)
{
    const bool is_pre = single_look(single).role == FL_PRECANDIDATE;
    receive(single, (struct fl_message){.type = is_pre ? FL_MSG_PREVOTE_REPLY : FL_MSG_VOTE_REPLY,
                                        .from = from,
                                        .term = TERM,
                                        .rejected = true});
}

/* A candidate of TERM, which has asked replica 2 for entries. */
static void start_fetching(struct single *single)
{
    start(single, 3, false, TERM - 1);
    single_campaign(single);
    refuse(single, 2);
}

/* Entries of one term, from a log that ends at index 9. */
struct offer {
    fl_index prev, last;
    fl_term prev_term, term, last_term;
};

/* Answers the request to replica 2. */
static int answer(struct single *single, fl_id from, struct offer offer)
{
    const struct fl_run entries = {.term = offer.term, .first = offer.prev + 1};
    const struct fl_message reply = {
        .type = FL_MSG_FETCH_REPLY,
        .from = from,
        .to = 1,
        .term = TERM,
        .number = single_sent(single, FL_MSG_FETCH, 2, 0)->number,
        .prev = offer.prev,
        .prev_term = offer.prev_term,
        .last = offer.last,
        .runs = offer.last > offer.prev ? &entries : NULL,
        .run_count = offer.last > offer.prev,
        .outline = {.present = true, .low = 9, .low_term = offer.last_term, .top = 9, .last = 9}};
    single_clear(single);
    return single_receive(single, &reply);
}

static const struct offer next_entry = {.prev = 4, .prev_term = 2, .last = 5, .term = 3, .last_term = 3};

static void check_unchanged(const struct single *single, enum fl_role role)
{
    votes_check_role(single, role, TERM);
    assert_int_equal(single->accepted.first, 0);
    assert_int_equal(single_look(single).truncated_entries, 0);
}

TEST(test_the_next_refuser_is_asked_after_a_whole_heartbeat_and_no_other_voter_is)
{
    for (fl_time_us late_us = 0; late_us <= 1; late_us++) {
        struct single single;
        start(&single, 5, false, TERM - 1);
        single_campaign(&single);
        single_tick(&single, late_us);
        refuse(&single, 2);
        refuse(&single, 5);
        single_tick(&single, single.config.heartbeat_us - late_us);
        assert_int_equal(single_sent(&single, FL_MSG_FETCH, 5, 0) != NULL, late_us == 0);
        single_tick(&single, single.config.heartbeat_us);
        assert_non_null(single_sent(&single, FL_MSG_FETCH, 5, 0));
        assert_null(single_sent(&single, FL_MSG_FETCH, 3, 0));
        assert_null(single_sent(&single, FL_MSG_FETCH, 4, 0));
        single_release(&single);
    }
}

TEST(test_a_reply_that_brings_nothing_newer_changes_nothing)
{
    static const struct offer offers[] = {
        {.prev = 4, .prev_term = 2, .last = 4, .last_term = 3},            /* No entries. */
        {.prev = 2, .prev_term = 1, .last = 3, .term = 2, .last_term = 3}, /* One that is here already. */
        {.prev = 2,
         .prev_term = 1,
         .last = 9,
         .term = 1,
         .last_term = 1}, /* A longer log, but an older one. */
    };
    for (size_t k = 0; k < sizeof offers / sizeof *offers; k++) {
        struct single single;
        start_fetching(&single);
        assert_int_equal(answer(&single, 2, offers[k]), FL_OK);
        check_unchanged(&single, FL_CANDIDATE);
        assert_int_equal(single.count, 0);
        single_release(&single);
    }
}

TEST(test_a_log_of_the_same_last_term_cannot_replace_entries_5_3)
{
    const struct offer offer = {.prev = 2, .prev_term = 1, .last = 5, .term = 1, .last_term = 2};
    struct single single;
    start_fetching(&single);
    assert_int_equal(answer(&single, 2, offer), FL_EMESSAGE);
    check_unchanged(&single, FL_CANDIDATE);
    single_release(&single);
}

TEST(test_entries_after_one_that_differs_are_not_taken_and_the_search_goes_on_below_5_3)
{
    const struct offer offer = {.prev = 4, .prev_term = 1, .last = 5, .term = 3, .last_term = 3};
    struct single single;
    start_fetching(&single);
    assert_int_equal(answer(&single, 2, offer), FL_OK);
    check_unchanged(&single, FL_CANDIDATE);
    assert_int_equal(single_sent(&single, FL_MSG_FETCH, 2, 0)->outline.top, 2);
    single_release(&single);
}

TEST(test_no_entries_are_taken_from_a_stranger_or_after_the_election_is_won)
{
    const struct offer offer = {.prev = 5, .prev_term = TERM, .last = 6, .term = TERM, .last_term = TERM};
    struct single single;
    start_fetching(&single);
    assert_int_equal(answer(&single, 9, next_entry), FL_OK);
    check_unchanged(&single, FL_CANDIDATE);
    single_release(&single);

    start_fetching(&single);
    votes_grant(&single, 3, TERM);
    assert_int_equal(answer(&single, 2, offer), FL_OK);
    check_unchanged(&single, FL_LEADER);
    single_release(&single);
}

TEST(test_a_candidate_can_still_win_while_it_fetches_entries_of_earlier_terms)
{
    struct single single;
    start_fetching(&single);
    assert_int_equal(answer(&single, 2, next_entry), FL_OK);
    assert_int_equal(single_look(&single).last, 5);
    votes_grant(&single, 3, TERM);
    votes_check_role(&single, FL_LEADER, TERM);
    single_release(&single);
}

/* The replica was once invited to take over. It has since heard of TERM, in which it has told nothing. */
TEST(test_a_precandidate_without_promises_cuts_its_log_in_its_term_and_goes_on_campaigning)
{
    const struct offer offer = {.prev = 2, .prev_term = 1, .last = 3, .term = TERM, .last_term = TERM};
    struct single single;
    start(&single, 3, true, 2);
    receive(&single, single_append(3, 2, 4, 2, 0));
    receive(&single,
            (struct fl_message){.type = FL_MSG_CAMPAIGN, .from = 3, .term = 2, .prev = 4, .prev_term = 2});
    votes_check_role(&single, FL_CANDIDATE, 3);
    votes_answer(&single, FL_MSG_VOTE_REPLY, 3, TERM, false);
    single_campaign(&single);
    refuse(&single, 2);
    assert_int_equal(answer(&single, 2, offer), FL_OK);
    assert_int_equal(single_look(&single).last, 3);
    votes_check_role(&single, FL_PRECANDIDATE, TERM);
    single_release(&single);
}

TEST(test_a_candidate_does_not_lead_if_fetched_entries_have_left_no_room_for_its_term)
{
    static const struct fl_run runs[] = {{1, 1}, {2, 2}, {3, 3}, {4, 4}, {5, 5}, {6, 6}, {7, 7}};
    const struct offer offer = {.prev = 7, .prev_term = 7, .last = 8, .term = 8, .last_term = 8};
    struct votes_setup setup;
    struct single single;
    votes_set_up(&setup, 3, TERM - 1);
    setup.config.runs_max = setup.config.outline_runs_max = 8;
    setup.start.runs = runs;
    setup.start.last = setup.start.run_count = 7;
    votes_start(&single, &setup);
    single_campaign(&single);
    refuse(&single, 2);
    assert_int_equal(answer(&single, 2, offer), FL_OK);
    votes_grant(&single, 3, TERM);
    votes_check_role(&single, FL_CANDIDATE, TERM);
    single_release(&single);
}
