/* survey.c - asks every member how it is, and judges the whole.
 *
 * The answers to FAIRLEAD STATUS name the other members and the addresses at which clients reach them, so one
 * node that answers is enough to find all. A member counts as up if it answers us: what others say of it is
 * shown, never counted.
 *
 * The verdict:
 *   healthy      all voters are up and one of them leads
 *   degraded     a majority of the voters is up and one of them leads, but not all are up, or the one that
 *                leads has no room for what is written
 *   unavailable  nodes answer, but there is no majority of them, or none leads
 *   unknown      nobody answers */
#include "cli/query/survey.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/node_access.h"
#include "cli/common/settings.h"
#include "cli/common/verb.h"
#include "cli/local/cluster.h"
#include "cli/query/http_get.h"
#include "cli/query/refusal.h"
#include "cli/query/status_reply.h"
#include "cli/query/succession.h"

#include <stdlib.h>
#include <string.h>

#define HASTE_US ((fl_time_us)1000000) /* See is_hasty in struct fl__survey. */

/* ------------------------------------------------------------------------------------------------- asking */

/* A member that did not answer, if it is known by its address or by name; otherwise nobody's. */
static void take_silence(struct fl__survey *survey, const struct fl__ask *ask)
{
    for (unsigned i = 0; i < survey->count; i++) {
        struct fl__view *view = &survey->views[i];
        if (!view->answers && strcmp(view->address, ask->address) == 0)
            view->problem = ask->problem;
    }
}

static void note_hearing(struct fl__survey *survey, const struct fl__ask *ask)
{
    for (unsigned i = 0; i < survey->count; i++) {
        if (!survey->views[i].answers || strcmp(survey->views[i].address, ask->address) != 0)
            continue;
        survey->views[i].vitals.heard_us = ask->heard_us;
        survey->views[i].vitals.asked_us = ask->asked_us;
    }
}

static void take_answers(struct fl__survey *survey, struct fl__ask *asks, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        const char *text = fl__ask_text(&asks[i]);
        if (text != NULL && !fl__survey_read(text, survey, asks[i].address))
            fl__problem_set(&asks[i].problem, FL__CAUSE_OTHER_CLUSTER,
                            "a node of another cluster answers there");
        else if (text)
            note_hearing(survey, &asks[i]);
    }
    for (unsigned i = 0; i < count; i++) {
        if (asks[i].problem.cause != FL__CAUSE_NONE)
            take_silence(survey, &asks[i]);
    }
}

/* Whether the leader has answered, and the member at this address is one that the command can do without. */
static bool is_dispensable(const struct fl__survey *survey, const char *address)
{
    bool is_led = false, is_needed = false;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        const bool leaves = survey->leaving != NULL && strcmp(view->name, survey->leaving) == 0;
        is_led |= view->answers && strcmp(view->role, "leader") == 0;
        is_needed |= strcmp(view->address, address) == 0 && view->connected && !leaves;
    }
    return is_led && (!is_needed || survey->is_joining); /* A joining node needs only the leader. */
}

static bool waits_only_for_dispensable(const struct fl__survey *survey, const struct fl__ask *asks,
                                       unsigned count)
{
    struct fl__survey *known = malloc(sizeof *known);
    bool is_so = known != NULL;
    if (is_so)
        *known = *survey;
    for (unsigned i = 0; is_so && i < count; i++)
        if (fl__ask_text(&asks[i]) != NULL)
            (void)fl__survey_read(fl__ask_text(&asks[i]), known, asks[i].address);
    for (unsigned i = 0; is_so && i < count; i++)
        is_so = !fl__ask_is_open(&asks[i]) || is_dispensable(known, asks[i].address);
    free(known);
    return is_so;
}

