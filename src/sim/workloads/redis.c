/* redis.c - servers, and clients that append to their lists; in the end each node tells each list. Others
 * listen to what was published of these lists.
 *
 *   V12  When all servers are healed and follow one leader, each of them completes a write.
 *   L90  A server's count of its memory equals a recount from its keys, to the byte. Unless a snapshot runs
 *        or memory is being freed, it has no other trees than those of its keys. This is checked four times
 *        in a simulated second. At the end, a new store loads a snapshot, passes the same recount, and holds
 *        the same bytes of data. It may count less, or up to twice as much and 4 KiB: spare room differs. */
#include "sim/workloads/redis.h"

#include "core/core.h"
#include "host/node/host.h"
#include "host/replication/forward.h"
#include "keyspace/apply/known_answers.h"
#include "keyspace/apply/memory_check.h"
#include "keyspace/store/state.h"
#include "server/state/phrases.h"
#include "server/state/server.h"
#include "sim/common/contents.h"
#include "sim/common/marks.h"
#include "sim/common/sim.h"
#include "sim/machines/pauses.h"
#include "sim/nodes/power.h"
#include "sim/service/absent_member.h"
#include "sim/service/client_firewall.h"
#include "sim/service/lost_log_end.h"
#include "sim/service/repair_costs.h"
#include "sim/service/service.h"
#include "sim/workloads/workload.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define QUIET_US (5 * FL__SECOND) /* By then servers have given up what was still on its way. */

/* Workloads open in this order, which decides the run of each seed. */
static const struct fl__workload *const workloads[] = {
    &fl__locks_workload,           &fl__inventory_workload,    &fl__queue_deletion_workload,
    &fl__overrun_workload,         &fl__once_workload,         &fl__acl_workload,
    &fl__collections_workload,     &fl__queues_workload,       &fl__expiry_dates_workload,
    &fl__caching_workload,         &fl__field_expiry_workload, &fl__eviction_workload,
    &fl__consumer_groups_workload, &fl__functions_workload,    &fl__feed_workload,
    &fl__fresh_reads_workload,     &fl__full_queue_workload,   &fl__subscriber_counts_workload,
    &fl__dismissed_users_workload,
};
#define WORKLOAD_COUNT (sizeof workloads / sizeof workloads[0])

static struct fl__redis *redis_of(const struct fl_sim_life *life)
{
    return life->home;
}

/* ---------------------------------------------------------------------------------------------- workloads */

static void *allocate(size_t size)
{
    void *memory = calloc(1, size);
    if (!memory)
        fl_panic(__FILE__, __LINE__, "out of memory");
    return memory;
}

/* The checks of the other workloads assume clocks that are wrong by at most a tenth, and faults that end. */
static bool may_run(const struct fl__redis *redis, const struct fl__workload *workload)
{
    if (redis->life->options->lasting_faults)
        return false;
    if (fl__leases_are_unsafe(redis->life))
        return workload == &fl__fresh_reads_workload;
    return !redis->feed_plan.is_alone || workload == &fl__feed_workload;
}

static void open_workloads(struct fl__redis *redis, enum fl__workload_start moment)
{
    for (size_t k = 0; k < WORKLOAD_COUNT; k++)
        if (workloads[k]->begins == moment && may_run(redis, workloads[k]))
            workloads[k]->open(redis->workloads[k], redis);
}

/* The latest one is asked first, and the next one only once that is over. */
static bool are_workloads_over(const struct fl__redis *redis)
{
    for (size_t k = WORKLOAD_COUNT; k-- > 0;)
        if (workloads[k]->is_over && !workloads[k]->is_over(redis->workloads[k]))
            return false;
    return true;
}

/* ------------------------------------------------------------------------------------------------ servers */

static void on_event(void *state, const struct fl_node_event *event)
{
    const struct fl_server *server = state;
    struct fl__life_node *node = server->options.node.log_context;
    fl__node_observe(node, event);
    redis_of(node->life)->server_event(state, event);
}

