/* progress.h - progress bars for long work: snapshots that nodes take, load or receive, and work of this
 * process. On a terminal there is one line, which changes; elsewhere a line is printed every ten seconds. */
#ifndef FL_CLI_QUERY_PROGRESS_H
#define FL_CLI_QUERY_PROGRESS_H

#include <fairlead/raft.h>

#include <stdio.h>

struct fl__job;
struct fl__survey;
struct fl__view;

#define FL__JOB_LINE_SIZE 320
/* Formats one job as a line with a bar. */
void fl__job_line(const struct fl__job *job, char *out, size_t size);
/* The current step of a member's repair, or NULL. *from is the sender's name, which is empty for a load. */
const struct fl__job *fl__job_of_repair(const struct fl__survey *survey, const struct fl__view *member,
                                        const char **from);
const char *fl__job_method(const struct fl__job *job); /* "entries", "snapshot", "database" or "load". */
/* Prints the jobs and repairs of all nodes, each on an indented line. */
void fl__jobs_print(const struct fl__survey *survey, FILE *out);

/* The progress line on stderr while a command waits. It begins as zeros. */
struct fl__progress {
    fl_time_us shown_at;
    bool is_open; /* A line stands there that is to be written over. */
};

/* Whether a line is to be shown now: on a terminal after `pause_us`, elsewhere every ten seconds. */
bool fl__progress_is_due(struct fl__progress *progress, fl_time_us pause_us);
/* Shows a line; `name` is that of the node that it is about, or NULL. */
void fl__progress_print(struct fl__progress *progress, const char *name, const char *text);
/* Shows the job of the nodes that has farthest to go. */
void fl__progress_show(struct fl__progress *progress, const struct fl__survey *survey);
/* Shows a job of this process. */
void fl__progress_tell(struct fl__progress *progress, const struct fl__job *job);
void fl__progress_end(struct fl__progress *progress); /* Clears the line. */

#endif
