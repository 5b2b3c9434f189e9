/* crash_file.h - keeps the node's crash record in the file "crashes", while a replica replays its log.
 *
 * A command that ends the process does so again in each replay, before the new session is registered. So the
 * file is written only until then, and costs later commands nothing. It is never synced. The server maps its
 * file instead, but that needs a handler for SIGBUS, which is not a library's to install. */
#ifndef FL_REPLICA_CRASH_FILE_H
#define FL_REPLICA_CRASH_FILE_H

#include <fairlead/node.h>

struct fl__crash_file {
    struct fl_crash_record record, written;
    int file; /* -1: it is closed. Then, or after a failed write, deaths are not counted. */
};

/* The node is about to open: reads the file, if it exists, and sets the options. */
void fl__replica_crash_file_read(struct fl__crash_file *crashes, struct fl_node_options *options);
/* The node has locked the directory. */
void fl__replica_crash_file_open(struct fl__crash_file *crashes, const char *directory);
/* Writes the record, if it has changed. */
void fl__replica_crash_file_update(struct fl__crash_file *crashes);
void fl__replica_crash_file_close(struct fl__crash_file *crashes);

#endif
