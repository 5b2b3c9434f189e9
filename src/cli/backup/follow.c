/* follow.c - connects an archiver (host/archive/archiver.h) with the nodes of a cluster.
 *
 * The archiver stays with one node as long as that node keeps it up to date. Otherwise it tries the next one.
 * A *round* ends when each node has failed once. Only then does the command draw a conclusion:
 *
 *   - A node has other entries than the archive. The command ends, because one directory cannot hold two logs
 *     of one cluster id.
 *   - A node has compacted the next entry, and none has sent it. The archive gets a gap, and a new backup.
 *   - Otherwise the cluster may be down, or have new members. The command looks for its nodes again, for
 *     ever. If another cluster now serves at these addresses, as after a restore, the command follows that
 *     one.
 *
 * Apart from the first case, only an error of the archive's disk ends the command, or a refusal by all nodes
 * before the first entry. */
#include "cli/backup/follow.h"

#include "base/json.h"
#include "cli/backup/archive_engine.h"
#include "cli/backup/backup_job.h"
#include "cli/backup/nodes.h"
#include "cli/backup/rotation.h"
#include "cli/common/advice.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/verb.h"
#include "cli/local/cluster.h"
#include "host/archive/archiver.h"

#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define POLL_US ((fl_time_us)100000)        /* Between two requests, while the archive has all entries. */
#define ROUND_PAUSE_US ((fl_time_us)250000) /* Before the command looks for the nodes again. */
#define STALL_US ((fl_time_us)1500000)      /* A node that brings no news for so long is left. */
#define WARNING_US ((fl_time_us)10000000)   /* A longer time without news is reported. */
#define WATCH_US ((fl_time_us)1000000)      /* Between two looks at the members, while entries arrive. */

#define MEMBERS_SIZE ((size_t)FL_MEMBERS_MAX * (FL_NAME_MAX + FL_ADDRESS_MAX))
#define GOES_ON (-1) /* In place of an exit code. */

static volatile sig_atomic_t is_stopping;

/* What the nodes have answered since the last news. */
struct round {
    unsigned failures;
    bool has_compacted, has_other_history;
    bool has_passing_failure;     /* Not all failures are refusals that a retry would only repeat. */
    struct fl__problem problem;   /* The last one. */
    char address[FL_ADDRESS_MAX]; /* Of the node that had it. */
};

struct following {
    const struct fl__command_line *call;
    const char *directory;
    struct fl__survey *survey;
    struct fl__asker asker;
    struct fl_io *io, *source_io;
    struct fl__archiver *archiver;
    char cluster_id[33]; /* Of the archiver. */
    struct fl__backup_job backup;

    struct fl__nodes nodes;
    unsigned node; /* The one that is being asked. */
    fl_time_us asked_since;
    struct round round;

    char members[MEMBERS_SIZE]; /* Those that the survey has: see list_members(). */
    fl_index watched_index;     /* The archive had this entry when that list was last compared. */
    fl_time_us watched_at;

    fl_time_us news_at;
    bool has_followed; /* Some node has answered as it should. */
    bool is_announced; /* The user knows that the archive is up to date. */
    bool has_warned;   /* Of the present silence. */
};

static void on_signal(int number)
{
    (void)number;
    is_stopping = 1;
}

static int say_disk_failed(const struct following *following, int error)
{
    fl__say_error(FL__CODE_NOT_FOLLOWED, "the entries cannot be written to %s: %s", following->directory,
                  fl_error_text(error));
    fl__say_fact("do", "%s, and start this command again. It continues after the last entry on the disk",
                 error == FL_ENOSPC ? "free disk space" : "remove that cause");
    return FL__EXIT_REFUSED;
}

/* ------------------------------------------------------------------------------------------- the archiver */

static int close_archiver(struct following *following)
{
    fl__backup_job_cancel(&following->backup);
    const int result = fl__archiver_close(following->archiver);
    following->archiver = NULL;
    return result == FL_OK ? FL__EXIT_OK : say_disk_failed(following, result);
}

