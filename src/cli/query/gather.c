/* gather.c - asks nodes for their status, chooses one cluster among the answers, and builds its views.
 *
 * The views depend on the set of answers, and not on the order of the addresses or of the replies.
 *
 * The seeds are asked first. Then come the addresses that the members announce, which may be out of reach
 * from here. A member that does not answer there is asked through a relay: a node that answers, and is
 * connected to it. If members are still missing, a seed is asked on more connections, because it may be a
 * load balancer. Once a node has answered, the others get only a part of the time: the verb needs the rest.
 *
 * A forwarded answer never counts in the choice of the cluster, and never replaces a direct one. */
#include "cli/query/gather.h"

#include "base/json.h"
#include "cli/common/value.h"
#include "cli/query/request.h"
#include "cli/query/status_reply.h"
#include "cli/query/survey.h"
#include "cli/query/too_old.h"

#include <stdlib.h>
#include <string.h>

#define ASKS_MAX 64
#define STEP_US 100000u     /* After this time without all answers, the next kind of address is tried. */
#define SHORT_US 250000u    /* For an address that was silent before, or whose node has answered. */
#define CONNECT_US 1000000u /* For an address that has not accepted the connection. */
#define REPLY_US 3000000u   /* For one that has. */
#define RETRIES 6           /* Connections to a seed that does not answer. */
#define SAMPLES 4           /* Connections to a load balancer for each member. */

static bool is_forwarded(const struct fl__ask *ask)
{
    return ask->member[0] != '\0';
}

/* Whether the question is for whichever node is at this address. */
static bool is_for_address(const struct fl__ask *ask, const char *address)
{
    return !is_forwarded(ask) && strcmp(ask->address, address) == 0;
}

/* ----------------------------------------------------------------------------------- choosing the cluster */

/* What the choice needs of one answer. */
struct reply {
    const struct fl__ask *ask;
    char name[FL_NAME_MAX], cluster_id[33];
    bool has_leader, is_direct;
    bool is_summary;   /* It is that of a process with many groups. */
    unsigned votes;    /* The number of seeds at which its cluster answers. */
    bool is_preferred; /* It has a leader, and its cluster answers at half of the seeds or more. */
    struct fl_ancestry ancestry;
};

static bool read_reply(const struct fl__ask *ask, struct reply *out)
{
    cJSON *json = fl__json_parse(fl__ask_text(ask));
    const cJSON *item;
    *out = (struct reply){.ask = ask, .has_leader = fl__json_string(json, "leader")[0] != '\0'};
    fl__json_copy_string(json, "name", out->name, sizeof out->name);
    fl__status_reply_cluster(json, out->cluster_id);
    cJSON_ArrayForEach(item, fl__json_item(json, "members")) out->is_direct |=
        fl__json_flag(item, "self") && strcmp(fl__json_string(item, "client"), ask->address) == 0;
    cJSON_ArrayForEach(item, fl__json_item(json, "ancestors")) if (cJSON_IsString(item) &&
                                                                   out->ancestry.count < FL_ANCESTORS_MAX)
        out->ancestry.count +=
        fl__value_cluster_id(item->valuestring, out->ancestry.cluster_ids[out->ancestry.count]);
    out->is_summary = fl__json_item(json, "groups") != NULL;
    cJSON_Delete(json);
    return out->name[0] != '\0' && !out->is_summary;
}

static bool descends(const struct reply *one, const char *cluster_id)
{
    uint8_t id[16];
    return fl__value_cluster_id(cluster_id, id) && fl__ancestry_has(&one->ancestry, id);
}

/* Of a cluster and its successor, the one with a leader comes first, then the successor. Of unrelated
 * clusters, a preferred one comes first, then the one with more seeds. In a tie, the one without a leader is
 * chosen: the other is then its rival, and no command acts. */
static bool is_better(const struct reply *one, const struct reply *other)
{
    const int order = strcmp(one->cluster_id, other->cluster_id);
    const bool is_successor = descends(one, other->cluster_id);
    if (order == 0 || is_successor || descends(other, one->cluster_id))
        return one->has_leader != other->has_leader ? one->has_leader : is_successor;
    if (one->is_preferred != other->is_preferred)
        return one->is_preferred;
    if (one->votes != other->votes)
        return one->votes > other->votes;
    return one->has_leader != other->has_leader ? other->has_leader : order < 0;
}

