/* confirm_test.c - logins, rights and levels on a node that starts, lags or has no quorum. */
#include "base/faults.h"
#include "base/number.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/entry/command.h"
#include "keyspace/entry/levels.h"
#include "keyspace/entry/payload.h"
#include "keyspace/store/database.h"
#include "server/monitor/publisher.h"
#include "server/monitor/status.h"
#include "server/pubsub/pubsub.h"
#include "server/session/confirm.h"
#include "server/state/command_table.h"
#include "server/state/loading.h"
#include "server/state/server.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define QUEUED "+QUEUED\r\n"
#define WRONG "-WRONGPASS invalid username-password pair or user is disabled.\r\n"
#define ANONYMOUS "-NOAUTH Authentication required.\r\n"
#define SECRET "$6\r\nhidden\r\n"
#define REVOKE "ACL SETUSER default resetpass >new"
#define WORDS_MAX 16

/* Commands that reach keys, messages, the log, snapshots or settings. */
static const char *const guarded[] = {
    "GET a\r\n",
    "SET b 1\r\n",
    "WATCH a\r\n",
    "BLPOP l 0\r\n",
    "SUBSCRIBE c\r\n",
    "PUBLISH c m\r\n",
    "EVAL \"return redis.call('get', 'a')\" 0\r\n",
    "ONCE t SET b 1\r\n",
    "ACL LIST\r\n",
    "MULTI\r\nGET a\r\nEXEC\r\n",
    "MULTI\r\nSET b 1\r\nEXEC\r\n",
    "MULTI\r\nCONFIG SET maxmemory 1\r\nEXEC\r\n",
    "CONFIG SET maxmemory 1\r\n",
    "PUBSUB CHANNELS\r\n",
    "SLOWLOG GET\r\n",
    "FAIRLEAD LOG\r\n",
    "FAIRLEAD FORWARD n2 LOG\r\n",
    "FAIRLEAD VIEW\r\n",
    "FAIRLEAD BACKUP 1 0\r\n",
    "FAIRLEAD ITEMS 1 0 0\r\n",
};

/* Returns the size of the entry for a command whose words are separated by spaces. */
static size_t encode(const char *line, const struct fl__sender *sender, char out[256])
{
    struct fl__bytes words[WORDS_MAX];
    uint32_t count = 0;
    for (const char *at = line; *at != '\0'; at += strspn(at, " ")) {
        words[count++] = (struct fl__bytes){at, strcspn(at, " ")};
        at += strcspn(at, " ");
    }
    const size_t head_size = fl__payload_sender_size(sender);
    fl__payload_sender_write(out, sender);
    fl__payload_command_write(out + head_size, words, count);
    return head_size + fl__payload_command_size(words, count);
}

/* The node applies a command that came through another node. */
static void apply(struct world *world, const char *line)
{
    char data[256];
    node_apply_data(world->node, data, encode(line, &(struct fl__sender){0}, data), NULL);
    world_run(world);
}

/* The node has the command in its log, and does not know that it is committed. */
static void append_as(struct world *world, const struct fl__sender *sender, const char *line)
{
    struct fl_node *node = world->node;
    struct world_entry *entry = node_append(node);
    *entry = (struct world_entry){.term = node->status.term, .data = malloc(256)};
    entry->size = encode(line, sender, entry->data);
    node->status.last = node->status.durable = node->log_count;
}

static void append(struct world *world, const char *line)
{
    append_as(world, &(struct fl__sender){0}, line);
}

/* A follower that reaches its leader, and whose read barriers do not pass. `password` is that of its file. */
static struct world *begin_lagging_with_floor(const char *password, enum fl_server_reads reads,
                                              uint32_t floor)
{
    struct fl_server_options options;
    world_options(&options);
    options.password = password;
    options.reads = reads;
    struct world *world = world_create_with_floor(&options, floor);
    struct fl_node *node = world->node;
    node->status.role = FL_FOLLOWER;
    node->status.leader = node->status.peers[1].member.id;
    apply(world, "SET a hidden");
    world_wait(world, 200000);
    node->holds_reads = node->holds_logins = true;
    return world;
}

