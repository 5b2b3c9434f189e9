/* startup.c - takes a node from a list of members to its membership: see startup.h.
 *
 * Invariants, beside those of host/members/discovery_rules.c:
 *   L1  A node writes the identity of a cluster into its directory only after that cluster has admitted it.
 *   L2  A node asks only for its own addition, and never forces the change.
 *   L3  A directory that holds anything of a node is opened as it is, and the list only gives addresses.
 *       That also holds if the directory is filled while the node waits.
 *   L4  A node gives up its directory only if its log has never named it as a member, and it can never be
 *       added with it. Entries are given up only for the cluster that has sent them, or for a successor. */
#include "admin/member/startup.h"

#include "host/common/options.h"
#include "host/common/report.h"
#include "host/members/discovery_rules.h"
#include "host/members/joins.h"
#include "host/members/rivals.h"
#include "host/members/unlisted.h"

#include <stdio.h>
#include <string.h>

#define STEP_US ((fl_time_us)20000)
#define EXAMINE_US ((fl_time_us)250000)
#define SETTLE_US ((fl_time_us)1000000)      /* A reason is logged once it has lasted so long. */
#define EARLY_SETTLE_US ((fl_time_us)200000) /* The same with warns_early, at first. */
#define WARN_US ((fl_time_us)15000000)       /* A wait of this length is a warning, whatever its reasons, */
#define REPEAT_US ((fl_time_us)60000000)     /* which is repeated so often. */

static fl_time_us now_of(const struct fl__startup *startup)
{
    return startup->io->vtable->now(startup->io);
}

static void say(const struct fl__startup *startup, int level, const char *line)
{
    if (startup->log)
        startup->log(startup->log_context, level, line);
}

static void show_waiting(struct fl__startup *startup, const char *why)
{
    const struct fl__startup_settings *settings = startup->settings;
    if (strncmp(why, startup->waiting, sizeof startup->waiting - 1) == 0)
        return;
    startup->reason_since = now_of(startup);
    if (startup->waiting[0] == '\0') {
        startup->waiting_since = startup->reason_since;
        startup->warn_at = startup->reason_since + WARN_US;
    }
    (void)snprintf(startup->waiting, sizeof startup->waiting, "%s", why);
    if (settings->on_waiting)
        settings->on_waiting(settings->context, why);
}

static void log_waiting(struct fl__startup *startup)
{
    const fl_time_us now = now_of(startup);
    const bool is_early = startup->settings->warns_early && startup->phase == FL__STARTUP_DISCOVERING &&
                          now - startup->waiting_since < WARN_US;
    const bool is_new = strcmp(startup->waiting, startup->logged) != 0 &&
                        now - startup->reason_since >= (is_early ? EARLY_SETTLE_US : SETTLE_US);
    const bool is_long = now >= startup->warn_at;
    if (startup->waiting[0] == '\0' || !(is_new || is_long))
        return;
    memcpy(startup->logged, startup->waiting, sizeof startup->logged);
    if (is_long)
        startup->warn_at = now + REPEAT_US;
    say(startup, is_early || is_long || startup->progress.is_refused ? FL_LOG_WARN : FL_LOG_INFO,
        startup->waiting);
}

static int start_discovery(struct fl__startup *startup, const struct fl_node_options *options,
                           struct fl_error_report *report)
{
    const struct fl__startup_settings *settings = startup->settings;
    const struct fl_discovery_options discovery = {
        .members = settings->members,
        .member_count = settings->member_count,
        .never_bootstraps = settings->never_bootstraps,
        .only_asks = startup->node != NULL,
        .cluster_id = settings->cluster_id,
        .quiet_us = settings->quiet_us,
    };
    const int result = fl_discovery_start(&startup->discovery, startup->io, options, &discovery, report);
    if (result != FL_OK)
        return result;
    struct fl__sightings *sightings = fl__discovery_sightings(startup->discovery);
    sightings->is_learner = settings->is_learner;
    sightings->login = settings->login;
    return FL_OK;
}

