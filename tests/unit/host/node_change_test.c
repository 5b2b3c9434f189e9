/* node_change_test.c - members come, go and are replaced while the cluster works. */
#include <fairlead/backup.h>

#include "host/node/host.h"
#include "host/node/roster.h"
#include "log/log.h"
#include "support/harm_nodes.h"
#include "support/nodes.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

/* A change that was asked for, and what was answered. */
struct asked {
    uint32_t answers;
    struct fl_change_outcome outcome;
};

static void on_done(void *context, const struct fl_change_outcome *outcome)
{
    struct asked *asked = context;
    asked->answers++;
    asked->outcome = *outcome;
}

/* On whoever leads, and again if another one leads meanwhile; until there is a definite answer. */
static struct fl_change_outcome change(struct nodes *nodes, const struct fl_node_change *what)
{
    for (uint32_t round = 0; round < 50; round++) {
        struct asked asked = {0};
        uint32_t leader = nodes_await_leader(nodes);
        if (fl_node_change(nodes->hosts[leader].node, what, on_done, &asked) != FL_OK)
            continue;
        while (asked.answers == 0)
            nodes_run(nodes, 10000);
        nodes_run(nodes, 10000);
        assert_int_equal(asked.answers, 1);
        if (asked.outcome.result != FL_ENOTLEADER && asked.outcome.result != FL_EUNKNOWN)
            return asked.outcome;
    }
    fail_msg("seed %llu: a change is never answered", (unsigned long long)nodes->seed);
    return (struct fl_change_outcome){0};
}

static const struct fl_node_member contact = {
    .name = "n0", .address = "127.0.0.1:7000", .client = "127.0.0.1:1"};
static const struct fl_node_join joins = {.contacts = &contact, .contact_count = 1};

/* Starts one more node, which waits to be taken up. */
static uint32_t start_joiner(struct nodes *nodes)
{
    uint32_t n = nodes_add(nodes);
    nodes->hosts[n].join = &joins;
    assert_int_equal(nodes_open(nodes, n), FL_OK);
    return n;
}

static struct fl_change_outcome add(struct nodes *nodes, uint32_t n)
{
    const struct fl_node_status status = nodes_status(nodes, n);
    return change(nodes, &(struct fl_node_change){.what = FL_CHANGE_ADD,
                                                  .name = status.name,
                                                  .id = status.id,
                                                  .address = nodes->hosts[n].node->advertise});
}

static struct fl_change_outcome drop(struct nodes *nodes, const char *name, bool is_forced)
{
    return change(nodes,
                  &(struct fl_node_change){.what = FL_CHANGE_REMOVE, .name = name, .is_forced = is_forced});
}

/* Until no change is under way on any member that the leader names, and each of them knows the same. */
static void await_rest(struct nodes *nodes)
{
    for (uint32_t k = 0; k < 2000; k++) {
        struct fl_node_status leader = nodes_status(nodes, nodes_await_leader(nodes));
        uint32_t same = 0;
        for (uint32_t n = 0; n < nodes->count; n++) {
            struct fl_node_status status = nodes_status(nodes, n);
            for (uint32_t p = 0; p < leader.peer_count; p++)
                same += leader.peers[p].member.id == status.id && status.members == leader.members &&
                        status.commit >= status.members;
        }
        if (!leader.is_changing && same == leader.peer_count && leader.commit >= leader.members)
            return;
        nodes_run(nodes, 10000);
    }
    fail_msg("seed %llu: a change never ends", (unsigned long long)nodes->seed);
}

static uint32_t voters(const struct nodes *nodes, uint32_t n)
{
    struct fl_node_status status = nodes_status(nodes, n);
    uint32_t count = 0;
    for (uint32_t k = 0; k < status.peer_count; k++)
        count += status.peers[k].voter;
    return count;
}

static void begin(struct nodes *nodes, uint32_t count, uint64_t seed)
{
    nodes_init(nodes, count, seed);
    nodes_open_all(nodes);
    (void)nodes_await_leader(nodes);
    for (uint32_t k = 0; k < 20; k++)
        nodes_propose(nodes, k % count);
    assert_true(nodes_settle(nodes, 20 * NODES_SECOND));
}

