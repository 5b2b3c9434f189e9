/* member_change.c - asks the leader to change the members, and says why it refused.
 *
 * Asking again changes nothing. So this goes on until there is a definite answer, or no time left: it asks
 * the next leader if the one who was asked leads no more, and asks again after an answer that was lost. */
#include "cli/query/member_change.h"

#include "base/json.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/query/member_wait.h"
#include "cli/query/remedy.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"

#include <string.h>

#define PAUSE_US 100000u

/* ------------------------------------------------------------------------------------------------- asking */

static struct fl__voters read_voters(const cJSON *json, const char *key)
{
    const cJSON *voters = fl__json_item(json, key);
    return (struct fl__voters){(unsigned)fl__json_integer(voters, "voters"),
                               (unsigned)fl__json_integer(voters, "up"),
                               (unsigned)fl__json_integer(voters, "needed")};
}

/* False: the text is no answer to FAIRLEAD MEMBER. */
static bool read_outcome(const char *text, struct fl__outcome *outcome)
{
    cJSON *json = fl__json_parse(text);
    *outcome = (struct fl__outcome){.now = read_voters(json, "now"), .then = read_voters(json, "then")};
    fl__json_copy_string(json, "result", outcome->result, sizeof outcome->result);
    fl__json_copy_string(json, "why", outcome->why, sizeof outcome->why);
    fl__json_copy_string(json, "member", outcome->member, sizeof outcome->member);
    cJSON_Delete(json);
    return outcome->result[0] != '\0';
}

static void write_words(const struct fl__membership_request *change, const char *words[FL__ASK_WORDS])
{
    bool replaces = change->old != NULL && change->name != NULL;
    unsigned count = 0;
    words[count++] = "FAIRLEAD";
    words[count++] = "MEMBER";
    words[count++] = replaces ? "REPLACE" : change->old != NULL ? "REMOVE" : "ADD";
    if (change->old != NULL)
        words[count++] = change->old;
    if (change->name != NULL) {
        words[count++] = change->name;
        words[count++] = change->address;
    }
    if (change->id != NULL) {
        words[count++] = "ID";
        words[count++] = change->id;
    }
    if (change->is_learner)
        words[count++] = "LEARNER";
    if (change->is_forced)
        words[count++] = "FORCE";
}

static bool is_definite(const struct fl__outcome *outcome)
{
    return strcmp(outcome->result, "done") == 0 || strcmp(outcome->result, "refused") == 0;
}

/* Asks the leader once. */
static void ask_once(const struct fl__survey *survey, const struct fl__asker *asker,
                     const struct fl__membership_request *change, struct fl__outcome *outcome)
{
    struct fl__ask ask = {.keep = false};
    const struct fl__view *leader = &survey->views[survey->leader];
    fl__request_address(&ask, leader);
    write_words(change, ask.words);
    fl__ask_all(asker, &ask, 1);
    const char *text = fl__ask_text(&ask);
    if (text == NULL)
        outcome->problem = ask.problem;
    else if (!read_outcome(text, outcome))
        fl__problem_set(&outcome->problem, FL__CAUSE_BAD_REPLY, "its reply cannot be read");
    fl__ask_release(&ask, 1);
}

/* A leader of an older version does not know the command: then nothing was done. */
static void judge_old(const struct fl__survey *survey, struct fl__outcome *outcome)
{
    if (outcome->problem.cause != FL__CAUSE_UNKNOWN_SUBCOMMAND)
        return;
    snprintf(outcome->result, sizeof outcome->result, "refused");
    snprintf(outcome->why, sizeof outcome->why, "version");
    memcpy(outcome->member, survey->views[survey->leader].name, sizeof outcome->member);
}

bool fl__member_change_ask(struct fl__survey *survey, const struct fl__asker *asker,
                           const struct fl__membership_request *change, struct fl__outcome *outcome)
{
    fl_time_us end = fl__now() + asker->timeout;
    *outcome = (struct fl__outcome){
        .problem = {.cause = FL__CAUSE_UNAVAILABLE, .text = "the cluster has no leader"}};
    for (;;) {
        struct fl__asker once = *asker;
        fl_time_us now = fl__now();
        once.timeout = now < end ? end - now : 1;
        if (survey->leader < survey->count) {
            ask_once(survey, &once, change, outcome);
            judge_old(survey, outcome);
        }
        if (is_definite(outcome) || fl__now() >= end)
            return strcmp(outcome->result, "done") == 0;
        /* A node that does not know the command will not learn it. */
        if (fl__problem_is_reply(&outcome->problem) && !fl__problem_may_pass(&outcome->problem))
            return false;
        fl__pause(PAUSE_US);
        (void)fl__survey_again(survey, asker);
    }
}

