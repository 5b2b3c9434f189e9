/* drain.c - `drain NAME`: a node sends its clients to the others, so that its machine can be worked on; and
 * `drain NAME --undo`. The node itself is asked, and does it; here it is only waited for. */
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/shared_options.h"
#include "cli/common/value.h"
#include "cli/common/verb.h"
#include "cli/query/remedy.h"
#include "cli/query/status_reply.h"
#include "cli/query/survey.h"

#include <string.h>

#define LOOK_US 50000u /* From one look at the cluster to the next. */

static void say_doctor(const struct fl__survey *survey, const char *program)
{
    char options[FL__REMEDY_SIZE];
    fl__say_fact("do", "%s doctor%s", program, fl__remedy_options(survey, options));
}

/* Opens the connection of `ask`, and checks that it ends at this node: the address may be a load balancer's.
 * If it does not, ask->problem says why. */
static bool connect_to_node(const struct fl__asker *asker, const struct fl__view *node, struct fl__ask *ask)
{
    *ask = (struct fl__ask){.words = {"FAIRLEAD", "STATUS"}, .keep = true};
    snprintf(ask->address, sizeof ask->address, "%s", node->address);
    fl__ask_all(asker, ask, 1);
    if (ask->problem.cause != FL__CAUSE_NONE)
        return false;
    char name[FL_NAME_MAX];
    fl__status_reply_name(fl__ask_text(ask), name);
    if (strcmp(name, node->name) == 0)
        return true;
    fl__problem_set(&ask->problem, FL__CAUSE_OTHER_NODE,
                    "%s answers at %s now; give --node the node's own address, not a load balancer's",
                    name[0] != '\0' ? name : "another server", node->address);
    return false;
}

static bool ask_node(const struct fl__asker *asker, const struct fl__view *node, bool ends)
{
    struct fl__ask ask;
    if (connect_to_node(asker, node, &ask)) {
        ask.words[1] = "DRAIN";
        ask.words[2] = ends ? "UNDO" : NULL;
        fl__ask_all(asker, &ask, 1);
    }
    bool is_taken = ask.answered && ask.problem.cause == FL__CAUSE_NONE;
    if (!is_taken) {
        fl__say_error(FL__CODE_NODE_REFUSED, "%s %s", node->name,
                      ends ? "does not accept clients again" : "cannot be drained");
        fl__say_fact("now", "%s", ask.problem.text);
    }
    fl__ask_release(&ask, 1);
    return is_taken;
}

static bool is_done(const struct fl__survey *survey, unsigned node)
{
    const struct fl__view *view = &survey->views[node];
    return view->answers && view->drained && view->clients_left == 0 && survey->leader != node &&
           survey->leader < survey->count;
}

static unsigned place_of(const struct fl__survey *survey, const char *name)
{
    unsigned k = 0;
    while (k < survey->count && strcmp(survey->views[k].name, name) != 0)
        k++;
    return k;
}

static int await(struct fl__survey *survey, const struct fl__asker *asker, const char *name,
                 const char *program)
{
    char options[FL__REMEDY_SIZE];
    fl__remedy_options(survey, options);
    fl_time_us until = fl__now() + asker->timeout;
    unsigned node = place_of(survey, name);
    while (!(node < survey->count && is_done(survey, node)) && fl__now() < until) {
        fl__pause(LOOK_US);
        (void)fl__survey_again(survey, asker);
        node = place_of(survey, name);
    }
    if (node < survey->count && is_done(survey, node)) {
        printf("%s is drained, and has no clients; %s leads\n", name, survey->views[survey->leader].name);
        printf("  to undo that, restart the node, or use %s drain %s --undo%s\n", program, name, options);
        return FL__EXIT_OK;
    }
    fl__say_error(FL__CODE_NODE_REFUSED, "%s accepts no new clients, but is not drained yet", name);
    if (node < survey->count && survey->leader == node)
        fl__say_fact("now", "it still leads: no other node has taken over");
    else if (node < survey->count)
        fl__say_fact("now", "%llu clients are still connected to it",
                     (unsigned long long)survey->views[node].clients_left);
    fl__say_fact("do", "wait for it again: %s drain %s%s", program, name, options);
    return FL__EXIT_REFUSED;
}

static int drain(struct fl__survey *survey, const struct fl__asker *asker,
                 const struct fl__command_line *call)
{
    char name[FL_NAME_MAX];
    bool ends = fl__settings_flag(&call->settings, "undo");
    unsigned node = fl__survey_find(survey, call->arguments[0]);
    if (node == survey->count)
        return FL__EXIT_USAGE;
    const struct fl__view *view = &survey->views[node];
    memcpy(name, view->name, sizeof name);
    if (!view->answers) {
        fl__say_error(FL__CODE_UNREACHABLE, "%s does not answer", name);
        fl__say_fact("now", "%s: %s", view->address, view->problem.text);
        say_doctor(survey, call->program);
        return FL__EXIT_UNREACHABLE;
    }
    if (!ask_node(asker, view, ends)) {
        say_doctor(survey, call->program);
        return FL__EXIT_REFUSED;
    }
    if (!ends)
        return await(survey, asker, name, call->program);
    printf("%s accepts clients\n", name);
    return FL__EXIT_OK;
}

static int run_drain(const struct fl__command_line *call)
{
    return fl__survey_act_in_time(call, drain);
}

static const struct fl__option drain_options[] = {
    {.name = "undo", .kind = FL__FLAG, .local = true, .help = "accept clients again"},
    ROW_NODE,
    ROW_CLUSTER_DIR,
    ROW_TIMEOUT("10s"),
    ROW_PASSWORD,
    ROW_HELP,
    OPTIONS_END,
};

const struct fl__verb fl__verb_drain = {
    .name = "drain",
    .arguments = "NAME",
    .arguments_min = 1,
    .arguments_max = 1,
    .summary = "move a node's clients to the other nodes, before maintenance",
    .options = drain_options,
    .run = run_drain,
    .notes =
        "The node NAME transfers its leadership, if it leads, and accepts no new clients. Connected clients "
        "get their pending replies, and are then disconnected within a few seconds. They find another node "
        "as they do after a crash. The node stays a member of the cluster, and keeps replicating the log.\n\n"
        "To end the drain, use --undo, or restart the node.\n\n"
        "Exit: 0 done, 1 no other node accepts clients, or the drain timed out, 4 the node does not "
        "answer.",
};
