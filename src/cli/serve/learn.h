/* learn.h - the parts of `fairlead learn`: its lessons, the check of typed logs, and the export as static
 * files. */
#ifndef FL_CLI_SERVE_LEARN_H
#define FL_CLI_SERVE_LEARN_H

#include <stdbool.h>

struct fl__settings;

void fl__learn_print_names(void); /* Prints lessons and scenarios, a blank behind each. */

/* `learn --check`, in learn_check.c. Uses the settings check, leader, history, output, quiet and web.
 * Returns the exit code: 0 if Raft can produce the logs, 1 if it cannot, 2 if the input is refused, 6 if
 * the search gave up. */
int fl__learn_check(const struct fl__settings *settings);

/* `learn --export`, in learn_export.c. Writes the page into the directory, which is created if it is
 * missing. Replaces and removes only files that an earlier export wrote and that nobody has changed since.
 * Prints the result or the error, and returns the exit code. */
int fl__learn_export(const char *directory, bool is_quiet);

#endif
