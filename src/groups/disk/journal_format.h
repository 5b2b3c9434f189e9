/* journal_format.h - the bytes of the journal. Numbers are little-endian.
 *
 * The file "journal-head" has two copies of the head, at bytes 0 and 4096, written one after the other:
 *
 *   0   8  magic "FLJRNL\r\n"
 *   8   8  format version: 1; 2 while files of unwritten.h may exist, which a reader of 1 would ignore
 *   16  8  id: random, drawn when the head is created
 *   24  8  count: rises with each write of the head; the journal's age
 *   32  8  seed: random, drawn at each start that needs no record
 *   40  8  size of the ring; 0: it is being created
 *   48  8  tail: the position of the oldest batch that is needed
 *   56  8  synced: the batches before this position were durable
 *   64  8  XXH3-64 of bytes 0..63
 *
 * The file "journal" is a ring of batches. Positions count from 0 for each seed. A batch lies at its position
 * modulo the ring's size, in one piece: the file has room for one more batch after the ring's end. Zeros fill
 * its last page, and the next position follows that page.
 *
 *   0   8  XXH3-64 of the rest, with the seed, so that no user's value can pass for a batch
 *   8   8  position
 *   16  8  size, without the zeros
 *   24  .. records
 *
 * A record is one write to a file of a group. A record without data and zeros is a barrier: the file holds
 * all earlier records durably, and they must not be replayed.
 *
 *   0   8  the group's id
 *   8   8  offset in the file
 *   16  4  size of the data
 *   20  4  so many zeros follow the data in the file; at most 4096
 *   24  1  size of the file's name
 *   25  .. the name, then the data
 *
 * A batch begins with a receipt for the batch before it, which tells whose records are lost if that one is
 * damaged. The receipt is a write to the file "log-" and a barrier for it, so earlier versions, which write no
 * receipts, ignore it. Its data:
 *
 *   0   8  the head's count
 *   8   8  the position of the batch before
 *   16  .. the ids of the groups that have records in that batch */
#ifndef FL_GROUPS_DISK_JOURNAL_FORMAT_H
#define FL_GROUPS_DISK_JOURNAL_FORMAT_H

#include <fairlead/raft.h>

#define FL__JOURNAL_PAGE 4096
#define FL__JOURNAL_HEAD_SIZE 72
#define FL__JOURNAL_BATCH_HEADER 24
#define FL__JOURNAL_NAME_MAX 32 /* With the terminator. */
#define FL__JOURNAL_RING_MIN ((uint64_t)128 << 10)
#define FL__JOURNAL_RING_MAX ((uint64_t)1 << 30)

struct fl__cursor;

struct fl__journal_head {
    uint64_t id, count, seed, ring_size, tail, synced;
    bool has_unwritten;
};

struct fl__journal_receipt {
    uint64_t count, previous;
    const uint8_t *ids;
    size_t ids_size;
};

/* Bytes that belong at an offset of a file. */
struct fl__file_extent {
    uint64_t offset;
    const uint8_t *data;
    uint32_t size, zeros;
};

struct fl__journal_record {
    uint64_t group;
    char name[FL__JOURNAL_NAME_MAX];
    struct fl__file_extent extent;
};

static inline uint64_t fl__journal_pages(uint64_t size) /* Rounds up. */
{
    return (size + FL__JOURNAL_PAGE - 1) / FL__JOURNAL_PAGE * FL__JOURNAL_PAGE;
}

size_t fl__journal_batch_max(uint64_t ring_size);
bool fl__journal_covers(const char *name); /* Whether writes to a file of this name may be journaled. */

void fl__journal_put_head(uint8_t out[FL__JOURNAL_HEAD_SIZE], const struct fl__journal_head *head);
/* FL_EDAMAGED, FL_EVERSION. */
FL_MUST_USE int fl__journal_get_head(const uint8_t in[FL__JOURNAL_HEAD_SIZE], struct fl__journal_head *out);

/* Fills in the header of a batch of `size` bytes, and the zeros after it. */
void fl__journal_seal_batch(uint8_t *batch, size_t size, uint64_t position, uint64_t seed);
/* The size of the batch at this offset of the file; 0: no intact one begins there. */
size_t fl__journal_get_batch(const uint8_t *file, const struct fl__journal_head *head, uint64_t offset,
                             uint64_t *position);

size_t fl__journal_record_size(const struct fl__journal_record *record);
/* Writes all but the data, and returns where that belongs. */
uint8_t *fl__journal_put_record(uint8_t *out, const struct fl__journal_record *record);
/* The data is borrowed from the cursor's bytes. False: malformed. */
FL_MUST_USE bool fl__journal_get_record(struct fl__cursor *in, struct fl__journal_record *out);

size_t fl__journal_receipt_size(const struct fl__journal_receipt *receipt);
void fl__journal_put_receipt(uint8_t *out, const struct fl__journal_receipt *receipt);
/* The ids are borrowed. False: the records begin with no receipt, and the cursor has not moved. */
FL_MUST_USE bool fl__journal_get_receipt(struct fl__cursor *in, struct fl__journal_receipt *out);

#endif
