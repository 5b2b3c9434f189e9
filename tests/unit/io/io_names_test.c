/* io_names_test.c - names and addresses, as the libuv engine and whoever listens with it take them. The names
 * are looked up here: a test says what each stands for. */
#include "support/engines.h"
#include "support/io_contract.h"

#include <fairlead/node.h>

#include <arpa/inet.h>
#include <dlfcn.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* ------------------------------------------------------------------------------------------ a name server */

/* How often "later.test" is not known yet. */
static unsigned unknown_count;

/* What a name stands for: numeric addresses, or the number of addresses at which nobody answers. */
static const struct {
    const char *name, *addresses[4];
} known[] = {
    {"both.test", {"::1", "127.0.0.1", "127.0.0.1"}},
    {"here.test", {"192.0.2.1", "127.0.0.1"}}, /* The first is none of this machine. */
    {"away.test", {"192.0.2.1"}},
    {"later.test", {"127.0.0.1"}},
    {"refused.test", {"127.0.0.9", "127.0.0.1"}},
};

static int add_address(const char *host, const char *service, const struct addrinfo *hints,
                       struct addrinfo **list)
{
    int (*system)(const char *, const char *, const struct addrinfo *, struct addrinfo **);
    *(void **)&system = dlsym(RTLD_NEXT, "getaddrinfo");
    while (*list)
        list = &(*list)->ai_next;
    return system(host, service, hints, list);
}

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **out)
{
    *out = NULL;
    if (strcmp(name, "later.test") == 0 && unknown_count > 0) {
        unknown_count--;
        return EAI_AGAIN;
    }
    for (size_t k = 0; k < sizeof known / sizeof *known; k++) {
        if (strcmp(known[k].name, name) != 0)
            continue;
        for (size_t j = 0; known[k].addresses[j]; j++)
            assert_int_equal(add_address(known[k].addresses[j], service, hints, out), 0);
        return 0;
    }
    return EAI_NONAME;
}

/* ------------------------------------------------------------------------------------------------- set-up */

static int set_up(void **state)
{
    struct io_world *world = calloc(1, sizeof *world);
    *state = world;
    return engines_create(&world->io);
}

static int tear_down(void **state)
{
    struct io_world *world = *state;
    fl_io_uv_destroy(world->io); /* Which checks that all is closed. */
    free(world);
    return 0;
}

static bool has_ipv6(void)
{
    struct sockaddr_in6 any = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    int descriptor = socket(AF_INET6, SOCK_STREAM, 0);
    bool works = descriptor >= 0 && bind(descriptor, (struct sockaddr *)&any, sizeof any) == 0;
    close(descriptor);
    return works;
}

struct guests {
    struct io_world *world;
    unsigned count;
    struct fl_io_op close;
};

static void on_guest(void *context, struct fl_io_stream *stream)
{
    struct guests *guests = context;
    guests->count++;
    guests->world->io->vtable->close(guests->world->io, &guests->close, stream);
}

static int listen_at(struct io_world *world, struct fl_io_listener **out, const char *address,
                     struct guests *guests)
{
    *guests = (struct guests){.world = world};
    return world->io->vtable->listen(world->io, out, address, false, on_guest, guests);
}

static void stop_listening(struct io_world *world, struct fl_io_listener *listener)
{
    world->io->vtable->close_listener(world->io, listener);
}

static unsigned port_of(struct io_world *world, struct fl_io_listener *listener)
{
    char address[FL_ADDRESS_MAX];
    world->io->vtable->local_address(world->io, listener, address, sizeof address);
    return (unsigned)strtoul(strrchr(address, ':') + 1, NULL, 10);
}

static int64_t connect_to(struct io_world *world, const char *host, unsigned port)
{
    struct fl_io_op op = {0}, closed = {0};
    char address[FL_ADDRESS_MAX];
    snprintf(address, sizeof address, "%s:%u", host, port);
    world->io->vtable->connect(world->io, &op, address);
    int64_t result = world->io->vtable->wait(world->io, &op);
    if (result == FL_OK) {
        world->io->vtable->close(world->io, &closed, op.stream);
        assert_int_equal(world->io->vtable->wait(world->io, &closed), FL_OK);
    }
    return result;
}

/* Waits for `count` connections, and returns how many came. */
static unsigned await_guests(struct guests *guests, unsigned count)
{
    for (int k = 0; k < 1000 && (guests->count < count || guests->close.engine); k++)
        io_turn(guests->world);
    return guests->count;
}

/* ---------------------------------------------------------------------------------------------- listening */

