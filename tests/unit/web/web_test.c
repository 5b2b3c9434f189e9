/* web_test.c - the web port's page: its files, the stream to those who watch, and what may be done on it.
 * Members are played by one that answers as the test wants, at a real port. This test is also run under the
 * thread sanitizer. */
#include "server/discovery/places.h"
#include "support/browser.h"
#include "support/member_view.h"
#include "support/server_world.h"
#include "support/web_member.h"
#include "web/web.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#define TEXT_SIZE ((size_t)256 << 10)

/* ------------------------------------------------------------------------------------------------- a site */

/* A node whose clients are directed to the member above; n2 and n3 have no address yet. */
struct site {
    struct world *world;
    struct fl_web *web;
    struct member member;
    uint16_t port;
};

static void open_site_in(struct site *site, struct world *world, enum fl_web_admin admin)
{
    const struct fl_web_options options = {.address = "127.0.0.1:0", .version = "0.1.0", .admin = admin};
    struct fl_error_report report;
    start_member(&site->member, "n1");
    site->world = world;
    snprintf(site->world->server->settings.client, sizeof site->world->server->settings.client,
             "127.0.0.1:%u", (unsigned)site->member.port);
    assert_int_equal(fl_web_start(&site->web, site->world->server, &options, &report), FL_OK);
    site->port = fl_web_port(site->web);
    world_wait(site->world, 200000); /* The node confirms its users. */
}

static void open_site(struct site *site, enum fl_web_admin admin)
{
    open_site_in(site, world_create(), admin);
}

static void close_site(struct site *site)
{
    fl_web_stop(site->web);
    world_destroy(site->world);
    stop_member(&site->member);
}

static void expect_answer(char *response, unsigned status, const char *part)
{
    char line[32];
    snprintf(line, sizeof line, "HTTP/1.1 %u ", status);
    if (strncmp(response, line, strlen(line)) != 0 || strstr(response, part) == NULL)
        fail_msg("no \"%s\" with status %u in \"%.2000s\"", part, status, response);
    if (strstr(response,
               "Content-Security-Policy: default-src 'self'; script-src 'self' 'wasm-unsafe-eval'\r\n") ==
        NULL)
        fail_msg("no policy in \"%.1000s\"", response);
    free(response);
}

/* ----------------------------------------------------------------------------------------------- the page */

static void test_files_are_served_with_their_types_and_once(void **state)
{
    struct site site;
    char headers[64], *response;
    (void)state;
    open_site(&site, FL_WEB_ADMIN_OFF);
    expect_answer(browser_get(site.port, "/web/live.js"), 200,
                  "Content-Type: text/javascript; charset=utf-8\r\n");
    response = browser_get(site.port, "/web/live.js");
    const char *tag = strstr(response, "ETag: ");
    assert_non_null(tag);
    snprintf(headers, sizeof headers, "If-None-Match: %.18s\r\n", tag + 6);
    free(response);
    expect_answer(browser_ask(site.port, "GET", "/web/live.js", headers, NULL), 304, "ETag: ");
    expect_answer(browser_ask(site.port, "GET", "/web/live.js", "If-None-Match: \"00\"\r\n", NULL), 200,
                  "EventSource");
    response = browser_ask(site.port, "HEAD", "/web/live.js", "", NULL);
    assert_null(strstr(response, "EventSource"));
    expect_answer(response, 200, "ETag: ");
    expect_answer(browser_get(site.port, "/web/nothing.js"), 404, "/help lists them");
    expect_answer(browser_get(site.port, "/web/../web/live.js"), 404, "");
    expect_answer(browser_get(site.port, "/web/"), 404, "");
    close_site(&site);
}

