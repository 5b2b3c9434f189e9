/* membership.c - see membership.h. */
#include "groups/membership.h"

#include "groups/engine/groups.h"
#include "groups/group.h"
#include "host/common/options.h"
#include "host/members/change_check.h"
#include "host/members/change_request.h"
#include "host/members/removal.h"
#include "host/node/host.h"

#include <string.h>

#define IS_LEARNER 1
#define IS_ON_DISK 2
#define CLAIM_SIZE 48
#define CLAIMS_MAX 256   /* In one tick, because they do not wait for the connection's window. */
#define PAUSE_US 1000000 /* Between two passes over the groups. */
#define DIAL_US 2000000  /* Then the search turns to the next address. */

static void put_and_release(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t argument,
                            struct fl__buffer *payload)
{
    if (!payload->failed) /* All of these frames are repeated. */
        fl__connection_put(connection, kind, argument, payload->data, payload->size);
    fl__buffer_release(payload);
}

/* -------------------------------------------------------------------------------------------- invitations */

static void maybe_invite(struct fl__connection *connection, const struct fl__group_io *group,
                         const struct fl_io_op *connect)
{
    const struct fl_node *node = group->node;
    const struct fl__change_request *request = node ? fl__change_request_of_dial(node, connect) : NULL;
    if (!request || request->what == FL_CHANGE_ADDRESS)
        return;
    const struct fl_node_member *self = fl__roster_find(&node->roster, node->identity.incarnation);
    const char *replaces = request->replaces[0] != '\0' ? request->replaces : request->name;
    struct fl__buffer payload = {0};
    fl__buffer_put(&payload, node->identity.cluster_id, sizeof node->identity.cluster_id);
    fl__buffer_number(
        &payload, (request->is_learner ? IS_LEARNER : 0) | (node->snapshots.is_on_disk ? IS_ON_DISK : 0), 1);
    fl__buffer_text(&payload, request->name);
    fl__buffer_text(&payload, request->what == FL_CHANGE_REPLACE ? replaces : "");
    fl__buffer_text(&payload, node->options.application);
    fl__buffer_text(&payload, self ? self->address : node->advertise);
    put_and_release(connection, FL__MUX_INVITE, group->id, &payload);
}

static int take_invitation(struct fl_groups *groups, const struct fl__connection *connection, uint64_t id,
                           struct fl__cursor *cursor)
{
    char name[FL_NAME_MAX], replaces[FL_NAME_MAX], application[FL_NAME_MAX];
    struct fl_node_member leader = {0};
    const uint8_t *cluster_id = fl__cursor_bytes(cursor, 16);
    const uint64_t flags = fl__cursor_number(cursor, 1);
    fl__cursor_text(cursor, name, sizeof name);
    fl__cursor_text(cursor, replaces, sizeof replaces);
    fl__cursor_text(cursor, application, sizeof application);
    fl__cursor_text(cursor, leader.address, sizeof leader.address);
    memcpy(leader.name, connection->peer_name, sizeof leader.name);
    if (cursor->failed || (replaces[0] != '\0' && !fl__options_is_name(replaces)) ||
        fl_address_split(leader.address, NULL, NULL) == 0)
        return FL_EMESSAGE;
    if (!groups->invited || groups->is_closing || fl__groups_find(groups, id) ||
        strcmp(name, connection->endpoint->name) != 0)
        return FL_OK;
    const struct fl_node_join join = {.contacts = &leader,
                                      .contact_count = 1,
                                      .replaces = replaces[0] != '\0' ? replaces : NULL,
                                      .is_learner = flags & IS_LEARNER};
    const struct fl_group_invitation invitation = {.id = id,
                                                   .cluster_id = cluster_id,
                                                   .join = &join,
                                                   .application = application[0] != '\0' ? application : NULL,
                                                   .is_on_disk = flags & IS_ON_DISK};
    groups->invited(groups->context, &invitation);
    return FL_OK;
}

/* ----------------------------------------------------------------------------------------------- removals */

static void put_claim(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t id,
                      const struct fl__member_claim *claim)
{
    uint8_t payload[CLAIM_SIZE];
    memcpy(payload, claim->cluster_id, sizeof claim->cluster_id);
    fl__store64(payload + 16, claim->incarnation);
    fl__store64(payload + 24, claim->edition.term);
    fl__store64(payload + 32, claim->edition.index);
    fl__store64(payload + 40, claim->edition.lineage);
    fl__connection_put(connection, kind, id, payload, sizeof payload);
}

