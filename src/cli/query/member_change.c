/* member_change.c - asks the leader to change the members, and says why it refused.
 *
 * Asking again changes nothing. So this goes on until there is a definite answer, or no time left: it asks
 * the next leader if the one who was asked leads no more, and asks again after an answer that was lost. */
#include "cli/query/member_change.h"

#include "base/json.h"
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/query/embedded.h"
#include "cli/query/lists.h"
#include "cli/query/member_wait.h"
#include "cli/query/remedy.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"
#include "cli/query/wording.h"

#include <inttypes.h>
#include <string.h>

#define PAUSE_US 100000u
#define REMOVAL_LOOKS 15 /* A member dials a lost connection again within about a second. */

/* `word` is the refusal's name in the reply to FAIRLEAD MEMBER. */
static const struct refusal {
    const char *word;
    enum fl__cli_code code;
    const char *reason;
} refusals[] = {
    [FL_CHANGE_NOT_REFUSED] = {"", FL__CODE_NODE_REFUSED, "the leader refused it"},
    [FL_CHANGE_BUSY] = {"busy", FL__CODE_CHANGE_BUSY, "another membership change is in progress"},
    [FL_CHANGE_NO_QUORUM] = {"no-quorum", FL__CODE_CHANGE_NO_QUORUM,
                             "no majority of the voters is connected"},
    [FL_CHANGE_NO_VOTER] = {"no-voter", FL__CODE_CHANGE_NO_VOTER, "no voter would be left"},
    [FL_CHANGE_WEAKENS] = {"weakens", FL__CODE_CHANGE_WEAKENS, "the cluster would tolerate fewer failures"},
    [FL_CHANGE_IS_UP] = {"is-up", FL__CODE_CHANGE_IS_UP, "the node to be replaced is running"},
    [FL_CHANGE_NO_MEMBER] = {"no-member", FL__CODE_CHANGE_NO_MEMBER, "there is no such member"},
    [FL_CHANGE_EXISTS] = {"exists", FL__CODE_CHANGE_EXISTS, "another member has this name or this address"},
    [FL_CHANGE_TOO_MANY] = {"too-many", FL__CODE_CHANGE_TOO_MANY,
                            "the cluster has the maximum number of members"},
    [FL_CHANGE_UNREACHABLE] = {"unreachable", FL__CODE_CHANGE_UNREACHABLE,
                               "no joining node was found at the address"},
    [FL_CHANGE_OTHER_NAME] = {"other-name", FL__CODE_CHANGE_OTHER, "another node answers there"},
    [FL_CHANGE_CLUSTER] = {"other-cluster", FL__CODE_CHANGE_OTHER,
                           "the node there belongs to another cluster"},
    [FL_CHANGE_USED] = {"used", FL__CODE_CHANGE_USED, "the new node already has a log"},
    [FL_CHANGE_VERSION] = {"version", FL__CODE_CHANGE_VERSION, "a node's version does not support this"},
    [FL_CHANGE_SCRIPTS] = {"scripts", FL__CODE_CHANGE_SCRIPTS,
                           "the new node's build computes Lua scripts differently from the leader's"},
    [FL_CHANGE_NO_DATA_VOTER] = {"no-data-voter", FL__CODE_CHANGE_DATA_VOTERS,
                                 "no voter with data would be left"},
    [FL_CHANGE_ONE_DATA_VOTER] = {"one-data-voter", FL__CODE_CHANGE_DATA_VOTERS,
                                  "a witness would be left with only one data voter"},
    [FL_CHANGE_WITNESS_EARLY] = {"witness-early", FL__CODE_CHANGE_DATA_VOTERS,
                                 "a witness must wait until a second data node has joined, and votes"},
    [FL_CHANGE_WITNESS_LEVEL] = {"witness-level", FL__CODE_CHANGE_VERSION,
                                 "a witness needs level 18, and the cluster's upgrade is not finished"},
    [FL_CHANGE_WITNESS_NO_SNAPSHOTS] =
        {"witness-no-snapshots", FL__CODE_CHANGE_WITNESS,
         "a witness needs snapshots, and the cluster's state machine has none"},
    [FL_CHANGE_WITNESS_ON_DISK] = {"witness-on-disk", FL__CODE_CHANGE_WITNESS,
                                   "a cluster that keeps its state on disk cannot have a witness"},
    [FL_CHANGE_WITNESS_LEARNER] = {"witness-learner", FL__CODE_CHANGE_WITNESS,
                                   "a witness cannot be a learner"},
};

/* ------------------------------------------------------------------------------------------------- asking */

