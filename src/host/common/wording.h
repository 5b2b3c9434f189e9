/* wording.h - the phrases of messages that depend on the program that runs the node.
 *
 * A message states its cause itself, and takes the names of options and the remedies from here. The program's
 * options.phrase() is asked first. The defaults name the library's own fields and functions. */
#ifndef FL_HOST_COMMON_WORDING_H
#define FL_HOST_COMMON_WORDING_H

#include <fairlead/node.h>

/* All zeros gives the defaults for a single node. */
struct fl__wording {
    const char *(*phrase)(enum fl_phrase which);
    bool is_group;
};

/* Never NULL. The text outlives the node. */
const char *fl__phrase(const struct fl__wording *wording, enum fl_phrase which);

/* Adds the remedy to the report of a log or a vote that is damaged beyond repair. */
void fl__wording_add_repair(const struct fl__wording *wording, struct fl_error_report *report);

#endif