static void test_the_page_is_told_what_it_may_show(void **state)
{
    struct site site;
    (void)state;
    open_site(&site, FL_WEB_ADMIN_OFF);
    bool has_core = fl__file_find("web/core.wasm") != NULL,
         has_page = fl__file_find("web/index.html") != NULL;
    expect_answer(browser_get(site.port, "/mode.json"), 200, "{\"live\":true,\"admin\":false,");
    expect_answer(browser_get(site.port, "/mode.json"), 200,
                  has_core ? "\"playground\":true" : "\"playground\":false");
    expect_answer(browser_get(site.port, "/mode.json"), 200, "\"name\":\"n1\",\"version\":\"0.1.0\"}\n");
    expect_answer(browser_get(site.port, "/web/core.wasm"), has_core ? 200 : 404,
                  has_core ? "application/wasm" : "");
    expect_answer(browser_get(site.port, "/"), has_page ? 200 : 404, "");
    expect_answer(browser_get(site.port, "/learn"), has_page ? 200 : 404, "");
    close_site(&site);
    open_site(&site, FL_WEB_ADMIN_LOOPBACK);
    expect_answer(browser_get(site.port, "/mode.json"), 200, "{\"live\":true,\"admin\":true,");
    close_site(&site);
}

static void test_a_playground_needs_no_node_and_shows_none(void **state)
{
    const struct fl_web_options options = {.address = "127.0.0.1:0", .version = "0.1.0"};
    struct fl_error_report report;
    struct fl_web *web;
    (void)state;
    if (fl__file_find("web/core.wasm") == NULL) {
        assert_int_equal(fl_web_start(&web, NULL, &options, &report), FL_EINVAL);
        assert_non_null(strstr(report.text, "without the playground"));
        return;
    }
    assert_int_equal(fl_web_start(&web, NULL, &options, &report), FL_OK);
    uint16_t port = fl_web_port(web);
    expect_answer(browser_get(port, "/mode.json"), 200,
                  "{\"live\":false,\"admin\":false,\"playground\":true");
    expect_answer(browser_get(port, "/web/core.wasm"), 200, "Content-Type: application/wasm\r\n");
    expect_answer(browser_get(port, "/live"), 404, "");
    expect_answer(browser_get(port, "/metrics"), 404, "");
    expect_answer(browser_ask(port, "POST", "/admin/write", "X-Fairlead: 1\r\n", "{}"), 403, "");
    fl_web_stop(web);
}

/* ----------------------------------------------------------------------------------------------- watching */

static void test_who_watches_sees_the_cluster_and_what_changes(void **state)
{
    struct site site;
    char *text = calloc(1, TEXT_SIZE);
    (void)state;
    open_site(&site, FL_WEB_ADMIN_OFF);
    int fd = browser_open(site.port, "/live");
    assert_true(browser_await(fd, text, TEXT_SIZE, "\"sampled\":false}\n\n", BROWSER_PATIENCE_MS));
    assert_non_null(strstr(text, "Content-Type: text/event-stream\r\n"));
    assert_non_null(strstr(text, "Content-Security-Policy: default-src 'self'"));
    assert_non_null(strstr(text, "\"role\":\"leader\",\"health\":\"healthy\",\"last\":5"));
    assert_non_null(strstr(text, "{\"name\":\"n2\",\"up\":false,"));
    assert_non_null(strstr(text, "\"live\":true,\"name\":\"n1\""));
    set_last(&site.member, 6);
    assert_true(browser_await(fd, text, TEXT_SIZE, "\"last\":6", BROWSER_PATIENCE_MS));
    assert_null(
        strstr(strstr(text, "\"last\":6") + 1, "event: view")); /* What did not change is told once. */
    int second = browser_open(site.port, "/live");
    char *other = calloc(1, TEXT_SIZE);
    assert_true(browser_await(second, other, TEXT_SIZE, "\"last\":6", BROWSER_PATIENCE_MS));
    set_silent(&site.member, true);
    assert_true(browser_await(fd, text, TEXT_SIZE, "\"role\":\"down\",\"health\":\"unknown\",\"peers\":[]",
                              BROWSER_PATIENCE_MS));
    assert_true(
        browser_await(second, other, TEXT_SIZE, "\"first\":1,\"log\":[],\"up\":false", BROWSER_PATIENCE_MS));
    set_silent(&site.member, false);
    set_last(&site.member, 7);
    assert_true(browser_await(fd, text, TEXT_SIZE, "\"last\":7", BROWSER_PATIENCE_MS));
    close(fd);
    close(second);
    free(text);
    free(other);
    close_site(&site);
}

static void say_long_view(const struct member *member, int fd)
{
    (void)member;
    say(fd, "*4\r\n$4\r\nb001\r\n:1\r\n*0\r\n$9000000\r\n");
    say_again_and_again(fd, "{\"name\":\"n2\"}", 9000000);
}

