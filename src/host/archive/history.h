/* history.h - the past states of one cluster that a directory can bring back.
 *
 * The directory is an archive (format.h), or the data directory of a stopped node. Both have two things:
 *
 *   bases  Saved states: the backups of an archive, or the snapshots of a node. A node whose log has its
 *          first entry also has the empty state, as a base with the index 0.
 *   spans  Ranges of consecutive entries: the files of an archive, or the intact parts of a node's log. Spans
 *          may overlap, and may have gaps between them. A configuration always begins a span.
 *
 * A history lists both, and reads the entries. plan.h derives from these lists what can be restored.
 *
 * Opening an archive reads only the ends of its finished files, so damage may be found later. Each function
 * that finds damage corrects the lists: it shortens the span, or marks the base. A plan that is made
 * afterwards avoids the damage. So a caller repeats its plan until all parts of it have been read.
 *
 * A history changes no file, and takes no lock. Its memory grows with the number of files, and not with their
 * size. All functions wait for the disk. */
#ifndef FL_HOST_ARCHIVE_HISTORY_H
#define FL_HOST_ARCHIVE_HISTORY_H

#include <fairlead/backup.h>

#include "host/archive/file_reader.h"
#include "host/archive/format.h"

struct fl__entry;
struct fl__roster;

#define FL__HISTORY_CLUSTERS_MAX 16
#define FL__HISTORY_PROBLEMS_MAX 8
#define FL__HISTORY_PROBLEM_SIZE 512
#define FL__HISTORY_PATH_SIZE 1300 /* A directory, and the name of a file in it. */

struct fl__history_base {
    char *name; /* Of its file in the directory; NULL for the empty state. */
    fl_index index;
    fl_term term;
    uint64_t wall_us; /* The date of that entry; 0 for the empty state. */
    uint64_t size;    /* Of the state, in bytes. */
    bool is_damaged;
};

struct fl__history_span {
    char *name;                       /* Of its file in an archive; NULL in a node's log. */
    struct fl__archive_link previous; /* The span has the entries after this one, */
    struct fl__archive_mark end;      /* and up to `end.last`. It may have none. */
    struct fl__archive_link durable;  /* The entries after this one may not be on the disk yet. */
    uint64_t size;                    /* In bytes. */
};

/* A switch of releases. */
struct fl__history_switch {
    fl_index opened, base, void_until; /* As in struct fl__release_record. */
    /* The history lists each switch between `void_until` and this entry, because it had no gap there when it
     * was opened. */
    fl_index listed_until;
};

/* A cluster that has files in an archive. */
struct fl__history_cluster {
    struct fl__archive_cluster cluster;
    uint64_t first_us, last_us; /* The lowest and the highest date in its files. */
};

/* Which backups of an archive are read. The head of a compressed backup takes long to reach. */
enum fl__history_bases {
    FL__HISTORY_ALL_BASES,
    /* The one with the highest index in its name, or the next if that is unusable. */
    FL__HISTORY_NEWEST_BASE,
    FL__HISTORY_NO_BASES,
};

struct fl__history_options {
    /* The beginning of a cluster id in hexadecimal. The files of other clusters are left out. NULL: the
     * archive must have files of only one cluster. */
    const char *cluster;
    enum fl__history_bases bases;
    /* Called for each megabyte or so that is read, with its size. False ends the work with FL_ECANCELED. May
     * be NULL. */
    bool (*on_read)(void *context, uint64_t size);
    void *context;
};

/* The caller may read all fields down to `problems`. */
struct fl__history {
    struct fl_io *io;
    char *directory;
    struct fl__history_options options;
    struct fl_stored_log *log; /* NULL: the directory is an archive. */
    struct fl__archive_cluster cluster;
    /* In an archive, all clusters that match options.cluster. `cluster` is valid only if there is just
     * one. */
    struct fl__history_cluster clusters[FL__HISTORY_CLUSTERS_MAX];
    uint32_t cluster_count;

    struct fl__history_base *bases; /* In the order of their indexes. */
    size_t base_count, base_capacity;
    struct fl__history_span *spans; /* In the order of their first entries. */
    size_t span_count, span_capacity;
    struct fl__history_switch *switches; /* In any order. */
    size_t switch_count, switch_capacity;
    struct fl__roster
        *newest; /* The configuration with the highest index; its index is 0 if there is none. */

