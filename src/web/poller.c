/* poller.c - asks all members how they are, while somebody watches.
 *
 * A thread of its own. It sleeps as long as nobody watches and nobody wants something done; else it asks each
 * member for FAIRLEAD VIEW five times a second, this node too, over their ports for clients: all at once, and
 * each on a connection that is kept. A member that does not answer is given up after a second, and delays
 * nobody: what the others said is told a moment after they were asked. Nor does one whose name is not to be
 * found out, or one whose answer is too long: what a member may say is limited.
 *
 * A witness has no port for clients, so this node forwards the question to it. It is not asked for a history,
 * which is mostly about clients and keys.
 *
 * Every five seconds the question is FAIRLEAD HISTORY instead: for the whole last hour after a page was
 * opened, else for the new samples.
 *
 * Errands are logins, and what --web-admin allows: commands for a node, run in between. They carry a
 * visitor's password, so they go only to this node's Redis port, which forwards them on the peer port.
 *
 * Each answer to FAIRLEAD HISTORY is sent on as the event "history":
 *
 *   {"name":"n1","period_s":5,"members":["n1","n2","n3"],"samples":[[1795890860,120,850,...],...]}
 *
 * The places in a sample:
 *
 *   1        Its end, in seconds since 1970: the same multiples of 5 on all nodes.
 *   2, 3, 4  Writes of this node's clients in a second, and their p50 and p99 in microseconds, or 0.
 *   5, 6, 7  The same for reads.
 *   8        The average time of an fsync in microseconds, or 0.
 *   9, 10    Bytes of keys and values in memory, and of the log on disk.
 *   11...    Only of a leader: how many entries each of the members was behind; -1: not known yet. */
#include "admin/monitor/namesakes.h"
#include "base/number.h"
#include "resp/reply.h"
#include "server/connection/login.h"
#include "server/discovery/places.h"
#include "web.h"

#include <cjson/cJSON.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PERIOD_S 0.2
#define PATIENCE_S 0.1       /* What has not answered by then is not waited for in this round, */
#define PATIENCE_FIRST_S 0.5 /* or in the first one. */
#define ANSWER_S 1.0         /* A member that takes longer counts as down. */
#define BEAT_S 0.9           /* After so much silence the stream says that this node lives. */
#define HISTORY_S 5.0        /* As often as a member has a new sample, */
#define HISTORY_ALL_S 1.0    /* and all of them are asked for again at most this often. */
#define EVENTS_MAX 128       /* Of one answer. */

struct member {
    char name[FL_NAME_MAX];
    struct fl__member_request query;
    bool tells_history;    /* The open question is for that. */
    double history_at;     /* When it is asked for it next, */
    uint64_t history_from; /* and after which second of it. */
};

struct fl__poller {
    struct fl__published *published;
    struct fl__event_stream *stream;
    const struct fl_tls_keys *keys;
    struct fl_tls_keys *own_keys,
        *next_keys; /* `keys` may be the first; the second is for the thread to take. */
    pthread_t thread;
    pthread_mutex_t mutex;
    bool is_stopping;           /* Under the mutex, */
    struct fl__errand *errands; /* and those that nobody has begun, */
    uint32_t errand_count;      /* and how many there are, begun or not. */

    /* The thread's own. */
    struct fl__errand *begun;
    struct fl__publication *latest;
    struct fl__names names;
    struct fl__cluster_view *cluster; /* NULL: nobody watches. */
    struct member members[FL_MEMBERS_MAX];
    uint32_t member_count;
    bool is_round_open, had_round;
    double round_at, patience_until, sent_at;
    bool is_history_wanted; /* The whole hour, by a new watcher. */
    double history_all_at;
};

/* ------------------------------------------------------------------------------------------------- asking */

/* NULL: there is none of that name. */
static const struct fl_node_peer *find_peer(const struct fl__publication *latest, const char *name)
{
    const struct fl_node_status *node = &latest->overview.common.node;
    for (uint32_t k = 0; k < node->peer_count; k++)
        if (strcmp(node->peers[k].member.name, name) == 0 && !fl__namesakes_is_hidden(node, &node->peers[k]))
            return &node->peers[k];
    return NULL;
}

/* A member as this node knows it; false: where it is for clients is not known. */
static bool locate(const struct fl__publication *latest, const char *name, struct fl__place *out)
{
    const struct fl_node_peer *peer = find_peer(latest, name);
    return peer != NULL &&
           fl__places_locate(peer->self ? latest->client : peer->member.client, peer->member.address, out);
}