TEST(test_a_new_member_gets_the_log_and_then_votes)
{
    struct nodes nodes;
    begin(&nodes, 3, 1);
    uint32_t n = start_joiner(&nodes);
    nodes_run(&nodes, 3 * NODES_SECOND);
    assert_true(fl_node_joins(nodes.hosts[n].node, NULL)); /* Nobody takes it up by itself. */
    assert_int_equal(nodes_status(&nodes, n).last, 0);
    struct fl_change_outcome outcome = add(&nodes, n);
    assert_int_equal(outcome.result, FL_OK);
    await_rest(&nodes);
    assert_false(fl_node_joins(nodes.hosts[n].node, NULL));
    assert_int_equal(voters(&nodes, 0), 4);
    assert_int_equal(voters(&nodes, n), 4);
    nodes_propose(&nodes, n);
    assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
    fl_index last = nodes_status(&nodes, n).last;
    assert_int_equal(add(&nodes, n).result, FL_OK); /* Asking again changes nothing. */
    nodes_run(&nodes, NODES_SECOND);
    assert_int_equal(nodes_status(&nodes, n).last, last);
    nodes_end(&nodes);
}

/* Its first answer is the whole log, with a list of members from each change. */
TEST(test_changes_of_members_are_told_with_their_names_and_old_ones_are_not)
{
    struct nodes nodes;
    begin(&nodes, 3, 1);
    for (uint32_t round = 0; round < 2; round++) {
        uint32_t n = start_joiner(&nodes), told = 0;
        assert_int_equal(add(&nodes, n).result, FL_OK);
        await_rest(&nodes);
        const struct nodes_event *last = NULL;
        for (uint32_t k = 0; k < nodes.hosts[n].event_count; k++) {
            const struct nodes_event *event = &nodes.hosts[n].events[k];
            last = event->event.kind == FL_NODE_MEMBERS ? event : last;
            told += last == event;
        }
        assert_int_equal(told, 3); /* As a learner, as a new voter, and as one like the others. */
        assert_int_equal(last->event.index, nodes_status(&nodes, n).members);
        assert_non_null(strstr(last->text, round == 0 ? "n0, n1, n2, n3" : "n0, n1, n2, n3, n4"));
        assert_null(strstr(last->text, "vote"));
    }
    nodes_end(&nodes);
}

TEST(test_nobody_votes_before_it_has_the_log)
{
    struct nodes nodes;
    begin(&nodes, 3, 5);
    for (uint32_t k = 0; k < 500; k++)
        nodes_propose(&nodes, k % 3);
    assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
    uint32_t n = start_joiner(&nodes), leader = nodes_await_leader(&nodes);
    const fl_index last = nodes_status(&nodes, leader).last;
    const fl_id id = nodes_status(&nodes, n).id;
    assert_int_equal(add(&nodes, n).result, FL_OK);
    for (bool votes = false; !votes; nodes_run(&nodes, 100)) {
        const struct fl_node_status status = nodes_status(&nodes, leader);
        for (uint32_t k = 0; k < status.peer_count; k++) {
            if (status.peers[k].member.id != id || !status.peers[k].voter)
                continue;
            votes = true;
            assert_true(status.peers[k].match >= last);
        }
    }
    nodes_end(&nodes);
}

static bool agree(void *context, const struct fl_remains *remains)
{
    (void)context;
    return remains->last > 0;
}

/* Its log names the old members; those that come get none of that, also under the same names. */
TEST(test_a_node_that_was_recovered_takes_up_new_members)
{
    struct nodes nodes;
    struct fl_error_report report;
    begin(&nodes, 3, 21);
    for (uint32_t n = 0; n < 3; n++)
        nodes_close(&nodes, n);
    struct fl_io *io = fl__memory_create(nodes.world, nodes.hosts[0].disk);
    assert_int_equal(fl_node_recover(io, "data", agree, NULL, nodes.cluster_id, &report), FL_OK);
    fl__memory_destroy(io);
    nodes.founders = 1;
    assert_int_equal(nodes_open(&nodes, 0), FL_OK);
    for (uint32_t n = 1; n < 3; n++) {
        nodes_wipe(&nodes, n);
        nodes.hosts[n].join = &joins;
        assert_int_equal(nodes_open(&nodes, n), FL_OK);
        nodes_run(&nodes, NODES_SECOND);
        assert_int_equal(add(&nodes, n).result, FL_OK);
        await_rest(&nodes);
        /* Entries of the lost cluster, which name its members, are not for this one. */
        assert_true(nodes_status(&nodes, n).compacted >= nodes.hosts[0].node->owner.first);
    }
    assert_int_equal(voters(&nodes, 2), 3);
    nodes_propose(&nodes, 2);
    assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
    nodes_end(&nodes);
}

