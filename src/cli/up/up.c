/* up.c - `up`: local nodes, running and ready when the command returns.
 *
 * Ready means shown, not hoped: each node answers, the cluster is founded and led, and a write proposed after
 * that is applied on every node. The write is FAIRLEAD PROBE: an entry like any other on its way, which
 * changes no key. If the cluster has another number of nodes than is asked for, nodes are added or removed
 * then (resize.c).
 *
 * Nodes without data start after the others, and get it from them. So a cluster can also begin with a backup,
 * which the first node gets. */
#include "cli/up/up.h"

#include "cli/backup/restore.h"
#include "cli/backup/restore_source.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/ownership.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/doctor/fatal.h"
#include "cli/local/process.h"
#include "cli/local/retired_nodes.h"
#include "cli/query/member_wait.h"
#include "cli/query/request.h"
#include "cli/serve/memory_room.h"
#include "cli/serve/serve.h"
#include "cli/up/ports.h"
#include "cli/up/resize.h"
#include "cli/up/restore_advice.h"
#include "cli/up/serve_options.h"

#include <stdlib.h>
#include <string.h>

#define DEFAULT_COUNT 3
#define DEFAULT_COUNT_WITH_WITNESS 2
#define REST_MAX 32
#define ASK_TIMEOUT 500000u
#define POLL_PAUSE 10000u
#define FRESH_SIZE ((size_t)3 * FL__WORD_SIZE + 128)

/* -------------------------------------------------------------------------------------- what is asked for */

/* How many nodes the command line asks for; 0 if it does not say; false if it says nonsense. */
static bool read_count(const struct fl__command_line *call, unsigned *count)
{
    uint64_t number;
    *count = 0;
    if (call->argument_count == 0)
        return true;
    if (!fl__value_count(call->arguments[0], &number) || number < 1 || number > FL__LOCAL_MAX) {
        fl__say_error(FL__CODE_USAGE, "`fairlead up` cannot run %s nodes", call->arguments[0]);
        fl__say_fact("want", "1 to %d. With 3 nodes one may fail, with 5 nodes two", FL__LOCAL_MAX);
        return false;
    }
    *count = (unsigned)number;
    return true;
}

static bool check_witness(unsigned data_count)
{
    if (data_count >= 2 && data_count < FL__LOCAL_MAX)
        return true;
    fl__say_error(FL__CODE_USAGE, "`fairlead up` cannot run a witness beside %u data node%s", data_count,
                  data_count == 1 ? "" : "s");
    fl__say_fact("want",
                 "2 to %d. A witness serves no clients, so each data node needs another one to take over",
                 FL__LOCAL_MAX - 1);
    fl__say_fact("do", "fairlead up 2 --witness");
    return false;
}

/* The options after "--" are those of `serve`, but for those that `up` chooses itself. */
static bool check_rest(const struct fl__command_line *call)
{
    static const char *const own[] = {"dir",  "name",    "bootstrap", "cluster-id", "listen",
                                      "peer", "web",     "advertise", "check",      "config",
                                      "join", "replace", "learner",   "witness",    "application"};
    struct fl__command_line serve;
    if (call->rest_count > REST_MAX) {
        fl__say_error(FL__CODE_USAGE, "more than %d words after --", REST_MAX);
        return false;
    }
    bool good = fl__cluster_read_options(&serve, call->rest_count, call->rest) && !serve.help;
    for (size_t i = 0; good && i < sizeof own / sizeof own[0]; i++) {
        const struct fl__option *option = fl__settings_find(&serve.settings, own[i]);
        if (serve.settings.values[option - serve.settings.options].origin == FL__FROM_COMMAND_LINE) {
            fl__say_error(FL__CODE_CONTRADICTION, "`fairlead up` sets --%s of each node itself", own[i]);
            fl__say_fact("do", "leave it out. For the whole cluster, give %s before the --",
                         strcmp(own[i], "witness") == 0 ? "--witness" : "--port BASE and --dir PATH");
            good = false;
        }
    }
    good = good && fl__serve_agrees(&serve.settings);
    fl__settings_release(&serve.settings);
    return good;
}