static struct fl__voters read_voters(const cJSON *voters)
{
    return (struct fl__voters){fl__json_integer(voters, "voters"), fl__json_integer(voters, "up"),
                               fl__json_integer(voters, "needed"), fl__json_integer(voters, "witnesses"),
                               fl__json_integer(voters, "witnesses_up")};
}

/* A node that no longer leads has changed nothing, so its reply leaves the result as it was. */
static void read_outcome(const char *text, struct fl__outcome *outcome)
{
    cJSON *json = fl__json_parse(text);
    const char *result = fl__json_string(json, "result");
    if (strcmp(result, "not-leader") != 0)
        outcome->result = strcmp(result, "done") == 0      ? FL__CHANGE_DONE
                          : strcmp(result, "refused") == 0 ? FL__CHANGE_REFUSED
                                                           : FL__CHANGE_UNKNOWN;
    for (size_t k = 0; k < sizeof refusals / sizeof refusals[0]; k++)
        if (strcmp(refusals[k].word, fl__json_string(json, "why")) == 0)
            outcome->why = (enum fl_change_refusal)k;
    fl__json_copy_string(json, "member", outcome->member, sizeof outcome->member);
    outcome->now = read_voters(fl__json_item(json, "now"));
    outcome->then = read_voters(fl__json_item(json, "then"));
    cJSON_Delete(json);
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

static void ask_once(const struct fl__view *leader, const struct fl__asker *asker,
                     const struct fl__membership_request *change, struct fl__outcome *outcome)
{
    struct fl__ask ask = {.keep = false};
    write_words(change, ask.words);
    if (fl__request(asker, leader, &ask)) {
        read_outcome(fl__ask_text(&ask), outcome);
    } else if (fl__problem_is_reply(&ask.problem) && !fl__problem_may_pass(&ask.problem)) {
        outcome->result = FL__CHANGE_REFUSED;
    } else if (ask.is_sent && !fl__request_was_not_forwarded(&ask)) {
        outcome->result = FL__CHANGE_UNKNOWN;
    }
    outcome->problem = ask.problem;
    fl__ask_release(&ask, 1);
}

/* Whether members refuse this node as removed. They do that only when the removal is committed. */
static bool is_told_of_removal(const struct fl__asker *asker, const struct fl__view *node)
{
    struct fl__ask ask = {.words = {"FAIRLEAD", "STATUS"}};
    const cJSON *member;
    bool is_told = false;
    cJSON *json = fl__request(asker, node, &ask) ? fl__json_parse(fl__ask_text(&ask)) : NULL;
    cJSON_ArrayForEach(member, fl__json_item(json, "members")) is_told |=
        fl__json_integer(member, "refuses") == FL_REFUSAL_NO_MEMBER;
    is_told &= strcmp(fl__json_string(json, "id"), node->id) == 0;
    cJSON_Delete(json);
    fl__ask_release(&ask, 1);
    return is_told;
}

/* The leader disconnects a removed member before it replies. So a relay never gets the reply to its own
 * removal, but it soon learns the outcome. */
static bool has_removed_relay(const struct fl__survey *survey, const struct fl__asker *asker,
                              const struct fl__view *leader, const struct fl__membership_request *change)
{
    if (change->name != NULL || change->id != NULL || strcmp(leader->relay.name, change->old) != 0)
        return false;
    for (unsigned k = 0; k < REMOVAL_LOOKS && fl__now() + PAUSE_US < asker->deadline; k++) {
        fl__pause(PAUSE_US);
        if (is_told_of_removal(asker, fl__member_find(survey, change->old)))
            return true;
    }
    return false;
}

bool fl__member_change_ask(struct fl__survey *survey, const struct fl__asker *asker,
                           const struct fl__membership_request *change, struct fl__outcome *outcome)
{
    struct fl__asker brief = *asker;
    brief.deadline = fl__asker_until(asker);
    *outcome = (struct fl__outcome){.result = FL__CHANGE_NO_LEADER};
    for (const struct fl__view *leader; (leader = fl__survey_await_leader(survey, &brief)) != NULL;) {
        ask_once(leader, &brief, change, outcome);
        if (outcome->result == FL__CHANGE_UNKNOWN && has_removed_relay(survey, &brief, leader, change))
            *outcome = (struct fl__outcome){.result = FL__CHANGE_DONE};
        if (outcome->result >= FL__CHANGE_REFUSED || fl__now() + PAUSE_US >= brief.deadline)
            break;
        fl__pause(PAUSE_US);
        (void)fl__survey_again(survey, &brief);
    }
    return outcome->result == FL__CHANGE_DONE;
}

/* ----------------------------------------------------------------------------------------------- refusals */

const char *fl__member_change_reason(const struct fl__outcome *outcome)
{
    if (outcome->why == FL_CHANGE_NOT_REFUSED && outcome->problem.cause != FL__CAUSE_NONE)
        return outcome->problem.text;
    return outcome->result == FL__CHANGE_REFUSED   ? refusals[outcome->why].reason
           : outcome->result == FL__CHANGE_UNKNOWN ? "it is not known whether it was done"
                                                   : "no leader can be reached";
}

/* How many more voters may fail, whichever they are; negative: the cluster does not serve. It needs a
 * majority, and one data voter. */
static int64_t count_spare(const struct fl__voters *voters)
{
    const int64_t above_quorum = (int64_t)voters->up - (int64_t)voters->needed;
    const int64_t further_data_voters = (int64_t)voters->up - (int64_t)voters->witnesses_up - 1;
    return above_quorum < further_data_voters ? above_quorum : further_data_voters;
}

/* "3 voters, 2 up, 2 needed: none may fail", or "3 voters, 3 up (2 with data), 2 needed: 1 may fail" */
static void say_voters(const char *label, const struct fl__voters *voters)
{
    char spare[32] = "none may fail", with_data[40] = "";
    if (count_spare(voters) > 0)
        snprintf(spare, sizeof spare, "%" PRId64 " may fail", count_spare(voters));
    if (voters->witnesses > 0)
        snprintf(with_data, sizeof with_data, " (%" PRIu64 " with data)", voters->up - voters->witnesses_up);
    if (voters->count > 0)
        fl__say_fact(label, "%" PRIu64 " voter%s, %" PRIu64 " up%s, %" PRIu64 " needed: %s", voters->count,
                     voters->count == 1 ? "" : "s", voters->up, with_data, voters->needed,
                     count_spare(voters) < 0 ? "writes would stop" : spare);
}

static void say_members(const struct fl__survey *survey)
{
    for (unsigned i = 0, told = 0; i < survey->count; i++)
        if (!fl__survey_is_gone(survey, &survey->views[i]))
            fl__say_fact(told++ == 0 ? "now" : "", "%s, peer port %s", survey->views[i].name,
                         survey->views[i].peer);
}

/* "  LABEL  TEXT: fairlead member ...": the command for a change. */
static void say_command(const char *label, const char *text, const struct fl__membership_request *change,
                        const char *options)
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
    fl__say_fact(label, "%s: fairlead member %s%s%s%s%s", text, names, word,
                 change->is_learner ? " --learner" : "", change->is_forced ? " --force" : "", options);
}