/* A command stays with its cluster, or goes on with one that was recovered from it. At first only the seeds
 * count, because an announced address may lead to a stranger on this machine. */
static bool is_candidate(const struct fl__survey_scope *scope, const struct reply *reply)
{
    const bool is_local = scope->names[0][0] != '\0';
    if (scope->cluster_id[0] == '\0')
        return reply->cluster_id[0] != '\0' && (reply->votes > 0 || scope->seed_count == 0);
    return strcmp(reply->cluster_id, scope->cluster_id) == 0 ||
           (!is_local && descends(reply, scope->cluster_id));
}

/* Whether the user may mean the cluster of `other`, and not the chosen one. */
static bool is_rival(const struct reply *other, const struct reply *chosen)
{
    if (!other->has_leader)
        return false; /* No command could act on that cluster. */
    if (chosen->has_leader)
        return true; /* Both serve. The number of addresses does not tell which has the right data. */
    /* The chosen cluster may only be in an election. A few wrong addresses do not end the wait for it. */
    return other->votes >= chosen->votes || descends(chosen, other->cluster_id);
}

static void choose_cluster(struct fl__survey *survey, struct reply *replies, unsigned count)
{
    const struct reply *best = NULL;
    for (unsigned a = 0; a < count; a++) {
        struct reply *reply = &replies[a];
        uint32_t seeds = 0; /* A seed counts once, on however many connections it has answered. */
        for (unsigned b = 0; b < count; b++) {
            const int seed = fl__survey_find_seed(survey, replies[b].ask->address);
            if (seed >= 0 && strcmp(replies[b].cluster_id, reply->cluster_id) == 0)
                seeds |= 1u << seed;
        }
        reply->votes = (unsigned)__builtin_popcount(seeds);
        reply->is_preferred = reply->has_leader && 2 * reply->votes >= survey->scope.seed_count;
        if (is_candidate(&survey->scope, reply) && (best == NULL || is_better(reply, best)))
            best = reply;
    }
    memcpy(survey->cluster_id, best != NULL ? best->cluster_id : survey->scope.cluster_id,
           sizeof survey->cluster_id);
    for (const struct reply *other = replies; best != NULL && other < replies + count; other++) {
        if (other->cluster_id[0] == '\0' || strcmp(other->cluster_id, best->cluster_id) == 0 ||
            fl__survey_find_seed(survey, other->ask->address) < 0)
            continue;
        if (survey->stranger.name[0] == '\0' || other->has_leader) {
            memcpy(survey->stranger.name, other->name, sizeof other->name);
            memcpy(survey->stranger.cluster_id, other->cluster_id, sizeof other->cluster_id);
            memcpy(survey->stranger.address, other->ask->address, sizeof other->ask->address);
            survey->stranger.has_leader = other->has_leader;
            survey->stranger.is_restored = other->ancestry.count > 0;
            survey->stranger.is_predecessor = descends(best, other->cluster_id);
        }
        survey->stranger.is_rival |= survey->scope.cluster_id[0] == '\0' && is_rival(other, best);
    }
    if (best != NULL)
        survey->ancestry = best->ancestry;
}

/* ---------------------------------------------------------------------------------------------- the views */

/* Of two answers of one node, the later one counts: that is the one from its own address. */
static int compare_replies(const void *left, const void *right)
{
    const struct reply *one = left, *other = right;
    const int order = strverscmp(one->name, other->name);
    return order != 0                           ? order
           : one->is_direct != other->is_direct ? one->is_direct - other->is_direct
                                                : strcmp(one->ask->address, other->ask->address);
}

/* `address` becomes that of the node's view. */
static bool take_reply(struct fl__survey *survey, const struct reply *reply, const char *address)
{
    if (!fl__survey_read(fl__ask_text(reply->ask), survey, address))
        return false;
    struct fl__vitals *vitals = &fl__survey_view(survey, reply->name)->vitals;
    vitals->asked_us = reply->ask->asked_us;
    vitals->heard_us = reply->ask->heard_us;
    return true;
}