/* Begins to follow the survey's cluster. */
static int open_archiver(struct following *following)
{
    struct fl__archiver_options options = {
        .io = following->io,
        .source_io = following->source_io,
        .directory = following->directory,
        .backup_after_size = fl__settings_number_or(&following->call->settings, "backup-after", 0)};
    struct fl_error_report report;
    memcpy(following->cluster_id, following->survey->cluster_id, sizeof following->cluster_id);
    if (!fl__value_cluster_id(following->cluster_id, options.cluster_id)) {
        fl__say_error(FL__CODE_NO_LEADER, "the nodes belong to no cluster yet");
        fl__say_fact("do", "start all members, and repeat the command when `fairlead status` shows a leader");
        return FL__EXIT_NO_QUORUM;
    }
    if (fl__archiver_open(&following->archiver, &options, &report) != FL_OK) {
        (void)fl__say_report(FL__CODE_NOT_FOLLOWED, report.text);
        return FL__EXIT_REFUSED;
    }
    following->is_announced = false;
    return GOES_ON;
}

/* ------------------------------------------------------------------------------------------------- rounds */

static void begin_round(struct following *following)
{
    fl__nodes_release(&following->nodes);
    fl__nodes_init(&following->nodes, following->survey, &following->asker);
    const unsigned best = fl__nodes_choose(&following->nodes);
    following->node = best < following->nodes.count ? best : 0;
    following->asked_since = fl__now();
    following->round = (struct round){.failures = 0};
}

static bool is_local_cluster(const struct fl__survey *survey)
{
    return survey->scope.names[0][0] != '\0';
}

/* The cluster that a new command with the same options would find. For a cluster of `fairlead up`, that is
 * the one in its directory, and not just any that has taken its ports. */
static bool survey_anew(const struct following *following, struct fl__survey *fresh)
{
    const struct fl__survey_scope *scope = &following->survey->scope;
    if (!is_local_cluster(following->survey)) {
        fresh->scope = *scope;
        fresh->scope.cluster_id[0] = '\0';
        return fl__survey_again(fresh, &following->asker);
    }
    struct fl__cluster cluster;
    const char *directory = fl__settings_text(&following->call->settings, "dir");
    const bool is_replaced = fl__cluster_open(&cluster, directory, false, false) == FL__EXIT_OK &&
                             cluster.exists && strcmp(cluster.id, scope->cluster_id) != 0;
    if (is_replaced) {
        fl__survey_local(fresh, &following->asker, &cluster);
        fresh->scope.settings = scope->settings;
        fresh->scope.directory = scope->directory;
    }
    fl__cluster_close(&cluster);
    return is_replaced;
}

/* A survey stays with its cluster. So only a new one finds another cluster at the same addresses. */
static void find_nodes(struct following *following)
{
    struct fl__survey *survey = following->survey;
    if (fl__survey_again(survey, &following->asker) && fl__survey_leader(survey) != NULL)
        return;
    struct fl__survey *fresh = calloc(1, sizeof *fresh);
    if (fresh == NULL)
        return;
    if (survey_anew(following, fresh) && fl__survey_leader(fresh) != NULL)
        *survey = *fresh;
    free(fresh);
}

static int follow_other_cluster(struct following *following)
{
    fprintf(stderr, "warning: these nodes belong to cluster %.8s now, and no longer to %.8s\n",
            following->survey->cluster_id, following->cluster_id);
    fl__say_fact("now", "the archive goes on with the new cluster. The old files stay: see --remove-cluster");
    const int code = close_archiver(following);
    return code == FL__EXIT_OK ? open_archiver(following) : code;
}

static int say_other_history(const struct following *following)
{
    fl__say_error(FL__CODE_NOT_FOLLOWED, "cluster %.8s does not have the entries that %s has of it",
                  following->cluster_id, following->directory);
    fl__say_fact("now",
                 "it was created again with the same id, or all its nodes got older copies of their disks");
    fl__say_fact("do",
                 "keep this archive, which may have writes that the cluster lacks, and name a new --into");
    return FL__EXIT_REFUSED;
}

