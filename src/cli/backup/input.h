/* input.h - opens a backup for reading: a file or a pipe, plain or compressed.
 *
 * The library reads plain backups, by name, through an I/O engine. So an input has an engine of its own, in
 * which the input's name stands for the plain bytes. All other names are ordinary files there. */
#ifndef FL_CLI_BACKUP_INPUT_H
#define FL_CLI_BACKUP_INPUT_H

#include <fairlead/backup.h>
#include <fairlead/server.h>

struct fl__backup_input;

/* What reading a backup has found. */
struct fl__backup_facts {
    struct fl_backup head; /* Its file_size is that of the plain backup. */
    struct fl_server_contents contents;
    uint64_t stored_size; /* Of the file as it is. */
    bool is_compressed;
    bool is_embedded; /* It is of another program than the server: only its checksums are checked. */
    /* Other ones than change feeds, which outlive FLUSHALL. Of another program: its state is not empty. */
    bool has_keys;
};

#define FL__CONTENTS_TEXT_SIZE (FL_NAME_MAX + 96)
/* "12 keys", or "8 bytes of state of the application counter". Returns `out`. */
char *fl__backup_contents_text(const struct fl__backup_facts *facts, char out[FL__CONTENTS_TEXT_SIZE]);
/* The same; the text lasts until the end of the enclosing block. */
#define FL__CONTENTS_TEXT(facts) fl__backup_contents_text(facts, (char[FL__CONTENTS_TEXT_SIZE]){0})

/* How a pipe is read: to its end, into a file without a name. */
struct fl__backup_spool {
    const char *directory;
    /* Only the server's backups and compressed ones have a known beginning. Other data may be endless, so it
     * is refused at once unless this is set. */
    bool takes_any_start;
};

/* Opens `path`; "-" is stdin. If `spool` is NULL, a pipe is refused. Errors as for fl_backup_read(), and FL_EINVAL for
 * another kind of file; *out is NULL then. */
FL_MUST_USE int fl__backup_input_open(struct fl__backup_input **out, const char *path,
                                      const struct fl__backup_spool *spool, struct fl_error_report *report);
void fl__backup_input_close(struct fl__backup_input *input); /* NULL is allowed. */

/* The engine and the name for the functions of fairlead/backup.h. */
struct fl_io *fl__backup_input_io(const struct fl__backup_input *input);
const char *fl__backup_input_name(const struct fl__backup_input *input);

/* Like fl_server_backup(), but it also accepts the backups of other programs. */
FL_MUST_USE int fl__backup_input_examine(struct fl__backup_input *input,
                                         const struct fl_server_examination *how,
                                         struct fl__backup_facts *out, struct fl_error_report *report);
/* Opens a file, examines it, and closes it. */
FL_MUST_USE int fl__backup_examine_file(const char *path, const struct fl_server_examination *how,
                                        struct fl__backup_facts *out, struct fl_error_report *report);

/* From now on SIGINT, SIGTERM and SIGHUP make reads fail with FL_ECANCELED, so that a restore removes what it
 * has copied. Such a signal ends the process when the input is closed. */
void fl__backup_input_defer_signals(struct fl__backup_input *input);
bool fl__backup_input_is_interrupted(const struct fl__backup_input *input);

#endif
