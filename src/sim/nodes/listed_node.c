/* listed_node.c - the process of a node that starts from a list of members: see listed_node.h. */
#include "sim/nodes/listed_node.h"

#include "host/node/host.h"
#include "sim/common/sim.h"
#include "sim/nodes/listed_cluster.h"
#include "sim/nodes/power.h"

#include <string.h>

#define ASK_EVERY_US (100 * FL__MILLISECOND)

/* ------------------------------------------------------------------------------------------ the discovery */

static void read_list(struct fl__life_node *node)
{
    const struct fl__listed_cluster *list = node->life->member_list;
    struct fl__listed_node *process = node->listed;
    fl__life_members(node->life, process->list);
    process->listed_count = list->listed_count;
    process->edition = list->edition;
    if (node == &list->namesake && list->lists_namesake)
        memcpy(process->list[node->number].address, node->peer, sizeof node->peer);
}

bool fl__listed_node_start(struct fl__life_node *node, const struct fl_node_options *options)
{
    const struct fl__listed_cluster *list = node->life->member_list;
    struct fl__listed_node *process = node->listed;
    char name[FL_NAME_MAX];
    *process = (struct fl__listed_node){.started_at = fl__life_now(node->life),
                                        .unnamed = process->unnamed,
                                        .is_asking = process->is_asking,
                                        .is_request_old = process->is_asking};
    read_list(node);
    if (fl_node_name_in(node->io, options->directory, name) != FL_ENOENT)
        return false;
    const struct fl_discovery_options asked = {
        .members = process->list,
        .member_count = process->listed_count,
        .cluster_id = list->has_certificates ? node->life->cluster_id : NULL,
        .quiet_us = list->quiet_us,
    };
    if (fl_discovery_start(&process->discovery, node->io, options, &asked, &node->report) != FL_OK) {
        fl__life_fail(node->life, "S1", node->report.text);
        return false;
    }
    fl__life_tell(node, "restarted", false, "starts with an unused directory");
    return true;
}

static void on_discovery_closed(void *context)
{
    struct fl__life_node *node = context;
    node->listed->has_discovered = true;
    if (node->power == FL__POWER_DYING)
        fl__node_closed(node);
}

static void close_discovery(struct fl__life_node *node)
{
    fl_discovery_close(node->listed->discovery, on_discovery_closed, node);
    node->listed->discovery = NULL;
}

static void poll_discovery(struct fl__life_node *node)
{
    struct fl__listed_node *process = node->listed;
    char before[sizeof process->plan.why];
    memcpy(before, process->plan.why, sizeof before);
    fl_discovery_plan(process->discovery, &process->plan);
    fl__listed_rules_check_plan(node, &process->plan);
    if (process->plan.step == FL_DISCOVERY_WAIT) {
        if (strcmp(before, process->plan.why) != 0)
            fl__life_tell(node, "log", false, process->plan.why);
        return;
    }
    fl__life_tell(node, "members", false,
                  process->plan.step == FL_DISCOVERY_JOIN ? "decides to JOIN" : "decides to BOOTSTRAP");
    close_discovery(node);
}

/* ------------------------------------------------------------------------------------ opening and closing */

void fl__listed_node_fill_options(const struct fl__life_node *node, struct fl_node_options *options)
{
    options->members = NULL;
    options->member_count = 0;
    options->cluster_id = NULL;
    options->join = NULL;
    options->campaign_first = false;
    if (node->listed->has_discovered)
        fl_discovery_use(&node->listed->plan, options);
}

static void apply_nothing(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    (void)state, (void)entry, (void)request;
}

static void *take_no_snapshot(void *state)
{
    (void)state;
    return NULL;
}

static int64_t read_nothing(void *state, void *picture, void *out, size_t size)
{
    (void)state, (void)picture, (void)out, (void)size;
    return 0;
}

static void release_nothing(void *state, void *picture)
{
    (void)state, (void)picture;
}

static int load_nothing(void *state, const void *data, size_t size)
{
    (void)state, (void)data, (void)size;
    return FL_OK;
}

/* Without snapshots a node would know only the first level, and the servers would refuse it for that. */
static const struct fl_snapshots no_state = {
    .take = take_no_snapshot, .read = read_nothing, .release = release_nothing, .load = load_nothing};

bool fl__bare_node_open(struct fl_node **out, struct fl_io *io, const struct fl_node_options *options,
                        struct fl_error_report *report)
{
    const struct fl_machine machine = {.apply = apply_nothing};
    if (fl_node_open(out, io, options, &machine, report) != FL_OK)
        return false;
    const int result = fl_node_snapshots(*out, &no_state);
    fl_assert(result == FL_OK);
    return true;
}

