/* frame.c - the byte format between peers.
 *
 * A connection carries frames in both directions, the first in each being a greeting (hello_frame.c).
 * Numbers are little-endian; a text is its size in 2 bytes, then that many bytes without zeros.
 *
 *     0  8  checksum: XXH3-64 of the bytes [8, 24 + meta size)
 *     8  4  size of the whole frame, header and bodies included
 *    12  4  meta size
 *    16  4  group: 0
 *    20  1  kind: enum fl__frame_kind
 *    21  3  checksum of the bytes [8, 21): the low 24 bits of their XXH3-64. A damaged size is known at once,
 *           and nobody waits for bytes that never come
 *    24  -  meta, by kind as below
 *     -  -  bodies: of a MESSAGE its entries', one after the other; of a PART some bytes of another frame
 *
 * REFUSE ends a connection.
 *     0  1  enum fl__refusal
 *     1  2  lowest protocol
 *     3  2  highest protocol
 *     5 16  with FL__REFUSED_SUCCESSOR only: the sender's cluster id
 *
 * STATE follows the greeting, and each change.
 *     0  1  flags: 1 takes part, 2 founded, 4 its disk is full, 8 it is drained, 16 it wants a snapshot,
 *           32 somebody listens there, 64 it has found damage, 128 a snapshot is being saved
 *     1  1  enum fl__free_space
 *     2  8  index of the snapshot that it is receiving; 0: none
 *    10  8  index of the fatal entry at which it has stopped; 0: none
 *    18  1  flags: 1 it had applied that entry before, 2 the entry holds no command, 4 it awaits a repair,
 *           8 it wants a comparison of states
 *    19  8  index of the newest committed configuration that decided a skip; 0: none
 *    27  1  enum fl_obstacle
 *    28  -  text: its zone; may be empty
 *     -  1  flags: 1 its disk hangs, 2 it is unfit to lead, 4 it lacks a good state, 8 it cannot catch
 *           up, 16 it is unfit but could hand over, 32 it leads one of many groups, and
 *           sends STATE again when that ends, 64 its state differs from a connected member's,
 *           128 it is a witness without a fault that forbids it to lead
 *     -  1  the number of members that it reaches, itself included
 *     -  4  the time of a sync on its disk, in milliseconds; 0: that disk is fast
 *     -  4  if it leads, the longest such time that its peers report; else 0
 *     -  4  the bytes of entries that its log has room for; 0: no limit
 *     -  4  if it leads, the room that a waiting command needs; else 0
 *     -  1  enum fl_resource: what it lacks, if its disk counts as full
 *     -  1  1 if its disk has just refused more room; else 0
 *     -  8  the entry up to which it has stored the committed log, at least
 *     -  8  the last entry that it has applied
 *     -  1  1 if it probes client addresses, and expects probes; else 0
 *     -  8  a hash of the ids in its configuration, in their order; 0 if it has no results
 *     -  2  bit k: it connects to the client address of member k of that configuration
 *     -  2  bit k: it fails to connect to that address
 *     -  4  its apply window, in entries after that one; 0: no limit
 *     -  1  1 if it could not succeed a dead leader; else 0
 *     -  1  the size of a server's local values, then those; absent in protocol 9
 *
 * PING has no meta: an idle connection shows that it lives.
 *
 * MESSAGE is one struct fl_message.
 *     0  1  type
 *     1  1  flags, see below
 *     2  2  zero
 *     4  4  runs
 *     8  4  runs of its outline
 *    12  4  entries
 *    16  -  from, to, term, boot, prev, prev term, last, commit, held, number, round, stamp: 8 each
 *   112  -  the outline, if present: low, low term, top, last, durable: 8 each
 *     -  -  the runs, then the outline's runs: term 8, first 8
 *     -  -  for each entry of (prev, last]: checksum of its body 8, size of its body 4, kind 1, zero 3
 *   The bodies are outside the frame's checksum: each has its own, made where the entry was made, and is
 *   hashed once on each node that receives it.
 *
 * FORWARD carries commands to the leader of a term.
 *     0  8  term
 *     8  8  boot
 *    16  4  count, then for each: sequence 8, size 4, data
 *
 * FORWARD_REFUSED says that the leader did not append them and never will.
 *     0  8  term
 *     8  8  boot
 *    16  8  first sequence
 *    24  8  last sequence
 *    32  4  the error, negated
 *
 * PROGRESS_ASK has no meta. PROGRESS answers: count 1, then the last durable index of each voter, 8 each.
 *
 * Protocol 2 adds three.
 *
 * PART carries the next bytes of a frame that is too large to keep others waiting, and has no meta. The parts
 * of one frame come in order, with small frames between them, and end where that frame's own header says;
 * frame_kinds.h lists the kinds that it may have. Their bytes are checked as that frame's.
 *
 * MOVING has no meta. A follower tells its leader that it receives or stores something large; a leader tells
 * a member whose commands it has that they get on (stall.c).
 *
 * SLEEP and WAKE, of protocol 7, have no meta. They begin and end the sleep of an idle group (host/sleep.h).
 *
 * OFFER, ASK and CHUNK bring a snapshot: see snapshot_frames.c.
 *
 * CLOCKS goes ahead of a VOTE_REPLY, and to the leader with answers to its heartbeats (clock_sync.c).
 *     0  8  the log's clock, as the sender reckons it; 0: it cannot
 *     8  8  the sender's wall clock
 *    16  8  the term of the leader whose clock the sender estimates
 *    24  8  the highest time that this leader has sent it. Members before protocol 8 omit and ignore both
 *
 * Protocol 3 adds WANT and HAVE, for entries that a disk has lost: see log_repair.c. */
