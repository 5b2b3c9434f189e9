/* route.c - finds a node, and another one when it fails: see route.h. */
#include "cli/query/route.h"

#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/query/gather.h"
#include "cli/query/remedy.h"
#include "cli/query/status_reply.h"

#include <string.h>
#include <unistd.h>

#define SURVEY_US 1000000u
#define RETRY_US 100000u
#define CONNECTIONS_MAX 16 /* To a load balancer, until one leads to the node that was chosen. */

enum rank { UNFIT, LEADERLESS, FOLLOWS, LEADS };

/* ------------------------------------------------------------------------------- members without a survey */

static bool is_surveyed(const struct fl__route *route)
{
    return route->probe == FL__PROBE_STATUS && route->goal != FL__ROUTE_TO_ADDRESS;
}

/* Adds a view for the address, unless there is one. */
static void add_address(struct fl__survey *survey, const char *address)
{
    char host[FL_ADDRESS_MAX];
    uint16_t port = 0;
    for (unsigned k = 0; k < survey->count; k++)
        if (strcmp(survey->views[k].address, address) == 0)
            return;
    if (survey->count == FL_MEMBERS_MAX || !fl__value_address(address, host, &port))
        return;
    memset(&survey->views[survey->count], 0, sizeof survey->views[0]);
    snprintf(survey->views[survey->count++].address, FL_ADDRESS_MAX, "%s", address);
}

/* The given addresses always stay, because one of them may be a load balancer's. */
static void add_seeds(struct fl__survey *survey)
{
    for (unsigned k = 0; k < survey->scope.seed_count; k++)
        add_address(survey, survey->scope.seeds[k]);
}

static void read_shards(struct fl__survey *survey, const struct fl__answer *answer)
{
    const size_t members = fl__part_named(answer, 1, "nodes"), end = fl__part_after(answer, members);
    survey->count = 0;
    add_seeds(survey);
    for (size_t place = members + 1; place < end; place = fl__part_after(answer, place)) {
        char address[FL_ADDRESS_MAX];
        const size_t host = fl__part_named(answer, place, "endpoint");
        const size_t port = fl__part_named(answer, place, "port");
        if (host < end && port < end && answer->parts[host].size < sizeof address - sizeof "[]:65535") {
            fl_address_join(address, fl__text_at(answer, host), (uint16_t)fl__number_at(answer, port));
            add_address(survey, address);
        }
    }
}

/* A refused probe is not sent again, because each refusal goes into the node's ACL log. */
static bool maybe_drop_probe(struct fl__route *route, const struct fl__problem *problem)
{
    const enum fl__cause cause = problem->cause;
    if (route->goal != FL__ROUTE_TO_MEMBER || fl__problem_may_pass(problem) ||
        (cause != FL__CAUSE_NOPERM && cause != FL__CAUSE_UNKNOWN_COMMAND && cause != FL__CAUSE_ERROR))
        return false;
    route->is_foreign |= route->probe++ == FL__PROBE_STATUS && cause == FL__CAUSE_UNKNOWN_COMMAND;
    add_seeds(&route->survey);
    return true;
}

/* ---------------------------------------------------------------------------------------- choosing a node */

/* With `--reads stale`, a node without a leader goes on answering, and never has a new write. */
static const char *find_obstacle(const struct fl__view *view)
{
    const uint64_t brief = FL__FAULT(CATCHING_UP) | FL__FAULT(LOADING);
    const struct fl__fault_row *fault = fl__faults_why_unready(fl__view_faults(view) & ~brief);
    return view->damaged             ? "it is out of service"
           : view->drained           ? "it is drained"
           : view->leader[0] == '\0' ? "it has no leader"
           : fault != NULL           ? fault->cause
                                     : NULL;
}

static enum rank rank_of(const struct fl__route *route, const struct fl__view *view)
{
    const struct fl__survey *survey = &route->survey;
    if (!is_surveyed(route))
        return FOLLOWS;
    if (!view->answers || view->is_witness || survey->stranger.is_rival)
        return UNFIT;
    /* A follower goes on naming a leader that has failed, until the election. */
    const uint32_t hears = view->vitals.reaches & ~view->vitals.silent;
    if (find_obstacle(view) != NULL || survey->leader_seen == survey->count ||
        !(hears >> survey->leader_seen & 1))
        return LEADERLESS;
    return route->goal == FL__ROUTE_TO_LEADER && view == fl__survey_leader(survey) ? LEADS : FOLLOWS;
}

