/* greeting.c - who is at the other end, and which connection of a pair stays.
 *
 * Whoever dialled says hello first, the other answers; each checks the other's protocol, cluster, name and
 * incarnation, and either goes on with a STATE or refuses, saying why. Each kind of refusal is logged once
 * per outage on both sides, not with each attempt.
 *
 * Both sides dial, so two connections of one pair may stand for a moment. The one dialled by the lower name
 * stays, which both sides decide alike; but one on which nothing was heard lately does not defend its
 * place: its other end may not know of it any more.
 *
 * A connection belongs to an incarnation. Only while a member's is not known, at the founding, its name is
 * enough. Who is in no list of members that we know may be in a newer one, and is let in while it is
 * connected: it may need our vote, lead, or want to send us the log. The driver decides that.
 *
 * Somebody may only ask who is there (probe.c): then the answer is all.
 *
 * A member has one process. If a connection comes from another process of the same incarnation (another
 * boot nonce) while the first is heard, the newcomer is refused: most likely the data directory was copied.
 * Since the first may just have died unnoticed, that is an alarm only if it is heard after the refusal. */
#include "host/net/greeting.h"

#include "host/common/limits.h"
#include "host/net/address_hints.h"
#include "host/net/certificate.h"
#include "host/net/channel.h"
#include "host/net/frame.h"
#include "host/net/frame_kinds.h"
#include "host/net/peer.h"
#include "host/net/probe.h"
#include "host/net/transport.h"

#include <stdio.h>
#include <string.h>

#define FINISH_MAX_US ((fl_time_us)1000000)
#define REFUSED_FAILURES 7 /* As many as make the wait before the next attempt the longest. */
#define STRANGER_EVERY_US ((fl_time_us)60000000)

/* True also where nothing is encrypted. */
static bool has_certificate_of_slot(struct fl__transport *transport, const struct fl__channel *channel)
{
    struct fl__hello wanted = {0};
    memcpy(wanted.name, channel->slot->member.name, sizeof wanted.name);
    return fl__certificate_check(transport, channel, &wanted) == FL__REFUSED_NOT;
}

/* Whether the other end may know this node's pass: it has greeted as a member, or has shown the certificate
 * of the one that was dialled. Anybody may ask who is there. */
static bool may_have_pass(struct fl__transport *transport, const struct fl__channel *channel)
{
    return channel->slot && (channel->is_greeted || has_certificate_of_slot(transport, channel));
}

static void fill_question(const struct fl__transport *transport, const struct fl__probe *probe,
                          struct fl__hello *hello)
{
    hello->is_question = true;
    hello->asks_to_join = probe->asks_to_join;
    hello->joins_as_learner = probe->joins_as_learner;
    hello->only_adds = probe->only_adds;
    hello->login.is_shown = probe->login.is_shown;
    /* A certificate takes the place of the password. The question leaves before the other end is known. */
    if (!fl__certificate_is_required(transport))
        hello->login = probe->login;
}

/* `question` is the probe that this greeting answers, or NULL. */
static void send_hello(struct fl__transport *transport, struct fl__channel *channel, const char *target,
                       const struct fl__hello *question)
{
    struct fl__buffer *control = fl__channel_control(channel);
    if (!control)
        return;
    struct fl__hello hello = {.protocol_min = FL__PROTOCOL_MIN, .protocol_max = FL__PROTOCOL_MAX};
    transport->events->fill_hello(transport->context, &hello);
    (void)snprintf(hello.target, sizeof hello.target, "%s", target);
    const struct fl__slot *slot = channel->slot;
    hello.target_id = target[0] != '\0' && slot && slot->is_listed ? slot->member.id : 0;
    if (channel->probe)
        fill_question(transport, channel->probe, &hello);
    if (question && transport->events->on_question)
        transport->events->on_question(transport->context, question, &hello);
    fl__address_hints_tell(transport, channel, &hello);
    if (!may_have_pass(transport, channel))
        hello.pass = 0;
    fl__frame_put_hello(control, &hello);
}

void fl__greeting_send(struct fl__transport *transport, struct fl__channel *channel, const char *target)
{
    send_hello(transport, channel, target, NULL);
}

/* -------------------------------------------------------------------------------------------------- words */

