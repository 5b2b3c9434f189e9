/* upgrade.c - `upgrade check`: what the cluster still waits for before it uses what only a newer version
 * knows; and `upgrade finish`: it shall not wait. The leader decides, so it is asked.
 *
 * The JSON form is one object:
 *     state        "complete", "ready" (all members know a higher level), "waiting" (for the members in
 *                  `old`)
 *     level        the one in use; level_known: the highest that a member knows
 *     old          the names of the members that know no higher level than the one in use, or whose
 *                  version nobody knows
 *     members      array: name, up, answers (as in `status`), version, level_known;
 *                  what is not known is null */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/remedy.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"

#include <string.h>

#define LOOK_US 20000u /* From one look at the cluster to the next. */

/* Of a member that does not answer: what it knew when it was last connected. 0: nobody knows. */
static uint64_t level_known(const struct fl__view *view)
{
    return view->answers ? view->level_known : view->level_listed;
}

static uint64_t highest_level(const struct fl__survey *survey)
{
    uint64_t highest = 0;
    for (unsigned i = 0; i < survey->count; i++)
        if (!fl__survey_is_gone(survey, &survey->views[i]) && level_known(&survey->views[i]) > highest)
            highest = level_known(&survey->views[i]);
    return highest;
}

/* The member keeps the cluster at its level. A member that knows a higher level does not, even if others know
 * more: a leader of 0.11.0 below level 18 must get there while its followers know level 19. */
static bool is_old(const struct fl__survey *survey, const struct fl__view *view)
{
    const uint64_t level = fl__survey_leader(survey)->level;
    return !fl__survey_is_gone(survey, view) && level_known(view) <= level && level < highest_level(survey);
}

static unsigned count_old(const struct fl__survey *survey)
{
    unsigned count = 0;
    for (unsigned i = 0; i < survey->count; i++)
        count += is_old(survey, &survey->views[i]);
    return count;
}

static int say_old_members(const struct fl__survey *survey, const struct fl__command_line *call)
{
    fl__say_error(FL__CODE_NODE_REFUSED, "the upgrade is not complete");
    fl__say_fact("now", "the cluster uses level %llu; the newest version knows level %llu",
                 (unsigned long long)fl__survey_leader(survey)->level,
                 (unsigned long long)highest_level(survey));
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (is_old(survey, view) && !view->answers && level_known(view) == 0)
            fl__say_fact("", "%s does not answer, so its version is unknown", view->name);
        else if (is_old(survey, view))
            fl__say_fact("", "%s runs an older version, which knows level %llu only", view->name,
                         (unsigned long long)level_known(view));
    }
    fl__say_fact("do",
                 "start these nodes with the newest version, one at a time. Then: fairlead upgrade %s%s",
                 call->arguments[0], FL__REMEDY_OPTIONS(survey));
    return FL__EXIT_REFUSED;
}

static int print_json(const struct fl__survey *survey, int code)
{
    const uint64_t level = fl__survey_leader(survey)->level;
    cJSON *json = cJSON_CreateObject();
    cJSON_AddStringToObject(json, "state",
                            count_old(survey) > 0           ? "waiting"
                            : level < highest_level(survey) ? "ready"
                                                            : "complete");
    fl__json_add_number(json, "level", level != 0, level);
    fl__json_add_number(json, "level_known", highest_level(survey) != 0, highest_level(survey));
    cJSON *old = cJSON_AddArrayToObject(json, "old"), *members = cJSON_AddArrayToObject(json, "members");
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (fl__survey_is_gone(survey, view))
            continue;
        if (is_old(survey, view))
            cJSON_AddItemToArray(old, cJSON_CreateString(view->name));
        cJSON *member = fl__json_add_element(members);
        fl__json_add_text(member, "name", view->name);
        cJSON_AddBoolToObject(member, "up", view->is_up);
        cJSON_AddBoolToObject(member, "answers", view->answers);
        fl__json_add_text(member, "version", view->version);
        fl__json_add_number(member, "level_known", level_known(view) != 0, level_known(view));
    }
    return fl__json_print(json, code);
}

/* Prints what the leader says to it; `out` takes an answer that is no refusal. Asking twice does no harm. */
static int ask_leader(struct fl__survey *survey, const struct fl__asker *asker, const char *what, FILE *out)
{
    struct fl__ask ask = {.words = {"FAIRLEAD", "UPGRADE", what}};
    bool is_well, is_unknown = false;
    do {
        is_well = fl__request(asker, fl__survey_leader(survey), &ask);
        is_unknown |= strcmp(what, "FINISH") == 0 && fl__request_is_unknown(&ask);
    } while (!is_well && fl__request_may_pass(&ask) && fl__survey_next(survey, asker) &&
             fl__survey_await_leader(survey, asker) != NULL);
    const bool is_answered =
        ask.answered && !fl__request_is_unknown(&ask) && !fl__request_was_not_forwarded(&ask);
    if (is_well) {
        fprintf(out, "%s\n", fl__text_at(&ask.talk.answer, 0));
    } else if (is_unknown) {
        fl__say_error(FL__CODE_UNKNOWN, "it is not known whether the upgrade was finished");
        fl__say_fact("now", "%s", ask.problem.text);
        fl__say_fact("do", "repeat the command: fairlead upgrade finish%s", FL__REMEDY_OPTIONS(survey));
    } else {
        fl__say_error(is_answered ? FL__CODE_NODE_REFUSED : FL__CODE_UNREACHABLE, "%s",
                      is_answered ? "the upgrade is not complete" : "the leader has stopped answering");
        fl__say_fact("now", "%s", ask.problem.text);
    }
    fl__ask_release(&ask, 1);
    return is_well       ? FL__EXIT_OK
           : is_unknown  ? FL__EXIT_UNKNOWN
           : is_answered ? FL__EXIT_REFUSED
                         : FL__EXIT_UNREACHABLE;
}