#include "host/net/frame.h"

#include "host/common/options.h"

#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define MESSAGE_FIXED_SIZE 112
#define OUTLINE_FIXED_SIZE 40
#define RUN_SIZE 16
#define ENTRY_SIZE 16

enum message_flag {
    MESSAGE_GRANTED = 1,
    MESSAGE_REJECTED = 2,
    MESSAGE_OUTLINE = 4,
    MESSAGE_LOW_IS_FLOOR = 8,
    MESSAGE_FLAGS = 15,
};

/* ------------------------------------------------------------------------------------------------- frames */

#define ROW(name, number, has_bodies, may_be_in_parts) [name] = {has_bodies, may_be_in_parts},
static const struct {
    bool has_bodies, may_be_in_parts;
} kinds[] = {FL__FRAME_KINDS(ROW)};

static bool is_in_range(unsigned kind)
{
    return kind > 0 && kind < sizeof kinds / sizeof *kinds;
}

bool fl__frame_may_be_in_parts(const uint8_t header[FL__FRAME_HEADER_SIZE])
{
    return is_in_range(header[20]) && kinds[header[20]].may_be_in_parts;
}

bool fl__frame_has_payload(const uint8_t header[FL__FRAME_HEADER_SIZE])
{
    const bool has_bodies = fl__load32(header + 8) - FL__FRAME_HEADER_SIZE > fl__load32(header + 12);
    return header[20] == FL__FRAME_MESSAGE ? has_bodies : fl__frame_may_be_in_parts(header);
}

static uint32_t header_checksum(const uint8_t *header)
{
    return (uint32_t)XXH3_64bits(header + 8, 13) & 0xffffff;
}

int fl__frame_size(const uint8_t *data, size_t size, size_t size_max, size_t *frame_size)
{
    *frame_size = 0;
    if (size < FL__FRAME_HEADER_SIZE)
        return FL_OK;
    if (fl__load32(data + 20) >> 8 != header_checksum(data))
        return FL_EMESSAGE;
    size_t whole = fl__load32(data + 8);
    if (whole < FL__FRAME_HEADER_SIZE)
        return FL_EMESSAGE;
    if (whole > size_max)
        return FL_ETOOBIG;
    *frame_size = whole;
    return FL_OK;
}

/* Both checksums, the header's own first: the other one covers it. */
static void sign(uint8_t *header, size_t meta_size)
{
    fl__store32(header + 20, header[20] | header_checksum(header) << 8);
    fl__store64(header, XXH3_64bits(header + 8, FL__FRAME_HEADER_SIZE - 8 + meta_size));
}

