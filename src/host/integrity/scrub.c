/* scrub.c - reads all stored data once a week, to find latent damage while other members still have copies.
 *
 *     RESTING --a week--> READING_ENTRIES --> READING_CHUNKS --both snapshots are read--> RESTING
 *
 *     READING_CHUNKS --damage--> FETCHING --> OPENING --> WRITING --> CLOSING --> READING_CHUNKS
 *
 * Reads keep within options.scrub_rate, so that clients do not notice them. An entry that cannot be read
 * becomes a hole in the log, and log_repair.c takes over. A damaged chunk of a snapshot is fetched from a
 * member that has the same snapshot, and overwritten in place; a chunk covers whole pages, so the write
 * cannot harm its neighbours. If no member has the chunk, this node takes a new snapshot instead.
 *
 * A start reads the whole log and the newest snapshot, so the first scrub is due a week later. But if the
 * node can load no snapshot, a hurried scrub begins at once. It reads only the snapshots, from the chunk at
 * which the load failed, and has no rate limit.
 *
 * The groups of one process take turns, so that they do not all read at once.
 *
 *   SC1  The steps that write a chunk always have a disk operation in flight. RESTING and FETCHING have none.
 *   SC2  The buffer for a chunk exists during a repair, and what has been received fits into it. A resting
 *        scrub holds no buffer.
 *   SC3  A hurried scrub is under way, and reads no entries. */
#include "host/integrity/scrub.h"

#include "host/common/module.h"
#include "host/common/thread_check.h"
#include "host/net/channel.h"
#include "host/net/snapshot_frames.h"
#include "host/node/host.h"
#include "host/node/level.h"
#include "host/node/snapshot_files.h"
#include "host/replication/fatal.h"
#include "host/snapshot/inspect.h"
#include "host/snapshot/receive.h"
#include "host/snapshot/save.h"
#include "log/log.h"

#include <stdlib.h>
#include <string.h>

#define WEEK_US (UINT64_C(7) * 24 * 3600 * 1000000)
#define PIECE_SIZE ((uint64_t)256 << 10) /* The bytes of entries that are read in one step. */
#define CHUNKS 16                        /* Chunks that are checked in one step. */
#define PATIENCE 4   /* Requests for one chunk, to the members in turn; each waits an election time-out. */
#define KEPT_COUNT 2 /* A node keeps so many snapshots. */

enum step { RESTING, READING_ENTRIES, READING_CHUNKS, FETCHING, OPENING, WRITING, CLOSING };

struct fl__scrubber {
    bool cannot_repair; /* See fl__scrub_cannot_repair(). */
    enum step step;
    bool is_busy;          /* A disk operation is in flight. */
    bool is_hurried;       /* load.c waits for this scrub: see above. */
    bool is_planned;       /* `due_at` is set. */
    fl_time_us due_at;     /* When the next scrub begins. */
    fl_time_us next_at;    /* When the next step is due, or the request for a chunk has timed out. */
    fl_time_us turn_until; /* Until then, the other groups of the process wait for this scrub. */
    struct fl__wal_read read;
    fl_index next, last; /* Entries that come after the start are left to the next scrub. */
    /* The snapshot being checked (0: the newest; 1: the older one), and its next chunk. */
    uint32_t snapshot;
    struct fl__snapshot_id id;
    uint64_t chunk;
    uint64_t count;     /* Of the snapshot's chunks. */
    uint64_t read_size; /* The bytes that the last step has read. */
    bool has_head;      /* `count` is known. */
    int result;         /* Of the last step. */
    uint64_t checksum;  /* The expected checksum of that chunk. */
    size_t size;        /* Its size. */
    /* The chunk that is being fetched. */
    uint8_t *bytes;
    size_t received;
    uint32_t from;   /* The slot of the member that was asked last. */
    uint32_t asked;  /* The number of requests for this chunk. */
    bool has_failed; /* It could not be written. */
    struct fl_io_file *file;
    struct fl_io_op op;
    struct fl_io_buffer buffer;
    uint64_t found;           /* Damaged parts in this scrub. */
    uint64_t repaired_before; /* `repaired` when the hurried scrub began. */
    /* For the status. */
    uint64_t ended_us, found_last, repaired;
};

