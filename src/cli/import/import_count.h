/* import_count.h - the tally of an import: how many keys of each type were copied, and which keys were not,
 * and why. The final report and the exit code are made from it. A `base` is the number of a database. */
#ifndef FL_CLI_IMPORT_IMPORT_COUNT_H
#define FL_CLI_IMPORT_IMPORT_COUNT_H

#include "cli/import/import_key_set.h"
#include "client/client.h"
#include "keyspace/dump/rdb_value.h"

#define FL__KIND_COUNT (FL__RDB_KIND_ZIPMAP + 1)
#define FL__REASONS_MAX 16
#define FL__REASON_SIZE 200
#define FL__NAMES_SHOWN 5
#define FL__NAME_SHOWN_SIZE 72
#define FL__NO_SUCH_BASE "the cluster has no such database"
#define FL__NEWER_FORMAT                                                                                     \
    "the source writes values in a newer format than this cluster reads: upgrade the cluster"

/* Keys that stay where they are, for one reason. */
struct fl__left_behind {
    char text[FL__REASON_SIZE];
    uint64_t count;
    char names[FL__NAMES_SHOWN][FL__NAME_SHOWN_SIZE]; /* Of the first ones, as they are printed. */
};

struct fl__tally_sheet {
    uint64_t copied[FL__KIND_COUNT];
    struct fl__left_behind there;                    /* Keys that the cluster has already. */
    struct fl__left_behind reasons[FL__REASONS_MAX]; /* The last one takes what has no room. */
    uint64_t expired;                                /* Keys of a file whose dates had passed. */
    uint64_t feeds;                                  /* Change feeds of a Fairlead source: left out. */
    uint64_t libraries;                              /* Of functions, that were copied, */
    struct fl__left_behind libraries_left; /* and that were not; the reason is that of the first one. */
    bool has_idempotence;                  /* A stream has used XADD IDMP, whose state is not copied. */
    bool is_check;                         /* Nothing is written, so the report says what would happen. */
    /* Where the source is followed, keys come again and again. */
    bool is_followed;
    bool is_first_over;      /* All keys were read once; what comes now are changes: */
    uint64_t changes;        /* So many were copied. */
    struct fl__key_set told; /* Keys that were left behind. */
};

/* The type of a value, from its DUMP payload. */
enum fl__rdb_kind fl__kind_of_dump(const char *dump, size_t size);
/* A key as it is printed: bytes that would mean something to a terminal become \xNN. */
void fl__show_key(struct fl__word key, unsigned base, char out[FL__NAME_SHOWN_SIZE]);
/* Counts a key that was not copied. The text is the reason, such as a server's error; NULL: the cluster
 * cannot hold this type of value. */
void fl__sheet_leave(struct fl__tally_sheet *sheet, unsigned base, struct fl__word key,
                     enum fl__rdb_kind kind, const char *text);
/* Counts a key that was not copied because the cluster has it already. */
void fl__sheet_leave_there(struct fl__tally_sheet *sheet, unsigned base, struct fl__word key);
/* Counts the keys of a database that is not read at all. */
void fl__sheet_leave_base(struct fl__tally_sheet *sheet, unsigned base, uint64_t keys, const char *text);
void fl__sheet_leave_library(struct fl__tally_sheet *sheet, struct fl__word name, const char *text);
/* Counts a key of this type that was written or removed. */
void fl__sheet_copy(struct fl__tally_sheet *sheet, enum fl__rdb_kind kind);
uint64_t fl__sheet_copied(const struct fl__tally_sheet *sheet);
uint64_t fl__sheet_left(const struct fl__tally_sheet *sheet); /* Includes keys that the cluster had. */
/* The copied keys by type: "3 strings, 1 hash". */
void fl__sheet_kinds(const struct fl__tally_sheet *sheet, char *out, size_t size);
/* Says which keys were not copied, and why, if there are any. */
void fl__sheet_complain(const struct fl__tally_sheet *sheet);

#endif