static void say_endless_events(const struct member *member, int fd)
{
    (void)member;
    say(fd, "*4\r\n$4\r\nb001\r\n:1\r\n*9999\r\n");
    say_again_and_again(fd, "$2\r\n{}\r\n", 64u << 20);
}

static void say_a_huge_number_of_events(const struct member *member, int fd)
{
    (void)member;
    say(fd, "*4\r\n$4\r\nb001\r\n:1\r\n*20");
    say(fd, "0000000\r\n");
}

static void say_a_huge_set(const struct member *member, int fd)
{
    (void)member;
    say(fd, "~20000000\r\n");
}

static void say_arrays_in_arrays(const struct member *member, int fd)
{
    (void)member;
    say_again_and_again(fd, "*99\r\n", 64u << 10);
}

static void say_other_things_too(const struct member *member, int fd)
{
    say_view(member, fd);
    say_again_and_again(fd, "+more\r\n", 64u << 10);
}

static void say_nonsense(const struct member *member, int fd)
{
    (void)member;
    say(fd, "HTTP/1.1 400 Bad Request\r\n\r\n");
}

static void say_another_view(const struct member *member, int fd)
{
    struct member other = {.name = "n3", .last = member->last};
    say_view(&other, fd);
}

static void say_an_error(const struct member *member, int fd)
{
    (void)member;
    say(fd, "-NOAUTH \"please\" \x01\xff\r\n");
}

/* n2 answers with it, and is shown as down; n1 and its changes are seen as ever. */
static void check_bad_answer(struct site *site, struct member *second,
                             void (*say_it)(const struct member *member, int fd), const char *problem)
{
    char *text = calloc(1, TEXT_SIZE), part[256];
    static const char start[] = "{\"name\":\"n2\",\"up\":true";
    int fd = browser_open(site->port, "/live");
    set_say(second, say_view);
    assert_true(browser_await(fd, text, TEXT_SIZE, start, BROWSER_PATIENCE_MS));
    set_say(second, say_it);
    set_last(second, 100); /* So that it is new. */
    snprintf(part, sizeof part, "\"role\":\"down\",\"health\":\"unknown\",\"peers\":[],\"problem\":\"%s",
             problem);
    if (!browser_await(fd, text, TEXT_SIZE, part, BROWSER_PATIENCE_MS))
        fail_msg("no %s in %.3000s", part, text);
    for (unsigned last = 6; last < 9; last++) {
        set_last(&site->member, last);
        snprintf(part, sizeof part,
                 "\"name\":\"n1\",\"up\":true,\"role\":\"leader\",\"health\":\"healthy\",\"last\":%u", last);
        assert_true(browser_await(fd, text, TEXT_SIZE, part, BROWSER_PATIENCE_MS));
    }
    close(fd);
    free(text);
    set_last(&site->member, 5);
    set_last(second, 5);
}

static void test_a_member_that_says_too_much_or_nonsense_is_down_and_the_others_are_not(void **state)
{
    struct site site;
    struct member second;
    struct fl_node_peer *peer;
    (void)state;
    open_site(&site, FL_WEB_ADMIN_OFF);
    start_member(&second, "n2");
    peer = &site.world->node->status.peers[1];
    snprintf(peer->member.client, sizeof peer->member.client, "127.0.0.1:%u", (unsigned)second.port);
    world_wait(site.world, 200000);
    check_bad_answer(&site, &second, say_long_view, "its reply is too long");
    check_bad_answer(&site, &second, say_endless_events, "its reply is too long");
    check_bad_answer(&site, &second, say_a_huge_number_of_events, "its reply is too long");
    check_bad_answer(&site, &second, say_a_huge_set, "its reply is too long");
    check_bad_answer(&site, &second, say_arrays_in_arrays, "its reply is too long");
    check_bad_answer(&site, &second, say_other_things_too, "it sent more replies than expected");
    check_bad_answer(&site, &second, say_nonsense, "it does not speak the Redis protocol");
    check_bad_answer(&site, &second, say_another_view, "its reply is not a view");
    check_bad_answer(&site, &second, say_an_error, "NOAUTH \\\"please\\\" ??");
    close_site(&site);
    stop_member(&second);
}