    fl_index commit; /* The entries up to here are known to be committed. In an archive all are. */
    /* The directory has had the entries up to here, by all signs. The name of an unreadable file is such a
     * sign too, and a last file with an unknown end counts as one entry more than is known. So this may only
     * be used to refuse a restore, and never to allow one. */
    fl_index claimed;
    /* One sentence about each of the first FL__HISTORY_PROBLEMS_MAX files that could not be used in full. */
    uint32_t problem_count;
    char problems[FL__HISTORY_PROBLEMS_MAX][FL__HISTORY_PROBLEM_SIZE];

    /* The file that was read last stays open, so that a caller can read a long range in pieces. */
    struct fl__archive_reader reader;
    const struct fl__history_span *reader_span;
};

/* --------------------------------------------------------------------------------------- history_open.c */

/* Opens an archive, or a node's directory if `directory` has the file "identity". The node must not run. An
 * archive may be in use, and may be empty or have several clusters: see `cluster_count`. Errors, with a
 * report: FL_ENOENT, FL_ENOMEM, FL_ECANCELED, those of fl_stored_log_open(), and FL_EDAMAGED if the node's
 * state is outvoted. */
FL_MUST_USE int fl__history_open(struct fl__history **out, struct fl_io *io, const char *directory,
                                 const struct fl__history_options *options, struct fl_error_report *report);

/* ---------------------------------------------------------------------------------------------- history.c */

void fl__history_close(struct fl__history *history); /* NULL is allowed. */
void fl__history_path(const struct fl__history *history, const char *name, char out[FL__HISTORY_PATH_SIZE]);
/* The span that has this entry, and reaches furthest. NULL: the history lacks the entry. */
struct fl__history_span *fl__history_find(const struct fl__history *history, fl_index index);
/* The last entry that the history has without a gap after this one. That is `index` if it lacks the next. */
fl_index fl__history_reach(const struct fl__history *history, fl_index index);

/* Gets one entry, which is borrowed. Any other result than FL_OK ends the reading with that result. */
typedef int fl__history_visit(void *context, struct fl__entry *entry, uint64_t wall_us);

/* Passes the entries after `previous` and up to `last` to `visit`. They must continue `previous`, unless its
 * term is 0. Errors:
 *
 *   FL_ESTALE    An entry is missing or damaged. The lists say so now, and `problems` names a damaged file.
 *   FL_ECLUSTER  Two files have different entries at one index. The last of `problems` names the second file.
 *   FL_ENOMEM, FL_ECANCELED, and the results of `visit`. */
FL_MUST_USE int fl__history_read(struct fl__history *history, struct fl__archive_link previous, fl_index last,
                                 fl__history_visit *visit, void *context);
/* The same, for display. A line's `is_skipped` follows the newest configuration. */
FL_MUST_USE int fl__history_lines(struct fl__history *history, fl_index first, fl_index last,
                                  void (*line)(void *context, const struct fl_log_line *line), void *context);
/* Reads the whole base. Errors: FL_ESTALE (it is marked as damaged now), FL_ENOMEM, FL_ECANCELED. */
FL_MUST_USE int fl__history_check_base(struct fl__history *history, struct fl__history_base *base);
/* Reads all bases and spans, and records the damage. Errors: FL_ECLUSTER, FL_ENOMEM, FL_ECANCELED. */
FL_MUST_USE int fl__history_check_all(struct fl__history *history);

/* The members, the application and the cluster id in the newest configuration. The rest of *out is zero. */
void fl__history_members(const struct fl__history *history, struct fl_backup *out);

/* For history_open.c. The first adds a sentence to `problems`. */
void fl__history_add_problem(struct fl__history *history, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Records that the reader's file is unreadable at the reader's offset, and ends the span before that. */
void fl__history_cut_span(struct fl__history *history, struct fl__history_span *span,
                          const struct fl__archive_reader *reader, int error);
/* Passes `size` to options.on_read. Error: FL_ECANCELED. */
FL_MUST_USE int fl__history_count_read(const struct fl__history *history, uint64_t size);

#endif
