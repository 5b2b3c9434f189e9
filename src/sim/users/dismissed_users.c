/* dismissed_users.c - administrators who have lost their access, and still try to change a node.
 *
 * An owner creates one user after the other, each with all rights, and dismisses it again: it deletes the
 * user, or takes its rights or its password, or switches it off. Each node has a visitor, which logs in as
 * the newest user while the node is ready. Once that user is dismissed, the visitor sends administrative
 * calls, on the connection that it has or on a new one. So a node that is cut off or restarts gets the calls
 * of a user whom its own log still admits. The workload runs with logins.c, which closes the default user.
 *
 *   L21  A call that was sent after its user's dismissal was acknowledged fails, and changes nothing on its
 *        node. MONITOR is among these calls, because it would show the writes that the node has missed.
 *   L22  CONFIG GET returns no password, whoever asks. */
#include "server/state/server.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/nodes/harm.h"
#include "sim/nodes/power.h"
#include "sim/workloads/client.h"
#include "sim/workloads/redis.h"
#include "sim/workloads/workload.h"

#include <inttypes.h>
#include <string.h>

#define ROUND_US (FL__SECOND / 8)
#define ABSENCE_US (4 * FL__SECOND)
#define USERS_MAX 48
#define SCENE_USERS 8 /* So many users are kept for the scene after the verdict. */
#define NAME_SIZE 32
#define ODD_LIMIT 987654321 /* No other workload sets this maxmemory. */
#define ODD_LIMIT_TEXT "987654321"

enum user_state {
    USER_UNSURE, /* Its creation has not been acknowledged. */
    USER_VALID,
    USER_LEAVING, /* Its dismissal has not been acknowledged. */
    USER_DISMISSED,
};

struct dismissal {
    const char *command, *rule;
    bool spares_connections; /* As in Redis, connections that have logged in keep their rights. */
};

static const struct dismissal dismissals[] = {
    {"DELUSER", "", false},
    {"SETUSER", " -@all", false},
    {"SETUSER", " resetpass", true},
    {"SETUSER", " off", true},
};
#define DISMISSAL_COUNT (sizeof dismissals / sizeof *dismissals)

static const char *const forbidden_calls[] = {
    "CONFIG SET requirepass stolen",
    ("CONFIG SET maxmemory " ODD_LIMIT_TEXT),
    "CONFIG SET reads stale",
    "CONFIG SET notify-keyspace-events KEA",
    "CONFIG RESETSTAT",
    "MONITOR",
    "CLIENT PAUSE 1000",
    "CLIENT KILL TYPE normal",
    "SLOWLOG RESET",
    "ACL LOG RESET",
    "FAIRLEAD DRAIN",
    "SHUTDOWN",
};
#define FORBIDDEN_COUNT (sizeof forbidden_calls / sizeof *forbidden_calls)

struct visitor {
    struct dismissed_users *workload;
    struct fl__sim_client client;
    uint32_t user;    /* The only user as whom its connection may have logged in; 0: none. */
    uint32_t session; /* The connection on which that login was accepted; 0: none. */
    const char *call; /* The forbidden call under way. */
    bool is_new;      /* The connection began after the dismissal. */
};

struct dismissed_users {
    struct fl__redis *redis; /* NULL: it was not opened. */
    struct fl__chance chance;
    struct fl_io_op timer;
    struct fl__sim_client owner;
    bool is_resting;
    bool has_failed; /* The owner's latest command. */
    uint32_t newest; /* Users are numbered from 1. */
    enum user_state states[USERS_MAX + 1];
    const struct dismissal *dismissals[USERS_MAX + 1];
    struct visitor visitors[FL__LIFE_NODES_MAX];
};

static struct fl_sim_life *life_of(const struct dismissed_users *workload)
{
    return workload->redis->life;
}

/* The name is also the password. A new cluster may have inherited any user of the old one, so it gets
 * others. */
static const char *name_of(const struct dismissed_users *workload, uint32_t user, char out[NAME_SIZE])
{
    (void)snprintf(out, NAME_SIZE, "admin%" PRIu32 "-%" PRIu32, life_of(workload)->disaster.generation, user);
    return out;
}

