/* rules_successor.c - the rules of `doctor` about an old cluster that exists beside its recovered successor.
 * Only the operator knows which of the two is to continue, so each finding has both ways. */
#include "cli/common/advice.h"
#include "cli/common/cli.h"
#include "cli/doctor/doctor.h"
#include "cli/query/embedded.h"
#include "cli/query/remedy.h"
#include "cli/query/succession.h"
#include "cli/query/survey.h"
#include "cli/query/wording.h"

/* The Redis address of the recovered node, as far as this cluster knows it. */
static const char *find_contact(const struct fl__survey *survey, const struct fl__view *witness)
{
    if (witness->succession == FL_SUCCESSION_PREDECESSOR_RUNS)
        return witness->address;
    const struct fl__view *view = fl__member_find(survey, witness->other_member);
    return view != NULL && view->address[0] != '\0' ? view->address : "HOST:PORT";
}

static void say_joining(struct fl__findings *out, const struct fl__exam *exam, const char *contact)
{
    char advertise[FL__REMEDY_SIZE];
    if (fl__embedded_find(&exam->survey) != NULL) {
        fl__finding_say(
            out, "do",
            "to continue the new cluster: stop each old node, keep a copy of its data, and start it %s",
            FL__WORDING(&exam->survey, EMPTY_DIRECTORY));
        fl__finding_say(out, "", "unless they join by themselves, add them there: %s help member",
                        exam->program);
        return;
    }
    fl__finding_say(
        out, "do",
        "to continue the new cluster: stop the old nodes, move their directories away, and start them with empty ones");
    fl__finding_say(
        out, "",
        "with --members they need nothing else. Otherwise leave out --bootstrap and --cluster-id, and add the Redis address of the recovered node:");
    fl__finding_say(out, "", "--join %s", FL__SHELL_WORD(contact));
    fl__finding_say(out, "", "%s", fl__remedy_advertise("", advertise));
}

static void say_continuing(struct fl__findings *out, const struct fl__survey *survey,
                           const char *successor_id)
{
    fl__finding_say(
        out, "or",
        "to continue the old cluster: stop all nodes of the new one, and restart each old node that has stopped serving with:");
    fl__finding_say(out, "", "%s %s", FL__WORDING(survey, IGNORE_SUCCESSOR), successor_id);
    fl__finding_say(out, "", "then replace the recovered member: %s", FL__WORDING(survey, REPLACE_RECOVERED));
    fl__finding_say(out, "lost",
                    "writes that only the other cluster has. Keep its directories, or a backup of it");
}

bool fl__rules_successor(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    const struct fl__view *view = fl__succession_find(survey);
    char text[FL__SUCCESSION_TEXT_SIZE];
    if (view == NULL)
        return false;
    const bool is_old = view->succession != FL_SUCCESSION_PREDECESSOR_RUNS;
    if (fl__succession_both_serve(survey, view))
        fl__finding_add(out, FL__PROBLEM, FL__CODE_TWO_CLUSTERS,
                        "two clusters serve, and their data diverges");
    else
        fl__finding_add(out, FL__PROBLEM, FL__CODE_SUCCESSOR, "this cluster has a successor");
    fl__finding_say(out, "now", "%s", fl__succession_text(view, text));
    for (unsigned i = 0; i < survey->count; i++)
        if (survey->views[i].answers && survey->views[i].succession == FL_SUCCESSION_STOPPED)
            fl__finding_say(out, "", "%s neither votes nor serves, and keeps its data",
                            survey->views[i].name);
    say_joining(out, exam, find_contact(survey, view));
    say_continuing(out, survey, is_old ? view->other_cluster_id : survey->cluster_id);
    if (!fl__succession_both_serve(survey, view))
        fl__finding_say(
            out, "",
            "to back up the old cluster, recover a copy of a directory: `backup save` here prints the steps");
    return is_old;
}