static bool is_witness(const struct fl__publication *latest, const char *name)
{
    const struct fl_node_peer *peer = find_peer(latest, name);
    return peer != NULL && peer->member.is_witness;
}

/* The member to whose Redis port the questions for this one go. A witness has no such port. */
static const char *find_host(const struct fl__publication *latest, const char *name)
{
    return is_witness(latest, name) ? latest->overview.common.node.name : name;
}

/* Logs in with the pass that the member sent on the peer port, and never with a password. Without a valid
 * pass, as just after the member's restart, the member answers only if it needs no login. */
static void question(struct fl__poller *poller, struct member *member, const struct fl__place *place,
                     const char *const *words, double now)
{
    const struct fl_node_peer *peer = find_peer(poller->latest, find_host(poller->latest, member->name));
    char pass[FL__USER_PASS_SIZE] = "";
    struct fl__asking who = {.is_guest = true};
    if (peer != NULL && peer->pass != 0) {
        fl__login_pass_text(peer->pass, pass);
        who.user = FL__USER_MEMBER;
        who.password = fl__bytes_of(pass);
    }
    fl__member_request_ask(&member->query, &poller->names, place, &who, words, now, ANSWER_S);
}

/* Members come, and stay: a configuration without one leaves its place empty until nobody watches. */
static void find_members(struct fl__poller *poller)
{
    const struct fl_node_status *node = &poller->latest->overview.common.node;
    for (uint32_t k = 0; k < node->peer_count; k++) {
        const char *name = node->peers[k].member.name;
        uint32_t at = 0;
        while (at < poller->member_count && strcmp(poller->members[at].name, name) != 0)
            at++;
        if (at < poller->member_count || at == FL_MEMBERS_MAX)
            continue;
        poller->members[at] = (struct member){.query.ask.talk.keys = poller->keys};
        memcpy(poller->members[at].name, name, sizeof poller->members[at].name);
        poller->member_count++;
    }
}

static void ask_history(struct fl__poller *poller, struct member *member, const struct fl__place *place,
                        double now)
{
    char since[24];
    snprintf(since, sizeof since, "%llu", (unsigned long long)member->history_from);
    const char *const words[] = {"FAIRLEAD", "HISTORY", "SINCE", since, NULL};
    member->tells_history = true;
    member->history_at = now + HISTORY_S;
    question(poller, member, place, words, now);
}

static void ask(struct fl__poller *poller, struct member *member, double now)
{
    struct fl__place place;
    char since[24];
    int64_t number = fl__cluster_view_since(poller->cluster, member->name);
    if (member->query.is_open)
        return;
    const bool is_forwarded = is_witness(poller->latest, member->name);
    fl__cluster_view_set_witness(poller->cluster, member->name, is_forwarded);
    if (is_forwarded && !find_peer(poller->latest, member->name)->up) {
        fl__cluster_view_lost(poller->cluster, member->name, "this node has no connection to it");
        return;
    }
    if (!locate(poller->latest, find_host(poller->latest, member->name), &place)) {
        fl__cluster_view_lost(poller->cluster, member->name, "it has not announced a client address yet");
        return;
    }
    member->tells_history = false;
    if (!is_forwarded && number >= 0 && now >= member->history_at && member->query.ask.talk.is_open) {
        ask_history(poller, member, &place, now);
        return;
    }
    snprintf(since, sizeof since, "%lld", (long long)number);
    const char *const option = number < 0 ? NULL : "SINCE"; /* NULL ends the words. */
    const char *const direct[] = {"FAIRLEAD", "VIEW", option, since, NULL};
    const char *const forwarded[] = {"FAIRLEAD", "FORWARD", member->name, "VIEW", option, since, NULL};
    question(poller, member, &place, is_forwarded ? forwarded : direct, now);
    if (!member->query.is_open)
        fl__cluster_view_lost(poller->cluster, member->name, member->query.problem.text);
}

static void want_all_history(struct fl__poller *poller, double now)
{
    if (!poller->is_history_wanted || now < poller->history_all_at)
        return;
    poller->is_history_wanted = false;
    poller->history_all_at = now + HISTORY_ALL_S;
    for (uint32_t k = 0; k < poller->member_count; k++) {
        poller->members[k].history_at = 0;
        poller->members[k].history_from = 0;
    }
}

