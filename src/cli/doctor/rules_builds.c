/* rules_builds.c - the rules of `doctor` about the builds of a replica's program. */
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/query/build_state.h"

#include <string.h>

static bool serves(const struct fl__survey *survey, const struct fl__view *view)
{
    return fl__build_status_of(survey, view).state == FL__BUILD_STATE_SERVES;
}

static bool does_any_serve(const struct fl__survey *survey)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (serves(survey, view))
            return true;
    return false;
}

/* ------------------------------------------------------------------------------ members that do not serve */

/* A member's start is also a lag, so this finding has that code, and takes the place of the general one. */
void fl__rules_builds_starting(const struct fl__exam *exam, const struct fl__view *view,
                               struct fl__findings *out)
{
    const struct fl__build_status status = fl__build_status_of(&exam->survey, view);
    if (status.state != FL__BUILD_STATE_STARTING)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_BEHIND, "%s is starting: %s", view->name, status.reason);
    fl__finding_say(out, "fault", "%s", fl__fault_row(FL__NODE_FAULT_ON_TRIAL)->word);
    fl__finding_say(out, "do", "%s", status.next_step);
}

/* All members report the same cut, so it gets one finding. Its next step ends with the command `skip`. */
static void add_cut(const struct fl__exam *exam, const char *next_step, struct fl__findings *out)
{
    fl__finding_add(out, FL__PROBLEM, FL__CODE_STANDS_BY,
                    "no member serves: the switch to a new release needs an operator");
    fl__finding_say(out, "do", "%s%s", next_step, exam->options);
    for (unsigned i = 0; i < exam->survey.count; i++)
        if (exam->survey.views[i].cut_at != 0)
            out->last->nodes |= (uint32_t)1 << i;
}

void fl__rules_builds_standby(const struct fl__exam *exam, const struct fl__view *view,
                              struct fl__findings *out)
{
    const struct fl__build_status status = fl__build_status_of(&exam->survey, view);
    if (status.state != FL__BUILD_STATE_STANDS_BY)
        return;
    if (view->awaits[0] == '\0')
        return; /* The member gives no advice of its own, so the general rule about faults reports it. */
    if (fl__findings_include(out, FL__CODE_STANDS_BY, out->subject))
        return; /* The finding about a cut covers this member. */
    if (view->cut_at != 0) {
        add_cut(exam, status.next_step, out);
        return;
    }

    /* In each rollout of changed code, the first members stand by while the others serve. */
    const enum fl__gravity gravity = does_any_serve(&exam->survey) ? FL__WARNING : FL__PROBLEM;
    fl__finding_add(out, gravity, FL__CODE_STANDS_BY, "%s stands by: %s", view->name, status.reason);
    fl__finding_say(out, "do", "%s", status.next_step);
}

/* ------------------------------------------------------------------------------------- members that serve */

static void add_changed_build(const struct fl__view *view, struct fl__findings *out)
{
    fl__finding_add(out, FL__WARNING, FL__CODE_VERDICT,
                    "%s runs a changed build, because its trial only reports", view->name);
    fl__finding_say(out, "now", "%s", view->verdict_detail);
    fl__finding_say(out, "do", "check the data: the build has run acknowledged writes again");
    fl__finding_say(out, "",
                    "to make a changed build stand by, remove the option `trial_only_reports` in C, "
                    "or `stops_if_results_differ=False` in Python");
}

static void add_unproven_build(const struct fl__view *view, struct fl__findings *out)
{
    fl__finding_add(out, FL__WARNING, FL__CODE_VERDICT, "%s serves with a build that no trial has confirmed",
                    view->name);
    fl__finding_say(out, "now", "%s", view->verdict_detail);
    fl__finding_say(
        out, "do", "if its writes have changed, check the data: the build has run acknowledged writes again");
}

static void add_nondeterminism(const struct fl__view *view, struct fl__findings *out)
{
    fl__finding_add(out, FL__WARNING, FL__CODE_VERDICT,
                    "%s has replayed its log to another state, with the same build", view->name);
    fl__finding_say(out, "now", "%s", view->verdict_detail);
    fl__finding_say(out, "cause", "a write is not deterministic");
    fl__finding_say(out, "do",
                    "let no write depend on the order of a set, a clock, the environment or a file. "
                    "Give the fix a new release name");
}

void fl__rules_builds_replay(const struct fl__exam *exam, const struct fl__view *view,
                             struct fl__findings *out)
{
    if (!serves(&exam->survey, view))
        return;
    if (view->verdict_detail[0] == '\0')
        return; /* A member without a history has the verdict "none" too, but had nothing to confirm. */
    if (strcmp(view->verdict, "changed") == 0)
        add_changed_build(view, out);
    else if (strcmp(view->verdict, "none") == 0)
        add_unproven_build(view, out);
    else if (strcmp(view->verdict, "differs") == 0)
        add_nondeterminism(view, out);
}

/* A switch needs a majority of the voters with one build. If each machine gives the same program a build of
 * its own, the cluster serves today, but its next release finds no such majority. */
void fl__rules_builds_differ(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    const struct fl__view *first = NULL;
    char builds[FL_MEMBERS_MAX * (FL_NAME_MAX + sizeof first->build + 8)] = "";
    bool do_differ = false;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (!serves(survey, view))
            continue;
        if (first == NULL)
            first = view;
        else if (strcmp(view->build, first->build) != 0)
            do_differ = true;
        fl__text_append(builds, sizeof builds, ", ", "%s has %s", view->name, view->build);
    }
    if (!do_differ)
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_BUILDS_DIFFER, "the members serve with different builds");
    fl__finding_say(out, "now", "%s", builds);
    fl__finding_say(out, "", "the next release can take over only if a majority of the voters has one build");
    fl__finding_say(out, "do", "if a rollout is under way, finish it");
    fl__finding_say(
        out, "or",
        "give all machines the same code, and in Python the same versions of Python and of each "
        "package. Read each machine's own settings from the environment, and not from an imported "
        "module such as settings.py");
    fl__finding_say(out, "",
                    "or set the option `build` to the same text on all members, such as a commit id");
}