/* NULL: no node will do. */
static struct fl__view *choose(struct fl__route *route, bool takes_any)
{
    struct fl__view *best = NULL;
    enum rank best_rank = takes_any ? UNFIT : LEADERLESS;
    for (unsigned k = 0; k < route->survey.count; k++) {
        struct fl__view *view = &route->survey.views[(route->turn + k) % route->survey.count];
        if (rank_of(route, view) > best_rank) {
            best = view;
            best_rank = rank_of(route, view);
        }
    }
    return best;
}

static void take_survey(struct fl__route *route)
{
    const struct fl__survey *survey = &route->survey;
    bool is_answered = false;
    for (unsigned k = 0; k < survey->count; k++)
        is_answered |= survey->views[k].answers;
    for (unsigned k = 0; k < survey->count && !is_answered && is_surveyed(route); k++)
        (void)maybe_drop_probe(route, &survey->views[k].problem);
    if (is_answered || route->known.count == 0)
        route->known = *survey;
    if (is_answered)
        route->survey_us = SURVEY_US;
    else if (fl__survey_has_cause(&route->survey, FL__CAUSE_SILENT) &&
             route->survey_us < route->asker.timeout)
        route->survey_us *= 2;
}

static void survey_again(struct fl__route *route, fl_time_us until)
{
    struct fl__asker brief = route->asker;
    brief.timeout = brief.timeout < route->survey_us ? brief.timeout : route->survey_us;
    brief.deadline = until;
    route->survey = route->known;
    (void)fl__gather(&route->survey, &brief);
    take_survey(route);
}

int fl__route_open(struct fl__route *route, const struct fl__settings *settings, enum fl__route_goal goal)
{
    struct fl__survey *survey = &route->survey;
    route->goal = goal;
    route->survey_us = SURVEY_US;
    if (!fl__asker_init(&route->asker, settings))
        return FL__EXIT_REFUSED;
    route->asker.is_hasty = route->asker.is_direct = true;
    if (goal == FL__ROUTE_TO_ADDRESS) {
        const char *list = fl__settings_text(settings, "node");
        route->known.health = FL__HEALTH_UNKNOWN;
        survey->scope = (struct fl__survey_scope){.settings = settings, .is_named = true};
        list = list != NULL ? list : FL__DEFAULT_ADDRESS;
        snprintf(survey->views[survey->count++].address, FL_ADDRESS_MAX, "%.*s", (int)strcspn(list, ","),
                 list);
        return FL__EXIT_OK;
    }
    route->asker.deadline = fl__asker_until(&route->asker); /* All rounds of the survey share the time. */
    const int code = fl__survey_take(survey, &route->asker, settings);
    route->asker.deadline = 0;
    fl__survey_extend_timeout(survey, &route->asker);
    take_survey(route);
    for (unsigned k = survey->count; k-- > 0;)
        route->turn = strcmp(survey->views[k].address, survey->scope.seeds[0]) == 0 ? k : route->turn;
    return code == FL__EXIT_OK && survey->stranger.is_rival ? fl__survey_say_no_leader(survey) : code;
}

void fl__route_release(struct fl__route *route)
{
    fl__talk_close(&route->talk);
    fl__asker_release(&route->asker);
    if (route->talk.interrupts >= 0)
        close(route->talk.interrupts);
}

/* --------------------------------------------------------------------------------------------- connecting */

/* Sends a command of two words. The talk's problem is then an error reply, or the reason why there is
 * none. */
static enum fl__read call(struct fl__talk *talk, const char *first, const char *second, fl_time_us until)
{
    const fl_time_us began = fl__now();
    enum fl__read read =
        fl__talk_send(talk, (struct fl__word[]){fl__word_of(first), fl__word_of(second)}, 2, until);
    if (read == FL__READ_WHOLE)
        read = fl__talk_hear(talk, until);
    fl__talk_explain(talk, read, until > began ? until - began : 0);
    return read;
}

/* Asks for the members, if the user may. *own is the node's view in route->heard; NULL: it has given no
 * status. */
static enum fl__read probe(struct fl__route *route, struct fl__talk *talk, const char *address,
                           fl_time_us until, const struct fl__view **own)
{
    struct fl__survey *heard = &route->heard;
    enum fl__read read = FL__READ_WHOLE;
    *own = NULL;
    do {
        fl__problem_clear(&talk->problem);
        if (route->probe == FL__PROBE_NONE || route->goal == FL__ROUTE_TO_ADDRESS)
            return FL__READ_WHOLE;
        read = is_surveyed(route) ? call(talk, "FAIRLEAD", "STATUS", until)
                                  : call(talk, "CLUSTER", "SHARDS", until);
    } while (maybe_drop_probe(route, &talk->problem));
    if (read != FL__READ_WHOLE || talk->problem.cause != FL__CAUSE_NONE)
        return read;
    if (!is_surveyed(route)) {
        read_shards(&route->survey, &talk->answer);
        return read;
    }
    memset(heard, 0, sizeof *heard);
    memcpy(heard->cluster_id, route->known.cluster_id, sizeof heard->cluster_id);
    if (!fl__survey_read(fl__text_at(&talk->answer, 0), heard, address))
        fl__problem_set(&talk->problem, FL__CAUSE_OTHER_CLUSTER, "a node of another cluster answers there");
    else if (heard->views[0].problem.cause == FL__CAUSE_TOO_OLD) /* A load balancer has led there. */
        talk->problem = heard->views[0].problem;
    for (unsigned k = 0; k < heard->count; k++)
        *own = heard->views[k].answers ? &heard->views[k] : *own;
    return read;
}

