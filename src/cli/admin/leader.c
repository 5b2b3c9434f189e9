/* leader.c - `leader`: shows the leader. `leader move` transfers the leadership.
 *
 * The JSON form is one object: name, listen (the Redis port), peer, term; all null without a leader. */
#include "cli/admin/leader_prefer.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/json.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/remedy.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"

#include <string.h>

#define LOOK_US 20000u /* From one look at the cluster to the next. */

static const struct fl__view *leader_of(const struct fl__survey *survey)
{
    return survey->leader < survey->count ? &survey->views[survey->leader] : NULL;
}

/* `leader` is NULL if no node leads: the text form then prints nothing. */
static int print_leader(const struct fl__view *leader, const struct fl__command_line *call)
{
    if (!fl__json_is_wanted(&call->settings)) {
        if (leader != NULL)
            printf("%s  %s  leads term %llu\n", leader->name, leader->address,
                   (unsigned long long)leader->term);
        return FL__EXIT_OK;
    }
    cJSON *json = cJSON_CreateObject();
    fl__json_add_text(json, "name", leader != NULL ? leader->name : "");
    fl__json_add_text(json, "listen", leader != NULL ? leader->address : "");
    fl__json_add_text(json, "peer", leader != NULL ? leader->peer : "");
    fl__json_add_number(json, "term", leader != NULL, leader != NULL ? leader->term : 0);
    return fl__json_print(json, FL__EXIT_OK);
}

static void advise(const struct fl__survey *survey, const char *program, const char *reason, const char *verb)
{
    char options[FL__REMEDY_SIZE];
    fl__say_fact("do", "%s%s %s%s", reason, program, verb, fl__remedy_options(survey, options));
}

static int say_no_leader(const struct fl__survey *survey, const struct fl__command_line *call)
{
    (void)print_leader(NULL, call);
    fl__say_error(FL__CODE_NO_LEADER, "the cluster has no leader");
    fl__say_fact("now", "%s", survey->verdict);
    advise(survey, call->program, "", "doctor");
    return FL__EXIT_NO_QUORUM;
}

/* Asks the leader to hand over. */
static bool ask_to_move(const struct fl__asker *asker, const struct fl__view *leader, const char *name)
{
    struct fl__ask ask = {.words = {"FAIRLEAD", "TRANSFER", name}};
    bool is_taken = fl__request(asker, leader, &ask);
    if (!is_taken) {
        fl__say_error(FL__CODE_NODE_REFUSED, "%s cannot transfer its leadership", leader->name);
        fl__say_fact("now", "%s", ask.problem.text);
    }
    fl__ask_release(&ask, 1);
    return is_taken;
}

/* Until a node leads a later term, or the time is over. */
static bool await_next(struct fl__survey *survey, const struct fl__asker *asker, uint64_t term)
{
    fl_time_us until = fl__now() + asker->timeout;
    while (fl__now() < until) {
        bool is_known = fl__survey_again(survey, asker) && leader_of(survey) != NULL;
        if (is_known && leader_of(survey)->term > term)
            return true;
        fl__pause(LOOK_US);
    }
    return false;
}

/* On stderr, so that the output stays one line. */
static void note_return(const struct fl__survey *survey, const char *program)
{
    char text[FL__PLACEMENT_TEXT_SIZE], options[FL__REMEDY_SIZE];
    if (!fl__placement_has_preference(survey) || leader_of(survey)->placement.is_preferred)
        return;
    fprintf(stderr, "note: the leadership will return to %s; to prevent that: %s leader prefer --clear%s\n",
            fl__placement_preference_text(survey, text), program, fl__remedy_options(survey, options));
}

