/* verify.h - opens and checks backups for the verbs that read them, and prints what is wrong. */
#ifndef FL_CLI_BACKUP_VERIFY_H
#define FL_CLI_BACKUP_VERIFY_H

#include "cli/query/progress.h"

#include <stdbool.h>

struct fl__backup_facts;
struct fl__backup_input;
struct fl__backup_spool;
struct fl_error_report;

/* The option for fl__backup_spool.takes_any_start. */
#define ROW_EMBEDDED                                                                                         \
    {                                                                                                        \
        .name = "embedded", .kind = FL__FLAG, .help = "accept another program's plain backup from a pipe"    \
    }

/* The progress line of reading or restoring a backup. */
struct fl__backup_progress {
    const char *kind;
    struct fl__progress line;
    fl_time_us began_at;
};

/* A callback of the library; the context is a struct fl__backup_progress. */
void fl__backup_show_progress(void *context, uint64_t done, uint64_t size);

/* Like fl__backup_input_open(). NULL: the error was printed. */
struct fl__backup_input *fl__backup_open_input(const char *path, const struct fl__backup_spool *spool);
/* Reads and checks all of a backup, with a progress line. */
bool fl__backup_check(struct fl__backup_input *input, struct fl__backup_facts *out);
/* The same for a file. `spool` is as above. */
bool fl__backup_check_file(const char *path, const struct fl__backup_spool *spool,
                           struct fl__backup_facts *out);
/* Whether a checked backup is the server's. If it is not, this prints an error. */
bool fl__backup_check_keys(const char *path, const struct fl__backup_facts *facts);
/* Prints the library's report about a file or directory that could not be used. Returns FL__EXIT_REFUSED. */
int fl__backup_complain(const struct fl_error_report *report);

#endif