static void begin_round(struct fl__poller *poller, double now)
{
    struct fl__publication *latest = fl__published_take(poller->published);
    poller->round_at = now + PERIOD_S;
    if (latest == NULL || latest->overview.common.node.peer_count == 0) { /* Its node is not open yet. */
        free(latest);
        return;
    }
    free(poller->latest);
    poller->latest = latest;
    fl__event_stream_review(poller->stream, latest->rights);
    find_members(poller);
    want_all_history(poller, now);
    for (uint32_t k = 0; k < poller->member_count; k++)
        ask(poller, &poller->members[k], now);
    poller->is_round_open = true;
    poller->patience_until = now + (poller->had_round ? PATIENCE_S : PATIENCE_FIRST_S);
}

/* ------------------------------------------------------------------------------------------- what is said */

/* [boot nonce, next sequence, [event, ...], node]; false: it is not that. */
static bool read_answer(const struct fl__answer *answer, const char *events[EVENTS_MAX], struct fl__seen *out)
{
    if (!fl__part_holds(answer, 0, "$:*$") || fl__number_at(answer, 2) < 0 ||
        answer->parts[3].count > EVENTS_MAX)
        return false;
    uint32_t count = (uint32_t)answer->parts[3].count;
    size_t view = fl__part_after(answer, 3);
    for (uint32_t k = 0; k < count; k++) {
        if (answer->parts[4 + k].kind != '$')
            return false;
        events[k] = fl__text_at(answer, 4 + k);
    }
    *out = (struct fl__seen){.boot = fl__text_at(answer, 1),
                             .next = (uint64_t)fl__number_at(answer, 2),
                             .events = events,
                             .event_count = count,
                             .view = fl__text_at(answer, view)};
    return true;
}

static void tell(struct fl__poller *poller, struct fl__bytes text, double now)
{
    fl__event_stream_send(poller->stream, text);
    poller->sent_at = now;
}

static void tell_history(struct fl__poller *poller, const char *json, double now)
{
    struct fl__reply text;
    fl__reply_init(&text, 2, FL__ANSWER_SIZE_MAX);
    fl__reply_print(&text, "event: history\ndata: ");
    fl__reply_raw(&text, fl__bytes_of(json));
    fl__reply_print(&text, "\n\n");
    if (!text.failed)
        tell(poller, (struct fl__bytes){text.data, text.size}, now);
    fl__reply_release(&text);
}

static void take_history(struct fl__poller *poller, struct member *member, double now)
{
    const struct fl__answer *answer = member->query.answer;
    if (answer == NULL && member->query.is_unknown) {
        fl__cluster_view_lost(poller->cluster, member->name, member->query.problem.text);
        return;
    }
    const char *text = answer != NULL && answer->parts[0].kind == '$' ? fl__text_at(answer, 0) : "";
    struct cJSON *json = fl__validate_history(text, member->name);
    const cJSON *samples = cJSON_GetObjectItemCaseSensitive(json, "samples");
    int count = cJSON_GetArraySize(samples);
    if (count > 0) {
        const cJSON *end_s = cJSON_GetArrayItem(cJSON_GetArrayItem(samples, count - 1), 0);
        member->history_from = end_s->valuedouble < 1e15 ? (uint64_t)end_s->valuedouble : 0;
        tell_history(poller, text, now);
    }
    cJSON_Delete(json);
}

/* The last entry of a member that the visitors may see while this node cannot confirm their logins. Beyond
 * its commit index, this node's log may differ from the logs of the others. */
static fl_index find_shown_max(const struct fl__publication *latest, const char *name)
{
    const struct fl_node_status *node = &latest->overview.common.node;
    return strcmp(name, node->name) == 0 ? node->last : node->commit;
}

/* False: it is no view of that member. */
static bool take_view(struct fl__poller *poller, const char *name, struct fl__seen seen)
{
    if (poller->latest->is_confirmed)
        return fl__cluster_view_take(poller->cluster, name, &seen);
    char *redacted = fl__redact_view(seen.view, name, find_shown_max(poller->latest, name));
    seen.view = redacted;
    const bool is_taken = redacted != NULL && fl__cluster_view_take(poller->cluster, name, &seen);
    free(redacted);
    return is_taken;
}