static int move(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    const struct fl__view *leader = leader_of(survey);
    const char *name = call->argument_count > 1 ? call->arguments[1] : NULL;
    uint64_t term = leader->term;
    if (name != NULL) {
        unsigned to = fl__survey_find(survey, name);
        if (to == survey->count)
            return FL__EXIT_USAGE;
        name = survey->views[to].name;
        if (to == survey->leader)
            return print_leader(leader, call);
    }
    if (survey->voters < 2) {
        fl__say_error(FL__CODE_NODE_REFUSED, "%s is the only voter, so no other node can lead", leader->name);
        fl__say_fact("do", "add nodes first: %s help member add", call->program);
        return FL__EXIT_REFUSED;
    }
    if (!ask_to_move(asker, leader, name)) {
        advise(survey, call->program, "", "doctor");
        return FL__EXIT_REFUSED;
    }
    if (!await_next(survey, asker, term)) {
        fl__say_error(FL__CODE_NODE_REFUSED, "no other node has taken over the leadership in time");
        advise(survey, call->program, "see why: ", "events");
        return FL__EXIT_REFUSED;
    }
    note_return(survey, call->program);
    return print_leader(leader_of(survey), call);
}

static int act(struct fl__survey *survey, const struct fl__asker *asker, const struct fl__command_line *call)
{
    if (leader_of(survey) == NULL)
        return say_no_leader(survey, call);
    return call->argument_count > 0 ? move(survey, asker, call) : print_leader(leader_of(survey), call);
}

static int run_leader(const struct fl__command_line *call)
{
    char options[FL__ADVICE_SIZE] = "", word[FL__WORD_SIZE];
    const bool moves = call->argument_count > 0 && strcmp(call->arguments[0], "move") == 0;
    if (call->argument_count > 0 && strcmp(call->arguments[0], "prefer") == 0)
        return fl__leader_prefer_run(call);
    if (fl__settings_text(&call->settings, "zone") != NULL || fl__settings_flag(&call->settings, "clear") ||
        (moves && call->argument_count > 2)) {
        fl__say_error(FL__CODE_USAGE, "only `fairlead leader prefer` takes --zone, --clear or several names");
        fl__say_fact("do", "%s help leader", call->program);
        return FL__EXIT_USAGE;
    }
    if (call->argument_count == 0 || moves)
        return fl__survey_act_in_time(call, act);
    fl__advice_cluster(&call->settings, options, sizeof options);
    fl__say_error(FL__CODE_USAGE, "`fairlead leader` does not know \"%s\"", call->arguments[0]);
    fl__say_fact("do", "%s leader move %s%s", call->program,
                 fl__shell_word(call->arguments[0], word, sizeof word), options);
    return FL__EXIT_USAGE;
}

static const struct fl__option leader_options[] = {
    /* Local: FAIRLEAD_ZONE is the zone of the node beside which this command may run. */
    {.name = "zone",
     .kind = FL__NAME,
     .value = "NAME",
     .local = true,
     .help = "with prefer: the zone that should lead"},
    {.name = "clear", .kind = FL__FLAG, .local = true, .help = "with prefer: remove the preference"},
    ROW_JSON,
    ROW_NODE,
    ROW_CLUSTER_DIR,
    ROW_TIMEOUT("5s"),
    ROW_PASSWORD,
    ROW_HELP,
    OPTIONS_END,
};

const struct fl__verb fl__verb_leader = {
    .name = "leader",
    .arguments = "[move [NAME] | prefer [NAME...]]",
    .arguments_max = FL_MEMBERS_MAX,
    .summary = "show the leader, transfer the leadership, or prefer a leader",
    .options = leader_options,
    .run = run_leader,
    .notes =
        "Prints the name, address and term of the leader. With `move`, the leader transfers its leadership "
        "to the node NAME, or without NAME to the most suitable voter. This takes a few milliseconds. "
        "Commands wait meanwhile, and none is lost.\n\n"
        "A leader that is being stopped transfers its leadership automatically.\n\n"
        "`prefer NAME...` or `prefer --zone NAME` sets which voters should lead, for the whole cluster. "
        "`prefer` alone shows the preference, and `prefer --clear` removes it. The leadership returns to a "
        "preferred voter that has been healthy for ten election time-outs, also after `move` to another node. "
        "This wait doubles with each transfer that fails or does not last.\n\n"
        "Exit: 0 done, 1 refused or failed, 3 there is no leader, 4 no node answers, 6 the outcome is unknown.",
};