static void say_forced(const char *label, struct fl__membership_request change, const char *options)
{
    change.is_forced = true;
    say_command(label, "to do it anyway", &change, options);
}

static void say_replacement(const char *text, const char *old, struct fl__membership_request change,
                            const char *options)
{
    change.old = old;
    say_command("do", text, &change, options);
}

/* The voters before and after a change that would cost the quorum, or some of the tolerance. */
static void say_strength(const struct fl__survey *survey, const struct fl__membership_request *change,
                         const struct fl__outcome *outcome, const char *options)
{
    const struct fl__view *down = NULL;
    for (unsigned i = 0; i < survey->count && down == NULL; i++)
        down = survey->views[i].voter && !survey->views[i].is_up ? &survey->views[i] : NULL;
    say_voters("now", &outcome->now);
    say_voters("then", &outcome->then);
    if (outcome->why == FL_CHANGE_NO_QUORUM) {
        const bool is_in_the_way = down != NULL && outcome->now.up >= outcome->now.needed &&
                                   change->old != NULL && strcmp(down->name, change->old) != 0;
        /* Beside a witness, the removal of a data voter may be refused in turn. */
        if (is_in_the_way && outcome->now.witnesses > 0 && !down->is_witness)
            fl__say_fact("do", "start %s, or if it is lost, replace it first: fairlead help member replace",
                         down->name);
        else if (is_in_the_way)
            fl__say_fact("do", "start %s, or if it is lost, remove it first: fairlead member remove %s%s",
                         down->name, down->name, options);
        else
            fl__say_fact("do", "start the nodes that are down: fairlead doctor%s", options);
        return;
    }
    const bool gains_witness = outcome->then.witnesses > outcome->now.witnesses;
    if (down == NULL && gains_witness)
        fl__say_fact("do", "add a data node instead: the cluster serves only while one of them is up");
    else if (down == NULL)
        fl__say_fact("do", "add a node first, or connect those that are not connected: fairlead status%s",
                     options);
    else if (down->answers)
        fl__say_fact("do", "connect %s to the leader first: fairlead doctor%s", down->name, options);
    else if (change->old == NULL)
        say_replacement("replace the node that is down", down->name, *change, options);
    else
        fl__say_fact("do", "start %s first", down->name);
    say_forced("", *change, options);
}

