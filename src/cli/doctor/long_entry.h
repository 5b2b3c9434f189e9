/* long_entry.h - reports an entry or a callback that a node has been in for seconds, for `status` and
 * `doctor`. Such a node answers and votes, but its reads and writes wait. */
#ifndef FL_CLI_DOCTOR_LONG_ENTRY_H
#define FL_CLI_DOCTOR_LONG_ENTRY_H

#include <fairlead/node.h>

struct fl__exam;
struct fl__findings;
struct fl__view;

#define FL__LONG_ENTRY_TEXT_SIZE (FL_NAME_MAX + 96)

/* "n1 has been applying entry 5 for 40 s". Returns `out`. */
char *fl__long_entry_text(const struct fl__view *view, char out[FL__LONG_ENTRY_TEXT_SIZE]);
/* The rule of `doctor`. */
void fl__long_entry_examine(const struct fl__exam *exam, struct fl__findings *out);

#endif