static struct world *begin_lagging(const char *password, enum fl_server_reads reads)
{
    return begin_lagging_with_floor(password, reads, FL__LEVEL_FLOOR);
}

static void lose_quorum(struct world *world)
{
    struct fl_node_status *status = &world->node->status;
    status->has_leader = status->ready = status->peers[1].up = status->peers[2].up = false;
}

static void catch_up(struct world *world)
{
    world->node->holds_reads = false;
    world_run(world);
}

/* AUTH is answered by what the node knows, once the barrier is overdue. */
static struct fl_io_stream *log_in_provisionally(struct world *world, const char *line)
{
    struct fl_io_stream *client = client_connect(world);
    client_send(client, line);
    world_wait(world, 400000);
    expect_text(client, line[0] != '\0' ? OK : "");
    return client;
}

static void expect_nothing_done(const struct world *world, const char *replies)
{
    assert_null(strstr(replies, "hidden"));
    assert_int_equal(world->node->proposed, 0);
    assert_int_equal(world->server->options.memory_max, 0);
    assert_int_equal(fl__pubsub_clients(world->server), 0);
}

static void expect_revoked_login_gets_nothing(const char *password, const char *login,
                                              enum fl_server_reads reads)
{
    for (size_t k = 0; k < sizeof guarded / sizeof *guarded; k++) {
        struct world *world = begin_lagging(password, reads);
        struct fl_io_stream *client = log_in_provisionally(world, login);
        client_send(client, guarded[k]);
        world_wait(world, 1000000);
        expect_text(client, guarded[k][0] == 'M' ? OK QUEUED : "");
        apply(world, REVOKE);
        catch_up(world);
        expect_nothing_done(world, "");
        expect_text(client, ANONYMOUS);
        assert_int_equal(client->was_shutdown, password != NULL);
        world_destroy(world);
    }
}

TEST(test_a_password_that_was_revoked_elsewhere_gets_nothing_from_a_node_that_lags)
{
    expect_revoked_login_gets_nothing("old", "AUTH old\r\n", FL_READS_LINEAR);
    expect_revoked_login_gets_nothing("old", "AUTH old\r\n", FL_READS_STALE);
}

TEST(test_a_client_without_a_password_gets_nothing_if_one_was_set_elsewhere)
{
    expect_revoked_login_gets_nothing(NULL, "", FL_READS_LINEAR);
}

TEST(test_auth_and_hello_wait_for_a_barrier_and_go_by_the_newest_passwords)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    struct fl_io_stream *old = client_connect(world), *new = client_connect(world);
    struct fl_io_stream *hello = client_connect(world);
    client_send(old, "AUTH old\r\nGET a\r\n");
    client_send(new, "AUTH new\r\nGET a\r\n");
    client_send(hello, "HELLO 2 SETNAME auth AUTH default old\r\nGET a\r\n");
    apply(world, REVOKE);
    catch_up(world);
    expect_text(old, WRONG ANONYMOUS);
    expect_text(new, OK SECRET);
    expect_text(hello, WRONG ANONYMOUS);
    world_destroy(world);
}

/* The barrier that is under way may have had its moment before the password was revoked. */
TEST(test_a_barrier_confirms_only_logins_that_came_before_it)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    struct fl_io_stream *first = log_in_provisionally(world, "AUTH old\r\n");
    struct fl_io_stream *second = log_in_provisionally(world, "AUTH old\r\n");
    client_send(second, "SET b 1\r\n");
    node_answer(world->node, ASK_READ, FL_OK);
    world_run(world);
    apply(world, REVOKE);
    catch_up(world);
    expect_text(second, ANONYMOUS);
    expect_nothing_done(world, client_take(first));
    world_destroy(world);
}