#define SNAPSHOTS_DIFFER                                                                                     \
    "only one of the two state machines has called fl_node_on_disk(); run the same program on all members"
#define APPLICATIONS_DIFFER "the two nodes run different applications; run the same program on all members"
#define CLUSTERS_DIFFER                                                                                      \
    "it belongs to another cluster: an address or a cluster id is wrong, or one cluster was restored, "      \
    "recovered, or created by accident from empty directories. Keep all directories, and run `fairlead doctor`"
#define LINEAGES_DIFFER                                                                                      \
    "the two nodes belong to different clusters with the same id: one was probably created by accident, "    \
    "from empty directories. Keep all directories, and run `fairlead doctor`"
#define WITNESS_NO_SNAPSHOTS                                                                                 \
    "one of the two nodes is a witness, which needs snapshots, and the state machine of the other has "      \
    "none; call fl_node_snapshots(), or run a data node in place of the witness"
#define WITNESS_ON_DISK                                                                                      \
    "one of the two nodes is a witness, and the other keeps its state on disk, which a witness cannot "      \
    "copy; run a data node in place of the witness"

/* Why this node refuses a peer. add_peers_remedy() continues the text. */
static const char *why_we_refuse(enum fl__refusal why)
{
    switch (why) {
    case FL__REFUSED_VERSION:
        return FL__PROTOCOLS_DIFFER;
    case FL__REFUSED_CLUSTER:
        return CLUSTERS_DIFFER;
    case FL__REFUSED_NOT_MEMBER:
        return "no member of this cluster has that name";
    case FL__REFUSED_INCARNATION:
        return "its data directory was emptied or replaced";
    case FL__REFUSED_DUPLICATE:
        return "another process with the same identity is connected; if the data directory was copied, stop "
               "one of the two processes permanently";
    case FL__REFUSED_SELF:
        return "the connection leads back to this node itself; check the members' addresses";
    case FL__REFUSED_WRONG_NAME:
        return "an unexpected member answers at the address; check the members' addresses";
    case FL__REFUSED_ROLLBACK:
        return "its data directory holds older data than before: its term is older than one that it had "
               "reached; it must not vote again with this directory";
    case FL__REFUSED_LEVEL:
        return "its version is too old: the cluster has changed to formats that it cannot read";
    case FL__REFUSED_REMOVED:
        return "it is no longer a member: it was removed or replaced";
    case FL__REFUSED_OTHER:
        return "it looks for another member of the same name";
    case FL__REFUSED_NO_MEMBERS_CERTIFICATE:
        return "its certificate is not a member's certificate";
    case FL__REFUSED_CLUSTERS_CERTIFICATE:
        return "its certificate is for another cluster";
    case FL__REFUSED_OTHERS_CERTIFICATE:
        return "its certificate is for a member with another name";
    case FL__REFUSED_SUCCESSOR:
        return "it belongs to the cluster from which this one was recovered";
    case FL__REFUSED_SNAPSHOTS:
        return SNAPSHOTS_DIFFER;
    case FL__REFUSED_APPLICATION:
        return APPLICATIONS_DIFFER;
    case FL__REFUSED_LINEAGE:
        return LINEAGES_DIFFER;
    case FL__REFUSED_WITNESS_NO_SNAPSHOTS:
        return WITNESS_NO_SNAPSHOTS;
    case FL__REFUSED_WITNESS_ON_DISK:
        return WITNESS_ON_DISK;
    case FL__REFUSED_NOT:
        break;
    }
    return "for a reason that this version does not know";
}

