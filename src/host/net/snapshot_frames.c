/* snapshot_frames.c - the byte formats of the frames that transfer a snapshot (protocol 2).
 *
 * A member that lacks compacted entries is offered a snapshot, and requests its file range by range: first
 * the head, which has the checksums of all chunks, and then the state.
 *
 * OFFER says which snapshot its sender has.
 *     0  8  index of its last entry
 *     8  8  the entry's term
 *    16  8  size of the state
 *    24 16  its id
 *    40  8  size of the file's head
 *    48  8  the sender's last compacted entry, unless that is 0
 *
 * ASK wants bytes of its file.
 *     0  8  index
 *     8  8  first half of the id
 *    16  8  offset in the file
 *    24  4  size, at most FL__CHUNK_SIZE
 *
 * CHUNK answers, in one frame or in several that follow each other. Without bytes: the sender has no such
 * snapshot, or cannot read it.
 *     0  8  index
 *     8  8  first half of the id
 *    16  8  offset in the file
 *    24  -  the bytes
 *
 * NOTED tells of a snapshot that its sender has, so that members can compare their states.
 *     0 40  as in OFFER
 *
 * CHECKSUM, of protocol 4, tells the checksum of a state at a marker.
 *     0 40  as in OFFER. The id is the checksum, and the version of the program. The size is 0; from level 16
 *           on, it is the last entry whose results on the sender differed from the log's digests, if any */
#include "host/net/snapshot_frames.h"

#include "host/net/frame.h"

static void put_snapshot(struct fl__buffer *out, const struct fl__snapshot_id *snapshot)
{
    fl__buffer_number(out, snapshot->index, 8);
    fl__buffer_number(out, snapshot->term, 8);
    fl__buffer_number(out, snapshot->size, 8);
    fl__buffer_number(out, snapshot->id[0], 8);
    fl__buffer_number(out, snapshot->id[1], 8);
}

/* False: the fields are malformed. */
static bool get_snapshot(struct fl__cursor *cursor, struct fl__snapshot_id *out)
{
    out->index = fl__cursor_number(cursor, 8);
    out->term = fl__cursor_number(cursor, 8);
    out->size = fl__cursor_number(cursor, 8);
    out->id[0] = fl__cursor_number(cursor, 8);
    out->id[1] = fl__cursor_number(cursor, 8);
    return !cursor->failed && out->index > 0 && out->term > 0 && out->size < UINT64_MAX / 4;
}

void fl__snapshot_frame_put_offer(struct fl__buffer *out, const struct fl__offer *offer)
{
    size_t begin = fl__frame_begin(out, FL__FRAME_OFFER);
    put_snapshot(out, &offer->snapshot);
    fl__buffer_number(out, offer->head_size, 8);
    if (offer->compacted != 0)
        fl__buffer_number(out, offer->compacted, 8);
    (void)fl__frame_end(out, begin, 0);
}

int fl__snapshot_frame_get_offer(const struct fl__frame *frame, struct fl__offer *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    bool is_legal = get_snapshot(&cursor, &out->snapshot);
    out->head_size = fl__cursor_number(&cursor, 8);
    out->compacted = cursor.left >= 8 ? fl__cursor_number(&cursor, 8) : 0;
    is_legal = is_legal && out->head_size > 0 && out->head_size < UINT32_MAX;
    return cursor.failed || !is_legal ? FL_EMESSAGE : FL_OK;
}

static void put_id(struct fl__buffer *out, enum fl__frame_kind kind, const struct fl__snapshot_id *snapshot)
{
    size_t begin = fl__frame_begin(out, kind);
    put_snapshot(out, snapshot);
    (void)fl__frame_end(out, begin, 0);
}

void fl__snapshot_frame_put_noted(struct fl__buffer *out, const struct fl__snapshot_id *snapshot)
{
    put_id(out, FL__FRAME_NOTED, snapshot);
}

void fl__snapshot_frame_put_checksum(struct fl__buffer *out, const struct fl__snapshot_id *checksum)
{
    put_id(out, FL__FRAME_CHECKSUM, checksum);
}

int fl__snapshot_frame_get_noted(const struct fl__frame *frame, struct fl__snapshot_id *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    return get_snapshot(&cursor, out) ? FL_OK : FL_EMESSAGE;
}

void fl__snapshot_frame_put_ask(struct fl__buffer *out, const struct fl__snapshot_frame_ask *ask)
{
    size_t begin = fl__frame_begin(out, FL__FRAME_ASK);
    fl__buffer_number(out, ask->index, 8);
    fl__buffer_number(out, ask->id, 8);
    fl__buffer_number(out, ask->offset, 8);
    fl__buffer_number(out, ask->size, 4);
    (void)fl__frame_end(out, begin, 0);
}

int fl__snapshot_frame_get_ask(const struct fl__frame *frame, struct fl__snapshot_frame_ask *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    out->index = fl__cursor_number(&cursor, 8);
    out->id = fl__cursor_number(&cursor, 8);
    out->offset = fl__cursor_number(&cursor, 8);
    out->size = (uint32_t)fl__cursor_number(&cursor, 4);
    bool is_legal = out->size > 0 && out->size <= FL__CHUNK_SIZE && out->offset < UINT64_MAX / 2;
    return cursor.failed || !is_legal ? FL_EMESSAGE : FL_OK;
}

int fl__snapshot_frame_put(struct fl__buffer *out, const struct fl__snapshot_frame *chunk)
{
    size_t begin = fl__frame_begin(out, FL__FRAME_CHUNK);
    fl__buffer_number(out, chunk->index, 8);
    fl__buffer_number(out, chunk->id, 8);
    fl__buffer_number(out, chunk->offset, 8);
    fl__buffer_put(out, chunk->data, chunk->size);
    return fl__frame_end(out, begin, 0);
}

int fl__snapshot_frame_get(const struct fl__frame *frame, struct fl__snapshot_frame *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    out->index = fl__cursor_number(&cursor, 8);
    out->id = fl__cursor_number(&cursor, 8);
    out->offset = fl__cursor_number(&cursor, 8);
    out->size = cursor.left;
    out->data = fl__cursor_bytes(&cursor, cursor.left);
    return cursor.failed || out->size > FL__CHUNK_SIZE ? FL_EMESSAGE : FL_OK;
}