static void say_place(const struct fl__survey *survey, const struct fl__membership_request *change,
                      const struct fl__outcome *outcome, const char *options)
{
    char contact[FL_ADDRESS_MAX], advertise[FL__REMEDY_SIZE];
    const char *address = change->address != NULL ? change->address : "";
    const char *name = change->name != NULL ? change->name : "";
    const bool keeps_name = change->old != NULL && strcmp(change->old, name) == 0;
    if (outcome->why == FL_CHANGE_OTHER_NAME)
        fl__say_fact("now", "%s answers at %s", outcome->member, address);
    else
        fl__say_fact("now", "tried %s, which has to be the new node's peer port", address);
    fl__say_fact("do", "%s", FL__WORDING(survey, NEW_NODE));
    if (fl__embedded_find(survey) == NULL) {
        const char *learner = change->is_learner ? " --learner" : "";
        if (fl__lists_use(survey) == FL__LIST_USE_ALL)
            fl__say_fact("", "--name %s%s, and --members with the members and the new node", name, learner);
        else
            fl__say_fact("", "--name %s --join %s%s%s", name, fl__remedy_contact(survey, NULL, contact),
                         keeps_name ? " --replace" : "", learner);
        fl__say_fact("", "%s", fl__remedy_advertise(address, advertise));
    }
    say_command("", "then repeat the command", change, options);
}

/* The change would leave a witness with fewer than two data voters. */
static void say_data_voters(const struct fl__survey *survey, const struct fl__membership_request *change,
                            const struct fl__outcome *outcome, const char *options)
{
    const struct fl__view *old = change->old != NULL ? fl__member_find(survey, change->old) : NULL;
    say_voters("now", &outcome->now);
    /* The cluster refuses to grow while a voter is down, and that voter cannot help to remove the witness. */
    const bool must_be_replaced = old != NULL && !old->is_up;
    if (must_be_replaced)
        fl__say_fact("do", "replace %s with a data node that votes: fairlead help member replace",
                     change->old);
    else
        fl__say_fact("do", "add a data node first, and wait until it votes: fairlead help member add");
    if (outcome->why == FL_CHANGE_WITNESS_EARLY)
        say_command("", "then repeat the command", change, options);
    if (outcome->why != FL_CHANGE_ONE_DATA_VOTER)
        return;
    if (change->name == NULL && !must_be_replaced)
        fl__say_fact("or", "to shrink the cluster, remove the witness first, with --force");
    say_forced("or", *change, options);
}

static void say_version(const struct fl__outcome *outcome, const char *options)
{
    const char *name = outcome->member[0] != '\0' ? outcome->member : "a node";
    fl__say_fact("now", "%s runs an older version than the cluster needs, or has no snapshots", name);
    fl__say_fact("do", "start %s with the program that the leader runs", name);
    fl__say_fact("more", "fairlead upgrade check%s", options);
}

static void say_without_learner(struct fl__membership_request change, const char *options)
{
    change.is_learner = false;
    say_command("do", "let the witness vote", &change, options);
}

