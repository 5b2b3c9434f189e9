/* core_joint_test.c - voters change in two steps, and meanwhile two majorities decide (paper §6). */
#include "support/single.h"
#include "support/test.h"
#include "support/votes.h"

#define TIMEOUT 1000000u
#define IDS 4u /* Members of random configurations: 1 to 4. */

/* 1 and 2 stay, 3 gives way to 4. */
static const struct fl_member joint[] = {{1, FL_VOTER}, {2, FL_VOTER}, {3, FL_LEAVING}, {4, FL_JOINING}};

/* Replica 1 at term 4 with these members, and with nothing in its log. */
static void start(struct single *single, const struct fl_member *list, uint32_t count, bool check_quorum)
{
    struct votes_setup setup;
    votes_set_up(&setup, 0, 4);
    setup.config.check_quorum = check_quorum;
    setup.start.members = (struct fl_members){.count = count, .list = list};
    votes_start(single, &setup);
}

/* As `from` holds the leader's log up to `last`, and echoes its newest round. */
static void acknowledge(struct single *single, fl_id from, fl_index last, uint64_t round)
{
    const struct fl_message reply = {.type = FL_MSG_APPEND_REPLY,
                                     .from = from,
                                     .to = 1,
                                     .term = single_look(single).term,
                                     .boot = from,
                                     .last = last,
                                     .held = last,
                                     .round = round,
                                     .number = 1};
    assert_int_equal(single_receive(single, &reply), FL_OK);
}

/* Leads these members, who hold its first entry. */
static void lead(struct single *single, const struct fl_member *list, uint32_t count, bool check_quorum)
{
    start(single, list, count, check_quorum);
    single_campaign(single);
    for (uint32_t k = 0; k < count; k++)
        if (list[k].id != 1)
            votes_grant(single, list[k].id, 5);
    for (uint32_t k = 0; k < count; k++)
        if (list[k].id != 1)
            acknowledge(single, list[k].id, 1, 0);
    assert_int_equal(single_look(single).commit, 1);
    single_clear(single);
}

static int change(struct single *single, const struct fl_member *list, uint32_t count, fl_index *index)
{
    const struct fl_members members = {.count = count, .list = list};
    fl_term term;
    int result = fl_raft_change(single->raft, single->now, &members, index, &term);
    single_take(single);
    return result;
}

/* ----------------------------------------------------------------------------------------- two majorities */

TEST(test_an_entry_needs_a_majority_of_the_old_voters_and_one_of_the_new)
{
    struct single single;
    fl_index index;
    lead(&single, joint, 4, false);
    assert_int_equal(single_propose(&single, 1, &index), FL_OK);
    acknowledge(&single, 3, index, 0); /* Two of the old, one of the new. */
    assert_int_equal(single_look(&single).commit, 1);
    acknowledge(&single, 4, index, 0);
    assert_int_equal(single_look(&single).commit, index);
    single_release(&single);
}

TEST(test_a_leader_is_elected_by_both_majorities)
{
    struct single single;
    start(&single, joint, 4, false);
    single_campaign(&single);
    votes_grant(&single, 4, 5);
    votes_check_role(&single, FL_CANDIDATE, 5);
    votes_grant(&single, 3, 5);
    votes_check_role(&single, FL_LEADER, 5);
    single_release(&single);
}

TEST(test_who_leaves_counts_itself_only_among_the_old)
{
    static const struct fl_member list[] = {{1, FL_LEAVING}, {2, FL_VOTER}, {3, FL_VOTER}};
    struct single single;
    start(&single, list, 3, false);
    single_campaign(&single);
    votes_grant(&single, 2, 5); /* Two of three, but one of the two who stay. */
    votes_check_role(&single, FL_CANDIDATE, 5);
    votes_grant(&single, 3, 5);
    votes_check_role(&single, FL_LEADER, 5);
    single_release(&single);
}

