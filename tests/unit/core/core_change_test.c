/* core_change_test.c - configurations of the same voters. Those of others: core_joint_test.c. */
#include "support/guard.h"
#include "support/single.h"
#include "support/test.h"
#include "support/votes.h"

#include <string.h>

static const struct fl_member voters[] = {{3, FL_VOTER}, {1, FL_VOTER}, {2, FL_VOTER}};
static const struct fl_members same = {.count = 3, .list = voters};

static int change(struct single *single, const struct fl_members *members, fl_index *index)
{
    fl_term term;
    int result = fl_raft_change(single->raft, single->now, members, index, &term);
    single_take(single);
    return result;
}

/* As 2 acknowledges all up to `last` in term 5. */
static void acknowledge(struct single *single, fl_index last)
{
    const struct fl_message reply = {.type = FL_MSG_APPEND_REPLY,
                                     .from = 2,
                                     .to = 1,
                                     .term = 5,
                                     .boot = 2,
                                     .last = last,
                                     .held = last,
                                     .number = 1};
    assert_int_equal(single_receive(single, &reply), FL_OK);
}

TEST(test_a_configuration_of_the_same_members_is_an_entry_and_answered_as_one)
{
    struct single single;
    fl_index index;
    single_init(&single, 3, 4, NULL, 0, 0);
    assert_int_equal(change(&single, &same, &index), FL_ENOTLEADER);
    single_win(&single, NULL);
    acknowledge(&single, 1);
    assert_int_equal(change(&single, &same, &index), FL_OK);
    assert_int_equal(index, 2);
    assert_int_equal(single_look(&single).members.index, 2);
    assert_int_equal(single_look(&single).last, 2);
    acknowledge(&single, 2);
    const struct fl_answer *answer = &single_last(&single, FL_WORK_ANSWER)->answer;
    assert_int_equal(answer->first, 2);
    assert_int_equal(answer->last, 2);
    assert_int_equal(answer->outcome, FL_OK);
    single_release(&single);
}

TEST(test_only_one_configuration_is_under_way_and_none_before_the_leader_has_committed)
{
    struct single single;
    fl_index index;
    single_init(&single, 3, 4, NULL, 0, 0);
    single_win(&single, NULL);
    assert_int_equal(change(&single, &same, &index), FL_EBUSY); /* Nothing of its term is committed. */
    acknowledge(&single, 1);
    assert_int_equal(change(&single, &same, &index), FL_OK);
    assert_int_equal(change(&single, &same, &index), FL_EBUSY);
    acknowledge(&single, 2);
    assert_int_equal(change(&single, &same, &index), FL_OK);
    acknowledge(&single, 3);
    assert_int_equal(fl_raft_transfer(single.raft, single.now, 2), FL_OK);
    assert_int_equal(change(&single, &same, &index), FL_EBUSY);
    single_release(&single);
}

TEST(test_other_voters_are_refused_at_once_and_so_is_one_entry_too_many)
{
    static const struct fl_member kinds[] = {{1, FL_VOTER}, {2, FL_VOTER}, {3, FL_LEARNER}},
                                  ids[] = {{1, FL_VOTER}, {2, FL_VOTER}, {4, FL_VOTER}};
    const struct fl_members fewer = {.count = 2, .list = voters}, other = {.count = 3, .list = ids},
                            learner = {.count = 3, .list = kinds};
    struct votes_setup setup;
    struct single single;
    fl_index index;
    votes_set_up(&setup, 3, 4);
    setup.config.uncommitted_entries_max = 1;
    votes_start(&single, &setup);
    single_win(&single, NULL);
    acknowledge(&single, 1);
    assert_int_equal(change(&single, &fewer, &index), FL_EINVAL);
    assert_int_equal(change(&single, &other, &index), FL_EINVAL);
    assert_int_equal(change(&single, &learner, &index), FL_EINVAL);
    assert_int_equal(single_propose(&single, 1, &index), FL_OK);
    assert_int_equal(change(&single, &same, &index), FL_EFULL);
    assert_int_equal(single_look(&single).last, 2);
    assert_int_equal(single_look(&single).members.index, 1);
    single_release(&single);
}

TEST(test_b21_where_a_configuration_is_cut_the_one_before_it_counts_again)
{
    static const struct fl_run other = {6, 2};
    struct single single;
    fl_index index;
    single_init(&single, 3, 4, NULL, 0, 0);
    single_win(&single, NULL);
    acknowledge(&single, 1);
    assert_int_equal(change(&single, &same, &index), FL_OK);
    struct fl_message append = single_append(3, 6, 1, 5, 1);
    append.last = 2;
    append.runs = &other;
    append.run_count = 1;
    assert_int_equal(single_receive(&single, &append), FL_OK);
    assert_int_equal(single_look(&single).members.index, 1);
    assert_int_equal(single_look(&single).members.count, 3);
    single_release(&single);
}