int fl__frame_open(const uint8_t *data, size_t frame_size, struct fl__frame *out)
{
    size_t meta_size = fl__load32(data + 12);
    if (meta_size > frame_size - FL__FRAME_HEADER_SIZE)
        return FL_EMESSAGE;
    if (XXH3_64bits(data + 8, FL__FRAME_HEADER_SIZE - 8 + meta_size) != fl__load64(data))
        return FL_EMESSAGE;
    if (fl__load32(data + 16) != FL__GROUP)
        return FL_EMESSAGE;
    const uint8_t *meta = data + FL__FRAME_HEADER_SIZE;
    *out = (struct fl__frame){
        .kind = data[20],
        .meta = meta,
        .meta_size = meta_size,
        .bodies = meta + meta_size,
        .bodies_size = frame_size - FL__FRAME_HEADER_SIZE - meta_size,
    };
    bool known = is_in_range(out->kind);
    bool has_bodies = known && kinds[out->kind].has_bodies;
    return known && (out->bodies_size == 0 || has_bodies) ? FL_OK : FL_EMESSAGE;
}

int fl__frame_open_part(const uint8_t *header, size_t frame_size, size_t *size)
{
    struct fl__frame frame;
    *size = 0;
    if (header[20] != FL__FRAME_PART)
        return FL_OK;
    if (fl__load32(header + 12) != 0 || frame_size == FL__FRAME_HEADER_SIZE)
        return FL_EMESSAGE;
    *size = frame_size - FL__FRAME_HEADER_SIZE;
    return fl__frame_open(header, frame_size, &frame); /* Without a meta it reads no further. */
}

void fl__frame_make_part(uint8_t header[FL__FRAME_HEADER_SIZE], size_t size)
{
    memset(header, 0, FL__FRAME_HEADER_SIZE);
    fl__store32(header + 16, FL__GROUP);
    header[20] = FL__FRAME_PART;
    fl__store32(header + 8, (uint32_t)(FL__FRAME_HEADER_SIZE + size));
    sign(header, 0);
}

size_t fl__frame_begin(struct fl__buffer *out, enum fl__frame_kind kind)
{
    size_t begin = out->size;
    uint8_t *header = fl__buffer_extend(out, FL__FRAME_HEADER_SIZE);
    if (header) {
        memset(header, 0, FL__FRAME_HEADER_SIZE);
        fl__store32(header + 16, FL__GROUP);
        header[20] = (uint8_t)kind;
    }
    return begin;
}

int fl__frame_end(struct fl__buffer *out, size_t begin, size_t bodies_size)
{
    if (out->failed) {
        out->size = begin;
        out->failed = false;
        return FL_ENOMEM;
    }
    uint8_t *header = out->data + begin;
    size_t size = out->size - begin;
    fl__store32(header + 8, (uint32_t)(size + bodies_size));
    fl__store32(header + 12, (uint32_t)(size - FL__FRAME_HEADER_SIZE));
    sign(header, size - FL__FRAME_HEADER_SIZE);
    return FL_OK;
}

/* ------------------------------------------------------------------------------------ refusals and states */

void fl__frame_put_refuse(struct fl__buffer *out, enum fl__refusal why, const uint8_t cluster_id[16])
{
    size_t begin = fl__frame_begin(out, FL__FRAME_REFUSE);
    fl__buffer_number(out, why, 1);
    fl__buffer_number(out, FL__PROTOCOL_MIN, 2);
    fl__buffer_number(out, FL__PROTOCOL_MAX, 2);
    if (why == FL__REFUSED_SUCCESSOR)
        fl__buffer_put(out, cluster_id, 16);
    (void)fl__frame_end(out, begin, 0);
}