/* Only dismissed_users.c sends SHUTDOWN, and it fails the run if a server has accepted that. */
static void on_shutdown(void *context)
{
    (void)context;
}

/* Opens the server of a data node or of a witness, with the file and the options that the node has now. */
static int open_any_server(struct fl__life_node *node, const struct fl_node_options *options,
                           struct fl_server **out)
{
    struct fl__redis *redis = redis_of(node->life);
    struct fl_server_options server;
    char password[FL__SIM_SECRET_SIZE];
    fl_server_options_init(&server);
    server.node = *options;
    server.node.phrase = fl__server_phrase;
    server.listen = node->client;
    server.shutdown = on_shutdown;
    /* Running the script of known answers at each start would take too long. */
    server.script_hash = FL__KNOWN_ANSWERS_STANDARD;
    server.password_reset = &redis->logins.resets[node->number];
    fl__password_files_fill_options(&redis->logins.files, node, &server, password);
    fl__eviction_options_fill(&redis->eviction_options, node, &server);
    const int error = fl_server_open(out, node->io, &server, &node->report);
    node->node = error == FL_OK ? fl_server_node(*out) : NULL;
    if (error != FL_OK)
        return error;
    node->node->checks_invariants = true;
    redis_of(node->life)->server_event = node->node->machine.event;
    node->node->machine.event = on_event;
    return FL_OK;
}

static int open_server(struct fl__life_node *node, const struct fl_node_options *options)
{
    struct fl__logins *logins = &redis_of(node->life)->logins;
    fl__logins_visit(logins, node->number);
    const int error = open_any_server(node, options, &node->server);
    if (error != FL_OK)
        return error;
    fl__upgrade_set_version(node);
    fl__pauses_set(node);
    if (node->life->disaster.is_drawn)
        fl__checkpoints_watch(node);
    if (redis_of(node->life)->feed_history)
        fl__sim_feed_history_watch(redis_of(node->life)->feed_history, node);
    fl__password_files_set_server(&logins->files, node, node->server);
    return FL_OK;
}

static void on_list(void *context, uint32_t list, const char *bytes, size_t size);

/* Whatever a client was told, some process had applied; and all processes end before a disaster. */
static void keep_latest_lists(const struct fl__life_node *node)
{
    struct fl__redis *redis = redis_of(node->life);
    const fl_index index = fl__sim_contents_index(node->server);
    if (index <= redis->latest_index)
        return;
    redis->latest_index = index;
    for (uint32_t list = 0; list < node->life->plan.key_count; list++) {
        char key[16];
        size_t size;
        snprintf(key, sizeof key, "list%" PRIu32, redis->first_list + list);
        const char *bytes = fl__sim_contents_string(node->server, key, &size);
        on_list(&redis->latest, list, bytes, size);
    }
}

static void close_server(struct fl__life_node *node)
{
    if (node->life->disaster.left > 0 && !node->life->is_over) {
        fl__disaster_note_stop(node);
        keep_latest_lists(node);
    }
    if (redis_of(node->life)->feed_history)
        fl__sim_feed_history_look(redis_of(node->life)->feed_history, node);
    fl__pauses_mark(node);
    fl__password_files_set_server(&redis_of(node->life)->logins.files, node, NULL);
    fl_server_close(node->server, fl__node_closed, node);
    node->server = NULL;
}

/* node->server stays NULL, because the other modules expect a keyspace there. */
static int open_witness(struct fl__life_node *node, const struct fl_node_options *options)
{
    struct fl_server *server = NULL;
    const int error = open_any_server(node, options, &server);
    if (error == FL_OK)
        fl__password_files_set_server(&redis_of(node->life)->logins.files, node, server);
    return error;
}

static void close_witness(struct fl__life_node *node)
{
    struct fl__password_files *files = &redis_of(node->life)->logins.files;
    struct fl_server *server = files->servers[node->number];
    if (node->life->disaster.left > 0 && !node->life->is_over)
        fl__disaster_note_stop(node);
    fl__password_files_set_server(files, node, NULL);
    fl_server_close(server, fl__node_closed, node);
}