TEST(test_a_client_that_disconnects_before_its_call_starts_does_not_block)
{
    static const char *const calls[] = {"BLPOP l 0\r\n", "SET b 1\r\nBLMOVE l m LEFT LEFT 0\r\n",
                                        "SET b 1\r\nWAIT 9 0\r\n"};
    for (size_t k = 0; k < sizeof calls / sizeof *calls; k++) {
        struct world *world = begin_lagging(NULL, FL_READS_LINEAR);
        struct fl_io_stream *client = client_connect(world);
        client_send(client, calls[k]);
        client_end(client);
        catch_up(world);
        world_wait(world, 200000);
        expect_text(client, k > 0 ? OK : "");
        assert_true(client->closed);
        struct fl_io_stream *other = client_connect(world);
        expect(other, "RPUSH l job", ":1\r\n");
        expect(other, "LLEN l", ":1\r\n");
        world_destroy(world);
    }
}

TEST(test_a_node_that_is_behind_names_its_full_disk)
{
    struct world *world = begin_lagging(NULL, FL_READS_LINEAR);
    world->node->status.faults = FL__FAULT(DISK_FULL) | FL__FAULT(LAGGING) | FL__FAULT(PASSED_OVER);
    struct fl_io_stream *client = client_connect(world);
    client_send(client, "GET a\r\n");
    world_wait(world, 4200000);
    assert_non_null(strstr(client_take(client), "with its leader: its disk is full; not read"));
    world_destroy(world);
}

TEST(test_a_barrier_that_fails_confirms_nothing)
{
    struct world *world = begin_lagging(NULL, FL_READS_LINEAR);
    world->server->options.node.election_timeout_us = 10000000; /* The node keeps its clients longer. */
    struct fl_io_stream *client = client_connect(world);
    client_send(client, "SET b 1\r\nSET b 2\r\nGET a\r\n");
    node_answer(world->node, ASK_READ, FL_EUNAVAILABLE);
    world_wait(world, 4200000); /* One time limit for all three. */
    const char *replies = client_take(client);
    assert_memory_equal(replies, "-CLUSTERDOWN ", 13);
    assert_non_null(strstr(replies, "n1 has not caught up with its leader; not written, "));
    assert_non_null(strstr(replies, "not read, ask another node [FL3018]"));
    expect_nothing_done(world, replies);
    lose_quorum(world);
    client_send(client, "SET b 3\r\n");
    world_wait(world, 4200000);
    expect_text(
        client,
        "-CLUSTERDOWN no quorum: n1 reaches 1 of 3, needs 2; not written, safe to retry [FL3001]\r\n");
    world->node->status.has_leader = true;
    catch_up(world);
    expect(client, "GET a", SECRET);
    world_destroy(world);
}

TEST(test_a_confirmed_login_needs_no_more_barriers)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    catch_up(world);
    struct fl_io_stream *client = client_connect(world);
    client_send(client, "AUTH old\r\nSET b 1\r\nPING\r\nMULTI\r\nINCR b\r\nEXEC\r\n");
    expect_text(client, OK OK "+PONG\r\n" OK QUEUED "*1\r\n:2\r\n");
    assert_int_equal(world->node->asked, 1);
    apply(world, REVOKE); /* As in Redis, a new password ends no connection. */
    expect(client, "GET a", SECRET);
    assert_int_equal(world->node->asked, 2);
    world_destroy(world);
}

/* While the node applies its log, the user is deleted and created again. */
TEST(test_a_valid_login_survives_the_history_of_its_user)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    apply(world, "ACL SETUSER ann on >pw ~* +@all");
    struct fl_io_stream *ann = log_in_provisionally(world, "AUTH ann pw\r\n");
    struct fl_io_stream *anybody = client_connect(world);
    client_send(ann, "SET b 1\r\n");
    client_send(anybody, "GET a\r\n");
    apply(world, "ACL DELUSER ann");
    apply(world, "ACL SETUSER ann on >pw ~* +@all");
    apply(world, "ACL SETUSER default nopass");
    catch_up(world);
    expect_text(ann, OK);
    expect_text(anybody, SECRET);
    world_destroy(world);
}