static int take_claim(struct fl__group_io *group, struct fl__connection *connection, enum fl__mux_kind kind,
                      const uint8_t payload[CLAIM_SIZE])
{
    if (!group || !group->node)
        return FL_OK;
    struct fl__member_claim claim = {.incarnation = fl__load64(payload + 16),
                                     .edition = {.term = fl__load64(payload + 24),
                                                 .index = fl__load64(payload + 32),
                                                 .lineage = fl__load64(payload + 40)}};
    memcpy(claim.cluster_id, payload, sizeof claim.cluster_id);
    if (kind == FL__MUX_REMOVED)
        fl__removal_hear(group->node, &claim, connection->peer_name);
    else if (fl__removal_is_proven(group->node, &claim))
        put_claim(connection, FL__MUX_REMOVED, group->id, &claim);
    return FL_OK;
}

static void put_addresses(const struct fl__address_book *book, struct fl__connection *connection)
{
    for (uint32_t k = 0; k < book->count; k++) {
        if (!book->is_own[k])
            continue;
        struct fl__buffer payload = {0};
        fl__buffer_text(&payload, book->addresses[k]);
        put_and_release(connection, FL__MUX_ADDRESS, 0, &payload);
    }
}

/* Advances the search to the next group that may have been removed. False: the pass is over. */
static bool find_suspect(struct fl_groups *groups, fl_time_us now, struct fl__member_claim *claim)
{
    for (; groups->search.place < groups->count; groups->search.place++) {
        struct fl_node *node = groups->table[groups->search.place]->node;
        if (node && fl__removal_is_suspected(node, now, claim))
            return true;
    }
    return false;
}

void fl__membership_tick(struct fl_groups *groups, fl_time_us now)
{
    const struct fl__address_book *book = &groups->network.book;
    struct fl__member_search *search = &groups->search;
    struct fl__member_claim claim;
    if (now < search->begins_at || book->count == 0 || groups->is_closing)
        return;
    const bool is_needed = find_suspect(groups, now, &claim);
    struct fl__connection *connection =
        is_needed ? fl__network_reach(&groups->network, book->addresses[search->address]) : NULL;
    if (is_needed && !connection && now < search->begins_at + DIAL_US)
        return;
    if (connection) {
        for (int count = 0; find_suspect(groups, now, &claim); count++) {
            if (count == CLAIMS_MAX) {
                search->begins_at = now;
                return;
            }
            put_claim(connection, FL__MUX_CLAIM, groups->table[search->place++]->id, &claim);
        }
        fl__connection_put(connection, FL__MUX_LIST, 0, NULL, 0);
    }
    *search = (struct fl__member_search){.address = (search->address + 1) % book->count,
                                         .begins_at = now + PAUSE_US};
}

/* ------------------------------------------------------------------------------------------------- frames */

static int on_frame(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t argument,
                    const uint8_t *payload, size_t size)
{
    if (kind <= FL__MUX_DATA)
        return fl__streams_on_frame(connection, kind, argument, payload, size);
    struct fl_groups *groups =
        fl__container(connection->endpoint, struct fl_groups, network.streams.endpoint);
    struct fl__cursor cursor = fl__cursor_of(payload, size);
    char address[FL_ADDRESS_MAX];
    switch (kind) {
    case FL__MUX_INVITE:
        return take_invitation(groups, connection, argument, &cursor);
    case FL__MUX_CLAIM:
    case FL__MUX_REMOVED:
        return size == CLAIM_SIZE ? take_claim(fl__groups_find(groups, argument), connection, kind, payload)
                                  : FL_EMESSAGE;
    case FL__MUX_LIST:
        put_addresses(&groups->network.book, connection);
        return FL_OK;
    case FL__MUX_ADDRESS:
        fl__cursor_text(&cursor, address, sizeof address);
        fl__address_book_add(&groups->network.book, address, false);
        return cursor.failed ? FL_EMESSAGE : FL_OK;
    default:
        return FL_EMESSAGE;
    }
}

void fl__membership_init(struct fl_groups *groups)
{
    groups->network.streams.endpoint.on_frame = on_frame;
    groups->network.streams.before_open = maybe_invite;
}
