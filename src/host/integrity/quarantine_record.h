/* quarantine_record.h - remembers across restarts what is known about this node's state: that it is outvoted
 * (quarantine.h), or disputed or chosen (dispute.h). */
#ifndef FL_HOST_INTEGRITY_QUARANTINE_RECORD_H
#define FL_HOST_INTEGRITY_QUARANTINE_RECORD_H

#include <fairlead/node.h>

/* While the node opens: sets quarantine.outvoted and the fields of the dispute from the directory's files. */
void fl__quarantine_record_open(struct fl_node *node);
/* The entry of the record by which the state in that directory is outvoted or disputed; 0: there is none.
 * Waits for the disk. Errors are those of fl__directory_list(). */
FL_MUST_USE int fl__quarantine_record_find(struct fl_io *io, const char *directory, fl_id incarnation,
                                           fl_index *index, struct fl_error_report *report);
/* Once a turn: creates or deletes the files in the background, until they agree with those fields. */
void fl__quarantine_record_look(struct fl_node *node);

extern const struct fl__module fl__quarantine_record_module;

#endif