TEST(test_reset_and_auth_in_a_transaction_are_confirmed_like_other_logins)
{
    static const char *const logins[] = {"RESET\r\n",
                                         "MULTI\r\nAUTH default x\r\nCONFIG SET maxmemory 1\r\nEXEC\r\n"};
    for (size_t k = 0; k < 2; k++) {
        struct world *world = begin_lagging(NULL, FL_READS_LINEAR);
        apply(world, "ACL SETUSER ann on >pw +@all");
        struct fl_io_stream *client = log_in_provisionally(world, "AUTH ann pw\r\n");
        catch_up(world);
        world->node->holds_reads = true;
        client_send(client, logins[k]);
        client_send(client, "SET b 1\r\n");
        apply(world, REVOKE);
        apply(world, "ACL SETUSER ann -config");
        catch_up(world);
        expect_nothing_done(world, client_take(client));
        world_destroy(world);
    }
}

TEST(test_an_administrative_command_goes_by_the_newest_rights)
{
    struct world *world = begin_lagging(NULL, FL_READS_LINEAR);
    apply(world, "ACL SETUSER ann on >pw +@all");
    struct fl_io_stream *ann = log_in_provisionally(world, "AUTH ann pw\r\n");
    catch_up(world);
    world->node->holds_reads = true;
    expect(ann, "FAIRLEAD LOG", "");
    apply(world, "ACL SETUSER ann -@admin");
    catch_up(world);
    expect_text(ann, "-NOPERM this user has no permissions to run the 'fairlead|log' command\r\n");
    world_destroy(world);
}

/* Both entries are applied in one turn of the node. */
TEST(test_a_subscriber_hears_nothing_behind_the_entry_that_took_its_channel)
{
    char data[256];
    struct world *world = begin_lagging(NULL, FL_READS_LINEAR);
    catch_up(world);
    struct fl_io_stream *client = client_connect(world);
    expect_part(client, "SUBSCRIBE c", ":1\r\n");
    const size_t size = encode("ACL SETUSER default resetchannels &other", &(struct fl__sender){0}, data);
    node_apply_data(world->node, data, size, NULL);
    const struct fl__sender ann = {.name = fl__bytes_of("ann"), .born = world->node->log_count + 1};
    node_apply_data(world->node, data, encode("ACL SETUSER ann &* +@all", &(struct fl__sender){0}, data),
                    NULL);
    node_apply_data(world->node, data, encode("PUBLISH c hidden", &ann, data), NULL);
    world_run(world);
    expect_text(client, "");
    assert_true(client->was_shutdown);
    world_destroy(world);
}

static bool identify_client(struct fl_io *io, struct fl_io_stream *stream, struct fl_io_identity *out)
{
    (void)io, (void)stream;
    *out = (struct fl_io_identity){.name = "shop"};
    return true;
}

TEST(test_a_certificate_stands_for_the_default_user_only_while_that_is_on)
{
    struct fl_io_vtable vtable = world_vtable;
    vtable.identify = identify_client;
    for (int is_off = 0; is_off < 2; is_off++) {
        struct world *world = begin_lagging("old", FL_READS_LINEAR);
        world->io.vtable = &vtable;
        struct fl_io_stream *client = client_connect(world);
        expect(client, "GET a", "");
        apply(world, "ACL SETUSER root on >pw +@all");
        apply(world, is_off ? "ACL SETUSER default off" : REVOKE);
        catch_up(world);
        expect_text(client, is_off ? ANONYMOUS : SECRET);
        world_destroy(world);
    }
}

TEST(test_no_command_is_refused_for_a_level_that_the_node_has_not_confirmed)
{
    static const char *const calls[] = {"PFADD h x\r\n", "PFCOUNT h\r\n", "SET a 1 IFEQ hidden\r\n",
                                        "ONCE t PFADD h x\r\n"};
    for (size_t k = 0; k < 2 * sizeof calls / sizeof *calls; k++) {
        const bool is_in_time = k % 2;
        struct world *world = begin_lagging_with_floor(NULL, FL_READS_LINEAR, FL__NEWER_COMMANDS_LEVEL - 1);
        world->node->holds_logins = false;
        struct fl_io_stream *client = client_connect(world);
        client_send(client, calls[k / 2]);
        world_wait(world, is_in_time ? 1000000 : 4200000);
        world->node->status.level = FL__NEWER_COMMANDS_LEVEL;
        catch_up(world);
        const char *reply = client_take(client);
        if (is_in_time ? reply[0] != ':' && reply[0] != '+' : strncmp(reply, "-CLUSTERDOWN ", 13) != 0)
            fail_msg("%s got %s", calls[k / 2], reply);
        world_destroy(world);
    }
}

