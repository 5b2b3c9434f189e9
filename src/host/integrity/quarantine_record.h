/* quarantine_record.h - remembers across restarts that this node's state is outvoted (quarantine.h). */
#ifndef FL_HOST_INTEGRITY_QUARANTINE_RECORD_H
#define FL_HOST_INTEGRITY_QUARANTINE_RECORD_H

#include <fairlead/node.h>

#include "log/file_job.h"

struct fl__buffer;

struct fl__quarantine_record {
    fl_index index;          /* In the name of the file that may exist; 0: there is none. */
    struct fl__file_job job; /* The present attempt to create or delete that file, or the last one. */
    fl_time_us retry_at, pause_us;
};

/* The index of the record in a listing of the directory; 0: there is no record. */
fl_index fl__quarantine_record_in(const struct fl__buffer *listing, fl_id incarnation);
/* The same from the directory itself. Waits for the disk. Errors are those of fl__directory_list(). */
FL_MUST_USE int fl__quarantine_record_find(struct fl_io *io, const char *directory, fl_id incarnation,
                                           fl_index *index, struct fl_error_report *report);
/* Once a turn: creates or deletes the file in the background, until it agrees with quarantine.outvoted. */
void fl__quarantine_record_look(struct fl_node *node);

extern const struct fl__module fl__quarantine_record_module;

#endif
