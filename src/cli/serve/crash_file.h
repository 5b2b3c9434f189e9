/* crash_file.h - the file "crashes" in a data directory, mapped as the node's struct fl_crash_record. The
 * mapping outlives the process, so the next start knows in which entry the node has died. */
#ifndef FL_CLI_SERVE_CRASH_FILE_H
#define FL_CLI_SERVE_CRASH_FILE_H

#include <fairlead/node.h>

/* Sets options->crash_record, to memory without a file for now, and options->program_id. One at a time. */
void fl__crash_file_prepare(struct fl_node_options *options);
/* Before the node is opened: the record becomes the file, if there is one. */
void fl__crash_file_open(const struct fl_node_options *options);
/* After the node is opened: makes the file if there was none. False, with errno: deaths are not counted. */
bool fl__crash_file_create(const struct fl_node_options *options);
void fl__crash_file_close(struct fl_node_options *options); /* After the node is closed. */
void fl__crash_file_delete(const char *directory);          /* Of a closed node that gives up its log. */

#endif