/* Pauses after `size` bytes were read, to keep within the rate. */
static void rest(struct fl_node *node, uint64_t size)
{
    const uint64_t rate = node->scrubber->is_hurried ? 0 : node->options.scrub_rate;
    node->scrubber->next_at = node->now + (rate > 0 ? size * 1000000 / rate : 0);
    fl__node_wake(node);
}

/* ------------------------------------------------------------------------------------------------ the log */

static bool is_hole(const struct fl_node *node, fl_index index)
{
    const struct fl__log_hole *hole;
    for (uint32_t k = 0; (hole = fl__wal_hole(node->wal, k)) && hole->index <= index; k++)
        if (hole->index == index)
            return true;
    return false;
}

static void on_read(struct fl__wal_read *read)
{
    struct fl_node *node = read->owner;
    struct fl__scrubber *scrubber = node->scrubber;
    uint64_t size = 0;
    scrubber->is_busy = false;
    fl__node_now(node);
    for (uint32_t k = 0; k < read->entry_count; k++) {
        size += read->entries[k]->size;
        fl__entry_release(read->entries[k]);
    }
    free(read->entries);
    scrubber->next += read->entry_count;
    /* A read that ends at damage succeeds, and the entry may be repaired before the next read. */
    const bool is_damaged = read->result == FL_EDAMAGED || is_hole(node, scrubber->next);
    if (is_damaged)
        scrubber->found++;
    /* The scrub passes over an entry that it cannot read, so that it ends even if that entry stays so. */
    if (is_damaged || read->entry_count == 0)
        scrubber->next++;
    rest(node, size);
}

/* Reads the next entries. False: the whole log has been read. */
static bool read_entries(struct fl_node *node)
{
    struct fl__scrubber *scrubber = node->scrubber;
    const fl_index gone = fl__wal_compacted(node->wal);
    if (scrubber->next <= gone)
        scrubber->next = gone + 1;
    if (scrubber->next > scrubber->last || scrubber->next > node->status.synced)
        return false;
    scrubber->is_busy = true;
    scrubber->read = (struct fl__wal_read){.first = scrubber->next,
                                           .last = node->status.synced,
                                           .size_max = PIECE_SIZE,
                                           .done = on_read,
                                           .owner = node};
    fl__wal_read(node->wal, &scrubber->read);
    return true;
}

/* ---------------------------------------------------------------------------------------------- snapshots */

/* Called by inspect.c, first with the head and then with each intact chunk. Remembers the size and checksum
 * of the next chunk, in case that one is damaged. */
static bool on_chunk(void *context, const struct fl_snapshot_view *view)
{
    struct fl__scrubber *scrubber = ((struct fl_node *)context)->scrubber;
    if (view->data) {
        scrubber->chunk++;
        scrubber->read_size += view->data_size;
    }
    scrubber->has_head = true;
    scrubber->count = view->checksum_count;
    if (scrubber->chunk < view->checksum_count) {
        const uint64_t left = view->size - scrubber->chunk * FL__CHUNK_SIZE;
        scrubber->checksum = view->checksums[scrubber->chunk];
        scrubber->size = left < FL__CHUNK_SIZE ? (size_t)left : FL__CHUNK_SIZE;
    }
    return true;
}

static void on_chunks(void *context, int result)
{
    struct fl_node *node = context;
    node->scrubber->is_busy = false;
    node->scrubber->result = result;
    rest(node, node->scrubber->read_size);
}

static void next_snapshot(struct fl__scrubber *scrubber)
{
    scrubber->snapshot++;
    scrubber->chunk = scrubber->count = 0;
    scrubber->has_head = false;
    scrubber->result = FL_OK;
}

/* The snapshot cannot be repaired: its head is unreadable, no member has the chunk, or the write has failed.
 * Takes a new snapshot if possible, and goes on to the next file. */