static int say_refused(const struct following *following)
{
    const struct round *round = &following->round;
    fl__say_error(FL__CODE_NOT_FOLLOWED, "no node sends its log entries");
    fl__say_fact("now", "%s: %s", round->address, round->problem.text);
    if (round->problem.cause == FL__CAUSE_NOPERM)
        fl__say_fact("do", "give this user the permission +fairlead|backup");
    return FL__EXIT_REFUSED;
}

static int accept_gap(struct following *following)
{
    const fl_index last = fl__archiver_last(following->archiver);
    const int result = fl__archiver_accept_gap(following->archiver);
    if (result != FL_OK)
        return say_disk_failed(following, result);
    fprintf(stderr,
            "warning: the archive has a gap after entry %" PRIu64 ": no node that answers has the next one\n",
            last);
    fl__say_fact("now", "it begins again with a new backup. The moments in the gap cannot be restored");
    following->is_announced = false;
    return GOES_ON;
}

static int end_round(struct following *following)
{
    const struct round *round = &following->round;
    int code = GOES_ON;
    if (round->has_other_history)
        return say_other_history(following);
    if (round->has_compacted) {
        code = accept_gap(following);
    } else if (!following->has_followed && !round->has_passing_failure && round->failures > 0) {
        return say_refused(following);
    } else {
        fl__pause(ROUND_PAUSE_US);
        find_nodes(following);
    }
    const bool has_other_cluster = fl__survey_leader(following->survey) != NULL &&
                                   strcmp(following->survey->cluster_id, following->cluster_id) != 0;
    if (code == GOES_ON && has_other_cluster)
        code = follow_other_cluster(following);
    begin_round(following);
    return code;
}

static void warn_of_silence(struct following *following)
{
    const struct round *round = &following->round;
    if (following->has_warned || fl__now() - following->news_at < WARNING_US)
        return;
    fprintf(stderr, "warning: the archive has not been up to date for %s, and keeps trying\n",
            FL__TIME_TEXT(fl__now() - following->news_at));
    if (round->address[0] != '\0')
        fl__say_fact("now", "%s: %s", round->address, round->problem.text);
    following->has_warned = true;
    following->is_announced = false;
}

static int leave_node(struct following *following, const struct fl__problem *problem)
{
    struct round *round = &following->round;
    round->problem = *problem;
    round->has_passing_failure |= fl__problem_may_pass(problem);
    memcpy(round->address, following->nodes.asks[following->node].address, sizeof round->address);
    fl__archiver_reset_request(following->archiver);
    warn_of_silence(following);
    following->node = (following->node + 1) % following->nodes.count;
    following->asked_since = fl__now();
    return ++round->failures < following->nodes.count ? GOES_ON : end_round(following);
}

/* ----------------------------------------------------------------------------------------------- requests */

static void send_request(struct following *following)
{
    const struct fl__archive_request request = fl__archiver_request(following->archiver);
    const uint64_t numbers[] = {request.first, request.offset, request.state.complete_us,
                                request.state.gap_us};
    char texts[4][24];
    for (size_t k = 0; k < 4; k++)
        snprintf(texts[k], sizeof texts[k], "%" PRIu64, numbers[k]);
    const char *const words[] = {"BACKUP", "ENTRIES", texts[0], texts[1], texts[2], texts[3]};
    fl__nodes_ask_words(&following->nodes, following->node, words, sizeof words / sizeof *words);
}

static void note_news(struct following *following, enum fl__archiver_verdict verdict)
{
    following->news_at = following->asked_since = fl__now();
    following->round = (struct round){.failures = 0};
    following->has_warned = false;
    if (following->is_announced || verdict != FL__ARCHIVER_CAUGHT_UP)
        return;
    following->is_announced = true;
    printf("Following cluster %.8s into %s: up to date at entry %" PRIu64 ".\n", following->cluster_id,
           following->directory, fl__archiver_last(following->archiver));
}

