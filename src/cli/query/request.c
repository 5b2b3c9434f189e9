/* request.c - sends one command to one member: see request.h. */
#include "cli/query/request.h"

#include "cli/query/survey.h"

#include <stdio.h>
#include <string.h>

void fl__request_address(struct fl__ask *ask, const struct fl__view *view)
{
    const bool is_indirect = view->answers && strcmp(view->address, view->announced) != 0;
    memcpy(ask->address, view->address, sizeof ask->address);
    snprintf(ask->node_id, sizeof ask->node_id, "%s", is_indirect ? view->id : "");
}

bool fl__request(const struct fl__asker *asker, const struct fl__view *view, struct fl__ask *ask)
{
    fl__request_address(ask, view);
    fl__ask_all(asker, ask, 1);
    return ask->answered && ask->problem.cause == FL__CAUSE_NONE;
}

bool fl__request_is_unknown(const struct fl__ask *ask)
{
    return (ask->is_sent && !ask->answered) || ask->problem.cause == FL__CAUSE_OUTCOME_UNKNOWN;
}

bool fl__request_may_pass(const struct fl__ask *ask)
{
    return fl__problem_may_pass(&ask->problem) || ask->problem.code == FL__REPLY_NOT_LEADER ||
           ask->problem.code == FL__REPLY_NOT_YET;
}