static void say_facts(const struct fl__survey *survey, const struct fl__membership_request *change,
                      const struct fl__outcome *outcome, const char *options)
{
    switch (outcome->why) {
    case FL_CHANGE_BUSY:
        fl__say_fact("now", "%s is not done yet", outcome->member[0] != '\0' ? outcome->member : "it");
        fl__say_fact("do", "wait until it is: fairlead member list%s", options);
        say_command("", "then repeat the command", change, options);
        return;
    case FL_CHANGE_NO_QUORUM:
    case FL_CHANGE_WEAKENS:
        say_strength(survey, change, outcome, options);
        return;
    case FL_CHANGE_NO_VOTER:
        fl__say_fact("do", "add a voter first: fairlead help member add");
        return;
    case FL_CHANGE_IS_UP:
        say_forced("do", *change, options);
        return;
    case FL_CHANGE_NO_MEMBER:
        say_members(survey);
        fl__say_fact("do", "name one of these members");
        return;
    case FL_CHANGE_EXISTS:
        say_members(survey);
        if (change->old == NULL && fl__member_find(survey, change->name) != NULL)
            say_replacement("if this node has lost its disk", change->name, *change, options);
        else
            fl__say_fact("do", "give the new node a name and a peer address that no member has");
        return;
    case FL_CHANGE_TOO_MANY:
        fl__say_fact("do", "remove a member first: fairlead member list%s", options);
        return;
    case FL_CHANGE_UNREACHABLE:
    case FL_CHANGE_OTHER_NAME:
    case FL_CHANGE_CLUSTER:
    case FL_CHANGE_USED:
        say_place(survey, change, outcome, options);
        return;
    case FL_CHANGE_VERSION:
        say_version(outcome, options);
        return;
    case FL_CHANGE_SCRIPTS:
        fl__say_fact("now", "a script could leave %s with other data than the leader has", outcome->member);
        fl__say_fact("do", "start it with the leader's build: docs/server/installing.md");
        fl__say_fact(
            "or",
            "if the leader's build differs from the other members', move the leadership first: fairlead doctor%s",
            options);
        say_forced("or", *change, options);
        return;
    case FL_CHANGE_NO_DATA_VOTER:
    case FL_CHANGE_ONE_DATA_VOTER:
    case FL_CHANGE_WITNESS_EARLY:
        say_data_voters(survey, change, outcome, options);
        return;
    case FL_CHANGE_WITNESS_LEVEL:
        fl__say_fact("do", "fairlead upgrade finish%s", options);
        say_command("", "then repeat the command", change, options);
        return;
    case FL_CHANGE_WITNESS_NO_SNAPSHOTS:
    case FL_CHANGE_WITNESS_ON_DISK:
        fl__say_fact("do", "stop %s, and start a data node with an empty directory in its place",
                     outcome->member);
        return;
    case FL_CHANGE_WITNESS_LEARNER:
        say_without_learner(*change, options);
        return;
    case FL_CHANGE_NOT_REFUSED:
        if (fl__problem_is_denial(&outcome->problem))
            fl__say_fact("do", "give --user and --password-file of a user who may run FAIRLEAD MEMBER");
        return;
    }
}

int fl__member_change_say(const struct fl__survey *survey, const struct fl__membership_request *change,
                          const struct fl__outcome *outcome)
{
    const char *name = change->old != NULL ? change->old : change->name;
    const char *done = change->old == NULL ? "added" : change->name == NULL ? "removed" : "replaced";
    const char *options = FL__REMEDY_OPTIONS(survey);
    if (outcome->result == FL__CHANGE_NO_LEADER && fl__survey_leader(survey) == NULL)
        return fl__survey_say_no_leader(survey);
    if (outcome->result != FL__CHANGE_REFUSED) {
        fl__say_error(FL__CODE_UNKNOWN, "it is not known whether %s was %s", name, done);
        fl__say_fact("now", "%s", fl__member_change_reason(outcome));
        say_command("do",
                    change->name == NULL ? "repeat the command; if it was done, it finds no such member"
                                         : "repeat the command; if it was done, that changes nothing",
                    change, options);
        return FL__EXIT_UNKNOWN;
    }
    /* The leader looks for the new node first, but a name that cannot be right says more. */
    struct fl__outcome told = *outcome;
    if (outcome->why == FL_CHANGE_UNREACHABLE &&
        (change->old == NULL) == (fl__member_current(survey, name) != NULL))
        told.why = change->old == NULL ? FL_CHANGE_EXISTS : FL_CHANGE_NO_MEMBER;
    const bool is_about_later =
        told.why == FL_CHANGE_NO_QUORUM && told.now.up >= told.now.needed && told.then.up < told.then.needed;
    const bool leaves_only_witnesses = told.why == FL_CHANGE_NO_QUORUM && told.now.up >= told.now.needed &&
                                       told.then.witnesses_up > 0 && told.then.up == told.then.witnesses_up;
    const bool is_name = told.member[0] == '\0' || change->name == NULL || outcome->why != told.why ||
                         strcmp(told.member, change->name) == 0;
    fl__say_error(refusals[told.why].code, "%s was not %s: %s", name, done,
                  leaves_only_witnesses ? "afterwards no voter with data would be connected"
                  : is_about_later      ? "afterwards no majority of the voters would be connected"
                  : told.why == FL_CHANGE_EXISTS
                      ? (is_name ? "another member has this name" : "another member has this address")
                      : fl__member_change_reason(&told));
    say_facts(survey, change, &told, options);
    return FL__EXIT_REFUSED;
}