int fl__frame_get_refuse(const struct fl__frame *frame, struct fl__refuse *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    out->why = (enum fl__refusal)fl__cursor_number(&cursor, 1);
    out->protocol_min = (uint16_t)fl__cursor_number(&cursor, 2);
    out->protocol_max = (uint16_t)fl__cursor_number(&cursor, 2);
    for (size_t k = 0; k < sizeof out->cluster_id; k++)
        out->cluster_id[k] = out->why == FL__REFUSED_SUCCESSOR ? (uint8_t)fl__cursor_number(&cursor, 1) : 0;
    return cursor.failed ? FL_EMESSAGE : FL_OK;
}

void fl__frame_put_state(struct fl__buffer *out, const struct fl__peer_state *standing)
{
    size_t begin = fl__frame_begin(out, FL__FRAME_STATE);
    uint32_t flags = standing->takes_part * 1u + standing->founded * 2u + standing->is_full * 4u +
                     standing->is_drained * 8u + standing->wants_snapshot * 16u + standing->listens * 32u +
                     standing->has_damage * 64u + standing->is_saving * 128u;
    fl__buffer_number(out, flags, 1);
    fl__buffer_number(out, standing->space, 1);
    fl__buffer_number(out, standing->receiving, 8);
    fl__buffer_number(out, standing->halt.index, 8);
    fl__buffer_number(out,
                      standing->halt.was_applied * 1u + standing->halt.is_tick * 2u +
                          standing->awaits_repair * 4u + standing->wants_comparison * 8u,
                      1);
    fl__buffer_number(out, standing->skip_decided, 8);
    fl__buffer_number(out, standing->obstacle, 1);
    fl__buffer_text(out, standing->zone);
    fl__buffer_number(out,
                      standing->health.is_hung * 1u + standing->health.is_unfit * 2u +
                          standing->health.lacks_state * 4u + standing->health.cannot_catch_up * 8u +
                          standing->health.can_pass_on * 16u + standing->leads * 32u +
                          standing->health.state_differs * 64u + standing->health.is_sound_witness * 128u,
                      1);
    fl__buffer_number(out, standing->health.reach, 1);
    fl__buffer_number(out, standing->health.sync_us / 1000, 4);
    fl__buffer_number(out, standing->health.peer_sync_us / 1000, 4);
    fl__buffer_number(out, standing->room, 4);
    fl__buffer_number(out, standing->wanted_room, 4);
    fl__buffer_number(out, standing->lacks, 1);
    fl__buffer_number(out, standing->is_room_final, 1);
    fl__buffer_number(out, standing->stored, 8);
    fl__buffer_number(out, standing->applied, 8);
    fl__buffer_number(out, standing->client_probes.is_enabled, 1);
    fl__buffer_number(out, standing->client_probes.roster_hash, 8);
    fl__buffer_number(out, standing->client_probes.reached, 2);
    fl__buffer_number(out, standing->client_probes.unreached, 2);
    fl__buffer_number(out, standing->health.apply_window, 4);
    fl__buffer_number(out, standing->health.cannot_succeed, 1);
    fl__buffer_number(out, standing->local_values.size, 1);
    for (uint8_t k = 0; k < standing->local_values.size; k++)
        fl__buffer_number(out, (uint8_t)standing->local_values.data[k], 1);
    (void)fl__frame_end(out, begin, 0);
}

static void get_client_probes(struct fl__cursor *cursor, struct fl__client_probes *out)
{
    out->is_enabled = fl__cursor_number(cursor, 1) & 1;
    out->roster_hash = fl__cursor_number(cursor, 8);
    out->reached = (uint16_t)fl__cursor_number(cursor, 2);
    out->unreached = (uint16_t)fl__cursor_number(cursor, 2);
}

/* A later version may tell more than this one has room for. */
static void get_local_values(struct fl__cursor *cursor, struct fl__peer_values *out)
{
    for (uint64_t left = fl__cursor_number(cursor, 1); left > 0; left--) {
        const char byte = (char)fl__cursor_number(cursor, 1);
        if (out->size < sizeof out->data)
            out->data[out->size++] = byte;
    }
}

