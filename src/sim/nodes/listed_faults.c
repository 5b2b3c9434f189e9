/* listed_faults.c - what happens to a cluster whose nodes start from a list of members.
 *
 * The fault phase is a series of episodes: the bootstrap, and then new addresses, lost volumes, a volume that
 * returns, growth, a removal, a namesake or a needless restore. Each begins with a whole cluster, has the
 * usual faults for a while, and ends when the cluster is whole again (V17). The steps of a start are short,
 * and random faults seldom hit them. So more faults are aimed at the moments after a node has made a step.
 *
 * Where the nodes must wait for good, the operator finds the lost volumes again in the end. For Raft that is
 * a long crash, so all rules about the clients' writes hold in these runs too. */
#include "sim/nodes/listed_faults.h"

#include "host/node/configuration.h"
#include "host/node/host.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/harm.h"
#include "sim/nodes/listed_cluster.h"
#include "sim/nodes/power.h"
#include "sim/nodes/rot.h"

#include <inttypes.h>
#include <string.h>

#define EPISODES 3 /* After the bootstrap. */
#define TROUBLE_US (3 * FL__SECOND)
#define HEALING_US (120 * FL__SECOND)
#define OPERATOR_EVERY_US (100 * FL__MILLISECOND)
#define PATIENCE_US (60 * FL__SECOND)
#define STEP_EVENTS 8
#define PAUSE_TIMEOUTS_MAX 3 /* No pause lasts for more election time-outs. */
#define AIMED_FAULTS_MAX 4
#define ADDRESS_COUNT 12
#define SLOW_CLIENTS_US (200 * FL__MILLISECOND)

struct episode {
    struct fl_sim_life *life;
    struct fl__listed_cluster *list;
    struct fl__chance *chance;
    fl_time_us think_us; /* The plan's, which holds during the faults. */
    uint32_t aimed_left;
    uint32_t victims; /* The nodes whose volumes may be lost at any time, as bits. */
    bool is_calm, may_move;
    bool has_lost, has_lost_learner, has_crashed_founder;
    fl_time_us founder_lost_at;     /* When a founder lost its log before the first commit; 0: none has. */
    struct fl__life_node *leaving;  /* The operator removes it; NULL: none. */
    struct fl__life_node *returned; /* It has its old volume again; NULL: none has. */
    fl_id returned_id;
    struct fl__disk *volumes[FL__LIFE_NODES_MAX]; /* Lost, and to be found again. */
};

static uint32_t count_of(uint32_t nodes)
{
    return (uint32_t)__builtin_popcount(nodes);
}

static uint32_t listed_nodes(const struct episode *episode)
{
    return (1u << episode->list->listed_count) - 1;
}

/* `count` of these nodes, as bits. */
static uint32_t draw_nodes(struct episode *episode, uint32_t nodes, uint32_t count)
{
    while (count_of(nodes) > count)
        nodes &= ~(1u << fl__chance_below(episode->chance, episode->life->plan.count));
    return nodes;
}

static struct fl__life_node *draw_node(struct episode *episode, uint32_t nodes)
{
    return &episode->life->nodes[__builtin_ctz(draw_nodes(episode, nodes, 1))];
}

/* All members but one listed node, which keeps its data. */
static uint32_t draw_dispensable(struct episode *episode)
{
    return episode->list->members & ~draw_nodes(episode, episode->list->members & listed_nodes(episode), 1);
}

static void mark(const struct episode *episode, bool is_reached, enum fl__mark point)
{
    if (is_reached && !episode->life->result->failed)
        fl__mark(episode->life->result, point);
}

/* ---------------------------------------------------------------------------------- what an operator does */