/* The node needs no password as far as it knows, and does not know enough: the Redis port decides. */
static void test_a_node_that_has_not_confirmed_its_users_opens_the_live_view_to_nobody_by_itself(void **state)
{
    struct site site;
    (void)state;
    open_site(&site, FL_WEB_ADMIN_OFF);
    site.world->node->holds_reads = true;
    world_wait(site.world, 1000000);
    for (int is_open = 0; is_open < 2; is_open++) {
        set_say(&site.member, is_open ? say_view : say_an_error);
        char *response = browser_ask(site.port, "HEAD", "/live", "", NULL);
        assert_non_null(strstr(response, is_open ? "HTTP/1.1 200" : "HTTP/1.1 401"));
        free(response);
    }
    close_site(&site);
}

static void test_nobody_is_asked_while_nobody_watches(void **state)
{
    struct site site;
    char *text = calloc(1, TEXT_SIZE);
    (void)state;
    open_site(&site, FL_WEB_ADMIN_OFF);
    free(browser_get(site.port, "/metrics"));
    free(browser_ask(site.port, "HEAD", "/live", "", NULL));
    usleep(300000);
    assert_int_equal(times_asked(&site.member), 0);
    int fd = browser_open(site.port, "/live");
    assert_true(browser_await(fd, text, TEXT_SIZE, "event: view", BROWSER_PATIENCE_MS));
    assert_true(times_asked(&site.member) > 0);
    close(fd);
    unsigned asked;
    /* Who is gone is noticed at the next look; then half a second goes by without a question. */
    do {
        asked = times_asked(&site.member);
        usleep(500000);
    } while (times_asked(&site.member) != asked);
    *text = '\0';
    fd = browser_open(site.port, "/live");
    assert_true(browser_await(fd, text, TEXT_SIZE, "event: view", BROWSER_PATIENCE_MS));
    close(fd);
    free(text);
    close_site(&site);
}

static double processor_ms(void)
{
    struct timespec at;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &at);
    return (double)at.tv_sec * 1e3 + (double)at.tv_nsec / 1e6;
}

static void test_watching_is_mostly_waiting(void **state)
{
    struct site site;
    char *text = calloc(1, TEXT_SIZE);
    (void)state;
    open_site(&site, FL_WEB_ADMIN_OFF);
    int fd = browser_open(site.port, "/live");
    assert_true(browser_await(fd, text, TEXT_SIZE, "event: view", BROWSER_PATIENCE_MS));
    double before = processor_ms();
    usleep(1000000);
    assert_true(processor_ms() - before < 200);
    close(fd);
    free(text);
    close_site(&site);
}

static void test_only_so_many_may_watch(void **state)
{
    struct site site;
    int fds[32];
    char *text = calloc(1, TEXT_SIZE);
    (void)state;
    open_site(&site, FL_WEB_ADMIN_OFF);
    for (int k = 0; k < 32; k++) {
        fds[k] = browser_open(site.port, "/live");
        *text = '\0';
        assert_true(browser_await(fds[k], text, TEXT_SIZE, "event: view", BROWSER_PATIENCE_MS));
    }
    expect_answer(browser_get(site.port, "/live"), 503, "Too many pages are watching this node");
    expect_answer(browser_get(site.port, "/live"), 503, "Retry-After: ");
    expect_answer(browser_get(site.port, "/livez"), 200, "ok\n");
    browser_reset(fds[31]); /* Its place is free at once, though there is nothing to tell. */
    for (fds[31] = -1; fds[31] < 0;) {
        fds[31] = browser_open(site.port, "/live");
        *text = '\0';
        assert_true(browser_await(fds[31], text, TEXT_SIZE, "\r\n\r\n", BROWSER_PATIENCE_MS));
        if (strstr(text, "HTTP/1.1 200 ") == NULL) {
            close(fds[31]);
            fds[31] = -1;
            usleep(50000);
        }
    }
    for (int k = 0; k < 31; k++)
        close(fds[k]);
    close_site(&site); /* With one who still watches. */
    close(fds[31]);
    free(text);
}