int fl__frame_get_state(const struct fl__frame *frame, struct fl__peer_state *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    uint64_t flags = fl__cursor_number(&cursor, 1);
    *out = (struct fl__peer_state){.takes_part = flags & 1,
                                   .founded = flags & 2,
                                   .is_full = flags & 4,
                                   .is_drained = flags & 8,
                                   .wants_snapshot = flags & 16,
                                   .listens = flags & 32,
                                   .has_damage = flags & 64,
                                   .is_saving = flags & 128};
    out->space = fl__cursor_number(&cursor, 1) == FL__SPACE_AMPLE ? FL__SPACE_AMPLE : FL__SPACE_LITTLE;
    out->receiving = fl__cursor_number(&cursor, 8);
    out->halt.index = fl__cursor_number(&cursor, 8);
    flags = fl__cursor_number(&cursor, 1);
    out->halt.was_applied = flags & 1;
    out->halt.is_tick = flags & 2;
    out->awaits_repair = flags & 4;
    out->wants_comparison = flags & 8;
    out->skip_decided = fl__cursor_number(&cursor, 8);
    /* A later version may know more obstacles, and allow more in a zone. */
    const uint64_t obstacle = fl__cursor_number(&cursor, 1);
    const bool is_known = obstacle <= FL_OBSTACLE_NO_QUORUM || obstacle == FL_OBSTACLE_CLIENT_PORT;
    out->obstacle = is_known ? (enum fl_obstacle)obstacle : FL_OBSTACLE_UNKNOWN;
    fl__cursor_text(&cursor, out->zone, sizeof out->zone);
    if (!fl__options_is_name(out->zone))
        memset(out->zone, 0, sizeof out->zone);
    flags = fl__cursor_number(&cursor, 1);
    out->health.is_hung = flags & 1;
    out->health.is_unfit = flags & 2;
    out->health.lacks_state = flags & 4;
    out->health.state_differs = flags & 64;
    out->health.is_sound_witness = flags & 128;
    out->health.cannot_catch_up = flags & 8;
    out->health.can_pass_on = flags & 16;
    out->leads = flags & 32;
    out->health.reach = (uint32_t)fl__cursor_number(&cursor, 1);
    out->health.sync_us = fl__cursor_number(&cursor, 4) * 1000;
    out->health.peer_sync_us = fl__cursor_number(&cursor, 4) * 1000;
    out->room = (uint32_t)fl__cursor_number(&cursor, 4);
    out->wanted_room = (uint32_t)fl__cursor_number(&cursor, 4);
    const uint64_t lacks = fl__cursor_number(&cursor, 1);
    out->lacks = lacks <= FL_RESOURCE_PERMISSION ? (enum fl_resource)lacks : FL_RESOURCE_SPACE;
    out->is_room_final = fl__cursor_number(&cursor, 1) & 1;
    out->stored = fl__cursor_number(&cursor, 8);
    out->applied = fl__cursor_number(&cursor, 8);
    get_client_probes(&cursor, &out->client_probes);
    out->health.apply_window = (uint32_t)fl__cursor_number(&cursor, 4);
    out->health.cannot_succeed = fl__cursor_number(&cursor, 1) & 1;
    if (cursor.left > 0)
        get_local_values(&cursor, &out->local_values);
    return cursor.failed ? FL_EMESSAGE : FL_OK;
}

void fl__frame_put_empty(struct fl__buffer *out, enum fl__frame_kind kind)
{
    size_t begin = fl__frame_begin(out, kind);
    (void)fl__frame_end(out, begin, 0);
}

/* ----------------------------------------------------------------------------------------------- messages */

static uint64_t store_entries(uint8_t *at, struct fl__entry *const *entries, uint32_t count)
{
    uint64_t size = 0;
    for (uint32_t k = 0; k < count; k++, at += ENTRY_SIZE) {
        fl__store64(at, entries[k]->checksum);
        fl__store32(at + 8, entries[k]->size);
        fl__store32(at + 12, (uint32_t)entries[k]->kind);
        size += entries[k]->size;
    }
    return size;
}

static uint8_t *store_runs(uint8_t *at, const struct fl_run *runs, uint32_t count)
{
    for (uint32_t k = 0; k < count; k++, at += RUN_SIZE) {
        fl__store64(at, runs[k].term);
        fl__store64(at + 8, runs[k].first);
    }
    return at;
}