TEST(test_a_read_is_confirmed_by_both_majorities)
{
    struct single single;
    fl_ticket ticket;
    lead(&single, joint, 4, false);
    assert_int_equal(fl_raft_read(single.raft, single.now, &ticket), FL_OK);
    single_take(&single);
    acknowledge(&single, 3, 1, 1);
    assert_int_equal(single_count(&single, FL_WORK_READ), 0);
    acknowledge(&single, 4, 1, 1);
    assert_int_equal(single_count(&single, FL_WORK_READ), 1);
    assert_int_equal(fl_raft_read(single.raft, single.now, &ticket), FL_OK);
    single_take(&single);
    acknowledge(&single, 4, 1, 2);
    assert_int_equal(single_count(&single, FL_WORK_READ), 1);
    acknowledge(&single, 3, 1, 2);
    assert_int_equal(single_count(&single, FL_WORK_READ), 2);
    single_release(&single);
}

TEST(test_a_leader_that_hears_one_majority_of_two_steps_down)
{
    struct single single;
    lead(&single, joint, 4, true);
    for (uint32_t k = 0; k < 20 && single_look(&single).role == FL_LEADER; k++) {
        single_clear(&single);
        single_tick(&single, TIMEOUT / 10);
        acknowledge(&single, 3, 1, 0);
        assert_true(k > 8 || single_look(&single).role == FL_LEADER);
    }
    votes_check_role(&single, FL_FOLLOWER, 5);
    single_release(&single);
}

static uint64_t draw(uint64_t *random, uint64_t below)
{
    *random = *random * 6364136223846793005u + 1442695040888963407u;
    return (*random >> 33) % below;
}

/* The largest value that enough of the voters of both sets reach, by trying each. */
static uint64_t agree(const struct fl_members *members, const uint64_t *values)
{
    uint64_t best = 0;
    for (uint32_t k = 0; k < members->count; k++) {
        uint32_t old[2] = {0}, new[2] = {0}; /* All of them, and those who reach it. */
        for (uint32_t n = 0; n < members->count; n++) {
            enum fl_member_kind kind = members->list[n].kind;
            bool reaches = values[n] >= values[k];
            old[0] += kind == FL_VOTER || kind == FL_LEAVING;
            old[1] += reaches && (kind == FL_VOTER || kind == FL_LEAVING);
            new[0] += kind == FL_VOTER || kind == FL_JOINING;
            new[1] += reaches && (kind == FL_VOTER || kind == FL_JOINING);
        }
        if (2 * old[1] > old[0] && 2 * new[1] > new[0] && values[k] > best)
            best = values[k];
    }
    return best;
}

TEST(test_what_members_agree_on_is_what_enough_of_both_sets_reach)
{
    uint64_t random = 1;
    for (uint32_t n = 0; n < 20000; n++) {
        struct fl_member list[9];
        uint64_t values[9];
        struct fl_members members = {.count = (uint32_t)draw(&random, 10), .list = list};
        for (uint32_t k = 0; k < members.count; k++) {
            list[k] = (struct fl_member){.id = k, .kind = (enum fl_member_kind)(1 + draw(&random, 4))};
            values[k] = draw(&random, 6);
        }
        assert_int_equal(fl_members_agree(&members, values), agree(&members, values));
    }
}

/* -------------------------------------------------------------------------------------------------- steps */