/* Why a node that has answered is left. */
static const char *explain_verdict(enum fl__archiver_verdict verdict)
{
    switch (verdict) {
    case FL__ARCHIVER_CAUGHT_UP:
    case FL__ARCHIVER_BEHIND:
        return "it has no leader that confirms its log";
    case FL__ARCHIVER_NODE_BEHIND:
        return "it does not have the next entry yet";
    case FL__ARCHIVER_COMPACTED:
        return "it has compacted the next entry";
    case FL__ARCHIVER_OTHER_CLUSTER:
        return "it belongs to another cluster";
    case FL__ARCHIVER_OTHER_HISTORY:
        return "it has other entries than the archive";
    case FL__ARCHIVER_BAD_BATCH:
        break;
    }
    return "its reply is damaged";
}

static int take_reply(struct following *following, const struct fl__answer *answer)
{
    struct fl__archiver *archiver = following->archiver;
    const struct fl__archive_request before = fl__archiver_request(archiver);
    const uint64_t heard_us = fl__archiver_heard_us(archiver);
    enum fl__archiver_verdict verdict = FL__ARCHIVER_BAD_BATCH;
    if (answer->part_count == 1 && answer->parts[0].kind == '$') {
        const int result =
            fl__archiver_take(archiver, fl__text_at(answer, 0), answer->parts[0].size, &verdict);
        if (result != FL_OK)
            return say_disk_failed(following, result);
    }
    const struct fl__archive_request after = fl__archiver_request(archiver);
    const bool is_usable = verdict == FL__ARCHIVER_CAUGHT_UP || verdict == FL__ARCHIVER_BEHIND;
    const bool has_news = after.first != before.first || after.offset > before.offset ||
                          fl__archiver_heard_us(archiver) != heard_us;
    following->has_followed |= is_usable;
    if (is_usable && has_news)
        note_news(following, verdict);
    if (is_usable && fl__now() - following->asked_since < STALL_US) {
        fl__pause(verdict == FL__ARCHIVER_CAUGHT_UP ? POLL_US : 0);
        return GOES_ON;
    }
    struct fl__problem problem;
    fl__problem_set(&problem, FL__CAUSE_UNAVAILABLE, "%s", explain_verdict(verdict));
    following->round.has_compacted |= verdict == FL__ARCHIVER_COMPACTED;
    following->round.has_other_history |= verdict == FL__ARCHIVER_OTHER_HISTORY;
    return leave_node(following, &problem);
}

/* ------------------------------------------------------------------------------------------------ members */

/* The names and client addresses in a reply to FAIRLEAD STATUS. */
static void list_members(const char *reply, char out[MEMBERS_SIZE])
{
    cJSON *status = fl__json_parse(reply);
    const cJSON *members = fl__json_item(status, "members");
    out[0] = '\0';
    for (const cJSON *member = members != NULL ? members->child : NULL; member != NULL; member = member->next)
        fl__text_append(out, MEMBERS_SIZE, ",", "%s=%s", fl__json_string(member, "name"),
                        fl__json_string(member, "client"));
    cJSON_Delete(status);
}

/* In the course of time, all nodes that the command knows may be replaced. So it must learn of each new
 * member while an old one still answers. */
static void watch_members(struct following *following)
{
    const fl_index last = fl__archiver_last(following->archiver);
    if (last == following->watched_index || fl__now() - following->watched_at < WATCH_US)
        return;
    following->watched_at = fl__now();
    fl__nodes_ask(&following->nodes, following->node, (const char *[3]){"STATUS"});
    const struct fl__ask *ask = &following->nodes.asks[following->node];
    if (ask->problem.cause != FL__CAUSE_NONE)
        return;
    char members[MEMBERS_SIZE];
    list_members(fl__ask_text(ask), members);
    if (strcmp(members, following->members) == 0) {
        following->watched_index = last;
        return;
    }
    const unsigned count_before = following->survey->count;
    if (!fl__survey_again(following->survey, &following->asker))
        return;
    memcpy(following->members, members, sizeof members);
    following->watched_index = last;
    if (following->survey->count != count_before)
        printf("The cluster has %u member%s now.\n", following->survey->count,
               following->survey->count == 1 ? "" : "s");
    begin_round(following);
}