/* Why a peer refuses this node. its_remedy() continues the text. */
static const char *why_it_refuses(enum fl__refusal why)
{
    switch (why) {
    case FL__REFUSED_VERSION:
        return FL__PROTOCOLS_DIFFER;
    case FL__REFUSED_CLUSTER:
        return CLUSTERS_DIFFER;
    case FL__REFUSED_NOT_MEMBER:
        return "it knows no member with the name of this node; this node is excluded";
    case FL__REFUSED_INCARNATION:
        return "this data directory is not the one that the cluster knows for this node's name: it was "
               "emptied or replaced; put the old one back, or ";
    case FL__REFUSED_DUPLICATE:
        return "another process with the identity of this node is connected to it; if the data directory was "
               "copied, stop one of the two processes permanently";
    case FL__REFUSED_SELF:
        return "its address leads back to this node; check the members' addresses";
    case FL__REFUSED_WRONG_NAME:
        return "another member answers at its address; check the members' addresses";
    case FL__REFUSED_ROLLBACK:
        return "this data directory holds older data than before: this node had reached a higher term; it "
               "must not vote again with this directory";
    case FL__REFUSED_LEVEL:
        return "this version is too old: the cluster has changed to formats that it cannot read; start this node with a "
               "newer version";
    case FL__REFUSED_REMOVED:
        return "this node is no longer a member: it was removed or replaced; ";
    case FL__REFUSED_OTHER:
        return "another member of the same name is there now";
    case FL__REFUSED_NO_MEMBERS_CERTIFICATE:
        return "the certificate of this node is not a member's certificate; give this node one";
    case FL__REFUSED_CLUSTERS_CERTIFICATE:
        return "the certificate of this node is for another cluster; give this node one with the id of that cluster";
    case FL__REFUSED_OTHERS_CERTIFICATE:
        return "the certificate of this node is for a member with another name; give this node its own";
    case FL__REFUSED_SUCCESSOR:
        return "that member was recovered as a new cluster, which is the successor of this one";
    case FL__REFUSED_SNAPSHOTS:
        return SNAPSHOTS_DIFFER;
    case FL__REFUSED_APPLICATION:
        return APPLICATIONS_DIFFER;
    case FL__REFUSED_LINEAGE:
        return LINEAGES_DIFFER;
    case FL__REFUSED_WITNESS_NO_SNAPSHOTS:
        return WITNESS_NO_SNAPSHOTS;
    case FL__REFUSED_WITNESS_ON_DISK:
        return WITNESS_ON_DISK;
    case FL__REFUSED_NOT:
        break;
    }
    return "for a reason that this version does not know";
}

static const char *its_remedy(const struct fl__transport *transport, enum fl__refusal why)
{
    return why == FL__REFUSED_INCARNATION ? fl__phrase(&transport->wording, FL_PHRASE_REPLACE)
           : why == FL__REFUSED_REMOVED   ? fl__phrase(&transport->wording, FL_PHRASE_RETIRE)
                                          : "";
}

/* The member of a group that has moved to another process learns of that by a refusal. */
static bool is_routine(const struct fl__transport *transport, enum fl__refusal why)
{
    return transport->wording.is_group && why == FL__REFUSED_REMOVED;
}

/* Whether a node is refused as no member while its own log has not reached its addition. Then the refusal
 * does not show that it was removed: the other node's log may lack that entry too. */
static bool is_early(const struct fl__hello *joiner, enum fl__refusal why)
{
    return joiner->only_joins && joiner->edition.index > 0 &&
           (why == FL__REFUSED_REMOVED || why == FL__REFUSED_NOT_MEMBER || why == FL__REFUSED_INCARNATION);
}

#define WE_LACK_ADDITION "it is joining, and the log of this node does not have its addition yet"
#define IT_LACKS_ADDITION                                                                                    \
    "this node is joining, and that member has not received its addition yet. If all members go on "         \
    "refusing it, the addition was undone: start this node with an empty data directory"

/* ----------------------------------------------------------------------------------------------- refusing */

static enum fl_refusal public_refusal(enum fl__refusal why)
{
    switch (why) {
    case FL__REFUSED_VERSION:
    case FL__REFUSED_LEVEL:
        return FL_REFUSAL_VERSION;
    case FL__REFUSED_WITNESS_NO_SNAPSHOTS:
    case FL__REFUSED_WITNESS_ON_DISK:
        return FL_REFUSAL_WITNESS;
    case FL__REFUSED_CLUSTER:
    case FL__REFUSED_SUCCESSOR:
    case FL__REFUSED_LINEAGE:
        return FL_REFUSAL_CLUSTER;
    case FL__REFUSED_NOT_MEMBER:
    case FL__REFUSED_REMOVED:
        return FL_REFUSAL_NO_MEMBER;
    case FL__REFUSED_INCARNATION:
        return FL_REFUSAL_DIRECTORY;
    case FL__REFUSED_ROLLBACK:
        return FL_REFUSAL_ROLLBACK;
    case FL__REFUSED_DUPLICATE:
        return FL_REFUSAL_DUPLICATE;
    case FL__REFUSED_NO_MEMBERS_CERTIFICATE:
    case FL__REFUSED_CLUSTERS_CERTIFICATE:
    case FL__REFUSED_OTHERS_CERTIFICATE:
        return FL_REFUSAL_CERTIFICATE;
    case FL__REFUSED_SELF:
    case FL__REFUSED_WRONG_NAME:
        return FL_REFUSAL_ADDRESS;
    case FL__REFUSED_SNAPSHOTS:
        return FL_REFUSAL_SNAPSHOTS;
    case FL__REFUSED_APPLICATION:
        return FL_REFUSAL_APPLICATION;
    case FL__REFUSED_OTHER:
    case FL__REFUSED_NOT:
        break;
    }
    return FL_REFUSAL_NONE;
}