static void give_up_snapshot(struct fl_node *node)
{
    const bool can_save_state = node->applier.applying == FL__APPLYING_NOTHING && fl__node_is_sure(node);
    if (can_save_state && fl__level_has_snapshots(node))
        fl__save_begin(node);
    /* With no entry applied since the damaged snapshot, only a marker gives a new one. */
    if (node->scrubber->id.index == node->applier.applied && fl__node_is_sure(node))
        node->snapshots.wants_new_snapshot = true;
    node->scrubber->step = READING_CHUNKS;
    next_snapshot(node->scrubber);
}

static void fetch_chunk(struct fl_node *node);

/* Without the head of the snapshot, the checksum of a fetched chunk could not be verified. */
static void take_damage(struct fl_node *node)
{
    struct fl__scrubber *scrubber = node->scrubber;
    scrubber->found++;
    scrubber->result = FL_OK;
    scrubber->asked = 0;
    if (scrubber->has_head)
        fetch_chunk(node);
    else
        give_up_snapshot(node);
}

/* Checks the next chunks, or handles the damage that the last step found. False: both snapshots are done. */
static bool read_chunks(struct fl_node *node)
{
    struct fl__scrubber *scrubber = node->scrubber;
    struct fl__snapshot_id kept[KEPT_COUNT];
    fl__wal_snapshots(node->wal, kept);
    /* A missing file is damage only if the log still keeps that snapshot. Else a newer one has replaced
     * it. */
    const bool is_missing = scrubber->result == FL_ENOENT && scrubber->id.index >= kept[1].index;
    if (scrubber->result == FL_EDAMAGED || scrubber->result == FL_EIO || is_missing) {
        take_damage(node);
        return true;
    }
    /* Any other error says nothing about the file, which is left to the next scrub. */
    const bool is_at_end = scrubber->has_head && scrubber->chunk >= scrubber->count;
    if (scrubber->result != FL_OK || is_at_end)
        next_snapshot(scrubber);
    if (scrubber->snapshot >= KEPT_COUNT || kept[scrubber->snapshot].index == 0)
        return false;
    if (scrubber->chunk > 0 && !fl__snapshot_is_same(&scrubber->id, &kept[scrubber->snapshot]))
        return false; /* A new snapshot has been written meanwhile, and needs no scrub yet. */
    scrubber->id = kept[scrubber->snapshot];
    scrubber->read_size = 0;
    scrubber->is_busy = true;
    if (fl__inspect_begin(node, scrubber->id.index, scrubber->chunk, CHUNKS, on_chunk, on_chunks, node) !=
        FL_OK)
        on_chunks(node, FL_EBUSY);
    return true;
}

/* -------------------------------------------------------------------------------------- repairing a chunk */

/* The queue for a request to this member; NULL: the member cannot be asked now. */
static struct fl__buffer *find_queue(const struct fl__slot *slot)
{
    const bool is_connected = slot->used && slot->is_up && slot->channel;
    return is_connected ? fl__channel_control(slot->channel) : NULL;
}

/* Asks the members in turn. False: no member can be asked. */
static bool ask_next_member(struct fl_node *node)
{
    struct fl__scrubber *scrubber = node->scrubber;
    for (uint32_t k = 1; k <= node->transport.slot_count; k++) {
        const uint32_t at = (scrubber->from + k) % node->transport.slot_count;
        struct fl__buffer *control = find_queue(&node->transport.slots[at]);
        if (!control)
            continue;
        scrubber->from = at;
        scrubber->asked++;
        fl__snapshot_frame_put_ask(
            control, &(struct fl__snapshot_frame_ask){.index = scrubber->id.index,
                                                      .id = scrubber->id.id[0],
                                                      .offset = scrubber->chunk * FL__CHUNK_SIZE,
                                                      .size = (uint32_t)scrubber->size});
        return true;
    }
    return false;
}