TEST(test_a_member_that_is_removed_takes_no_part_any_more)
{
    struct nodes nodes;
    begin(&nodes, 3, 2);
    uint32_t leader = nodes_await_leader(&nodes), n = (leader + 1) % 3;
    char name[FL_NAME_MAX];
    snprintf(name, sizeof name, "n%u", n);
    struct fl_change_outcome outcome = drop(&nodes, name, false);
    assert_int_equal(outcome.result, FL_EREFUSED);
    assert_int_equal(outcome.why, FL_CHANGE_WEAKENS);
    assert_int_equal(outcome.voters_now, 3);
    assert_int_equal(outcome.up_now, 3);
    assert_int_equal(outcome.voters_then, 2);
    assert_int_equal(outcome.needed_then, 2);
    assert_int_equal(drop(&nodes, name, true).result, FL_OK);
    await_rest(&nodes);
    assert_int_equal(voters(&nodes, leader), 2);
    nodes_run(&nodes, 5 * NODES_SECOND);
    assert_true(nodes_status(&nodes, n).damaged);
    assert_non_null(strstr(nodes_status(&nodes, n).damage, "no longer a member"));
    assert_int_equal(nodes_await_leader(&nodes), leader);
    outcome = drop(&nodes, name, false); /* It is gone already. */
    assert_int_equal(outcome.result, FL_OK);
    assert_int_equal(outcome.why, FL_CHANGE_NO_MEMBER);
    nodes_propose(&nodes, leader);
    assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
    nodes_end(&nodes);
}

/* A newcomer's log names it first, and it is asked. It does not know who has come since. */
TEST(test_who_is_refused_only_by_one_that_was_removed_is_not_damaged)
{
    struct nodes nodes;
    char removed[FL_NAME_MAX];
    begin(&nodes, 3, 2);
    for (uint32_t k = 0; k < 1500; k++)
        nodes_propose(&nodes, k % 3);
    assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
    snprintf(removed, sizeof removed, "n%u", (nodes_await_leader(&nodes) + 1) % 3);
    assert_int_equal(drop(&nodes, removed, true).result, FL_OK);
    await_rest(&nodes);
    uint32_t n = start_joiner(&nodes);
    assert_int_equal(add(&nodes, n).result, FL_OK);
    for (uint32_t k = 0; k < 300; k++) {
        nodes_run(&nodes, 10000);
        assert_false(nodes_status(&nodes, n).damaged);
    }
    assert_int_equal(voters(&nodes, n), 3);
    nodes_end(&nodes);
}

/* Whoever sends commands to it all the time learns of each what became of it. */
TEST(test_who_is_removed_leaves_no_outcome_unknown)
{
    struct nodes nodes;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        struct asked asked = {0};
        begin(&nodes, 4, seed);
        nodes_slow_disks(&nodes, 10000);
        uint32_t leader = nodes_await_leader(&nodes), n = (leader + 1) % 4;
        char name[FL_NAME_MAX];
        snprintf(name, sizeof name, "n%u", n);
        const struct fl_node_change removal = {.what = FL_CHANGE_REMOVE, .name = name, .is_forced = true};
        assert_int_equal(fl_node_change(nodes.hosts[leader].node, &removal, on_done, &asked), FL_OK);
        for (uint32_t k = 0; k < 800; k++) {
            nodes_propose(&nodes, n);
            nodes_run(&nodes, 2000);
        }
        assert_int_equal(asked.outcome.result, FL_OK);
        assert_true(nodes_status(&nodes, n).is_leaving);
        assert_false(nodes_status(&nodes, leader).is_leaving);
        nodes_close(&nodes, n);
        uint32_t done = 0;
        for (const struct nodes_ask *one = nodes.asks; one; one = one->next) {
            assert_int_not_equal(one->outcome, FL_EUNKNOWN);
            done += one->outcome == FL_OK;
        }
        assert_true(done > 40); /* Until its clients could know of it they were served. */
        nodes_end(&nodes);
    }
}