static void take_answer(struct fl__poller *poller, struct member *member, double now)
{
    const char *events[EVENTS_MAX];
    struct fl__seen seen;
    if (member->tells_history)
        take_history(poller, member, now);
    else if (member->query.answer == NULL)
        fl__cluster_view_lost(poller->cluster, member->name, member->query.problem.text);
    else if (!read_answer(member->query.answer, events, &seen) || !take_view(poller, member->name, seen))
        fl__cluster_view_lost(poller->cluster, member->name, "its reply is not a view");
}

static void advance_member(struct fl__poller *poller, struct member *member, short events, double now)
{
    if (!member->query.is_open)
        return;
    fl__member_request_advance(&member->query, &poller->names, events, now);
    if (!member->query.is_open)
        take_answer(poller, member, now);
}

/* Who tells, and when. */
static struct fl__caption caption_of(const struct fl__poller *poller, double now)
{
    const struct fl__publication *latest = poller->latest;
    double age_s = now > latest->moved_s ? now - latest->moved_s : 0;
    return (struct fl__caption){.name = latest->overview.common.node.name,
                                .time_us = latest->overview.common.uptime_us + (uint64_t)(age_s * 1e6),
                                .wall_us = fl__wall_us()};
}

/* Nothing is new, but this node lives. */
static void tell_beat(struct fl__poller *poller, const struct fl__caption *caption, double now)
{
    char text[128];
    snprintf(text, sizeof text, "event: beat\ndata: {\"time_us\":%llu,\"wall_us\":%llu}\n\n",
             (unsigned long long)caption->time_us, (unsigned long long)caption->wall_us);
    tell(poller, fl__bytes_of(text), now);
}

/* The round ends when all have answered, or patience does. */
static void maybe_end_round(struct fl__poller *poller, double now)
{
    struct fl__reply text;
    struct fl__caption caption;
    bool waits = false;
    for (uint32_t k = 0; k < poller->member_count; k++)
        waits = waits || poller->members[k].query.is_open;
    if (!poller->is_round_open || (waits && now < poller->patience_until))
        return;
    poller->is_round_open = false;
    poller->had_round = true;
    fl__event_stream_look(poller->stream);
    caption = caption_of(poller, now);
    if (fl__cluster_view_tell(poller->cluster, &caption, &text))
        tell(poller, (struct fl__bytes){text.data, text.size}, now);
    fl__reply_release(&text);
    if (now >= poller->sent_at + BEAT_S)
        tell_beat(poller, &caption, now);
}

/* ----------------------------------------------------------------------------------------------- watchers */

static void stop_watching(struct fl__poller *poller)
{
    for (uint32_t k = 0; k < poller->member_count; k++)
        fl__member_request_close(&poller->members[k].query);
    fl__cluster_view_destroy(poller->cluster);
    poller->cluster = NULL;
    poller->member_count = 0;
    poller->is_round_open = poller->had_round = false;
}

/* Begins and ends with them; whoever came since is told what there is. */
static void look_at_watchers(struct fl__poller *poller, double now)
{
    uint32_t watchers, newcomers;
    struct fl__reply text;
    fl__event_stream_count(poller->stream, &watchers, &newcomers);
    if (watchers == 0 && poller->cluster != NULL)
        stop_watching(poller);
    if (watchers > 0 && poller->cluster == NULL) {
        poller->cluster = fl__cluster_view_create();
        poller->round_at = poller->sent_at = now;
    }
    if (newcomers == 0 || poller->cluster == NULL || !poller->had_round)
        return;
    struct fl__caption caption = caption_of(poller, now);
    poller->is_history_wanted = true;
    if (fl__cluster_view_greet(poller->cluster, &caption, &text))
        fl__event_stream_welcome(poller->stream, (struct fl__bytes){text.data, text.size});
    fl__reply_release(&text);
}

/* ------------------------------------------------------------------------------------------------ errands */

static void end_errand(struct fl__poller *poller, struct fl__errand *errand, bool good, const char *text)
{
    pthread_mutex_lock(&poller->mutex);
    poller->errand_count--;
    pthread_mutex_unlock(&poller->mutex);
    errand->is_good = good;
    errand->is_denied = fl__problem_is_denial(&errand->query.problem);
    snprintf(errand->text, sizeof errand->text, "%s", text);
    fl__member_request_close(&errand->query);
    errand->done(errand); /* It may be gone from here on. */
}

