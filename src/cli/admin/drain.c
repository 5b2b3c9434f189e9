/* drain.c - `drain NAME`: a node sends its clients to the others, so that its machine can be worked on; and
 * `drain NAME --undo`. The node itself is asked, and does it; here it is only waited for. */
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/remedy.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"
#include "cli/query/wording.h"

#include <string.h>

static int say_unreachable(const struct fl__survey *survey, const struct fl__view *view)
{
    fl__say_error(FL__CODE_UNREACHABLE, "%s %s", view->name,
                  view->is_up ? "is up, but this command cannot reach it" : "does not answer");
    fl__say_fact("now", "%s: %s", view->address, view->problem.text);
    if (view->is_up)
        fl__say_fact("do", "add to --node an address at which this machine reaches %s", view->name);
    else
        fl__say_fact("do", "fairlead doctor%s", FL__REMEDY_OPTIONS(survey));
    return FL__EXIT_UNREACHABLE;
}

/* Even the address that the node announces may be a load balancer's, so its id is always checked. */
static void address_request(struct fl__ask *ask, const struct fl__view *node)
{
    fl__request_address(ask, node);
    if (!fl__view_is_relayed(node))
        memcpy(ask->node_id, node->id, sizeof ask->node_id);
}

static int request_drain(struct fl__survey *survey, const struct fl__asker *asker,
                         const struct fl__view *node, bool ends)
{
    struct fl__ask model = {.words = {"FAIRLEAD", "DRAIN", ends ? "UNDO" : NULL}}, ask;
    char name[FL_NAME_MAX];
    memcpy(name, node->name, sizeof name);
    for (bool goes_on = true; goes_on; node = fl__member_find(survey, name)) {
        if (node != NULL && node->answers)
            address_request(&model, node);
        ask = model;
        fl__ask_all(asker, &ask, 1);
        fl__ask_release(&ask, 1);
        goes_on = (ask.problem.code == FL__REPLY_NOT_YET || fl__request_was_not_forwarded(&ask)) &&
                  fl__survey_next(survey, asker);
    }
    if (ask.problem.cause == FL__CAUSE_NONE)
        return FL__EXIT_OK;
    const bool is_unknown = fl__request_is_unknown(&ask);
    if (is_unknown)
        fl__say_error(FL__CODE_UNKNOWN, "it is not known whether %s is drained", name);
    else
        fl__say_error(FL__CODE_NODE_REFUSED, "%s %s", name,
                      ends ? "does not accept clients again" : "cannot be drained");
    fl__say_fact("now", "%s", ask.problem.text);
    if (ask.problem.code == FL__REPLY_UNCONFIRMED)
        fl__say_fact("do", "%s needs a quorum for that. %s", name,
                     ends ? "A restart of the node ends its drain too"
                          : "To take it out of service now, stop it: SIGTERM needs no quorum");
    fl__say_fact(ask.problem.code == FL__REPLY_UNCONFIRMED ? "" : "do", "fairlead doctor%s",
                 FL__REMEDY_OPTIONS(survey));
    return is_unknown ? FL__EXIT_UNKNOWN : FL__EXIT_REFUSED;
}

static bool reports_drain(const struct fl__view *view)
{
    return view != NULL && view->answers && view->drained;
}

/* What the drain still waits for; NULL: it is complete. */
static const char *find_obstacle(const struct fl__survey *survey, const struct fl__view *view)
{
    if (!reports_drain(view))
        return "it has not reported the drain yet";
    if (fl__survey_leader_seen(survey) == view)
        return "it still leads: no other node has taken over";
    if (view->clients_left > 0)
        return "clients are still connected to it";
    return fl__survey_leader_seen(survey) == NULL ? "no leader is known" : NULL;
}

static int drain(struct fl__survey *survey, const struct fl__asker *asker,
                 const struct fl__command_line *call)
{
    char name[FL_NAME_MAX], options[FL__REMEDY_SIZE];
    const bool ends = fl__settings_flag(&call->settings, "undo");
    const unsigned node = fl__survey_find(survey, call->arguments[0]);
    if (node == survey->count)
        return FL__EXIT_USAGE;
    const struct fl__view *view = &survey->views[node];
    memcpy(name, view->name, sizeof name);
    const bool is_witness = view->is_witness; /* A witness takes no clients, drained or not. */
    const int code = view->answers ? request_drain(survey, asker, view, ends) : say_unreachable(survey, view);
    if (code == FL__EXIT_OK && ends)
        printf("%s %s\n", name, is_witness ? "is no longer drained" : FL__WORDING(survey, UNDRAINED));
    if (code != FL__EXIT_OK || ends)
        return code;
    const char *obstacle;
    while ((obstacle = find_obstacle(survey, fl__member_find(survey, name))) != NULL &&
           (fl__survey_next(survey, asker) || fl__now() < asker->deadline))
        continue;
    fl__remedy_options(survey, options);
    if (obstacle == NULL) {
        printf("%s is drained, and %s; %s leads\n", name,
               is_witness ? "still votes as a witness" : FL__WORDING(survey, DRAIN_DONE),
               fl__survey_leader_seen(survey)->name);
        printf("  to undo that, restart the node, or use %s drain %s --undo%s\n", call->program, name,
               options);
        return FL__EXIT_OK;
    }
    const bool is_unknown = !reports_drain(fl__member_find(survey, name));
    fl__say_error(is_unknown ? FL__CODE_UNKNOWN : FL__CODE_NODE_REFUSED, "%s accepts no new clients, but %s",
                  name, is_unknown ? "it is not known whether it is drained" : "is not drained yet");
    fl__say_fact("now", "%s", obstacle);
    fl__say_fact("do", "wait for it again: %s drain %s%s", call->program, name, options);
    return is_unknown ? FL__EXIT_UNKNOWN : FL__EXIT_REFUSED;
}

static int run_drain(const struct fl__command_line *call)
{
    return fl__survey_act(call, FL__SURVEY_IN_TIME, drain);
}

static const struct fl__option drain_options[] = {
    {.name = "undo", .kind = FL__FLAG, .help = "accept clients again"},
    ROWS_CLUSTER("10s"),
    ROWS_LAST,
};

const struct fl__verb fl__verb_drain = {
    .name = "drain",
    .arguments = "NAME",
    .summary = "move a node's clients to the other nodes, before maintenance",
    .options = drain_options,
    .run = run_drain,
    .notes =
        "The node NAME transfers its leadership, if it leads, and accepts no new clients. Connected clients "
        "get their pending replies, and are then disconnected within a few seconds. They find another node "
        "as they do after a crash. The node stays a member of the cluster, and keeps replicating the log.\n\n"
        "An embedded node only gives up the leadership: its program sees the drain in fl_node_status(), and decides about its clients.\n\n"
        "To end the drain, use --undo, or restart the node. A server without a quorum refuses both the drain and "
        "--undo: stop or restart it instead.\n\n"
        "Exit: 0 done, 1 refused or timed out, 4 the node does not answer, 6 the outcome is unknown.",
};