/* The leader is connected to a member of this name, but the view has the address of another process. */
static bool has_namesakes_address(const struct fl__view *view)
{
    return view->connected && view->address_listed[0] != '\0' &&
           strcmp(view->address_listed, view->address) != 0 &&
           (view->answers ? strcmp(view->id, view->id_listed) != 0 : view->successor.id[0] != '\0');
}

/* Why the address has given no answer of this cluster; no cause if it has, or may still. */
static void explain(const struct fl__survey *survey, const struct fl__ask *ask, struct fl__problem *out)
{
    struct reply reply;
    if (!ask->answered || ask->problem.cause != FL__CAUSE_NONE)
        *out = ask->problem;
    else if (!read_reply(ask, &reply) && reply.is_summary)
        fl__problem_set(out, FL__CAUSE_MANY_GROUPS, "that process runs many groups, and none was selected");
    else if (reply.name[0] == '\0')
        fl__problem_set(out, FL__CAUSE_BAD_REPLY, "its reply is not the status of a Fairlead node");
    else if (reply.cluster_id[0] != '\0' && strcmp(reply.cluster_id, survey->cluster_id) != 0)
        fl__problem_set(out, FL__CAUSE_OTHER_CLUSTER, "a node of another cluster answers there");
    else
        fl__problem_set(out, FL__CAUSE_OTHER_NODE, "the node there is named %s", reply.name);
}

static void explain_view(const struct fl__survey *survey, struct fl__view *view, const struct fl__ask *asks,
                         unsigned count)
{
    if ((view->answers && !fl__view_is_relayed(view)) || fl__view_is_too_old(view))
        return;
    if (view->is_witness) { /* A local cluster has an address for each node, but a witness listens at none. */
        view->address[0] = '\0';
        return;
    }
    for (unsigned k = count; k-- > 0;) /* The first question has waited longest. */
        if (is_for_address(&asks[k], view->address))
            explain(survey, &asks[k], &view->problem);
}

/* The node that has forwarded the question; NULL: it has given no status of its own. */
static const struct fl__view *find_relay(const struct fl__survey *survey, const struct fl__ask *ask)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (view->answers && !fl__view_is_relayed(view) && strcmp(view->address, ask->address) == 0 &&
            (ask->node_id[0] == '\0' || strcmp(view->id, ask->node_id) == 0))
            return view;
    return NULL;
}

/* The view keeps the member's own address, and the problem that this address has. */
static void take_forwarded(struct fl__survey *survey, struct fl__view *view, const struct fl__ask *asks,
                           unsigned count)
{
    char address[FL_ADDRESS_MAX];
    memcpy(address, view->address, sizeof address);
    for (const struct fl__ask *ask = asks; ask < asks + count && !view->answers; ask++) {
        const struct fl__view *relay = is_forwarded(ask) ? find_relay(survey, ask) : NULL;
        struct reply reply;
        if (relay == NULL || !read_reply(ask, &reply) || strcmp(reply.name, view->name) != 0 ||
            !take_reply(survey, &reply, address))
            continue;
        memcpy(view->relay.name, relay->name, sizeof view->relay.name);
        memcpy(view->relay.address, ask->address, sizeof view->relay.address);
        memcpy(view->relay.id, ask->node_id, sizeof view->relay.id);
    }
}

/* The nodes of a local cluster come first, in their order. Without an answer, each address has a view. */
static void add_seed_views(struct fl__survey *survey, bool is_answered)
{
    const struct fl__survey_scope *scope = &survey->scope;
    for (unsigned k = 0; k < scope->seed_count && (scope->names[k][0] != '\0' || !is_answered); k++) {
        struct fl__view *view = &survey->views[survey->count++];
        memcpy(view->name, scope->names[k], sizeof view->name);
        memcpy(view->address, scope->seeds[k], sizeof view->address);
        view->voter = view->name[0] != '\0';
        view->is_witness = scope->has_local_witness && k + 1 == scope->seed_count;
    }
}