/* Like fl__ask_all(). Once a second, it looks whether the missing answers are worth more waiting. */
static void ask_hastily(const struct fl__survey *survey, const struct fl__asker *asker, struct fl__ask *asks,
                        unsigned count)
{
    struct fl__asker waited = *asker;
    bool is_open = true;
    fl__ask_begin(asker, asks, count);
    const fl_time_us began = fl__now();
    for (waited.timeout = 0; is_open && waited.timeout < asker->timeout;) {
        waited.timeout =
            waited.timeout + HASTE_US < asker->timeout ? waited.timeout + HASTE_US : asker->timeout;
        const fl_time_us end = began + waited.timeout;
        for (fl_time_us now = fl__now(); is_open && now < end; now = fl__now())
            is_open = fl__ask_step(asks, count, end - now);
        is_open = is_open && !waits_only_for_dispensable(survey, asks, count);
    }
    fl__ask_end(&waited, asks, count);
}

static void ask_addresses(struct fl__survey *survey, const struct fl__asker *asker, struct fl__ask *asks,
                          unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        asks[i].words[0] = "FAIRLEAD";
        asks[i].words[1] = "STATUS";
    }
    if (survey->is_hasty || survey->is_joining)
        ask_hastily(survey, asker, asks, count);
    else
        fl__ask_all(asker, asks, count);
    take_answers(survey, asks, count);
}

/* Of members whose Redis address nobody knows: members tell it to each other when they meet. */
static void explain_silence(struct fl__survey *survey)
{
    const struct fl__view *asked = NULL;
    for (unsigned i = 0; i < survey->count && asked == NULL; i++)
        asked = survey->views[i].answers ? &survey->views[i] : NULL;
    for (unsigned i = 0; i < survey->count; i++) {
        struct fl__view *view = &survey->views[i];
        const struct fl__view *witness = fl__survey_witness(survey, i);
        if (view->answers || view->address[0] != '\0')
            continue;
        char problem[FL__PROBLEM_SIZE] = "its address is not known"; /* What it is made of lies beside it. */
        struct fl__peer_refusal refusal;
        char text[FL__REFUSAL_TEXT_SIZE];
        if (witness != NULL)
            snprintf(problem, sizeof problem,
                     "%s is connected to it, but does not know its Redis address yet", witness->name);
        else if (fl__refusal_find(survey, view, &refusal))
            snprintf(problem, sizeof problem, "its Redis address is not known; %.*s",
                     (int)sizeof problem - 40, fl__refusal_text(&refusal, text));
        else if (asked != NULL && view->peer[0] != '\0')
            snprintf(problem, sizeof problem, "%s does not reach its peer port, %s", asked->name, view->peer);
        fl__problem_set(&view->problem, FL__CAUSE_NO_ADDRESS, "%s", problem);
    }
}

static bool has_answered_elsewhere(const struct fl__view *view)
{
    return view->answers && view->announced[0] != '\0' && strcmp(view->announced, view->address) != 0;
}

/* The leader is connected to a member of this name, but the view has the address of another process. */
static bool has_namesakes_address(const struct fl__view *view)
{
    return view->connected && view->address_listed[0] != '\0' &&
           strcmp(view->address_listed, view->address) != 0 &&
           (view->answers ? strcmp(view->id, view->id_listed) != 0 : view->successor.id[0] != '\0');
}

/* Asks those members at the addresses that the leader has for them. Their answers replace the others. */
static void ask_listed(struct fl__survey *survey, const struct fl__asker *asker)
{
    struct fl__ask asks[FL_MEMBERS_MAX];
    unsigned count = 0;
    memset(asks, 0, sizeof asks);
    for (unsigned i = 0; i < survey->count; i++)
        if (has_namesakes_address(&survey->views[i]))
            memcpy(asks[count++].address, survey->views[i].address_listed, FL_ADDRESS_MAX);
    if (count > 0)
        ask_addresses(survey, asker, asks, count);
    fl__ask_release(asks, count);
}

/* Asks those members that the first answers named and nobody has asked yet.
 *
 * The address that gave a first answer may be a load balancer's, which leads to another node next time. So
 * that node is asked at its announced address too, which replaces the first one if it answers there. This is
 * left out if the user has named all members, because their announced addresses may be out of reach. */
