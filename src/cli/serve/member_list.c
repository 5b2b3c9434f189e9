/* member_list.c - `serve --members`: see member_list.h.
 *
 * Invariants, beside those of host/members/discovery_rules.c:
 *   L1  A node writes the identity of a cluster into its directory only after that cluster has accepted its
 *       password or certificate on a Redis port.
 *   L2  A node asks to be added on the Redis port, as with --join --replace, and never forces the change.
 *   L3  A directory that holds anything of a node is opened as it is, and the list only gives addresses.
 *       That also holds if the directory is filled while the node waits.
 *   L4  A node gives up its directory only if its log has never named it as a member, and it can never be
 *       added with it. Entries are given up only for the cluster that has sent them, or for a successor. */
#include "cli/serve/member_list.h"

#include <fairlead/server.h>

#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/serve/join.h"
#include "cli/serve/join_check.h"
#include "cli/serve/join_directory.h"
#include "cli/serve/notify.h"
#include "cli/serve/serve_log.h"

#include <string.h>

#define LOOK_US ((fl_time_us)50000)
#define WATCH_US ((fl_time_us)250000)
#define CHECK_AGAIN_US ((fl_time_us)5000000) /* Each failed login is a line in a member's audit log. */
#define SETTLE_US ((fl_time_us)1000000)      /* A reason is logged once it has lasted so long, */
#define REPEAT_US ((fl_time_us)60000000)     /* and then so often. */

static fl_time_us now_of(const struct fl__member_list *list)
{
    return list->io->vtable->now(list->io);
}

static const char *directory_of(const struct fl__member_list *list)
{
    return fl__settings_text(list->settings, "dir");
}

/* Not inside callbacks. */
static void run_engine(struct fl__member_list *list, fl_time_us duration_us)
{
    struct fl_io_op pause = {.done = NULL};
    list->io->vtable->timer(list->io, &pause, now_of(list) + duration_us);
    (void)list->io->vtable->wait(list->io, &pause);
}

/* Shows the reason in the node's status and in /readyz. Empty: the node does not wait. */
static void show_waiting(struct fl__member_list *list, const char *why)
{
    if (strncmp(why, list->waiting, sizeof list->waiting - 1) == 0)
        return;
    snprintf(list->waiting, sizeof list->waiting, "%s", why);
    list->waiting_since = now_of(list);
    fl_server_set_waiting(list->server, why);
    fl__notify_waiting(why);
}

static void log_waiting(struct fl__member_list *list)
{
    const fl_time_us now = now_of(list);
    const bool is_repeated = strcmp(list->waiting, list->logged) == 0;
    if (list->waiting[0] == '\0' || now - list->waiting_since < SETTLE_US ||
        (is_repeated && now - list->logged_at < REPEAT_US))
        return;
    memcpy(list->logged, list->waiting, sizeof list->logged);
    list->logged_at = now;
    fl__serve_log_line(list->log, is_repeated ? FL_LOG_WARN : FL_LOG_INFO, list->waiting);
}

static int start_discovery(struct fl__member_list *list, bool only_asks, struct fl_error_report *report)
{
    const struct fl_discovery_options options = {
        .members = list->members,
        .member_count = list->count,
        .never_bootstraps = strcmp(fl__settings_text(list->settings, "create-cluster"), "never") == 0 ||
                            fl__settings_flag(list->settings, "learner"),
        .only_asks = only_asks,
        .cluster_id = list->certified_id};
    return fl_discovery_start(&list->discovery, list->io, fl_server_node_options(list->server), &options,
                              report);
}

static void on_discovery_closed(void *context)
{
    struct fl__member_list *list = context;
    list->is_discovery_closing = false;
}

static void close_discovery(struct fl__member_list *list)
{
    if (list->discovery == NULL)
        return;
    list->is_discovery_closing = true;
    fl_discovery_close(list->discovery, on_discovery_closed, list);
    list->discovery = NULL;
}

/* ---------------------------------------------------------------------------------- before the node opens */

static bool is_stopping(const struct fl__member_list *list)
{
    return list->io->vtable->is_stopping != NULL && list->io->vtable->is_stopping(list->io);
}

/* L1. Sets the plan's ancestry, or shows why the cluster cannot be joined. */
static bool is_admitted(struct fl__member_list *list)
{
    char why[sizeof list->waiting] = "cannot ask the cluster: a thread could not be started";
    struct fl__join_check *check = fl__join_check_start(list->settings, list->password, &list->plan);
    while (check != NULL && !fl__join_check_is_done(check) && !is_stopping(list))
        run_engine(list, LOOK_US);
    const bool is_good = check != NULL && fl__join_check_end(check, &list->plan.ancestry, why, sizeof why);
    if (!is_good && !is_stopping(list))
        show_waiting(list, why);
    return is_good;
}

