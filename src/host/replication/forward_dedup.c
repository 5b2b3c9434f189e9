/* forward_dedup.c - remembers the last forwarded command that this leader has taken from each origin.
 *
 * A member sends its commands again over each new connection. The leader of a term knows a command by its
 * origin, the origin's process and its sequence number. The list is kept apart from the slots, because those
 * come and go with changes of members and addresses while the commands stay the same.
 *
 * An origin is forgotten only when it can send nothing more in this term: it is no member, and has no
 * slot.
 *
 * A refusal may be lost with its connection. If no later command is appended, the log does not tell the
 * origin either. So the latest refusals are repeated for duplicates. */
#include "host/replication/forward_dedup.h"

#include "host/node/host.h"

static bool may_come_back(struct fl_node *node, fl_id id)
{
    return fl__roster_find(&node->roster, id) || fl__transport_slot(&node->transport, id);
}

/* The origin's place in the list, or a free one; FL__FORWARD_DEDUP_MAX: there is none. */
static uint32_t find(const struct fl__forward_dedup *dedup, struct fl_node *node, fl_id id)
{
    for (uint32_t k = 0; k < dedup->count; k++)
        if (dedup->list[k].id == id)
            return k;
    if (dedup->count < FL__FORWARD_DEDUP_MAX)
        return dedup->count;
    for (uint32_t k = 0; k < dedup->count; k++)
        if (!may_come_back(node, dedup->list[k].id))
            return k;
    return FL__FORWARD_DEDUP_MAX;
}

bool fl__forward_dedup_take(struct fl__forward_dedup *dedup, struct fl_node *node,
                            const struct fl__slot *slot, uint64_t sequence)
{
    if (dedup->term != node->status.term) {
        dedup->term = node->status.term;
        dedup->count = 0;
    }
    uint32_t k = find(dedup, node, slot->member.id);
    fl_assert(k < FL__FORWARD_DEDUP_MAX); /* There are more places than members and connections. */
    struct fl__forward_origin *origin = &dedup->list[k];
    if (k == dedup->count || origin->id != slot->member.id || origin->boot != slot->boot)
        *origin = (struct fl__forward_origin){.id = slot->member.id, .boot = slot->boot};
    dedup->count += k == dedup->count;
    if (sequence <= origin->last)
        return false;
    origin->last = sequence;
    return true;
}

static struct fl__forward_origin *find_process(struct fl__forward_dedup *dedup, fl_id id, uint64_t boot)
{
    for (uint32_t k = 0; k < dedup->count; k++)
        if (dedup->list[k].id == id && dedup->list[k].boot == boot)
            return &dedup->list[k];
    return NULL;
}

void fl__forward_dedup_note_refusal(struct fl__forward_dedup *dedup,
                                    const struct fl__forward_refused *refused, fl_id id)
{
    struct fl__forward_origin *origin = find_process(dedup, id, refused->boot);
    if (!origin || refused->term != dedup->term)
        return;
    if (refused->last + 1 == origin->refused_first) /* It has waited for room, and a later one did not. */
        origin->refused_first = refused->first;
    if (refused->first <= origin->refused_last)
        return;
    if (refused->first != origin->refused_last + 1 || origin->error == FL_OK)
        origin->refused_first = refused->first;
    origin->refused_last = refused->last;
    origin->error = refused->error;
}

int fl__forward_dedup_find_refusal(struct fl__forward_dedup *dedup, const struct fl__slot *slot,
                                   uint64_t sequence)
{
    const struct fl__forward_origin *origin = find_process(dedup, slot->member.id, slot->boot);
    return origin && sequence >= origin->refused_first && sequence <= origin->refused_last ? origin->error
                                                                                           : FL_OK;
}