static void on_discovery_closed(void *context)
{
    struct fl__startup *startup = context;
    startup->is_discovery_closing = false;
    if (startup->phase == FL__STARTUP_CLOSING)
        startup->phase = FL__STARTUP_READY;
}

/* Ends all questions to other nodes. */
static void enter_phase(struct fl__startup *startup, enum fl__startup_phase phase)
{
    startup->phase = phase;
    startup->is_asking = false;
    fl__peer_join_end(&startup->peer_join);
    if (!startup->discovery)
        return;
    startup->is_discovery_closing = true;
    fl_discovery_close(startup->discovery, on_discovery_closed, startup);
    startup->discovery = NULL;
}

/* ---------------------------------------------------------------------------------- before the node opens */

int fl__startup_begin(struct fl__startup *startup, struct fl_io *io, const struct fl_node_options *options,
                      const struct fl__startup_settings *settings, struct fl_error_report *report)
{
    *startup = (struct fl__startup){.settings = settings,
                                    .phase = FL__STARTUP_READY,
                                    .io = io,
                                    .log = options->log,
                                    .log_context = options->log_context,
                                    .directory = {.io = io, .path = options->directory}};
    if (settings->is_learner && options->is_witness) {
        startup->phase = FL__STARTUP_STOPPED;
        return fl__options_refuse_witness_learner(options, report);
    }
    if (fl__join_directory_examine(&startup->directory) != FL__DIRECTORY_UNUSED)
        return FL_OK;
    const int result = start_discovery(startup, options, report);
    startup->phase = result == FL_OK ? FL__STARTUP_DISCOVERING : FL__STARTUP_STOPPED;
    return result;
}

/* L1: the plan says to join only once the cluster has admitted the node. */
static bool has_plan(struct fl__startup *startup)
{
    fl_discovery_plan(startup->discovery, &startup->plan);
    if (startup->plan.step == FL_DISCOVERY_WAIT)
        show_waiting(startup, startup->plan.why);
    return startup->plan.step != FL_DISCOVERY_WAIT;
}

static void end_discovery(struct fl__startup *startup, const char *line)
{
    enter_phase(startup, FL__STARTUP_CLOSING);
    show_waiting(startup, "");
    say(startup, FL_LOG_INFO, line);
}

/* L3. The directory is examined now and then, and always between a plan and its use. */
static void step_discovery(struct fl__startup *startup)
{
    const bool is_planned = !startup->is_locked && has_plan(startup);
    if (is_planned || now_of(startup) >= startup->examine_at) {
        const enum fl__directory_use use = fl__join_directory_examine(&startup->directory);
        startup->examine_at = now_of(startup) + EXAMINE_US;
        startup->is_locked = use == FL__DIRECTORY_LOCKED;
        if (use == FL__DIRECTORY_USED) {
            startup->plan.step = FL_DISCOVERY_WAIT;
            end_discovery(startup, "has found data in its directory, and starts with it");
            return;
        }
    }
    if (startup->is_locked)
        show_waiting(startup, "waits for another process that writes to its data directory");
    else if (is_planned)
        end_discovery(startup, startup->plan.step == FL_DISCOVERY_JOIN
                                   ? "has found the cluster, and joins it"
                                   : "creates a cluster with the other listed nodes");
    log_waiting(startup);
}

void fl__startup_use(struct fl__startup *startup, struct fl_node_options *options)
{
    if (startup->plan.step == FL_DISCOVERY_WAIT)
        return;
    fl_discovery_use(&startup->plan, options);
    startup->plan.join.is_learner = startup->settings->is_learner;
    if (startup->settings->only_adds)
        startup->plan.join.replaces = NULL;
}

/* ------------------------------------------------------------------------------------------ while it runs */