/* The nodes start again when the run goes on, unless they are halted. */
static void stop(struct episode *episode, uint32_t nodes)
{
    struct fl_sim_life *life = episode->life;
    for (uint32_t n = 0; n < life->plan.count; n++)
        if (nodes >> n & 1 && fl__node_runs(&life->nodes[n]))
            fl__node_die(&life->nodes[n], fl__chance_is(episode->chance, 500));
    for (uint32_t n = 0; n < life->plan.count; n++) {
        if (!(nodes >> n & 1))
            continue;
        fl__node_await_off(&life->nodes[n]);
        life->nodes[n].start_at = fl__life_now(life) + fl__chance_octave(episode->chance, 1, 500000);
    }
}

static void set_halted(struct episode *episode, uint32_t nodes, bool is_halted)
{
    for (uint32_t n = 0; n < episode->life->plan.count; n++)
        if (nodes >> n & 1)
            episode->life->nodes[n].is_halted = is_halted;
    if (is_halted)
        stop(episode, nodes);
}

static void lose_volumes(struct episode *episode, uint32_t nodes)
{
    stop(episode, nodes);
    for (uint32_t n = 0; n < episode->life->plan.count; n++)
        if (nodes >> n & 1)
            fl__node_wipe(&episode->life->nodes[n]);
}

static void mislay_volumes(struct episode *episode, uint32_t nodes)
{
    stop(episode, nodes);
    for (uint32_t n = 0; n < episode->life->plan.count; n++) {
        struct fl__life_node *node = &episode->life->nodes[n];
        if (!(nodes >> n & 1))
            continue;
        episode->volumes[n] = node->disk;
        node->disk = fl__disk_create();
        fl__node_wipe(node);
    }
}

static void find_volumes(struct episode *episode, uint32_t nodes)
{
    lose_volumes(episode, nodes);
    for (uint32_t n = 0; n < episode->life->plan.count; n++) {
        struct fl__life_node *node = &episode->life->nodes[n];
        if (!(nodes >> n & 1))
            continue;
        fl__disk_destroy(node->disk);
        node->disk = episode->volumes[n];
        fl__life_tell(node, "healed", false, "gets its OLD VOLUME back");
    }
    episode->list->lacks_quorum = episode->list->hides_data = false;
}

/* There are few addresses, so a node often gets one that another has had. */
static void draw_address(struct episode *episode, char out[FL_ADDRESS_MAX])
{
    const struct fl_sim_life *life = episode->life;
    char address[FL_ADDRESS_MAX];
    for (bool is_taken = true; is_taken;) {
        snprintf(address, sizeof address, "127.0.0.1:%" PRIu64,
                 7601 + 10 * fl__chance_below(episode->chance, ADDRESS_COUNT));
        is_taken = false;
        for (uint32_t n = 0; n < life->plan.count; n++)
            is_taken |= strcmp(life->nodes[n].peer, address) == 0;
    }
    memcpy(out, address, sizeof address);
}

/* Two members that no list names cannot find each other if both move. So only one of them ever does. */
static uint32_t movable_nodes(const struct episode *episode)
{
    return episode->list->members & (listed_nodes(episode) | (1u << episode->life->plan.count) / 2);
}

static void move(struct episode *episode, uint32_t nodes)
{
    char text[FL_ADDRESS_MAX + 16];
    stop(episode, nodes);
    for (uint32_t n = 0; n < episode->life->plan.count; n++) {
        struct fl__life_node *node = &episode->life->nodes[n];
        if (!(nodes >> n & 1))
            continue;
        draw_address(episode, node->peer);
        snprintf(text, sizeof text, "MOVES to %s", node->peer);
        fl__life_tell(node, "restarted", false, text);
    }
    episode->list->edition += (nodes & listed_nodes(episode)) != 0;
}

/* A node that waits, and one that no list names, can be found only through the addresses in its own list. */
static void hand_out_list(struct episode *episode)
{
    for (uint32_t n = 0; n < episode->life->plan.count; n++) {
        const struct fl__life_node *node = &episode->life->nodes[n];
        const bool seeks_member = node->listed->startup.is_asking;
        if (fl__node_runs(node) && node->listed->edition != episode->list->edition &&
            (fl__listed_node_is_discovering(node) || seeks_member || n >= episode->list->listed_count))
            stop(episode, 1u << n);
    }
}