/* It is stopped as soon as that is answered: with an answer too early, no majority would be left. */
TEST(test_who_is_removed_may_stop_at_once)
{
    struct nodes nodes;
    for (uint64_t seed = 1; seed <= 20; seed++) {
        begin(&nodes, 2, seed);
        uint32_t leader = nodes_await_leader(&nodes), n = 1 - leader;
        fl_index before = nodes_status(&nodes, leader).members;
        struct fl_change_outcome outcome = drop(&nodes, nodes_status(&nodes, n).name, true);
        assert_int_equal(outcome.result, FL_OK);
        assert_true(outcome.index > before);
        nodes_kill(&nodes, n);
        nodes_run(&nodes, 5 * NODES_SECOND);
        struct fl_node_status status = nodes_status(&nodes, leader);
        assert_int_equal(status.role, FL_LEADER);
        assert_int_equal(status.peer_count, 1);
        assert_int_equal(status.commit, status.last);
        nodes_end(&nodes);
    }
}

TEST(test_a_leader_that_is_removed_hands_over_first)
{
    struct nodes nodes;
    begin(&nodes, 4, 3);
    uint32_t leader = nodes_await_leader(&nodes);
    char name[FL_NAME_MAX];
    snprintf(name, sizeof name, "n%u", leader);
    fl_term term = nodes_status(&nodes, leader).term;
    assert_int_equal(drop(&nodes, name, false).result, FL_OK);
    uint32_t next = nodes_await_leader(&nodes);
    assert_int_not_equal(next, leader);
    assert_int_equal(nodes_status(&nodes, next).term, term + 1);
    await_rest(&nodes);
    assert_int_equal(voters(&nodes, next), 3);
    nodes_end(&nodes);
}

/* Its disk is lost: the same machine comes back with an empty one. */
TEST(test_a_lost_disk_is_replaced_under_the_same_name)
{
    struct nodes nodes;
    begin(&nodes, 3, 4);
    uint32_t leader = nodes_await_leader(&nodes), n = (leader + 1) % 3;
    fl_id old = nodes_status(&nodes, n).id;
    nodes_close(&nodes, n);
    nodes_wipe(&nodes, n);
    nodes_run(&nodes, 2 * NODES_SECOND);
    nodes.hosts[n].join = &joins;
    assert_int_equal(nodes_open(&nodes, n), FL_OK);
    const struct fl_node_status status = nodes_status(&nodes, n);
    const struct fl_node_change replace = {.what = FL_CHANGE_REPLACE,
                                           .name = status.name,
                                           .id = status.id,
                                           .address = nodes.hosts[n].node->advertise};
    assert_int_equal(change(&nodes, &replace).result, FL_OK);
    await_rest(&nodes);
    assert_int_equal(voters(&nodes, leader), 3);
    assert_null(fl__roster_find(&nodes.hosts[leader].node->roster, old));
    assert_int_equal(nodes_told(&nodes, n, FL_NODE_REFUSED), 0); /* Not by itself, at its old address. */
    assert_false(nodes_status(&nodes, n).damaged);
    assert_int_equal(change(&nodes, &replace).result, FL_OK);
    nodes_propose(&nodes, n);
    assert_true(nodes_settle(&nodes, 20 * NODES_SECOND));
    nodes_end(&nodes);
}

/* ---------------------------------------------------------------------------------------------- by chance */

#define STEPS 30
#define ASKED_MAX 2000

struct life {
    struct nodes nodes;
    struct asked asked[ASKED_MAX];
    uint32_t asked_count;
    int wiped; /* The host whose disk was lost, until its successor votes; -1: none. */
    uint32_t added, removed, replaced, harmed;
};

