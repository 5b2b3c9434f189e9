/* certificate_user_test.c - a client certificate that stands for an ACL user. The node and the TLS engine are
 * the test's own: see support/server_world.h. */
#include "base/number.h"
#include "keyspace/acl/acl_check.h"
#include "keyspace/entry/payload.h"
#include "support/server_world.h"
#include "support/test.h"

#define OK "+OK\r\n"
#define NOAUTH "-NOAUTH Authentication required."
#define SECRET "$6\r\nhidden\r\n"

static struct fl_io_vtable vtable;
static struct fl_io_user shown;
static const struct fl_io_stream *greeted[8]; /* The connections whose handshake showed the certificate. */
static size_t greeted_count;

static bool identify_user(struct fl_io *io, struct fl_io_stream *stream, struct fl_io_user *out)
{
    (void)io;
    *out = shown;
    for (size_t k = 0; k < greeted_count; k++)
        if (greeted[k] == stream)
            return true;
    return false;
}

/* As with TLS, the certificate is known only after the connection was accepted. */
static struct fl_io_stream *connect_with_certificate(struct world *world)
{
    struct fl_io_stream *client = client_connect(world);
    greeted[greeted_count++] = client;
    return client;
}

/* The node applies a command that came through another node. */
static void apply(struct world *world, const char *line)
{
    struct fl__bytes words[16];
    char data[256];
    uint32_t count = 0;
    for (const char *at = line; *at != '\0'; at += strspn(at, " ")) {
        words[count++] = (struct fl__bytes){at, strcspn(at, " ")};
        at += strcspn(at, " ");
    }
    fl__payload_command_write(data, words, count);
    node_apply_data(world->node, data, fl__payload_command_size(words, count), NULL);
}

static struct world *begin_with(const char *password, bool has_common_name_users)
{
    struct fl_server_options options;
    world_options(&options);
    options.password = password;
    options.has_common_name_users = has_common_name_users;
    struct world *world = world_create_with(&options);
    vtable = world_vtable;
    vtable.identify_user = identify_user;
    world->io.vtable = &vtable;
    shown = (struct fl_io_user){.name = "ann"};
    memcpy(shown.cluster_id, world->node->status.cluster_id, sizeof shown.cluster_id);
    greeted_count = 0;
    apply(world, "MSET secret hidden ann:1 hers");
    apply(world, "ACL SETUSER ann on ~ann:* &* +@all -@admin");
    world_wait(world, 200000);
    return world;
}

TEST(test_the_certificate_has_the_rights_of_its_user_also_after_reset_and_hello)
{
    for (int has_password = 0; has_password < 2; has_password++) {
        struct world *world = begin_with(has_password ? "pw" : NULL, false);
        struct fl_io_stream *client = connect_with_certificate(world);
        for (int round = 0; round < 3; round++) {
            expect_part(client, "GET secret", "-NOPERM");
            expect_part(client, "SET secret 1", "-NOPERM");
            expect_part(client, "EVAL \"return redis.call('get', 'secret')\" 0", "can't access");
            expect(client, "GET ann:1", "$4\r\nhers\r\n");
            expect(client, "SET ann:2 1", OK);
            expect(client, "ACL WHOAMI", "$3\r\nann\r\n");
            expect_part(client, round == 0 ? "RESET" : "HELLO 2", round == 0 ? "+RESET" : "proto");
        }
        world_destroy(world);
    }
}

TEST(test_a_user_that_is_missing_or_off_or_unclear_gets_nothing_even_without_a_password)
{
    for (int k = 0; k < 8; k++) {
        struct world *world = begin_with(k % 2 ? "pw" : NULL, false);
        if (k / 2 < 2)
            apply(world, k / 2 == 0 ? "ACL SETUSER ann off" : "ACL DELUSER ann");
        if (k / 2 == 2)
            shown.name[0] = '\0';
        shown.cluster_id[0] ^= k / 2 == 3;
        struct fl_io_stream *client = connect_with_certificate(world);
        expect_part(client, "GET secret",
                    k / 2 < 2    ? "the user 'ann', who"
                    : k / 2 == 2 ? "exactly one user"
                                 : "for another cluster");
        expect(client, "RESET", "+RESET\r\n");
        expect_part(client, "HELLO 3", "-NOAUTH");
        expect_part(client, "GET ann:1", NOAUTH);
        expect(client, "AUTH default pw", OK);
        expect(client, "GET secret", SECRET);
        expect(client, "RESET", "+RESET\r\n");
        expect_part(client, "GET secret", NOAUTH);
        world_destroy(world);
    }
}