TEST(test_a_connection_ends_where_the_level_of_a_stale_read_could_not_be_confirmed)
{
    struct world *world = begin_lagging_with_floor(NULL, FL_READS_STALE, FL__STREAMS_LEVEL - 1);
    world->node->holds_logins = false;
    struct fl_io_stream *client = client_connect(world);
    client_send(client, "XLEN s\r\nSET b 1\r\n");
    world_wait(world, 4200000);
    expect_text(client,
                "-CLUSTERDOWN n1 cannot confirm with a majority which level the cluster has; not done, "
                "ask another node [FL3018]\r\n");
    assert_true(client->was_shutdown);
    expect_nothing_done(world, "");
    world_destroy(world);
}

/* -------------------------------------------------------------------------------------- without a quorum */

static void expect_operator(struct world *world, const char *login)
{
    struct fl_io_stream *client = client_connect(world);
    client_send(client, login);
    expect_text(client, OK);
    expect_part(client, "FAIRLEAD STATUS", "\"name\":\"n1\"");
    expect_part(client, "SENTINEL REPLICAS mymaster", "*");
    expect_part(client, "CLUSTER NODES", "myself");
    expect_part(client, "FAIRLEAD LOG", "SET a hidden");
    expect_part(client, "FAIRLEAD BACKUP 1", "has no snapshot of entry 1");
}

static void expect_stranger(struct world *world, const char *login)
{
    struct fl_io_stream *client = client_connect(world);
    client_send(client, login);
    client_send(client, "FAIRLEAD LOG\r\n");
    expect_text(client,
                "-CLUSTERDOWN n1 cannot confirm with a majority which users there are (its own data says "
                "WRONGPASS); not done, ask another node [FL3018]\r\n");
}

TEST(test_without_a_quorum_operators_get_in_by_the_end_of_the_nodes_own_log)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    lose_quorum(world);
    expect_operator(world, "AUTH old\r\n");
    expect_stranger(world, "AUTH new\r\n");
    append(world, "ACL SETUSER ann on >pw +get");
    expect_operator(world, "AUTH old\r\n");
    const struct fl__sender ann = {.name = fl__bytes_of("ann"), .born = world->node->log_count};
    append(world, REVOKE);
    append_as(world, &ann, "ACL SETUSER default >anns"); /* It has no right to. */
    expect_stranger(world, "AUTH old\r\n");
    expect_stranger(world, "AUTH anns\r\n");
    expect_operator(world, "AUTH new\r\n");
    world_destroy(world);
}

/* The user may have been deleted through another node, so neither an old nor a new connection counts. */
TEST(test_without_a_quorum_no_call_changes_the_node_or_watches_it)
{
    static const char *const calls[] = {
        "CONFIG SET maxmemory 1\r\n",
        "CONFIG SET requirepass mine\r\n",
        "CONFIG SET reads stale\r\n",
        "CONFIG SET notify-keyspace-events KEA\r\n",
        "CONFIG REWRITE\r\n",
        "CONFIG RESETSTAT\r\n",
        "MONITOR\r\n",
        "SHUTDOWN\r\n",
        "CLIENT PAUSE 100000\r\n",
        "CLIENT KILL TYPE normal\r\n",
        "SLOWLOG RESET\r\n",
        "ACL LOG RESET\r\n",
        "FAIRLEAD DRAIN\r\n",
        "FAIRLEAD FORWARD n2 DRAIN\r\n",
        "MULTI\r\nCONFIG GET maxmemory\r\nCONFIG SET maxmemory 1\r\nEXEC\r\n"};
    for (size_t k = 0; k < 4 * sizeof calls / sizeof *calls; k++) {
        const bool was_confirmed = k & 1, leads = k & 2;
        struct world *world = begin_lagging("old", FL_READS_LINEAR);
        struct fl_node *node = world->node;
        node->holds_reads = node->holds_logins = !was_confirmed;
        struct fl_io_stream *client = log_in_provisionally(world, "AUTH old\r\n");
        node->holds_reads = true;
        lose_quorum(world);
        node->status.role = leads ? FL_LEADER : FL_FOLLOWER;
        client_send(client, calls[k / 4]);
        world_wait(world, 5000000);
        assert_non_null(strstr(client_take(client), "-CLUSTERDOWN n1 cannot confirm '"));
        expect_nothing_done(world, "");
        assert_false(node->is_drained || world->server->stopping || world->server->observer_count > 0);
        world_destroy(world);
    }
}

