/* join.c - `serve --join`: finds the members at the given addresses: see join.h.
 *
 * An address is a member's peer port, or its Redis port. A Redis port tells nothing without the password,
 * which must not travel in clear text. So if a port accepts the connection and does not answer as a peer
 * port, two other ports of that host are asked: the next one, and the one with the number of this node's own
 * peer port. A member there counts only if it announces the given port as its Redis port.
 *
 * None of these questions has this node's login. */
#include "cli/serve/join.h"

#include "cli/common/cli.h"
#include "cli/common/message.h"
#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "host/members/discovery_rules.h"
#include "tls/certificate_files.h"

#include <stdio.h>
#include <string.h>

#define STEP_US ((fl_time_us)10000)
#define PATIENCE_US ((fl_time_us)5000000) /* For a slow name lookup, while no member has answered. */

/* Addresses that are asked together, and their answers. */
struct round {
    struct fl_node_member places[FL_MEMBERS_MAX];
    uint16_t redis_ports[FL_MEMBERS_MAX]; /* The member there must announce this one; 0: any. */
    struct fl__sighting answers[FL_MEMBERS_MAX];
    uint32_t count;
};

struct search {
    struct fl__join_search *owner;
    const struct fl_node_options *node;
    struct round given, derived;
};

/* ------------------------------------------------------------------------------------------------- asking */

static uint16_t port_of(const char *address)
{
    uint16_t port = 0;
    return fl_address_split(address, NULL, &port) > 0 ? port : 0;
}

static void add_place(struct round *round, const char *address, size_t size, uint16_t redis_port)
{
    if (round->count == FL_MEMBERS_MAX)
        return;
    struct fl_node_member *place = &round->places[round->count];
    /* A discovery needs names. A question is answered whichever name it expects. */
    snprintf(place->name, sizeof place->name, "address.%u.of.join", (unsigned)round->count + 1);
    snprintf(place->address, sizeof place->address, "%.*s", (int)size, address);
    round->redis_ports[round->count++] = redis_port;
}

static bool pause_engine(struct fl_io *io)
{
    struct fl_io_op pause = {0};
    io->vtable->timer(io, &pause, io->vtable->now(io) + STEP_US);
    return io->vtable->wait(io, &pause) == FL_OK && !(io->vtable->is_stopping && io->vtable->is_stopping(io));
}

static bool is_complete(const struct fl__sightings *sightings)
{
    bool has_answer = false, is_connecting = false;
    for (uint32_t k = 0; k < sightings->member_count; k++) {
        const struct fl__sighting *answer = &sightings->answers[k];
        if (!answer->is_known)
            return false;
        has_answer |= answer->result == FL_OK;
        is_connecting |= answer->result == FL_ETIMEOUT && !answer->has_connected;
    }
    return has_answer || !is_connecting;
}

static void on_closed(void *context)
{
    struct fl__join_search *owner = context;
    owner->closing_count--;
}

void fl__join_finish(struct fl__join_search *owner)
{
    while (owner->closing_count > 0)
        (void)pause_engine(owner->io);
}

static void ask(const struct search *search, struct round *round)
{
    struct fl_io *io = search->owner->io;
    const struct fl_discovery_options options = {
        .members = round->places, .member_count = round->count, .never_bootstraps = true, .only_asks = true};
    struct fl_discovery *discovery;
    const int result = fl_discovery_start(&discovery, io, search->node, &options, NULL);
    for (uint32_t k = 0; k < round->count; k++)
        round->answers[k].result = result != FL_OK ? result : FL_ETIMEOUT;
    if (result != FL_OK)
        return;
    const struct fl__sightings *sightings = fl__discovery_sightings(discovery);
    const fl_time_us until = io->vtable->now(io) + PATIENCE_US;
    while (!is_complete(sightings) && io->vtable->now(io) < until && pause_engine(io))
        continue;
    for (uint32_t k = 0; k < sightings->member_count; k++)
        if (sightings->answers[k].is_known)
            round->answers[k] = sightings->answers[k];
    search->owner->closing_count++;
    fl_discovery_close(discovery, on_closed, search->owner);
}

static bool may_be_redis_port(const struct fl__sighting *answer)
{
    return answer->has_connected && answer->result != FL_OK && answer->result != FL_EREFUSED;
}

static void derive_places(struct search *search, const char *redis_address)
{
    char host[FL_ADDRESS_MAX], address[FL_ADDRESS_MAX];
    uint16_t port;
    if (fl_address_split(redis_address, host, &port) == 0)
        return;
    const uint16_t next = (uint16_t)(port + 1), own = port_of(search->node->listen);
    const uint16_t candidates[] = {next, own != next && own != port ? own : 0};
    for (size_t k = 0; k < sizeof candidates / sizeof *candidates; k++) {
        fl_address_join(address, host, candidates[k]);
        if (candidates[k] != 0)
            add_place(&search->derived, address, strlen(address), port);
    }
}

/* ------------------------------------------------------------------------------------------------ answers */

/* The greeting of the node that the place stands for; NULL: it has not answered. */
static const struct fl__hello *greeting_at(const struct round *round, uint32_t k)
{
    const struct fl__sighting *answer = &round->answers[k];
    const bool is_meant =
        round->redis_ports[k] == 0 || round->redis_ports[k] == port_of(answer->hello.client);
    return answer->result == FL_OK && is_meant ? &answer->hello : NULL;
}

uint32_t fl__join_add_contact(struct fl_node_member list[FL_MEMBERS_MAX], uint32_t count,
                              const struct fl_node_member *contact)
{
    for (uint32_t k = 0; k < count; k++)
        if (strcmp(list[k].name, contact->name) == 0)
            return count;
    if (count < FL_MEMBERS_MAX)
        list[count++] = *contact;
    return count;
}