/* The command that deletes the cluster and creates one like it, but for what this command line asks for. */
static const char *fresh_command(const struct up *up, char out[FRESH_SIZE])
{
    const struct fl__settings *settings = &up->call->settings;
    const struct fl__cluster *cluster = &up->cluster;
    const bool is_given = up->wanted.data_count != 0;
    const unsigned count = is_given ? up->wanted.data_count : fl__cluster_data_count(cluster);
    const bool has_witness = up->wanted.has_witness || (!is_given && fl__cluster_has_witness(cluster));
    const unsigned port = fl__settings_given(settings, "port")
                              ? (unsigned)fl__settings_number(settings, "port")
                              : cluster->port;
    const bool has_tls = cluster->is_encrypted || fl__settings_flag(settings, "tls");
    snprintf(out, FRESH_SIZE, "%s up --fresh%s", up->call->program, has_tls ? " --tls" : "");
    fl__advice_option(settings, "restore", out, FRESH_SIZE);
    fl__advice_option(settings, "before", out, FRESH_SIZE);
    fl__advice_option(settings, "cluster", out, FRESH_SIZE);
    fl__text_append(out, FRESH_SIZE, "", " --dir %s", cluster->word);
    if (port != strtoul(fl__settings_find(settings, "port")->initial, NULL, 10))
        fl__text_append(out, FRESH_SIZE, " ", "--port %u", port);
    if (count != DEFAULT_COUNT || has_witness)
        fl__text_append(out, FRESH_SIZE, " ", "%u%s", count, has_witness ? " --witness" : "");
    return out;
}

/* What deletes data names the directory, whatever the default is: somebody will paste it. */
static int say_how_to_go_on(const struct up *up)
{
    char fresh[FRESH_SIZE];
    fl__say_fact("do", "to start it as it is: %s up --dir %s", up->call->program, up->cluster.word);
    fl__say_fact("", "to delete its data and create a new one: %s", fresh_command(up, fresh));
    return FL__EXIT_REFUSED;
}

/* An existing cluster keeps its ports. */
static int check_shape(const struct up *up)
{
    const struct fl__cluster *cluster = &up->cluster;
    const struct fl__settings *settings = &up->call->settings;
    const unsigned port = (unsigned)fl__settings_number(settings, "port");
    if (fl__settings_flag(settings, "tls") && !cluster->is_encrypted) {
        fl__say_error(FL__CODE_OTHER_SHAPE, "the cluster in %s was created without --tls", cluster->shown);
        return say_how_to_go_on(up);
    }
    if (!fl__settings_given(settings, "port") || port == cluster->port)
        return FL__EXIT_OK;
    fl__say_error(FL__CODE_OTHER_SHAPE, "the cluster in %s has another first port", cluster->shown);
    fl__say_fact("now", "first port: %u", cluster->port);
    fl__say_fact("given", "first port: %u", port);
    return say_how_to_go_on(up);
}

static bool wipe(struct up *up)
{
    struct fl__cluster *cluster = &up->cluster;
    unsigned running = fl__process_running(cluster);
    if (running > 0) {
        fl__say_error(FL__CODE_RUNNING, "--fresh would delete data that running nodes use");
        fl__say_fact("now", "%u of %u nodes in %s run", running, cluster->count, cluster->shown);
        fl__say_fact("do", "%s down --dir %s", up->call->program, cluster->word);
        fl__say_fact("", "then repeat this command");
        return false;
    }
    unsigned count = cluster->count;
    if (!fl__cluster_wipe(cluster))
        return false;
    if (!fl__settings_flag(&up->call->settings, "quiet"))
        printf("No node was running. The data of %u node%s in %s is deleted.\n", count, count == 1 ? "" : "s",
               cluster->shown);
    return true;
}

static bool is_good_backup(const struct fl__command_line *call)
{
    struct fl__command_line serve;
    const bool is_good = fl__cluster_read_options(&serve, call->rest_count, call->rest) &&
                         fl__backup_is_good(&call->settings, &serve.settings);
    fl__settings_release(&serve.settings);
    return is_good;
}

