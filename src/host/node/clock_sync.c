/* clock_sync.c - collects the voters' clock readings, from which a leader sets the log's clock and its date.
 *
 * A reading (struct fl__clocks) is a node's estimate of the log's clock, and its wall clock. A node sends one
 * before each vote reply, and before an append reply at most once per heartbeat interval. So a new leader has
 * the readings of its electing voters, and starts the log's clock from them (clock_quorum.c).
 *
 * The entry that opens the term carries the date offset: the date minus the log's clock. The leader appends a
 * new offset when a majority of the wall clocks has been on one side of the date for a whole second. So one
 * late message, or a clock that is briefly wrong while it is set, changes nothing.
 *
 * At level 1 the readings are sent, but not used. */
#include "host/node/clock_sync.h"

#include "host/common/module.h"
#include "host/net/channel.h"
#include "host/node/clock_quorum.h"
#include "host/node/host.h"
#include "log/log.h"

#define SECOND_US ((fl_time_us)1000000)
#define TOLD_US (10 * SECOND_US) /* Older readings are ignored. */

/* On a leader: how a majority of the wall clocks differs from the log's date. */
struct fl__clock_sync {
    int side;         /* -1: they are earlier than the date; 1: later; 0: neither. */
    fl_time_us since; /* When `side` last changed. */
    fl_time_us at;    /* The time of the last check. */
};

/* ------------------------------------------------------------------------------------------------ reading */

uint64_t fl__clock_sync_time(const struct fl_node *node)
{
    fl_time_us now = node->io->vtable->now(node->io);
    return fl__node_has_two_clocks(node)
               ? fl__clock_look(&node->clock, now)
               : fl__clock_peek(&node->clock, now, node->io->vtable->wall_clock_us(node->io));
}

uint64_t fl__clock_sync_wall(const struct fl_node *node)
{
    return fl__clock_sync_time(node) + (uint64_t)fl__wall_at(&node->wall, node->status.last);
}

static struct fl__clocks read_own(const struct fl_node *node)
{
    return (struct fl__clocks){.time_us = fl__clock_reckon(&node->clock, node->now),
                               .wall_us = node->io->vtable->wall_clock_us(node->io),
                               .sample_term = node->clock.sample_term,
                               .sample_us = node->clock.sample_us};
}

/* ------------------------------------------------------------------------------------ exchanging readings */

void fl__clock_sync_tell(struct fl_node *node, struct fl__slot *slot, const struct fl_message *message)
{
    bool is_vote = message->type == FL_MSG_VOTE_REPLY;
    bool is_answer = message->type == FL_MSG_APPEND_REPLY &&
                     node->now - slot->replica->clocks_told_at >= node->options.heartbeat_us;
    struct fl__buffer *control =
        slot->channel && (is_vote || is_answer) ? fl__channel_control(slot->channel) : NULL;
    if (!control)
        return;
    const struct fl__clocks own = read_own(node);
    fl__frame_put_clocks(control, &own);
    slot->replica->clocks_told_at = node->now;
}

int fl__clock_sync_hear(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl__clocks clocks;
    if (fl__frame_get_clocks(frame, &clocks) != FL_OK)
        return FL_EMESSAGE;
    slot->replica->clocks = clocks;
    slot->replica->clocks_at = node->now;
    return FL_OK;
}

/* The voters' recent readings, extrapolated to now; this node's comes first. Returns their number. */
static uint32_t gather(const struct fl_node *node, struct fl__clocks out[FL_MEMBERS_MAX])
{
    uint32_t count = 0;
    if (fl__roster_is_voter(&node->roster, node->identity.incarnation))
        out[count++] = read_own(node);
    for (uint32_t k = 0; k < node->transport.slot_count && count < FL_MEMBERS_MAX; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        fl_time_us age = node->now - slot->replica->clocks_at;
        if (!slot->used || slot->replica->clocks_at == 0 || age > TOLD_US ||
            !fl__roster_is_voter(&node->roster, slot->member.id))
            continue;
        out[count] = slot->replica->clocks;
        out[count].time_us += slot->replica->clocks.time_us != 0 ? age : 0;
        out[count++].wall_us += age;
    }
    return count;
}