TEST(test_off_and_deluser_end_the_connections_of_the_certificate)
{
    static const char *const calls[] = {"PING\r\n", "BLPOP ann:l 0\r\n", "SUBSCRIBE c\r\n"};
    for (int k = 0; k < 6; k++) {
        struct world *world = begin_with("pw", false);
        struct fl_io_stream *client = connect_with_certificate(world);
        client_send(client, calls[k % 3]);
        (void)client_take(client);
        apply(world, k % 2 ? "ACL SETUSER ann off" : "ACL DELUSER ann");
        apply(world, "PUBLISH c late");
        apply(world, "RPUSH ann:l late");
        world_wait(world, 200000);
        expect_text(client, "");
        assert_true(client->was_shutdown || client->closed);
        world_destroy(world);
    }
}

TEST(test_off_leaves_the_connections_with_a_password_as_in_redis)
{
    struct world *world = begin_with("pw", false);
    apply(world, "ACL SETUSER ann nopass");
    struct fl_io_stream *client = connect_with_certificate(world);
    expect(client, "AUTH ann any", OK);
    apply(world, "ACL SETUSER ann off");
    expect(client, "SET ann:1 1", OK);
    world_destroy(world);
}

TEST(test_a_node_that_lags_goes_by_the_newest_users)
{
    for (int k = 0; k < 4; k++) {
        const bool is_revoked = k % 2;
        struct world *world = begin_with(k < 2 ? "pw" : NULL, false);
        if (!is_revoked)
            apply(world, "ACL SETUSER ann off");
        struct fl_io_stream *client = connect_with_certificate(world);
        world->node->holds_reads = true;
        expect(client, "SET ann:1 1", "");
        apply(world, is_revoked ? "ACL SETUSER ann off" : "ACL SETUSER ann on");
        world->node->holds_reads = false;
        world_run(world);
        assert_non_null(strstr(client_take(client), is_revoked ? NOAUTH : OK));
        assert_int_equal(client->was_shutdown, is_revoked);
        world_destroy(world);
    }
}

TEST(test_a_write_behind_off_in_the_log_is_not_done)
{
    struct world *world = begin_with(NULL, false);
    struct fl_io_stream *client = connect_with_certificate(world);
    expect(client, "SET ann:1 early", OK);
    world->node->holds_proposals = true;
    expect(client, "SET ann:1 later", "");
    apply(world, "ACL SETUSER ann off");
    node_apply(world->node);
    world_run(world);
    expect_part(client_connect(world), "GET ann:1", "early");
    world_destroy(world);
}

TEST(test_a_read_that_waits_for_its_barrier_is_not_answered_after_off)
{
    struct world *world = begin_with("pw", false);
    struct fl_io_stream *client = connect_with_certificate(world);
    expect(client, "PING", "+PONG\r\n");
    world->node->holds_reads = true;
    expect(client, "GET ann:1", "");
    apply(world, "ACL SETUSER ann off");
    node_answer(world->node, ASK_READ, FL_OK);
    world_run(world);
    assert_null(strstr(client_take(client), "hers"));
    world_destroy(world);
}

TEST(test_the_common_name_counts_only_where_the_setting_says_so)
{
    for (int is_on = 0; is_on < 2; is_on++) {
        struct world *world = begin_with("pw", is_on);
        shown = (struct fl_io_user){.is_common_name = true, .name = "ann"};
        expect_part(connect_with_certificate(world), "ACL WHOAMI", is_on ? "ann" : NOAUTH "\r\n");
        struct fl_io_stream *admin = client_connect(world);
        expect(admin, "AUTH pw", OK);
        expect_part(admin, "CONFIG GET tls-auth-clients-user", is_on ? "CN" : "off");
        expect_part(admin, "CONFIG SET tls-auth-clients-user CN", "immutable");
        world_destroy(world);
    }
}

TEST(test_a_read_ahead_of_reset_keeps_its_user_and_its_database)
{
    struct world *world = begin_with("pw", false);
    apply(world, "ACL SETUSER ann nopass");
    struct fl_io_stream *client = client_connect(world);
    expect(client, "AUTH ann any", OK);
    expect_part(client, "EVAL_RO \"return redis.call('get', 'secret')\" 0\r\nRESET", "can't access");
    expect(client, "AUTH pw\r\nSELECT 1", OK OK);
    expect(client, "GET secret\r\nRESET", "$-1\r\n+RESET\r\n");
    world_destroy(world);
}