/* A restore is checked before anything is created or deleted for it. Returns an exit code. */
static int check_restore(const struct fl__command_line *call)
{
    const struct fl__settings *settings = &call->settings;
    const char *source = fl__settings_text(settings, "restore");
    const bool has_target = fl__settings_given(settings, "before") || fl__settings_given(settings, "cluster");
    if (source == NULL && has_target)
        return fl__say_usage("--before and --cluster say what a restore keeps",
                             "add --restore DIR: an archive, or the data directory of a stopped node");
    if (source == NULL)
        return FL__EXIT_OK;
    const int code = fl__restore_source_check_usage(source, settings);
    if (code != FL__EXIT_OK)
        return code;
    const bool has_cluster = fl__directory_has(fl__settings_text(settings, "dir"), FL__STATE_FILE);
    if (has_cluster && !fl__settings_flag(settings, "fresh"))
        return FL__EXIT_OK; /* The restore will be refused, so the source need not be read. */
    return is_good_backup(call) ? FL__EXIT_OK : FL__EXIT_REFUSED;
}

/* A restore makes a new cluster. */
static bool check_room_for_restore(const struct up *up)
{
    char fresh[FRESH_SIZE];
    const struct fl__settings *settings = &up->call->settings;
    const bool keeps_cluster = up->cluster.exists && !fl__settings_flag(settings, "fresh");
    if (fl__settings_text(settings, "restore") == NULL || !keeps_cluster)
        return true;
    const unsigned default_count = up->wanted.has_witness ? DEFAULT_COUNT_WITH_WITNESS : DEFAULT_COUNT;
    const unsigned count = up->wanted.data_count != 0 ? up->wanted.data_count : default_count;
    fl__restore_advice_say_occupied(up, count, fresh_command(up, fresh));
    return false;
}

/* Leaves up->cluster as it is to be started. */
static int prepare(struct up *up)
{
    struct fl__cluster *cluster = &up->cluster;
    struct fl__local_shape *wanted = &up->wanted;
    if (!read_count(up->call, &wanted->data_count) || !check_rest(up->call))
        return FL__EXIT_USAGE;
    wanted->has_witness = fl__settings_flag(&up->call->settings, "witness");
    if (wanted->has_witness && wanted->data_count != 0 && !check_witness(wanted->data_count))
        return FL__EXIT_USAGE;
    int code = check_restore(up->call);
    if (code != FL__EXIT_OK)
        return code;
    fl__ownership_warn(fl__settings_text(&up->call->settings, "dir"), FL__STATE_FILE);
    code = fl__cluster_open(cluster, fl__settings_text(&up->call->settings, "dir"), true, true);
    if (code != FL__EXIT_OK)
        return code;
    if (!check_room_for_restore(up))
        return FL__EXIT_REFUSED;
    if (cluster->exists && fl__settings_flag(&up->call->settings, "fresh") && !wipe(up))
        return FL__EXIT_REFUSED;
    if (cluster->exists && (code = check_shape(up)) != FL__EXIT_OK)
        return code;
    if (wanted->has_witness && wanted->data_count == 0)
        wanted->data_count = cluster->exists ? fl__cluster_numbered(cluster) : DEFAULT_COUNT_WITH_WITNESS;
    if (wanted->has_witness && !check_witness(wanted->data_count))
        return FL__EXIT_USAGE;
    if (!fl__serve_options_replace(up))
        return FL__EXIT_REFUSED;
    if (cluster->exists)
        return FL__EXIT_OK;
    unsigned port = (unsigned)fl__settings_number(&up->call->settings, "port");
    wanted->data_count = wanted->data_count == 0 ? DEFAULT_COUNT : wanted->data_count;
    cluster->is_encrypted = cluster->serves_tls = fl__settings_flag(&up->call->settings, "tls");
    return fl__cluster_shape(cluster, wanted->data_count, wanted->has_witness, port) ? FL__EXIT_OK
                                                                                     : FL__EXIT_REFUSED;
}

/* ----------------------------------------------------------------------------------------------- starting */

/* The password with which nodes are asked is the one that they were started with. */
static bool read_asker(struct fl__asker *asker, const struct fl__cluster *cluster)
{
    asker->timeout = ASK_TIMEOUT;
    asker->is_onlooker = true;
    return fl__survey_local_login(asker, cluster);
}

/* A command that failed leaves nothing behind that it started. */
static void stop_what_was_started(struct up *up)
{
    for (unsigned i = 0; i < up->cluster.count; i++) {
        if (!up->was_running[i])
            fl__process_stop(&up->cluster, i);
    }
    for (unsigned i = 0; i < up->cluster.count; i++) {
        if (!up->was_running[i])
            (void)fl__process_wait(&up->cluster, i, 5000000);
    }
}

