/* rules_machine.c - the rules of `doctor` about a state machine that fails or differs. */
#include "cli/common/cli.h"
#include "cli/doctor/doctor.h"
#include "cli/query/wording.h"

#include <inttypes.h>

/* These failures are no faults of the node: it goes on serving. */
void fl__rules_machine_fails(const struct fl__exam *exam, const struct fl__view *view,
                             struct fl__findings *out)
{
    if (!fl__view_has_failing_machine(view) || fl__survey_is_gone(&exam->survey, view) ||
        fl__findings_include(out, FL__CODE_MACHINE_FAILS, out->subject))
        return;
    if (view->machine_problem[0] != '\0') {
        fl__finding_add(out, FL__PROBLEM, FL__CODE_MACHINE_FAILS, "the state machine of %s fails",
                        view->name);
        fl__finding_say(out, "now", "%s", view->machine_problem);
        fl__finding_say(out, "do", "keep its data directory; %s", FL__WORDING(&exam->survey, STATE_FAILS));
    } else {
        fl__finding_add(out, FL__PROBLEM, FL__CODE_MACHINE_FAILS, "the last snapshot of %s has failed",
                        view->name);
        fl__causes_say(out, exam, view);
    }
    if (view->snapshot_failed != 0)
        fl__finding_say(out, "do", "when the cause has gone, take a snapshot: %s snapshot%s", exam->program,
                        exam->options);
}

/* Members with one state have one cause, so they share a finding. */
void fl__rules_machine_timers(const struct fl__exam *exam, const struct fl__view *view,
                              struct fl__findings *out)
{
    const struct fl__survey *survey = &exam->survey;
    uint32_t nodes = 0;
    for (unsigned k = 0; k < survey->count; k++)
        if (!fl__survey_is_gone(survey, &survey->views[k]))
            nodes |= (uint32_t)(survey->views[k].is_timer_skipped || survey->views[k].is_deadline_invalid)
                     << k;
    if (nodes == 0 || view != &survey->views[__builtin_ctz(nodes)])
        return;
    fl__finding_add(out, FL__PROBLEM, FL__CODE_MACHINE_FAILS, "timers are suspended");
    out->last->nodes |= nodes;
    if (view->is_timer_skipped)
        fl__finding_say(out, "cause",
                        "a timer was skipped, and would fail again: the deadline is still the same");
    else
        fl__finding_say(out, "cause", "the deadline is invalid; the log of %s has the exception", view->name);
    fl__finding_say(out, "now", "reads and writes go on, but no timer runs");
    fl__finding_say(out, "do", "change the deadline with a write, such as one that deletes the job");
    fl__finding_say(out, "or", "start all members with a corrected build, the leader last");
    if (view->is_timer_skipped)
        fl__finding_say(out, "",
                        "if you set the option `build`, or have corrected only a shared library, "
                        "give `build` a new value");
    else
        fl__finding_say(
            out, "", "give it a new release name, so that the old and the new deadline never run together");
}

static void say_last_difference(const struct fl__view *view, struct fl__findings *out)
{
    fl__finding_say(out, "now",
                    "%" PRIu64 " entries differ, perhaps for different reasons. The last is entry %" PRIu64,
                    view->results_count, view->results_last);
}

void fl__rules_machine_results(const struct fl__exam *exam, const struct fl__view *view,
                               struct fl__findings *out)
{
    if (!fl__view_has_other_results(view) || view->outvoted != 0 || fl__survey_is_gone(&exam->survey, view))
        return;
    fl__finding_add(out, view->is_in_doubt ? FL__PROBLEM : FL__WARNING, FL__CODE_DIFFERENT,
                    "%s computes other results than callers got", fl__view_name(view));
    if (view->results_differ != 0)
        fl__finding_say(out, "now", "they differ at entry %" PRIu64 "%s%s", view->results_differ,
                        view->results_detail[0] != '\0' ? ": " : "", view->results_detail);
    if (view->results_count > 1)
        say_last_difference(view, out);
    if (view->is_in_doubt) {
        fl__rules_faults_say(out, exam, fl__fault_row(FL__NODE_FAULT_IN_DOUBT));
        fl__finding_say(out, "", "if its program has changed, start a corrected one");
        return;
    }
    fl__finding_say(out, "cause", "unknown: wrong data, or something harmless, such as a clock in a result");
    fl__finding_say(
        out, "do",
        "give the application a checksum, if it has none: then members of the same version can decide that");
    fl__finding_say(out, "", "let them compare their states: %s snapshot%s", exam->program, exam->options);
    fl__finding_say(out, "", "if the difference is harmless, a restart of %s after that ends this warning",
                    fl__view_name(view));
}

void fl__rules_machine_history(const struct fl__exam *exam, const struct fl__view *view,
                               struct fl__findings *out)
{
    if (view->answers && view->quarantines > 0 && view->outvoted == 0) {
        fl__finding_add(out, FL__HINT, FL__CODE_DIFFERENT,
                        "%s was quarantined %" PRIu64 " time%s since its start", view->name,
                        view->quarantines, view->quarantines == 1 ? "" : "s");
        fl__finding_say(out, "now", "a majority had other data, so clients may have read wrong values here");
        fl__finding_say(out, "do", "if it has the file snapshot-outvoted, move that backup of its data away");
    }
    if (view->results_count > 1 && view->results_differ == 0) {
        fl__finding_add(out, FL__HINT, FL__CODE_DIFFERENT,
                        "%s had a harmless difference of results, and others since", view->name);
        say_last_difference(view, out);
        fl__finding_say(out, "do", "let the members compare their states again: %s snapshot%s", exam->program,
                        exam->options);
        fl__finding_say(out, "", "if they agree, a restart of %s after that ends this hint", view->name);
    }
    if (!view->answers || view->overruled == 0 || fl__survey_is_gone(&exam->survey, view))
        return;
    fl__finding_add(out, FL__WARNING, FL__CODE_DIFFERENT,
                    "a caller got a result that the majority did not compute");
    fl__finding_say(out, "now", "%s reports that of entry %" PRIu64 ". The state of the majority counts",
                    fl__view_name(view), view->overruled);
    fl__finding_say(
        out, "do",
        "check what the caller did with that result, and that your program's writes have not changed, and use no clock and no random numbers");
    fl__finding_say(out, "", "a restart of %s ends this warning", fl__view_name(view));
}
