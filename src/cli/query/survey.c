/* survey.c - takes a survey for a command: whom to ask, asking again, and waiting for a leader. */
#include "cli/query/survey.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "cli/common/verb.h"
#include "cli/local/cluster.h"
#include "cli/local/process.h"
#include "cli/query/embedded.h"
#include "cli/query/gather.h"
#include "cli/query/http_get.h"
#include "cli/query/status_reply.h"
#include "cli/query/too_old.h"

#include <stdlib.h>
#include <string.h>

#define PAUSE_US 50000u   /* Between two surveys. */
#define HURRY_US 500000u  /* With less time than this, a silence proves nothing. */
#define BALANCER_ROUNDS 3 /* A load balancer may lead past the leader, but not so often. */

/* ------------------------------------------------------------------------------------------------- asking */

/* Whoever made the cluster need not log in to see it: the web ports tell everybody how their nodes are. */
static void look_on(struct fl__survey *survey, const struct fl__asker *asker,
                    const struct fl__cluster *cluster)
{
    fl_time_us end = fl__asker_until(asker);
    for (unsigned i = 0; asker->is_onlooker && i < cluster->count; i++) {
        struct fl__view *view = &survey->views[i];
        char web[FL_ADDRESS_MAX];
        if (view->answers || !fl__problem_is_denial(&view->problem))
            continue;
        snprintf(web, sizeof web, "127.0.0.1:%u", fl__cluster_port(cluster, i) + 2);
        char *text = fl__http_get_body(web, "/status.json", NULL, end);
        if (text == NULL && asker->keys != NULL)
            text = fl__http_get_body(web, "/status.json", asker->keys, end);
        if (text != NULL && fl__survey_read(text, survey, survey->scope.seeds[i]) && view->answers) {
            view->vitals.heard_us = fl__wall_us();
            fl__problem_clear(&view->problem);
        }
        free(text);
    }
}

/* The first answers are old when the wait for a silent member is over. Only new ones tell whether that member
 * hangs, or is out of this command's reach. A command that needs only the leader skips that round. */
static bool gather(struct fl__survey *survey, const struct fl__asker *asker)
{
    const bool is_answered = fl__gather(survey, asker);
    if (survey->leader_seen < survey->count && !survey->stranger.is_rival)
        memcpy(survey->scope.cluster_id, survey->cluster_id, sizeof survey->cluster_id);
    if (survey->scope.round == 1 && survey->health != FL__HEALTH_UNKNOWN &&
        (fl__survey_has_cause(survey, FL__CAUSE_SILENT) || survey->has_silent_forward) &&
        !(asker->is_hasty && fl__survey_leader(survey)))
        (void)fl__survey_again(survey, asker);
    return is_answered;
}

static void survey_cluster(struct fl__survey *survey, const struct fl__asker *asker,
                           const struct fl__cluster *cluster)
{
    _Static_assert(FL__LOCAL_MAX <= FL_MEMBERS_MAX, "a survey has room for all local nodes");
    struct fl__survey_scope *scope = &survey->scope;
    snprintf(scope->cluster_id, sizeof scope->cluster_id, "%s", cluster->id);
    for (scope->seed_count = 0; scope->seed_count < cluster->count; scope->seed_count++) {
        fl__cluster_address(cluster, scope->seed_count, scope->seeds[scope->seed_count]);
        snprintf(scope->names[scope->seed_count], FL_NAME_MAX, "%s", cluster->nodes[scope->seed_count].name);
    }
    scope->has_local_witness = fl__cluster_has_witness(cluster);
    (void)gather(survey, asker);
    look_on(survey, asker, cluster);
    fl__survey_judge(survey);
    if (scope->has_local_witness && fl__survey_first_answering(survey) == NULL)
        fl__problem_set(
            &survey->views[cluster->count - 1].problem, FL__CAUSE_NO_ADDRESS, "%s",
            fl__process_runs(cluster, cluster->count - 1)
                ? "its process runs, but its state is unknown: a witness can be asked only through a data node"
                : "the process of this witness does not run");
}

void fl__survey_local(struct fl__survey *survey, const struct fl__asker *asker,
                      const struct fl__cluster *cluster)
{
    struct fl__asker direct = *asker;
    direct.is_direct = true;
    memset(survey, 0, sizeof *survey);
    survey_cluster(survey, &direct, cluster);
}

bool fl__survey_local_login(struct fl__asker *asker, const struct fl__cluster *cluster)
{
    if (!fl__cluster_asker(cluster, asker))
        return false;
    const char *inherited = getenv("FAIRLEAD_PASSWORD_FILE");
    const bool has_inherited =
        inherited != NULL && asker->password_file != NULL && strcmp(inherited, asker->password_file) == 0;
    struct fl__survey *survey =
        has_inherited && fl__process_running(cluster) > 0 ? malloc(sizeof *survey) : NULL;
    if (survey == NULL)
        return true;
    fl__survey_local(survey, asker, cluster);
    if (fl__survey_first_answering(survey) == NULL &&
        fl__survey_has_cause(survey, FL__CAUSE_NEEDS_NO_PASSWORD)) {
        fl__asker_drop_password(asker);
        unsetenv("FAIRLEAD_PASSWORD_FILE");
    }
    free(survey);
    return true;
}