static void test_the_stream_passes_proxies_and_is_for_no_other_page(void **state)
{
    static const char *const others[] = {"cross-site", "same-site"}, *const own[] = {"same-origin", "none"};
    struct site site;
    char *text = calloc(1, TEXT_SIZE), header[64];
    (void)state;
    open_site(&site, FL_WEB_ADMIN_OFF);
    int fd = browser_open(site.port, "/live");
    assert_true(browser_await(fd, text, TEXT_SIZE, "event: view", BROWSER_PATIENCE_MS));
    assert_non_null(strstr(text, "X-Accel-Buffering: no\r\n"));
    assert_non_null(strstr(text, "Cache-Control: no-store, no-transform\r\n"));
    assert_non_null(strstr(text, "retry: 1000\n\n"));
    close(fd);
    for (int k = 0; k < 2; k++) {
        snprintf(header, sizeof header, "Sec-Fetch-Site: %s\r\n", others[k]);
        expect_answer(browser_ask(site.port, "GET", "/live", header, NULL), 403, "Cross-site requests");
        expect_answer(browser_ask(site.port, "GET", "/", header, NULL), 200, ""); /* A link may lead here. */
        snprintf(header, sizeof header, "Sec-Fetch-Site: %s\r\n", own[k]);
        expect_answer(browser_ask(site.port, "HEAD", "/live", header, NULL), 200,
                      "Cross-Origin-Resource-Policy: same-origin\r\n");
    }
    free(text);
    close_site(&site);
}

/* ----------------------------------------------------------------------------------- places and passwords */

static void set_client(struct site *site, uint32_t peer, const char *host, unsigned port)
{
    struct fl_server *server = site->world->server;
    struct fl_node_peer *other = &site->world->node->status.peers[peer];
    if (other->self)
        snprintf(server->settings.client, sizeof server->settings.client, "%s:%u", host, port);
    else
        snprintf(other->member.client, sizeof other->member.client, "%s:%u", host, port);
    world_wait(site->world, 200000);
}

static void test_a_member_is_found_by_its_name(void **state)
{
    struct site site;
    char *text = calloc(1, TEXT_SIZE);
    (void)state;
    open_site(&site, FL_WEB_ADMIN_LOOPBACK);
    set_client(&site, 0, "localhost", site.member.port);
    set_client(&site, 1, "n2.invalid", 1);
    int fd = browser_open(site.port, "/live");
    assert_true(browser_await(fd, text, TEXT_SIZE, "\"name\":\"n1\",\"up\":true", BROWSER_PATIENCE_MS));
    assert_true(browser_await(fd, text, TEXT_SIZE, "\"problem\":\"its name ", BROWSER_PATIENCE_MS));
    expect_answer(browser_ask(site.port, "POST", "/admin/write", "X-Fairlead: 1\r\n",
                              "{\"key\":\"a\",\"value\":\"1\"}"),
                  200, "OK\n");
    close(fd);
    free(text);
    close_site(&site);
}

/* The two newest entries set the key k to "value-" and their index. */
static void say_two_writes(const struct member *member, int fd)
{
    char view[1024], text[1536];
    const unsigned last = member->last;
    snprintf(
        view, sizeof view,
        "{\"name\":\"%s\",\"up\":true,\"role\":\"leader\",\"health\":\"healthy\",\"last\":%u,\"commit\":1,"
        "\"term\":3," MEMBER_REST ",\"first\":%u,\"peers\":[],"
        "\"log\":[[3,\"c\",\"SET k value-%u\"],[3,\"c\",\"SET k value-%u\"]],\"keys\":[{\"database\":0,"
        "\"key\":\"k\",\"index\":%u,\"type\":\"string\",\"count\":1,\"value\":[\"value-%u\"]}]}",
        member->name, last, last - 1, last - 1, last, last, last);
    snprintf(text, sizeof text, "*4\r\n$4\r\nb002\r\n:1\r\n*0\r\n$%zu\r\n%s\r\n", strlen(view), view);
    say(fd, text);
}