static uint8_t *store_numbers(uint8_t *at, const uint64_t *numbers, size_t count)
{
    for (size_t k = 0; k < count; k++, at += 8)
        fl__store64(at, numbers[k]);
    return at;
}

int fl__frame_put_message(struct fl__buffer *out, const struct fl_message *message,
                          struct fl__entry *const *entries, uint32_t entry_count)
{
    const struct fl_outline *outline = &message->outline;
    uint32_t outline_runs = outline->present ? outline->run_count : 0;
    size_t size = MESSAGE_FIXED_SIZE + (outline->present ? OUTLINE_FIXED_SIZE : 0) +
                  (size_t)(message->run_count + outline_runs) * RUN_SIZE + (size_t)entry_count * ENTRY_SIZE;
    size_t begin = fl__frame_begin(out, FL__FRAME_MESSAGE);
    uint8_t *at = fl__buffer_extend(out, size);
    if (!at)
        return fl__frame_end(out, begin, 0);
    at[0] = (uint8_t)message->type;
    at[1] = (uint8_t)((message->granted ? MESSAGE_GRANTED : 0) | (message->rejected ? MESSAGE_REJECTED : 0) |
                      (outline->present ? MESSAGE_OUTLINE : 0) |
                      (outline->present && outline->low_is_floor ? MESSAGE_LOW_IS_FLOOR : 0));
    at[2] = at[3] = 0;
    fl__store32(at + 4, message->run_count);
    fl__store32(at + 8, outline_runs);
    fl__store32(at + 12, entry_count);
    const uint64_t numbers[] = {message->from, message->to,        message->term,  message->boot,
                                message->prev, message->prev_term, message->last,  message->commit,
                                message->held, message->number,    message->round, message->stamp};
    at = store_numbers(at + 16, numbers, sizeof numbers / sizeof *numbers);
    if (outline->present) {
        const uint64_t fixed[] = {outline->low, outline->low_term, outline->top, outline->last,
                                  outline->durable};
        at = store_numbers(at, fixed, sizeof fixed / sizeof *fixed);
    }
    at = store_runs(at, message->runs, message->run_count);
    at = store_runs(at, outline->runs, outline_runs);
    uint64_t bodies_size = store_entries(at, entries, entry_count);
    return fl__frame_end(out, begin, bodies_size);
}

static void get_runs(struct fl__cursor *cursor, struct fl_run *runs, uint32_t count)
{
    const uint8_t *at = fl__cursor_bytes(cursor, (size_t)count * RUN_SIZE);
    for (uint32_t k = 0; at && k < count; k++, at += RUN_SIZE)
        runs[k] = (struct fl_run){.term = fl__load64(at), .first = fl__load64(at + 8)};
}

/* The entries' table, and where in the bodies each begins; together they are all there is. */
static int get_entries(const struct fl__frame *frame, struct fl__cursor *cursor, uint32_t count,
                       struct fl__frame_entry *entries)
{
    const uint8_t *at = fl__cursor_bytes(cursor, (size_t)count * ENTRY_SIZE);
    if (cursor->failed || cursor->left > 0)
        return FL_EMESSAGE;
    struct fl__cursor bodies = fl__cursor_of(frame->bodies, frame->bodies_size);
    for (uint32_t k = 0; k < count; k++, at += ENTRY_SIZE) {
        uint32_t kind = fl__load32(at + 12);
        if (kind < FL_ENTRY_COMMAND || kind > FL_ENTRY_CONFIGURATION)
            return FL_EMESSAGE;
        entries[k] = (struct fl__frame_entry){
            .checksum = fl__load64(at), .size = fl__load32(at + 8), .kind = (enum fl_entry_kind)kind};
        entries[k].body = fl__cursor_bytes(&bodies, entries[k].size);
    }
    return bodies.failed || bodies.left > 0 ? FL_EMESSAGE : FL_OK;
}

