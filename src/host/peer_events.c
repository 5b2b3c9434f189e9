/* peer_events.c - passes each event of the transport to the module that handles it: see peer_events.h. */
#include "host/peer_events.h"

#include "host/common/options.h"
#include "host/driver.h"
#include "host/integrity/compare_states.h"
#include "host/integrity/log_repair.h"
#include "host/integrity/scrub.h"
#include "host/members/admin_forward.h"
#include "host/members/founding.h"
#include "host/members/greeting_events.h"
#include "host/members/poll.h"
#include "host/net/channel.h"
#include "host/node/clock_sync.h"
#include "host/node/core_status.h"
#include "host/node/events.h"
#include "host/node/host.h"
#include "host/node/lease.h"
#include "host/node/reads.h"
#include "host/on_disk/on_disk.h"
#include "host/release/release.h"
#include "host/replication/forward.h"
#include "host/replication/log_matching.h"
#include "host/replication/receiver.h"
#include "host/replication/stall.h"
#include "host/sleep.h"
#include "host/snapshot/receive.h"
#include "host/snapshot/send.h"

#define GROUP_KEEP_MAX ((size_t)8 << 10) /* Each of many groups would keep its largest buffers. */

static void on_up(void *context, struct fl__slot *slot)
{
    struct fl_node *node = context;
    slot->channel->part_size = fl__options_part_size(&node->options);
    if (node->share.budget)
        slot->channel->keep_max = GROUP_KEEP_MAX;
    slot->replica->probe_number = 0;
    slot->replica->choice = (struct fl__repair_choice){0};
    slot->replica->progress_asked = false;
    node->is_dirty = true;
}

static void on_down(void *context, struct fl__slot *slot)
{
    struct fl_node *node = context;
    fl__node_now(node);
    node->due = FL__DUE_ALL;
    slot->replica->told_channel = 0;
    slot->replica->last_at_loss = node->status.last;
    slot->replica->progress_asked = false;
    if (!node->raft || node->is_failed || node->is_closing)
        return;
    fl_raft_peer_down(node->raft, node->now, slot->member.id);
    fl__core_status_update(node);
}

/* A peer that takes part is up, once per connection. */
static void tell_up(struct fl_node *node, struct fl__slot *slot)
{
    if (!node->raft || !slot->is_up || !slot->state.takes_part ||
        slot->replica->told_channel == slot->channel->number)
        return;
    slot->replica->told_channel = slot->channel->number;
    slot->replica->match.sent_channel = 0; /* It has dropped a summary that came before it took part. */
    if (slot->replica->match.mismatch == 0)
        fl_raft_peer_up(node->raft, node->now, slot->member.id);
    fl__core_status_update(node);
    fl__events_up(node, slot);
}

static void on_state(void *context, struct fl__slot *slot)
{
    struct fl_node *node = context;
    node->due = FL__DUE_ALL;
    slot->replica->request_is_granted &= slot->state.wants_snapshot;
    fl__node_now(node);
    if (node->is_failed || node->is_closing)
        return;
    fl__founding_advance(node);
    tell_up(node, slot);
    if (slot->state.listens && node->raft && node->status.role == FL_LEADER) /* It may have begun just now. */
        fl__forward_hurry_to_listeners(node, node->status.last);
}

static int on_frame(void *context, struct fl__slot *slot, const struct fl__frame *frame)
{
    struct fl_node *node = context;
    if (node->is_failed || node->is_closing)
        return FL_OK;
    fl__node_now(node);
    node->is_dirty = true;
    if (frame->kind == FL__FRAME_SLEEP || frame->kind == FL__FRAME_WAKE)
        return fl__sleep_take(fl__driver_sleep(node), node, slot, frame);
    if (frame->kind != FL__FRAME_MESSAGE && frame->kind != FL__FRAME_CLOCKS)
        node->due |= frame->kind == FL__FRAME_FORWARD ? FL__DUE_ENTRIES : FL__DUE_ALL;
    if (frame->kind == FL__FRAME_SUMMARY)
        return fl__log_matching_take(node, slot, frame, !fl__snapshot_receive_is_busy(node));
    if (slot->replica->match.mismatch != 0)
        return FL_OK;
    switch (frame->kind) {
    case FL__FRAME_MESSAGE:
        fl__lease_check_clock(node);
        return fl__receiver_take(node, slot, frame);
    case FL__FRAME_FORWARD:
        return fl__forward_take(node, slot, frame);
    case FL__FRAME_FORWARD_REFUSED:
        return fl__forward_on_refused(node, frame);
    case FL__FRAME_PROGRESS_ASK:
        slot->replica->progress_asked = true;
        return FL_OK;
    case FL__FRAME_PROGRESS:
        return fl__reads_on_progress(node, slot, frame);
    case FL__FRAME_MOVING:
        fl__stall_hear(fl__driver_stall(node), node, slot);
        return FL_OK;
    case FL__FRAME_OFFER:
        return fl__snapshot_receive_offered(node, slot, frame);
    case FL__FRAME_ASK:
        return fl__snapshot_send_asked(node, slot, frame);
    case FL__FRAME_CHUNK:
        return fl__snapshot_receive_take(node, slot, frame) == FL_OK ? fl__scrub_take(node, slot, frame)
                                                                     : FL_EMESSAGE;
    case FL__FRAME_NOTED:
        return fl__compare_hear(node, slot, frame);
    case FL__FRAME_CHECKSUM:
        return fl__compare_hear_checksum(node, slot, frame);
    case FL__FRAME_VIEW_ASK:
    case FL__FRAME_VIEW:
        return fl__on_disk_take(node, slot, frame);
    case FL__FRAME_WANT:
        return fl__log_repair_wanted(node, slot, frame);
    case FL__FRAME_HAVE:
        return fl__log_repair_take(node, frame);
    case FL__FRAME_CLOCKS:
        return fl__clock_sync_hear(node, slot, frame);
    case FL__FRAME_RELEASE:
        return fl__release_hear(node, slot, frame);
    case FL__FRAME_ADMIN:
    case FL__FRAME_ADMIN_REPLY:
        return fl__admin_forward_take(node, slot, frame);
    case FL__FRAME_POLL:
    case FL__FRAME_POLL_ANSWER:
        return fl__poll_take(node, slot, frame);
    default:
        return FL_EMESSAGE;
    }
}

static void on_news(void *context, enum fl_node_event_kind kind, const char *name, int level,
                    const char *text)
{
    fl__tell(context, level, &(struct fl_node_event){.kind = kind, .peer = name}, "%s", text);
}

static struct fl__replica *claim_replica(void *context, uint32_t number)
{
    struct fl_node *node = context;
    struct fl__replica *replica = &node->replicas[number];
    if (number < node->transport.slot_count && replica->load.is_busy)
        return NULL;
    *replica = (struct fl__replica){0};
    return replica;
}

const struct fl__transport_events *fl__peer_events(void)
{
    static const struct fl__transport_events events = {
        .fill_hello = fl__greeting_events_fill_hello,
        .check = fl__greeting_events_check,
        .accepts_cluster = fl__greeting_events_accepts_cluster,
        .on_up = on_up,
        .on_down = on_down,
        .on_state = on_state,
        .on_frame = on_frame,
        .on_news = on_news,
        .claim_replica = claim_replica,
        .on_successor = fl__greeting_events_on_successor,
        .on_question = fl__greeting_events_on_question,
    };
    return &events;
}