/* As the user who wants it, and as nobody else. */
static void begin_errand(struct fl__poller *poller, struct fl__errand *errand, double now)
{
    struct fl__publication *latest = fl__published_take(poller->published);
    const struct fl__claim *claim = errand->claim;
    struct fl__place place;
    char pass[FL__USER_PASS_SIZE] = "";
    if (latest == NULL || !fl__places_locate(latest->client, latest->overview.common.peer, &place)) {
        end_errand(poller, errand, false, "this node's Redis port cannot be reached");
    } else {
        struct fl__asking who = {.user = claim != NULL ? claim->user : NULL, .pass = pass};
        if (claim != NULL)
            who.password = claim->password;
        if (claim == NULL) {
            who.name = errand->from;
            who.is_guest = true; /* The default user may lack the right to name a connection. */
        } else if (latest->pass != 0) {
            fl__login_pass_text(latest->pass, pass);
            who.name = claim->from;
        }
        if (strcmp(errand->node, latest->overview.common.node.name) != 0)
            snprintf(errand->query.ask.member, sizeof errand->query.ask.member, "%s", errand->node);
        errand->query.ask.talk.keys = poller->keys;
        fl__member_request_ask(&errand->query, &poller->names, &place, &who, errand->words, now,
                               FL__ERRAND_S);
        errand->next = poller->begun;
        poller->begun = errand;
    }
    free(latest);
}

static void begin_errands(struct fl__poller *poller, double now)
{
    pthread_mutex_lock(&poller->mutex);
    struct fl__errand *errand = poller->errands;
    poller->errands = NULL;
    pthread_mutex_unlock(&poller->mutex);
    while (errand != NULL) {
        struct fl__errand *next = errand->next;
        begin_errand(poller, errand, now);
        errand = next;
    }
}

static void end_lost_errand(struct fl__poller *poller, struct fl__errand *errand)
{
    char why[sizeof errand->text];
    snprintf(why, sizeof why, "%.200s%s", errand->query.problem.text,
             errand->query.is_unknown ? "; whether it was done is not known" : "");
    end_errand(poller, errand, false, why);
}

static void end_errands(struct fl__poller *poller)
{
    struct fl__errand **place = &poller->begun;
    while (*place != NULL) {
        struct fl__errand *errand = *place;
        const struct fl__answer *answer = errand->query.answer;
        if (errand->query.is_open) {
            place = &errand->next;
            continue;
        }
        *place = errand->next;
        if (answer != NULL)
            end_errand(poller, errand, true, fl__text_at(answer, 0));
        else
            end_lost_errand(poller, errand);
    }
}

/* The node stops. */
static void drop_errands(struct fl__poller *poller, struct fl__errand **list)
{
    while (*list != NULL) {
        struct fl__errand *errand = *list;
        *list = errand->next;
        end_errand(poller, errand, false, "the node stops; whether it was done is not known");
    }
}

bool fl__poller_run(struct fl__poller *poller, struct fl__errand *errand)
{
    pthread_mutex_lock(&poller->mutex);
    bool is_taken = !poller->is_stopping && poller->errand_count < FL__ERRANDS_MAX;
    if (is_taken) {
        errand->next = poller->errands;
        poller->errands = errand;
        poller->errand_count++;
    }
    pthread_mutex_unlock(&poller->mutex);
    if (is_taken)
        fl__event_stream_wake(poller->stream);
    return is_taken;
}

/* --------------------------------------------------------------------------------------------- the thread */

struct waiting {
    struct pollfd polls[1 + FL_MEMBERS_MAX + FL__ERRANDS_MAX + FL__NAMES_MAX];
    nfds_t count;
};

static void add_file(struct waiting *waiting, int file, short events)
{
    waiting->polls[waiting->count++] = (struct pollfd){.fd = file, .events = events};
}

static void add_question(struct waiting *waiting, const struct fl__member_request *query)
{
    int file;
    short events = fl__member_request_events(query, &file);
    add_file(waiting, file, events);
}

/* How long nothing is due, in milliseconds; -1: for ever. */
static int pause_ms(const struct fl__poller *poller, double now)
{
    double until = now + ANSWER_S;
    if (poller->cluster == NULL && poller->begun == NULL)
        return -1;
    if (poller->cluster != NULL && !poller->is_round_open && poller->round_at < until)
        until = poller->round_at;
    if (poller->is_round_open && poller->patience_until < until)
        until = poller->patience_until;
    return until <= now ? 0 : (int)((until - now) * 1000) + 1;
}

