/* listed_node.c - the process of a node that starts from a list of members: see listed_node.h. */
#include "sim/nodes/listed_node.h"

#include "host/members/discovery_rules.h"
#include "host/node/host.h"
#include "sim/common/sim.h"
#include "sim/nodes/listed_cluster.h"

#include <string.h>

/* -------------------------------------------------------------------------------------------- the startup */

static void show_login(struct fl__startup_settings *settings, const struct fl__listed_cluster *list)
{
    settings->login.is_shown = true;
    memcpy(settings->login.hash, list->password_hash, sizeof settings->login.hash);
}

void fl__listed_node_use_password(struct fl__life_node *node)
{
    struct fl__listed_node *process = node->listed;
    show_login(&process->settings, node->life->member_list);
    if (fl__listed_node_is_discovering(node))
        fl__discovery_sightings(process->startup.discovery)->login = process->settings.login;
}

static void read_list(struct fl__life_node *node)
{
    const struct fl__listed_cluster *list = node->life->member_list;
    struct fl__startup_settings *settings = &node->listed->settings;
    *settings = (struct fl__startup_settings){
        .member_count = list->listed_count,
        .cluster_id = list->has_certificates ? node->life->cluster_id : NULL,
        .quiet_us = list->quiet_us,
        .is_learner = (list->learners >> node->number & 1) && !fl__life_is_witness(node),
        .accepts_joins = true, /* For a bare node. A server has installed its gate before. */
    };
    show_login(settings, list);
    fl__life_members(node->life, settings->members);
    node->listed->edition = list->edition;
    if (node == &list->namesake && list->lists_namesake)
        memcpy(settings->members[node->number].address, node->peer, sizeof node->peer);
}

/* A simulated process can only crash. So the next one empties the directory, and may crash in that too. */
static void start_over(struct fl__life_node *node, const char *path)
{
    struct fl__join_directory directory = {.io = node->io, .path = path};
    if (fl__join_directory_abandon(&directory, &node->report) != FL_EREFUSED)
        fl__life_forget(node);
}

bool fl__listed_node_start(struct fl__life_node *node, const struct fl_node_options *options)
{
    struct fl__listed_node *process = node->listed;
    if (process->startup.phase == FL__STARTUP_STARTS_OVER)
        start_over(node, options->directory);
    process->started_at = fl__life_now(node->life);
    read_list(node);
    if (fl__startup_begin(&process->startup, node->io, options, &process->settings, &node->report) != FL_OK)
        fl__life_fail(node->life, FL__RULE_S1, node->report.text);
    if (!fl__listed_node_is_discovering(node))
        return false;
    fl__life_tell(node, "restarted", false, "starts with an unused directory");
    return true;
}

bool fl__listed_node_is_discovering(const struct fl__life_node *node)
{
    return node->listed->startup.discovery && !node->listed->startup.node;
}

/* ------------------------------------------------------------------------------------ opening and closing */

struct fl_node *fl__listed_node_get(const struct fl__life_node *node)
{
    return node->power == FL__POWER_ON ? node->node : node->listed->bare;
}

void fl__listed_node_fill_options(const struct fl__life_node *node, struct fl_node_options *options)
{
    options->members = NULL;
    options->member_count = 0;
    options->cluster_id = NULL;
    options->join = NULL;
    options->campaign_first = false;
    fl__startup_use(&node->listed->startup, options);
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
    (*out)->checks_invariants = true;
    const int result = fl_node_snapshots(*out, &no_state);
    fl_assert(result == FL_OK);
    return true;
}

bool fl__listed_node_open_bare(struct fl__life_node *node, const struct fl_node_options *options)
{
    const struct fl__listed_cluster *list = node->life->member_list;
    if (node != &list->namesake && node != list->restored &&
        !(list->hides_data && node->number < list->listed_count))
        return false;
    if (!fl__bare_node_open(&node->listed->bare, node->io, options, &node->report))
        return false;
    node->power = FL__POWER_NO_SERVER;
    fl__listed_node_opened(node, options);
    return true;
}

void fl__listed_node_opened(struct fl__life_node *node, const struct fl_node_options *options)
{
    const int result =
        fl__startup_opened(&node->listed->startup, fl__listed_node_get(node), options, &node->report);
    fl_assert(result == FL_OK);
}

void fl__listed_node_close(struct fl__life_node *node)
{
    struct fl__listed_node *process = node->listed;
    if (process->bare)
        fl_node_close(process->bare, fl__node_closed, node);
    else
        fl__node_closed(node);
    process->bare = NULL;
}