bool fl__survey_list(struct fl__survey *survey, const struct fl__asker *asker, const char *list)
{
    struct fl__survey_scope *scope = &survey->scope;
    while (*list != '\0' && scope->seed_count < FL_MEMBERS_MAX) {
        size_t length = strcspn(list, ",");
        snprintf(scope->seeds[scope->seed_count++], FL_ADDRESS_MAX, "%.*s", (int)length, list);
        list += length + (list[length] == ',' ? 1 : 0);
    }
    return gather(survey, asker);
}

/* A later survey waits less for a silent address; the first one's time is what the user should read. Returns
 * whether a member that had answered is silent now. */
static bool compare_silences(struct fl__survey *fresh, const struct fl__survey *survey)
{
    bool has_lost = false;
    for (struct fl__view *view = fresh->views; view < fresh->views + fresh->count; view++) {
        if (view->problem.cause != FL__CAUSE_SILENT && view->problem.cause != FL__CAUSE_NAME)
            continue;
        for (const struct fl__view *old = survey->views; old < survey->views + survey->count; old++) {
            has_lost |= old->answers && !view->answers && strcmp(old->name, view->name) == 0;
            if (strcmp(old->address, view->address) == 0 && old->problem.cause == view->problem.cause)
                view->problem = old->problem;
        }
    }
    return has_lost;
}

bool fl__survey_again(struct fl__survey *survey, const struct fl__asker *asker)
{
    const bool is_hurried = asker->deadline != 0 && asker->deadline < fl__now() + HURRY_US;
    struct fl__survey *fresh = malloc(sizeof *fresh);
    if (fresh == NULL)
        return false;
    *fresh = *survey;
    const bool answered = gather(fresh, asker) && fresh->health != FL__HEALTH_UNKNOWN &&
                          !(compare_silences(fresh, survey) && is_hurried);
    if (answered)
        *survey = *fresh;
    free(fresh);
    return answered;
}

bool fl__survey_hear(struct fl__survey *survey, const struct fl__ask *asks, unsigned count)
{
    struct fl__survey *fresh = malloc(sizeof *fresh);
    if (fresh == NULL)
        return false;
    fresh->scope = survey->scope;
    const bool answered = fl__gather_read(fresh, asks, count);
    if (answered)
        *survey = *fresh;
    for (struct fl__view *view = survey->views; !answered && view < survey->views + survey->count; view++) {
        view->answers = false;
        for (unsigned k = 0; k < count; k++)
            if (asks[k].member[0] == '\0' && strcmp(asks[k].address, view->address) == 0)
                view->problem = asks[k].problem;
    }
    free(fresh);
    fl__survey_judge(survey);
    return answered;
}

/* The login in the environment may be that of a deployed cluster. False: the error was printed. */
static bool log_in_and_survey(struct fl__survey *survey, struct fl__asker *asker,
                              const struct fl__cluster *cluster, const struct fl__settings *settings)
{
    if (fl__cluster_ignores_tls_variables(cluster, settings)) {
        fl_tls_keys_release(asker->keys);
        asker->keys = NULL;
    }
    if (!fl__cluster_asker(cluster, asker))
        return false;
    survey_cluster(survey, asker, cluster);

    const bool is_needless = fl__survey_has_cause(survey, FL__CAUSE_NEEDS_NO_PASSWORD);
    const bool is_refused = is_needless || fl__survey_has_cause(survey, FL__CAUSE_WRONGPASS);
    const bool is_inherited = fl__settings_is_from_environment(settings, "password-file");
    if (!is_refused || !is_inherited || asker->user != NULL || fl__survey_first_answering(survey) != NULL)
        return true;
    fl__asker_drop_password(asker);
    if (!is_needless && !fl__cluster_asker(cluster, asker)) /* This reads the nodes' own password file. */
        return false;
    survey_cluster(survey, asker, cluster);
    return true;
}

static int take(struct fl__survey *survey, struct fl__asker *asker, const struct fl__settings *settings)
{
    const char *list = fl__settings_text(settings, "node");
    memset(survey, 0, sizeof *survey);
    survey->scope.settings = settings;
    survey->scope.is_named = list != NULL;
    if (list != NULL) {
        (void)fl__survey_list(survey, asker, list);
        return FL__EXIT_OK;
    }
    struct fl__cluster cluster;
    int code = fl__cluster_open(&cluster, fl__settings_text(settings, "dir"), false, false);
    if (code == FL__EXIT_OK && cluster.exists)
        code = log_in_and_survey(survey, asker, &cluster, settings) ? FL__EXIT_OK : FL__EXIT_REFUSED;
    else if (code == FL__EXIT_OK && fl__settings_given(settings, "dir"))
        code = fl__cluster_say_none(cluster.shown);
    else if (code == FL__EXIT_OK)
        (void)fl__survey_list(survey, asker, FL__DEFAULT_ADDRESS);
    if (code == FL__EXIT_OK && fl__settings_given(settings, "dir"))
        survey->scope.directory = fl__settings_text(settings, "dir");
    fl__cluster_close(&cluster);
    return code;
}

