/* reports.c - sends and keeps the reports on builds: see reports.h. */
#include "host/release/reports.h"

#include "host/net/channel.h"

#include <string.h>

#define NO_CHANNEL 0 /* No connection has this number. */

static bool is_connected(const struct fl__slot *slot)
{
    return slot->used && slot->is_up && slot->channel;
}

void fl__reports_tell(struct fl_node *node, const struct fl__release_report *own)
{
    struct fl__release_tasks *tasks = node->release.tasks;
    const bool has_changed = memcmp(own, &tasks->own, sizeof *own) != 0;
    tasks->own = *own;
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        const struct fl__slot *slot = &node->transport.slots[k];
        struct fl__release_peer *peer = &tasks->peers[k];
        if (has_changed)
            peer->told_channel = NO_CHANNEL;
        if (!is_connected(slot))
            continue;
        const bool has_report = peer->told_channel == slot->channel->number;
        if (has_report || !slot->channel->is_confirmed)
            continue;
        /* If the frame cannot be queued now, the next full turn tries again. */
        struct fl__buffer *control = fl__channel_control(slot->channel);
        if (control && fl__release_frame_put(control, own, &node->release.record) == FL_OK)
            peer->told_channel = slot->channel->number;
    }
}

int fl__reports_hear(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame,
                     struct fl__release_record *record)
{
    struct fl__release_peer *peer = &node->release.tasks->peers[slot - node->transport.slots];
    peer->heard_channel = NO_CHANNEL; /* A malformed frame may overwrite a part of the report. */
    if (fl__release_frame_get(frame, &peer->report, record) != FL_OK)
        return FL_EMESSAGE;
    peer->heard_channel = slot->channel->number;
    slot->replica->build = peer->report.build;
    slot->replica->standby =
        (struct fl__peer_standby){peer->report.mode == FL__RELEASE_STANDS_BY, peer->report.reached};
    return FL_OK;
}

struct fl__slot *fl__reports_slot(const struct fl_node *node, uint32_t place)
{
    for (uint32_t k = 0; k < node->transport.slot_count; k++) {
        struct fl__slot *slot = &node->transport.slots[k];
        if (is_connected(slot) && slot->member.id == node->roster.members[place].id)
            return slot;
    }
    return NULL;
}

static const struct fl__release_report *find_latest_report(const struct fl_node *node, uint32_t place)
{
    const struct fl__release_tasks *tasks = node->release.tasks;
    if (node->roster.members[place].is_witness)
        return NULL;
    if (node->roster.members[place].id == node->identity.incarnation)
        return &tasks->own;
    const struct fl__slot *slot = fl__reports_slot(node, place);
    if (!slot)
        return NULL;
    const struct fl__release_peer *peer = &tasks->peers[slot - node->transport.slots];
    if (peer->heard_channel != slot->channel->number)
        return NULL; /* The report came on an earlier connection. The peer may have another build by now. */
    return &peer->report;
}

const struct fl__release_report *fl__reports_of(const struct fl_node *node, uint32_t place)
{
    const struct fl__release_report *report = find_latest_report(node, place);
    return report && report->record == node->release.record.index ? report : NULL;
}

const struct fl__release_report *fl__reports_of_slot(const struct fl_node *node, const struct fl__slot *slot)
{
    const uint32_t place = fl__roster_place(&node->roster, slot->member.id);
    return place < node->roster.count ? fl__reports_of(node, place) : NULL;
}

bool fl__reports_have_majority(const struct fl_node *node, uint64_t build, uint64_t with, uint64_t without)
{
    uint64_t counts[FL_MEMBERS_MAX] = {0};
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl__release_report *report = fl__reports_of(node, k);
        counts[k] = report && report->build == build && (report->flags & (with | without)) == with;
    }
    return fl__roster_agree_on_state(&node->roster, counts) > 0;
}

const struct fl__release_report *fl__reports_find_other_standby(const struct fl_node *node)
{
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl__release_report *report = fl__reports_of(node, k);
        if (report && report->mode == FL__RELEASE_STANDS_BY && report->build != node->release.tasks->build.id)
            return report;
    }
    return NULL;
}

void fl__reports_check(const struct fl_node *node)
{
    const struct fl__release_report *own = &node->release.tasks->own;
    const bool has_state = (own->flags & FL__REPORT_HAS_STATE) != 0;
    const bool cannot_load = (own->flags & FL__REPORT_CANNOT_LOAD) != 0;
    /* P1 */
    if ((own->flags & FL__REPORT_RUNS) || own->stamped != 0)
        fl_assert(own->mode == FL__RELEASE_RUNS);
    /* P2 */
    if (has_state)
        fl_assert(own->mode == FL__RELEASE_STANDS_BY);
    if (cannot_load)
        fl_assert(own->mode == FL__RELEASE_STANDS_BY || own->mode == FL__RELEASE_ON_TRIAL);
    fl_assert(!(has_state && cannot_load));
    /* P3 */
    if (own->covered != 0)
        fl_assert(has_state);
}