/* ----------------------------------------------------------------------------------------------- refusals */

static const struct refusal {
    const char *why;
    enum fl__cli_code code;
    const char *reason;
} refusals[] = {
    {"busy", FL__CODE_CHANGE_BUSY, "another membership change is in progress"},
    {"no-quorum", FL__CODE_CHANGE_NO_QUORUM, "no majority of the voters is connected"},
    {"no-voter", FL__CODE_CHANGE_NO_VOTER, "no voter would be left"},
    {"weakens", FL__CODE_CHANGE_WEAKENS, "the cluster would tolerate fewer failures"},
    {"is-up", FL__CODE_CHANGE_IS_UP, "the node to be replaced is running"},
    {"no-member", FL__CODE_CHANGE_NO_MEMBER, "there is no such member"},
    {"exists", FL__CODE_CHANGE_EXISTS, "another member has this name or this address"},
    {"too-many", FL__CODE_CHANGE_TOO_MANY, "the cluster has the maximum number of members"},
    {"unreachable", FL__CODE_CHANGE_UNREACHABLE, "no joining node was found at the address"},
    {"other-name", FL__CODE_CHANGE_OTHER, "another node answers there"},
    {"other-cluster", FL__CODE_CHANGE_OTHER, "the node there belongs to another cluster"},
    {"used", FL__CODE_CHANGE_USED, "the new node already has a log"},
    {"version", FL__CODE_CHANGE_VERSION, "a node's version does not support this"},
};

static const struct refusal *find_refusal(const struct fl__outcome *outcome)
{
    for (size_t k = 0; k < sizeof refusals / sizeof refusals[0]; k++)
        if (strcmp(refusals[k].why, outcome->why) == 0)
            return &refusals[k];
    return NULL;
}

const char *fl__member_change_reason(const struct fl__outcome *outcome)
{
    const struct refusal *refusal = find_refusal(outcome);
    return refusal != NULL                            ? refusal->reason
           : strcmp(outcome->result, "refused") == 0  ? "the leader refused it"
           : outcome->problem.cause != FL__CAUSE_NONE ? outcome->problem.text
                                                      : "it is not known whether it was done";
}

/* "3 voters, 2 up, 2 needed: none may fail" */
static void say_voters(const char *label, const struct fl__voters *voters)
{
    unsigned spare = voters->up > voters->needed ? voters->up - voters->needed : 0;
    if (voters->count == 0)
        return;
    if (voters->up < voters->needed)
        fl__say_fact(label, "%u voter%s, %u up, %u needed: writes would stop", voters->count,
                     voters->count == 1 ? "" : "s", voters->up, voters->needed);
    else if (spare == 0)
        fl__say_fact(label, "%u voter%s, %u up, %u needed: none may fail", voters->count,
                     voters->count == 1 ? "" : "s", voters->up, voters->needed);
    else
        fl__say_fact(label, "%u voters, %u up, %u needed: %u may fail", voters->count, voters->up,
                     voters->needed, spare);
}

/* A voter that is down, which the new node could replace. */
static const struct fl__view *find_down(const struct fl__survey *survey)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (survey->views[i].voter && !survey->views[i].answers && !survey->views[i].connected)
            return &survey->views[i];
    return NULL;
}

static void say_members(const struct fl__survey *survey)
{
    for (unsigned i = 0, told = 0; i < survey->count; i++)
        if (!fl__survey_is_gone(survey, &survey->views[i]))
            fl__say_fact(told++ == 0 ? "now" : "", "%s, peer port %s", survey->views[i].name,
                         survey->views[i].peer);
}

/* The options that the next command needs to find this cluster. */
static const char *options_of(const struct fl__membership_request *change)
{
    return change->options != NULL ? change->options : "";
}