static void ignore_outcome(void *context, const struct fl_change_outcome *outcome)
{
    (void)context;
    (void)outcome;
}

static void remove_members(struct episode *episode, struct fl_node *leader)
{
    const struct fl__roster *roster = &leader->roster;
    for (uint32_t k = 0; k < roster->count; k++) {
        const struct fl_node_member *member = &roster->members[k];
        const struct fl_node_change change = {
            .what = FL_CHANGE_REMOVE, .name = member->name, .id = member->id, .is_forced = true};
        const bool leaves = episode->leaving && strcmp(member->name, episode->leaving->name) == 0;
        if (leaves && fl_node_change(leader, &change, ignore_outcome, NULL) != FL_OK)
            return;
    }
}

/* A volume has returned too late if the successor has got the vote. Then the operator empties it. */
static void empty_late_volume(struct episode *episode)
{
    for (uint32_t n = 0; episode->returned && n < episode->life->plan.count; n++) {
        const struct fl_node *open = fl__listed_node_get(&episode->life->nodes[n]);
        if (!open || open->status.role != FL_LEADER || !fl__configuration_is_committed(open) ||
            fl__roster_find(&open->roster, episode->returned_id))
            continue;
        lose_volumes(episode, 1u << episode->returned->number);
        episode->returned = NULL;
    }
}

/* A founder may lose the only log of a new cluster. The others have heard of that log, and cannot know that
 * it is gone, so they wait. The operator does what their message says, and begins again. */
static void give_up_lost_bootstrap(struct episode *episode)
{
    struct fl_sim_life *life = episode->life;
    if (episode->founder_lost_at == 0 || episode->list->record.exists ||
        fl__life_now(life) < episode->founder_lost_at + PATIENCE_US)
        return;
    for (uint32_t n = 0; n < life->plan.count; n++) {
        const struct fl_node *open = fl__listed_node_get(&life->nodes[n]);
        if (open && open->roster.index > 0)
            return;
    }
    episode->founder_lost_at = 0;
    lose_volumes(episode, episode->list->members);
}

static void operate(struct episode *episode)
{
    give_up_lost_bootstrap(episode);
    empty_late_volume(episode);
    for (uint32_t n = 0; n < episode->life->plan.count; n++)
        if (episode->life->nodes[n].power == FL__POWER_ON)
            remove_members(episode, episode->life->nodes[n].node);
    if (episode->is_calm)
        hand_out_list(episode);
}

/* ------------------------------------------------------------------------------------------------- faults */

enum stage { STAGE_CLOSED, STAGE_OPEN, STAGE_CORE, STAGE_LEARNER, STAGE_VOTER };

static enum stage stage_of(const struct fl__life_node *node)
{
    const struct fl_node *open = node->power == FL__POWER_ON ? node->node : NULL;
    if (!open || !open->raft)
        return open ? STAGE_OPEN : STAGE_CLOSED;
    if (!fl__roster_find(&open->roster, open->identity.incarnation))
        return STAGE_CORE;
    return fl__roster_is_voter(&open->roster, open->identity.incarnation) ? STAGE_VOTER : STAGE_LEARNER;
}

static uint32_t sum_stages(const struct fl_sim_life *life)
{
    uint32_t sum = 0;
    for (uint32_t n = 0; n < life->plan.count; n++)
        sum += stage_of(&life->nodes[n]);
    return sum;
}

