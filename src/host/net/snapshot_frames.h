/* snapshot_frames.h - encodes and decodes the frames that transfer a snapshot.
 *
 * The leader sends OFFER. The receiver then sends ASK for one range of the file after the other, and gets a
 * CHUNK for each. NOTED tells which snapshot a member has. All need protocol 2; snapshot_frames.c has the
 * byte formats. A malformed frame gives FL_EMESSAGE. */
#ifndef FL_HOST_NET_SNAPSHOT_FRAMES_H
#define FL_HOST_NET_SNAPSHOT_FRAMES_H

#include <fairlead/raft.h>

#include "base/copy_window.h"
#include "log/log.h"

/* A source queues so many requests of one member, and drops further ones. */
#define FL__SNAPSHOT_ASKS_MAX ((uint32_t)(FL__COPY_WINDOW_MAX / FL__CHUNK_SIZE))

struct fl__frame;

/* A snapshot that a member has. */
struct fl__offer {
    struct fl__snapshot_id snapshot;
    uint64_t head_size; /* Of one copy of the file's head. */
    fl_index compacted; /* The sender has the log after this entry. */
};
/* A request for a range of a snapshot's file. */
struct fl__snapshot_frame_ask {
    fl_index index;
    uint64_t id; /* The first half of the snapshot's. */
    uint64_t offset;
    uint32_t size;
};
/* The answer to such a request. */
struct fl__snapshot_frame {
    fl_index index;
    uint64_t id;
    uint64_t offset;
    const uint8_t *data;
    size_t size; /* 0: the member does not have this snapshot any more. */
};
void fl__snapshot_frame_put_offer(struct fl__buffer *out, const struct fl__offer *offer);
FL_MUST_USE int fl__snapshot_frame_get_offer(const struct fl__frame *frame, struct fl__offer *out);
void fl__snapshot_frame_put_noted(struct fl__buffer *out, const struct fl__snapshot_id *snapshot);
void fl__snapshot_frame_put_checksum(struct fl__buffer *out, const struct fl__snapshot_id *checksum);
/* Also for a CHECKSUM. */
FL_MUST_USE int fl__snapshot_frame_get_noted(const struct fl__frame *frame, struct fl__snapshot_id *out);
void fl__snapshot_frame_put_ask(struct fl__buffer *out, const struct fl__snapshot_frame_ask *ask);
FL_MUST_USE int fl__snapshot_frame_get_ask(const struct fl__frame *frame, struct fl__snapshot_frame_ask *out);
int fl__snapshot_frame_put(struct fl__buffer *out, const struct fl__snapshot_frame *chunk); /* FL_ENOMEM */
FL_MUST_USE int fl__snapshot_frame_get(const struct fl__frame *frame, struct fl__snapshot_frame *out);

#endif