static void ask_the_others(struct fl__survey *survey, const struct fl__asker *asker)
{
    struct fl__ask asks[FL_MEMBERS_MAX];
    unsigned count = 0;
    memset(asks, 0, sizeof asks);
    for (unsigned i = 0; i < survey->count; i++) {
        struct fl__view *view = &survey->views[i];
        if (!view->answers && view->problem.cause == FL__CAUSE_NONE && view->address[0] != '\0')
            memcpy(asks[count++].address, view->address, sizeof view->address);
    }
    for (unsigned i = 0; count > 0 && i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (has_answered_elsewhere(view))
            memcpy(asks[count++].address, view->announced, sizeof view->announced);
    }
    ask_addresses(survey, asker, asks, count);
    fl__ask_release(asks, count);
    ask_listed(survey, asker);
    explain_silence(survey);
}

/* Whoever made the cluster need not log in to see it: the web ports tell everybody how their nodes are. */
static void look_on(struct fl__survey *survey, const struct fl__asker *asker,
                    const struct fl__cluster *cluster)
{
    fl_time_us end = fl__now() + asker->timeout;
    for (unsigned i = 0; asker->is_onlooker && i < cluster->count; i++) {
        struct fl__view *view = &survey->views[i];
        char address[FL_ADDRESS_MAX], web[FL_ADDRESS_MAX];
        if (view->answers || !fl__problem_is_denial(&view->problem))
            continue;
        fl__cluster_address(cluster, i, address);
        snprintf(web, sizeof web, "127.0.0.1:%u", fl__cluster_port(cluster, i) + 2);
        char *text = fl__http_get_body(web, "/status.json", NULL, end);
        if (text == NULL && asker->keys != NULL)
            text = fl__http_get_body(web, "/status.json", asker->keys, end);
        if (text != NULL && fl__survey_read(text, survey, address)) {
            view->vitals.heard_us = fl__wall_us();
            fl__problem_clear(&view->problem);
        }
        free(text);
    }
}

/* Copies what the command has said about the survey, as opposed to what the nodes have said. */
static void inherit(struct fl__survey *fresh, const struct fl__survey *survey)
{
    fresh->directory = survey->directory;
    fresh->is_named = survey->is_named;
    fresh->is_joining = survey->is_joining;
    fresh->is_hasty = survey->is_hasty;
    fresh->leaving = survey->leaving;
    fresh->settings = survey->settings;
}

/* The survey has no views yet. */
static void survey_cluster(struct fl__survey *survey, const struct fl__asker *asker,
                           const struct fl__cluster *cluster)
{
    _Static_assert(FL__LOCAL_MAX <= FL_MEMBERS_MAX, "a survey has room for all local nodes");
    struct fl__ask asks[FL__LOCAL_MAX];
    memset(asks, 0, sizeof asks);
    snprintf(survey->cluster_id, sizeof survey->cluster_id, "%s", cluster->id);
    for (unsigned i = 0; i < cluster->count; i++) {
        struct fl__view *view = fl__survey_view(survey, cluster->nodes[i].name);
        fl_assert(view != NULL);
        fl__cluster_address(cluster, i, view->address);
        memcpy(asks[i].address, view->address, sizeof view->address);
        view->voter = true;
    }
    ask_addresses(survey, asker, asks, cluster->count);
    look_on(survey, asker, cluster);
    ask_the_others(survey, asker); /* Members that `up` did not start. */
    fl__ask_release(asks, cluster->count);
    fl__survey_judge(survey);
}

void fl__survey_local(struct fl__survey *survey, const struct fl__asker *asker,
                      const struct fl__cluster *cluster)
{
    memset(survey, 0, sizeof *survey);
    survey_cluster(survey, asker, cluster);
}

