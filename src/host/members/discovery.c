/* discovery.c - asks the listed nodes what they hold, and answers them: see fairlead/discovery.h.
 *
 * A discovery is a transport without members. Its questions are probes, and discovery_rules.c evaluates the
 * answers. It refuses every node that greets it as a member, in the way that a member's successor does, which
 * neither side logs. Its own greeting has a cluster id of zeros, so no leader of any version adds it. */
#include <fairlead/discovery.h>

#include "host/common/limits.h"
#include "host/common/options.h"
#include "host/common/thread_check.h"
#include "host/members/discovery_rules.h"
#include "host/net/certificate.h"
#include "host/net/transport.h"

#include <stdlib.h>
#include <string.h>

#define ASK_EVERY_US ((fl_time_us)250000)
#define FIRST_ANSWER_US ((fl_time_us)2000000) /* One slow name lookup delays a join no longer. */
/* A member gives up a silent connection after four election time-outs. Then an attempt at an old address may
 * take FL_IO_CONNECT_US, and the pause before the next one is at most 1.28 s. */
#define QUIET_TIMEOUTS 4
#define QUIET_MORE_US (FL_IO_CONNECT_US + 2000000)
/* On loopback, the connections of a process end with it and no attempt hangs, so only that pause is left. */
#define LOOPBACK_QUIET_US ((fl_time_us)1400000)
#define LOOPBACK_ASK_EVERY_US ((fl_time_us)40000) /* While a bootstrap is near. */

struct fl_discovery {
    struct fl_io *io;
    struct fl__transport transport;
    struct fl__sightings sightings;
    char advertise[FL_ADDRESS_MAX], client[FL_ADDRESS_MAX];
    struct fl__probe *probes[FL_MEMBERS_MAX]; /* In the order of the list; NULL: no question is open. */
    fl_time_us ask_at[FL_MEMBERS_MAX], asked_at[FL_MEMBERS_MAX];
    uint32_t turn; /* The place that gets the next free probe. */
    struct fl_io_op timer;
    bool is_on_loopback, timer_is_set, is_closing, is_transport_closed;
    void (*closed)(void *context);
    void *closed_context;
};

static fl_time_us now_of(const struct fl_discovery *discovery)
{
    return discovery->io->vtable->now(discovery->io);
}

static fl_time_us ask_every_us(const struct fl_discovery *discovery)
{
    return discovery->is_on_loopback && discovery->sightings.are_all_empty ? LOOPBACK_ASK_EVERY_US
                                                                           : ASK_EVERY_US;
}

/* Each question is a TLS handshake, so the quick ones begin only shortly before the quiet time ends. */
static fl_time_us next_question_at(const struct fl_discovery *discovery, fl_time_us now)
{
    const fl_time_us quiet_ends = discovery->sightings.empty_since + discovery->sightings.quiet_us;
    return now + (now + ASK_EVERY_US < quiet_ends ? ASK_EVERY_US : ask_every_us(discovery));
}

/* ---------------------------------------------------------------------------------------------- answering */

static void fill_hello(void *context, struct fl__hello *hello)
{
    const struct fl_discovery *discovery = context;
    const struct fl__sightings *sightings = &discovery->sightings;
    hello->incarnation = hello->boot = sightings->boot;
    hello->level = FL__LEVEL_FIRST; /* The state machine has not said yet whether it has snapshots. */
    hello->is_unused = true;
    hello->is_witness = sightings->is_witness;
    hello->only_joins = fl__sightings_only_join(sightings, now_of(discovery));
    hello->list_hash = fl__sightings_list_hash(sightings);
    memcpy(hello->name, sightings->name, sizeof hello->name);
    memcpy(hello->application, sightings->application, sizeof hello->application);
    memcpy(hello->address, discovery->advertise, sizeof hello->address);
    memcpy(hello->client, discovery->client, sizeof hello->client);
}

static enum fl__refusal check(void *context, const struct fl__hello *hello, const struct fl__slot *slot)
{
    struct fl_discovery *discovery = context;
    (void)slot;
    fl__sightings_call(&discovery->sightings, hello, now_of(discovery));
    return FL__REFUSED_OTHER;
}

