/* long_entry.c - reports an entry or a callback that a node has been in for seconds. Such a node answers and
 * votes, but its reads and writes wait. */
#include "cli/doctor/long_entry.h"

#include "cli/common/cli.h"
#include "cli/doctor/doctor.h"
#include "cli/query/survey.h"

#include <inttypes.h>

char *fl__long_entry_text(const struct fl__view *view, char out[FL__LONG_ENTRY_TEXT_SIZE])
{
    if (view->applying == 0)
        snprintf(out, FL__LONG_ENTRY_TEXT_SIZE,
                 "%.*s has been waiting for the application's %s for %" PRIu64 " s", FL_NAME_MAX - 1,
                 fl__view_name(view), view->callback, view->callback_us / 1000000);
    else
        snprintf(out, FL__LONG_ENTRY_TEXT_SIZE, "%.*s has been applying entry %" PRIu64 " for %" PRIu64 " s",
                 FL_NAME_MAX - 1, fl__view_name(view), view->applying, view->applying_us / 1000000);
    return out;
}

void fl__long_entry_examine(const struct fl__exam *exam, struct fl__findings *out)
{
    char text[FL__LONG_ENTRY_TEXT_SIZE];
    const struct fl__survey *survey = &exam->survey;
    const struct fl__view *first = fl__survey_find_long_entry(survey);
    if (first == NULL)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_LONG_ENTRY, "%s", fl__long_entry_text(first, text));
    for (const struct fl__view *view = first; view < survey->views + survey->count; view++) {
        if (!fl__survey_has_long_entry(survey, view))
            continue;
        out->last->nodes |= 1u << (view - survey->views);
        if (view != first)
            fl__finding_say(out, "now", "%s", fl__long_entry_text(view, text));
    }
    if (first->applying == 0) {
        fl__finding_say(
            out, "do",
            "find what the callback waits for in a stack trace of the program. The node continues when it returns");
        return;
    }
    /* FAIRLEAD LOG waits for the entry, so the server writes the entry's text into its own log. */
    fl__finding_say(out, "do",
                    "to see the entry now, search the output of %s for \"still applying entry %" PRIu64 "\"",
                    first->name, first->applying);
    fl__finding_say(out, "", "to see it when it has ended: %s log --first %" PRIu64 " --last %" PRIu64 "%s",
                    exam->program, first->applying, first->applying, exam->options);
    fl__finding_say(out, "", "if it does not end: %s explain FL%d", exam->program, FL__CODE_LONG_ENTRY);
}