/* Requests the chunk from the next connected member, or gives up after PATIENCE requests. */
static void fetch_chunk(struct fl_node *node)
{
    struct fl__scrubber *scrubber = node->scrubber;
    scrubber->step = FETCHING;
    scrubber->received = 0;
    scrubber->next_at = node->now + node->options.election_timeout_us;
    if (!scrubber->bytes)
        scrubber->bytes = malloc(FL__CHUNK_SIZE);
    const bool may_ask = scrubber->bytes && scrubber->asked < PATIENCE;
    if (!may_ask || !ask_next_member(node))
        give_up_snapshot(node);
}

static void on_step(struct fl_io_op *op);

static struct fl_io_op *begin_step(struct fl_node *node, enum step step)
{
    struct fl__scrubber *scrubber = node->scrubber;
    scrubber->step = step;
    scrubber->is_busy = true;
    scrubber->op = (struct fl_io_op){.done = on_step, .owner = node};
    return &scrubber->op;
}

static void on_step(struct fl_io_op *op)
{
    struct fl_node *node = op->owner;
    struct fl__scrubber *scrubber = node->scrubber;
    const struct fl_io_vtable *io = node->io->vtable;
    fl__node_now(node);
    fl__node_wake(node);
    scrubber->is_busy = false;
    if (op->result < 0)
        scrubber->has_failed = true;
    if (scrubber->step == OPENING && op->result >= 0) {
        scrubber->file = op->file;
        io->write(node->io, begin_step(node, WRITING), scrubber->file, &scrubber->buffer, 1,
                  scrubber->chunk * FL__CHUNK_SIZE, true);
        return;
    }
    if (scrubber->step == WRITING) {
        if (op->result >= 0)
            scrubber->repaired++;
        io->close_file(node->io, begin_step(node, CLOSING), scrubber->file);
        return;
    }
    scrubber->step = READING_CHUNKS; /* The rewritten chunk is read again. */
    if (scrubber->has_failed && !node->is_closing)
        give_up_snapshot(node);
}

/* Whether the frame has the next bytes of the chunk that is being fetched. Other CHUNK frames belong to the
 * transfer of a snapshot, or answer a request that has timed out. */
static bool is_awaited(const struct fl_node *node, const struct fl__slot *slot,
                       const struct fl__snapshot_frame *chunk)
{
    const struct fl__scrubber *scrubber = node->scrubber;
    if (scrubber->step != FETCHING || slot != &node->transport.slots[scrubber->from])
        return false;
    const bool is_of_snapshot = chunk->index == scrubber->id.index && chunk->id == scrubber->id.id[0];
    const bool is_next = chunk->offset == scrubber->chunk * FL__CHUNK_SIZE + scrubber->received;
    const bool fits = chunk->size <= scrubber->size - scrubber->received;
    return is_of_snapshot && is_next && fits;
}

int fl__scrub_take(struct fl_node *node, const struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__scrubber *scrubber = node->scrubber;
    struct fl__snapshot_frame chunk;
    char path[FL__PATH_MAX];
    if (fl__snapshot_frame_get(frame, &chunk) != FL_OK)
        return FL_EMESSAGE;
    if (!is_awaited(node, slot, &chunk))
        return FL_OK;
    if (chunk.size == 0) {
        fetch_chunk(node); /* That member does not have the snapshot. */
        return FL_OK;
    }
    memcpy(scrubber->bytes + scrubber->received, chunk.data, chunk.size);
    scrubber->received += chunk.size;
    if (scrubber->received < scrubber->size)
        return FL_OK;
    if (fl__snapshot_checksum(scrubber->bytes, scrubber->size) != scrubber->checksum) {
        fetch_chunk(node); /* That member's copy is damaged too. */
        return FL_OK;
    }
    scrubber->has_failed = false;
    scrubber->buffer = (struct fl_io_buffer){scrubber->bytes, scrubber->size};
    fl__snapshot_path(node->directory, scrubber->id.index, false, path, sizeof path);
    node->io->vtable->open(node->io, begin_step(node, OPENING), path, FL_IO_READ | FL_IO_WRITE);
    return FL_OK;
}

/* -------------------------------------------------------------------------------------------------- turns */

/* Keeps the other groups of the process from beginning their scrubs before `until`, but only within this
 * group's turn. The time is short, and is renewed in each step, so that a node that stops does not keep the
 * others waiting. */