static void on_question(void *context, const struct fl__hello *question, struct fl__hello *answer)
{
    struct fl_discovery *discovery = context;
    (void)answer;
    if (question->founded)
        fl__sightings_call(&discovery->sightings, question, now_of(discovery));
    for (uint32_t k = 0; k < discovery->sightings.member_count && discovery->is_on_loopback; k++)
        if (discovery->sightings.answers[k].result != FL_OK && /* It has just started. */
            strcmp(discovery->sightings.members[k].name, question->name) == 0)
            discovery->ask_at[k] = 0;
}

/* A restored cluster may show certificates of ids that this node cannot know. A node with data answers only
 * if it accepts this node's certificate, and empty nodes compare their ids in the hash of the list. */
static bool accepts_cluster(void *context, const uint8_t cluster_id[16])
{
    (void)context;
    (void)cluster_id;
    return true;
}

static void on_news(void *context, enum fl_node_event_kind kind, const char *name, int level,
                    const char *text)
{
    const struct fl_discovery *discovery = context;
    (void)kind;
    (void)name;
    fl__say(&discovery->transport.log, level, "%s", text);
}

/* The other events are about slots, and there are none. */
static const struct fl__transport_events events = {.fill_hello = fill_hello,
                                                   .check = check,
                                                   .on_question = on_question,
                                                   .accepts_cluster = accepts_cluster,
                                                   .on_news = on_news};

/* ------------------------------------------------------------------------------------------------- asking */

static void take_answers(struct fl_discovery *discovery, fl_time_us now)
{
    for (uint32_t k = 0; k < discovery->sightings.member_count; k++) {
        struct fl__probe *probe = discovery->probes[k];
        const bool is_late = probe && now - discovery->asked_at[k] >= FIRST_ANSWER_US;
        if (is_late && !discovery->sightings.answers[k].is_known)
            fl__sightings_answer(&discovery->sightings, k,
                                 &(struct fl__sighting){.is_known = true,
                                                        .result = FL_ETIMEOUT,
                                                        .has_connected = probe->has_connected},
                                 now);
        if (!probe || !probe->is_answered)
            continue;
        const struct fl__sighting answer = {.is_known = true,
                                            .result = probe->result,
                                            .has_connected = probe->has_connected,
                                            .why = probe->why,
                                            .hello = probe->hello,
                                            .has_shown_login = probe->login.is_shown};
        fl__sightings_answer(&discovery->sightings, k, &answer, now);
        fl__probe_end(probe);
        discovery->probes[k] = NULL;
        const bool is_login_due = fl__sightings_is_login_due(&discovery->sightings, k, now);
        discovery->ask_at[k] = is_login_due ? now : next_question_at(discovery, now);
    }
}

/* There are fewer probes than places, so the places take turns. */
static void ask(struct fl_discovery *discovery, fl_time_us now)
{
    const uint32_t count = discovery->sightings.member_count, first = discovery->turn;
    for (uint32_t step = 0; step < count; step++) {
        const uint32_t k = (first + step) % count;
        const struct fl_node_member *member = &discovery->sightings.members[k];
        if (discovery->probes[k] || now < discovery->ask_at[k])
            continue;
        discovery->probes[k] = fl__probe_begin(&discovery->transport, member->address, member->name);
        if (!discovery->probes[k])
            return;
        fl__probe_allow_lookup(discovery->probes[k]);
        if (fl__sightings_is_login_due(&discovery->sightings, k, now))
            discovery->probes[k]->login = discovery->sightings.login;
        discovery->asked_at[k] = now;
        discovery->turn = (k + 1) % count;
    }
}

static void on_flush(void *context);

static void finish(struct fl_discovery *discovery)
{
    void (*closed)(void *context) = discovery->closed;
    void *context = discovery->closed_context;
    discovery->io->vtable->remove_flush(discovery->io, on_flush, discovery);
    free(discovery->transport.probes);
    free(discovery);
    if (closed)
        closed(context);
}

/* The discovery ends here, because a flush hook that removes itself makes the engine skip the next one. */
static void on_timer(struct fl_io_op *op)
{
    struct fl_discovery *discovery = op->owner;
    discovery->timer_is_set = false; /* The flush does the rest. */
    if (discovery->is_transport_closed)
        finish(discovery);
}

static void set_timer(struct fl_discovery *discovery, fl_time_us at)
{
    if (discovery->timer_is_set)
        return;
    discovery->timer_is_set = true;
    discovery->timer = (struct fl_io_op){.done = on_timer, .owner = discovery};
    discovery->io->vtable->timer(discovery->io, &discovery->timer, at);
}