static void aim_fault(struct episode *episode)
{
    const uint32_t without = episode->life->options->without;
    const bool loses = episode->victims != 0 && fl__chance_is(episode->chance, 500);
    struct fl__life_node *node = draw_node(episode, loses ? episode->victims : episode->list->members);
    const enum stage stage = stage_of(node);
    const uint64_t way = fl__chance_below(episode->chance, 4);
    episode->aimed_left--;
    if (loses) {
        episode->has_lost |= stage != STAGE_CLOSED;
        episode->has_lost_learner |= stage == STAGE_CORE || stage == STAGE_LEARNER;
        if (stage == STAGE_VOTER && !episode->list->record.exists)
            episode->founder_lost_at = fl__life_now(episode->life);
        lose_volumes(episode, 1u << node->number);
    } else if (way == 0 && episode->may_move) {
        move(episode, 1u << node->number & movable_nodes(episode));
    } else if (way == 1 && !episode->is_calm && !(without >> FL_SIM_ISOLATE & 1)) {
        fl__harm_isolate(episode->life, node->number);
    } else if (!(without >> FL_SIM_CRASH & 1)) {
        episode->has_crashed_founder |= stage != STAGE_CLOSED && !episode->list->record.exists;
        stop(episode, 1u << node->number);
    }
}

/* Runs until one of the limits. Clients come once the cluster exists: some of them work only for a while. */
static void run(struct episode *episode, fl_time_us until, uint64_t events_max)
{
    struct fl_sim_life *life = episode->life;
    while (fl__life_now(life) < until && fl__world_events(life->world) < events_max &&
           !life->result->failed) {
        const uint32_t stages = sum_stages(life);
        const bool existed = episode->list->record.exists;
        fl__life_run(life, until, fl__world_events(life->world) + STEP_EVENTS);
        if (episode->aimed_left > 0 && sum_stages(life) > stages && fl__chance_is(episode->chance, 400)) {
            fl__life_run(life, until,
                         fl__world_events(life->world) + fl__chance_octave(episode->chance, 1, 128) - 1);
            aim_fault(episode);
        }
        if (!existed && episode->list->record.exists)
            life->work_at = fl__life_now(life);
    }
}

static void run_for(struct episode *episode, fl_time_us duration, uint64_t events)
{
    struct fl_sim_life *life = episode->life;
    const fl_time_us end = fl__life_now(life) + duration;
    const uint64_t events_max = events == UINT64_MAX ? events : fl__world_events(life->world) + events;
    while (fl__life_now(life) < end && fl__world_events(life->world) < events_max && !life->result->failed) {
        operate(episode);
        run(episode, fl__life_now(life) + OPERATOR_EVERY_US, events_max);
    }
}

/* Busy clients would cost many events while the nodes only wait. */
static void calm_down(struct episode *episode)
{
    episode->is_calm = true;
    episode->life->plan.think_us = SLOW_CLIENTS_US;
    fl__life_end_faults(episode->life);
}

static void make_trouble(struct episode *episode)
{
    struct fl_sim_life *life = episode->life;
    episode->is_calm = false;
    episode->aimed_left = (uint32_t)fl__chance_below(episode->chance, AIMED_FAULTS_MAX + 1);
    life->plan.think_us = episode->think_us;
    fl__life_resume_faults(life);
    run_for(episode, TROUBLE_US, life->options->events_max / 2 / (EPISODES + 1));
    calm_down(episode);
}

static void await_whole(struct episode *episode, uint32_t nodes)
{
    struct fl_sim_life *life = episode->life;
    const fl_time_us end = fl__life_now(life) + HEALING_US, late = fl__life_now(life) + HEALING_US / 4 * 3;
    fl__count_rule(life->result, FL__RULE_V17);
    while (!life->result->failed && !fl__listed_rules_is_whole(life, nodes, fl__life_now(life) >= late)) {
        if (fl__life_now(life) >= end)
            fl__listed_rules_fail_to_heal(life);
        run_for(episode, OPERATOR_EVERY_US, UINT64_MAX);
    }
    episode->aimed_left = 0;
    if (life->result->failed || nodes != episode->list->members)
        return;
    episode->list->learners = 0;
    episode->list->voters_min = count_of(nodes);
    episode->list->voters_from = life->nodes[__builtin_ctz(nodes)].node->roster.index;
}

static void make_trouble_and_heal(struct episode *episode)
{
    make_trouble(episode);
    await_whole(episode, episode->list->members);
}

