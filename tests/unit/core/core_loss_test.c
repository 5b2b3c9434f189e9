/* core_loss_test.c - a replica whose disk lost the end of its log. It is what it was at an earlier time, but
 * for what it promised since: it neither leads nor helps anybody to lead who has less than it had, until a
 * leader has brought it as far again. */
#include <stdint.h>

#include "support/cluster.h"
#include "support/test.h"
#include "support/votes.h"

#define TIMEOUT 1000000u

/* Its log has entries 1 to 3 of term 2; it went up to entry 7 of term 4. */
static void start_with_loss(struct single *single, bool pre_vote)
{
    static const struct fl_run run = {.term = 2, .first = 1};
    struct votes_setup setup;
    votes_set_up(&setup, 3, 5);
    setup.config.pre_vote = pre_vote;
    setup.start.runs = &run;
    setup.start.run_count = 1;
    setup.start.last = 3;
    setup.start.lost = 7;
    setup.start.lost_term = 4;
    votes_start(single, &setup);
}

struct candidate {
    fl_index last;
    fl_term last_term;
    bool is_granted, is_offered; /* Offered: what it lacks. */
};

static const struct candidate candidates[] = {
    {2, 2, false, true},  /* Less than is left, */
    {3, 2, false, false}, /* as much, */
    {9, 3, false, false}, /* and more, but less than there was. */
    {6, 4, false, false}, {7, 4, true, false}, {8, 4, true, false}, {4, 5, true, false},
};

TEST(test_it_votes_by_the_log_that_it_had)
{
    for (size_t k = 0; k < sizeof candidates / sizeof *candidates; k++) {
        const struct candidate *it = &candidates[k];
        const struct fl_message requests[] = {single_vote(2, 6, it->last, it->last_term),
                                              votes_prevote(2, 6, it->last, it->last_term)};
        for (int pre_vote = 0; pre_vote < 2; pre_vote++) {
            struct single single;
            start_with_loss(&single, pre_vote);
            const struct fl_message *reply = votes_ask(&single, &requests[pre_vote]);
            assert_non_null(reply);
            assert_int_equal(reply->granted, it->is_granted);
            assert_int_equal(reply->rejected, it->is_offered);
            single_release(&single);
        }
    }
}

/* Three entries of an old term, or one of a new one: it is the last entry that counts. */
TEST(test_it_leads_again_once_a_leader_has_sent_as_much)
{
    static const struct {
        fl_term term;
        fl_index last;
        bool is_enough;
    } sent[] = {{4, 6, false}, {4, 7, true}, {6, 4, true}};
    for (size_t k = 0; k < sizeof sent / sizeof *sent; k++) {
        struct single single;
        start_with_loss(&single, false);
        assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_EREFUSED);
        single_tick(&single, 4 * TIMEOUT);
        votes_check_role(&single, FL_FOLLOWER, 5);

        const struct fl_run run = {.term = sent[k].term, .first = 4};
        struct fl_message append = single_append(2, 6, 3, 2, 0);
        append.runs = &run;
        append.run_count = 1;
        append.last = sent[k].last;
        assert_int_equal(single_receive(&single, &append), FL_OK);
        assert_int_equal(single_sent(&single, FL_MSG_APPEND_REPLY, 2, 0)->last, sent[k].last);
        single_tick(&single, 4 * TIMEOUT);
        votes_check_role(&single, sent[k].is_enough ? FL_CANDIDATE : FL_FOLLOWER, sent[k].is_enough ? 7 : 6);
        single_release(&single);
    }
}

TEST(test_a_loss_beyond_its_term_is_no_start)
{
    struct votes_setup setup;
    struct fl_raft *raft;
    const struct fl_allocator none = {0};
    votes_set_up(&setup, 3, 5);
    setup.start.lost = 7;
    assert_int_equal(fl_raft_create(&raft, &setup.config, &setup.start, &none, 0), FL_EINVAL);
    setup.start.lost_term = 6;
    assert_int_equal(fl_raft_create(&raft, &setup.config, &setup.start, &none, 0), FL_EINVAL);
}

/* An older copy of its disk does not know what came later. Where a leader only guesses, nothing was lost. */
TEST(test_it_votes_by_the_log_that_a_leader_remembers)
{
    static const struct fl_run run = {.term = 2, .first = 1};
    for (int is_guess = 0; is_guess < 2; is_guess++) {
        struct single single;
        struct votes_setup setup;
        votes_set_up(&setup, 3, 5);
        setup.start.runs = &run;
        setup.start.run_count = 1;
        setup.start.last = 3;
        votes_start(&single, &setup);
        struct fl_message heartbeat = single_append(2, 5, 7, 4, 0);
        heartbeat.held = is_guess ? 0 : 7;
        assert_int_equal(single_receive(&single, &heartbeat), FL_OK);
        assert_true(single_sent(&single, FL_MSG_APPEND_REPLY, 2, 0)->rejected);
        single_tick(&single, 4 * TIMEOUT);
        const struct fl_message less = single_vote(3, 9, 6, 4), enough = single_vote(3, 10, 7, 4);
        assert_int_equal(votes_ask(&single, &less)->granted, is_guess);
        assert_true(votes_ask(&single, &enough)->granted);
        single_release(&single);
    }
}

/* Replica 2 has acknowledged entry 10 of term 2. */
static void lead_with_follower(struct single *single, struct fl_message *reply)
{
    static const struct fl_run run = {.term = 1, .first = 1};
    single_init(single, 3, 1, &run, 1, 9);
    single_win(single, NULL);
    *reply = (struct fl_message){
        .type = FL_MSG_APPEND_REPLY, .from = 2, .to = 1, .term = 2, .boot = 2, .last = 10, .held = 10};
    reply->number = single_sent(single, FL_MSG_APPEND, 2, 0)->number;
    assert_int_equal(single_receive(single, reply), FL_OK);
    reply->rejected = true;
    reply->last = reply->held = 0;
}