/* A witness votes with its file and its options. So in runs with passwords it is a whole server. */
static const struct fl__tenant witness_tenant = {.open = open_witness, .close = close_witness};

static void begin(struct fl_sim_life *life)
{
    struct fl__redis *redis = allocate(sizeof *redis);
    redis->workloads = allocate(WORKLOAD_COUNT * sizeof *redis->workloads);
    for (size_t k = 0; k < WORKLOAD_COUNT; k++)
        redis->workloads[k] = allocate(workloads[k]->state_size);
    life->home = redis;
    redis->life = life;
    redis->disk = fl__disk_create();
    redis->io = fl__memory_create(life->world, redis->disk);
    redis->first_list = life->disaster.generation * FL__SIM_LISTS_MAX;
    if (!life->options->lasting_faults)
        fl__logins_open(&redis->logins, redis);
    if (!fl__leases_are_unsafe(life) && !life->options->lasting_faults)
        redis->feed_plan = fl__sim_feed_plan_draw(life->plan.seed);
    if (redis->logins.redis)
        life->witness_tenant = &witness_tenant;
    const bool sets_policy = redis->feed_plan.has_feed || fl__eviction_workload_is_drawn(life->plan.seed);
    if (redis->logins.redis && !sets_policy)
        fl__eviction_options_draw(&redis->eviction_options, life);
    if (redis->feed_plan.has_feed)
        redis->feed_history = fl__sim_feed_history_create(life, &redis->feed_plan);
    if (redis->feed_plan.has_outage) {
        life->plan.segment_size = FL__SIM_FEED_SEGMENT_SIZE;
        life->heals_all = true;
    }
    life->work_at = 0;
}

/* All clients come at once, when the nodes have started. */
static void work(struct fl_sim_life *life)
{
    struct fl__redis *redis = redis_of(life);
    life->work_at = FL__NEVER;
    redis->client_count = redis->feed_plan.is_alone ? 0 : life->plan.client_count;
    redis->bursts = fl__chance_begin(life->plan.seed, FL__STREAM_BURSTS);
    redis->burst_chance = fl__chance_is(&redis->bursts, 500) ? 900 : 0;
    redis->homing = fl__chance_begin(life->plan.seed, FL__STREAM_HOMES);
    redis->home_count = fl__chance_is(&redis->homing, 500) ? 3 : 1;
    for (uint32_t k = 0; k < redis->client_count; k++) {
        redis->clients[k].redis = redis;
        fl__client_open(&redis->clients[k]);
    }
    redis->chance = fl__chance_begin(life->plan.seed, FL__STREAM_LISTENERS);
    redis->listener_count = (uint32_t)fl__chance_below(&redis->chance, FL__SIM_LISTENERS_MAX + 1);
    if (redis->logins.redis) /* Listeners do not log in. */
        redis->listener_count = 0;
    for (uint32_t k = 0; k < redis->listener_count; k++) {
        redis->listeners[k].redis = redis;
        fl__listener_open(&redis->listeners[k]);
    }
    open_workloads(redis, FL__IN_EACH_CLUSTER);
    if (life->disaster.generation == 0)
        open_workloads(redis, FL__IN_FIRST_CLUSTER);
}

static void end(struct fl_sim_life *life)
{
    struct fl__redis *redis = redis_of(life);
    for (uint32_t k = 0; k < FL__SIM_CLIENTS_MAX; k++)
        fl__client_release(&redis->clients[k]);
    for (uint32_t k = 0; k < FL__SIM_LISTENERS_MAX; k++)
        fl__listener_release(&redis->listeners[k]);
    for (size_t k = 0; k < redis->connected_count; k++)
        fl__client_release(redis->connected[k]);
    for (uint32_t k = 0; k < FL__SENTINEL_CLIENTS; k++)
        fl__answer_release(&redis->sentinel_clients[k].in);
    free((void *)redis->connected);
    free(redis->inventory_model.writes);
    fl__sim_feed_history_destroy(redis->feed_history);
    fl__logins_release(&redis->logins);
    for (uint32_t list = 0; list < FL__SIM_LISTS_MAX; list++)
        free(redis->latest.lists[list]);
    for (uint32_t n = 0; n < FL__LIFE_NODES_MAX; n++) {
        fl__client_release(&redis->readings[n].client);
        for (uint32_t list = 0; list < FL__SIM_LISTS_MAX; list++)
            free(redis->readings[n].lists[list]);
    }
    fl__memory_destroy(redis->io);
    fl__disk_destroy(redis->disk);
    fl__history_release(&redis->history);
    for (size_t k = 0; k < WORKLOAD_COUNT; k++) /* The engine knew their timers. */
        free(redis->workloads[k]);
    free(redis->workloads);
    free(redis);
}

