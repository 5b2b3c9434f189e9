/* build_state.c - derives the state of a replica's build from the member's status: see build_state.h. */
#include "cli/query/build_state.h"

#include "cli/query/survey.h"

/* Until the member has a verdict to explain, the table of faults supplies the texts. */
static struct fl__build_status explain_wait(const struct fl__view *view, enum fl__build_state state,
                                            enum fl__fault_id fault)
{
    const struct fl__fault_row *row = fl__fault_row(fault);
    const char *reason = view->verdict_detail[0] != '\0' ? view->verdict_detail : row->cause;
    const char *next_step = view->awaits[0] != '\0' ? view->awaits : row->remedy;
    return (struct fl__build_status){state, reason, next_step};
}

struct fl__build_status fl__build_status_of(const struct fl__survey *survey, const struct fl__view *view)
{
    const struct fl__build_status none = {FL__BUILD_STATE_NONE, "", ""};
    if (!view->answers || fl__survey_is_gone(survey, view))
        return none;
    if (fl__view_stands_by(view))
        return explain_wait(view, FL__BUILD_STATE_STANDS_BY, FL__NODE_FAULT_STANDING_BY);
    if (fl__view_is_starting(view))
        return explain_wait(view, FL__BUILD_STATE_STARTING, FL__NODE_FAULT_ON_TRIAL);
    if (view->build[0] == '\0')
        return none; /* A server, or a program that sets neither `release` nor `build`. */

    /* A member that the leader does not hear may believe for a moment that it is still ready. */
    const bool serves = view->ready && view->is_up;
    return serves ? (struct fl__build_status){FL__BUILD_STATE_SERVES, "", ""} : none;
}

const char *fl__build_state_word(enum fl__build_state state)
{
    static const char *const words[] = {[FL__BUILD_STATE_NONE] = "",
                                        [FL__BUILD_STATE_SERVES] = "serves",
                                        [FL__BUILD_STATE_STARTING] = "starting",
                                        [FL__BUILD_STATE_STANDS_BY] = "stands_by"};
    return words[state];
}
