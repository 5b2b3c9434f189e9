/* crash_file.h - the server's struct fl_crash_record, in a crash store (io/crash_store.h). It outlives the
 * process, so the next start knows in which entry the node has died. */
#ifndef FL_CLI_SERVE_CRASH_FILE_H
#define FL_CLI_SERVE_CRASH_FILE_H

#include <fairlead/node.h>

/* Sets options->crash_record, to memory without a file for now, and options->program_id. One at a time. */
void fl__crash_file_prepare(struct fl_node_options *options);
/* Before the node is opened: reads the record of the last process. */
void fl__crash_file_open(const struct fl_node_options *options);
/* After the node is opened, and before it applies an entry. False, with errno: deaths are not counted. */
bool fl__crash_file_create(const struct fl_node_options *options);
void fl__crash_file_note_ready(void);                       /* The node has replayed its log. */
void fl__crash_file_close(struct fl_node_options *options); /* After the node is closed. */
void fl__crash_file_delete(const char *directory);          /* Of a closed node that gives up its log. */

#endif