/* ------------------------------------------------------------------------------------------------- probes */

static void on_probed(void *context, uint32_t list, const char *bytes, size_t size)
{
    (void)list, (void)size;
    if (!bytes)
        *(enum fl__probe_state *)context = FL__PROBE_FAILED;
}

static void probe(struct fl__life_node *node, uint32_t size, bool is_alone)
{
    struct fl__redis *redis = redis_of(node->life);
    struct fl__sim_client *client = &redis->probers[node->number];
    enum fl__probe_state *outcome = &redis->probes[node->number];
    client->is_patient = true;
    if (!client->redis)
        fl__workload_connect(redis, client, node->number);
    *outcome = FL__PROBE_SERVED;
    fl__client_pad(client, size, on_probed, outcome);
    if (!is_alone)
        fl__client_ask(client, "STRLEN padding", on_probed, outcome);
    fl__client_send(client);
}

static enum fl__probe_state probe_state(const struct fl__life_node *node)
{
    const struct fl__redis *redis = redis_of(node->life);
    return fl__client_is_idle(&redis->probers[node->number]) ? redis->probes[node->number] : FL__PROBE_WAITS;
}

static void check_service(struct fl_sim_life *life, uint32_t probed)
{
    for (uint32_t n = 0; n < life->plan.data_count; n++)
        if (life->nodes[n].power == FL__POWER_ON)
            fl__pauses_set(&life->nodes[n]);
    fl__service_check(life, probed);
    if (life->lasting.has_sentinel_clients)
        fl__sentinel_clients_check(redis_of(life)->sentinel_clients, life, redis_of(life)->io);
}

static void check_turn(struct fl_sim_life *life)
{
    struct fl__redis *redis = redis_of(life);
    fl__repair_costs_check(life);
    if (redis->logins.redis)
        fl__password_model_look(&redis->logins.model);
    fl__eviction_options_look(&redis->eviction_options);
}

/* ------------------------------------------------------------------------------------------------ reading */

/* No new commands; and for each node that is whole somebody who will read its lists. */
static void rest(struct fl_sim_life *life)
{
    struct fl__redis *redis = redis_of(life);
    redis->peace_at = fl__life_now(life);
    for (uint32_t k = 0; k < redis->client_count; k++)
        fl__client_stop(&redis->clients[k]);
    for (size_t k = 0; k < WORKLOAD_COUNT; k++)
        if (workloads[k]->rest)
            workloads[k]->rest(redis->workloads[k]);
    fl__logins_rest(&redis->logins);
    open_workloads(redis, FL__IN_PEACE);
    redis->quiet_since = fl__life_now(life);
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        struct fl__reading *reading = &redis->readings[n];
        if (!(life->healthy >> n & 1))
            continue;
        *reading = (struct fl__reading){.is_wanted = true, .left = (1u << life->plan.key_count) - 1};
        reading->client =
            (struct fl__sim_client){.redis = redis, .node = n, .is_bound = true, .is_stopped = true};
        fl__client_open(&reading->client);
    }
}

static void on_list(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct fl__reading *reading = context;
    if (!bytes) { /* An error: again. */
        reading->left |= 1u << list;
        return;
    }
    free(reading->lists[list]);
    reading->lists[list] = malloc(size + 1);
    if (!reading->lists[list])
        fl_panic(__FILE__, __LINE__, "out of memory");
    memcpy(reading->lists[list], bytes, size);
    reading->sizes[list] = size;
}