/* Asks a list of addresses, then the members that they name. The survey has no views yet. */
static void survey_list(struct fl__survey *survey, const struct fl__asker *asker, const char *list)
{
    struct fl__ask asks[FL_MEMBERS_MAX];
    unsigned count = 0;
    memset(asks, 0, sizeof asks);
    while (*list != '\0' && count < FL_MEMBERS_MAX) {
        size_t length = strcspn(list, ",");
        snprintf(asks[count++].address, sizeof asks[0].address, "%.*s", (int)length, list);
        list += length + (list[length] == ',' ? 1 : 0);
    }
    ask_addresses(survey, asker, asks, count);
    ask_the_others(survey, asker);
    for (unsigned i = 0; i < count && survey->count == 0; i++) {
        struct fl__view *view = &survey->views[i];
        memcpy(view->address, asks[i].address, sizeof view->address);
        view->problem = asks[i].problem;
    }
    if (survey->count == 0)
        survey->count = count;
    fl__ask_release(asks, count);
    fl__survey_judge(survey);
}

bool fl__survey_again(struct fl__survey *survey, const struct fl__asker *asker)
{
    char list[FL_MEMBERS_MAX * (FL_ADDRESS_MAX + 1)] = "";
    size_t used = 0;
    for (unsigned i = 0; i < survey->count; i++) {
        const char *address = survey->views[i].address;
        if (address[0] != '\0')
            used += (size_t)snprintf(list + used, sizeof list - used, "%s%s", used == 0 ? "" : ",", address);
    }
    struct fl__survey *fresh = calloc(1, sizeof *fresh);
    if (fresh == NULL)
        return false;
    inherit(fresh, survey);
    survey_list(fresh, asker, list);
    bool answered = fresh->health != FL__HEALTH_UNKNOWN;
    if (answered)
        *survey = *fresh;
    free(fresh);
    return answered;
}

bool fl__survey_hear(struct fl__survey *survey, struct fl__ask *asks, unsigned count)
{
    struct fl__survey *fresh = calloc(1, sizeof *fresh);
    if (fresh == NULL)
        return false;
    memcpy(fresh->cluster_id, survey->cluster_id, sizeof fresh->cluster_id);
    take_answers(fresh, asks, count);
    bool answered = fresh->count > 0;
    if (answered) {
        explain_silence(fresh);
        inherit(fresh, survey);
        *survey = *fresh;
    } else {
        for (unsigned i = 0; i < survey->count; i++)
            survey->views[i].answers = false;
        take_answers(survey, asks, count);
    }
    free(fresh);
    fl__survey_judge(survey);
    return answered;
}

/* The survey has no views yet. */
static int take(struct fl__survey *survey, struct fl__asker *asker, const struct fl__settings *settings)
{
    const char *list = fl__settings_text(settings, "node");
    survey->settings = settings;
    if (list != NULL) {
        survey_list(survey, asker, list);
        survey->is_named = true;
        return FL__EXIT_OK;
    }
    struct fl__cluster cluster;
    int code = fl__cluster_open(&cluster, fl__settings_text(settings, "dir"), false, false);
    if (code == FL__EXIT_OK && cluster.exists && !fl__cluster_asker(&cluster, asker))
        code = FL__EXIT_REFUSED;
    else if (code == FL__EXIT_OK && cluster.exists)
        survey_cluster(survey, asker, &cluster);
    else if (code == FL__EXIT_OK && fl__settings_given(settings, "dir"))
        code = fl__cluster_say_none(cluster.shown);
    else if (code == FL__EXIT_OK)
        survey_list(survey, asker, FL__DEFAULT_ADDRESS);
    if (code == FL__EXIT_OK && fl__settings_given(settings, "dir"))
        survey->directory = fl__settings_text(settings, "dir");
    fl__cluster_close(&cluster);
    return code;
}

int fl__survey_take(struct fl__survey *survey, struct fl__asker *asker, const struct fl__settings *settings)
{
    memset(survey, 0, sizeof *survey);
    return take(survey, asker, settings);
}