static void on_flush(void *context)
{
    struct fl_discovery *discovery = context;
    const fl_time_us now = now_of(discovery);
    if (!discovery->is_closing) {
        take_answers(discovery, now);
        ask(discovery, now);
        (void)fl__transport_tick(&discovery->transport, now); /* Its deadlines are far longer than a tick. */
        set_timer(discovery, now + ask_every_us(discovery) / 2);
    }
    fl__transport_flush(&discovery->transport, now);
    if (discovery->is_transport_closed)
        set_timer(discovery, 0);
}

/* ------------------------------------------------------------------------------------ opening and closing */

static int check_options(const struct fl_node_options *node, const struct fl_discovery_options *options,
                         struct fl_error_report *report)
{
    if (options->member_count == 0)
        return fl__report(report, FL_EINVAL, "the list of members is empty");
    const int result = fl__options_check_peer_port(node, report);
    return result == FL_OK ? fl__options_check_list(options->members, options->member_count, report) : result;
}

static void init_sightings(struct fl_discovery *discovery, const struct fl_node_options *node,
                           const struct fl_discovery_options *options)
{
    struct fl_io *io = discovery->io;
    struct fl__sightings *sightings = &discovery->sightings;
    (void)snprintf(sightings->name, sizeof sightings->name, "%s", node->name);
    (void)snprintf(sightings->listen, sizeof sightings->listen, "%s", node->listen);
    if (node->application)
        (void)snprintf(sightings->application, sizeof sightings->application, "%s", node->application);
    if (node->client)
        (void)fl_address_split(node->client, NULL, &sightings->client_port);
    while (sightings->boot == 0)
        io->vtable->random(io, &sightings->boot, sizeof sightings->boot);
    for (uint32_t k = 0; k < options->member_count; k++) {
        const struct fl_node_member *member = &options->members[k];
        if (options->only_asks && strcmp(member->name, node->name) == 0)
            continue; /* The open node would answer, and be taken for a namesake. */
        memcpy(sightings->members[sightings->member_count].name, member->name, FL_NAME_MAX);
        memcpy(sightings->members[sightings->member_count++].address, member->address, FL_ADDRESS_MAX);
    }
    sightings->wording.phrase = node->phrase;
    sightings->is_open = options->only_asks;
    sightings->is_witness = node->is_witness;
    sightings->never_bootstraps = options->never_bootstraps;
    sightings->has_certificate = options->cluster_id != NULL;
    if (options->cluster_id)
        memcpy(sightings->cluster_id, options->cluster_id, sizeof sightings->cluster_id);
    else
        io->vtable->random(io, sightings->cluster_id, sizeof sightings->cluster_id);
    discovery->is_on_loopback = fl__list_is_on_loopback(options->members, options->member_count);
    sightings->quiet_us = options->quiet_us != 0 ? options->quiet_us
                          : discovery->is_on_loopback
                              ? LOOPBACK_QUIET_US
                              : QUIET_TIMEOUTS * node->election_timeout_us + QUIET_MORE_US;
}

static void init_transport(struct fl_discovery *discovery, const struct fl_node_options *node)
{
    struct fl__transport *transport = &discovery->transport;
    transport->io = node->network ? node->network : discovery->io;
    transport->events = &events;
    transport->context = discovery;
    transport->log = (struct fl__logger){node->log, node->log_context};
    transport->wording.phrase = node->phrase;
    transport->ping_us = node->election_timeout_us;
    transport->is_started = true;
    (void)snprintf(transport->name, sizeof transport->name, "%s", node->name);
    (void)snprintf(discovery->advertise, sizeof discovery->advertise, "%s",
                   node->advertise ? node->advertise : node->listen);
    (void)snprintf(discovery->client, sizeof discovery->client, "%s", node->client ? node->client : "");
}

int fl_discovery_start(struct fl_discovery **out, struct fl_io *io, const struct fl_node_options *node,
                       const struct fl_discovery_options *options, struct fl_error_report *report)
{
    fl_require_arguments(out, io, node, options);
    report = report ? report : &(struct fl_error_report){0};
    fl__thread_check(io, __func__);
    *out = NULL;
    *report = (struct fl_error_report){.error = FL_OK};
    int result = check_options(node, options, report);
    if (result != FL_OK)
        return result;
    struct fl_discovery *discovery = calloc(1, sizeof *discovery);
    if (!discovery)
        return fl__report(report, FL_ENOMEM, "%s", fl_error_text(FL_ENOMEM));
    discovery->io = io;
    init_sightings(discovery, node, options);
    init_transport(discovery, node);
    discovery->sightings.shows_certificate = fl__certificate_is_required(&discovery->transport);
    result = options->only_asks ? FL_OK : fl__transport_listen(&discovery->transport, node->listen, report);
    if (result != FL_OK) {
        free(discovery);
        return result;
    }
    discovery->sightings.started_at = now_of(discovery);
    io->vtable->add_flush(io, on_flush, discovery);
    set_timer(discovery, 0);
    *out = discovery;
    return FL_OK;
}

