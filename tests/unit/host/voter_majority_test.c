/* voter_majority_test.c - which sets of members count as a majority for their files and options. */
#include "host/node/host.h"
#include "host/observe.h"
#include "support/test.h"

#include <string.h>

/* The members have the ids from 1 on. The node is valid until the next call. */
static struct fl_node *create(const enum fl_member_kind *kinds, uint32_t count)
{
    static struct fl_node storage;
    struct fl_node *node = memset(&storage, 0, sizeof storage);
    node->roster.count = count;
    for (uint32_t k = 0; k < count; k++) {
        node->roster.kinds[k] = kinds[k];
        node->roster.members[k].id = k + 1;
    }
    return node;
}

TEST(test_learners_and_strangers_are_not_counted)
{
    const enum fl_member_kind kinds[] = {FL_VOTER, FL_VOTER, FL_VOTER, FL_LEARNER, FL_LEARNER};
    struct fl_node *node = create(kinds, 5);
    assert_true(fl__node_is_majority(node, (const fl_id[]){1, 3}, 2));
    assert_false(fl__node_is_majority(node, (const fl_id[]){1, 4, 5}, 3));
    assert_false(fl__node_is_majority(node, (const fl_id[]){1, 8, 9}, 3));
}

TEST(test_changing_voters_need_a_majority_of_both_sets)
{
    const enum fl_member_kind kinds[] = {FL_VOTER, FL_VOTER, FL_LEAVING, FL_JOINING};
    struct fl_node *node = create(kinds, 4);
    assert_false(fl__node_is_majority(node, (const fl_id[]){1, 3}, 2));
    assert_false(fl__node_is_majority(node, (const fl_id[]){1, 4}, 2));
    assert_true(fl__node_is_majority(node, (const fl_id[]){1, 3, 4}, 3));
}