/* ------------------------------------------------------------------------------------------------ waiting */

/* Whether every node that runs has stopped at an entry, so that waiting cannot help. */
static bool have_all_stopped(const struct up *up)
{
    unsigned stopped = 0;
    for (unsigned i = 0; i < fl__cluster_data_count(&up->cluster); i++) { /* A witness runs no entries. */
        const struct fl__view *view = fl__member_find(&up->survey, up->cluster.nodes[i].name);
        if (up->has_died[i] || (up->is_lost[i] && !up->is_complete))
            continue;
        if (view == NULL || !view->answers || !view->damaged)
            return false;
        stopped += view->fatal != 0;
    }
    return stopped > 0;
}

/* The nodes keep running, because `skip` needs them. */
static int say_stopped(struct up *up)
{
    fl__say_error(FL__CODE_STOPPED_AT_ENTRY, "the nodes run, but have stopped at entry %llu",
                  (unsigned long long)fl__fatal_entry_next(&up->survey));
    fl__up_print_entry_advice(up, stderr);
    return FL__EXIT_NO_QUORUM;
}

static int say_not_ready(struct up *up, const char *what)
{
    fl__say_error(FL__CODE_NOT_READY, "%s within %s", what, FL__DURATION_TEXT(up->end - up->begun));
    fl__say_fact("now", "%s", up->survey.verdict);
    for (unsigned i = 0; i < up->survey.count; i++) {
        const struct fl__view *view = &up->survey.views[i];
        fl__say_fact("", "%s: %s%s%s", view->name, view->answers ? view->role : view->problem.text,
                     view->answers && !view->founded ? ", not bootstrapped" : "",
                     view->answers && !view->ready ? ", not ready" : "");
    }
    fl__say_fact("do", "they keep running. Check again: fairlead status --dir %s", up->cluster.word);
    fl__say_fact("", "or stop them: fairlead down --dir %s", up->cluster.word);
    fl__up_print_entry_advice(up, stderr);
    return FL__EXIT_NO_QUORUM;
}

/* One that cannot start is reported. If the others are a majority, they go on without it. */
static int lose_node(struct up *up, unsigned node)
{
    int code = fl__process_say_died(&up->cluster, node, "exited during startup");
    up->has_died[node] = up->cluster.is_founded && fl__process_running(&up->cluster) > up->cluster.count / 2;
    if (up->has_died[node])
        return FL__EXIT_OK;
    stop_what_was_started(up);
    return code;
}

/* Looks at all nodes again; an fl__exit other than 0 if one has died or time is up. */
static int look(struct up *up, const char *what)
{
    for (unsigned i = 0; i < up->cluster.count; i++) {
        bool is_due = !up->is_lost[i] || up->is_complete;
        if (is_due && !up->has_died[i] && !fl__process_runs(&up->cluster, i)) {
            int code = lose_node(up, i);
            if (code != FL__EXIT_OK)
                return code;
        }
    }
    fl__survey_local(&up->survey, &up->asker, &up->cluster);
    if (have_all_stopped(up))
        return say_stopped(up);
    return fl__now() < up->end ? FL__EXIT_OK : say_not_ready(up, what);
}

/* --------------------------------------------------------------------------- starting, with lost data too */

/* "n2 and n3" */
static void name_nodes(const struct up *up, bool lost, char *out, size_t size)
{
    unsigned left = 0;
    out[0] = '\0';
    for (unsigned i = 0; i < up->cluster.count; i++)
        left += up->is_lost[i] == lost;
    for (unsigned i = 0; i < up->cluster.count; i++)
        if (up->is_lost[i] == lost)
            fl__text_append(out, size, --left == 0 ? " and " : ", ", "%s", up->cluster.nodes[i].name);
}

/* Whether so many have lost their data that the others, who all answer, are no majority. */
static bool is_hopeless(const struct up *up)
{
    for (unsigned i = 0; i < up->cluster.count; i++) {
        const struct fl__view *view = fl__member_find(&up->survey, up->cluster.nodes[i].name);
        if (!up->is_lost[i] && (view == NULL || !view->answers || view->last == 0))
            return false; /* It still reads its log. */
    }
    return !fl__member_has_quorum(&up->survey);
}