static int reach(struct fl__survey *survey, struct fl__asker *asker, const struct fl__settings *settings)
{
    int code = take(survey, asker, settings);
    if (code != FL__EXIT_OK || survey->health != FL__HEALTH_UNKNOWN)
        return code;
    fl__survey_say_unreachable(survey);
    return FL__EXIT_UNREACHABLE;
}

int fl__survey_reach(struct fl__survey *survey, struct fl__asker *asker, const struct fl__settings *settings)
{
    memset(survey, 0, sizeof *survey);
    return reach(survey, asker, settings);
}

static int reach_and_act(const struct fl__command_line *call, bool is_hasty, const char *leaving,
                         int (*act)(struct fl__survey *survey, const struct fl__asker *asker,
                                    const struct fl__command_line *call))
{
    struct fl__asker asker;
    struct fl__survey *survey = calloc(1, sizeof *survey);
    if (survey == NULL || !fl__asker_init(&asker, &call->settings)) {
        free(survey);
        return FL__EXIT_REFUSED;
    }
    survey->is_hasty = is_hasty;
    survey->leaving = leaving;
    int code = reach(survey, &asker, &call->settings);
    if (code == FL__EXIT_OK)
        code = act(survey, &asker, call);
    fl__asker_release(&asker);
    free(survey);
    return code;
}

int fl__survey_act(const struct fl__command_line *call,
                   int (*act)(struct fl__survey *survey, const struct fl__asker *asker,
                              const struct fl__command_line *call))
{
    return reach_and_act(call, false, NULL, act);
}

int fl__survey_act_hastily(const struct fl__command_line *call, const char *leaving,
                           int (*act)(struct fl__survey *survey, const struct fl__asker *asker,
                                      const struct fl__command_line *call))
{
    return reach_and_act(call, true, leaving, act);
}

/* ------------------------------------------------------------------------------------------------ judging */

const char *fl__health_word(enum fl__health health)
{
    static const char *const words[] = {"healthy", "degraded", "unavailable", "unknown"};
    return words[health];
}

int fl__health_exit(enum fl__health health)
{
    static const int codes[] = {FL__EXIT_OK, FL__EXIT_DEGRADED, FL__EXIT_NO_QUORUM, FL__EXIT_UNREACHABLE};
    return codes[health];
}

/* The leader is who says so, in the highest term in which somebody does. */
static unsigned find_leader(const struct fl__survey *survey)
{
    unsigned leader = survey->count;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (view->answers && strcmp(view->role, "leader") == 0 &&
            (leader == survey->count || view->term > survey->views[leader].term))
            leader = i;
    }
    return leader;
}

bool fl__survey_is_gone(const struct fl__survey *survey, const struct fl__view *view)
{
    return survey->leader < survey->count && view->named_in < survey->views[survey->leader].named_in;
}

bool fl__survey_runs_removed(const struct fl__survey *survey, unsigned node)
{
    return survey->views[node].answers && fl__survey_is_gone(survey, &survey->views[node]);
}

bool fl__survey_has_long_entry(const struct fl__survey *survey, const struct fl__view *view)
{
    return view->answers && view->applying != 0 && view->applying_us >= FL__LONG_ENTRY_US &&
           !fl__survey_is_gone(survey, view);
}

const struct fl__view *fl__survey_find_long_entry(const struct fl__survey *survey)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (fl__survey_has_long_entry(survey, &survey->views[i]))
            return &survey->views[i];
    return NULL;
}

static void count_voters(struct fl__survey *survey, unsigned *answering, unsigned *catching_up,
                         unsigned *damaged)
{
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if ((!view->voter && !view->old_votes) || fl__survey_is_gone(survey, view))
            continue;
        survey->voters++;
        *answering += view->answers;
        const bool is_out = view->damaged || fl__refusal_excludes(survey, view);
        *damaged += view->answers && is_out;
        *catching_up += view->answers && !is_out && (!view->ready || !view->voter);
    }
    survey->up = *answering - *damaged - *catching_up;
}

const struct fl__view *fl__survey_witness(const struct fl__survey *survey, unsigned member)
{
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (i != member && view->answers && (view->vitals.reaches >> member & 1))
            return view;
    }
    return NULL;
}