/* "  LABEL  TEXT fairlead member ...": the command for a change. */
static void say_command(const char *label, const char *text, const struct fl__membership_request *change,
                        const char *program)
{
    char word[FL_ADDRESS_MAX * 4] = "", names[2 * FL_NAME_MAX + 16];
    if (change->name == NULL)
        snprintf(names, sizeof names, "remove %s", change->old);
    else if (change->old == NULL)
        snprintf(names, sizeof names, "add %s ", change->name);
    else
        snprintf(names, sizeof names, "replace %s %s ", change->old, change->name);
    if (change->name != NULL)
        fl__shell_word(change->address, word, sizeof word);
    fl__say_fact(label, "%s: %s member %s%s%s%s%s", text, program, names, word,
                 change->is_learner ? " --learner" : "", change->is_forced ? " --force" : "",
                 options_of(change));
}

static void say_forced(const char *label, const struct fl__membership_request *change, const char *program)
{
    struct fl__membership_request forced = *change;
    forced.is_forced = true;
    say_command(label, "to do it anyway", &forced, program);
}

static void say_replacement(const char *text, const char *old, const struct fl__membership_request *change,
                            const char *program)
{
    struct fl__membership_request replacement = *change;
    replacement.old = old;
    say_command("do", text, &replacement, program);
}

static void say_strength(const struct fl__survey *survey, const struct fl__membership_request *change,
                         const struct fl__outcome *outcome, const char *program)
{
    const struct fl__view *down = find_down(survey);
    say_voters("now", &outcome->now);
    say_voters("then", &outcome->then);
    if (change->old == NULL && down != NULL)
        say_replacement("replace the node that is down", down->name, change, program);
    else if (down != NULL)
        fl__say_fact("do", "start %s first", down->name);
    else
        fl__say_fact("do", "add a node first, or connect those that are not connected: %s status%s", program,
                     options_of(change));
    say_forced("", change, program);
}

static void say_quorum(const struct fl__survey *survey, const struct fl__membership_request *change,
                       const struct fl__outcome *outcome, const char *program)
{
    const struct fl__view *down = find_down(survey);
    say_voters("now", &outcome->now);
    say_voters("then", &outcome->then);
    if (down != NULL && outcome->now.up >= outcome->now.needed && change->old != NULL &&
        strcmp(down->name, change->old) != 0)
        fl__say_fact("do", "start %s, or if it is lost, remove it first: %s member remove %s%s", down->name,
                     program, down->name, options_of(change));
    else
        fl__say_fact("do", "start the nodes that are down: %s doctor%s", program, options_of(change));
}

static void say_place(const struct fl__survey *survey, const struct fl__membership_request *change,
                      const struct fl__outcome *outcome, const char *program)
{
    char contact[FL_ADDRESS_MAX], advertise[FL__REMEDY_SIZE];
    const char *address = change->address != NULL ? change->address : "";
    const char *name = change->name != NULL ? change->name : "";
    const bool keeps_name = change->old != NULL && strcmp(change->old, name) == 0;
    if (strcmp(outcome->why, "other-name") == 0)
        fl__say_fact("now", "%s answers at %s", outcome->member, address);
    else
        fl__say_fact("now", "tried %s, which has to be the new node's peer port", address);
    fl__say_fact(
        "do",
        "start the node there with an empty directory, TLS and password options like the members', and with:");
    fl__say_fact("", "--name %s --join %s%s%s", name, fl__remedy_contact(survey, NULL, contact),
                 keeps_name ? " --replace" : "", change->is_learner ? " --learner" : "");
    fl__say_fact("", "%s", fl__remedy_advertise(address, advertise));
    say_command("", "then repeat the command", change, program);
}

static void say_exists(const struct fl__survey *survey, const struct fl__membership_request *change,
                       const char *program)
{
    say_members(survey);
    if (change->old == NULL && fl__member_find(survey, change->name) != NULL)
        say_replacement("if this node has lost its disk", change->name, change, program);
    else
        fl__say_fact("do", "give the new node a name and a peer address that no member has");
}