static bool has_read_all(const struct fl_sim_life *life, uint32_t node)
{
    const struct fl__reading *reading = &redis_of(life)->readings[node];
    for (uint32_t list = 0; list < life->plan.key_count; list++)
        if (!reading->lists[list])
            return false;
    return reading->is_wanted;
}

static void ask_lists(struct fl_sim_life *life, struct fl__reading *reading)
{
    for (uint32_t list = 0; reading->is_wanted && list < life->plan.key_count; list++) {
        if (!(reading->left >> list & 1))
            continue;
        reading->left &= ~(1u << list);
        fl__client_read(&reading->client, list, on_list, reading);
    }
}

/* The term in which all servers follow one leader whose log has room, and lack nothing; 0: there is none. On
 * slow links and disks a write may stand behind what is on its way: then it is not calm yet. */
static fl_term find_calm(const struct fl_sim_life *life)
{
    fl_term term = 0;
    fl_id leader = 0;
    fl_index last = 0;
    for (uint32_t n = 0; n < life->plan.count; n++) {
        const struct fl__life_node *node = &life->nodes[n];
        if (!(life->healthy >> n & 1) || node->power != FL__POWER_ON)
            return 0;
        if (node->server && node->server->availability.unavailable_since != 0)
            return 0; /* It may just have closed connections. */
        struct fl_node_status status = fl__node_status_of(node);
        bool is_one = n == 0 || (status.term == term && status.leader == leader && status.last == last);
        if (!status.ready || status.damaged || !is_one || status.log_room != FL_OK ||
            status.durable < status.last || status.applied < status.last)
            return 0;
        term = status.term;
        leader = status.leader;
        last = status.last;
    }
    return term;
}

/* The client may have logged in while its node had no quorum and the password was being changed. Such a login
 * is provisional, and may fail later (docs/design/server.md#logins). A second one must hold. */
static bool needs_second_login(struct fl__reading *reading)
{
    if (reading->has_lost_login || !fl__answer_begins_with(&reading->client.in, "NOAUTH"))
        return false;
    reading->has_lost_login = true;
    return true;
}

static void on_written(void *context, uint32_t list, const char *bytes, size_t size)
{
    struct fl__redis *redis = context;
    fl_term term = redis->calm_term;
    char text[160];
    (void)list, (void)size;
    redis->calm_term = 0;
    if (!bytes && needs_second_login(&redis->readings[redis->calm_writes])) {
        fl__exempt(redis->life->result, FL__EXEMPT_OUTDATED_USERS);
        fl__life_tell(&redis->life->nodes[redis->calm_writes], "note", true, "ends a provisional login");
        return;
    }
    snprintf(text, sizeof text,
             "V12: all servers are healed and follow one leader, and %s does not execute a write",
             redis->life->nodes[redis->calm_writes++].name);
    fl__count_rule(redis->life->result, FL__RULE_V12);
    if (!bytes && find_calm(redis->life) == term)
        fl__life_fail(redis->life, FL__RULE_V12, text);
}

/* Commands on their way to the leader go first, and on a slow link they take their time. */
static bool is_any_pending(const struct fl_sim_life *life)
{
    for (uint32_t n = 0; n < life->plan.count; n++)
        if (life->nodes[n].power == FL__POWER_ON && fl__node_status_of(&life->nodes[n]).pending > 0)
            return true;
    return false;
}

/* A large command can wait in the leader for a log file, on a slow disk even after its origin's time-out.
 * The leader refuses further commands meanwhile if it holds more than pending_size_max. */
static bool leader_holds_commands(const struct fl_sim_life *life)
{
    for (uint32_t n = 0; n < life->plan.count; n++)
        if (fl__forward_incoming(life->nodes[n].node) > 0)
            return true;
    return false;
}