static void test_an_unconfirmed_node_shows_no_write_that_it_has_not_committed(void **state)
{
    struct site site;
    struct member other;
    char *text = calloc(1, TEXT_SIZE);
    (void)state;
    open_site(&site, FL_WEB_ADMIN_OFF);
    start_member(&other, "n2");
    set_say(&other, say_two_writes);
    set_last(&other, 19);
    set_client(&site, 1, "127.0.0.1", other.port);
    int fd = browser_open(site.port, "/live");
    assert_true(browser_await(fd, text, TEXT_SIZE, "[\"value-19\"]", BROWSER_PATIENCE_MS));

    /* The node is cut off, with entries in its log that the others will replace. */
    site.world->node->holds_reads = true;
    site.world->node->status.commit = 20;
    site.world->node->status.last = 30;
    world_wait(site.world, 1000000);
    const unsigned asked = times_asked(&other);
    while (times_asked(&other) < asked + 2) /* Then a round has begun with the new publication. */
        usleep(10000);
    set_last(&other, 20);
    assert_true(browser_await(fd, text, TEXT_SIZE, "[\"value-20\"]", BROWSER_PATIENCE_MS));
    set_last(&other, 21);
    assert_true(browser_await(fd, text, TEXT_SIZE, "value-20\"],[3,\"c\",\"\"]]}", BROWSER_PATIENCE_MS));
    assert_non_null(strstr(text, "\"up\":true,\"role\":\"leader\",\"health\":\"healthy\",\"last\":21"));
    assert_null(strstr(text, "value-21"));
    close(fd);
    free(text);
    close_site(&site);
    stop_member(&other);
}

static void test_members_are_asked_without_a_password(void **state)
{
    struct site site;
    struct member other;
    struct fl_server_options options;
    char *text = calloc(1, TEXT_SIZE);
    (void)state;
    world_options(&options);
    options.password = "secret";
    open_site_in(&site, world_create_with(&options), FL_WEB_ADMIN_OFF);
    start_member(&other, "n2"); /* It has sent no pass. */
    set_last(&other, 19);
    set_client(&site, 1, "127.0.0.1", other.port);
    int fd = browser_send(site.port, "GET /live HTTP/1.1\r\nHost: 127.0.0.1\r\n"
                                     "Authorization: Basic OnNlY3JldA==\r\n\r\n");
    assert_true(browser_await(fd, text, TEXT_SIZE, "\"last\":19", BROWSER_PATIENCE_MS));
    close(fd);
    free(text);
    close_site(&site);
    stop_member(&other);
    assert_int_equal(other.authenticated, 0);
}

/* -------------------------------------------------------------------------------------------------- doing */

#define ITSELF "X-Fairlead: 1\r\nContent-Type: application/json\r\n"

static void test_what_the_page_sends_is_done(void **state)
{
    struct site site;
    char long_body[20000];
    (void)state;
    open_site(&site, FL_WEB_ADMIN_LOOPBACK);
    expect_answer(browser_ask(site.port, "POST", "/admin/write", ITSELF, "{\"key\":\"a b\",\"value\":\"1\"}"),
                  200, "OK\n");
    pthread_mutex_lock(&site.member.mutex);
    assert_string_equal(site.member.heard, "*3\r\n$3\r\nSET\r\n$3\r\na b\r\n$1\r\n1\r\n");
    pthread_mutex_unlock(&site.member.mutex);
    expect_answer(browser_ask(site.port, "POST", "/admin/campaign", ITSELF, "{\"node\":\"n1\"}"), 409,
                  "ERR n1 leads already\n");
    expect_answer(browser_ask(site.port, "POST", "/admin/campaign", ITSELF, "{}"), 409,
                  "ERR n1 leads already\n");
    static const char *const bad[] = {"", "[]", "{\"key\":\"a\"}", "{\"key\":\"\",\"value\":\"1\"}",
                                      "{\"key\":1,\"value\":2}"};
    for (size_t k = 0; k < sizeof bad / sizeof bad[0]; k++)
        expect_answer(browser_ask(site.port, "POST", "/admin/write", ITSELF, bad[k]), 400,
                      "The body is JSON");
    static const char *const nul[] = {
        "{\"key\":\"a\\u0000b\",\"value\":\"1\"}", "{\"key\":\"a\",\"value\":\"1\\u0000\"}",
        "{\"key\":\"a\\u00zz\",\"value\":\"1\"}", "{\"key\":\"a\",\"value\":\"\\\\\\u0000\"}"};
    for (size_t k = 0; k < sizeof nul / sizeof nul[0]; k++)
        expect_answer(browser_ask(site.port, "POST", "/admin/write", ITSELF, nul[k]), 400,
                      "the character NUL");
    expect_answer(
        browser_ask(site.port, "POST", "/admin/write", ITSELF, "{\"key\":\"a\",\"value\":\"\\\\u0000\"}"),
        200, "OK\n"); /* A backslash, and then some letters. */
    pthread_mutex_lock(&site.member.mutex);
    assert_string_equal(site.member.heard, "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$6\r\n\\u0000\r\n");
    pthread_mutex_unlock(&site.member.mutex);
    static const char *const bad_nodes[] = {"{\"node\":7}", "{\"node\":null}", "{\"node\":[\"n1\"]}"};
    for (size_t k = 0; k < sizeof bad_nodes / sizeof bad_nodes[0]; k++)
        expect_answer(browser_ask(site.port, "POST", "/admin/campaign", ITSELF, bad_nodes[k]), 400,
                      "The body is JSON");
    memset(long_body, ' ', sizeof long_body - 1);
    long_body[sizeof long_body - 1] = '\0';
    expect_answer(browser_ask(site.port, "POST", "/admin/campaign", ITSELF, long_body), 413,
                  "at most 16 KiB");
    expect_answer(browser_ask(site.port, "POST", "/admin/else", ITSELF, "{}"), 404, "/admin/write");
    expect_answer(browser_ask(site.port, "POST", "/", ITSELF, "{}"), 405, "");
    expect_answer(browser_ask(site.port, "PUT", "/admin/write", ITSELF, "{}"), 405, "Allow: GET, HEAD\r\n");
    expect_answer(browser_get(site.port, "/admin/write"), 404, "");
    close_site(&site);
}