TEST(test_one_voter_gives_way_to_another_in_two_steps)
{
    static const struct fl_member voters[] = {{1, FL_VOTER}, {2, FL_VOTER}, {3, FL_VOTER}},
                                  with_learner[] = {{1, FL_VOTER},
                                                    {2, FL_VOTER},
                                                    {3, FL_VOTER},
                                                    {4, FL_LEARNER}},
                                  end[] = {{1, FL_VOTER}, {2, FL_VOTER}, {3, FL_LEARNER}, {4, FL_VOTER}},
                                  without[] = {{1, FL_VOTER}, {2, FL_VOTER}, {4, FL_VOTER}};
    struct single single;
    fl_index index;
    lead(&single, voters, 3, false);
    assert_int_equal(change(&single, with_learner, 4, &index), FL_OK);
    assert_non_null(single_sent(&single, FL_MSG_APPEND, 4, 0)); /* From now on it gets the log. */
    acknowledge(&single, 2, 2, 0);
    assert_int_equal(change(&single, end, 4, &index), FL_EINVAL); /* In one step it would not be safe. */
    assert_int_equal(change(&single, joint, 4, &index), FL_OK);
    acknowledge(&single, 3, 3, 0);
    assert_int_equal(change(&single, end, 4, &index), FL_EBUSY);
    acknowledge(&single, 4, 3, 0);
    assert_int_equal(change(&single, with_learner, 4, &index), FL_EINVAL); /* There is no way back. */
    assert_int_equal(change(&single, end, 4, &index), FL_OK);
    acknowledge(&single, 4, 4, 0);
    assert_int_equal(change(&single, without, 3, &index), FL_OK);
    assert_int_equal(index, 5);
    assert_int_equal(single_look(&single).members.index, 5);
    assert_int_equal(single_look(&single).members.count, 3);
    single_release(&single);
}

TEST(test_a_leader_that_leaves_hands_over_first_and_to_one_who_stays)
{
    static const struct fl_member leaving[] = {
        {1, FL_LEAVING}, {2, FL_LEAVING}, {3, FL_VOTER}, {4, FL_JOINING}};
    static const struct fl_member end[] = {{3, FL_VOTER}, {4, FL_VOTER}};
    static const struct fl_member learns[] = {{1, FL_LEARNER}, {3, FL_VOTER}, {4, FL_VOTER}};
    struct single single;
    fl_index index;
    lead(&single, leaving, 4, false);
    assert_int_equal(change(&single, end, 2, &index), FL_EINVAL);
    assert_int_equal(change(&single, learns, 3, &index), FL_EINVAL);
    assert_int_equal(fl_raft_transfer(single.raft, single.now, 2), FL_EINVAL);
    assert_int_equal(fl_raft_transfer(single.raft, single.now, 4), FL_OK);
    single_release(&single);
}

/* Which groups of the members 1 to 4 have a quorum: a bit for each group, whose number has a bit for each
 * member. */
static uint32_t find_quorums(const struct fl_members *members)
{
    uint32_t quorums = 0;
    for (uint32_t group = 0; group < 1u << IDS; group++) {
        uint64_t values[IDS];
        for (uint32_t k = 0; k < members->count; k++)
            values[k] = group >> (members->list[k].id - 1) & 1;
        quorums |= (uint32_t)(fl_members_agree(members, values) > 0) << group;
    }
    return quorums;
}

static bool do_all_meet(uint32_t quorums, uint32_t others)
{
    for (uint32_t group = 0; group < 1u << IDS; group++)
        for (uint32_t other = 0; other < 1u << IDS; other++)
            if ((quorums >> group & 1) && (others >> other & 1) && (group & other) == 0)
                return false;
    return true;
}

/* The n-th configuration of the members 1 to 4, each of one of the four kinds or absent. */
static struct fl_members number(uint32_t n, struct fl_member list[IDS])
{
    struct fl_members members = {.list = list};
    for (fl_id id = 1; id <= IDS; id++, n /= 5)
        if (n % 5 != 0)
            list[members.count++] = (struct fl_member){.id = id, .kind = (enum fl_member_kind)(n % 5)};
    return members;
}