/* Keeps the reason for fl_node_status(). Only the side that has dialled knows which address is wrong. */
static void note_refusal(enum fl_refusal *note, const struct fl__channel *channel, enum fl__refusal why)
{
    if (channel->is_dialled || public_refusal(why) != FL_REFUSAL_ADDRESS)
        *note = public_refusal(why);
}

/* A member's refusals are logged when they change, a stranger's once a minute: anybody can connect. */
static bool is_worth_a_line(struct fl__transport *transport, struct fl__slot *slot, enum fl__refusal why)
{
    if (slot) {
        bool news = slot->logged_refusal != why;
        slot->logged_refusal = why;
        return news;
    }
    fl_time_us now = transport->io->vtable->now(transport->io);
    bool due = transport->stranger_logged_at == 0 || now - transport->stranger_logged_at >= STRANGER_EVERY_US;
    if (due)
        transport->stranger_logged_at = now;
    return due;
}

/* No alarm: on_duplicate() decides whether the one is; and while a member is replaced, its successor is often
 * found at its address. */
static bool is_silent(enum fl__refusal why)
{
    return why == FL__REFUSED_DUPLICATE || why == FL__REFUSED_OTHER;
}

/* Appends what is to be done on the refused peer. The phrases do not say which node they mean, and an
 * operator who empties the wrong directory loses data. */
static void add_peers_remedy(const struct fl__transport *transport, const char *name, enum fl__refusal why,
                             char *text, size_t size)
{
    const char *step = "", *phrase = "";
    if (why == FL__REFUSED_INCARNATION) {
        step = "put the old one back, or keep a copy and ";
        phrase = fl__phrase(&transport->wording, FL_PHRASE_REPLACE);
    } else if (why == FL__REFUSED_SUCCESSOR) {
        step = "keep a copy of the old directory, and ";
        phrase = fl__phrase(&transport->wording, FL_PHRASE_JOIN);
    } else if (why == FL__REFUSED_REMOVED) {
        phrase = fl__phrase(&transport->wording, FL_PHRASE_RETIRE);
    } else if (why == FL__REFUSED_LEVEL) {
        step = "start a newer version";
    } else if (public_refusal(why) == FL_REFUSAL_CERTIFICATE) {
        step = "install a member's certificate with its name and the id of this cluster";
    } else {
        return;
    }
    const size_t used = strlen(text);
    (void)snprintf(text + used, size - used, ". On %s, not on this node: %s%s", name, step, phrase);
}

static void refuse(struct fl__transport *transport, struct fl__channel *channel, struct fl__slot *slot,
                   const struct fl__hello *hello, enum fl__refusal why)
{
    const char *name = channel->slot ? channel->slot->member.name : hello->name;
    if (!is_silent(why) && is_worth_a_line(transport, slot, why)) {
        char address[FL_ADDRESS_MAX], text[400];
        transport->io->vtable->peer_address(transport->io, channel->stream, address, sizeof address);
        const bool is_joining = is_early(hello, why);
        (void)snprintf(text, sizeof text, "%s", is_joining ? WE_LACK_ADDITION : why_we_refuse(why));
        if (!is_joining)
            add_peers_remedy(transport, name, why, text, sizeof text);
        fl__transport_news(transport, FL_NODE_REFUSED, name,
                           is_joining || is_routine(transport, why) ? FL_LOG_INFO : FL_LOG_ERROR,
                           "refused %s at %s: %s", name, address, text);
    }
    struct fl__buffer *control = fl__channel_control(channel);
    struct fl__hello self = {0};
    transport->events->fill_hello(transport->context, &self);
    if (control)
        fl__frame_put_refuse(control, why, self.cluster_id);
    fl__channel_finish(channel, transport->io->vtable->now(transport->io) + FINISH_MAX_US);
    struct fl__slot *own = channel->slot;
    if ((own || slot) && !is_early(hello, why))
        note_refusal(own ? &own->is_refused : &slot->is_refused, channel, why);
    if (own && own->dialling == channel) {
        own->dialling = NULL;
        own->failures = REFUSED_FAILURES;
        fl__slot_dial_later(own);
    }
}