/* False: the node is to stop, or its directory has been filled. */
static bool await_plan(struct fl__member_list *list)
{
    fl_time_us check_at = 0;
    for (; !is_stopping(list); run_engine(list, LOOK_US)) {
        const enum fl__directory_use use = fl__join_directory_examine(directory_of(list));
        if (use == FL__DIRECTORY_USED)
            return false;
        fl_discovery_plan(list->discovery, &list->plan);
        if (use == FL__DIRECTORY_LOCKED) {
            show_waiting(list, "waits for another process that writes to its data directory");
        } else if (list->plan.step == FL_DISCOVERY_BOOTSTRAP) {
            return true;
        } else if (list->plan.step == FL_DISCOVERY_WAIT) {
            show_waiting(list, list->plan.why);
        } else if (now_of(list) >= check_at) {
            if (is_admitted(list))
                return true;
            check_at = now_of(list) + CHECK_AGAIN_US;
        }
        log_waiting(list);
    }
    return false;
}

int fl__member_list_discover(struct fl__member_list *list, struct fl_error_report *report)
{
    if (list->count == 0 || fl__join_directory_examine(directory_of(list)) != FL__DIRECTORY_UNUSED)
        return FL_OK;
    const int result = start_discovery(list, false, report);
    if (result != FL_OK)
        return result;
    const bool has_plan = await_plan(list);
    close_discovery(list);
    while (list->is_discovery_closing)
        run_engine(list, 1000);
    if (is_stopping(list))
        return FL_ESTOPPED;
    show_waiting(list, "");
    if (!has_plan) {
        fl__serve_log_line(list->log, FL_LOG_INFO, "has found data in its directory, and starts with it");
        return FL_OK;
    }
    fl_discovery_use(&list->plan, fl_server_node_options(list->server));
    list->plan.join.is_learner = fl__settings_flag(list->settings, "learner");
    fl__serve_log_line(list->log, FL_LOG_INFO,
                       list->plan.step == FL_DISCOVERY_JOIN
                           ? "has found the cluster, and joins it"
                           : "creates a cluster with the other listed nodes");
    return FL_OK;
}

/* ------------------------------------------------------------------------------------------ while it runs */

static bool is_listed(const struct fl__member_list *list, const char *name)
{
    for (unsigned k = 0; k < list->count; k++)
        if (strcmp(list->members[k].name, name) == 0)
            return true;
    return false;
}

static void warn_of_unlisted(struct fl__member_list *list, const struct fl_node_status *status)
{
    char names[sizeof list->unlisted] = "";
    for (uint32_t k = 0; status->ready && k < status->peer_count; k++) {
        const struct fl_node_peer *peer = &status->peers[k];
        if (peer->voter && !is_listed(list, peer->member.name))
            fl__text_append(names, sizeof names, ", ", "%s", peer->member.name);
    }
    if (!status->ready ||
        strcmp(names, list->unlisted) == 0) /* A node that catches up sees former members. */
        return;
    memcpy(list->unlisted, names, sizeof list->unlisted);
    fl_server_set_unlisted(list->server, names);
    if (names[0] == '\0')
        return;
    fl__serve_log(
        list->log, FL_LOG_WARN,
        "--members lacks the voters %s. Add them before the next start: if all listed nodes lose their "
        "data and cannot reach these voters, they may create a second cluster",
        names);
}

static void start_joiner(struct fl__member_list *list)
{
    list->joiner = fl__join_start_listed(fl_server_node(list->server), fl_server_node_options(list->server),
                                         list->settings, list->password, list->log);
}

/* Whether the node's own log names it as a member, or has done so. */
static bool is_in_log(const struct fl__member_list *list, const struct fl_node_status *status)
{
    const bool needs_adding = fl_discovery_needs_adding(fl_server_node(list->server));
    for (uint32_t k = 0; status->members > 0 && k < status->peer_count; k++)
        if (status->peers[k].self && (status->peers[k].voter || !needs_adding))
            return true;
    return !needs_adding && !list->is_marked;
}

static void end_admission(struct fl__member_list *list)
{
    struct fl_ancestry ancestry;
    char why[8];
    if (list->check != NULL)
        (void)fl__join_check_end(list->check, &ancestry, why, sizeof why);
    list->check = NULL;
    fl__join_stop(list->joiner);
    list->joiner = NULL;
    close_discovery(list);
}

/* L4. False: the directory stays as it is. */
static bool start_again(struct fl__member_list *list, const char *cause)
{
    if (!list->is_marked || !fl__join_directory_abandon(directory_of(list)))
        return false;
    fl__serve_log(list->log, FL_LOG_WARN,
                  "starts again with an empty directory: it has not become a member, and %s", cause);
    list->starts_again = true;
    fl_io_uv_stop(list->io);
    return true;
}

