/* stamp.h - says which build has saved a snapshot or a checkpoint. */
#ifndef FL_HOST_COMMON_STAMP_H
#define FL_HOST_COMMON_STAMP_H

#include "log/log.h"

#define FL__CHECKPOINT_NAME "fairlead-checkpoint"

struct fl__stamp {
    struct fl__snapshot_id id; /* Index 0: there is no stamp. */
    uint64_t build;
    fl_id writer;
};

/* Writes the stamp into the head's padding. If that is too short, it is extended, or the stamp left out. */
void fl__stamp_put(struct fl__buffer *padded_head, const struct fl__stamp *stamp, bool may_extend);
/* Waits for the disk. Returns zeros if the file has no intact stamp. */
struct fl__stamp fl__stamp_read(struct fl_io *io, const char *path);
void fl__checkpoint_path(const char *directory, bool is_part, char out[FL__PATH_MAX]);

#endif
