/* restore_source.h - restores from a directory, up to the entry or date of --before.
 *
 * The directory is an archive, or the data directory of a stopped node. host/archive/plan.h decides what is
 * possible. This file reads the options, and words the refusals and the result, for `backup restore` and
 * `up --restore`. A function that returns false or NULL has printed the error. */
#ifndef FL_CLI_BACKUP_RESTORE_SOURCE_H
#define FL_CLI_BACKUP_RESTORE_SOURCE_H

#include <fairlead/backup.h>

struct cJSON;
struct fl__restore_source;
struct fl__settings;

#define ROW_BEFORE                                                                                           \
    {                                                                                                        \
        .name = "before", .kind = FL__PATH, .value = "INDEX|DATE", .shown = "keep all entries",              \
        .help = "from a directory: drop this entry, or this date's, and all later ones"                      \
    }

bool fl__restore_source_is_directory(const char *path);
/* Refuses --before and --cluster for a path that is no directory. Returns an exit code. */
int fl__restore_source_check_file(const char *path, const struct fl__settings *settings);
/* Checks the command line of a restore from any path, and returns an exit code. --dir is the directory that
 * the command will write or empty. That directory and a source directory must not contain each other. */
int fl__restore_source_check_usage(const char *path, const struct fl__settings *settings);

/* Plans the restore, and checks all files that it needs. Nothing is written. */
struct fl__restore_source *fl__restore_source_open(const char *path, const struct fl__settings *settings);
void fl__restore_source_close(struct fl__restore_source *source); /* NULL is allowed. */

bool fl__restore_source_is_embedded(const struct fl__restore_source *source); /* It is not the server's. */
void fl__restore_source_members(const struct fl__restore_source *source, struct fl_backup *out);

/* Creates the node's directory. `beginning` has one member. If its `opened` refuses, nothing is printed. */
bool fl__restore_source_run(struct fl__restore_source *source, const struct fl_beginning *beginning,
                            char cluster_id[33]);
/* These two say what was restored: the base, the last kept entry, and the first dropped one. */
void fl__restore_source_print(const struct fl__restore_source *source);
struct cJSON *fl__restore_source_json(const struct fl__restore_source *source);
/* Says on stderr what the reader may not expect of the restore. It is for --quiet too. */
void fl__restore_source_warn(const struct fl__restore_source *source);

#endif