/* The date offset that the voters' wall clocks support now. */
static int64_t choose_date(struct fl_node *node)
{
    struct fl__clocks told[FL_MEMBERS_MAX];
    uint32_t count = gather(node, told);
    return fl__clock_quorum_wall(told, count, fl__roster_voters(&node->roster) / 2 + 1, fl__node_time(node),
                                 fl__wall_at(&node->wall, node->status.last));
}

/* ------------------------------------------------------------------------------------------------ leading */

void fl__clock_sync_begin(struct fl_node *node)
{
    struct fl__clocks told[FL_MEMBERS_MAX];
    uint32_t count = gather(node, told);
    fl__clock_turn(&node->clock, node->status.term);
    *node->clock_sync = (struct fl__clock_sync){.at = node->now};
    if (fl__node_has_two_clocks(node) && count > 0)
        fl__clock_lead(&node->clock, node->now,
                       fl__clock_quorum_time(told, count, node->clock.last_us,
                                             fl__wall_at(&node->wall, node->status.last)));
}

void fl__clock_sync_open(struct fl_node *node, fl_index index, struct fl__buffer *data)
{
    uint8_t date[FL__DATE_SIZE];
    if (!fl__node_has_two_clocks(node))
        return;
    fl__wall_encode(choose_date(node), date);
    fl__buffer_put(data, date, sizeof date);
    if (fl__wall_take(&node->wall, index, FL_ENTRY_NOOP, date, sizeof date) != FL_OK)
        data->failed = true;
}

int fl__clock_sync_accept(struct fl_node *node, const struct fl__entry *entry)
{
    size_t size;
    const uint8_t *data = fl__entry_data(entry, &size);
    if (entry->index <= node->status.last)
        fl__clock_cut(&node->clock);
    fl__clock_observe(&node->clock, node->now, entry->time_us);
    return fl__wall_take(&node->wall, entry->index, entry->kind, data, size);
}

/* ------------------------------------------------------------------------------------ correcting the date */

static bool may_correct(const struct fl_node *node)
{
    return node->status.role == FL_LEADER && !node->status.is_transferring && fl__node_is_founded(node) &&
           fl__node_has_two_clocks(node);
}

bool fl__clock_sync_look(struct fl_node *node, int64_t *ahead_us)
{
    struct fl__clock_sync *watch = node->clock_sync;
    if (node->now - watch->at < node->options.heartbeat_us || !may_correct(node))
        return false;
    watch->at = node->now;
    int64_t before_us = fl__wall_at(&node->wall, node->status.last);
    *ahead_us = choose_date(node);
    int side = (*ahead_us > before_us) - (*ahead_us < before_us);
    if (side != watch->side)
        watch->since = node->now;
    watch->side = side;
    return side != 0 && node->now - watch->since >= SECOND_US;
}

bool fl__clock_sync_is_off(struct fl_node *node)
{
    return may_correct(node) && choose_date(node) != fl__wall_at(&node->wall, node->status.last);
}

void fl__clock_sync_corrected(struct fl_node *node)
{
    node->clock_sync->side = 0;
}

fl_time_us fl__clock_sync_deadline(const struct fl_node *node)
{
    /* fl__clock_sync_look() does nothing within a heartbeat interval, so an earlier timer would spin. */
    const fl_time_us pause_us =
        node->options.heartbeat_us > SECOND_US ? node->options.heartbeat_us : SECOND_US;
    return may_correct(node) ? node->clock_sync->at + pause_us : UINT64_MAX;
}

const struct fl__module fl__clock_sync_module = {
    .state_offset = offsetof(struct fl_node, clock_sync),
    .state_size = sizeof(struct fl__clock_sync),
};