TEST(test_each_voter_still_confirms_its_own_read_after_a_learner_has_left)
{
    static const struct fl_member list[] = {{4, FL_LEARNER}, {1, FL_VOTER}, {2, FL_VOTER}, {3, FL_VOTER}};
    struct single single;
    struct fl_raft_config config;
    fl_index index;
    fl_raft_config_init(&config);
    config.id = 1;
    config.pre_vote = false;
    single_init_with(&single, &config,
                     &(struct fl_raft_start){.term = 4, .members = {.count = 4, .list = list}});
    single_win(&single, NULL);
    acknowledge(&single, 1);
    assert_int_equal(change(&single, &same, &index), FL_OK);
    for (fl_id id = 2; id <= 3; id++) {
        const struct fl_message read = {.type = FL_MSG_READ, .from = id, .to = 1, .term = 5, .number = 1};
        assert_int_equal(single_receive(&single, &read), FL_OK);
        assert_non_null(single_sent(&single, FL_MSG_READ_REPLY, id, 0));
    }
    single_release(&single);
}

/* The leader of `now` proposes `next`. A list is a letter for each member from 1 on: Voter, Learner, Joining,
 * Going (leaving), or none (-). The proposed list ends at an unreadable page. */
static int try_step(const char *now, const char *next)
{
    static const char letters[] = "-VLJG";
    struct fl_member lists[2][4];
    uint32_t counts[2] = {0};
    for (int side = 0; side < 2; side++)
        for (const char *text = side ? next : now, *at = text; *at; at++)
            if (*at != '-')
                lists[side][counts[side]++] = (struct fl_member){
                    (fl_id)(at - text + 1), (enum fl_member_kind)(strchr(letters, *at) - letters)};
    struct votes_setup setup;
    struct single single;
    struct guard guard;
    fl_index index;
    votes_set_up(&setup, 0, 4);
    setup.start.runs = &(struct fl_run){.term = 1, .first = 1};
    setup.start.run_count = 1;
    setup.start.last = setup.start.commit = 1;
    setup.start.members = (struct fl_members){.index = 1, .count = counts[0], .list = lists[0]};
    votes_start(&single, &setup);
    single_win(&single, NULL);
    acknowledge(&single, 2);
    guard_create(&guard, sizeof lists[1]);
    const void *list = guard_copy(&guard, lists[1], counts[1] * sizeof *lists[1]);
    const int result = change(&single, &(struct fl_members){.count = counts[1], .list = list}, &index);
    guard_destroy(&guard);
    single_release(&single);
    return result;
}

TEST(test_a_joint_configuration_is_followed_only_by_its_end_or_by_other_learners)
{
    assert_int_equal(try_step("VVGJ", "VV-V"), FL_OK);
    assert_int_equal(try_step("VVG", "VVGL"), FL_OK);
    assert_int_equal(try_step("JV", "JVL"), FL_OK); /* A leader that is joining has a vote. */
    assert_int_equal(try_step("VVG", "VVV"), FL_EINVAL);
    assert_int_equal(try_step("VVG", "VV-G"), FL_EINVAL);
}

TEST(test_a_change_leaves_at_least_one_voter)
{
    assert_int_equal(try_step("VVV", "GGV"), FL_OK);
    assert_int_equal(try_step("VVV", "GGG"), FL_EINVAL);
    assert_int_equal(try_step("VVV", "GGGL"), FL_EINVAL);
}

TEST(test_a_list_that_names_a_member_twice_is_refused)
{
    static const struct fl_member twice[] = {{1, FL_VOTER}, {2, FL_VOTER}, {3, FL_VOTER}, {2, FL_VOTER}};
    struct single single;
    fl_index index;
    single_init(&single, 3, 4, NULL, 0, 0);
    single_win(&single, NULL);
    acknowledge(&single, 1);
    assert_int_equal(change(&single, &(struct fl_members){.count = 4, .list = twice}, &index), FL_EINVAL);
    single_release(&single);
}

TEST(test_a_removed_learner_is_not_told_of_the_commit_that_it_waited_for)
{
    struct votes_setup setup;
    struct single single;
    fl_index index;
    votes_set_up(&setup, 4, 4);
    setup.list[3].kind = FL_LEARNER;
    votes_start(&single, &setup);
    single_win(&single, NULL);
    acknowledge(&single, 1);
    assert_int_equal(single_propose(&single, 1, &index), FL_OK);
    const struct fl_message reply = {
        .type = FL_MSG_APPEND_REPLY, .from = 4, .to = 1, .term = 5, .last = 2, .held = 2, .number = 1};
    assert_int_equal(single_receive(&single, &reply), FL_OK);
    fl_raft_hurry(single.raft, 4, 2);
    assert_int_equal(change(&single, &same, &index), FL_OK);
    single_clear(&single);
    acknowledge(&single, 3);
    assert_null(single_sent(&single, FL_MSG_APPEND, 4, 0));
    single_release(&single);
}