static void get_outline(struct fl__cursor *cursor, struct fl__message_space *space, uint32_t run_count,
                        struct fl_outline *out)
{
    out->low = fl__cursor_number(cursor, 8);
    out->low_term = fl__cursor_number(cursor, 8);
    out->top = fl__cursor_number(cursor, 8);
    out->last = fl__cursor_number(cursor, 8);
    out->durable = fl__cursor_number(cursor, 8);
    out->run_count = run_count;
    out->runs = run_count > 0 ? space->outline_runs : NULL;
}

/* Only these carry entries, and then all of (prev, last]. */
static bool is_entry_count_right(const struct fl_message *message, uint32_t count)
{
    bool carries = message->type == FL_MSG_APPEND || message->type == FL_MSG_FETCH_REPLY;
    return count == 0 ? !carries || message->last == message->prev
                      : carries && message->last > message->prev && message->last - message->prev == count;
}

int fl__frame_get_message(const struct fl__frame *frame, struct fl__message_space *space,
                          struct fl_message *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    *out = (struct fl_message){.type = (enum fl_message_type)fl__cursor_number(&cursor, 1)};
    uint64_t flags = fl__cursor_number(&cursor, 1);
    uint64_t zero = fl__cursor_number(&cursor, 2);
    uint32_t run_count = (uint32_t)fl__cursor_number(&cursor, 4);
    uint32_t outline_runs = (uint32_t)fl__cursor_number(&cursor, 4);
    space->entry_count = (uint32_t)fl__cursor_number(&cursor, 4);
    if (zero != 0 || flags > MESSAGE_FLAGS || run_count > FL__FRAME_RUNS_MAX ||
        outline_runs > FL__FRAME_RUNS_MAX || space->entry_count > FL__FRAME_ENTRIES_MAX)
        return FL_EMESSAGE;
    uint64_t *const numbers[] = {&out->from, &out->to,        &out->term,  &out->boot,
                                 &out->prev, &out->prev_term, &out->last,  &out->commit,
                                 &out->held, &out->number,    &out->round, &out->stamp};
    const size_t number_count = sizeof numbers / sizeof *numbers;
    const uint8_t *at = fl__cursor_bytes(&cursor, 8 * number_count);
    for (size_t k = 0; at && k < number_count; k++)
        *numbers[k] = fl__load64(at + 8 * k);
    out->granted = flags & MESSAGE_GRANTED;
    out->rejected = flags & MESSAGE_REJECTED;
    out->outline.present = flags & MESSAGE_OUTLINE;
    out->outline.low_is_floor = flags & MESSAGE_LOW_IS_FLOOR;
    if (out->outline.present)
        get_outline(&cursor, space, outline_runs, &out->outline);
    else if (outline_runs > 0 || out->outline.low_is_floor)
        return FL_EMESSAGE;
    get_runs(&cursor, space->runs, run_count);
    get_runs(&cursor, space->outline_runs, outline_runs);
    out->run_count = run_count;
    out->runs = run_count > 0 ? space->runs : NULL;
    int result = get_entries(frame, &cursor, space->entry_count, space->entries);
    return result == FL_OK && is_entry_count_right(out, space->entry_count) ? FL_OK : FL_EMESSAGE;
}

/* ------------------------------------------------------------------------------------- forwarded commands */

size_t fl__frame_begin_forward(struct fl__buffer *out, fl_term term, uint64_t boot)
{
    size_t begin = fl__frame_begin(out, FL__FRAME_FORWARD);
    fl__buffer_number(out, term, 8);
    fl__buffer_number(out, boot, 8);
    fl__buffer_number(out, 0, 4);
    return begin;
}

void fl__frame_put_command(struct fl__buffer *out, uint64_t sequence, const void *data, size_t size)
{
    fl__buffer_number(out, sequence, 8);
    fl__buffer_number(out, size, 4);
    fl__buffer_put(out, data, size);
}

int fl__frame_end_forward(struct fl__buffer *out, size_t begin, uint32_t count)
{
    if (!out->failed)
        fl__store32(out->data + begin + FL__FRAME_HEADER_SIZE + 16, count);
    return fl__frame_end(out, begin, 0);
}

