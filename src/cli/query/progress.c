/* progress.c - progress bars for long work, such as snapshots that nodes take, load or receive.
 *
 *     n3: snapshot ← n1  ██████▍     64 %  1.3/2.0 GiB  118 MiB/s  6 s left
 *
 * On a terminal there is one line, which changes; elsewhere one is printed every ten seconds. */
#include "cli/query/progress.h"

#include "cli/common/table.h"
#include "cli/common/value.h"
#include "cli/query/survey.h"
#include "client/client.h"

#include <string.h>
#include <unistd.h>

#define CELLS 10
#define LINE_EVERY_US 10000000u

/* So much of the bar is full: whole cells, then a part of one in eighths. */
static void draw_bar(double part, char *out, size_t size)
{
    static const char *const eighths[] = {" ", "▏", "▎", "▍", "▌", "▋", "▊", "▉", "█"};
    unsigned full = (unsigned)(part * CELLS * 8 + 0.5);
    out[0] = '\0';
    for (unsigned cell = 0; cell < CELLS; cell++, full -= full < 8 ? full : 8)
        fl__text_append(out, size, "", "%s", eighths[full < 8 ? full : 8]);
}

static void say_what(const struct fl__job *job, char *out, size_t size)
{
    if (strcmp(job->kind, "get") == 0)
        snprintf(out, size, "snapshot ← %s", job->peer);
    else if (strcmp(job->kind, "give") == 0)
        snprintf(out, size, "snapshot → %s", job->peer);
    else if (strcmp(job->kind, "load") == 0 || strcmp(job->kind, "save") == 0)
        snprintf(out, size, "%s a snapshot", strcmp(job->kind, "load") == 0 ? "loads" : "takes");
    else
        snprintf(out, size, "%s",
                 strcmp(job->kind, "value") == 0 ? job->peer : job->kind); /* This process's. */
}

/* Keys and elements are counted; all else is bytes. */
static void say_amount(const struct fl__job *job, uint64_t amount, char *out, size_t size)
{
    if (strcmp(job->kind, "import") == 0 || strcmp(job->kind, "changes") == 0 ||
        strcmp(job->kind, "value") == 0)
        snprintf(out, size, "%s", FL__COUNT_TEXT(amount));
    else
        fl__value_size_text(amount, out, size);
}

void fl__job_line(const struct fl__job *job, char *out, size_t size)
{
    char what[FL_NAME_MAX + 24], bar[CELLS * 4 + 1], done[32], all[32], rate[32];
    uint64_t per_second = job->time_us == 0 ? 0 : (uint64_t)((double)job->done * 1e6 / (double)job->time_us);
    say_what(job, what, sizeof what);
    say_amount(job, job->done, done, sizeof done);
    say_amount(job, job->size, all, sizeof all);
    say_amount(job, per_second, rate, sizeof rate);
    if (job->size == 0 || job->done > job->size) { /* Nobody knows how much it will be. */
        snprintf(out, size, "%s  %s  %s/s", what, done, rate);
        return;
    }
    double part = (double)job->done / (double)job->size;
    draw_bar(part, bar, sizeof bar);
    snprintf(out, size, "%s  %s  %3.0f %%  %s of %s", what, bar, part * 100, done, all);
    if (per_second > 0)
        fl__text_append(
            out, size, "", "  %s/s  %s left", rate,
            FL__TIME_TEXT((uint64_t)((double)(job->size - job->done) * 1e6 / (double)per_second)));
}

/* What one node gives the other one gets: told once. */
static bool is_told_by_peer(const struct fl__survey *survey, const struct fl__job *job)
{
    const struct fl__view *view = fl__member_find(survey, job->peer);
    if (strcmp(job->kind, "give") != 0 || view == NULL || !view->answers)
        return false;
    if (job->size > 0 && job->done >= job->size) /* It has all, and whoever gave it has not forgotten yet. */
        return true;
    for (unsigned k = 0; k < view->job_count; k++)
        if (strcmp(view->jobs[k].kind, "get") == 0)
            return true;
    return false;
}

void fl__jobs_print(const struct fl__survey *survey, FILE *out, const char *before, const char *behind)
{
    char line[FL__JOB_LINE_SIZE];
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        for (unsigned k = 0; view->answers && k < view->job_count; k++) {
            if (is_told_by_peer(survey, &view->jobs[k]))
                continue;
            fl__job_line(&view->jobs[k], line, sizeof line);
            fprintf(out, "%s%s: %s%s", before, view->name, line, behind);
        }
    }
}

bool fl__progress_is_due(struct fl__progress *progress, fl_time_us pause_us)
{
    const fl_time_us now = fl__now();
    if (progress->shown_at == 0)
        progress->shown_at = now;
    return now - progress->shown_at >= (isatty(STDERR_FILENO) == 1 ? pause_us : LINE_EVERY_US);
}

void fl__progress_print(struct fl__progress *progress, const char *name, const char *text)
{
    char before[FL_NAME_MAX + 2] = "";
    if (name != NULL)
        snprintf(before, sizeof before, "%s: ", name);
    progress->shown_at = fl__now();
    progress->is_open = isatty(STDERR_FILENO) == 1;
    if (progress->is_open)
        fl__print_over(stderr, before, text, fl__terminal_width());
    else
        fprintf(stderr, "%s%s\n", before, text);
}

static void show(struct fl__progress *progress, const char *name, const struct fl__job *job)
{
    char line[FL__JOB_LINE_SIZE];
    if (job == NULL || !fl__progress_is_due(progress, 0))
        return;
    fl__job_line(job, line, sizeof line);
    fl__progress_print(progress, name, line);
}

void fl__progress_show(struct fl__progress *progress, const struct fl__survey *survey)
{
    const struct fl__job *slowest = NULL;
    const char *name = NULL;
    double least = 2;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        for (unsigned k = 0; view->answers && k < view->job_count; k++) {
            const struct fl__job *job = &view->jobs[k];
            const double part = job->size == 0 ? 0 : (double)job->done / (double)job->size;
            if (part >= least)
                continue;
            least = part;
            name = view->name;
            slowest = job;
        }
    }
    show(progress, name, slowest);
}

void fl__progress_tell(struct fl__progress *progress, const struct fl__job *job)
{
    show(progress, NULL, job);
}

void fl__progress_end(struct fl__progress *progress)
{
    if (progress->is_open)
        fprintf(stderr, "\r\033[K");
    progress->is_open = false;
}