/* Whether a refusal only means that the member is not at the hint that was dialled. */
static bool is_wrong_hint(const struct fl__channel *channel, enum fl__refusal why)
{
    const struct fl__slot *slot = channel->slot;
    return slot->dialling == channel && slot->hint.is_dialled &&
           (why == FL__REFUSED_CLUSTER || why == FL__REFUSED_OTHER || why == FL__REFUSED_WRONG_NAME ||
            why == FL__REFUSED_SELF || why == FL__REFUSED_LINEAGE);
}

/* A successor stops this node, so only the member itself may announce one: at the address in the log, and
 * with its own certificate. A copy may run at a hint, or beside a member that is connected. */
static bool may_announce_successor(struct fl__transport *transport, const struct fl__channel *channel)
{
    const struct fl__slot *slot = channel->slot;
    return slot && slot->dialling == channel && !slot->hint.is_dialled && !slot->channel &&
           has_certificate_of_slot(transport, channel);
}

static int on_refused(struct fl__transport *transport, struct fl__channel *channel,
                      const struct fl__frame *frame)
{
    struct fl__refuse refused;
    if (fl__frame_get_refuse(frame, &refused) != FL_OK)
        return FL_EMESSAGE;
    struct fl__slot *slot = channel->slot;
    if (refused.why == FL__REFUSED_SUCCESSOR && !may_announce_successor(transport, channel))
        refused.why = FL__REFUSED_CLUSTER;
    if (channel->probe) {
        fl__probe_refused(channel->probe, refused.why);
        return FL_OK;
    }
    if (!slot)
        return FL_EMESSAGE;
    struct fl__hello own = {0};
    transport->events->fill_hello(transport->context, &own);
    const bool is_harmless = refused.why == FL__REFUSED_DUPLICATE || is_early(&own, refused.why);
    const int level = is_harmless                          ? FL_LOG_WARN
                      : is_routine(transport, refused.why) ? FL_LOG_INFO
                                                           : FL_LOG_ERROR;
    const char *remedy = is_early(&own, refused.why) ? "" : its_remedy(transport, refused.why);
    const char *reason = is_early(&own, refused.why) ? IT_LACKS_ADDITION : why_it_refuses(refused.why);
    const bool is_astray = is_wrong_hint(channel, refused.why);
    if (!is_astray && !is_early(&own, refused.why))
        note_refusal(&slot->refuses, channel, refused.why);
    if (is_astray)
        fl__address_hints_missed(slot, "another node answers there");
    else if (refused.why != FL__REFUSED_OTHER && is_worth_a_line(transport, slot, refused.why))
        fl__transport_news(transport, FL_NODE_REFUSED, slot->member.name, level,
                           "is refused by %s at %s: %s%s", slot->member.name,
                           slot->hint.is_dialled && slot->dialling == channel ? slot->hint.address
                                                                              : slot->member.address,
                           reason, remedy);
    if (refused.why == FL__REFUSED_SUCCESSOR)
        transport->events->on_successor(transport->context, slot, refused.cluster_id);
    if (refused.why == FL__REFUSED_DUPLICATE || refused.why == FL__REFUSED_ROLLBACK)
        fl__address_hints_refused_as_copy(slot, channel);
    /* Who refuses this node although another one takes it may be out of date, and removed itself. */
    if (!is_astray && !is_silent(refused.why) && !fl__peers_have_company(transport)) {
        transport->refusal = reason;
        transport->remedy = remedy;
    }
    slot->failures = REFUSED_FAILURES;
    fl__slot_dial_later(slot);
    fl__channel_close(channel);
    if (slot->dialling == channel)
        slot->dialling = NULL;
    if (slot->channel == channel) {
        slot->channel = NULL;
        fl__slot_down(slot);
    }
    return FL_OK;
}