/* Where all is calm each server has to do a write, one after the other; what befell it is no excuse. */
static bool have_written(struct fl_sim_life *life)
{
    struct fl__redis *redis = redis_of(life);
    if (redis->calm_term > 0)
        return false;
    bool is_due = redis->calm_writes < life->plan.data_count && !is_any_pending(life);
    const fl_term term = is_due ? find_calm(life) : 0;
    if (term == 0)
        return true;
    if (leader_holds_commands(life))
        return false;
    redis->calm_term = term;
    struct fl__reading *reading = &redis->readings[redis->calm_writes];
    if (reading->has_lost_login)
        fl__client_move(&reading->client, redis->calm_writes);
    fl__client_write(&reading->client, on_written, redis);
    fl__mark(life->result, FL__MARK_CALM);
    return false;
}

/* All that clients asked is answered, and nothing is on its way any more: now the lists are final. */
static bool is_quiet(struct fl_sim_life *life)
{
    struct fl__redis *redis = redis_of(life);
    for (uint32_t k = 0; k < redis->client_count; k++)
        if (!fl__client_is_idle(&redis->clients[k]))
            redis->quiet_since = fl__life_now(life);
    return fl__life_now(life) - redis->quiet_since >= QUIET_US;
}

/* Who listens to a node that counts has heard what that has. */
static bool have_heard_all(const struct fl_sim_life *life)
{
    const struct fl__redis *redis = redis_of(life);
    bool are_done = true;
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        if (!fl__life_counts(&life->nodes[n]))
            continue;
        for (uint32_t k = 0; k < redis->listener_count; k++)
            for (uint32_t list = 0; list < life->plan.key_count; list++)
                are_done = are_done &&
                           fl__listener_is_done(&redis->listeners[k], n, list, redis->readings[n].lists[list],
                                                redis->readings[n].sizes[list]);
    }
    return are_done;
}

/* Each node that counts has told each list, and one at least; and listeners have heard of them. */
static bool settle(struct fl_sim_life *life)
{
    uint32_t complete = 0, missing = 0;
    if (!is_quiet(life) || !have_written(life))
        return false;
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        ask_lists(life, &redis_of(life)->readings[n]);
        complete += has_read_all(life, n);
        missing += fl__life_counts(&life->nodes[n]) && !has_read_all(life, n);
    }
    if (complete == 0 || missing > 0 || !are_workloads_over(redis_of(life)) || !have_heard_all(life))
        return false;
    return fl__logins_are_over(&redis_of(life)->logins) &&
           fl__eviction_options_are_settled(&redis_of(life)->eviction_options);
}

/* ------------------------------------------------------------------------------------------------ verdict */

/* Rule L90: a server counts the memory that its keys take, and so does one that loads its snapshot. */
static void check_memory(const struct fl__life_node *node, bool loads)
{
    struct fl__store *store = node->server->store;
    char text[FL_NAME_MAX + 160];
    if (store == NULL || store->broken || store->load != NULL)
        return;
    fl__count_rule(node->life->result, FL__RULE_L90);
    const char *problem = loads ? fl__memory_check_loaded(store) : fl__memory_check(store);
    if (problem == NULL)
        return;
    snprintf(text, sizeof text, "L90: after entry %" PRIu64 ", %s %s", store->index, node->name, problem);
    fl__life_fail(node->life, FL__RULE_L90, text);
}

static uint64_t state(const struct fl__life_node *node, fl_index *applied)
{
    uint64_t *checked = &redis_of(node->life)->memory_checked[node->number];
    const uint64_t hash = fl_server_state(node->server, applied);
    if (*checked != *applied)
        check_memory(node, false);
    *checked = *applied;
    return hash;
}

/* One may have been read a little later than the other: an outsider's old entry may have been committed
 * meanwhile. */
static void compare(struct fl_sim_life *life, uint32_t a, uint32_t b)
{
    const struct fl__reading *one = &redis_of(life)->readings[a], *other = &redis_of(life)->readings[b];
    char text[160];
    for (uint32_t list = 0; list < life->plan.key_count; list++) {
        size_t size = one->sizes[list] < other->sizes[list] ? one->sizes[list] : other->sizes[list];
        if (memcmp(one->lists[list], other->lists[list], size) == 0)
            continue;
        snprintf(text, sizeof text, "R21: list %" PRIu32 " is not the same on %s and %s", list,
                 life->nodes[a].name, life->nodes[b].name);
        fl__life_fail(life, FL__RULE_R21, text);
    }
}