static void hold_turn(struct fl_node *node, fl_time_us until)
{
    const fl_time_us turn_until = node->scrubber->turn_until;
    if (node->share.budget && node->now < turn_until)
        node->share.budget->scrubbed_until = until < turn_until ? until : turn_until;
}

static void finish(struct fl_node *node)
{
    struct fl__scrubber *scrubber = node->scrubber;
    scrubber->step = RESTING;
    hold_turn(node, 0);
    scrubber->turn_until = 0;
    free(scrubber->bytes);
    scrubber->bytes = NULL;
    if (scrubber->is_hurried) {
        /* If a member was there to ask, and no chunk was repaired, only a whole file can help. A hurried
         * scrub has not read everything, so the status does not count it. */
        scrubber->is_hurried = false;
        scrubber->cannot_repair =
            scrubber->repaired == scrubber->repaired_before && fl__peers_have_company(&node->transport);
        scrubber->next_at = node->now + node->options.election_timeout_us;
        return;
    }
    scrubber->is_planned = false;
    scrubber->ended_us = node->io->vtable->wall_clock_us(node->io);
    scrubber->found_last = scrubber->found;
    fl__tell(node, scrubber->found > 0 ? FL_LOG_WARN : FL_LOG_INFO,
             &(struct fl_node_event){.kind = FL_NODE_SCRUBBED, .entries = scrubber->found},
             "has scrubbed all its stored data: %llu parts were damaged",
             (unsigned long long)scrubber->found);
}

static void start(struct fl__scrubber *scrubber)
{
    scrubber->step = READING_ENTRIES;
    scrubber->next = 1;
    scrubber->found = 0;
    next_snapshot(scrubber);
    scrubber->snapshot = 0;
}

/* Begins at the chunk at which loading the newest snapshot failed. A regular scrub that is under way is given
 * up, because it may be slow or turned off. It is still due, and so begins again afterwards. */
static void start_hurried(struct fl_node *node)
{
    struct fl__scrubber *scrubber = node->scrubber;
    struct fl__snapshot_id kept[KEPT_COUNT];
    if (scrubber->step != RESTING)
        scrubber->next_at = 0; /* That pause was for the regular scrub's rate. */
    start(scrubber);
    fl__wal_snapshots(node->wal, kept);
    scrubber->id = kept[0];
    scrubber->chunk = node->snapshots.repair_chunk;
    scrubber->step = READING_CHUNKS;
    scrubber->is_hurried = true;
    scrubber->repaired_before = scrubber->repaired;
}

static bool needs_hurried_scrub(const struct fl_node *node)
{
    if (!fl__machine_state_has(&node->machine_state, FL__REASON_NO_SNAPSHOT))
        return false;
    if (fl__snapshot_receive_is_busy(node))
        return false; /* A whole snapshot is arriving. */
    /* A snapshot that a skip or a new release has made void would not be loaded even after its repair. */
    return !fl__node_is_void_at(node, fl__snapshot_files_newest(node).index);
}

static fl_time_us period_us(const struct fl_node *node)
{
    return node->options.scrub_every_us != 0 ? node->options.scrub_every_us : WEEK_US;
}

/* When the next regular scrub may begin. A scrub that is due waits for the turn of another group to end. */
static fl_time_us find_start_time(const struct fl_node *node)
{
    const struct fl__budget *budget = node->share.budget;
    const bool is_due = node->now >= node->scrubber->due_at;
    return is_due && budget ? budget->scrubbed_until : node->scrubber->due_at;
}

static void start_regular(struct fl_node *node)
{
    struct fl__scrubber *scrubber = node->scrubber;
    const struct fl__budget *budget = node->share.budget;
    if (budget) /* A turn is at most an equal share of the period, so that each group gets one. */
        scrubber->turn_until = node->now + period_us(node) / budget->node_count;
    start(scrubber);
    scrubber->last = node->status.synced;
}