/* Waits until something arrives or is due, and takes what arrived. */
static void wait_and_take(struct fl__poller *poller)
{
    struct waiting waiting = {.count = 0};
    char bytes[64];
    add_file(&waiting, fl__event_stream_wake_file(poller->stream), POLLIN);
    for (uint32_t k = 0; k < poller->member_count; k++)
        add_question(&waiting, &poller->members[k].query);
    for (struct fl__errand *errand = poller->begun; errand != NULL; errand = errand->next)
        add_question(&waiting, &errand->query);
    for (uint32_t k = 0; k < FL__NAMES_MAX; k++) /* Whose name it is, each question sees for itself. */
        add_file(&waiting, fl__names_file(&poller->names, k), POLLIN);
    if (poll(waiting.polls, waiting.count, pause_ms(poller, fl__web_now_s())) < 0)
        return;
    while (read(waiting.polls[0].fd, bytes, sizeof bytes) > 0)
        continue;
    double now = fl__web_now_s();
    const struct pollfd *at = &waiting.polls[1];
    for (uint32_t k = 0; k < poller->member_count; k++)
        advance_member(poller, &poller->members[k], (at++)->revents, now);
    for (struct fl__errand *errand = poller->begun; errand != NULL; errand = errand->next)
        fl__member_request_advance(&errand->query, &poller->names, (at++)->revents, now);
}

static bool is_stopping(struct fl__poller *poller)
{
    pthread_mutex_lock(&poller->mutex);
    bool stopping = poller->is_stopping;
    pthread_mutex_unlock(&poller->mutex);
    return stopping;
}

/* A connection that stands needs its keys no more. */
static void take_keys(struct fl__poller *poller)
{
    struct fl_tls_keys *next = __atomic_exchange_n(&poller->next_keys, NULL, __ATOMIC_ACQ_REL);
    if (next == NULL)
        return;
    poller->keys = next;
    for (uint32_t k = 0; k < poller->member_count; k++)
        poller->members[k].query.ask.talk.keys = next;
    for (struct fl__errand *errand = poller->begun; errand != NULL; errand = errand->next)
        errand->query.ask.talk.keys = next;
    fl_tls_keys_release(poller->own_keys);
    poller->own_keys = next;
}

void fl__poller_use(struct fl__poller *poller, struct fl_tls_keys *keys)
{
    fl_tls_keys_release(__atomic_exchange_n(&poller->next_keys, keys, __ATOMIC_ACQ_REL));
    fl__event_stream_wake(poller->stream);
}

static void *run(void *context)
{
    struct fl__poller *poller = context;
    while (!is_stopping(poller)) {
        wait_and_take(poller);
        take_keys(poller);
        double now = fl__web_now_s();
        begin_errands(poller, now);
        end_errands(poller); /* Some may have failed at once. */
        look_at_watchers(poller, now);
        if (poller->cluster == NULL)
            continue;
        if (!poller->is_round_open && now >= poller->round_at)
            begin_round(poller, now);
        maybe_end_round(poller, now);
        look_at_watchers(poller, now);
    }
    stop_watching(poller);
    drop_errands(poller, &poller->begun);
    drop_errands(poller, &poller->errands); /* No more come. */
    fl__names_release(&poller->names);
    free(poller->latest);
    return NULL;
}

struct fl__poller *fl__poller_start(struct fl__published *published, struct fl__event_stream *stream,
                                    const struct fl_tls_keys *keys)
{
    struct fl__poller *poller = calloc(1, sizeof *poller);
    if (poller == NULL)
        return NULL;
    poller->published = published;
    poller->stream = stream;
    poller->keys = keys;
    pthread_mutex_init(&poller->mutex, NULL);
    if (pthread_create(&poller->thread, NULL, run, poller) == 0)
        return poller;
    pthread_mutex_destroy(&poller->mutex);
    free(poller);
    return NULL;
}

void fl__poller_stop(struct fl__poller *poller)
{
    if (poller == NULL)
        return;
    pthread_mutex_lock(&poller->mutex);
    poller->is_stopping = true;
    pthread_mutex_unlock(&poller->mutex);
    fl__event_stream_wake(poller->stream);
    pthread_join(poller->thread, NULL);
}

void fl__poller_destroy(struct fl__poller *poller)
{
    if (poller == NULL)
        return;
    pthread_mutex_destroy(&poller->mutex);
    fl_tls_keys_release(poller->own_keys);
    fl_tls_keys_release(poller->next_keys);
    free(poller);
}
