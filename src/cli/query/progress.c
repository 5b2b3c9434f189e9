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

const char *fl__job_method(const struct fl__job *job)
{
    if (strcmp(job->kind, "get") != 0 && strcmp(job->kind, "give") != 0)
        return job->kind;
    return job->is_database ? "database" : "snapshot";
}

static void say_what(const struct fl__job *job, char *out, size_t size)
{
    if (strcmp(job->kind, "get") == 0 || strcmp(job->kind, "entries") == 0)
        snprintf(out, size, "%s ← %s", fl__job_method(job), job->peer);
    else if (strcmp(job->kind, "give") == 0)
        snprintf(out, size, "%s → %s", fl__job_method(job), job->peer);
    else if (strcmp(job->kind, "load") == 0 || strcmp(job->kind, "save") == 0)
        snprintf(out, size, "%s a snapshot", strcmp(job->kind, "load") == 0 ? "loads" : "takes");
    else
        snprintf(out, size, "%s",
                 strcmp(job->kind, "value") == 0 ? job->peer : job->kind); /* This process's. */
}

/* Keys, elements and entries are counted; all else is bytes. */
static void say_amount(const struct fl__job *job, uint64_t amount, char *out, size_t size)
{
    if (strcmp(job->kind, "import") == 0 || strcmp(job->kind, "changes") == 0 ||
        strcmp(job->kind, "value") == 0 || strcmp(job->kind, "entries") == 0)
        snprintf(out, size, "%s", FL__COUNT_TEXT(amount));
    else
        fl__value_size_text(amount, out, size);
}

static void format_job(const struct fl__job *job, bool has_rate, char *out, size_t size)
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
    if (per_second > 0 && has_rate)
        fl__text_append(out, size, "", "  %s/s", rate);
    if (per_second > 0)
        fl__text_append(
            out, size, "", "  %s left",
            FL__TIME_TEXT((uint64_t)((double)(job->size - job->done) * 1e6 / (double)per_second)));
}

void fl__job_line(const struct fl__job *job, char *out, size_t size)
{
    format_job(job, true, out, size);
}

const struct fl__job *fl__job_of_repair(const struct fl__survey *survey, const struct fl__view *member,
                                        const char **from)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        for (const struct fl__job *job = view->jobs; view->answers && job < view->jobs + view->job_count;
             job++) {
            *from = view == member ? job->peer : view->name;
            if (view == member ? strcmp(job->kind, "get") == 0 || strcmp(job->kind, "load") == 0
                               : !member->answers && member->is_up && strcmp(job->kind, "give") == 0 &&
                                     strcmp(job->peer, member->name) == 0)
                return job;
        }
    *from = member->entries.peer;
    return member->is_up && member->entries.size != 0 ? &member->entries : NULL;
}

/* A receiver that answers reports its transfer itself. A sender also lists transfers that have just ended. */
static bool is_hidden(const struct fl__survey *survey, const struct fl__job *job)
{
    const struct fl__view *view = fl__member_find(survey, job->peer);
    return strcmp(job->kind, "give") == 0 && view != NULL && view->successor.id[0] == '\0' &&
           (view->answers || !view->is_up);
}

/* A line that is too wide for the terminal omits the rate. */
static void print_job(const struct fl__view *view, const struct fl__job *job, FILE *out)
{
    char line[FL__JOB_LINE_SIZE];
    format_job(job, true, line, sizeof line);
    if (isatty(STDOUT_FILENO) == 1 &&
        strlen("  : ") + strlen(view->name) + fl__text_width(line) >= fl__terminal_width())
        format_job(job, false, line, sizeof line);
    fprintf(out, "  %s: %s\n", view->name, line);
}

void fl__jobs_print(const struct fl__survey *survey, FILE *out)
{
    for (unsigned i = 0; i < survey->count; i++) {
        const struct fl__view *view = &survey->views[i];
        for (unsigned k = 0; view->answers && k < view->job_count; k++) {
            if (!is_hidden(survey, &view->jobs[k]))
                print_job(view, &view->jobs[k], out);
        }
        const char *from;
        if (fl__job_of_repair(survey, view, &from) == &view->entries)
            print_job(view, &view->entries, out);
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