bool fl__gather_read(struct fl__survey *survey, const struct fl__ask *asks, unsigned count)
{
    struct reply replies[ASKS_MAX];
    unsigned reply_count = 0;
    bool is_answered = false;
    const struct fl__survey_scope scope = survey->scope;
    memset(survey, 0, sizeof *survey);
    survey->scope = scope;
    for (unsigned k = 0; k < count; k++)
        reply_count += !is_forwarded(&asks[k]) && read_reply(&asks[k], &replies[reply_count]);
    qsort(replies, reply_count, sizeof replies[0], compare_replies);
    choose_cluster(survey, replies, reply_count);
    add_seed_views(survey, true);
    for (unsigned k = 0; k < reply_count; k++)
        is_answered |= take_reply(survey, &replies[k], replies[k].ask->address);
    if (survey->count == 0)
        add_seed_views(survey, false);
    for (struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        for (unsigned k = 0; k < reply_count && has_namesakes_address(view); k++)
            if (strcmp(replies[k].ask->address, view->address_listed) == 0)
                (void)take_reply(survey, &replies[k], replies[k].ask->address);
        explain_view(survey, view, asks, count);
        if (fl__request_needs_relay(view))
            take_forwarded(survey, view, asks, count);
    }
    /* A forwarded answer may have told the address of an earlier view. */
    for (struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (view->problem.cause == FL__CAUSE_NONE)
            explain_view(survey, view, asks, count);
    fl__survey_judge(survey);
    return is_answered;
}

/* ------------------------------------------------------------------------------------------------- asking */

struct gathering {
    struct fl__survey *survey;
    const struct fl__asker *asker;
    struct fl__ask asks[ASKS_MAX];
    fl_time_us asked_at[ASKS_MAX];
    bool is_optional[ASKS_MAX];
    unsigned count;
    fl_time_us end;
    fl_time_us first_us; /* How long the first answer took. */
    uint32_t sampled;    /* Seeds, as bits. */
    bool is_answered;
};

static void begin_ask(struct gathering *gathering, const struct fl__ask *way)
{
    if (gathering->count == ASKS_MAX)
        return;
    gathering->asked_at[gathering->count] = fl__now();
    struct fl__ask *ask = &gathering->asks[gathering->count++];
    *ask = *way;
    ask->words[0] = "FAIRLEAD";
    ask->words[1] = "STATUS";
    fl__ask_begin(gathering->asker, ask, 1);
}

static void add_ask(struct gathering *gathering, const char *address)
{
    struct fl__ask way = {.keep = false};
    memcpy(way.address, address, sizeof way.address);
    begin_ask(gathering, &way);
}

static void ask_once(struct gathering *gathering, const char *address, bool is_optional)
{
    unsigned k = 0;
    while (k < gathering->count && !is_for_address(&gathering->asks[k], address))
        k++;
    if (k == gathering->count && address[0] != '\0')
        add_ask(gathering, address);
    if (k < gathering->count)
        gathering->is_optional[k] |= is_optional;
}

/* Whether more questions at addresses may help. A witness has no address. */
static bool lacks_answer(const struct fl__survey *survey, bool only_of_running)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (!view->is_witness && !fl__view_is_too_old(view) &&
            (!view->answers || has_namesakes_address(view)) && (view->is_up || !only_of_running))
            return true;
    return false;
}

/* If the user has named all members, their announced addresses are left alone. */
static void ask_members(struct gathering *gathering)
{
    const struct fl__survey *survey = gathering->survey;
    for (unsigned i = 0; i < survey->count && lacks_answer(survey, false); i++) {
        const struct fl__view *view = &survey->views[i];
        if (!view->answers || fl__view_is_relayed(view))
            ask_once(gathering, view->address, false);
        else if (survey->scope.seed_count < survey->count)
            ask_once(gathering, view->announced, true);
        if (has_namesakes_address(view))
            ask_once(gathering, view->address_listed, false);
    }
}

/* Asks the member through one relay at a time. A relay may have lost its connection to the member. */
static void ask_through_relay(struct gathering *gathering, const struct fl__view *view)
{
    const struct fl__survey *survey = gathering->survey;
    for (const struct fl__view *relay = survey->views; relay < survey->views + survey->count; relay++) {
        struct fl__ask way = {.keep = false};
        unsigned k = 0;
        if (!fl__request_can_relay(survey, relay, view))
            continue;
        fl__request_address_through(&way, view, relay);
        while (k < gathering->count && !fl__request_has_same_way(&gathering->asks[k], &way))
            k++;
        if (k == gathering->count)
            begin_ask(gathering, &way);
        if (k == ASKS_MAX || fl__ask_is_open(&gathering->asks[k]))
            return;
    }
}

