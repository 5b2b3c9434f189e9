/* rules_member_list.c - doctor's rules about nodes that were started with --members. */
#include "cli/common/cli.h"
#include "cli/doctor/doctor.h"
#include "cli/query/wording.h"

bool fl__rules_member_list_waits(const struct fl__view *view)
{
    return view->answers && view->waiting[0] != '\0';
}

/* The node's own sentence has the cause and the remedy. */
void fl__rules_member_list_waiting(const struct fl__exam *exam, const struct fl__view *view,
                                   struct fl__findings *out)
{
    (void)exam;
    if (!fl__rules_member_list_waits(view))
        return;
    fl__finding_add(out, FL__PROBLEM, FL__CODE_WAITING, "%s has not joined or created a cluster yet",
                    fl__view_name(view));
    fl__finding_say(out, "now", "it %s", view->waiting);
    fl__finding_say(out, "then", "it goes on by itself when that is resolved");
}

void fl__rules_member_list_unlisted(const struct fl__exam *exam, const struct fl__view *view,
                                    struct fl__findings *out)
{
    const char *list = FL__WORDING(&exam->survey, MEMBERS);
    if (!view->answers || view->unlisted[0] == '\0')
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_UNLISTED, "%s on %s lacks %s", list, fl__view_name(view),
                    view->unlisted);
    fl__finding_say(out, "then",
                    "if all listed nodes lose their data while cut off from these voters, they create a "
                    "second cluster");
    fl__finding_say(out, "do", "add these voters to %s on %s", list, fl__view_name(view));
}
