/* too_old.c - names the members whose version is too old: see too_old.h. */
#include "cli/query/too_old.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/value.h"

unsigned fl__too_old_names(const struct fl__survey *survey, char out[FL__TOO_OLD_NAMES_SIZE])
{
    unsigned count = 0;
    out[0] = '\0';
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (!fl__view_is_too_old(view) || fl__survey_is_gone(survey, view))
            continue;
        fl__text_append(out, FL__TOO_OLD_NAMES_SIZE, ", ", "%s", view->name);
        count++;
    }
    return count;
}

bool fl__too_old_say(const struct fl__survey *survey)
{
    char names[FL__TOO_OLD_NAMES_SIZE];
    const unsigned count = fl__too_old_names(survey, names);
    if (count == 0)
        return false;
    fl__say_error(FL__CODE_TOO_OLD,
                  "%s %s too old: this program needs version " FL__OLDEST_VERSION " or later", names,
                  count == 1 ? "is" : "are");
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        const char *label = view == survey->views ? "now" : "";
        if (view->answers || fl__view_is_too_old(view))
            fl__say_fact(label, "%s runs version %s", view->name, view->version);
        else
            fl__say_fact(label, "%s: %s", view->name, view->problem.text);
    }
    fl__say_fact("do", FL__UPGRADE_ROLLING);
    fl__say_fact("or", FL__UPGRADE_STOPPED);
    fl__say_fact(
        "more",
        "until then, use the `fairlead` program of the old version for this cluster, but not its advice about versions");
    return true;
}