/* Whether the node's own log names it as a member, or has done so. */
static bool is_in_log(const struct fl__startup *startup, const struct fl_node_status *status)
{
    const bool needs_adding = fl_discovery_needs_adding(startup->node);
    for (uint32_t k = 0; status->members > 0 && k < status->peer_count; k++)
        if (status->peers[k].self && (status->peers[k].voter || !needs_adding))
            return true;
    return !needs_adding && !startup->directory.is_marked;
}

/* L4. False: the directory stays as it is. */
static bool start_over(struct fl__startup *startup, const char *cause)
{
    const struct fl__logger logger = {startup->log, startup->log_context};
    if (!startup->directory.is_marked)
        return false;
    fl__say(&logger, FL_LOG_WARN, "starts again with an empty directory: it has not become a member, and %s",
            cause);
    enter_phase(startup, FL__STARTUP_STARTS_OVER);
    return true;
}

/* Whether the cluster of the plan is known to descend from the node's. */
static bool is_successor(const struct fl_discovery_plan *plan, const uint8_t own_id[16])
{
    for (uint32_t k = 0; k < plan->ancestry.count; k++)
        if (memcmp(plan->ancestry.cluster_ids[k], own_id, 16) == 0)
            return true;
    return false;
}

static void meet_other_cluster(struct fl__startup *startup, const struct fl_discovery_plan *plan,
                               const struct fl_node_status *status)
{
    char why[sizeof startup->waiting];
    if (startup->directory.is_marked && (status->last == 0 || is_successor(plan, status->cluster_id)) &&
        start_over(startup, "the listed nodes have another cluster now"))
        return;
    (void)snprintf(
        why, sizeof why,
        "cannot join %s: this node began to join or to create another cluster, and was never added "
        "to it. Start it with an empty directory",
        plan->members[0].name);
    show_waiting(startup, status->ready ? "" : why);
    log_waiting(startup);
}

/* L2. A node keeps the role for which its directory was made. */
static void ask_leader(struct fl__startup *startup, const struct fl_discovery_plan *plan)
{
    const struct fl__startup_settings *settings = startup->settings;
    struct fl_node_join join;
    const bool joins = fl_node_joins(startup->node, &join);
    (void)joins; /* A founder that has come too late asks too. */
    const struct fl__join_request request = {.is_learner = join.is_learner,
                                             .only_adds = settings->only_adds && !join.replaces,
                                             .login = settings->login};
    fl__peer_join_step(&startup->peer_join, startup->node, plan, &request, &startup->progress);
}

/* A founder usually gets its log from the bootstrap. It asks to be added only if the others have a leader
 * without it, as after the loss of its first directory. */
static void step_joining(struct fl__startup *startup)
{
    const struct fl__join_progress *progress = &startup->progress;
    struct fl_discovery_plan plan;
    struct fl_node_status status;
    if (startup->directory.job.is_busy) /* The node asks for a log only once it has the mark. */
        return;
    fl_node_status(startup->node, &status);
    if (is_in_log(startup, &status)) { /* The leader's answer may have been lost. */
        if (startup->directory.is_marked)
            fl__join_directory_unmark(&startup->directory);
        show_waiting(startup, "");
        enter_phase(startup, FL__STARTUP_MEMBER);
        return;
    }
    fl_discovery_plan(startup->discovery, &plan);
    const bool is_led = plan.step == FL_DISCOVERY_JOIN;
    const bool is_own = is_led && memcmp(plan.cluster_id, status.cluster_id, sizeof plan.cluster_id) == 0;
    startup->is_asking |= is_own && !status.has_leader;
    if (startup->is_asking)
        ask_leader(startup, is_own ? &plan : NULL);
    if (progress->refusal == FL_CHANGE_USED && start_over(startup, "the leader adds no node that has a log"))
        return;
    if (is_led && !is_own) {
        meet_other_cluster(startup, &plan, &status);
        return;
    }
    show_waiting(startup, status.ready || progress->is_added ? "" : progress->why);
    log_waiting(startup);
}

