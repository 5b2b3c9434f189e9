/* crash_file.h - the file "crashes" of a replica: the node's crash record, and the last applied entry.
 *
 * A command that ends the process does so again in each replay, before the new session is registered. So the
 * engine writes the record only until then, and later never waits for this file. The applier keeps the last
 * applied entry current, so that a skip knows which entries may have been acknowledged. It follows the record
 * as 8 bytes in the machine's order.
 *
 * The file is never synced. The server maps its file instead, but that needs a handler for SIGBUS, which is
 * not a library's to install. */
#ifndef FL_REPLICA_CRASH_FILE_H
#define FL_REPLICA_CRASH_FILE_H

#include <fairlead/node.h>

struct fl__crash_file {
    _Atomic int file; /* -1: it is closed. Then, or after a failed write, nothing is recorded. */
    _Atomic fl_index applied;
    /* The engine's. */
    struct fl_crash_record record, written;
    bool is_replaying;
};

/* The node is about to open: reads the file, if it exists, and sets the options. */
void fl__replica_crash_file_read(struct fl__crash_file *crashes, struct fl_node_options *options);
/* The node has locked the directory. */
void fl__replica_crash_file_open(struct fl__crash_file *crashes, const char *directory);
/* Writes the record, if it has changed during the replay. */
void fl__replica_crash_file_update(struct fl__crash_file *crashes);
/* For the applier. */
void fl__replica_crash_file_note_applied(struct fl__crash_file *crashes, fl_index index);
/* After the applier has ended. */
void fl__replica_crash_file_close(struct fl__crash_file *crashes);

#endif
