/* client_port.c - judges a command's failed attempts at Redis ports: see client_port.h. */
#include "cli/query/client_port.h"

#include "cli/query/survey.h"

#include <string.h>

bool fl__view_is_out_of_reach(const struct fl__view *view)
{
    const bool was_tried = view->address[0] != '\0' && view->problem.cause != FL__CAUSE_NONE;
    const bool has_reacted = fl__problem_is_reply(&view->problem) || view->problem.cause == FL__CAUSE_TLS ||
                             view->problem.cause == FL__CAUSE_TOO_OLD;
    const bool answers_directly = view->answers && !fl__view_is_relayed(view);
    return view->is_up && was_tried && !has_reacted && !answers_directly;
}

bool fl__survey_is_port_blocked(const struct fl__survey *survey, const struct fl__view *view)
{
    unsigned reached = 0, unreached = 0;
    for (const struct fl__view *other = survey->views; other < survey->views + survey->count; other++) {
        if (other == view)
            continue;
        const bool answers_directly = other->answers && !fl__view_is_relayed(other);
        reached += answers_directly && strcmp(other->address, other->announced) == 0;
        unreached += fl__view_is_out_of_reach(other);
    }
    return fl__view_is_out_of_reach(view) && reached > unreached;
}