TEST(test_without_a_quorum_settings_and_clients_can_be_read_but_no_password)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    lose_quorum(world);
    struct fl_io_stream *client = log_in_provisionally(world, "AUTH old\r\n");
    expect(client, "CONFIG GET requirepass maxmemory", "*2\r\n$9\r\nmaxmemory\r\n$1\r\n0\r\n");
    expect_part(client, "CLIENT LIST", "user=default");
    world_destroy(world);
}

/* The node has missed the change to the password that its file has. */
TEST(test_without_a_quorum_the_nodes_own_file_admits_only_public_commands)
{
    struct world *world = begin_lagging("new", FL_READS_STALE);
    world->node->status.level = FL__AGREEMENT_LEVEL;
    apply(world, "ACL SETUSER default >old");
    lose_quorum(world);
    for (size_t k = 0; k < sizeof guarded / sizeof *guarded; k++) {
        struct fl_io_stream *client = log_in_provisionally(world, "AUTH new\r\n");
        expect_part(client, "FAIRLEAD STATUS", "\"name\":\"n1\"");
        client_send(client, guarded[k]);
        world_wait(world, 5000000);
        const char *reply = client_take(client);
        assert_true(strstr(reply, "-CLUSTERDOWN") != NULL || (reply[0] == '\0' && !client_is_open(client)));
        expect_nothing_done(world, reply);
    }
    expect_part(log_in_provisionally(world, "AUTH new\r\n"), "FAIRLEAD LOG", "use the former one");
    world_destroy(world);
}

TEST(test_without_a_quorum_a_restore_in_the_log_has_ended_the_passwords_of_the_files)
{
    char line[160], hash[FL_PASSWORD_HASH_SIZE];
    struct world *world = begin_lagging(NULL, FL_READS_LINEAR);
    world->node->status.level = FL__AGREEMENT_LEVEL;
    lose_quorum(world);
    fl_server_hash_password("old", hash);
    snprintf(line, sizeof line, "ACL SETUSER default #%.64s:agreed:0", hash);
    append(world, line);
    expect_operator(world, "AUTH old\r\n");
    append(world, "SET b 1");
    world->node->restored_us = WORLD_WALL_US;
    world->node->restored_at = world->node->log_count;
    expect_stranger(world, "AUTH old\r\n");
    world_destroy(world);
}

/* The member that executes the command may know of a revocation that this node lacks. */
TEST(test_without_a_quorum_a_forwarded_command_says_how_much_of_the_log_has_admitted_it)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    lose_quorum(world);
    struct fl_io_stream *client = log_in_provisionally(world, "AUTH old\r\n");
    expect_part(client, "FAIRLEAD FORWARD n2 LOG", "[FL3027]");
    assert_int_equal(world->node->forwarded.known, world->node->log_count);
    expect_part(client, "FAIRLEAD FORWARD n2 STATUS", "[FL3027]");
    assert_int_equal(world->node->forwarded.known, UINT64_MAX);
    world_destroy(world);
}

/* The transaction may have been discarded, by a WATCH or at a limit. */
TEST(test_without_a_quorum_a_transaction_that_changes_users_admits_nobody)
{
    const struct fl__bytes args[] = {fl__bytes_of("acl"), fl__bytes_of("setuser"), fl__bytes_of("default"),
                                     fl__bytes_of("nopass")};
    struct fl__transaction transaction;
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    lose_quorum(world);
    fl__transaction_init(&transaction);
    assert_int_equal(
        fl__transaction_add(&transaction, fl__command_find(&fl__commands, args, 4, NULL), args, 4), FL_OK);
    append(world, "SET b 1");
    struct world_entry *entry = &world->node->log[world->node->log_count - 1];
    memcpy(entry->data, transaction.data, entry->size = transaction.size);
    fl__transaction_release(&transaction);
    struct fl_io_stream *client = client_connect(world);
    client_send(client, "FAIRLEAD LOG\r\n");
    world_wait(world, 4200000);
    assert_non_null(strstr(client_take(client), "[FL3018]"));
    world_destroy(world);
}