static void test_a_visitors_password_goes_to_no_other_member(void **state)
{
    struct site site;
    struct member other;
    (void)state;
    open_site(&site, FL_WEB_ADMIN_LOOPBACK);
    start_member(&other, "n2");
    set_client(&site, 1, "127.0.0.1", other.port);
    expect_answer(browser_ask(site.port, "POST", "/admin/campaign",
                              ITSELF "Authorization: Basic OnNlY3JldA==\r\n", "{\"node\":\"n2\"}"),
                  409, "");
    stop_member(&other);
    assert_string_equal(other.heard, "");
    pthread_mutex_lock(&site.member.mutex);
    assert_non_null(strstr(site.member.heard, "FORWARD\r\n$2\r\nn2\r\n$8\r\nCAMPAIGN\r\n"));
    pthread_mutex_unlock(&site.member.mutex);
    close_site(&site);
}

static void test_what_was_sent_and_not_answered_may_have_been_done(void **state)
{
    struct member member;
    struct fl__names names = {.list[0].host = ""};
    struct fl__place place = {.host = "127.0.0.1"};
    struct fl__member_request query = {.is_open = false};
    struct pollfd one = {.fd = -1};
    (void)state;
    start_member(&member, "n1");
    set_silent(&member, true);
    place.port = member.port;
    for (int round = 0; round < 2; round++) { /* Before it is sent, and after. */
        fl__member_request_ask(&query, &names, &place, &(struct fl__asking){.is_guest = true},
                               (const char *const[]){"SET", "a", "1", NULL}, 10, 1);
        one.events = fl__member_request_events(&query, &one.fd);
        assert_int_equal(poll(&one, 1, BROWSER_PATIENCE_MS), 1);
        if (round == 1)
            fl__member_request_advance(&query, &names, one.revents, 10);
        assert_true(query.is_open);
        fl__member_request_advance(&query, &names, 0, 11);
        assert_false(query.is_open);
        assert_string_equal(query.problem.text, "it does not answer");
        assert_int_equal(query.is_unknown, round == 1);
    }
    fl__member_request_close(&query);
    stop_member(&member);
}

