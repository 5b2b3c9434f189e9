/* serve_log.h - formats the log lines of `serve`, as text for people or as JSON, and drops those below
 * --log-level. */
#ifndef FL_CLI_SERVE_SERVE_LOG_H
#define FL_CLI_SERVE_SERVE_LOG_H

#include <stdbool.h>
#include <stdio.h>

struct fl__log_writer;

struct fl__serve_log {
    FILE *out;                     /* Where lines go while there is no writer. */
    struct fl__log_writer *writer; /* Writes them in a thread; may be NULL. */
    bool json;
    int level; /* Lines above it (more detailed) are dropped. */
    const char *node;
};

/* For fl_node_options.log; the context is a struct fl__serve_log. */
void fl__serve_log_line(void *context, int level, const char *line);
void fl__serve_log(const struct fl__serve_log *log, int level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* The level of a word; -1 if it is none. */
int fl__serve_log_level(const char *word);

#endif