static int say_all_lost(const struct up *up)
{
    char lost[FL__LOCAL_MAX * (FL_NAME_MAX + 8)];
    name_nodes(up, true, lost, sizeof lost);
    fl__say_error(FL__CODE_DATA_LOST, "the data of %s is gone, and no node of %s has any left", lost,
                  up->cluster.shown);
    fl__say_fact("do", "if the old directories still exist, put them back. Otherwise start afresh:");
    char fresh[FRESH_SIZE];
    fl__say_fact("", "%s", fresh_command(up, fresh));
    fl__say_fact("", "with the data of a backup: add --restore FILE");
    return FL__EXIT_REFUSED;
}

static int say_lost(const struct up *up)
{
    char lost[FL__LOCAL_MAX * (FL_NAME_MAX + 8)], left[sizeof lost];
    name_nodes(up, true, lost, sizeof lost);
    name_nodes(up, false, left, sizeof left);
    fl__say_error(FL__CODE_DATA_LOST, "the data of %s is gone, and %s alone %s not a majority", lost, left,
                  strchr(left, ' ') == NULL ? "is" : "are");
    fl__say_fact("do", "if the directories of %s still exist, put them back into %s", lost,
                 up->cluster.shown);
    fl__say_fact("", "otherwise continue with what is left, which may lack the last writes:");
    fl__say_fact("", "%s recover --dir %s", up->call->program, up->cluster.word);
    return FL__EXIT_NO_QUORUM;
}

/* Those that have their data need a leader before they can give it to the others. */
static int wait_for_leader(struct up *up)
{
    for (;;) {
        int code = look(up, "the nodes that have their data have no leader");
        if (code != FL__EXIT_OK)
            return code;
        if (up->survey.leader < up->survey.count && up->survey.views[up->survey.leader].ready)
            return FL__EXIT_OK;
        if (is_hopeless(up)) {
            stop_what_was_started(up);
            return say_lost(up);
        }
        fl__pause(POLL_PAUSE);
    }
}

/* A witness can join only a cluster with two data voters. After a restore or a recovery there is only one. */
static void await_data_nodes(struct up *up)
{
    for (unsigned i = 0; i < fl__cluster_data_count(&up->cluster); i++) {
        const struct fl__view *view = &up->survey.views[i];
        while (up->is_lost[i] && fl__process_runs(&up->cluster, i) && fl__now() < up->end &&
               !fl__member_is_settled(&up->survey, view)) {
            fl__pause(POLL_PAUSE);
            fl__survey_local(&up->survey, &up->asker, &up->cluster);
        }
    }
}

static int start_some(struct up *up, bool lost)
{
    const unsigned memory_percent = fl__memory_room_percent(fl__cluster_data_count(&up->cluster));
    for (unsigned i = 0; i < up->cluster.count; i++) {
        if (up->was_running[i] || up->is_lost[i] != lost)
            continue;
        if (lost && up->cluster.nodes[i].is_witness)
            await_data_nodes(up);
        if (!fl__process_start(&up->cluster, i, memory_percent)) {
            stop_what_was_started(up);
            return FL__EXIT_REFUSED;
        }
    }
    return FL__EXIT_OK;
}

static void wipe_unrestored(void *cluster)
{
    (void)fl__cluster_wipe(cluster);
}

/* The first node gets the data of a backup, and the others get it from there, as after a loss. What fails
 * leaves nothing behind. */
static bool begin_with_backup(struct up *up)
{
    struct fl__cluster *cluster = &up->cluster;
    const char *backup = fl__settings_text(&up->call->settings, "restore");
    char address[FL_ADDRESS_MAX];
    if (backup == NULL)
        return true;
    snprintf(address, sizeof address, "127.0.0.1:%u", fl__cluster_port(cluster, 0) + 1);
    if (!fl__backup_begin(&up->call->settings, fl__cluster_path(cluster, 0, NULL).text,
                          cluster->nodes[0].name, address, cluster->id, wipe_unrestored, cluster))
        return false;
    for (unsigned i = 0; i < cluster->count; i++)
        cluster->nodes[i].joined = true;
    cluster->is_founded = true;
    return fl__cluster_save(cluster);
}