static void test_what_another_page_sends_is_refused(void **state)
{
    static const char *const others[] = {
        "",
        "X-Fairlead: 1\r\nOrigin: http://evil.example\r\n",
        "X-Fairlead: 1\r\nOrigin: null\r\n",
        "X-Fairlead: 1\r\nSec-Fetch-Site: cross-site\r\n",
        "X-Fairlead: 1\r\nSec-Fetch-Site: same-site\r\n",
    };
    struct site site;
    char own[256];
    (void)state;
    open_site(&site, FL_WEB_ADMIN_LOOPBACK);
    for (size_t k = 0; k < sizeof others / sizeof others[0]; k++)
        expect_answer(
            browser_ask(site.port, "POST", "/admin/write", others[k], "{\"key\":\"a\",\"value\":\"1\"}"), 403,
            "Only this node's own page may use");
    snprintf(own, sizeof own, "%sOrigin: http://127.0.0.1:%u\r\nSec-Fetch-Site: same-origin\r\n", ITSELF,
             (unsigned)site.port);
    expect_answer(browser_ask(site.port, "POST", "/admin/write", own, "{\"key\":\"a\",\"value\":\"1\"}"), 200,
                  "OK\n");
    close_site(&site);
    open_site(&site, FL_WEB_ADMIN_OFF);
    expect_answer(browser_ask(site.port, "POST", "/admin/write", ITSELF, "{\"key\":\"a\",\"value\":\"1\"}"),
                  403, "without --web-admin");
    close_site(&site);
}

static void test_doing_is_not_offered_to_a_whole_network_by_accident(void **state)
{
    struct fl_web_options options = {
        .address = "0.0.0.0:0", .version = "0.1.0", .admin = FL_WEB_ADMIN_LOOPBACK};
    struct world *world = world_create();
    struct fl_error_report report;
    struct fl_web *web;
    (void)state;
    assert_int_equal(fl_web_start(&web, world->server, &options, &report), FL_EINVAL);
    assert_null(web);
    assert_non_null(strstr(report.text, "--web-admin anywhere"));
    options.admin = FL_WEB_ADMIN_ANYWHERE;
    assert_int_equal(fl_web_start(&web, world->server, &options, &report), FL_OK);
    fl_web_stop(web);
    world_destroy(world);
}

static void *close_web(void *context)
{
    struct site *site = context;
    for (bool is_under_way = false; !is_under_way; usleep(1000)) {
        pthread_mutex_lock(&site->member.mutex);
        is_under_way = strstr(site->member.heard, "SET") != NULL;
        pthread_mutex_unlock(&site->member.mutex);
    }
    fl_web_stop(site->web);
    return NULL;
}

static void test_a_port_that_closes_answers_what_is_under_way(void **state)
{
    struct site site;
    pthread_t closer;
    (void)state;
    open_site(&site, FL_WEB_ADMIN_LOOPBACK);
    set_silent(&site.member, true);
    assert_int_equal(pthread_create(&closer, NULL, close_web, &site), 0);
    free(browser_ask(site.port, "POST", "/admin/write", ITSELF, "{\"key\":\"a\",\"value\":\"1\"}"));
    pthread_join(closer, NULL);
    world_destroy(site.world);
    stop_member(&site.member);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_files_are_served_with_their_types_and_once),
        cmocka_unit_test(test_the_page_is_told_what_it_may_show),
        cmocka_unit_test(test_a_playground_needs_no_node_and_shows_none),
        cmocka_unit_test(test_who_watches_sees_the_cluster_and_what_changes),
        cmocka_unit_test(test_a_member_that_says_too_much_or_nonsense_is_down_and_the_others_are_not),
        cmocka_unit_test(
            test_a_node_that_has_not_confirmed_its_users_opens_the_live_view_to_nobody_by_itself),
        cmocka_unit_test(test_nobody_is_asked_while_nobody_watches),
        cmocka_unit_test(test_watching_is_mostly_waiting),
        cmocka_unit_test(test_only_so_many_may_watch),
        cmocka_unit_test(test_the_stream_passes_proxies_and_is_for_no_other_page),
        cmocka_unit_test(test_a_member_is_found_by_its_name),
        cmocka_unit_test(test_an_unconfirmed_node_shows_no_write_that_it_has_not_committed),
        cmocka_unit_test(test_members_are_asked_without_a_password),
        cmocka_unit_test(test_what_the_page_sends_is_done),
        cmocka_unit_test(test_a_visitors_password_goes_to_no_other_member),
        cmocka_unit_test(test_what_was_sent_and_not_answered_may_have_been_done),
        cmocka_unit_test(test_what_another_page_sends_is_refused),
        cmocka_unit_test(test_doing_is_not_offered_to_a_whole_network_by_accident),
        cmocka_unit_test(test_a_port_that_closes_answers_what_is_under_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