/* A member that is up, and has not heard yet which level is in use: it still refuses what begins with that.
 * NULL: there is none. */
static const struct fl__view *find_late(const struct fl__survey *survey, uint64_t level)
{
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (view->answers && view->is_up && !view->damaged && !fl__survey_is_gone(survey, view) &&
            view->level < level)
            return view;
    }
    return NULL;
}

/* Until all members that are up use this level, or a higher one, or the time is over. */
static int await_level(struct fl__survey *survey, const struct fl__asker *asker, uint64_t level, FILE *out)
{
    uint64_t used = 0;
    const struct fl__view *late = NULL;
    for (; (used < level || late != NULL) && fl__now() < asker->deadline; fl__pause(LOOK_US)) {
        (void)fl__survey_again(survey, asker);
        used = fl__survey_leader(survey) != NULL ? fl__survey_leader(survey)->level : 0;
        late = find_late(survey, used);
    }
    if (used < level) {
        fl__say_error(FL__CODE_NODE_REFUSED, "the upgrade has not finished in time");
        fl__say_fact("do", "see why: fairlead upgrade check%s", FL__REMEDY_OPTIONS(survey));
        return FL__EXIT_REFUSED;
    }
    fprintf(out, "done: the cluster uses level %llu\n", (unsigned long long)used);
    if (late != NULL)
        fprintf(out, "%s switches to it as soon as it has caught up\n", late->name);
    return FL__EXIT_OK;
}

/* `out` takes the lines for people. */
static int check_or_finish(struct fl__survey *survey, const struct fl__asker *asker,
                           const struct fl__command_line *call, FILE *out)
{
    const struct fl__view *leader = fl__survey_leader(survey);
    const bool finishes = strcmp(call->arguments[0], "finish") == 0,
               is_open = leader->level < leader->level_known;
    const uint64_t level = leader->level;
    /* An old leader says that all is done: it does not know that there is a higher level. */
    if (count_old(survey) > 0)
        return say_old_members(survey, call);
    int code = ask_leader(survey, asker, finishes ? "FINISH" : "CHECK", out);
    if (code == FL__EXIT_OK && !finishes && is_open)
        fprintf(out, "  to switch to it now, use %s upgrade finish%s\n", call->program,
                FL__REMEDY_OPTIONS(survey));
    if (code != FL__EXIT_OK || !finishes || (!is_open && find_late(survey, level) == NULL))
        return code;
    return await_level(survey, asker, is_open ? level + 1 : level, out);
}

static int upgrade(struct fl__survey *survey, const struct fl__asker *asker,
                   const struct fl__command_line *call)
{
    const bool is_json = fl__json_is_wanted(&call->settings);
    if (fl__survey_await_leader(survey, asker) == NULL)
        return fl__survey_say_no_leader(survey);
    const int code = check_or_finish(survey, asker, call, is_json ? stderr : stdout);
    return is_json && fl__survey_leader(survey) != NULL ? print_json(survey, code) : code;
}

static int run_upgrade(const struct fl__command_line *call)
{
    const char *what = call->arguments[0];
    if (strcmp(what, "check") != 0 && strcmp(what, "finish") != 0) {
        fl__say_error(FL__CODE_USAGE, "`fairlead upgrade` does not know \"%s\"", what);
        fl__say_fact("do", "%s upgrade check%s", call->program, FL__CLUSTER_OPTIONS(&call->settings));
        return FL__EXIT_USAGE;
    }
    return fl__survey_act(call, FL__SURVEY_IN_TIME, upgrade);
}

static const struct fl__option upgrade_options[] = {
    ROW_JSON,
    ROWS_CLUSTER("5s"),
    ROWS_LAST,
};

const struct fl__verb fl__verb_upgrade = {
    .name = "upgrade",
    .arguments = "check|finish",
    .summary = "check or finish a rolling upgrade",
    .options = upgrade_options,
    .run = run_upgrade,
    .notes =
        "To upgrade a cluster, restart its nodes with the newer version, one at a time. When all have run it "
        "for ten minutes, the cluster raises its level: the version of its formats and commands. Until then "
        "you can downgrade in the same way. Afterwards the older version is refused.\n\n"
        "`upgrade check` shows what is still missing. `upgrade finish` waits neither for the ten minutes nor "
        "for nodes that are down. If the nodes have the setting `upgrade = manual`, only that command raises "
        "the level.\n\n"
        "Exit: 0 done, or nothing is missing, 1 a node runs an older version, 3 there is no leader, 4 the leader is out of reach, "
        "6 the outcome of `finish` is unknown.",
};