static void note_node(struct fl__route *route, const struct fl__view *own)
{
    snprintf(route->label, sizeof route->label, "%s",
             own != NULL && fl__value_name(own->name) ? own->name : route->address);
    if (own == NULL)
        return;
    route->leads = strcmp(own->role, "leader") == 0;
    route->level = own->level;
    route->level_known = own->level_known;
    /* From its first leader on, the route stays with this cluster. */
    if (own->leader[0] != '\0')
        memcpy(route->known.scope.cluster_id, route->known.cluster_id, sizeof route->known.cluster_id);
}

enum fl__read fl__route_check(struct fl__route *route, fl_time_us until)
{
    const struct fl__view *own = NULL;
    const enum fl__read read = probe(route, &route->talk, route->address, until, &own);
    if (own == NULL)
        return read;
    note_node(route, own);
    route->heard.scope = route->known.scope;
    route->known = route->heard; /* Members come and go. */
    if (find_obstacle(own) != NULL)
        fl__problem_set(&route->talk.problem, FL__CAUSE_UNAVAILABLE, "%s", find_obstacle(own));
    return read;
}

/* The talk's problem says why the outcome is not FL__ROUTE_FOUND. */
static enum fl__route_outcome connect_to(struct fl__route *route, struct fl__talk *talk, const char *address,
                                         const char *id, bool is_indirect, fl_time_us until)
{
    char number[16];
    const struct fl__view *own = NULL;
    enum fl__read read = FL__READ_WHOLE;
    bool is_elsewhere = true;
    fl_time_us patience = FL__CHECK_US; /* A load balancer may choose a node that hangs, or is down. */
    for (unsigned k = 0; k < CONNECTIONS_MAX && is_elsewhere && (k == 0 || fl__now() < until); k++) {
        const fl_time_us end = is_indirect && fl__now() + patience < until ? fl__now() + patience : until;
        own = NULL;
        if (fl__talk_open(talk, address, &route->asker, end))
            read = probe(route, talk, address, end, &own);
        else
            read = talk->problem.cause == FL__CAUSE_NONE ? FL__READ_INTERRUPT : FL__READ_END;
        const enum fl__cause cause = talk->problem.cause;
        patience *= cause == FL__CAUSE_SILENT ? 2 : 1;
        is_elsewhere = own != NULL
                           ? strcmp(own->id, id) != 0
                           : cause == FL__CAUSE_OTHER_CLUSTER || cause == FL__CAUSE_TOO_OLD ||
                                 (is_indirect && (cause == FL__CAUSE_SILENT || cause == FL__CAUSE_CLOSED));
    }
    if (read == FL__READ_WHOLE && talk->problem.cause == FL__CAUSE_NONE && route->database > 0) {
        snprintf(number, sizeof number, "%u", route->database);
        read = call(talk, "SELECT", number, until);
        if (fl__problem_is_reply(&talk->problem) && !fl__problem_may_pass(&talk->problem))
            return FL__ROUTE_NO_DATABASE;
    }
    if (read != FL__READ_WHOLE || talk->problem.cause != FL__CAUSE_NONE)
        return read == FL__READ_INTERRUPT ? FL__ROUTE_INTERRUPTED : FL__ROUTE_NONE;
    memcpy(route->address, address, sizeof route->address);
    note_node(route, own);
    return FL__ROUTE_FOUND;
}

static void fail_at(struct fl__route *route, const char *address, const struct fl__problem *problem)
{
    struct fl__survey *survey = &route->survey;
    char hint[FL_ADDRESS_MAX];
    route->failure = *problem;
    route->needs_survey = true;
    if (!is_surveyed(route) && route->goal != FL__ROUTE_TO_ADDRESS && fl__problem_redirect(problem, hint))
        add_address(survey, hint);
    for (unsigned k = 0; k < survey->count; k++)
        if (strcmp(survey->views[k].address, address) == 0 && (!is_surveyed(route) || k == route->turn)) {
            survey->views[k].problem = *problem;
            route->turn = k;
        }
    route->turn++;
}

