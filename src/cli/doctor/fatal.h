/* fatal.h - log entries at which nodes have stopped, because applying them has crashed the process, or
 * has given other results than callers got.
 *
 * `status`, `up`, `doctor` and `skip` all describe such an entry from a survey with these functions. The way
 * past it depends on whether any member has applied it. */
#ifndef FL_CLI_DOCTOR_FATAL_H
#define FL_CLI_DOCTOR_FATAL_H

#include <fairlead/node.h>

struct fl__asker;
struct fl__exam;
struct fl__findings;
struct fl__survey;

#define FL__NAMES_SIZE ((size_t)FL_MEMBERS_MAX * (FL_NAME_MAX + 2))
#define FL__OTHER_RESULTS "the program now computes other results than callers were told. Nothing is lost"

/* The members as they stand towards one entry. Each is a list of names, "n1, n2"; empty: nobody. */
struct fl__fatal_entry {
    fl_index index;
    char stopped[FL__NAMES_SIZE];     /* Have stopped at it. */
    char had_applied[FL__NAMES_SIZE]; /* Those of them that applied it in an earlier process. */
    char passed[FL__NAMES_SIZE];      /* Have a state that holds it, and go on. */
    char coming[FL__NAMES_SIZE];      /* Have neither reached it nor stopped. */
    char away[FL__NAMES_SIZE];        /* Do not answer, or are damaged. */
    fl_index later;                   /* A member has stopped at this entry behind it; 0: none has. */
    bool lacks_memory;                /* Memory has run out within it on a member. */
    bool is_difference; /* A member has stopped because its results differ from those that callers got. */
    bool is_tick;       /* It holds no command. */
    bool is_current;  /* It is known to be of the cluster's present level, and not from before an upgrade. */
    bool has_standby; /* Only the leader knows whether an earlier build has applied the entry there. */
};

void fl__fatal_entry_find(const struct fl__survey *survey, fl_index index, struct fl__fatal_entry *out);
/* The entry to deal with first: the highest at which a member has stopped; 0: none has. */
fl_index fl__fatal_entry_next(const struct fl__survey *survey);
/* Asks the nodes that have stopped what their entries are: view->fatal_text. */
void fl__fatal_entry_describe(struct fl__survey *survey, const struct fl__asker *asker);
/* What the members that have stopped at the entry say it is; empty: they did not say. */
const char *fl__fatal_entry_text(const struct fl__survey *survey, fl_index index);
/* The rule of `doctor`. */
void fl__fatal_entry_examine(const struct fl__exam *exam, struct fl__findings *out);

#endif