/* ----------------------------------------------------------------------------------------------- episodes */

static void bootstrap(struct episode *episode)
{
    struct fl__listed_cluster *list = episode->list;
    if (fl__chance_is(episode->chance, 600))
        episode->victims = draw_nodes(episode, list->members, (list->listed_count - 1) / 2);
    if (fl__chance_is(episode->chance, 200)) { /* Nodes that no list names come early, and must wait. */
        list->members = (1u << episode->life->plan.count) - 1;
        set_halted(episode, list->members, false);
    }
    episode->life->work_at = FL__NEVER;
    make_trouble_and_heal(episode);
    list->was_whole = true;
    mark(episode, true, FL__MARK_LIST_BOOTSTRAPPED);
    mark(episode, episode->has_crashed_founder, FL__MARK_LIST_BOOTSTRAP_CRASHED);
    mark(episode, episode->has_lost, FL__MARK_LIST_BOOTSTRAP_LOST);
}

/* The first members learn of a longer list only when they restart. */
static void grow(struct episode *episode)
{
    struct fl__listed_cluster *list = episode->list;
    const uint32_t all = (1u << episode->life->plan.count) - 1;
    const bool are_listed = fl__chance_is(episode->chance, 400);
    if (are_listed)
        list->listed_count = episode->life->plan.count;
    episode->victims = draw_nodes(episode, all & ~list->members, count_of(list->members) >= 3);
    set_halted(episode, all & ~list->members, false);
    list->members = all;
    make_trouble_and_heal(episode);
    mark(episode, true, are_listed ? FL__MARK_LIST_GREW_LISTED : FL__MARK_LIST_GREW_UNLISTED);
}

static void move_members(struct episode *episode)
{
    const uint32_t members = episode->list->members, count = count_of(members);
    const uint32_t most = fl__chance_is(episode->chance, 500) ? count : 1;
    const uint32_t moved = draw_nodes(episode, movable_nodes(episode), most);
    move(episode, moved);
    make_trouble_and_heal(episode);
    mark(episode, count > 1, moved == members ? FL__MARK_LIST_ALL_MOVED : FL__MARK_LIST_MOVED);
}

/* These voters may have begun as learners, and still have that option. */
static void draw_learners(struct episode *episode, uint32_t nodes)
{
    episode->list->learners = fl__chance_is(episode->chance, 400) ? nodes : 0;
}

static void lose_minority(struct episode *episode)
{
    const uint32_t most = (count_of(episode->list->members) - 1) / 2;
    const uint32_t count = fl__chance_is(episode->chance, 600) ? most : 1;
    episode->victims = draw_nodes(episode, draw_dispensable(episode), count);
    draw_learners(episode, episode->victims);
    lose_volumes(episode, episode->victims);
    make_trouble_and_heal(episode);
    mark(episode, true, count > 1 ? FL__MARK_LIST_REPLACED_TWO : FL__MARK_LIST_REPLACED);
    mark(episode, episode->has_lost_learner, FL__MARK_LIST_LOST_AGAIN);
}

/* Whether a leader has a learner that is to replace the member with this id. */
static bool has_successor(const struct episode *episode, fl_id id)
{
    for (uint32_t n = 0; n < episode->life->plan.count; n++) {
        const struct fl_node *open = fl__listed_node_get(&episode->life->nodes[n]);
        for (uint32_t k = 0; open && open->status.role == FL_LEADER && k < open->roster.count; k++)
            if (open->roster.replaces[k] == id && open->roster.kinds[k] == FL_LEARNER)
                return true;
    }
    return false;
}