/* The first node is its own majority, and agrees on the password of its file. The others join with that. */
static int wait_for_password(struct up *up)
{
    int code = wait_for_leader(up);
    while (code == FL__EXIT_OK && strcmp(up->survey.views[0].vitals.values[0].password, "invalid") == 0) {
        fl__pause(POLL_PAUSE);
        code = look(up, "the restored node has not agreed on its password");
    }
    return code;
}

/* A restore ends the passwords of the source's files, and leaves the copy closed. Only the running node can
 * tell whether the source was closed, because the entries of an archive may have changed that. */
static int check_restored_login(struct up *up)
{
    const struct fl__vitals *first = &up->survey.views[0].vitals;
    const int code = wait_for_password(up);
    if (code != FL__EXIT_OK)
        return code;
    if (first->needs_password && strcmp(first->values[0].password, "none") == 0) {
        stop_what_was_started(up);
        (void)fl__cluster_wipe(&up->cluster);
        fl__restore_advice_say_closed(up);
        return FL__EXIT_REFUSED;
    }
    if (first->needs_password && strcmp(first->values[0].password, "revoked") == 0) {
        fl__restore_advice_say_revoked(up);
        return FL__EXIT_REFUSED;
    }
    return FL__EXIT_OK;
}

/* The state file is written before the first process, and after each: what runs can always be found again. A
 * new cluster whose ports are taken leaves nothing behind. */
static int start_all(struct up *up)
{
    struct fl__cluster *cluster = &up->cluster;
    unsigned lost = 0;
    for (unsigned i = 0; i < cluster->count; i++) {
        if (!up->was_running[i] && !fl__ports_free(cluster, i, &up->asker))
            return FL__EXIT_REFUSED;
    }
    if (!fl__cluster_save(cluster) || !begin_with_backup(up))
        return FL__EXIT_REFUSED;
    fl__serve_options_print_dropped(up);
    for (unsigned i = 0; i < cluster->count; i++) {
        up->is_lost[i] = !up->was_running[i] && fl__retired_nodes_is_lost(cluster, i);
        lost += up->is_lost[i];
    }
    if (lost == cluster->count)
        return say_all_lost(up);
    const bool is_only_witness_left =
        lost == cluster->count - 1 && fl__cluster_has_witness(cluster) && !up->is_lost[cluster->count - 1];
    if (is_only_witness_left) /* No data node could pass its status on. */
        return say_lost(up);
    int code = start_some(up, false);
    if (code == FL__EXIT_OK && !fl__cluster_asker(cluster, &up->asker)) /* Now there is an authority. */
        code = FL__EXIT_REFUSED;
    if (code == FL__EXIT_OK && fl__settings_given(&up->call->settings, "restore"))
        code = check_restored_login(up);
    else if (code == FL__EXIT_OK && lost > 0)
        code = wait_for_leader(up);
    up->is_complete = true;
    return code == FL__EXIT_OK && lost > 0 ? start_some(up, true) : code;
}

/* -------------------------------------------------------------------------------------------------- ready */

/* Members that `up` does not start may be down. */
static bool is_awaited(const struct up *up, unsigned node)
{
    return node < up->cluster.count && !up->has_died[node];
}

/* A data node passes a question on to the witness only for a user who is logged in. Otherwise the leader's
 * word about the witness has to do. */
static bool is_unseen_witness(const struct up *up, unsigned node)
{
    const struct fl__view *view = &up->survey.views[node];
    return up->cluster.nodes[node].is_witness && !view->answers && fl__member_is_settled(&up->survey, view);
}

/* What a damaged node lacks no waiting brings: it is reported, and not waited for. Whoever lost its data has
 * to vote again. */
static bool all_ready(const struct up *up)
{
    const struct fl__survey *survey = &up->survey;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (!is_awaited(up, i) || is_unseen_witness(up, i))
            continue;
        if (!view->answers || fl__view_is_catching_up(view) || (view->ready && !view->founded))
            return false;
        if (up->is_lost[i] && !fl__member_is_settled(survey, view))
            return false;
    }
    /* A witness takes no test write. It hands over as soon as a data node is ready. */
    const struct fl__view *leader = fl__survey_leader(survey);
    return survey->health != FL__UNAVAILABLE && leader != NULL && !leader->is_witness;
}