/* Otherwise the next write of a client that takes the transaction for ended would only be queued. */
TEST(test_an_exec_that_could_not_be_confirmed_ends_its_transaction)
{
    static const char *const ends[] = {"EXEC\r\n", "ONCE t EXEC\r\n", "ONCE t PX x EXEC\r\n"};
    for (size_t k = 0; k < sizeof ends / sizeof *ends; k++) {
        struct world *world = begin_lagging("old", FL_READS_LINEAR);
        world->server->options.node.election_timeout_us = 10000000; /* The node keeps its clients longer. */
        lose_quorum(world);
        append(world, REVOKE); /* The password fits the end of the log, and not the applied state. */
        struct fl_io_stream *client = client_connect(world);
        client_send(client, "AUTH new\r\nMULTI\r\nSET b 1\r\n");
        expect_text(client, OK OK QUEUED);
        client_send(client, ends[k]);
        world_wait(world, 4200000);
        assert_int_equal(client_take(client)[0], '-');
        expect(client, "PING", "+PONG\r\n");
        world_destroy(world);
    }
}

TEST(test_an_exec_behind_once_that_is_denied_ends_its_transaction)
{
    struct world *world = begin_lagging(NULL, FL_READS_LINEAR);
    catch_up(world);
    apply(world, "ACL SETUSER default -once");
    struct fl_io_stream *client = client_connect(world);
    expect(client, "MULTI", OK);
    expect_part(client, "ONCE t PX x EXEC", "NOPERM");
    expect(client, "PING", "+PONG\r\n");
    world_destroy(world);
}

TEST(test_entries_that_a_leader_replaced_count_no_longer)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    lose_quorum(world);
    append(world, REVOKE);
    expect_operator(world, "AUTH new\r\n");
    free(world->node->log[--world->node->log_count].data);
    world->node->status.truncated_entries++;
    append(world, "SET b 1");
    expect_stranger(world, "AUTH new\r\n");
    expect_operator(world, "AUTH old\r\n");
    world_destroy(world);
}

TEST(test_stale_reads_without_a_quorum_go_by_the_end_of_the_nodes_own_log)
{
    struct world *world = begin_lagging(NULL, FL_READS_STALE);
    lose_quorum(world);
    struct fl_io_stream *client = client_connect(world);
    expect(client, "GET a", SECRET);
    append(world, REVOKE);
    expect_part(client, "GET a", "(its own data says NOAUTH)");
    world_destroy(world);
}

TEST(test_a_stale_read_that_waits_shows_nothing_from_after_a_revocation)
{
    for (int is_revoked = 0; is_revoked < 2; is_revoked++) {
        struct world *world = begin_lagging("old", FL_READS_STALE);
        lose_quorum(world);
        struct fl_io_stream *client = log_in_provisionally(world, "AUTH old\r\n");
        expect(client, "XREAD BLOCK 0 STREAMS s 0", "");
        apply(world, is_revoked ? REVOKE : "ACL SETUSER ann");
        apply(world, "XADD s * field later");
        assert_non_null(
            strstr(client_take(client), is_revoked ? "-CLUSTERDOWN the users have changed" : "later"));
        world_destroy(world);
    }
}

TEST(test_a_node_that_has_not_loaded_its_snapshot_gives_no_backup)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    lose_quorum(world);
    world->node->status.jobs[0] = (struct fl_node_job){.kind = FL_JOB_LOAD, .index = 9};
    struct fl_io_stream *client = log_in_provisionally(world, "AUTH old\r\n");
    expect_part(client, "FAIRLEAD STATUS", "\"name\":\"n1\"");
    struct fl_io_stream *other = log_in_provisionally(world, "AUTH old\r\n");
    expect(client, "FAIRLEAD BACKUP 9 0", "");
    world->server->loading->is_loading = true;
    expect(other, "CONFIG GET maxmemory", ""); /* It is not refused: the loading may end in time. */
    world->server->loading->is_loading = false;
    world_wait(world, 4200000);
    assert_non_null(strstr(client_take(client), "[FL3018]"));
    world_destroy(world);
}

