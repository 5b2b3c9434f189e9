/* keep_state.c - passes an operator's choice of a state to its node: see host/integrity/dispute.h. */
#include "cli/admin/keep_state.h"

#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/verb.h"
#include "cli/query/request.h"
#include "cli/query/survey.h"

#include <inttypes.h>
#include <string.h>

#define LOOK_US 50000u /* From one look at the cluster to the next. */

/* NULL: no node of that name answers. */
static const struct fl__view *find_node(const struct fl__survey *survey, const char *name)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (view->answers && strcmp(view->name, name) == 0 && !fl__survey_is_gone(survey, view))
            return view;
    return NULL;
}

static int refuse(const struct fl__command_line *call, const char *name, const struct fl__view *view,
                  fl_index entry)
{
    if (view == NULL)
        fl__say_error(FL__CODE_NOT_SKIPPED, "nothing was changed: no node named %s answers", name);
    else
        fl__say_error(FL__CODE_NOT_SKIPPED,
                      "nothing was changed: %s has not set its data aside at entry %" PRIu64, name, entry);
    fl__say_fact("do", "%s doctor%s", call->program, FL__CLUSTER_OPTIONS(&call->settings));
    return FL__EXIT_REFUSED;
}

static int ask_node(const struct fl__asker *asker, const struct fl__command_line *call,
                    const struct fl__view *view)
{
    struct fl__ask ask = {.words = {"FAIRLEAD", "SKIP", call->arguments[0], "ACCEPT"}};
    int code = FL__EXIT_OK;
    if (!fl__request(asker, view, &ask)) {
        const bool is_unknown = fl__request_is_unknown(&ask);
        code = is_unknown ? FL__EXIT_UNKNOWN : FL__EXIT_REFUSED;
        if (is_unknown)
            fl__say_error(FL__CODE_UNKNOWN, "it is not known whether %s keeps its data", view->name);
        else
            fl__say_error(FL__CODE_NODE_REFUSED, "%s does not take the choice", view->name);
        fl__say_fact("now", "%s", ask.problem.text);
        if (fl__problem_is_denial(&ask.problem))
            fl__say_fact("do", "give --user and --password-file of a user who may run FAIRLEAD SKIP");
        else
            fl__say_fact("do", "%s doctor%s", call->program, FL__CLUSTER_OPTIONS(&call->settings));
    }
    fl__ask_release(&ask, 1);
    return code;
}

/* The node first needs a snapshot of its state, and so a leader. */
static int await_node(struct fl__survey *survey, const struct fl__asker *asker,
                      const struct fl__command_line *call, const char *name)
{
    const fl_time_us until = fl__now() + asker->timeout;
    do {
        fl__pause(LOOK_US);
        const struct fl__view *view = fl__survey_again(survey, asker) ? find_node(survey, name) : NULL;
        if (view != NULL && fl__view_set_aside_at(view) == 0) {
            printf("done: %s keeps its data, and the nodes that have set theirs aside copy it\n", name);
            return FL__EXIT_OK;
        }
    } while (fl__now() < until);
    fl__say_error(FL__CODE_NOT_SKIPPED, "%s does not serve yet: it needs a leader, and a new snapshot", name);
    fl__say_fact("do", "%s doctor%s", call->program, FL__CLUSTER_OPTIONS(&call->settings));
    return FL__EXIT_UNKNOWN;
}

int fl__keep_state(struct fl__survey *survey, const struct fl__asker *asker,
                   const struct fl__command_line *call, fl_index entry,
                   bool (*is_confirmed)(const struct fl__command_line *call))
{
    const char *name = fl__settings_text(&call->settings, "keep");
    const struct fl__view *view = find_node(survey, name);
    if (view == NULL || fl__view_set_aside_at(view) != entry)
        return refuse(call, name, view, entry);
    printf("The data of %s counts as right from now on.\n", name);
    printf(
        "  then   it replaces the data of each node that has set its own aside, also of one that is down\n");
    printf("  risk   if it is wrong, it stays wrong, and may contradict what clients were told\n");
    if (!is_confirmed(call))
        return FL__EXIT_REFUSED;
    const int code = ask_node(asker, call, view);
    return code == FL__EXIT_OK ? await_node(survey, asker, call, name) : code;
}