static bool all_applied(const struct up *up, uint64_t index)
{
    for (unsigned i = 0; i < up->survey.count; i++) {
        const struct fl__view *view = &up->survey.views[i];
        if (!is_awaited(up, i) || is_unseen_witness(up, i))
            continue;
        if (!view->answers || (fl__view_impairment(&up->survey, view) == NULL && view->applied < index))
            return false;
        /* all_ready() may have seen the leader's list from just before this node was added. */
        if (up->is_lost[i] && !fl__member_is_settled(&up->survey, view))
            return false;
    }
    return true;
}

/* The test write, on the leader. */
static bool write_once(struct up *up)
{
    struct fl__asker asker = up->asker;
    struct fl__ask ask = {.words = {"FAIRLEAD", "PROBE"}};
    fl_time_us now = fl__now();
    asker.timeout = now < up->end ? up->end - now : 1;
    const bool good = fl__request(&asker, &up->survey.views[up->survey.leader], &ask);
    up->refusal = ask.problem;
    fl__ask_release(&ask, 1);
    return good;
}

/* Whether the test write was refused for want of room, or would be, which no waiting brings. */
static bool is_full(const struct up *up)
{
    const struct fl__survey *survey = &up->survey;
    bool leader_is_full = survey->leader < survey->count && survey->views[survey->leader].full[0] != '\0';
    /* A restored log may exceed log-max. The test write is then repeated until the log is compacted. */
    const bool is_restored = fl__settings_given(&up->call->settings, "restore");
    const bool has_full_log = leader_is_full && strcmp(survey->views[survey->leader].full, "log") == 0;
    if (is_restored && (has_full_log || strstr(up->refusal.text, "(log-max)") != NULL))
        return false;
    return leader_is_full || up->refusal.cause == FL__CAUSE_OOM;
}

static int say_full(const struct up *up)
{
    fl__say_error(FL__CODE_NODE_REFUSED, "the nodes run, but refuse a test write");
    fl__say_fact("now", "%s", up->refusal.cause != FL__CAUSE_NONE ? up->refusal.text : up->survey.verdict);
    fl__say_fact("do", "%s doctor --dir %s", up->call->program, up->cluster.word);
    return FL__EXIT_REFUSED;
}

static int wait_ready(struct up *up)
{
    int code = FL__EXIT_OK;
    bool written = false;
    uint64_t goal = 0;
    while (!written || !all_applied(up, goal)) {
        code = look(up, written ? "a test write was not committed on all nodes" : "the nodes were not ready");
        if (code != FL__EXIT_OK)
            return code;
        if (!written && all_ready(up) && (write_once(up) || fl__problem_is_denial(&up->refusal))) {
            fl__survey_local(&up->survey, &up->asker, &up->cluster);
            written = up->survey.leader < up->survey.count;
            goal = written ? up->survey.views[up->survey.leader].commit : 0;
            continue;
        }
        if (is_full(up))
            return say_full(up);
        fl__pause(POLL_PAUSE);
    }
    return FL__EXIT_OK;
}

/* --------------------------------------------------------------------------------------------------- verb */

/* What runs is made as large as is asked for. */
static int resize(struct up *up)
{
    bool is_quiet = fl__settings_flag(&up->call->settings, "quiet");
    int code = fl__resize(&up->cluster, &up->survey, &up->asker, up->wanted, up->call);
    if (code != FL__EXIT_OK || is_quiet)
        return code;
    fl__up_print_nodes(&up->survey);
    printf("%s\n", up->survey.verdict);
    return fl__health_exit(up->survey.health);
}

/* Whether what runs, as of the last look, are not the members that are asked for. */
static bool has_other_members(const struct up *up)
{
    bool has_gone = false;
    if (up->wanted.data_count == 0)
        return false;
    if (fl__resize_is_needed(&up->cluster, up->wanted))
        return true;
    for (unsigned i = 0; i < up->cluster.count; i++)
        has_gone |= fl__resize_runs_removed(&up->cluster, &up->survey, i);
    return has_gone;
}