/* It is connected again, and what it is sent first is no entry; returns whether that tells it what it had. */
static bool come_back(struct single *single, struct fl_message *reply, uint64_t boot)
{
    fl_raft_peer_down(single->raft, single->now, 2);
    single_clear(single);
    fl_raft_peer_up(single->raft, single->now, 2);
    single_take(single);
    const struct fl_message *probe = single_sent(single, FL_MSG_APPEND, 2, 0);
    assert_int_equal(probe->last, probe->prev);
    reply->boot = boot;
    reply->number = probe->number;
    reply->prev = probe->prev;
    return probe->held == 10 && probe->prev == 10;
}

/* What it is sent when it has answered the first message. */
static struct fl_message answer(struct single *single, struct fl_message *reply)
{
    single_clear(single);
    assert_int_equal(single_receive(single, reply), FL_OK);
    const struct fl_message *next = single_sent(single, FL_MSG_APPEND, 2, 0);
    assert_non_null(next);
    reply->number = next->number;
    reply->prev = next->prev;
    return *next;
}

/* Each of its lives hears that, also if a connection breaks before it has answered. Where its copy has other
 * entries in their place, it has lost them, too. */
TEST(test_a_leader_tells_who_comes_back_with_an_older_copy_what_it_had)
{
    static const struct fl_run run = {.term = 1, .first = 1};
    for (fl_index last = 5; last <= 12; last += 7) {
        const fl_index shared = last < 9 ? last : 9;
        struct single single;
        struct fl_message reply;
        lead_with_follower(&single, &reply);
        reply.outline = (struct fl_outline){.present = true,
                                            .runs = &run,
                                            .run_count = 1,
                                            .low_is_floor = true,
                                            .top = last < 10 ? last : 10,
                                            .last = last,
                                            .durable = last};
        assert_false(come_back(&single, &reply, 98));
        assert_int_equal(answer(&single, &reply).held, 10);
        assert_true(come_back(&single, &reply, 98));
        assert_int_equal(answer(&single, &reply).last, 10);
        (void)come_back(&single, &reply, 99);
        assert_int_equal(answer(&single, &reply).held, 10);
        const struct fl_message entries = answer(&single, &reply);
        assert_int_equal(entries.prev, shared);
        assert_int_equal(entries.last, 10);
        assert_int_equal(entries.held, 0);
        single_release(&single);
    }
}

TEST(test_a_reported_loss_is_durable_before_the_answer_leaves)
{
    static const struct fl_run run = {.term = 2, .first = 1}, rest = {.term = 4, .first = 4};
    struct single single;
    single_init(&single, 3, 5, &run, 1, 3);
    single.persist_at_once = false;
    struct fl_message report = single_append(2, 5, 7, 4, 0);
    report.held = 7;
    assert_int_equal(single_receive(&single, &report), FL_OK);
    const struct fl_persist persist = single_last(&single, FL_WORK_PERSIST)->persist;
    assert_true(persist.is_vote && persist.term == 5 && persist.lost == 7 && persist.lost_term == 4);
    assert_int_equal(single_count(&single, FL_WORK_SEND), 0);
    single_persist(&single);
    assert_true(single_sent(&single, FL_MSG_APPEND_REPLY, 2, 0)->rejected);

    single_clear(&single); /* The same report costs no second write. */
    assert_int_equal(single_receive(&single, &report), FL_OK);
    assert_int_equal(single_count(&single, FL_WORK_PERSIST), 0);

    single.persist_at_once = true; /* Later terms are saved with the loss, until the log has the entry. */
    for (fl_index last = 6; last <= 7; last++) {
        struct fl_message entries = single_append(2, last - 1, 3, 2, 0);
        entries.last = last;
        entries.runs = &rest;
        entries.run_count = 1;
        assert_int_equal(single_receive(&single, &entries), FL_OK);
        const struct fl_message heartbeat = single_append(2, last, 3, 2, 0);
        assert_int_equal(single_receive(&single, &heartbeat), FL_OK);
        assert_int_equal(single_last(&single, FL_WORK_PERSIST)->persist.lost, last < 7 ? 7 : 0);
    }
    single_release(&single);
}

/* Damage lowers the durable index of a rejection, as a loss at the last restart would. */
TEST(test_later_damage_does_not_move_next_below_match)
{
    struct fl__cores cluster;
    struct fl__core_plan plan;
    struct fl_peer_status peer;
    fl__plan_calm(&plan, 3, 1);
    cluster_open(&cluster, &plan);
    struct fl_world *world = cluster.world;
    assert_true(fl__cores_write(&cluster, 3, 10 * SECOND));
    const uint32_t leader = (uint32_t)fl_world_leader(world);
    assert_true(fl_raft_peer(world->nodes[leader].raft, 0, &peer));
    const uint32_t follower = (uint32_t)peer.id;
    fl__cores_crash(&cluster, follower);
    fl__cores_restart(&cluster, follower);
    assert_true(fl__cores_write(&cluster, 3, 10 * SECOND));
    fl_world_settle(world);

    fl_world_call(world, follower, FL_CALL_DAMAGE, 1);
    assert_true(fl_world_propose(world, leader, 1) > 0);
    fl_world_drop_all(world);
    fl_world_peer(world, leader, follower, true); /* The follower rejects this probe. */
    while (world->flying.count > 0) {
        fl_world_deliver(world, 0);
        assert_true(fl_raft_peer(world->nodes[leader].raft, 0, &peer));
        assert_true(peer.match < peer.next);
    }
    assert_int_equal(peer.rejections, 1);
    fl__cores_close(&cluster);
}
