/* stamp.h - says which build has saved a snapshot or a checkpoint, and what its state was. */
#ifndef FL_HOST_COMMON_STAMP_H
#define FL_HOST_COMMON_STAMP_H

#include "log/log.h"

#define FL__CHECKPOINT_NAME "fairlead-checkpoint"
/* A checkpoint whose save() has failed. It is never loaded: only its stamp counts, as a trial's reference. */
#define FL__REFUSED_CHECKPOINT_NAME FL__CHECKPOINT_NAME ".refused"

struct fl__stamp {
    struct fl__snapshot_id id; /* Index 0: there is no stamp. */
    uint64_t build;
    uint64_t checksum;
    uint64_t results; /* A hash of the results that the log has no digests of yet. */
    fl_index since;   /* A replay from an earlier entry need not lead to this state. */
    fl_id writer;
    uint64_t fingerprint; /* See fl_output_set_fingerprint(). 0: it is unknown. */
};

/* Writes the stamp into the head's padding. If that is too short, it is extended, or the stamp left out. */
void fl__stamp_put(struct fl__buffer *padded_head, const struct fl__stamp *stamp, bool may_extend);
/* Waits for the disk. Returns zeros if the file has no intact stamp. */
struct fl__stamp fl__stamp_read(struct fl_io *io, const char *path);
void fl__checkpoint_path(const char *directory, bool is_part, char out[FL__PATH_MAX]);
void fl__refused_checkpoint_path(const char *directory, char out[FL__PATH_MAX]);

#endif