/* The nodes in --node may have failed or left by now, so a backup begins at the node that sends the entries.
 * NULL: the command's own options lead to that node. */
static const char *choose_backup_address(const struct following *following)
{
    const struct fl__survey_scope *scope = &following->survey->scope;
    /* The directory of a local cluster also has the login. */
    if (is_local_cluster(following->survey) || following->nodes.count == 0)
        return NULL;
    const char *address = following->nodes.asks[following->node].address;
    for (unsigned k = 0; k < scope->seed_count; k++)
        if (strcmp(scope->seeds[k], address) == 0)
            return NULL;
    return address;
}

/* ---------------------------------------------------------------------------------------------- all of it */

static int step(struct following *following)
{
    const int result = fl__archiver_sync(following->archiver);
    if (result != FL_OK)
        return say_disk_failed(following, result);
    /* While no node brings news, the cluster probably has no leader, and a new backup would only fail. */
    const bool is_cluster_working = following->has_followed && fl__now() - following->news_at < STALL_US;
    if (is_cluster_working || following->backup.child != 0)
        fl__backup_job_look(&following->backup, following->archiver, following->cluster_id, following->call,
                            choose_backup_address(following));
    if (is_cluster_working && following->nodes.count > 0)
        watch_members(following);
    if (following->nodes.count == 0) {
        warn_of_silence(following);
        return end_round(following);
    }
    send_request(following);
    const struct fl__ask *ask = &following->nodes.asks[following->node];
    if (ask->problem.cause != FL__CAUSE_NONE)
        return leave_node(following, &ask->problem);
    return take_reply(following, &ask->talk.answer);
}

static void prepare_process(void)
{
    struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    (void)signal(SIGXFSZ, SIG_IGN); /* So that a limit of the file's size gives an error. */
    (void)signal(SIGCHLD, SIG_DFL); /* Otherwise the exit code of a backup would be lost. */
    (void)umask(S_IRWXG | S_IRWXO); /* The entries have all data, so only the owner may read them. */
    (void)setvbuf(stdout, NULL, _IOLBF, 0);
}

static int begin(struct following *following)
{
    char *unused = fl__rotation_prepare(following->directory, following->survey->cluster_id);
    if (unused == NULL)
        return FL__EXIT_REFUSED;
    free(unused);
    int result = fl_io_uv_create(&following->io);
    if (result == FL_OK)
        result = fl__archive_engine_create(&following->source_io);
    else
        following->io = NULL;
    if (result != FL_OK)
        return say_disk_failed(following, result);
    begin_round(following);
    following->news_at = fl__now();
    return open_archiver(following);
}

int fl__backup_follow(struct fl__survey *survey, const struct fl__asker *asker,
                      const struct fl__command_line *call)
{
    struct following *following = calloc(1, sizeof *following);
    if (following == NULL) {
        fl__say_error(FL__CODE_SYSTEM, "%s", fl_error_text(FL_ENOMEM));
        return FL__EXIT_REFUSED;
    }
    following->call = call;
    following->directory = fl__settings_text(&call->settings, "into");
    following->survey = survey;
    following->asker = *asker;
    following->asker.deadline = 0; /* --timeout limits each request, and not the command. */
    following->asker.is_hasty = true;
    prepare_process();
    int code = begin(following);
    while (code == GOES_ON && !is_stopping)
        code = step(following);
    const fl_index last = following->archiver != NULL ? fl__archiver_last(following->archiver) : 0;
    const int closed = close_archiver(following);
    if (code == GOES_ON && closed == FL__EXIT_OK)
        printf("Stopped. The archive in %s ends with entry %" PRIu64 ".\n", following->directory, last);
    fl__nodes_release(&following->nodes);
    fl__archive_engine_destroy(following->source_io);
    fl_io_uv_destroy(following->io);
    free(following);
    return code == GOES_ON ? closed : code;
}