unsigned fl__survey_missing(const struct fl__survey *survey, char *out, size_t size)
{
    unsigned count = 0;
    size_t used = 0;
    out[0] = '\0';
    for (unsigned i = 0; i < survey->count; i++) {
        if (survey->views[i].answers || fl__survey_witness(survey, i) != NULL)
            continue;
        if (used < size)
            used += (size_t)snprintf(out + used, size - used, "%s%s", count > 0 ? ", " : "",
                                     survey->views[i].name);
        count++;
    }
    return count;
}

/* A log has its first entry as soon as all members have met. */
static bool is_new(const struct fl__survey *survey)
{
    bool is_known = false;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (view->answers && (view->founded || view->damaged || view->last > 0))
            return false;
        is_known |= view->answers;
    }
    return is_known;
}

static bool find_refusal(const struct fl__survey *survey, struct fl__peer_refusal *out)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (fl__refusal_find(survey, &survey->views[i], out))
            return true;
    return false;
}

static void judge_new(struct fl__survey *survey)
{
    char missing[400], text[FL__REFUSAL_TEXT_SIZE];
    struct fl__peer_refusal refusal;
    survey->health = FL__UNAVAILABLE;
    if (find_refusal(survey, &refusal))
        snprintf(survey->verdict, sizeof survey->verdict,
                 "unavailable: the nodes that answer have no data, and %s", fl__refusal_text(&refusal, text));
    else if (fl__survey_missing(survey, missing, sizeof missing) > 0)
        snprintf(survey->verdict, sizeof survey->verdict,
                 "unavailable: the bootstrap needs all %u members; missing: %s", survey->voters, missing);
    else if (survey->voters <= 1)
        snprintf(survey->verdict, sizeof survey->verdict, "unavailable: the cluster is bootstrapping");
    else
        snprintf(survey->verdict, sizeof survey->verdict,
                 "unavailable: the bootstrap needs all %u members connected to each other", survey->voters);
}

static const struct fl__view *find_answering(const struct fl__survey *survey)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (survey->views[i].answers)
            return &survey->views[i];
    return NULL;
}

/* The voters that have stopped at a fatal entry; they also count as damaged. */
static unsigned count_stopped(const struct fl__survey *survey)
{
    unsigned count = 0;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        count += view->answers && view->damaged && view->fatal != 0 && (view->voter || view->old_votes) &&
                 !fl__survey_is_gone(survey, view);
    }
    return count;
}

/* The voters that members refuse; they also count as damaged. */
static unsigned count_refused(const struct fl__survey *survey)
{
    unsigned count = 0;
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        count += fl__refusal_excludes(survey, view) && view->fatal == 0 && (view->voter || view->old_votes) &&
                 !fl__survey_is_gone(survey, view);
    }
    return count;
}

static void append_count(char *text, size_t size, unsigned count, const char *what)
{
    if (count > 0)
        snprintf(text + strlen(text), size - strlen(text), ", %u %s", count, what);
}

/* The cluster has a leader and a quorum. */
static void judge_serving(struct fl__survey *survey, unsigned answering, const char *extra)
{
    const struct fl__view *leader = &survey->views[survey->leader], *witness = fl__succession_find(survey);
    char full[FL_NAME_MAX + 64] = "";
    if (strcmp(leader->full, "disk") == 0)
        snprintf(full, sizeof full, "the disk of %s or of a majority is full, writes are refused; ",
                 leader->name);
    else if (leader->full[0] != '\0')
        snprintf(full, sizeof full, "%s's %s is full, writes are refused until it is compacted; ",
                 leader->name, leader->full);
    else if (fl__survey_find_long_entry(survey) != NULL)
        snprintf(full, sizeof full, "reads and writes wait for a long entry; ");
    else if (witness != NULL && witness->succession != FL_SUCCESSION_STOPPED)
        snprintf(full, sizeof full, "two clusters serve; ");
    bool is_whole = survey->up == survey->voters && full[0] == '\0';
    survey->health = is_whole ? FL__HEALTHY : FL__DEGRADED;
    snprintf(survey->verdict, sizeof survey->verdict, "%s: %s%u of %u up%s, tolerates %u more",
             fl__health_word(survey->health), full, answering, survey->voters, extra, survey->tolerates);
}