bool fl__listed_node_open_bare(struct fl__life_node *node, const struct fl_node_options *options)
{
    const struct fl__listed_cluster *list = node->life->member_list;
    if (node != &list->namesake && !(list->hides_data && node->number < list->listed_count))
        return false;
    if (!fl__bare_node_open(&node->listed->bare, node->io, options, &node->report))
        return false;
    node->listed->has_discovered = false;
    node->power = FL__POWER_NO_SERVER;
    fl__listed_node_opened(node);
    return true;
}

static bool is_unnamed(const struct fl__listed_node *process, const struct fl_node *open)
{
    const fl_id id = open->identity.incarnation;
    const bool is_named = fl__roster_is_voter(&open->roster, id) ||
                          (fl__roster_find(&open->roster, id) && !fl_discovery_needs_adding(open));
    return process->unnamed == id && !(open->raft && is_named);
}

void fl__listed_node_opened(struct fl__life_node *node)
{
    struct fl__listed_node *process = node->listed;
    struct fl_node *open = fl__listed_cluster_open_node(node);
    for (uint32_t k = 0; k < process->listed_count; k++) {
        const int result = fl_node_locate(open, process->list[k].name, process->list[k].address);
        fl_assert(result == FL_OK || result == FL_ENOENT);
    }
    struct fl_node_status status;
    fl_node_status(open, &status);
    if (fl_discovery_needs_adding(open) && status.last == 0)
        process->unnamed = open->identity.incarnation;
    process->may_need_adding = fl_discovery_needs_adding(open) || is_unnamed(process, open);
    process->wants_adding = process->may_need_adding && fl_node_joins(open, NULL);
}

void fl__listed_node_close(struct fl__life_node *node)
{
    struct fl__listed_node *process = node->listed;
    if (process->bare)
        fl_node_close(process->bare, fl__node_closed, node);
    else if (process->discovery)
        close_discovery(node);
    else if (process->has_discovered)
        fl__node_closed(node);
    process->bare = NULL;
}

/* -------------------------------------------------------------------------------------------- being added */

static void on_answer(void *context, const struct fl_change_outcome *outcome)
{
    struct fl__listed_node *process = context;
    if (!process->is_request_old) {
        process->may_need_adding = process->wants_adding = outcome->result != FL_OK;
        process->refusal = outcome->why;
    }
    process->is_asking = process->is_request_old = false;
}

/* The program asks on the leader's Redis port. Here the request is a call, if the link is up. */
static void ask_leader(struct fl__life_node *node, const struct fl_node *open)
{
    struct fl_sim_life *life = node->life;
    struct fl__listed_node *process = node->listed;
    const struct fl_node_change change = {.what = FL_CHANGE_REPLACE,
                                          .name = node->name,
                                          .id = open->identity.incarnation,
                                          .address = node->peer,
                                          .is_learner = life->member_list->learners >> node->number & 1};
    const uint32_t first = (uint32_t)fl__chance_below(&life->member_list->chance, life->plan.count);
    process->ask_at = fl__life_now(life) + ASK_EVERY_US;
    for (uint32_t k = 0; k < life->plan.count && !process->is_asking; k++) {
        const struct fl__life_node *other = &life->nodes[(first + k) % life->plan.count];
        struct fl_node *leader = fl__listed_cluster_open_node(other);
        process->is_asking = leader && !life->world->cut[node->number + 1][other->number + 1] &&
                             fl_node_change(leader, &change, on_answer, process) == FL_OK;
    }
    if (process->is_asking)
        fl__life_tell(node, "note", true,
                      open->identity.is_joiner ? "asks to be added" : "asks to be added as a late founder");
}

/* A founder usually gets its log from the bootstrap. It asks only if the others have a leader without it. */
static bool is_left_out(const struct fl__life_node *node, const struct fl_node *open)
{
    bool is_led = false;
    for (uint32_t n = 0; n < node->listed->listed_count; n++) {
        const struct fl_node *other = fl__listed_cluster_open_node(&node->life->nodes[n]);
        is_led |= other && other->status.has_leader && !node->life->world->cut[node->number + 1][n + 1];
    }
    return is_led && !open->status.has_leader;
}

void fl__listed_node_work(struct fl__life_node *node)
{
    struct fl__listed_node *process = node->listed;
    const struct fl_node *open = fl__listed_cluster_open_node(node);
    if (open && process->unnamed == open->identity.incarnation && !is_unnamed(process, open))
        process->unnamed = 0;
    if (open && process->may_need_adding && !process->wants_adding) {
        process->may_need_adding = fl_discovery_needs_adding(open) || is_unnamed(process, open);
        process->wants_adding = process->may_need_adding && is_left_out(node, open);
    }
    if (process->discovery)
        poll_discovery(node);
    else if (open && process->wants_adding && process->ask_at <= fl__life_now(node->life))
        ask_leader(node, open);
}

bool fl__listed_node_must_start_again(const struct fl__life_node *node)
{
    const struct fl_node *open = fl__listed_cluster_open_node(node);
    return open && node->listed->refusal == FL_CHANGE_USED && is_unnamed(node->listed, open);
}
