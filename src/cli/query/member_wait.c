/* member_wait.c - waits until a new member votes, and shows how it catches up.
 *
 * How long that takes depends on how much data there is, so nothing limits it but a standstill. Whoever stops
 * waiting stops nothing: the change is in the log, and goes on whoever leads. */
#include "cli/query/member_wait.h"

#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/local/cluster.h"
#include "cli/local/process.h"
#include "cli/query/progress.h"
#include "cli/query/survey.h"
#include "client/client.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LOOK_US 100000u
#define STANDSTILL_US 60000000u
#define LINE_EVERY_US 10000000u
#define NOTHING_PART 20 /* Of what is written meanwhile. */

/* What is seen of it, and when that last changed. */
struct waiting {
    const char *name;
    struct fl__lag lag;            /* When that was shown last. */
    uint64_t done;                 /* Bytes of a snapshot that it got. */
    fl_time_us moved_at, shown_at; /* moved_at: of the newest progress. */
    bool is_open;                  /* A line stands there that is to be written over. */
};

const struct fl__view *fl__member_find(const struct fl__survey *survey, const char *name)
{
    for (unsigned i = 0; i < survey->count; i++)
        if (strcmp(survey->views[i].name, name) == 0)
            return &survey->views[i];
    return NULL;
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
    char number[32], rate[32], other[32], left[32];
    uint64_t gain = before->commit > 0 && before->behind > now->behind ? before->behind - now->behind : 0;
    uint64_t gains = per_second(gain, passed);
    int used = snprintf(out, size, "%s behind", fl__grouped(now->behind, number));
    if (used < 0 || (size_t)used >= size)
        return;
    if (gains > 0) {
        fl__value_time_text((uint64_t)((double)now->behind * 1e6 / (double)gains), left, sizeof left);
        snprintf(out + used, size - (size_t)used, ", gains %s/s, %s left", fl__grouped(gains, rate), left);
    } else if (passed > 0 && fl__member_falls_behind(before, now)) {
        uint64_t written = now->commit - before->commit, more = now->behind - before->behind;
        uint64_t got = written > more ? written - more : 0;
        snprintf(out + used, size - (size_t)used, ", falls behind: writes %s/s, link %s/s",
                 fl__grouped(per_second(written, passed), rate), fl__grouped(per_second(got, passed), other));
    }
}

bool fl__member_is_settled(const struct fl__view *view)
{
    bool has_its_part = view->kind[0] == '\0' || strcmp(view->kind, "voter") == 0 ||
                        (strcmp(view->kind, "learner") == 0 && !view->wants_vote);
    return view->named_in > 0 && has_its_part && view->answers && view->ready &&
           view->successor.id[0] == '\0';
}

bool fl__member_is_empty(const struct fl__survey *survey, const struct fl__view *view)
{
    const bool is_new = strcmp(view->kind, "learner") == 0 && view->wants_vote; /* It had no data to lose. */
    return survey->leader < survey->count && !fl__survey_is_gone(survey, view) && view->answers &&
           !view->connected && view->last == 0 && !is_new;
}

bool fl__member_has_quorum(const struct fl__survey *survey, const struct fl__asker *asker)
{
    unsigned voters = 0, answering = 0;
    struct fl__survey *fresh = malloc(sizeof *fresh);
    if (fresh == NULL)
        return true;
    *fresh = *survey;
    bool is_known = fl__survey_again(fresh, asker);
    for (unsigned i = 0; is_known && i < fresh->count; i++) {
        voters += fresh->views[i].voter;
        answering += fresh->views[i].voter && fresh->views[i].answers;
    }
    free(fresh);
    return voters == 0 || answering > voters / 2;
}

/* The snapshot that it gets, and then loads. */
static const struct fl__job *find_job(const struct fl__view *view)
{
    for (unsigned k = 0; k < view->job_count; k++)
        if (strcmp(view->jobs[k].kind, "get") == 0 || strcmp(view->jobs[k].kind, "load") == 0)
            return &view->jobs[k];
    return NULL;
}

/* On a terminal one line that changes, elsewhere one every ten seconds. */
static void show(struct waiting *waiting, const struct fl__view *view, const struct fl__lag *lag,
                 fl_time_us now)
{
    char text[FL__PROBLEM_SIZE + FL__JOB_LINE_SIZE], before[FL_NAME_MAX + 2];
    bool is_terminal = isatty(STDERR_FILENO) == 1;
    fl_time_us passed = now - waiting->shown_at;
    const struct fl__job *job = find_job(view);
    if (passed < (is_terminal ? 1000000u : LINE_EVERY_US))
        return;
    if (view->successor.id[0] != '\0')
        snprintf(text, sizeof text, "the new node %s",
                 view->successor.connected ? "is catching up" : "does not answer");
    else if (job != NULL)
        fl__job_line(job, text, sizeof text);
    else if (!view->answers)
        snprintf(text, sizeof text, "does not answer: %s", view->problem.text);
    else if (lag->behind == 0)
        snprintf(text, sizeof text, "has the log, and is applying it");
    else
        fl__member_progress(&waiting->lag, lag, passed, text, sizeof text);
    snprintf(before, sizeof before, "%s: ", waiting->name);
    if (is_terminal)
        fl__print_over(stderr, before, text, fl__terminal_width());
    else
        fprintf(stderr, "%s%s\n", before, text);
    waiting->is_open = is_terminal;
    waiting->shown_at = now;
    waiting->lag = *lag;
}

bool fl__member_wait(struct fl__survey *survey, const struct fl__asker *asker, const char *name,
                     const struct fl__cluster *cluster)
{
    fl_time_us now = fl__now();
    struct waiting waiting = {.name = name, .moved_at = now, .shown_at = now};
    uint64_t least = UINT64_MAX;
    bool is_there = false;
    struct fl__asker patient = *asker;
    patient.deadline = 0;
    while (now - waiting.moved_at < STANDSTILL_US) {
        const struct fl__view *view = fl__member_find(survey, name);
        is_there = view != NULL && fl__member_is_settled(view);
        if (is_there || (cluster != NULL && !fl__process_runs(cluster, cluster->count - 1)))
            break;
        if (view != NULL) {
            const struct fl__lag lag = fl__member_lag(survey, view);
            const struct fl__job *job = find_job(view);
            if (view->successor.connected || lag.behind < least || (job != NULL && job->done != waiting.done))
                waiting.moved_at = now;
            least = lag.behind < least ? lag.behind : least;
            waiting.done = job != NULL ? job->done : 0;
            show(&waiting, view, &lag, now);
        }
        fl__pause(LOOK_US);
        (void)fl__survey_again(survey, &patient);
        now = fl__now();
    }
    if (waiting.is_open)
        fprintf(stderr, "\r\033[K");
    return is_there;
}