void fl__route_fail(struct fl__route *route, const struct fl__problem *problem)
{
    fail_at(route, route->address, problem);
}

enum fl__route_outcome fl__route_try(struct fl__route *route, bool takes_any, fl_time_us until)
{
    struct fl__talk talk = {.keys = route->asker.keys,
                            .interrupts = route->talk.interrupts,
                            .is_for_reader = route->talk.is_for_reader};
    char address[FL_ADDRESS_MAX];
    if (route->needs_survey) {
        if (fl__talk_wait(&talk, 0, route->retry_at) == FL__READ_INTERRUPT)
            return FL__ROUTE_INTERRUPTED;
        route->retry_at = fl__now() + RETRY_US;
        if (is_surveyed(route))
            survey_again(route, until);
    }
    struct fl__view *view = choose(route, takes_any);
    route->needs_survey = view == NULL;
    if (view == NULL)
        return FL__ROUTE_NONE;
    route->turn = (unsigned)(view - route->survey.views);
    fl__problem_clear(&view->problem);
    memcpy(address, view->address, sizeof address); /* The probe may replace the views. */
    const fl_time_us own_until = fl__asker_until(&route->asker);
    const enum fl__route_outcome outcome =
        connect_to(route, &talk, address, view->id, view->answers && strcmp(address, view->announced) != 0,
                   own_until < until ? own_until : until);
    if (outcome != FL__ROUTE_FOUND) {
        fail_at(route, address, &talk.problem);
        fl__talk_close(&talk);
        return outcome;
    }
    fl__talk_close(&route->talk);
    route->talk = talk;
    route->was_found = true;
    return outcome;
}

enum fl__route_outcome fl__route_find(struct fl__route *route, fl_time_us strict_until, fl_time_us until)
{
    enum fl__route_outcome outcome = FL__ROUTE_NONE;
    do /* An attempt without time for an answer would hide the true problems. */
        outcome = fl__route_try(route, fl__now() >= strict_until, until);
    while (outcome == FL__ROUTE_NONE && fl__now() + 3 * (fl_time_us)RETRY_US < until &&
           (route->was_found || route->known.health != FL__HEALTH_UNKNOWN || fl__route_is_unready(route)));
    return outcome;
}

/* ------------------------------------------------------------------------------------------------ outages */

bool fl__route_is_denied(const struct fl__route *route)
{
    return !fl__route_is_unready(route) &&
           (fl__survey_has_cause(&route->survey, FL__CAUSE_WRONGPASS) ||
            fl__survey_has_cause(&route->survey, FL__CAUSE_NOAUTH) ||
            fl__survey_has_cause(&route->survey, FL__CAUSE_CERTIFICATE_USER) ||
            fl__survey_has_cause(&route->survey, FL__CAUSE_NEEDS_NO_PASSWORD));
}

bool fl__route_is_unready(const struct fl__route *route)
{
    for (unsigned k = 0; k < route->survey.count; k++) {
        const struct fl__view *view = &route->survey.views[k];
        if (fl__problem_is_reply(&view->problem) ? fl__problem_may_pass(&view->problem)
                                                 : view->answers && view->problem.cause == FL__CAUSE_NONE)
            return true;
    }
    return false;
}

void fl__route_say_problems(const struct fl__route *route)
{
    for (unsigned k = 0; k < route->survey.count; k++) {
        const struct fl__view *view = &route->survey.views[k];
        const char *text = view->is_witness                        ? "it is a witness, which takes no clients"
                           : view->problem.cause != FL__CAUSE_NONE ? view->problem.text
                           : !view->answers                        ? "it was not asked"
                           : find_obstacle(view) != NULL           ? find_obstacle(view)
                           : rank_of(route, view) == LEADERLESS    ? "it does not hear from its leader"
                                                                   : "it answers";
        fl__say_fact(k == 0 ? "now" : "", "%s: %s", view->name[0] != '\0' ? view->name : view->address, text);
    }
}

int fl__route_say_none(const struct fl__route *route, const char *what)
{
    const bool is_unready = fl__route_is_unready(route);
    if (fl__route_is_denied(route) || (!is_unready && !route->was_found)) {
        fl__survey_say_unreachable(&route->survey);
        return FL__EXIT_UNREACHABLE;
    }
    fl__say_error(is_unready ? FL__CODE_NO_LEADER : FL__CODE_UNREACHABLE, "%s", what);
    fl__route_say_problems(route);
    fl__say_fact("do", "find the cause: fairlead doctor%s", FL__REMEDY_OPTIONS(&route->survey));
    return is_unready ? FL__EXIT_NO_QUORUM : FL__EXIT_UNREACHABLE;
}