/* A step that has nothing left to do passes on to the next step at once. */
static void take_step(struct fl_node *node)
{
    struct fl__scrubber *scrubber = node->scrubber;
    if (scrubber->step == FETCHING)
        fetch_chunk(node); /* The member has not answered in time. */
    if (scrubber->step == READING_ENTRIES && !read_entries(node))
        scrubber->step = READING_CHUNKS;
    if (scrubber->step == READING_CHUNKS && !scrubber->is_busy && !read_chunks(node))
        finish(node);
}

fl_time_us fl__scrub_look(struct fl_node *node)
{
    struct fl__scrubber *scrubber = node->scrubber;
    if (!fl__machine_state_is_discarded(&node->machine_state))
        scrubber->cannot_repair = false;
    if (!node->raft || scrubber->is_busy)
        return UINT64_MAX;
    if (!scrubber->is_hurried && needs_hurried_scrub(node))
        start_hurried(node);
    const bool is_turned_off = node->options.scrub_rate == 0;
    if (is_turned_off && !scrubber->is_hurried)
        return UINT64_MAX;
    if (!scrubber->is_planned) {
        scrubber->is_planned = true;
        scrubber->due_at = node->now + period_us(node);
    }
    if (scrubber->step == RESTING) {
        const fl_time_us start_at = find_start_time(node);
        if (node->now < start_at)
            return start_at;
        start_regular(node);
    }
    hold_turn(node, node->now + 2 * node->options.election_timeout_us);
    if (node->now < scrubber->next_at)
        return scrubber->next_at;
    take_step(node);
    if (scrubber->is_busy)
        return UINT64_MAX; /* The end of the disk operation wakes the node. */
    return scrubber->step == RESTING ? scrubber->due_at : scrubber->next_at;
}

bool fl__scrub_cannot_repair(const struct fl_node *node)
{
    return node->scrubber->cannot_repair;
}

bool fl__scrub_is_busy(const struct fl_node *node)
{
    return node->scrubber->is_busy;
}

struct fl__scrubbed fl__scrub_last(const struct fl_node *node)
{
    const struct fl__scrubber *scrubber = node->scrubber;
    return (struct fl__scrubbed){.ended_us = scrubber->ended_us,
                                 .found = scrubber->found_last,
                                 .repaired = scrubber->repaired,
                                 .is_under_way = scrubber->step != RESTING};
}

int fl_node_scrub_rate(struct fl_node *node, uint64_t rate)
{
    fl_require_arguments(node);
    fl__thread_check(node->io, __func__);
    if (node->is_closing)
        return FL_ESTOPPED;
    node->options.scrub_rate = rate;
    node->scrubber->next_at = 0;
    fl__node_wake(node);
    return FL_OK;
}

static void release(struct fl_node *node)
{
    free(node->scrubber->bytes);
}

static void check(const struct fl_node *node)
{
    const struct fl__scrubber *scrubber = node->scrubber;
    switch (scrubber->step) {
    case RESTING:
        fl_assert(!scrubber->is_busy);    /* SC1 */
        fl_assert(!scrubber->bytes);      /* SC2 */
        fl_assert(!scrubber->is_hurried); /* SC3 */
        break;
    case READING_ENTRIES:
        fl_assert(!scrubber->is_hurried); /* SC3 */
        break;
    case READING_CHUNKS:
        break;
    case FETCHING:
        fl_assert(!scrubber->is_busy);                                      /* SC1 */
        fl_assert(scrubber->bytes && scrubber->received <= scrubber->size); /* SC2 */
        fl_assert(scrubber->size <= FL__CHUNK_SIZE);                        /* SC2 */
        break;
    case OPENING:
    case WRITING:
    case CLOSING:
        fl_assert(scrubber->is_busy);                                       /* SC1 */
        fl_assert(scrubber->bytes && scrubber->received == scrubber->size); /* SC2 */
        break;
    }
}

const struct fl__module fl__scrub_module = {
    .state_offset = offsetof(struct fl_node, scrubber),
    .state_size = sizeof(struct fl__scrubber),
    .is_busy = fl__scrub_is_busy,
    .release = release,
    .check = check,
};