/* "localhost" is both on most machines; and a file of hosts may say one of them twice. */
static void test_all_addresses_of_a_name_are_listened_on(void **state)
{
    struct io_world *world = *state;
    struct fl_io_listener *listener;
    struct guests guests;
    assert_int_equal(listen_at(world, &listener, "both.test:0", &guests), FL_OK);
    unsigned port = port_of(world, listener);
    int64_t by_four = connect_to(world, "127.0.0.1", port);
    unsigned came = await_guests(&guests, 1);
    int64_t by_six = has_ipv6() ? connect_to(world, "[::1]", port) : FL_OK;
    unsigned came_in_all = await_guests(&guests, has_ipv6() ? 2 : 1);
    stop_listening(world, listener);
    assert_int_equal(by_four, FL_OK);
    assert_int_equal(came, 1);
    assert_int_equal(by_six, FL_OK);
    assert_int_equal(came_in_all, has_ipv6() ? 2 : 1);
    assert_int_equal(connect_to(world, "127.0.0.1", port), FL_EUNREACHABLE);
}

/* Else some who connect meet another process. */
static void test_a_name_is_not_listened_on_where_one_of_its_addresses_is_in_use(void **state)
{
    struct io_world *world = *state;
    struct fl_io_listener *first, *second;
    struct guests guests, nobody;
    char address[FL_ADDRESS_MAX];
    assert_int_equal(listen_at(world, &first, "127.0.0.1:0", &guests), FL_OK);
    snprintf(address, sizeof address, "both.test:%u", port_of(world, first));
    assert_int_equal(listen_at(world, &second, address, &nobody), FL_EADDR);
    assert_null(second);
    stop_listening(world, first);
    assert_int_equal(listen_at(world, &second, address, &nobody), FL_OK);
    stop_listening(world, second);
}

static void test_what_is_none_of_this_machine_is_told_from_what_is_not_known(void **state)
{
    struct io_world *world = *state;
    struct fl_io_listener *listener;
    struct guests guests;
    assert_int_equal(listen_at(world, &listener, "here.test:0", &guests), FL_OK);
    stop_listening(world, listener);
    assert_int_equal(listen_at(world, &listener, "away.test:0", &guests), FL_ENOTHERE);
    assert_int_equal(listen_at(world, &listener, "192.0.2.1:0", &guests), FL_ENOTHERE);
    assert_int_equal(listen_at(world, &listener, "nobody.test:0", &guests), FL_ENAME);
    assert_int_equal(connect_to(world, "nobody.test", 1), FL_ENAME);
}

/* A link's own address is whole only with the link. */
static void test_a_zone_is_a_number_or_an_interface(void **state)
{
    static const char *const zones[] = {"[fe80::1%1]:7601", "[fe80::1%lo]:7601"};
    static const char *const bad[] = {"[fe80::1%]:0", "[fe80::1%0]:0", "[fe80::1%1x]:0", "[fe80::1%none]:0"};
    struct io_world *world = *state;
    struct fl_io_listener *listener;
    struct guests guests;
    for (size_t k = 0; k < 2; k++) /* It is no address of this machine, but one. */
        assert_int_equal(listen_at(world, &listener, zones[k], &guests), FL_ENOTHERE);
    for (size_t k = 0; k < sizeof bad / sizeof *bad; k++)
        assert_int_equal(listen_at(world, &listener, bad[k], &guests), FL_ENAME);
}

/* --------------------------------------------------------------------------------------------- connecting */

static void test_the_next_address_is_tried_where_one_refuses(void **state)
{
    struct io_world *world = *state;
    struct fl_io_listener *listener;
    struct guests guests;
    assert_int_equal(listen_at(world, &listener, "127.0.0.1:0", &guests), FL_OK);
    int64_t result = connect_to(world, "refused.test", port_of(world, listener));
    unsigned came = await_guests(&guests, result == FL_OK);
    stop_listening(world, listener);
    assert_int_equal(result, FL_OK);
    assert_int_equal(came, 1);
}

/* A socket that is full takes no more: who connects hears nothing, as from a machine that is gone. */
static unsigned open_deaf(int sockets[8])
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr("127.0.0.9")};
    socklen_t size = sizeof at;
    sockets[0] = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(sockets[0], (struct sockaddr *)&at, size), 0);
    assert_int_equal(listen(sockets[0], 0), 0);
    assert_int_equal(getsockname(sockets[0], (struct sockaddr *)&at, &size), 0);
    for (int k = 1; k < 8; k++) {
        sockets[k] = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
        (void)!connect(sockets[k], (struct sockaddr *)&at, size);
    }
    return ntohs(at.sin_port);
}