static uint32_t take_contacts(const struct search *search, const struct round *round,
                              struct fl_node_member out[FL_MEMBERS_MAX], uint32_t count)
{
    for (uint32_t k = 0; k < round->count; k++) {
        const struct fl__hello *hello = greeting_at(round, k);
        struct fl_node_member contact = round->places[k];
        if (hello == NULL || !hello->founded || !fl__value_name(hello->name) ||
            strcmp(hello->name, search->node->name) == 0)
            continue;
        memcpy(contact.name, hello->name, sizeof contact.name);
        if (!fl__is_as_listed(&contact,
                              hello)) /* A discovery knows a member by the address that it announces. */
            memcpy(contact.address, hello->address, sizeof contact.address);
        count = fl__join_add_contact(out, count, &contact);
    }
    return count;
}

/* ------------------------------------------------------------------------------------------------- errors */

static bool refuses_certificate(const struct round *round)
{
    for (uint32_t k = 0; k < round->count; k++)
        if (round->answers[k].result == FL_EREFUSED &&
            round->answers[k].why >= FL__REFUSED_NO_MEMBERS_CERTIFICATE)
            return true;
    return false;
}

static void say_certificate(const struct fl__settings *settings, const char *name)
{
    const struct fl_tls_files files = {.certificate = fl__settings_text(settings, "tls-cert"),
                                       .key = fl__settings_text(settings, "tls-key"),
                                       .ca = fl__settings_text(settings, "tls-ca")};
    struct fl_error_report report;
    struct fl_tls_keys *keys;
    fl__say_error(FL__CODE_FILE, "the cluster at %s does not accept the certificate %s",
                  fl__settings_text(settings, "join"),
                  files.certificate != NULL ? files.certificate : "of this node");
    if (files.certificate != NULL && fl_tls_keys_load(&keys, &files, &report) == FL_OK) {
        fl__say_fact("now", "the certificate is for another cluster, %s",
                     FL__ID_TEXT(fl_tls_keys_identity(keys)->cluster_id));
        fl_tls_keys_release(keys);
    }
    fl__say_fact("do",
                 "check the address in --join. Or make a certificate in the directory that has the cluster's "
                 "ca.key: fairlead tls init %s",
                 name);
    fl__say_fact("", "with a CA of your own, the certificate needs the URI fairlead://CLUSTER-ID/member/%s",
                 name);
}

/* False: no node has answered in this round. */
static bool say_no_member(const struct search *search, const struct round *round)
{
    for (uint32_t k = 0; k < round->count; k++) {
        const struct fl__hello *hello = greeting_at(round, k);
        if (hello == NULL)
            continue;
        if (strcmp(hello->name, search->node->name) == 0) {
            fl__say_error(FL__CODE_UNREACHABLE, "the node at %s has the name of this node, %s",
                          round->places[k].address, search->node->name);
            fl__say_fact("do", "give this node another --name, or name another member in --join");
        } else {
            fl__say_error(FL__CODE_UNREACHABLE, "the cluster to join has not started yet");
            fl__say_fact("now", "the node at %s is no member of a cluster", round->places[k].address);
            fl__say_fact("do", "start the cluster's members first, or name another node in --join");
        }
        return true;
    }
    return false;
}

static void say_silence(const struct round *given)
{
    bool has_other_port = false;
    fl__say_error(FL__CODE_UNREACHABLE, "no peer port of a member answers");
    for (uint32_t k = 0; k < given->count; k++) {
        const struct fl__sighting *answer = &given->answers[k];
        has_other_port |= answer->has_connected;
        fl__say_fact(k == 0 ? "now" : "", "%s: %s", given->places[k].address,
                     answer->has_connected ? "it accepts the connection, but does not answer as a peer port"
                                           : fl_error_text(answer->result));
    }
    if (has_other_port) /* TLS is the likelier cause, because a Redis address usually works too. */
        fl__say_fact(
            "do",
            "use TLS as the members do: --tls-cert, --tls-key and --tls-ca with the cluster's CA, or none "
            "of these if the members have no certificates");
    fl__say_fact(has_other_port ? "or" : "do",
                 "write the peer address of a running data node, which is its --peer: --join HOST:PORT");
    fl__say_fact("", "`fairlead member list` shows the peer addresses");
}

static void explain(const struct search *search, const struct fl__settings *settings)
{
    if (say_no_member(search, &search->given) || say_no_member(search, &search->derived))
        return;
    if (refuses_certificate(&search->given) || refuses_certificate(&search->derived))
        say_certificate(settings, search->node->name);
    else
        say_silence(&search->given);
}

uint32_t fl__join_find_contacts(struct fl__join_search *owner, const struct fl_node_options *node,
                                bool explains, struct fl_node_member out[FL_MEMBERS_MAX])
{
    const struct fl__settings *settings = owner->settings;
    struct search search = {.owner = owner, .node = node};
    const char *list = fl__settings_text(settings, "join");
    for (; list != NULL && *list != '\0'; list += strcspn(list, ","), list += *list == ',')
        add_place(&search.given, list, strcspn(list, ","), 0);
    ask(&search, &search.given);
    for (uint32_t k = 0; k < search.given.count; k++)
        if (may_be_redis_port(&search.given.answers[k]))
            derive_places(&search, search.given.places[k].address);
    ask(&search, &search.derived);
    uint32_t count = take_contacts(&search, &search.given, out, 0);
    count = take_contacts(&search, &search.derived, out, count);
    if (count == 0 && explains)
        explain(&search, settings);
    return count;
}