void fl__survey_judge(struct fl__survey *survey)
{
    unsigned answering = 0, catching_up = 0, damaged = 0;
    char extra[128] = "";
    survey->voters = survey->up = survey->tolerates = 0;
    survey->leader = find_leader(survey);
    fl__survey_choose_peers(survey);
    count_voters(survey, &answering, &catching_up, &damaged);
    unsigned majority = survey->voters / 2 + 1;
    bool led = survey->leader < survey->count;
    survey->tolerates = led && survey->up > majority ? survey->up - majority : 0;
    const unsigned stopped = count_stopped(survey), refused = count_refused(survey);
    const unsigned succeeded = fl__succession_count_stopped(survey);
    append_count(extra, sizeof extra, led ? catching_up : 0, "catching up");
    append_count(extra, sizeof extra, damaged - stopped - refused - succeeded, "damaged");
    append_count(extra, sizeof extra, succeeded, "stopped by a successor");
    append_count(extra, sizeof extra, refused, "refused");
    append_count(extra, sizeof extra, stopped, "stopped at an entry");
    const struct fl__view *guest = find_answering(survey);
    if (answering == 0 && (guest == NULL || survey->voters > 0)) {
        survey->health = FL__HEALTH_UNKNOWN;
        snprintf(survey->verdict, sizeof survey->verdict, "unknown: no node %sanswers",
                 guest != NULL ? "that votes " : "");
        return;
    }
    if (answering == 0) {
        survey->health = FL__UNAVAILABLE;
        snprintf(survey->verdict, sizeof survey->verdict,
                 "unavailable: %s is waiting to be added to a cluster", guest->name);
        return;
    }
    survey->is_new = is_new(survey);
    if (survey->is_new) {
        judge_new(survey);
        return;
    }
    if (stopped > 0 && survey->up == 0 && answering >= majority) {
        survey->health = FL__UNAVAILABLE;
        snprintf(survey->verdict, sizeof survey->verdict, "unavailable: %u of %u up%s", answering,
                 survey->voters, extra);
        return;
    }
    /* What a damaged node cannot read it does not acknowledge. One that has stopped at an entry does. */
    bool has_quorum = answering - (damaged - stopped) >= majority;
    if (!has_quorum || !led) {
        survey->health = FL__UNAVAILABLE;
        snprintf(survey->verdict, sizeof survey->verdict, "unavailable: %u of %u up%s, %s", answering,
                 survey->voters, extra, has_quorum ? "no leader" : "no quorum");
        return;
    }
    judge_serving(survey, answering, extra);
}

uint64_t fl__survey_behind(const struct fl__survey *survey, const struct fl__view *view)
{
    if (survey->leader == survey->count)
        return 0;
    /* A follower hears of a commit with the next heartbeat; what it holds the leader knows at once. */
    uint64_t goal = survey->views[survey->leader].commit, has = view->has_match ? view->match : view->applied;
    return goal > has ? goal - has : 0;
}

/* --------------------------------------------------------------------------------------------- looking up */

unsigned fl__survey_find(const struct fl__survey *survey, const char *name)
{
    for (unsigned i = 0; i < survey->count; i++) {
        if (strcmp(survey->views[i].name, name) == 0 || strcmp(survey->views[i].address, name) == 0)
            return i;
    }
    fl__say_error(FL__CODE_NO_SUCH_NODE, "the cluster has no node %s", name);
    for (unsigned i = 0; i < survey->count; i++)
        fl__say_fact(i == 0 ? "now" : "", "%s at %s", survey->views[i].name, survey->views[i].address);
    return survey->count;
}