static void say_facts(const struct fl__survey *survey, const struct fl__membership_request *change,
                      const struct fl__outcome *outcome, enum fl__cli_code code, const char *program)
{
    switch (code) {
    case FL__CODE_CHANGE_BUSY:
        fl__say_fact("now", "%s is not done yet", outcome->member[0] != '\0' ? outcome->member : "it");
        fl__say_fact("do", "wait until it is: %s member list%s", program, options_of(change));
        say_command("", "then repeat the command", change, program);
        return;
    case FL__CODE_CHANGE_NO_QUORUM:
        say_quorum(survey, change, outcome, program);
        return;
    case FL__CODE_CHANGE_WEAKENS:
        say_strength(survey, change, outcome, program);
        return;
    case FL__CODE_CHANGE_NO_VOTER:
        fl__say_fact("do", "add a voter first: %s help member add", program);
        return;
    case FL__CODE_CHANGE_IS_UP:
        say_forced("do", change, program);
        return;
    case FL__CODE_CHANGE_NO_MEMBER:
        say_members(survey);
        fl__say_fact("do", "name one of these members");
        return;
    case FL__CODE_CHANGE_EXISTS:
        say_exists(survey, change, program);
        return;
    case FL__CODE_CHANGE_TOO_MANY:
        fl__say_fact("do", "remove a member first: %s member list%s", program, options_of(change));
        return;
    case FL__CODE_CHANGE_UNREACHABLE:
    case FL__CODE_CHANGE_OTHER:
    case FL__CODE_CHANGE_USED:
        say_place(survey, change, outcome, program);
        return;
    case FL__CODE_CHANGE_VERSION:
        fl__say_fact("now", "%s",
                     outcome->member[0] != '\0' ? outcome->member : "the cluster's level is too low");
        fl__say_fact("do", "%s upgrade check%s", program, options_of(change));
        return;
    default:
        return;
    }
}

static bool is_member(const struct fl__survey *survey, const char *name)
{
    const struct fl__view *view = name != NULL ? fl__member_find(survey, name) : NULL;
    return view != NULL && !fl__survey_is_gone(survey, view);
}

/* Why it was refused. The leader looks for the new node first; a name that cannot be right says more. */
static const struct refusal *judge(const struct fl__survey *survey,
                                   const struct fl__membership_request *change,
                                   const struct fl__outcome *outcome)
{
    struct fl__outcome better = *outcome;
    bool is_known = survey->leader < survey->count && strcmp(outcome->why, "unreachable") == 0;
    if (is_known && change->old != NULL && !is_member(survey, change->old))
        snprintf(better.why, sizeof better.why, "no-member");
    else if (is_known && change->old == NULL && is_member(survey, change->name))
        snprintf(better.why, sizeof better.why, "exists");
    return find_refusal(&better);
}

int fl__member_change_say(const struct fl__survey *survey, const struct fl__membership_request *change,
                          const struct fl__outcome *outcome, const char *program)
{
    const char *name = change->old != NULL ? change->old : change->name;
    const char *done = change->old == NULL ? "added" : change->name == NULL ? "removed" : "replaced";
    const struct refusal *refusal = judge(survey, change, outcome);
    if (refusal != NULL) {
        const bool is_about_later = refusal->code == FL__CODE_CHANGE_NO_QUORUM &&
                                    outcome->now.up >= outcome->now.needed &&
                                    outcome->then.up < outcome->then.needed;
        fl__say_error(refusal->code, "%s was not %s: %s", name, done,
                      is_about_later ? "afterwards no majority of the voters would be connected"
                                     : refusal->reason);
        say_facts(survey, change, outcome, refusal->code, program);
        return FL__EXIT_REFUSED;
    }
    if (strcmp(outcome->result, "unknown") == 0 || outcome->result[0] == '\0') {
        bool is_led = survey->leader < survey->count;
        fl__say_error(is_led ? FL__CODE_UNKNOWN : FL__CODE_NO_LEADER, "it is not known whether %s was %s",
                      name, done);
        fl__say_fact("now", "%s", fl__member_change_reason(outcome));
        if (!is_led)
            fl__say_fact("do", "a change needs a leader: %s doctor%s", program, options_of(change));
        say_command(is_led ? "do" : "",
                    change->name == NULL ? "repeat the command; if it was done, it finds no such member"
                                         : "repeat the command; if it was done, that changes nothing",
                    change, program);
        return is_led ? FL__EXIT_UNKNOWN : FL__EXIT_NO_QUORUM;
    }
    fl__say_error(FL__CODE_NODE_REFUSED, "%s was not %s", name, done);
    fl__say_fact("now", "%s", fl__member_change_reason(outcome));
    return FL__EXIT_REFUSED;
}