/* A command that wants direct answers still needs a relay for a witness, unless it only looks for a node that
 * takes its requests. */
static bool may_use_relay(const struct fl__asker *asker, const struct fl__view *view)
{
    return !asker->is_direct || (view->is_witness && !asker->is_hasty);
}

static void ask_through_relays(struct gathering *gathering)
{
    const struct fl__survey *survey = gathering->survey;
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (may_use_relay(gathering->asker, view) && !view->answers && fl__request_needs_relay(view))
            ask_through_relay(gathering, view);
}

static bool is_forwarding(const struct gathering *gathering)
{
    for (unsigned k = 0; k < gathering->count; k++)
        if (is_forwarded(&gathering->asks[k]) && fl__ask_is_open(&gathering->asks[k]))
            return true;
    return false;
}

/* The seed may be a load balancer, which leads to another node on each connection. It is asked again while it
 * only leads to nodes that hang or are down, and several times at once if its answer is not enough.
 * That waits for forwarded requests, because so many TLS handshakes would delay them. */
static void probe_seed(struct gathering *gathering, unsigned seed, fl_time_us now)
{
    const struct fl__survey *survey = gathering->survey;
    const char *address = survey->scope.seeds[seed];
    unsigned count = 0, last = 0;
    struct reply reply = {.ask = NULL};
    bool is_answered = false;
    for (unsigned k = 0; k < gathering->count; k++) {
        if (!is_for_address(&gathering->asks[k], address))
            continue;
        count++;
        last = k;
        is_answered |= gathering->asks[k].answered;
        if (reply.ask == NULL && !read_reply(&gathering->asks[k], &reply))
            reply.ask = NULL;
    }
    const struct fl__ask *ask = &gathering->asks[last];
    const bool hangs = fl__ask_is_open(ask) && ask->talk.is_connected &&
                       now > gathering->asked_at[last] + (fl_time_us)count * STEP_US;
    if (!is_answered && count < RETRIES && (hangs || ask->problem.cause == FL__CAUSE_CLOSED)) {
        add_ask(gathering, address);
        gathering->is_optional[gathering->count - 1] = true;
    }
    if (reply.ask == NULL || reply.is_direct || (gathering->sampled >> seed & 1) ||
        (reply.has_leader && (!lacks_answer(survey, true) || is_forwarding(gathering))))
        return;
    gathering->sampled |= 1u << seed;
    for (unsigned k = 0; k < SAMPLES * (survey->count > 3 ? survey->count : 3); k++)
        add_ask(gathering, address);
    for (unsigned k = 0; k < gathering->count; k++)
        gathering->is_optional[k] |= is_for_address(&gathering->asks[k], address);
}

/* Whether the address is no seed, and its member has answered through a relay. */
static bool is_bypassed(const struct fl__survey *survey, const struct fl__ask *ask)
{
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++)
        if (fl__view_is_relayed(view) && is_for_address(ask, view->address))
            return fl__survey_find_seed(survey, ask->address) < 0;
    return false;
}

/* A bypassed address is still awaited, because it may refuse the login or be at maxclients. */
static bool is_awaited(const struct gathering *gathering, unsigned k)
{
    const struct fl__survey *survey = gathering->survey;
    const struct fl__ask *ask = &gathering->asks[k];
    if (!fl__ask_is_open(ask))
        return false;
    if (is_forwarded(ask)) {
        const struct fl__view *view = fl__member_find(survey, ask->member);
        return view == NULL || (!view->answers && fl__request_needs_relay(view));
    }
    if (is_bypassed(survey, ask))
        return !gathering->is_optional[k];
    return !gathering->is_answered || lacks_answer(survey, false) ||
           fl__survey_find_seed(survey, ask->address) >= 0;
}