static bool is_ready(const struct fl__life_node *node)
{
    return node->power == FL__POWER_ON && fl__node_status_of(node).ready;
}

static bool has_succeeded(const struct fl__sim_client *client)
{
    return client->in.part_count > 0 && client->in.parts[0].kind != '-';
}

/* -------------------------------------------------------------------------------------------- the checker */

static void fail(const struct fl__life_node *node, enum fl__rule rule, const char *what, const char *detail)
{
    char text[240];
    (void)snprintf(text, sizeof text, "%s: %s %s: %.100s", fl__rule_name(rule), node->name, what, detail);
    fl__life_fail(node->life, rule, text);
}

static const struct fl__life_node *node_of(const struct visitor *visitor)
{
    return &life_of(visitor->workload)->nodes[visitor->client.node];
}

static void on_forbidden_call(void *context, uint32_t list, const char *bytes, size_t size)
{
    const struct visitor *visitor = context;
    const struct fl__life_node *node = node_of(visitor);
    (void)list, (void)bytes, (void)size;
    if (visitor->client.in.part_count == 0)
        return;
    fl__count_rule(node->life->result, FL__RULE_L21);
    if (has_succeeded(&visitor->client))
        fail(node, FL__RULE_L21,
             visitor->is_new ? "runs a dismissed user's call on a new connection"
                             : "runs a dismissed user's call on an open connection",
             visitor->call);
    else if (visitor->session == visitor->client.session && !is_ready(node))
        fl__mark(node->life->result, FL__MARK_DISMISSED);
}

/* The reply is a list of names and values. */
static void on_settings(void *context, uint32_t list, const char *bytes, size_t size)
{
    const struct visitor *visitor = context;
    const struct fl__answer *in = &visitor->client.in;
    (void)list, (void)bytes, (void)size;
    if (!has_succeeded(&visitor->client))
        return;
    fl__count_rule(node_of(visitor)->life->result, FL__RULE_L22);
    for (size_t k = 1; k + 1 < in->part_count; k += 2) {
        if (in->parts[k + 1].size > 0)
            fail(node_of(visitor), FL__RULE_L22, "returns a password for CONFIG GET", fl__text_at(in, k + 1));
    }
}

/* A call may have had its effect although its reply was an error, or was lost. SHUTDOWN has no reply. */
static void check_effects(const struct fl__life_node *node)
{
    const struct fl_server *server = node->server;
    if (node->power != FL__POWER_ON || server == NULL)
        return;
    const char *what = "was changed by a dismissed user";
    if (server->availability.is_told_to_stop)
        fail(node, FL__RULE_L21, what, "SHUTDOWN");
    else if (server->options.reads == FL_READS_STALE)
        fail(node, FL__RULE_L21, what, "CONFIG SET reads");
    else if (server->options.memory_max == ODD_LIMIT)
        fail(node, FL__RULE_L21, what, "CONFIG SET maxmemory");
}

/* ------------------------------------------------------------------------------------------- the visitors */

static void on_login(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct visitor *visitor = context;
    (void)list, (void)bytes, (void)size;
    visitor->session = has_succeeded(&visitor->client) ? visitor->client.session : 0;
}

static void log_in(struct visitor *visitor, uint32_t user)
{
    char line[8 + 2 * NAME_SIZE], name[NAME_SIZE];
    (void)name_of(visitor->workload, user, name);
    (void)snprintf(line, sizeof line, "AUTH %s %s", name, name);
    fl__client_move(&visitor->client, visitor->client.node);
    fl__client_ask(&visitor->client, line, on_login, visitor);
    visitor->user = user;
    visitor->is_new = visitor->workload->states[user] == USER_DISMISSED;
}

static bool is_logged_in(const struct visitor *visitor)
{
    const struct fl__sim_client *client = &visitor->client;
    return client->stream != NULL && !client->is_closing && client->session == visitor->session;
}