static void ask(struct life *life, const struct fl_node_change *what)
{
    for (uint32_t n = 0; n < life->nodes.count; n++) {
        struct fl_node *node = life->nodes.hosts[n].node;
        struct asked *asked = &life->asked[life->asked_count];
        if (!node || nodes_status(&life->nodes, n).role != FL_LEADER)
            continue;
        assert_true(life->asked_count + 1 < ASKED_MAX);
        life->asked_count += fl_node_change(node, what, on_done, asked) == FL_OK;
        return;
    }
}

/* As a server does it: whoever waits to be taken up asks for it again and again. */
static void ask_to_join(struct life *life)
{
    for (uint32_t n = 0; n < life->nodes.count; n++) {
        const struct nodes_host *host = &life->nodes.hosts[n];
        if (!host->node || !fl_node_joins(host->node, NULL))
            continue;
        const struct fl_node_status status = nodes_status(&life->nodes, n);
        ask(life, &(struct fl_node_change){.what = FL_CHANGE_REPLACE,
                                           .name = status.name,
                                           .id = status.id,
                                           .address = host->node->advertise});
    }
}

static void start(struct life *life, uint32_t n)
{
    if (!life->nodes.hosts[n].node && nodes_open(&life->nodes, n) != FL_OK)
        fail_msg("seed %llu: node %u: %s", (unsigned long long)life->nodes.seed, n,
                 life->nodes.hosts[n].report.text);
}

/* All of at least three voters run. */
static bool can_spare_one(struct nodes *nodes)
{
    const struct fl_node_status leader = nodes_status(nodes, nodes_await_leader(nodes));
    uint32_t count = 0, up = 0;
    for (uint32_t k = 0; k < leader.peer_count; k++) {
        count += leader.peers[k].voter;
        up += leader.peers[k].voter && leader.peers[k].up;
    }
    return !leader.is_changing && count >= 3 && up == count;
}

static bool is_any_damaged(const struct nodes *nodes)
{
    for (uint32_t n = 0; n < nodes->count; n++)
        if (nodes->hosts[n].node && fl__wal_hole(nodes->hosts[n].node->wal, 0))
            return true;
    return false;
}

/* Another disk may be lost once the one before is made up for. */
static void lose_disk(struct life *life, uint32_t n)
{
    struct nodes *nodes = &life->nodes;
    if (life->wiped >= 0) {
        const struct fl_node_status status = nodes_status(nodes, (uint32_t)life->wiped);
        for (uint32_t k = 0; k < status.peer_count; k++)
            if (status.peers[k].self && status.peers[k].kind == FL_VOTER && status.commit >= status.members)
                life->wiped = -1;
    }
    if (life->wiped >= 0 || !nodes_settle(nodes, NODES_SECOND) || !can_spare_one(nodes) ||
        is_any_damaged(nodes))
        return;
    nodes_close(nodes, n);
    nodes_wipe(nodes, n);
    nodes->hosts[n].join = &joins;
    life->wiped = (int)n;
    life->replaced++;
    start(life, n);
}

/* Payloads of its log, and who the members are. All others have them. */
static void lose_entries(struct life *life, uint32_t n)
{
    struct nodes *nodes = &life->nodes;
    if (!nodes->hosts[n].node || life->wiped >= 0 || !nodes_settle(nodes, NODES_SECOND) ||
        !can_spare_one(nodes) || is_any_damaged(nodes))
        return;
    const struct fl_node_status status = nodes_status(nodes, n);
    const uint64_t count = status.last - status.compacted;
    nodes_close(nodes, n);
    if (status.members > status.compacted)
        nodes_damage(nodes, n, status.members);
    for (uint64_t k = nodes_random(nodes, 3); k > 0 && count > 0; k--) {
        const fl_index index = status.compacted + 1 + nodes_random(nodes, count);
        if (index != status.members)
            nodes_damage(nodes, n, index);
    }
    life->harmed++;
    if (nodes_random(nodes, 2))
        start(life, n);
}