/* Compares the list with the members from now on, and gives its addresses as hints. */
static bool watch_list(struct fl_node *node, const struct fl__startup_settings *settings)
{
    if (fl__unlisted_watch(node, settings->members, settings->member_count) != FL_OK ||
        fl__rivals_watch(node, settings->members, settings->member_count) != FL_OK)
        return false;
    for (uint32_t k = 0; k < settings->member_count; k++) {
        const int result = fl_node_locate(node, settings->members[k].name, settings->members[k].address);
        (void)result; /* The list may name nodes that are no members. */
    }
    return true;
}

int fl__startup_opened(struct fl__startup *startup, struct fl_node *node,
                       const struct fl_node_options *options, struct fl_error_report *report)
{
    const struct fl__startup_settings *settings = startup->settings;
    struct fl_node_status status;
    startup->node = node;
    if ((!settings->has_only_contacts && !watch_list(node, settings)) ||
        (settings->accepts_joins && fl__joins_accept(node, NULL, NULL) != FL_OK))
        return fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
    const bool needs_adding = fl_discovery_needs_adding(node);
    startup->phase = FL__STARTUP_MEMBER;
    if (!needs_adding && !startup->directory.is_marked)
        return FL_OK;
    const int result = start_discovery(startup, options, report);
    if (result != FL_OK)
        return result;
    fl_node_status(node, &status);
    if (needs_adding && status.last == 0) /* If that fails, the node only never starts over. */
        fl__join_directory_mark(&startup->directory);
    startup->phase = FL__STARTUP_JOINING;
    startup->is_asking = fl_node_joins(node, NULL);
    return FL_OK;
}

const char *fl__startup_unlisted(const struct fl__startup *startup)
{
    return fl__unlisted_names(startup->node);
}

/* ---------------------------------------------------------------------------------------------- the owner */

void fl__startup_step(struct fl__startup *startup)
{
    if (startup->discovery) /* A server's password file may have changed. */
        fl__discovery_sightings(startup->discovery)->login = startup->settings->login;
    if (startup->phase == FL__STARTUP_DISCOVERING)
        step_discovery(startup);
    else if (startup->phase == FL__STARTUP_JOINING)
        step_joining(startup);
    else if (startup->phase == FL__STARTUP_MEMBER)
        show_waiting(startup, fl__rivals_waiting(startup->node));
}

void fl__startup_stop(struct fl__startup *startup)
{
    if (startup->phase != FL__STARTUP_STARTS_OVER)
        enter_phase(startup, FL__STARTUP_STOPPED);
}

bool fl__startup_is_busy(const struct fl__startup *startup)
{
    return startup->is_discovery_closing || startup->directory.job.is_busy;
}

bool fl__startup_pause(struct fl__startup *startup)
{
    struct fl_io *io = startup->io;
    struct fl_io_op pause = {0};
    io->vtable->timer(io, &pause, now_of(startup) + (fl__startup_is_busy(startup) ? 1000 : STEP_US));
    return io->vtable->wait(io, &pause) == FL_OK && !(io->vtable->is_stopping && io->vtable->is_stopping(io));
}

void fl__startup_finish(struct fl__startup *startup)
{
    fl__startup_stop(startup);
    while (fl__startup_is_busy(startup))
        (void)fl__startup_pause(startup);
}

static bool is_turned_away(const struct fl__startup *startup)
{
    return startup->settings->has_only_contacts && startup->discovery && !startup->is_locked &&
           fl__sightings_is_turned_away(fl__discovery_sightings(startup->discovery));
}

int fl__startup_discover(struct fl__startup *startup)
{
    while (startup->phase != FL__STARTUP_READY) {
        fl__startup_step(startup);
        const bool is_refused = is_turned_away(startup);
        /* The reason must be up to date: the answer may have come while the step waited for the disk. */
        if (is_refused)
            (void)has_plan(startup);
        if (is_refused || !fl__startup_pause(startup)) {
            fl__startup_finish(startup);
            return is_refused ? FL_EREFUSED : FL_ESTOPPED;
        }
    }
    return FL_OK;
}