static void send_forbidden_call(struct visitor *visitor)
{
    struct dismissed_users *workload = visitor->workload;
    const bool keeps_rights = !visitor->is_new && workload->dismissals[visitor->user]->spares_connections;
    if (keeps_rights || !is_logged_in(visitor))
        log_in(visitor, visitor->user);
    visitor->call = forbidden_calls[fl__chance_below(&workload->chance, FORBIDDEN_COUNT)];
    if (strncmp(visitor->call, "CONFIG", 6) == 0 && fl__chance_is(&workload->chance, 200))
        fl__client_ask_all(&visitor->client, (const char *const[]){"MULTI", visitor->call, "EXEC"}, 3,
                           on_forbidden_call, visitor);
    else
        fl__client_ask(&visitor->client, visitor->call, on_forbidden_call, visitor);
}

static void visit(struct visitor *visitor)
{
    struct dismissed_users *workload = visitor->workload;
    const bool may_change_user = workload->states[workload->newest] == USER_VALID &&
                                 (visitor->user != workload->newest || !is_logged_in(visitor));
    if (!fl__client_is_idle(&visitor->client) || node_of(visitor)->power != FL__POWER_ON)
        return;
    if (may_change_user && is_ready(node_of(visitor)))
        log_in(visitor, workload->newest);
    else if (is_logged_in(visitor) && fl__chance_is(&workload->chance, 150))
        fl__client_ask(&visitor->client, "CONFIG GET requirepass masterauth", on_settings, visitor);
    else if (workload->states[visitor->user] == USER_DISMISSED)
        send_forbidden_call(visitor);
    fl__client_send(&visitor->client);
}

/* ---------------------------------------------------------------------------------------------- the owner */

static void on_changed(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct dismissed_users *workload = context;
    enum user_state *state = &workload->states[workload->newest];
    (void)list, (void)bytes, (void)size;
    workload->has_failed = !has_succeeded(&workload->owner);
    if (!workload->has_failed)
        *state = *state == USER_UNSURE ? USER_VALID : USER_DISMISSED;
}

/* A creation whose outcome is unknown may still take effect, so that user is never used. */
static void create_user(struct dismissed_users *workload)
{
    char line[40 + 2 * NAME_SIZE], name[NAME_SIZE];
    const uint32_t user = ++workload->newest;
    workload->dismissals[user] = &dismissals[fl__chance_below(&workload->chance, DISMISSAL_COUNT)];
    (void)name_of(workload, user, name);
    (void)snprintf(line, sizeof line, "ACL SETUSER %s on ~* &* +@all >%s", name, name);
    fl__client_ask(&workload->owner, line, on_changed, workload);
}

static void dismiss_user(struct dismissed_users *workload)
{
    const struct dismissal *dismissal = workload->dismissals[workload->newest];
    char line[40 + NAME_SIZE], name[NAME_SIZE];
    workload->states[workload->newest] = USER_LEAVING;
    (void)snprintf(line, sizeof line, "ACL %s %s%s", dismissal->command,
                   name_of(workload, workload->newest, name), dismissal->rule);
    fl__client_ask(&workload->owner, line, on_changed, workload);
}

/* Whether a node that knows the newest user would miss the dismissal. */
static bool is_any_absent(const struct dismissed_users *workload)
{
    const struct fl_sim_life *life = life_of(workload);
    const int leader = fl__life_leader(life);
    const uint32_t reached = leader >= 0 ? fl__life_reach(life, (uint32_t)leader) : 0;
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        const bool is_absent = life->nodes[n].power != FL__POWER_ON || !(reached >> n & 1);
        if (is_absent && workload->visitors[n].user == workload->newest)
            return true;
    }
    return false;
}

static void run_owner(struct dismissed_users *workload)
{
    const struct fl_sim_life *life = life_of(workload);
    const enum user_state state = workload->states[workload->newest];
    const uint32_t other = (uint32_t)fl__chance_below(&workload->chance, life->plan.data_count);
    const bool is_misplaced = workload->has_failed || !is_ready(&life->nodes[workload->owner.node]);
    if (is_misplaced && is_ready(&life->nodes[other])) {
        fl__client_move(&workload->owner, other);
        workload->has_failed = false;
    }
    if (!fl__client_is_idle(&workload->owner) || !is_ready(&life->nodes[workload->owner.node]))
        return;
    if (state == USER_UNSURE || state == USER_DISMISSED) {
        if (workload->newest < (workload->is_resting ? USERS_MAX : USERS_MAX - SCENE_USERS))
            create_user(workload);
    } else if (state == USER_LEAVING || is_any_absent(workload) ||
               (!workload->is_resting && fl__chance_is(&workload->chance, 100))) {
        dismiss_user(workload);
    }
    fl__client_send(&workload->owner);
}