/* Whether the cluster of the plan is known to descend from the node's. It is asked in the background. */
static bool is_successor(struct fl__member_list *list, const struct fl_discovery_plan *plan,
                         const uint8_t own_id[16])
{
    struct fl_ancestry ancestry = {0};
    char why[8];
    if (list->check == NULL && now_of(list) >= list->check_at)
        list->check = fl__join_check_start(list->settings, list->password, plan);
    if (list->check == NULL || !fl__join_check_is_done(list->check))
        return false;
    (void)fl__join_check_end(list->check, &ancestry, why, sizeof why);
    list->check = NULL;
    list->check_at = now_of(list) + CHECK_AGAIN_US;
    return fl__ancestry_has(&ancestry, own_id);
}

/* A founder usually gets its log from the bootstrap. It asks to be added only if the others have a leader
 * without it, as after the loss of its first directory. */
static void follow_admission(struct fl__member_list *list, const struct fl_node_status *status)
{
    char why[sizeof list->waiting] = "";
    struct fl_discovery_plan plan;
    if (is_in_log(list, status)) { /* The leader's answer may have been lost. */
        if (list->is_marked)
            list->is_marked = !fl__join_directory_unmark(directory_of(list));
        show_waiting(list, "");
        end_admission(list);
        return;
    }
    if (list->joiner != NULL && fl__join_is_done(list->joiner, why, sizeof why))
        why[0] = '\0';
    if (list->joiner != NULL && fl__join_is_refused_for_log(list->joiner) &&
        start_again(list, "the leader adds no node that has a log"))
        return;
    fl_discovery_plan(list->discovery, &plan);
    const bool is_led = plan.step == FL_DISCOVERY_JOIN;
    if (is_led && memcmp(plan.cluster_id, status->cluster_id, sizeof plan.cluster_id) != 0) {
        if (list->is_marked && (status->last == 0 || is_successor(list, &plan, status->cluster_id)) &&
            start_again(list, "the listed nodes have another cluster now"))
            return;
        snprintf(
            why, sizeof why,
            "cannot join %s: this node began to join or to create another cluster, and was never added to "
            "it. Start it with an empty directory",
            plan.members[0].name);
    } else if (is_led) {
        if (list->joiner == NULL && !status->has_leader)
            start_joiner(list);
        fl__join_use_contacts(list->joiner, plan.members, plan.member_count);
    }
    show_waiting(list, status->ready ? "" : why);
    if (is_led && list->joiner == NULL) /* The joiner logs its own reasons. */
        log_waiting(list);
}

static void on_look(struct fl_io_op *op)
{
    struct fl__member_list *list = op->owner;
    struct fl_node_status status;
    if (list->is_stopping) {
        list->is_watching = false;
        return;
    }
    fl_node_status(fl_server_node(list->server), &status);
    if (list->discovery != NULL && !list->starts_again)
        follow_admission(list, &status);
    warn_of_unlisted(list, &status);
    list->timer = (struct fl_io_op){.done = on_look, .owner = list};
    list->io->vtable->timer(list->io, &list->timer, now_of(list) + WATCH_US);
}

void fl__member_list_watch(struct fl__member_list *list)
{
    struct fl_node *node = fl_server_node(list->server);
    struct fl_error_report report;
    struct fl_node_status status;
    if (list->count == 0)
        return;
    for (unsigned k = 0; k < list->count; k++) {
        const int result = fl_node_locate(node, list->members[k].name, list->members[k].address);
        (void)result; /* The list may name nodes that are no members. */
    }
    fl_node_status(node, &status);
    if (fl_discovery_needs_adding(node) && status.last == 0)
        (void)fl__join_directory_mark(directory_of(list)); /* Without the mark it only never starts again. */
    list->is_marked = fl__join_directory_is_marked(directory_of(list));
    if ((list->is_marked || fl_discovery_needs_adding(node)) && start_discovery(list, true, &report) != FL_OK)
        fl__serve_log_line(list->log, FL_LOG_ERROR, report.text);
    if (fl_discovery_needs_adding(node) && fl_node_joins(node, NULL))
        start_joiner(list);
    list->is_watching = true;
    list->timer = (struct fl_io_op){.done = on_look, .owner = list};
    list->io->vtable->timer(list->io, &list->timer, 0);
}

void fl__member_list_stop(struct fl__member_list *list)
{
    list->is_stopping = true;
    end_admission(list);
    if (list->is_watching)
        list->io->vtable->cancel(list->io, &list->timer);
    while (list->is_watching || list->is_discovery_closing)
        run_engine(list, 1000);
}
