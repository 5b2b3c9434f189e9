/* extents.h - the writes to one file that so far are only in the journal, in their order. They borrow the
 * journal's memory. */
#ifndef FL_GROUPS_DISK_EXTENTS_H
#define FL_GROUPS_DISK_EXTENTS_H

#include <fairlead/io.h>

#include "groups/disk/journal_format.h"

/* Zero it first. */
struct fl__extents {
    struct fl__file_extent *list;
    uint32_t count, capacity;
    uint32_t written;         /* So many are in the file, not synced. */
    uint64_t lowest, highest; /* All extents lie between these offsets. */
};

FL_MUST_USE bool fl__extents_reserve(struct fl__extents *extents); /* Room for one more. False: no memory. */
/* The room must be reserved. What the new extent overwrites at the end of the last one is dropped. */
void fl__extents_add(struct fl__extents *extents, const struct fl__file_extent *extent);
/* Submits one write, not durable, of the next extents that lie side by side. Returns how many that are: the
 * caller adds that to `written` if the write succeeds. */
uint32_t fl__extents_write(const struct fl__extents *extents, struct fl_io *io, struct fl_io_op *op,
                           struct fl_io_file *file);
/* Applies the extents to `size` bytes that were read at this offset of the file. */
void fl__extents_overlay(const struct fl__extents *extents, uint8_t *data, uint64_t size, uint64_t offset);
void fl__extents_release(struct fl__extents *extents); /* It can be used again. */

#endif