/* ----------------------------------------------------------------------------------------------- the loop */

static void take_turns(struct dismissed_users *workload)
{
    const struct fl_sim_life *life = life_of(workload);
    /* While the default user needs no password, a connection whose login has failed has all rights. */
    if (workload->redis->logins.count == 0)
        return;
    run_owner(workload);
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        check_effects(&life->nodes[n]);
        visit(&workload->visitors[n]);
    }
}

static void do_round(struct fl_io_op *op)
{
    struct dismissed_users *workload = op->owner;
    if (workload->is_resting)
        return;
    take_turns(workload);
    fl__workload_after(workload->redis, fl__chance_from(&workload->chance, 1, ROUND_US), &workload->timer,
                       do_round, workload);
}

static void open_workload(void *state, struct fl__redis *redis)
{
    struct dismissed_users *workload = state;
    if (redis->logins.redis == NULL)
        return;
    workload->redis = redis;
    workload->chance = fl__chance_begin(redis->life->plan.seed, FL__STREAM_DISMISSED_USERS);
    workload->owner.sleeps_early = true;
    fl__workload_connect(redis, &workload->owner, 0);
    for (uint32_t n = 0; n < redis->life->plan.data_count; n++) {
        struct visitor *visitor = &workload->visitors[n];
        visitor->workload = workload;
        visitor->client.is_anonymous = visitor->client.sleeps_early = true;
        fl__workload_connect(redis, &visitor->client, n);
    }
    fl__workload_after(redis, ROUND_US, &workload->timer, do_round, workload);
}

static void rest(void *state)
{
    struct dismissed_users *workload = state;
    workload->is_resting = true;
}

static void run_rounds(struct dismissed_users *workload, fl_time_us time_us)
{
    struct fl_sim_life *life = life_of(workload);
    for (const fl_time_us end = fl__life_now(life) + time_us;
         fl__life_now(life) < end && !life->result->failed;) {
        take_turns(workload);
        fl__life_run(life, fl__life_now(life) + ROUND_US, UINT64_MAX);
    }
}

/* Random faults seldom last until a node has given up on its quorum. So this scene cuts a node off for that
 * long, and sometimes restarts it too. */
static void strike_after_verdict(void *state)
{
    struct dismissed_users *workload = state;
    if (workload->redis == NULL)
        return;
    struct fl_sim_life *life = life_of(workload);
    if (life->plan.count < 3 || life->is_hurt || life->options->without >> FL_SIM_ISOLATE & 1)
        return;
    struct fl__life_node *absent = &life->nodes[fl__chance_below(&workload->chance, life->plan.data_count)];
    const fl_time_us election_us = 2 * life->plan.election_timeout_us;
    fl__life_end_faults(life);
    run_rounds(workload, 4 * ROUND_US + election_us);
    fl__life_tell(absent, "cut", false, "is away while a user is dismissed");
    fl__harm_isolate(life, absent->number);
    const bool may_end = !(life->options->without >> FL_SIM_CRASH & 1) && absent->power == FL__POWER_ON;
    if (may_end && fl__chance_is(&workload->chance, 500)) {
        fl__node_die(absent, true);
        fl__node_await_off(absent);
        absent->start_at = fl__life_now(life);
    }
    run_rounds(workload, ABSENCE_US + election_us);
    fl__life_end_faults(life);
    run_rounds(workload, election_us);
}

const struct fl__workload fl__dismissed_users_workload = {
    .begins = FL__IN_EACH_CLUSTER,
    .state_size = sizeof(struct dismissed_users),
    .open = open_workload,
    .rest = rest,
    .strike_after_verdict = strike_after_verdict,
};