static void test_an_address_that_is_silent_leaves_time_for_the_next(void **state)
{
    struct io_world *world = *state;
    struct fl_io_listener *listener;
    struct guests guests;
    char address[FL_ADDRESS_MAX];
    int sockets[8];
    unsigned port = open_deaf(sockets);
    snprintf(address, sizeof address, "127.0.0.1:%u", port);
    assert_int_equal(listen_at(world, &listener, address, &guests), FL_OK);
    fl_time_us begun = world->io->vtable->now(world->io);
    int64_t by_name = connect_to(world, "refused.test", port);
    fl_time_us taken = world->io->vtable->now(world->io) - begun;
    unsigned came = await_guests(&guests, by_name == FL_OK);
    int64_t by_number = connect_to(world, "127.0.0.9", port);
    for (int k = 0; k < 8; k++)
        close(sockets[k]);
    stop_listening(world, listener);
    assert_int_equal(by_name, FL_OK);
    assert_int_equal(came, 1);
    assert_int_equal(by_number, FL_ETIMEOUT);
    /* The limit runs on libuv's clock, which counts whole milliseconds of a clock that may lag by one. */
    assert_true(taken + 2000 >= FL_IO_CONNECT_US);
}

/* ----------------------------------------------------------------------------------------------- patience */

struct lines {
    unsigned count;
    char last[512];
};

static void take_line(void *context, int level, const char *line)
{
    struct lines *lines = context;
    (void)level;
    lines->count++;
    snprintf(lines->last, sizeof lines->last, "%s", line);
}

static int listen_patiently(struct io_world *world, struct fl_io_listener **out, const char *address,
                            struct lines *lines, struct fl_error_report *report)
{
    const struct fl_listen_options options = {.what = "the test's port",
                                              .address = address,
                                              .on_accept = on_guest,
                                              .log = take_line,
                                              .log_context = lines};
    return fl_listen(world->io, out, &options, report);
}

/* A container is often up before the name server knows it. */
static void test_a_name_that_is_not_known_yet_is_waited_for(void **state)
{
    struct io_world *world = *state;
    struct fl_io_listener *listener;
    struct fl_error_report report;
    struct lines lines = {0};
    unknown_count = 3;
    assert_int_equal(listen_patiently(world, &listener, "later.test:0", &lines, &report), FL_OK);
    assert_int_equal(unknown_count, 0);
    assert_int_equal(lines.count, 1);
    assert_non_null(strstr(lines.last, "later.test:0"));
    stop_listening(world, listener);
}

static void test_whoever_is_to_stop_waits_for_no_name(void **state)
{
    struct io_world *world = *state;
    struct fl_io_listener *listener;
    struct fl_error_report report;
    struct lines lines = {0};
    fl_io_uv_stop(world->io);
    assert_int_equal(listen_patiently(world, &listener, "nobody.test:7600", &lines, &report), FL_ESTOPPED);
    assert_null(listener);
}

static void test_what_is_wrong_with_a_port_is_told_with_what_to_do(void **state)
{
    struct io_world *world = *state;
    struct fl_io_listener *listener, *none;
    struct guests guests;
    struct fl_error_report report;
    struct lines lines = {0};
    char address[FL_ADDRESS_MAX];
    assert_int_equal(listen_at(world, &listener, "127.0.0.1:0", &guests), FL_OK);
    snprintf(address, sizeof address, "127.0.0.1:%u", port_of(world, listener));
    assert_int_equal(listen_patiently(world, &none, address, &lines, &report), FL_EADDR);
    assert_non_null(strstr(report.text, "it is in use"));
    assert_int_equal(listen_patiently(world, &none, "away.test:7600", &lines, &report), FL_ENOTHERE);
    assert_non_null(strstr(report.text, "not one of this machine"));
    assert_int_equal(listen_patiently(world, &none, "nonsense", &lines, &report), FL_EADDR);
    assert_non_null(strstr(report.text, "is not an address"));
    assert_int_equal(lines.count, 0);
    stop_listening(world, listener);
}

int main(void)
{
#define NAMES_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        NAMES_TEST(test_all_addresses_of_a_name_are_listened_on),
        NAMES_TEST(test_a_name_is_not_listened_on_where_one_of_its_addresses_is_in_use),
        NAMES_TEST(test_what_is_none_of_this_machine_is_told_from_what_is_not_known),
        NAMES_TEST(test_a_zone_is_a_number_or_an_interface),
        NAMES_TEST(test_the_next_address_is_tried_where_one_refuses),
        NAMES_TEST(test_an_address_that_is_silent_leaves_time_for_the_next),
        NAMES_TEST(test_a_name_that_is_not_known_yet_is_waited_for),
        NAMES_TEST(test_whoever_is_to_stop_waits_for_no_name),
        NAMES_TEST(test_what_is_wrong_with_a_port_is_told_with_what_to_do),
    };
    return ENGINES_RUN(tests);
}