TEST(test_every_quorum_of_a_configuration_meets_every_quorum_of_the_next)
{
    uint32_t steps = 0;
    for (uint32_t now = 0; now < 625; now++) {
        struct fl_member list[IDS], next_list[IDS];
        const struct fl_members members = number(now, list);
        uint32_t quorums = find_quorums(&members);
        if (quorums == 0 || list[0].id != 1 || list[0].kind == FL_LEARNER)
            continue;
        struct single single;
        fl_index index;
        lead(&single, list, members.count, false);
        for (uint32_t next = 0; next < 625; next++) {
            const struct fl_members then = number(next, next_list);
            if (change(&single, next_list, then.count, &index) != FL_OK)
                continue;
            steps++;
            assert_true(do_all_meet(quorums, find_quorums(&then)));
            assert_true(next_list[0].id == 1 && next_list[0].kind != FL_LEARNER);
            single_release(&single);
            lead(&single, list, members.count, false);
        }
        single_release(&single);
    }
    assert_in_range(steps, 1000, 100000);
}

/* ------------------------------------------------------------------------------------ who has no vote now */

TEST(test_who_has_become_a_learner_asks_for_no_votes)
{
    static const struct fl_member end[] = {{1, FL_LEARNER}, {2, FL_VOTER}, {3, FL_VOTER}};
    static const struct fl_members configuration = {.index = 1, .count = 3, .list = end};
    static const struct fl_run run = {5, 1};
    static const struct fl_member leaving[] = {{1, FL_LEAVING}, {2, FL_VOTER}, {3, FL_VOTER}};
    struct single single;
    start(&single, leaving, 3, false);
    struct fl_message append = single_append(2, 5, 0, 0, 0);
    append.last = 1;
    append.runs = &run;
    append.run_count = 1;
    append.configs = &configuration;
    append.config_count = 1;
    assert_int_equal(single_receive(&single, &append), FL_OK);
    single_tick(&single, 3 * TIMEOUT);
    votes_check_role(&single, FL_FOLLOWER, 5);
    assert_int_equal(fl_raft_campaign(single.raft, single.now), FL_EREFUSED);
    single_release(&single);
}

/* Replica 1 follows 2 in term 5, and both know by a committed entry that the members are 1, 2 and 3. */
static void follow(struct single *single)
{
    static const struct fl_member voters[] = {{1, FL_VOTER}, {2, FL_VOTER}, {3, FL_VOTER}};
    static const struct fl_members configuration = {.index = 1, .count = 3, .list = voters};
    static const struct fl_run run = {5, 1};
    start(single, joint, 4, true);
    struct fl_message append = single_append(2, 5, 0, 0, 1);
    append.last = 1;
    append.runs = &run;
    append.run_count = 1;
    append.configs = &configuration;
    append.config_count = 1;
    assert_int_equal(single_receive(single, &append), FL_OK);
    assert_int_equal(single_look(single).commit, 1);
}

TEST(test_a_removed_member_is_told_that_its_log_lacks_entries_although_there_is_a_leader)
{
    const struct fl_message removed = votes_prevote(4, 6, 0, 0), member = votes_prevote(3, 6, 0, 0);
    struct single single;
    follow(&single);
    assert_false(votes_ask(&single, &removed)->granted);
    assert_true(votes_ask(&single, &removed)->rejected);
    assert_false(votes_ask(&single, &member)->granted);
    assert_false(votes_ask(&single, &member)->rejected);
    single_release(&single);
}

TEST(test_who_hears_a_leader_does_not_follow_a_removed_member_into_its_term)
{
    struct fl_message fetch = {.type = FL_MSG_FETCH,
                               .from = 4,
                               .to = 1,
                               .term = 7,
                               .boot = 4,
                               .outline = {.present = true, .low_is_floor = true}};
    struct single single;
    follow(&single);
    assert_int_equal(single_receive(&single, &fetch), FL_OK);
    votes_check_role(&single, FL_FOLLOWER, 5);
    assert_non_null(single_sent(&single, FL_MSG_FETCH_REPLY, 4, 0)); /* It gets what it asked for. */
    fetch.from = 3;
    assert_int_equal(single_receive(&single, &fetch), FL_OK);
    votes_check_role(&single, FL_FOLLOWER, 7);
    single_release(&single);
}
