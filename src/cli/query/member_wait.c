/* member_wait.c - waits until a new member votes, and shows how it catches up.
 *
 * How long that takes depends on how much data there is, so nothing limits it but a standstill. Whoever stops
 * waiting stops nothing: the change is in the log, and goes on whoever leads. */
#include "cli/query/member_wait.h"

#include "cli/common/value.h"
#include "cli/local/cluster.h"
#include "cli/local/process.h"
#include "cli/query/progress.h"
#include "cli/query/survey.h"
#include "client/client.h"

#include <stdlib.h>
#include <string.h>

#define LOOK_US 100000u
#define NOTHING_PART 20 /* Of what is written meanwhile. */

const struct fl__view *fl__member_current(const struct fl__survey *survey, const char *name)
{
    const struct fl__view *view = fl__member_find(survey, name);
    return view != NULL && !fl__survey_is_gone(survey, view) ? view : NULL;
}

struct fl__lag fl__member_lag(const struct fl__survey *survey, const struct fl__view *view)
{
    bool is_led = survey->leader < survey->count;
    return (struct fl__lag){is_led ? survey->views[survey->leader].commit : 0,
                            fl__survey_behind(survey, view)};
}

bool fl__member_falls_behind(const struct fl__lag *before, const struct fl__lag *now)
{
    if (before->commit == 0 || now->commit <= before->commit || now->behind <= before->behind)
        return false;
    /* Some entries are always on their way: a few more or less of them say nothing. */
    return now->behind - before->behind > (now->commit - before->commit) / NOTHING_PART;
}

static uint64_t per_second(uint64_t count, fl_time_us passed)
{
    return passed > 0 ? (uint64_t)((double)count * 1e6 / (double)passed) : 0;
}

void fl__member_progress(const struct fl__lag *before, const struct fl__lag *now, fl_time_us passed,
                         char *out, size_t size)
{
    uint64_t gain = before->commit > 0 && before->behind > now->behind ? before->behind - now->behind : 0;
    uint64_t gains = per_second(gain, passed);
    snprintf(out, size, "%s behind", FL__COUNT_TEXT(now->behind));
    if (gains > 0) {
        fl__text_append(out, size, ", ", "gains %s/s, %s left", FL__COUNT_TEXT(gains),
                        FL__TIME_TEXT((uint64_t)((double)now->behind * 1e6 / (double)gains)));
    } else if (passed > 0 && fl__member_falls_behind(before, now)) {
        uint64_t written = now->commit - before->commit, more = now->behind - before->behind;
        uint64_t got = written > more ? written - more : 0;
        fl__text_append(out, size, ", ", "falls behind: writes %s/s, link %s/s",
                        FL__COUNT_TEXT(per_second(written, passed)), FL__COUNT_TEXT(per_second(got, passed)));
    }
}

bool fl__member_is_settled(const struct fl__survey *survey, const struct fl__view *view)
{
    bool has_its_part = view->kind[0] == '\0' || strcmp(view->kind, "voter") == 0 ||
                        (strcmp(view->kind, "learner") == 0 && !view->wants_vote);
    /* Of a member that this command does not reach, the leader's word has to do. */
    const bool is_ready =
        view->answers ? view->ready
                      : view->is_up && view->match > 0 && fl__survey_behind(survey, view) < FL__FAR_BEHIND;
    return view->named_in > 0 && has_its_part && is_ready && !view->is_replacing &&
           view->successor.id[0] == '\0';
}

bool fl__member_is_empty(const struct fl__survey *survey, const struct fl__view *view)
{
    const bool is_new = strcmp(view->kind, "learner") == 0 && view->wants_vote; /* It had no data to lose. */
    return survey->leader < survey->count && !fl__survey_is_gone(survey, view) &&
           fl__view_has_position(view) && !view->connected && view->last == 0 && !is_new;
}

bool fl__member_has_quorum(const struct fl__survey *survey)
{
    unsigned voters = 0, answering = 0;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        const bool votes = view->is_listed && view->voter && !fl__survey_is_gone(survey, view);
        voters += votes;
        answering += votes && view->answers;
    }
    return voters == 0 || answering > voters / 2;
}

/* `shown` is the lag at the time of the last line. */
static void show(struct fl__progress *progress, const struct fl__view *view, const struct fl__job *job,
                 const struct fl__lag *shown, const struct fl__lag *lag)
{
    char text[FL__PROBLEM_SIZE + FL__JOB_LINE_SIZE];
    if (view->successor.id[0] != '\0')
        snprintf(text, sizeof text, "the new node %s",
                 view->successor.connected ? "is catching up" : "does not answer");
    else if (job != NULL)
        fl__job_line(job, text, sizeof text);
    else if (!view->answers && !view->is_up)
        snprintf(text, sizeof text, "does not answer: %s", view->problem.text);
    else if (fl__view_stands_by(view))
        snprintf(text, sizeof text, "stands by: %s", view->verdict_detail);
    else if (lag->behind == 0)
        snprintf(text, sizeof text, "has the log, and is applying it");
    else
        fl__member_progress(shown, lag, fl__now() - progress->shown_at, text, sizeof text);
    fl__progress_print(progress, view->name, text);
}

bool fl__member_wait(struct fl__survey *survey, const struct fl__asker *asker, const char *name,
                     const struct fl__cluster *cluster, fl_time_us standstill_us)
{
    struct fl__progress progress = {0};
    struct fl__lag shown = {0};
    uint64_t least = UINT64_MAX, received = 0;
    bool is_there = false;
    for (fl_time_us moved_at = fl__now(); fl__now() - moved_at < standstill_us; fl__pause(LOOK_US)) {
        const struct fl__view *view = fl__survey_again(survey, asker) ? fl__member_find(survey, name) : NULL;
        is_there = view != NULL && fl__member_is_settled(survey, view);
        if (is_there || (cluster != NULL && !fl__process_runs(cluster, cluster->count - 1)))
            break;
        if (view != NULL) {
            const struct fl__lag lag = fl__member_lag(survey, view);
            const char *from;
            const struct fl__job *job = fl__job_of_repair(survey, view, &from);
            job = job == &view->entries ? NULL : job; /* Entries count only if the lag shrinks. */
            if (view->successor.connected || lag.behind < least || (job != NULL && job->done != received))
                moved_at = fl__now();
            least = lag.behind < least ? lag.behind : least;
            received = job != NULL ? job->done : 0;
            if (fl__progress_is_due(&progress, 1000000)) {
                show(&progress, view, job, &shown, &lag);
                shown = lag;
            }
        }
    }
    fl__progress_end(&progress);
    return is_there;
}
