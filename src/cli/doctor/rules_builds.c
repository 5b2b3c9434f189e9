/* rules_builds.c - the rules of `doctor` about the builds of a replica's program. */
#include "cli/common/cli.h"
#include "cli/common/value.h"
#include "cli/doctor/doctor.h"
#include "cli/query/build_state.h"

#include <inttypes.h>
#include <string.h>

#define FIXED_BUILD "set the option `build` to the same text on all members, such as the commit's id"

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

static bool does_other_build_serve(const struct fl__survey *survey, const struct fl__view *standby)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (serves(survey, view) && strcmp(view->build, standby->build) != 0)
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
    if (fl__findings_include(out, FL__CODE_BUILDS_DIFFER, out->subject))
        return; /* That finding has the cause for all members. */
    fl__finding_add(out, FL__WARNING, FL__CODE_BEHIND, "%s is starting: %s", view->name, status.reason);
    fl__finding_say(out, "fault", "%s", fl__fault_row(FL__NODE_FAULT_BUILD_UNDECIDED)->word);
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
    /* A member that always stands by looks like the first one of a rollout. */
    if (does_other_build_serve(&exam->survey, view))
        fl__finding_say(out, "or",
                        "if its code is the same, and only its compiler, packages or imported "
                        "settings differ, " FIXED_BUILD);
}

/* ------------------------------------------------------------------------------------- members that serve */

/* Only a member of 0.11.0 serves although it has a cause against that. */
void fl__rules_builds_doubt(const struct fl__exam *exam, const struct fl__view *view,
                            struct fl__findings *out)
{
    if (!serves(&exam->survey, view) || view->standby_cause[0] == '\0')
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_DIFFERENT,
                    "%s serves a state that its replay of the log has not confirmed", view->name);
    fl__finding_say(out, "now", "%s", view->standby_cause);
    fl__finding_say(out, "do", "check its data: it has run acknowledged writes again");
}

/* --------------------------------------------------------------------------------------- different builds */

static uint64_t find_newest_level(const struct fl__survey *survey)
{
    uint64_t level = 0;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (!fl__survey_is_gone(survey, view) && view->level_known > level)
            level = view->level_known;
    return level;
}

/* A member that is not upgraded yet is not compared, because its upgrade may give it another build. */
static bool has_known_build(const struct fl__survey *survey, const struct fl__view *view)
{
    return view->answers && !fl__survey_is_gone(survey, view) && view->build[0] != '\0' &&
           view->level_known == find_newest_level(survey);
}

static bool waits(const struct fl__survey *survey, const struct fl__view *view)
{
    const enum fl__build_state state = fl__build_status_of(survey, view).state;
    return state == FL__BUILD_STATE_STARTING || state == FL__BUILD_STATE_STANDS_BY;
}

/* Whether two of the members that `is_compared` accepts have different builds. */
static bool do_builds_differ(const struct fl__survey *survey,
                             bool (*is_compared)(const struct fl__survey *, const struct fl__view *))
{
    const char *first = NULL;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (!has_known_build(survey, view) || !is_compared(survey, view))
            continue;
        if (first != NULL && strcmp(view->build, first) != 0)
            return true;
        first = view->build;
    }
    return false;
}

/* Whether a majority of the data voters may have this build. A member whose build is unknown may. */
static bool may_have_majority(const struct fl__survey *survey, const char *build)
{
    unsigned voters = 0, agreeing = 0;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        if (!fl__survey_counts_as_voter(survey, view) || view->is_witness)
            continue;
        voters++;
        agreeing += !has_known_build(survey, view) || strcmp(view->build, build) == 0;
    }
    return agreeing > voters / 2;
}

/* A rollout brings one new build. With two, and no majority for either, the members may wait for good. */
static bool do_members_wait_in_vain(const struct fl__survey *survey)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (has_known_build(survey, view) && may_have_majority(survey, view->build))
            return false;
    return do_builds_differ(survey, waits);
}

void fl__rules_builds_differ(const struct fl__exam *exam, struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    const struct fl__view *leader = fl__survey_leading(survey);
    const bool is_below_level = leader != NULL && leader->level < find_newest_level(survey);
    if (do_members_wait_in_vain(survey))
        fl__finding_add(out, does_any_serve(survey) ? FL__WARNING : FL__PROBLEM, FL__CODE_BUILDS_DIFFER,
                        "the members have different builds, and none has a majority of the voters");
    else if (is_below_level && do_builds_differ(survey, serves))
        fl__finding_add(out, FL__WARNING, FL__CODE_BUILDS_DIFFER,
                        "the members serve with different builds, so the upgrade to level %" PRIu64 " waits",
                        find_newest_level(survey));
    else
        return;
    char builds[FL_MEMBERS_MAX * (FL_NAME_MAX + sizeof leader->build + 8)] = "";
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        if (!has_known_build(survey, view))
            continue;
        fl__text_append(builds, sizeof builds, ", ", "%s has %s", view->name, view->build);
        out->last->nodes |= (uint32_t)1 << i;
    }
    fl__finding_say(out, "now", "%s", builds);
    fl__finding_say(out, "do",
                    "give all members the same option `release`, and the same program: in C, a copy of one "
                    "executable");
    fl__finding_say(out, "",
                    "in Python, the same code, and the same versions of Python and of each package. Do not "
                    "import a machine's own settings from a module such as settings.py");
    fl__finding_say(out, "or", "if their logic is the same, " FIXED_BUILD);
}