int fl__frame_get_forward(const struct fl__frame *frame, struct fl__forward *out)
{
    out->commands = fl__cursor_of(frame->meta, frame->meta_size);
    out->term = fl__cursor_number(&out->commands, 8);
    out->boot = fl__cursor_number(&out->commands, 8);
    out->count = (uint32_t)fl__cursor_number(&out->commands, 4);
    return out->commands.failed ? FL_EMESSAGE : FL_OK;
}

int fl__frame_get_command(struct fl__forward *forward, uint64_t *sequence, const uint8_t **data,
                          uint32_t *size)
{
    *sequence = fl__cursor_number(&forward->commands, 8);
    *size = (uint32_t)fl__cursor_number(&forward->commands, 4);
    *data = fl__cursor_bytes(&forward->commands, *size);
    return forward->commands.failed ? FL_EMESSAGE : FL_OK;
}

void fl__frame_put_forward_refused(struct fl__buffer *out, const struct fl__forward_refused *refused)
{
    size_t begin = fl__frame_begin(out, FL__FRAME_FORWARD_REFUSED);
    fl__buffer_number(out, refused->term, 8);
    fl__buffer_number(out, refused->boot, 8);
    fl__buffer_number(out, refused->first, 8);
    fl__buffer_number(out, refused->last, 8);
    fl__buffer_number(out, (uint64_t)-refused->error, 4);
    (void)fl__frame_end(out, begin, 0);
}

int fl__frame_get_forward_refused(const struct fl__frame *frame, struct fl__forward_refused *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    out->term = fl__cursor_number(&cursor, 8);
    out->boot = fl__cursor_number(&cursor, 8);
    out->first = fl__cursor_number(&cursor, 8);
    out->last = fl__cursor_number(&cursor, 8);
    uint64_t error = fl__cursor_number(&cursor, 4);
    bool known = error >= 1 && error <= 255;
    out->error = known ? -(int)error : FL_EREFUSED;
    return cursor.failed || out->first > out->last ? FL_EMESSAGE : FL_OK;
}

void fl__frame_put_progress(struct fl__buffer *out, const fl_index *durable, uint32_t count)
{
    size_t begin = fl__frame_begin(out, FL__FRAME_PROGRESS);
    fl__buffer_number(out, count, 1);
    for (uint32_t k = 0; k < count; k++)
        fl__buffer_number(out, durable[k], 8);
    (void)fl__frame_end(out, begin, 0);
}

int fl__frame_get_progress(const struct fl__frame *frame, fl_index durable[FL_MEMBERS_MAX], uint32_t *count)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    *count = (uint32_t)fl__cursor_number(&cursor, 1);
    if (*count > FL_MEMBERS_MAX)
        return FL_EMESSAGE;
    for (uint32_t k = 0; k < *count; k++)
        durable[k] = fl__cursor_number(&cursor, 8);
    return cursor.failed ? FL_EMESSAGE : FL_OK;
}

void fl__frame_put_clocks(struct fl__buffer *out, const struct fl__clocks *clocks)
{
    size_t begin = fl__frame_begin(out, FL__FRAME_CLOCKS);
    fl__buffer_number(out, clocks->time_us, 8);
    fl__buffer_number(out, clocks->wall_us, 8);
    fl__buffer_number(out, clocks->sample_term, 8);
    fl__buffer_number(out, clocks->sample_us, 8);
    (void)fl__frame_end(out, begin, 0);
}

int fl__frame_get_clocks(const struct fl__frame *frame, struct fl__clocks *out)
{
    struct fl__cursor cursor = fl__cursor_of(frame->meta, frame->meta_size);
    out->time_us = fl__cursor_number(&cursor, 8);
    out->wall_us = fl__cursor_number(&cursor, 8);
    const bool has_sample = frame->meta_size > 16;
    out->sample_term = has_sample ? fl__cursor_number(&cursor, 8) : 0;
    out->sample_us = has_sample ? fl__cursor_number(&cursor, 8) : 0;
    return cursor.failed ? FL_EMESSAGE : FL_OK;
}