/* ----------------------------------------------------------------------------------------------- deciding */

static bool is_heard(const struct fl__transport *transport, const struct fl__slot *slot)
{
    fl_time_us now = transport->io->vtable->now(transport->io);
    return now - fl__peer_heard_at(slot) < 2 * transport->ping_us;
}

/* Another process of the same incarnation. True if the newcomer is refused. */
static bool on_duplicate(struct fl__transport *transport, struct fl__slot *slot, uint64_t boot)
{
    if (!is_heard(transport, slot))
        return false;
    bool heard_since = slot->duplicate_boot == boot && fl__peer_heard_at(slot) > slot->duplicate_at;
    if (heard_since && slot->logged_refusal != FL__REFUSED_DUPLICATE) {
        slot->logged_refusal = FL__REFUSED_DUPLICATE;
        fl__transport_news(transport, FL_NODE_REFUSED, slot->member.name, FL_LOG_ERROR,
                           "is contacted by two processes that claim to be %s: %s", slot->member.name,
                           why_we_refuse(FL__REFUSED_DUPLICATE));
    }
    if (slot->duplicate_boot != boot) {
        slot->duplicate_boot = boot;
        slot->duplicate_at = transport->io->vtable->now(transport->io);
    }
    return true;
}

/* Whether the connection that stands stays, and the new one of the same two processes goes. */
static bool does_old_stay(const struct fl__transport *transport, const struct fl__slot *slot,
                          const struct fl__channel *channel)
{
    int order = strcmp(transport->name, slot->member.name);
    bool we_are_lower = order < 0 || (order == 0 && transport->id < slot->member.id);
    bool old_by_lower = slot->channel->is_dialled == we_are_lower;
    bool new_by_lower = channel->is_dialled == we_are_lower;
    return old_by_lower && !new_by_lower && is_heard(transport, slot);
}

static void establish(struct fl__transport *transport, struct fl__slot *slot, struct fl__channel *channel,
                      const struct fl__hello *hello)
{
    struct fl__channel *old = slot->channel;
    slot->channel = channel;
    if (!transport->is_removed)
        transport->refusal = NULL;
    if (old)
        fl__channel_close(old);
    if (slot->dialling == channel)
        slot->dialling = NULL;
    if (!channel->is_dialled)
        transport->greeting_count--;
    channel->is_greeted = true;
    channel->protocol = hello->protocol_max < FL__PROTOCOL_MAX ? hello->protocol_max : FL__PROTOCOL_MAX;
    channel->slot = slot;
    channel->number = ++transport->channel_number;
    channel->frame_size_max = FL__FRAME_SIZE_MAX;
    if (!slot->member.id_known || slot->member.id != hello->incarnation || hello->term > slot->term_promised)
        slot->term_promised = hello->term;
    slot->member.id = hello->incarnation;
    slot->member.id_known = true;
    memcpy(slot->member.client, hello->client, sizeof slot->member.client);
    /* The role of a member is in the configuration. A list of founders or contacts has no roles. */
    if (!slot->is_listed || transport->edition.index == 0)
        slot->member.is_witness = hello->is_witness;
    fl__address_hints_hear(slot, channel, hello);
    slot->edition = hello->edition;
    slot->had_leader = !hello->is_leaderless;
    slot->is_of_working_cluster = slot->had_leader || hello->has_served_beside_successor;
    if (slot->boot != 0 && slot->boot != hello->boot) {
        slot->restarted_at[1] = slot->restarted_at[0];
        slot->restarted_at[0] = transport->io->vtable->now(transport->io);
    }
    slot->boot = hello->boot;
    slot->pass = hello->pass;
    if (slot->level != hello->level)
        slot->level_at = transport->io->vtable->now(transport->io);
    slot->level = hello->level;
    slot->state.takes_part = false; /* Until it says so on this connection. */
    slot->failures = slot->is_brief ? slot->failures : 0;
    slot->duplicate_boot = 0;
    fl__slot_stop_dialling(slot);
    if (!channel->is_dialled)
        fl__greeting_send(transport, channel, "");
    struct fl__buffer *control = fl__channel_control(channel);
    if (control)
        fl__frame_put_state(control, &transport->sent_state);
}