/* A node starts once without its volume, and gets it back just after a leader has added the empty node. */
static void return_volume(struct episode *episode)
{
    struct fl_sim_life *life = episode->life;
    struct fl__life_node *node = draw_node(episode, draw_dispensable(episode));
    const uint32_t bit = 1u << node->number;
    const fl_id id = node->node->identity.incarnation;
    const fl_time_us end = fl__life_now(life) + TROUBLE_US;
    draw_learners(episode, bit);
    mislay_volumes(episode, bit);
    while (!has_successor(episode, id) && fl__life_now(life) < end && !life->result->failed)
        run_for(episode, OPERATOR_EVERY_US, STEP_EVENTS);
    run_for(episode, OPERATOR_EVERY_US, fl__chance_octave(episode->chance, 1, 256));
    const bool was_added = has_successor(episode, id);
    find_volumes(episode, bit);
    episode->returned = node;
    episode->returned_id = id;
    make_trouble_and_heal(episode);
    mark(episode, was_added && episode->returned, FL__MARK_LIST_VOLUME_RETURNED);
}

/* Restores a snapshot of this member as a cluster of its own, on its empty volume. */
static bool restore_alone(struct fl__life_node *node, const uint8_t *backup, size_t size)
{
    struct fl_node_member self = {0};
    const struct fl_beginning beginning = {
        .directory = "data", .name = node->name, .members = &self, .member_count = 1};
    memcpy(self.name, node->name, sizeof node->name);
    memcpy(self.address, node->peer, sizeof node->peer);
    fl__disk_overwrite(node->disk, "backup", 0, backup, size);
    struct fl_io *io = fl__memory_create(node->life->world, node->disk);
    const int result = fl_backup_restore(io, "backup", &beginning, (uint8_t[16]){0}, NULL);
    fl__memory_destroy(io);
    return result == FL_OK;
}

/* The operator restores a backup on one node, while the others go on. Then the node gets its volume back. */
static void restore_beside(struct episode *episode)
{
    struct fl_sim_life *life = episode->life;
    struct fl__listed_cluster *list = episode->list;
    /* A restore makes a data member, which rightly refuses to start with the settings of a witness. */
    const uint32_t data_nodes = (1u << life->plan.data_count) - 1;
    struct fl__life_node *node = draw_node(episode, list->members & listed_nodes(episode) & data_nodes);
    const uint32_t bit = 1u << node->number;
    char path[FL__PATH_MAX];
    size_t size;
    fl__snapshot_path("data", fl__node_status_of(node).snapshot, false, path, sizeof path);
    set_halted(episode, bit, true);
    mislay_volumes(episode, bit);
    const uint8_t *backup = fl__disk_bytes(episode->volumes[node->number], path, &size);
    if (backup && restore_alone(node, backup, size)) {
        run_for(episode, fl__chance_below(episode->chance, 4 * life->plan.election_timeout_us), UINT64_MAX);
        list->restored = node;
        set_halted(episode, bit, false);
        const fl_time_us end = fl__life_now(life) + PATIENCE_US;
        while (!life->result->failed && !fl__listed_rules_has_found_rival(node, end))
            run_for(episode, OPERATOR_EVERY_US, UINT64_MAX);
    }
    find_volumes(episode, bit);
    list->restored = NULL;
    set_halted(episode, bit, false);
    await_whole(episode, list->members);
}

/* In half of these episodes the nodes with data are down at first, so only empty nodes answer. */
static void lose_majority(struct episode *episode)
{
    struct fl__listed_cluster *list = episode->list;
    const uint32_t voters = count_of(list->members);
    const uint32_t count = (uint32_t)fl__chance_from(episode->chance, (voters + 1) / 2, voters - 1);
    const uint32_t lost = draw_nodes(episode, draw_dispensable(episode), count);
    const fl_time_us wait_us = list->quiet_us + FL__SECOND;
    list->lacks_quorum = true;
    mislay_volumes(episode, lost);
    if (fl__chance_is(episode->chance, 500)) {
        set_halted(episode, list->members & ~lost, true);
        run_for(episode, wait_us, UINT64_MAX);
        set_halted(episode, list->members & ~lost, false);
    }
    make_trouble(episode);
    run_for(episode, wait_us, UINT64_MAX);
    fl__listed_rules_check_waiting(episode->life, lost);
    mark(episode, true, FL__MARK_LIST_WAITED);
    find_volumes(episode, lost);
    await_whole(episode, list->members);
}