struct fl__sightings *fl__discovery_sightings(struct fl_discovery *discovery)
{
    return &discovery->sightings;
}

static void on_transport_closed(void *context)
{
    struct fl_discovery *discovery = context;
    discovery->is_transport_closed = true;
}

void fl_discovery_close(struct fl_discovery *discovery, void (*closed)(void *context), void *context)
{
    fl_require_arguments(discovery);
    fl__thread_check(discovery->io, __func__);
    fl_require(!discovery->is_closing, "it is called a second time");
    discovery->is_closing = true;
    discovery->closed = closed;
    discovery->closed_context = context;
    if (discovery->timer_is_set)
        discovery->io->vtable->cancel(discovery->io, &discovery->timer);
    set_timer(discovery, 0); /* The timer ends the discovery. */
    fl__transport_close(&discovery->transport, on_transport_closed);
}

/* ----------------------------------------------------------------------------------------------- the plan */

void fl_discovery_plan(const struct fl_discovery *discovery, struct fl_discovery_plan *out)
{
    fl_require_arguments(discovery, out);
    fl__thread_check(discovery->io, __func__);
    fl__sightings_decide(&discovery->sightings, now_of(discovery), out);
}

static enum fl_discovery_answer find_answer(const struct fl_discovery *discovery, const char *address,
                                            const uint8_t cluster_id[16], uint64_t lineage)
{
    for (uint32_t k = 0; k < discovery->sightings.member_count; k++) {
        const struct fl__sighting *answer = &discovery->sightings.answers[k];
        if (strcmp(discovery->sightings.members[k].address, address) != 0)
            continue;
        if (!answer->is_known)
            return FL_ANSWER_PENDING;
        if (answer->result != FL_OK)
            return answer->has_connected ? FL_ANSWER_UNREADABLE : FL_ANSWER_NONE;
        if (!answer->hello.founded || memcmp(answer->hello.cluster_id, cluster_id, 16) != 0 ||
            fl__lineages_differ(answer->hello.edition.lineage, lineage))
            return FL_ANSWER_OTHER;
        return answer->hello.is_leaderless ? FL_ANSWER_LEADERLESS : FL_ANSWER_HAS_LEADER;
    }
    return FL_ANSWER_NONE;
}

enum fl_discovery_answer fl_discovery_answer_about(const struct fl_discovery *discovery, const char *address,
                                                   const struct fl_remains *remains)
{
    fl_require_arguments(discovery, address, remains);
    fl__thread_check(discovery->io, __func__);
    return find_answer(discovery, address, remains->cluster_id, remains->lineage);
}

enum fl_discovery_answer fl_discovery_answer_of(const struct fl_discovery *discovery, const char *address,
                                                const uint8_t cluster_id[16])
{
    fl_require_arguments(discovery, address, cluster_id);
    fl__thread_check(discovery->io, __func__);
    const enum fl_discovery_answer answer = find_answer(discovery, address, cluster_id, 0);
    return answer == FL_ANSWER_UNREADABLE ? FL_ANSWER_NONE : answer;
}

void fl_discovery_use(struct fl_discovery_plan *plan, struct fl_node_options *node)
{
    fl_require_arguments(plan, node);
    fl_require(plan->step != FL_DISCOVERY_WAIT,
               "the plan says to wait: run the engine, and call fl_discovery_plan() again");
    const bool joins = plan->step == FL_DISCOVERY_JOIN;
    plan->join = (struct fl_node_join){.contacts = plan->members,
                                       .contact_count = plan->member_count,
                                       .replaces = node->name,
                                       .ancestry = &plan->ancestry};
    node->cluster_id = plan->cluster_id;
    node->join = joins ? &plan->join : NULL;
    node->members = joins ? NULL : plan->members;
    node->member_count = joins ? 0 : plan->member_count;
    node->campaign_first = plan->campaigns_first;
}
