/* tls_sessions_test.c - clients that come again, and take up the session that they had. */
#include "client/client.h"
#include "io/memory.h"
#include "support/certificates.h"
#include "tls/engine.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <openssl/ssl.h>

#include <cmocka.h>

/* An encrypted port, and a client that is none of ours. */
struct place {
    struct certificates certificates;
    struct certificate app;
    struct fl__world *world;
    struct fl__disk *disk;
    struct fl_io *below, *io;
    struct fl_io_listener *listener;
    struct fl_io_stream *accepted;
    struct fl_io_identity seen; /* At the last connection. */
    SSL_CTX *client, *port;
    SSL *ssl; /* Of the connection that stands. */
    SSL_SESSION *session;
    bool may_fail; /* The port is expected to refuse the client. */
};

static void on_request(void *context, const void *data, size_t size)
{
    struct place *place = context;
    (void)data;
    if (size > 0)
        assert_true(place->io->vtable->identify(place->io, place->accepted, &place->seen));
}

static void on_error(void *context, int error)
{
    const struct place *place = context;
    if (!place->may_fail)
        fail_msg("error %d", error);
}

static void on_accept(void *context, struct fl_io_stream *stream)
{
    struct place *place = context;
    const struct fl_io_stream_events events = {.on_data = on_request, .on_error = on_error, .context = place};
    place->accepted = stream;
    place->io->vtable->start(place->io, stream, &events, 1000);
}

static int keep_session(SSL *ssl, SSL_SESSION *session)
{
    struct place *place = SSL_get_app_data(ssl);
    SSL_SESSION_free(place->session);
    place->session = session;
    return 1;
}