/* The members that no list names keep dialling, with long pauses by the time the listed nodes start. Later
 * they stop, and the listed nodes must remember them. */
static void lose_listed(struct episode *episode)
{
    struct fl__listed_cluster *list = episode->list;
    const uint32_t lost = listed_nodes(episode);
    const fl_time_us quiet_us = list->quiet_us;
    const fl_time_us wait_us = 5 * episode->life->plan.election_timeout_us + 5 * FL__SECOND;
    list->quiet_us = 0;
    mislay_volumes(episode, lost);
    set_halted(episode, lost, true);
    run_for(episode, 2 * FL__SECOND, UINT64_MAX);
    set_halted(episode, lost, false);
    run_for(episode, wait_us / 2, UINT64_MAX);
    set_halted(episode, list->members & ~lost, true);
    run_for(episode, 2 * wait_us, UINT64_MAX); /* One period to forget a call, and one to bootstrap. */
    fl__listed_rules_check_waiting(episode->life, lost);
    mark(episode, true, FL__MARK_LIST_OUTGROWN);
    list->quiet_us = quiet_us;
    set_halted(episode, list->members, false);
    find_volumes(episode, lost);
    await_whole(episode, list->members);
}

/* The undecidable case: the listed nodes create a second cluster, and then the two clusters meet. */
static void lose_listed_unseen(struct episode *episode)
{
    struct fl__listed_cluster *list = episode->list;
    const uint32_t lost = listed_nodes(episode);
    set_halted(episode, list->members & ~lost, true);
    mislay_volumes(episode, lost);
    list->hides_data = true;
    await_whole(episode, lost);
    set_halted(episode, list->members, false);
    run_for(episode, 2 * FL__SECOND, UINT64_MAX);
    stop(episode, draw_nodes(episode, lost, 1));
    run_for(episode, FL__SECOND, UINT64_MAX);
    mark(episode, list->has_certificates, FL__MARK_LIST_SECOND_CLUSTER);
    find_volumes(episode, lost);
    await_whole(episode, list->members);
}

/* The removed node restarts with its old data, and returns only when its volume is emptied. */
static void remove_and_return(struct episode *episode)
{
    struct fl__listed_cluster *list = episode->list;
    struct fl__life_node *node = episode->leaving = draw_node(episode, draw_dispensable(episode));
    const uint32_t bit = 1u << node->number;
    const fl_id id = node->node->identity.incarnation;
    list->voters_min--;
    make_trouble(episode);
    await_whole(episode, list->members & ~bit);
    if (episode->life->result->failed)
        return;
    episode->leaving = NULL;
    list->removed = id;
    list->removed_by = draw_node(episode, list->members & ~bit)->node->roster.index;
    stop(episode, bit);
    run_for(episode, FL__SECOND, UINT64_MAX);
    lose_volumes(episode, bit);
    make_trouble_and_heal(episode);
    mark(episode, true, FL__MARK_LIST_RETURNED);
}

static bool are_all_connected(const struct episode *episode)
{
    bool are_connected = true;
    for (uint32_t n = 0; n < episode->life->plan.count; n++) {
        if (!(episode->list->members >> n & 1))
            continue;
        const struct fl_node_status status = fl__node_status_of(&episode->life->nodes[n]);
        for (uint32_t k = 0; k < status.peer_count; k++)
            are_connected &= status.peers[k].self || status.peers[k].up;
    }
    return are_connected;
}