static const struct fl__reading *find_longest(const struct fl_sim_life *life, uint32_t list)
{
    const struct fl__redis *redis = redis_of(life);
    const struct fl__reading *longest = NULL;
    for (uint32_t n = 0; n < life->plan.data_count; n++)
        if (has_read_all(life, n) && (!longest || redis->readings[n].sizes[list] > longest->sizes[list]))
            longest = &redis->readings[n];
    return longest;
}

static void judge_list(struct fl_sim_life *life, uint32_t list, const struct fl__reading *longest)
{
    struct fl__redis *redis = redis_of(life);
    char text[320];
    fl__count_rule(life->result, FL__RULE_L1);
    if (!fl__history_judge(&redis->history, list, longest->lists[list], longest->sizes[list], text,
                           sizeof text))
        fl__life_fail(life, FL__RULE_L1, text);
    for (uint32_t k = 0; k < redis->listener_count; k++)
        fl__listener_judge(&redis->listeners[k], list, longest->lists[list], longest->sizes[list]);
}

static void judge(struct fl_sim_life *life)
{
    uint32_t before = UINT32_MAX;
    for (uint32_t n = 0; n < life->plan.data_count; n++) {
        if (!has_read_all(life, n))
            continue;
        if (before != UINT32_MAX)
            compare(life, before, n);
        before = n;
    }
    if (before != UINT32_MAX && life->nodes[before].server != NULL)
        check_memory(&life->nodes[before], true);
    for (uint32_t list = 0; list < life->plan.key_count; list++)
        judge_list(life, list, find_longest(life, list));
    life->result->checks = redis_of(life)->history.count;
    fl__mark(life->result, FL__MARK_SERVED_ALL);
}

static void replace_clients(struct fl_sim_life *life)
{
    struct fl__redis *redis = redis_of(life);
    const struct fl__inventory_model model = redis->inventory_model;
    const struct fl__password_entries entries = redis->logins.model.entries;
    struct fl__sim_feed_position positions[FL__SIM_FEED_READERS];
    memcpy(positions, redis->feed_positions, sizeof positions);
    for (uint32_t list = 0; redis->latest_index > 0 && list < life->plan.key_count; list++)
        judge_list(life, list, &redis->latest);
    redis->inventory_model.writes = NULL;
    end(life);
    begin(life);
    redis_of(life)->inventory_model = model;
    fl__logins_inherit(&redis_of(life)->logins, &entries);
    memcpy(redis_of(life)->feed_positions, positions, sizeof positions);
}

static bool is_directory_foreign(const struct fl__life_node *node)
{
    char name[FL_NAME_MAX];
    return fl_server_owner_of(node->io, node->life->directory, name) == FL_OWNER_OTHER;
}

static void strike_after_verdict(struct fl_sim_life *life)
{
    for (size_t k = 0; k < WORKLOAD_COUNT; k++)
        if (workloads[k]->strike_after_verdict && !life->result->failed)
            workloads[k]->strike_after_verdict(redis_of(life)->workloads[k]);
    fl__absent_member_strike(life);
    fl__lost_log_end_strike(life);
}

const struct fl__tenant fl__redis_tenant = {
    .runs_servers = true,
    .begin = begin,
    .open = open_server,
    .close = close_server,
    .work = work,
    .rest = rest,
    .strike_idle = fl__client_firewall_strike,
    .strike_after_verdict = strike_after_verdict,
    .probe = probe,
    .probe_state = probe_state,
    .check_turn = check_turn,
    .check_service = check_service,
    .settle = settle,
    .state = state,
    .judge = judge,
    .replace_clients = replace_clients,
    .contents_index = fl__sim_contents_index,
    .find_point_marks = fl__sim_contents_point_marks,
    .read_contents = fl__sim_contents_read,
    .is_directory_foreign = is_directory_foreign,
    .end = end,
};
