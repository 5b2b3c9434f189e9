/* serve_options.h - the options after "--" of `up`, which each node gets. They are saved with the cluster, and
 * new ones replace all earlier ones. */
#ifndef FL_CLI_UP_SERVE_OPTIONS_H
#define FL_CLI_UP_SERVE_OPTIONS_H

#include <stdbool.h>

struct up;

/* Puts the options of the command line, if it has "--", into up->cluster, and sets up->dropped. It does not
 * save the cluster. False: there is no memory. */
bool fl__serve_options_replace(struct up *up);
/* Prints up->dropped, unless it is empty or --quiet was given. */
void fl__serve_options_print_dropped(const struct up *up);
/* For a cluster that runs: prints that the options were not saved, and the command that applies them. */
void fl__serve_options_print_unsaved(const struct up *up);

#endif