static void befall(struct life *life, uint32_t n)
{
    struct nodes *nodes = &life->nodes;
    uint32_t other = (uint32_t)nodes_random(nodes, nodes->count);
    char name[FL_NAME_MAX];
    switch (nodes_random(nodes, 10)) {
    case 0:
        nodes_crash(nodes, n, FL__SURVIVES_SOME, nodes_random(nodes, 1000));
        break;
    case 1:
        nodes_kill(nodes, n);
        break;
    case 2:
        if (other != n)
            nodes_link(nodes, n, other, nodes_random(nodes, 2));
        break;
    case 3:
        lose_disk(life, n);
        break;
    case 4:
        if (nodes->count < 7) {
            n = nodes_add(nodes);
            nodes->hosts[n].join = &joins;
            life->added++;
        }
        break;
    case 5:
        snprintf(name, sizeof name, "n%u", n);
        ask(life, &(struct fl_node_change){
                      .what = FL_CHANGE_REMOVE, .name = name, .is_forced = nodes_random(nodes, 2)});
        life->removed++;
        break;
    case 7:
        lose_entries(life, n);
        break;
    case 8:
        if (nodes->hosts[n].node && fl_node_snapshot(nodes->hosts[n].node) == FL_OK)
            nodes_run(nodes, 10000);
        break;
    case 6:
        if (nodes->hosts[n].node && fl_node_transfer(nodes->hosts[n].node, NULL) == FL_OK)
            nodes_run(nodes, 10000);
        break;
    default:
        start(life, n);
        break;
    }
}

/* Who is no member any more, or never came to be one, is left out. */
static void make_peace(struct life *life)
{
    struct nodes *nodes = &life->nodes;
    for (uint32_t a = 0; a < nodes->count; a++)
        for (uint32_t b = 0; b < nodes->count; b++)
            if (a != b)
                nodes_link(nodes, a, b, true);
    for (uint32_t n = 0; n < nodes->count; n++)
        start(life, n);
    nodes_run(nodes, 10 * NODES_SECOND);
    for (uint32_t k = 0; k < 20; k++) {
        ask_to_join(life);
        nodes_run(nodes, NODES_SECOND / 2);
    }
    await_rest(nodes);
    const struct fl_node_status leader = nodes_status(nodes, nodes_await_leader(nodes));
    for (uint32_t n = 0; n < nodes->count; n++) {
        bool is_member = false;
        for (uint32_t k = 0; k < leader.peer_count; k++)
            is_member |= leader.peers[k].member.id == nodes_status(nodes, n).id;
        assert_true(is_member || !fl_node_joins(nodes->hosts[n].node, NULL)); /* All were taken up. */
        if (!is_member)
            nodes_close(nodes, n);
    }
}

static void live(struct life *life, uint64_t seed)
{
    struct nodes *nodes = &life->nodes;
    memset(life, 0, sizeof *life);
    life->wiped = -1;
    nodes_init(nodes, 1 + (uint32_t)(seed % 4), seed);
    nodes_open_all(nodes);
    (void)nodes_await_leader(nodes);
    for (uint32_t step = 0; step < STEPS; step++) {
        befall(life, (uint32_t)nodes_random(nodes, nodes->count));
        for (uint32_t k = 0; k < 5; k++)
            nodes_propose(nodes, (uint32_t)nodes_random(nodes, nodes->count));
        ask_to_join(life);
        nodes_run(nodes, nodes_random(nodes, 2 * NODES_SECOND));
    }
    make_peace(life);
    for (uint32_t n = 0; n < nodes->count; n++)
        nodes_propose(nodes, n);
    nodes_must_settle(nodes, 30 * NODES_SECOND);
    for (uint32_t k = 0; k < life->asked_count; k++)
        assert_int_equal(life->asked[k].answers, 1);
    nodes_end(nodes);
}

TEST(test_whatever_happens_no_change_of_members_loses_anything)
{
    static struct life life;
    uint64_t lives = seeds_count(60, 600);
    uint32_t harmed = 0;
    for (uint64_t seed = 1; seed <= lives; seed++) {
        live(&life, seed);
        harmed += life.harmed;
    }
    assert_true(harmed > 0 || lives < 60);
}