int fl__survey_take(struct fl__survey *survey, struct fl__asker *asker, const struct fl__settings *settings)
{
    const int code = take(survey, asker, settings);
    const bool needs_server = fl__settings_find(settings, "group") == NULL; /* See ROW_GROUP. */
    return code == FL__EXIT_OK && needs_server ? fl__embedded_refuse(survey, "this command") : code;
}

int fl__survey_reach(struct fl__survey *survey, struct fl__asker *asker, const struct fl__settings *settings)
{
    int code = fl__survey_take(survey, asker, settings);
    if (code != FL__EXIT_OK || (survey->health != FL__HEALTH_UNKNOWN && !survey->stranger.is_rival))
        return code;
    return fl__survey_say_no_leader(survey);
}

void fl__survey_extend_timeout(const struct fl__survey *survey, struct fl__asker *asker)
{
    fl_time_us most_us = 0;
    if (survey->scope.settings != NULL && fl__settings_given(survey->scope.settings, "timeout"))
        return;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (view->vitals.deadline_extension_us > most_us)
            most_us = view->vitals.deadline_extension_us;
    asker->timeout += most_us;
    asker->deadline += asker->deadline != 0 ? most_us : 0;
}

int fl__survey_act(const struct fl__command_line *call, unsigned mode, fl__survey_action *act)
{
    struct fl__asker asker = {.password = NULL};
    struct fl__survey *survey = calloc(1, sizeof *survey);
    if (survey == NULL || !fl__asker_init(&asker, &call->settings)) {
        fl__asker_release(&asker);
        free(survey);
        return FL__EXIT_REFUSED;
    }
    /* Who names a user or a password wants to know whether it is right. */
    asker.is_onlooker = (mode & FL__SURVEY_LOOK_ON) && asker.user == NULL && asker.password == NULL;
    asker.deadline = mode & FL__SURVEY_IN_TIME ? fl__asker_until(&asker) : 0;
    int code = (mode & FL__SURVEY_ANY ? fl__survey_take : fl__survey_reach)(survey, &asker, &call->settings);
    fl__survey_extend_timeout(survey, &asker);
    if (code == FL__EXIT_OK)
        code = act(survey, &asker, call);
    fl__asker_release(&asker);
    free(survey);
    return code;
}

/* ------------------------------------------------------------------------------------------- the leader */

const struct fl__view *fl__survey_leader(const struct fl__survey *survey)
{
    const bool is_usable = survey->leader < survey->count && survey->has_quorum && !survey->stranger.is_rival;
    return is_usable ? &survey->views[survey->leader] : NULL;
}

/* An election needs a majority. A leader that runs may be behind a load balancer, or slow to answer. */
bool fl__survey_next(struct fl__survey *survey, const struct fl__asker *asker)
{
    fl__pause(PAUSE_US);
    return fl__survey_again(survey, asker);
}

const struct fl__view *fl__survey_leader_seen(const struct fl__survey *survey)
{
    return survey->leader_seen < survey->count && survey->has_quorum ? &survey->views[survey->leader_seen]
                                                                     : NULL;
}

static bool may_get_leader(const struct fl__survey *survey, unsigned round)
{
    if (survey->stranger.is_rival || survey->is_new)
        return false;
    if (survey->leader_seen < survey->count && survey->has_quorum)
        return round < BALANCER_ROUNDS ||
               (survey->views[survey->leader_seen].problem.cause == FL__CAUSE_SILENT &&
                round < 4 * BALANCER_ROUNDS);
    return survey->has_quorum;
}

const struct fl__view *fl__survey_await_leader(struct fl__survey *survey, const struct fl__asker *asker)
{
    struct fl__asker brief = *asker;
    brief.deadline = fl__asker_until(asker);
    for (unsigned round = 0; fl__survey_leader(survey) == NULL && may_get_leader(survey, round) &&
                             fl__now() + PAUSE_US < brief.deadline;) {
        fl__pause(PAUSE_US);
        (void)fl__survey_again(survey, &brief);
        round = survey->leader_seen < survey->count ? round + 1 : 0;
    }
    return fl__survey_leader(survey);
}

unsigned fl__survey_find(const struct fl__survey *survey, const char *name)
{
    for (unsigned i = 0; i < survey->count; i++) {
        if (strcmp(survey->views[i].name, name) == 0 || strcmp(survey->views[i].address, name) == 0)
            return fl__view_is_too_old(&survey->views[i]) && fl__too_old_say(survey) ? survey->count : i;
    }
    fl__say_error(FL__CODE_NO_SUCH_NODE, "the cluster has no node %s", name);
    for (unsigned i = 0; i < survey->count; i++)
        fl__say_fact(i == 0 ? "now" : "", "%s at %s", survey->views[i].name, survey->views[i].address);
    return survey->count;
}