static int bring_up(struct up *up)
{
    int code = prepare(up);
    if (code != FL__EXIT_OK)
        return code;
    if (!read_asker(&up->asker, &up->cluster))
        return FL__EXIT_REFUSED;
    unsigned running = fl__process_running(&up->cluster);
    if (running == up->cluster.count) {
        fl__survey_local(&up->survey, &up->asker, &up->cluster);
        if (!has_other_members(up))
            return fl__up_report_running(up);
        fl__serve_options_print_dropped(up);
        return resize(up);
    }
    if (running > 0 && !fl__settings_flag(&up->call->settings, "quiet"))
        printf("%u of %u nodes are up already; starting the others.\n", running, up->cluster.count);
    for (unsigned i = 0; i < up->cluster.count; i++)
        up->was_running[i] = fl__process_runs(&up->cluster, i);
    code = start_all(up);
    if (code == FL__EXIT_OK)
        code = wait_ready(up);
    if (code == FL__EXIT_OK && !up->cluster.is_founded) {
        up->cluster.is_founded = true;
        code = fl__cluster_save(&up->cluster) ? FL__EXIT_OK : FL__EXIT_REFUSED;
    }
    if (code == FL__EXIT_OK && has_other_members(up))
        return resize(up);
    if (code == FL__EXIT_OK)
        fl__up_print_ready(up);
    return code != FL__EXIT_OK ? code : fl__health_exit(up->survey.health);
}

static int run_up(const struct fl__command_line *call)
{
    struct up *up = calloc(1, sizeof *up);
    if (up == NULL)
        return FL__EXIT_REFUSED;
    fl__settings_warn();
    up->call = call;
    up->begun = fl__now();
    up->end = up->begun + fl__settings_number(&call->settings, "timeout");
    up->cluster.lock = -1;
    int code = bring_up(up);
    fl__asker_release(&up->asker);
    fl__cluster_close(&up->cluster);
    free(up->dropped);
    free(up);
    return code;
}

static const struct fl__option up_options[] = {
    {.name = "fresh", .kind = FL__FLAG, .help = "delete the data of a stopped cluster first"},
    {.name = "restore",
     .kind = FL__PATH,
     .help = "create the cluster from a backup, an archive or a node's directory"},
    ROW_BEFORE,
    ROW_ARCHIVE_CLUSTER,
    {.name = "port",
     .kind = FL__COUNT,
     .value = "BASE",
     .initial = "7600",
     .min = 1024,
     .max = 65443,
     .help = "port of n1; n2 has BASE+10, ..."},
    {.name = "tls", .kind = FL__FLAG, .help = "with a new cluster: use TLS on all connections"},
    {.name = "witness", .kind = FL__FLAG, .help = "run a witness beside the N data nodes (default 2)"},
    ROW_CLUSTER_DIR,
    ROW_TIMEOUT("30s"),
    ROW_QUIET,
    ROWS_LAST,
};

const struct fl__verb fl__verb_up = {
    .name = "up",
    .arguments = "[N]",
    .arguments_max = 1,
    .rest = "SERVE OPTIONS",
    .summary = "run N local nodes (default 3)",
    .options = up_options,
    .run = run_up,
    .notes =
        "Runs N nodes (1 to 9; without N it is 3) on this machine. Each node is a separate process, and its "
        "data is in ./fairlead-data. The command returns when a test write is committed on all nodes. If the "
        "cluster runs already, nothing is changed. If some of its nodes are stopped, they are started.\n\n"
        "If the cluster has another number of nodes than N, nodes are added while it runs, or the last ones "
        "are removed. The directory of a removed node is kept, as n5.removed, until the next time. A node "
        "whose data is gone gets it from the others.\n\n"
        "With --witness there is also the node w, which votes and stores the log, but serves no clients. It has "
        "the ports BASE+81 and BASE+82. With N but without --witness, an existing witness is removed.\n\n"
        "The options after -- are given to each node: fairlead up -- --election-timeout 200\n\n"
        "The cluster keeps these options until others are given; `fairlead up --` alone removes them. "
        "Dropping --password-file does not remove the password: ACL SETUSER default nopass does.\n\n"
        "If the source of --restore asked for a password, the copy needs `-- --password-file FILE`. The file may "
        "have any password that the source has not revoked.\n\n"
        "The nodes share the memory of the machine. Together they may use 80 % of it, so each of three nodes "
        "gets --maxmemory 26%. (`fairlead config` shows 80 %, which is for a single node.) A ulimit "
        "applies to each node alone, and is not divided. To set another "
        "limit for each node: FAIRLEAD_MAXMEMORY, or -- --maxmemory SIZE.",
};