static enum fl__refusal check(struct fl__transport *transport, const struct fl__channel *channel,
                              struct fl__slot *slot, const struct fl__hello *hello)
{
    if (!fl__hello_shares_protocol(hello))
        return FL__REFUSED_VERSION;
    enum fl__refusal why = transport->events->check(transport->context, hello, slot);
    if (why != FL__REFUSED_NOT)
        return why;
    if (hello->target[0] != '\0' && strcmp(hello->target, transport->name) != 0)
        return FL__REFUSED_WRONG_NAME;
    if (channel->is_dialled && channel->slot != slot)
        return FL__REFUSED_WRONG_NAME;
    if (!slot) /* A stranger whom the driver lets in. */
        return FL__REFUSED_NOT;
    /* A process' own greeting may be older than what it said since, on another connection. */
    bool is_restarted =
        slot->member.id_known && slot->member.id == hello->incarnation && slot->boot != hello->boot;
    if (is_restarted && hello->term < slot->term_promised)
        return FL__REFUSED_ROLLBACK;
    return FL__REFUSED_NOT;
}

/* Somebody wants to know who is here; or this node did, and here is the answer. */
static int on_question(struct fl__transport *transport, struct fl__channel *channel,
                       const struct fl__hello *hello)
{
    if (channel->probe) {
        fl__probe_answered(channel->probe, hello);
        return FL_OK;
    }
    send_hello(transport, channel, "", hello);
    fl__channel_finish(channel, transport->io->vtable->now(transport->io) + FINISH_MAX_US);
    return FL_OK;
}

static int on_hello(struct fl__transport *transport, struct fl__channel *channel,
                    const struct fl__frame *frame)
{
    struct fl__hello hello;
    if (fl__frame_get_hello(frame, &hello) != FL_OK || (hello.incarnation == 0 && !hello.is_question))
        return FL_EMESSAGE;
    enum fl__refusal why = fl__certificate_check(transport, channel, &hello);
    if (channel->probe && why != FL__REFUSED_NOT) {
        fl__probe_refused(channel->probe, why);
        return FL_OK;
    }
    hello.is_certified = why == FL__REFUSED_NOT && fl__certificate_is_of_member(transport, channel);
    if (why == FL__REFUSED_NOT && (channel->probe || hello.is_question))
        return on_question(transport, channel, &hello);
    struct fl__slot *slot = why == FL__REFUSED_NOT ? fl__transport_greeted(transport, &hello) : channel->slot;
    if (why == FL__REFUSED_NOT)
        why = check(transport, channel, slot, &hello);
    if (why == FL__REFUSED_NOT && !slot)
        slot = fl__transport_add_stranger(transport, &hello);
    if (!slot && why == FL__REFUSED_NOT)
        why = FL__REFUSED_NOT_MEMBER; /* Too many of them. */
    if (why != FL__REFUSED_NOT) {
        refuse(transport, channel, slot, &hello, why);
        return FL_OK;
    }
    bool same_member = slot->member.id_known && slot->member.id == hello.incarnation;
    if (slot->channel && same_member && slot->boot != hello.boot &&
        on_duplicate(transport, slot, hello.boot)) {
        refuse(transport, channel, slot, &hello, FL__REFUSED_DUPLICATE);
        return FL_OK;
    }
    if (!fl__address_hints_admit(slot, channel, &hello) ||
        (slot->channel && same_member && slot->boot == hello.boot &&
         does_old_stay(transport, slot, channel))) {
        if (slot->dialling == channel)
            slot->dialling = NULL;
        fl__channel_close(channel);
        return FL_OK;
    }
    establish(transport, slot, channel, &hello);
    return FL_OK;
}

int fl__greeting_take(struct fl__transport *transport, struct fl__channel *channel,
                      const struct fl__frame *frame)
{
    if (frame->kind == FL__FRAME_HELLO)
        return on_hello(transport, channel, frame);
    if (frame->kind == FL__FRAME_REFUSE)
        return on_refused(transport, channel, frame);
    return FL_EMESSAGE;
}