static int set_up_port(void **state, bool is_for_peers)
{
    struct place *place = calloc(1, sizeof *place);
    const struct fl_tls_options options = {.port_name = "the port", .is_for_clients = !is_for_peers};
    struct certificate own;
    place->world = fl__world_create(1);
    place->disk = fl__disk_create();
    place->below = fl__memory_create(place->world, place->disk);
    certificates_begin(&place->certificates, certificates_cluster);
    certificates_add(&place->certificates, &own, "n1", true, certificates_cluster, 10);
    certificates_add(&place->certificates, &place->app, "app", false, certificates_cluster, 10);
    struct fl_tls_keys *keys = certificates_load(&own);
    place->port = keys->context;
    assert_int_equal(fl_tls_create(&place->io, place->below, keys, &options), FL_OK);
    assert_int_equal(
        place->io->vtable->listen(place->io, &place->listener, "127.0.0.1:7000", false, on_accept, place),
        FL_OK);
    place->client = SSL_CTX_new(TLS_client_method());
    assert_int_equal(SSL_CTX_use_certificate_chain_file(place->client, place->app.certificate), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey_file(place->client, place->app.key, SSL_FILETYPE_PEM), 1);
    SSL_CTX_set_session_cache_mode(place->client, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
    SSL_CTX_sess_set_new_cb(place->client, keep_session);
    *state = place;
    return 0;
}

static int set_up(void **state)
{
    return set_up_port(state, false);
}

static int set_up_for_peers(void **state)
{
    return set_up_port(state, true);
}

static int tear_down(void **state)
{
    struct place *place = *state;
    place->io->vtable->close_listener(place->io, place->listener);
    fl_tls_destroy(place->io);
    fl__memory_destroy(place->below);
    fl__world_destroy(place->world);
    fl__disk_destroy(place->disk);
    certificates_end(&place->certificates);
    SSL_SESSION_free(place->session);
    SSL_CTX_free(place->client);
    free(place);
    return 0;
}

static void on_answer(void *context, const void *data, size_t size)
{
    struct place *place = context;
    if (size > 0)
        assert_int_equal(BIO_write(SSL_get_rbio(place->ssl), data, (int)size), size);
}

static void close_stream(struct fl_io *io, struct fl_io_stream *stream)
{
    struct fl_io_op op = {0};
    io->vtable->close(io, &op, stream);
    assert_int_equal(io->vtable->wait(io, &op), FL_OK);
}

/* What OpenSSL has written goes to the port, and what comes back is there for it. */
static void exchange(const struct place *place, struct fl_io_stream *stream)
{
    char *bytes;
    long size = BIO_get_mem_data(SSL_get_wbio(place->ssl), &bytes);
    struct fl_io_op send = {0};
    const struct fl_io_buffer buffer = {bytes, (size_t)size};
    if (size > 0) {
        place->below->vtable->send(place->below, &send, stream, &buffer, 1);
        assert_int_equal(place->below->vtable->wait(place->below, &send), FL_OK);
        (void)BIO_reset(SSL_get_wbio(place->ssl));
    }
    fl__world_advance(place->world, 1000);
}

/* Connects, says something, and leaves. Whether the session of before was taken up. */
static bool visit(struct place *place, int version)
{
    struct fl_io_op connect = {0};
    const struct fl_io_stream_events events = {.on_data = on_answer, .on_error = on_error, .context = place};
    char byte;
    memset(&place->seen, 0, sizeof place->seen);
    place->ssl = SSL_new(place->client);
    SSL_set_app_data(place->ssl, place);
    SSL_set_bio(place->ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    assert_int_equal(SSL_set_max_proto_version(place->ssl, version), 1);
    if (place->session)
        assert_int_equal(SSL_set_session(place->ssl, place->session), 1);
    place->below->vtable->connect(place->below, &connect, "127.0.0.1:7000");
    assert_int_equal(place->below->vtable->wait(place->below, &connect), FL_OK);
    place->below->vtable->start(place->below, connect.stream, &events, 100000);
    for (int k = 0; k < 10 && SSL_connect(place->ssl) != 1; k++)
        exchange(place, connect.stream);
    assert_true(SSL_write(place->ssl, "x", 1) == 1 || place->may_fail);
    exchange(place, connect.stream);
    assert_true(SSL_read(place->ssl, &byte, 1) <= 0); /* But a ticket may have come. */
    bool is_resumed = SSL_session_reused(place->ssl) == 1;
    close_stream(place->io, place->accepted);
    close_stream(place->below, connect.stream);
    SSL_set_shutdown(place->ssl, SSL_SENT_SHUTDOWN | SSL_RECEIVED_SHUTDOWN); /* Or the session is void. */
    SSL_free(place->ssl);
    return is_resumed;
}

static void test_who_comes_again_takes_up_the_session_and_is_the_same(void **state)
{
    static const int versions[] = {TLS1_3_VERSION, TLS1_2_VERSION};
    struct place *place = *state;
    for (size_t k = 0; k < 2; k++) {
        SSL_SESSION_free(place->session);
        place->session = NULL;
        assert_false(visit(place, versions[k]));
        assert_string_equal(place->seen.name, "app");
        assert_non_null(place->session);
        assert_true(visit(place, versions[k]));
        assert_string_equal(place->seen.name, "app");
        assert_false(place->seen.is_member);
    }
}

/* Whoever puts other files there may do so because a key was stolen. */
static void test_no_session_outlives_the_ports_certificate_files(void **state)
{
    struct place *place = *state;
    struct certificate other;
    assert_false(visit(place, TLS1_3_VERSION));
    certificates_add(&place->certificates, &other, "n1", true, certificates_cluster, 10);
    assert_int_equal(fl_tls_replace_keys(place->io, certificates_load(&other)), FL_OK);
    assert_false(visit(place, TLS1_3_VERSION));
    assert_string_equal(place->seen.name, "app");
}

/* The port checks certificates as it will so many days from now. */
static void let_days_pass(const struct place *place, int days)
{
    X509_VERIFY_PARAM_set_time(SSL_CTX_get0_param(place->port),
                               (time_t)(fl__wall_us() / 1000000) + (time_t)days * A_DAY);
}

static void use_certificates(struct place *place, int port_days, int client_days)
{
    struct certificate own;
    certificates_add(&place->certificates, &own, "n1", true, certificates_cluster, port_days);
    certificates_add(&place->certificates, &place->app, "app", false, certificates_cluster, client_days);
    struct fl_tls_keys *keys = certificates_load(&own);
    place->port = keys->context;
    assert_int_equal(fl_tls_replace_keys(place->io, keys), FL_OK);
    assert_int_equal(SSL_CTX_use_certificate_chain_file(place->client, place->app.certificate), 1);
    assert_int_equal(SSL_CTX_use_PrivateKey_file(place->client, place->app.key, SSL_FILETYPE_PEM), 1);
}

/* The session is resumed until the day before `end`, with a new ticket each time, and not on the day after.
 * Then the port knows the client by `name_after`. */
static void expect_resumption_until(struct place *place, int port_days, int client_days, int end,
                                    const char *name_after)
{
    static const int versions[] = {TLS1_3_VERSION, TLS1_2_VERSION};
    for (size_t k = 0; k < 2; k++) {
        SSL_SESSION_free(place->session);
        place->session = NULL;
        place->may_fail = false;
        use_certificates(place, port_days, client_days);
        assert_false(visit(place, versions[k]));
        let_days_pass(place, end - 1);
        assert_true(visit(place, versions[k]));
        assert_true(visit(place, versions[k]));
        assert_string_equal(place->seen.name, "app");
        let_days_pass(place, end + 1);
        place->may_fail = name_after[0] == '\0';
        assert_false(visit(place, versions[k]));
        assert_string_equal(place->seen.name, name_after);
    }
}

static void test_no_session_outlives_the_clients_certificate(void **state)
{
    expect_resumption_until(*state, 50, 5, 5, "");
}

/* The authority of these tests ends after 100 days. */
static void test_no_session_outlives_the_clients_authority(void **state)
{
    expect_resumption_until(*state, 300, 200, 100, "");
}

/* This client checks no certificate; another one would end the full handshake. */
static void test_no_session_outlives_the_ports_certificate(void **state)
{
    expect_resumption_until(*state, 5, 50, 5, "app");
}

static void test_no_session_outlives_an_authority_that_was_taken_out(void **state)
{
    struct place *place = *state;
    struct certificates others;
    struct certificate own;
    assert_false(visit(place, TLS1_3_VERSION));
    assert_true(visit(place, TLS1_3_VERSION));
    certificates_begin(&others, certificates_cluster);
    certificates_add(&others, &own, "n1", true, certificates_cluster, 10);
    assert_int_equal(fl_tls_replace_keys(place->io, certificates_load(&own)), FL_OK);
    place->may_fail = true;
    assert_false(visit(place, TLS1_3_VERSION));
    assert_string_equal(place->seen.name, "");
    certificates_end(&others);
}

static void test_the_peer_port_gives_no_tickets(void **state)
{
    struct place *place = *state;
    assert_false(visit(place, TLS1_3_VERSION));
    assert_string_equal(place->seen.name, "app");
    assert_null(place->session);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_who_comes_again_takes_up_the_session_and_is_the_same),
        TEST(test_no_session_outlives_the_ports_certificate_files),
        TEST(test_no_session_outlives_the_clients_certificate),
        TEST(test_no_session_outlives_the_clients_authority),
        TEST(test_no_session_outlives_the_ports_certificate),
        TEST(test_no_session_outlives_an_authority_that_was_taken_out),
        cmocka_unit_test_setup_teardown(test_the_peer_port_gives_no_tickets, set_up_for_peers, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
