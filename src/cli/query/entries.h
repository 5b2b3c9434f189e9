/* entries.h - reads a range of entries from one node's log, with FAIRLEAD LOG. It also collects
 * entries that the program reads from files into the same form. */
#ifndef FL_CLI_QUERY_ENTRIES_H
#define FL_CLI_QUERY_ENTRIES_H

#include <fairlead/raft.h>

#include "client/client.h"

struct fl__search;
struct fl__view;
struct fl_log_line;

#define FL__ENTRY_TEXT_SIZE 256 /* Of an entry's description, as in FAIRLEAD LOG. */

/* An entry as a node tells it, or a gap: a range of entries that cannot be shown. */
struct fl__told_entry {
    fl_index index;
    fl_index first; /* A gap goes from here to `index`. An entry has its own index here. */
    fl_term term;
    char kind[16];
    bool committed, durable;
    uint64_t wall_us; /* 0: unknown. */
    char *text;
};

struct fl__entries {
    struct fl__told_entry *list;
    size_t count, capacity;
    fl_index reached; /* The list covers the log up to here. A search lists only matches and gaps. */
};

/* The entries [first, last] that the node has; false, with the reason in `problem`, if it does not say. */
bool fl__entries_get(const struct fl__asker *asker, const struct fl__view *view, fl_index first,
                     fl_index last, struct fl__entries *out, char problem[FL__PROBLEM_SIZE]);
/* Lets the node search the beginning of [first, last] for the text. out->reached says how far it got.
 * False, with the reason in `problem`, if it does not say. */
bool fl__entries_search(const struct fl__asker *asker, const struct fl__view *view, fl_index first,
                        fl_index last, const char *text, struct fl__entries *out,
                        char problem[FL__PROBLEM_SIZE]);
void fl__entries_release(struct fl__entries *entries);
/* The command, or what an entry of Raft's own is for. */
const char *fl__entries_text(const struct fl__told_entry *entry);
/* Prints a description in at most `width` columns. */
void fl__entries_print_cut(const char *text, unsigned width);
/* The end of a sentence about a gap of this kind, such as "are in a snapshot". NULL: the kind is an
 * entry's. */
const char *fl__entries_gap_text(const char *kind);
/* Describes an intact entry as its node would. out->text points to `text`. */
void fl__entries_describe(const struct fl_log_line *line, bool is_server, struct fl__told_entry *out,
                          char text[FL__ENTRY_TEXT_SIZE]);

/* Appends to `entries` what is read from files. */
struct fl__collector {
    struct fl__entries *entries;
    struct fl__search *search; /* Entries without this text are left out. NULL: none is. */
    bool is_server;            /* The commands are the server's. */
    bool lacks_memory;         /* The list is incomplete. */
};

/* A callback for fl_stored_log_read() and fl__history_lines(). `context` is the collector. */
void fl__collector_add_line(void *context, const struct fl_log_line *line);
/* Adds a gap of committed entries. `term` is that of the last one, or 0 if it is unknown. */
void fl__collector_add_range(struct fl__collector *collector, const char *kind, fl_index first, fl_index last,
                             fl_term term);

#endif
