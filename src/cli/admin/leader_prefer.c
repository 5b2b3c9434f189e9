/* leader_prefer.c - `leader prefer`: see leader_prefer.h.
 *
 * The JSON form is one object: leader (its name, or null), preference (null, or zone and members), and
 * candidates: for each preferred member its name, zone, attempts, obstacle and wait_us. */
#include "cli/admin/leader_prefer.h"

#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/verb.h"
#include "cli/query/remedy.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"

#define NAMES_SIZE ((size_t)FL_MEMBERS_MAX * FL_NAME_MAX)
#define REPORT_US 500000u /* The preferred members get so long to report their health. */

static int show_as_json(const struct fl__survey *survey)
{
    cJSON *json = cJSON_CreateObject();
    fl__json_add_text(json, "leader",
                      fl__survey_leader_seen(survey) != NULL ? fl__survey_leader_seen(survey)->name : "");
    fl__placement_add_preference(json, survey);
    cJSON *candidates = cJSON_AddArrayToObject(json, "candidates");
    for (unsigned i = 0; candidates != NULL && i < survey->count; i++) {
        const struct fl__view_placement *placement = &survey->views[i].placement;
        if (!placement->is_preferred)
            continue;
        cJSON *candidate = fl__json_add_element(candidates);
        fl__json_add_text(candidate, "name", survey->views[i].name);
        fl__json_add_text(candidate, "zone", placement->zone);
        fl__json_add_number(candidate, "attempts", true, placement->attempts);
        fl__json_add_text(candidate, "obstacle", placement->obstacle);
        fl__json_add_number(candidate, "wait_us", placement->obstacle[0] != '\0', placement->wait_us);
    }
    return fl__json_print(json, FL__EXIT_OK);
}

static int show(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    char text[FL__PLACEMENT_TEXT_SIZE];
    if (fl__survey_leader_seen(survey) == NULL)
        (void)fl__survey_await_leader(survey, asker);
    if (fl__json_is_wanted(&call->settings))
        return show_as_json(survey);
    printf("preferred leader: %s\n", fl__placement_preference_text(survey, text));
    if (fl__placement_has_preference(survey))
        printf("  %s\n", fl__placement_progress_text(survey, text));
    return FL__EXIT_OK;
}

/* The arguments after "prefer", with commas between them. False: they are too long to be members' names. */
static bool join_names(const struct fl__command_line *call, char out[NAMES_SIZE])
{
    size_t used = 0;
    out[0] = '\0';
    for (unsigned k = 1; k < (unsigned)call->argument_count && used < NAMES_SIZE; k++)
        used += (size_t)snprintf(out + used, NAMES_SIZE - used, "%s%s", k > 1 ? "," : "", call->arguments[k]);
    return used < NAMES_SIZE;
}

static void say_voters(const struct fl__survey *survey)
{
    const char *label = "voters";
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (!view->voter || view->is_witness)
            continue;
        fl__say_fact(label, "%s, %s%s", view->name,
                     view->placement.zone[0] != '\0' ? "in " : "without a zone", view->placement.zone);
        label = "";
    }
}

static int say_failure(const struct fl__survey *survey, const struct fl__problem *problem, bool is_unknown)
{
    const char *options = FL__REMEDY_OPTIONS(survey);
    if (is_unknown) {
        fl__say_error(FL__CODE_UNKNOWN, "it is unknown whether the preference has changed");
        fl__say_fact("now", "%s", problem->text);
        fl__say_fact("do", "repeat the command, or look: fairlead leader prefer%s", options);
        return FL__EXIT_UNKNOWN;
    }
    if (fl__survey_leader(survey) == NULL)
        return fl__survey_say_no_leader(survey);
    fl__say_error(FL__CODE_NODE_REFUSED, "the preference was not changed");
    fl__say_fact("now", "%s", problem->text);
    if (problem->code == FL__REPLY_NOT_VOTER) {
        say_voters(survey);
        fl__say_fact("do", "name some of these voters, or one of their zones with --zone");
    }
    return FL__EXIT_REFUSED;
}

static bool awaits_report(const struct fl__survey *survey)
{
    if (survey->leader >= survey->count || survey->views[survey->leader].placement.is_preferred)
        return false;
    for (unsigned i = 0; i < survey->count; i++)
        if (survey->views[i].placement.is_preferred && survey->views[i].placement.obstacle[0] == '\0')
            return true;
    return false;
}

/* The request is repeated also after an unknown outcome: a second one has the same effect. */
static int change(struct fl__survey *survey, const struct fl__asker *asker,
                  const struct fl__command_line *call)
{
    char names[NAMES_SIZE];
    const char *zone = fl__settings_text(&call->settings, "zone");
    const char *value = zone != NULL ? zone : join_names(call, names) && names[0] != '\0' ? names : NULL;
    const char *kind = zone != NULL ? "ZONE" : value != NULL ? "MEMBERS" : "NONE";
    struct fl__problem problem = {.cause = FL__CAUSE_NONE};
    bool is_done = false, is_unknown = false, goes_on = true;
    while (goes_on && fl__survey_await_leader(survey, asker) != NULL) {
        struct fl__ask ask = {.words = {"FAIRLEAD", "PREFER", kind, value}};
        is_done = fl__request(asker, fl__survey_leader(survey), &ask);
        is_unknown |= fl__request_is_unknown(&ask);
        goes_on = !is_done && fl__request_may_pass(&ask) && fl__survey_next(survey, asker);
        problem = ask.problem;
        fl__ask_release(&ask, 1);
    }
    if (!is_done)
        return say_failure(survey, &problem, is_unknown);
    const fl_time_us until = fl__now() + REPORT_US;
    if (!fl__survey_again(survey, asker)) {
        fprintf(stderr, "note: the preference was changed; no node has reported its effect in time\n");
        return FL__EXIT_OK;
    }
    while (awaits_report(survey) && fl__now() < until && fl__survey_next(survey, asker))
        continue;
    return show(survey, asker, call);
}

int fl__leader_prefer_run(const struct fl__command_line *call)
{
    char names[NAMES_SIZE];
    const int wishes = (call->argument_count > 1) + (fl__settings_text(&call->settings, "zone") != NULL) +
                       fl__settings_flag(&call->settings, "clear");
    if (wishes <= 1 && join_names(call, names))
        return fl__survey_act(call, FL__SURVEY_IN_TIME, wishes == 0 ? show : change);
    fl__say_error(FL__CODE_USAGE, "`fairlead leader prefer` takes one of: names of members, --zone, --clear");
    fl__say_fact("do", "%s help leader", call->program);
    return FL__EXIT_USAGE;
}