/* A second process gets a member's name, an empty volume and another address. Only the leadership moves. */
static void start_namesake(struct episode *episode)
{
    struct fl_sim_life *life = episode->life;
    struct fl__listed_cluster *list = episode->list;
    const struct fl__life_node *original = draw_node(episode, list->members);
    /* Bytes from the time of faults may still hold up a connection: late ones, and those that came during a
     * pause, which are delivered at its planned end. A member that is silent for so long may be replaced. */
    const fl_time_us late_us = life->plan.world.late_chance > 0 ? life->plan.world.late_us_max : 0;
    run_for(episode, late_us + PAUSE_TIMEOUTS_MAX * life->plan.election_timeout_us, UINT64_MAX);
    struct fl__life_node *node = &list->namesake;
    *node = (struct fl__life_node){
        .life = life, .number = original->number, .listed = node->listed, .disk = fl__disk_create()};
    memcpy(node->name, original->name, sizeof node->name);
    memcpy(node->client, original->client, sizeof node->client);
    draw_address(episode, node->peer);
    list->lists_namesake = list->listed_count > 1 && fl__chance_is(episode->chance, 600);
    list->living = original->node->identity.incarnation;
    fl__life_tell(node, "members", false, "gets a NAMESAKE");
    for (uint32_t k = 0; k < 4; k++) {
        run_for(episode, 4 * OPERATOR_EVERY_US, UINT64_MAX);
        mark(episode, fl__listed_node_is_discovering(node) && k == 3, FL__MARK_LIST_NAMESAKE_WAITED);
        mark(episode, node->listed->startup.progress.refusal == FL_CHANGE_IS_UP,
             FL__MARK_LIST_NAMESAKE_REFUSED);
        fl__life_transfer(life);
    }
    if (fl__node_runs(node))
        fl__node_die(node, true);
    fl__node_await_off(node);
    fl__disk_destroy(node->disk);
    node->disk = NULL;
    await_whole(episode, list->members);
    list->living = 0;
}

/* Whether each member would dial each other one at its present address. */
static bool are_addresses_recorded(const struct episode *episode)
{
    const struct fl_sim_life *life = episode->life;
    const struct fl__roster *roster = &life->nodes[0].node->roster;
    bool are_recorded = true;
    for (uint32_t n = 0; n < roster->count; n++)
        are_recorded &=
            strcmp(fl__roster_named(roster, life->nodes[n].name)->address, life->nodes[n].peer) == 0;
    return are_recorded;
}

static void play_any(struct episode *episode, bool is_last)
{
    const uint32_t members = episode->list->members, count = count_of(members);
    const bool is_outgrown = members != listed_nodes(episode) && are_addresses_recorded(episode);
    const uint64_t kind = fl__chance_below(episode->chance, is_outgrown ? 8 : 6);
    if (count < episode->life->plan.count && (is_last || fl__chance_is(episode->chance, 700)))
        grow(episode);
    else if (kind <= 1 && count >= 3)
        lose_minority(episode);
    else if (kind == 2 && count >= 2)
        lose_majority(episode);
    else if (kind == 3 && count >= 2)
        remove_and_return(episode);
    else if (kind == 4 && are_all_connected(episode))
        start_namesake(episode);
    else if (kind == 5 && count >= 3 && fl__chance_is(episode->chance, 600))
        return_volume(episode);
    else if (kind == 5 && count >= 3 && count_of(members & listed_nodes(episode)) >= 2)
        restore_beside(episode);
    else if (kind == 6)
        lose_listed(episode);
    else if (kind == 7)
        lose_listed_unseen(episode);
    else
        move_members(episode);
}

void fl__listed_faults_run(struct fl_sim_life *life)
{
    struct fl__listed_cluster *list = life->member_list;
    const struct episode fresh = {.life = life,
                                  .list = list,
                                  .chance = &list->chance,
                                  .think_us = life->plan.think_us,
                                  .is_calm = true,
                                  .may_move = fl__chance_is(&list->chance, 400)};
    struct episode episode = fresh;
    bootstrap(&episode);
    for (uint32_t k = 1; k <= EPISODES && !life->result->failed; k++) {
        episode = fresh;
        play_any(&episode, k == EPISODES);
    }
    life->plan.think_us = fresh.think_us;
}