/* A hasty command waits longer only for a seed, whose answer may change the choice of the cluster. */
static fl_time_us find_patience(const struct gathering *gathering, unsigned k)
{
    const struct fl__ask *ask = &gathering->asks[k];
    const bool is_short =
        gathering->is_optional[k] || (!ask->talk.is_connected && is_bypassed(gathering->survey, ask));
    if (!gathering->asker->is_hasty)
        return is_short ? SHORT_US + gathering->first_us : ask->talk.is_connected ? REPLY_US : CONNECT_US;
    const bool may_choose = gathering->survey->scope.cluster_id[0] == '\0' &&
                            fl__survey_find_seed(gathering->survey, ask->address) >= 0;
    return gathering->first_us + (may_choose && !gathering->is_optional[k] ? CONNECT_US : SHORT_US);
}

/* Until when the open questions are worth waiting for; 0: none is. */
static fl_time_us find_end(const struct gathering *gathering)
{
    fl_time_us end = 0;
    for (unsigned k = 0; k < gathering->count; k++) {
        if (!is_awaited(gathering, k))
            continue;
        const fl_time_us own =
            gathering->is_answered ? gathering->asked_at[k] + find_patience(gathering, k) : gathering->end;
        end = own > end ? own : end;
    }
    return end < gathering->end ? end : gathering->end;
}

static void run(struct gathering *gathering)
{
    for (fl_time_us now = fl__now(), end = gathering->end; now < end; now = fl__now()) {
        const fl_time_us pause_end = now + STEP_US < end ? now + STEP_US : end;
        while (now < pause_end && fl__ask_step(gathering->asks, gathering->count, pause_end - now))
            now = fl__now();
        const unsigned count = gathering->count;
        const bool was_answered = gathering->is_answered;
        gathering->is_answered = fl__gather_read(gathering->survey, gathering->asks, count);
        if (!was_answered)
            gathering->first_us = now - gathering->asked_at[0];
        if (gathering->is_answered && !was_answered && now < gathering->end)
            gathering->end -= (gathering->end - now) / 2;
        if (gathering->is_answered)
            ask_members(gathering);
        if (gathering->count == count)
            ask_through_relays(gathering);
        for (unsigned seed = 0; seed < gathering->survey->scope.seed_count && gathering->count == count;
             seed++)
            probe_seed(gathering, seed, now);
        end = gathering->count == count ? find_end(gathering) : gathering->end;
    }
}

bool fl__gather(struct fl__survey *survey, const struct fl__asker *asker)
{
    struct fl__survey_scope *scope = &survey->scope;
    struct gathering *gathering = calloc(1, sizeof *gathering);
    if (gathering == NULL)
        return false;
    gathering->survey = survey;
    gathering->asker = asker;
    gathering->end = fl__asker_until(asker);
    const bool is_patient = ++scope->round % 8 == 0; /* A silent address may only be slow. */
    for (unsigned k = 0; k < scope->seed_count; k++)
        ask_once(gathering, scope->seeds[k], !is_patient && (scope->silent_seeds >> k & 1));
    for (const struct fl__view *view = survey->views; view < survey->views + survey->count; view++) {
        ask_once(gathering, view->address,
                 (!is_patient && !view->answers) || fl__request_is_address_silent(view));
        if (fl__view_is_relayed(view) && may_use_relay(asker, view))
            ask_through_relay(gathering, view);
    }
    run(gathering);
    bool has_silent_forward = false;
    scope->silent_seeds = 0;
    for (unsigned k = 0; k < gathering->count; k++) {
        const struct fl__asker waited = {.timeout =
                                             (fl__now() - gathering->asked_at[k] + 25000) / 50000 * 50000};
        const int seed = fl__survey_find_seed(survey, gathering->asks[k].address);
        if (is_forwarded(&gathering->asks[k]))
            has_silent_forward |=
                is_awaited(gathering, k) || gathering->asks[k].problem.cause == FL__CAUSE_OUTCOME_UNKNOWN;
        else if (seed >= 0 && fl__ask_is_open(&gathering->asks[k]) && !(gathering->sampled >> seed & 1))
            scope->silent_seeds |= 1u << seed;
        fl__ask_end(&waited, &gathering->asks[k], 1);
    }
    const bool is_answered = fl__gather_read(survey, gathering->asks, gathering->count);
    survey->has_silent_forward = has_silent_forward;
    fl__ask_release(gathering->asks, gathering->count);
    free(gathering);
    return is_answered;
}