TEST(test_an_unreadable_entry_is_skipped_unless_a_snapshot_covers_it)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    lose_quorum(world);
    append(world, REVOKE);
    append(world, "SET b 1");
    world->node->damaged = world->node->log_count;
    expect_stranger(world, "AUTH old\r\n");
    world_destroy(world);

    world = begin_lagging("old", FL_READS_LINEAR);
    lose_quorum(world);
    append(world, REVOKE);
    world->node->damaged = world->node->status.snapshot = world->node->log_count;
    struct fl_io_stream *client = log_in_provisionally(world, "AUTH old\r\n");
    client_send(client, "FAIRLEAD BACKUP 2 0\r\n");
    world_wait(world, 4200000);
    assert_non_null(strstr(client_take(client), "[FL3018]"));
    world_destroy(world);
}

/* A connection that just ends would leave the outcome of the write unknown. */
TEST(test_a_write_that_waits_for_its_login_is_refused_when_the_node_stops)
{
    struct world *world = begin_lagging(NULL, FL_READS_LINEAR);
    lose_quorum(world);
    struct fl_io_stream *client = client_connect(world);
    client_send(client, "SET b 1\r\n");
    world_wait(world, 1050000);
    fl_server_close(world->server, world_on_closed, world);
    world_wait(world, 3000000);
    expect_text(client, "-CLUSTERDOWN n1 is stopping; not written, safe to retry [FL3002]\r\n");
    assert_true(world->server_closed);
    world_free(world);
}

/* It does not know yet whether the others are there, and what they did while it was down. */
TEST(test_a_node_that_has_just_started_waits_for_the_others_before_it_shows_its_log)
{
    struct world *world = begin_lagging("old", FL_READS_LINEAR);
    lose_quorum(world);
    world->server->loading->has_loaded = false;
    struct fl_io_stream *client = log_in_provisionally(world, "AUTH old\r\n");
    client_send(client, "FAIRLEAD LOG\r\n");
    world_wait(world, 2000000);
    expect_text(client, "");
    world_wait(world, 1000000);
    assert_non_null(strstr(client_take(client), "SET a hidden"));
    world_destroy(world);
}

/* ---------------------------------------------------------------------------------------------- readiness */

static void keep_overview(void *context, const struct fl__overview *overview)
{
    *(struct fl__overview *)context = *overview;
}

/* A probe would be a lease read, after which the leader announces no entries to its followers. */
TEST(test_a_leader_with_a_lease_needs_no_probe)
{
    struct fl__overview seen;
    struct world *world = begin_lagging(NULL, FL_READS_LEASE);
    struct fl_node *node = world->node;
    catch_up(world);
    node->status.lease_left_us = 400000;
    fl__server_watch(world->server, keep_overview, &seen);
    world_wait(world, 1000000);
    uint64_t asked = node->asked;
    world_wait(world, 3000000);
    assert_int_equal(node->asked, asked);
    assert_true(seen.common.node.ready && fl__confirm_is_recent(world->server));

    struct fl_io_stream *client = client_connect(world);
    expect(client, "PING", "+PONG\r\n"); /* A login still has a real barrier. */
    assert_int_equal(node->asked, ++asked);

    node->status.commit++;
    world_wait(world, 700000);
    assert_int_equal(node->asked, asked + 1);
    node->status.commit--;

    node->status.lease_left_us = 0; /* The leader is cut off. */
    node->holds_reads = true;
    world_wait(world, 1800000);
    assert_false(fl__confirm_is_recent(world->server));
    node->status.lease_left_us = 400000; /* Only a real barrier ends the wait after one that failed. */
    node_answer(node, ASK_READ, FL_EUNAVAILABLE);
    catch_up(world);
    world_wait(world, 300000);
    assert_true(seen.common.node.ready);
    world_destroy(world);
}
