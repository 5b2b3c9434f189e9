/* web_login_test.c - who may see the cluster on the web port, and act there, and as whom. The node's Redis
 * port is played by one that knows a few users, at a real port. */
#include "keyspace/acl/acl.h"
#include "keyspace/entry/levels.h"
#include "support/abort_on_failure.h"
#include "support/browser.h"
#include "support/member_view.h"
#include "support/server_world.h"
#include "support/test.h"
#include "web/web.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#define PASS UINT64_C(0x1f)
#define TEXT_SIZE ((size_t)256 << 10)
/* "ann:pw", "ann:no", "bob:pw", ":pw", "ann:p:w" */
#define ANN "Authorization: Basic YW5uOnB3\r\n"
#define ANN_WRONG "Authorization: basic  YW5uOm5v\r\n"
#define BOB "Authorization: Basic Ym9iOnB3\r\n"
#define NAMELESS "Authorization: Basic OnB3\r\n"
#define COLON "Authorization: Basic YW5uOnA6dw==\r\n"
#define ITSELF "X-Fairlead: 1\r\nContent-Type: application/json\r\n"

struct site {
    struct world *world;
    struct fl_web *web;
    uint16_t port;
    int listener;
    pthread_t thread;
    pthread_mutex_t mutex;
    /* Under the mutex: */
    bool is_ending;
    char heard[4096]; /* By the latest connection. */
};

/* ----------------------------------------------------------------------------------------- the Redis port */

static void say(int fd, const char *text)
{
    (void)!send(fd, text, strlen(text), MSG_NOSIGNAL);
}

static void say_view(int fd)
{
    static const char view[] = "{\"name\":\"n1\"," MEMBER_ALL ",\"log\":[],\"peers\":[]}";
    char text[2048];
    snprintf(text, sizeof text, "*4\r\n$4\r\nb001\r\n:1\r\n*0\r\n$%zu\r\n%s\r\n", sizeof view - 1, view);
    say(fd, text);
}

/* Ann may do everything with the password "pw", or "p:w"; bob may not look; the others are nobody. */
static void answer(int fd, const char *command, const char **user)
{
    bool is_right = strstr(command, "\r\npw\r\n") != NULL || strstr(command, "\r\np:w\r\n") != NULL;
    if (strstr(command, "AUTH") != NULL) {
        bool is_member = strstr(command, "a member\r\n$16\r\n000000000000001f\r\n") != NULL;
        const char *name = strstr(command, "\r\nann\r\n") != NULL   ? "ann"
                           : strstr(command, "\r\nbob\r\n") != NULL ? "bob"
                                                                    : "default";
        if (is_member || is_right)
            *user = is_member ? "a member" : name;
        say(fd, is_member || is_right ? "+OK\r\n" : "-WRONGPASS invalid username-password pair\r\n");
    } else if (*user == NULL) {
        say(fd, "-NOAUTH Authentication required.\r\n");
    } else if (strstr(command, "VIEW") != NULL && strcmp(*user, "bob") != 0) {
        say_view(fd);
    } else {
        say(fd, strstr(command, "SET") != NULL ? "+OK\r\n" : "-NOPERM this user has no permissions\r\n");
    }
}

static void *be_port(void *context)
{
    struct site *site = context;
    const char *user = NULL;
    int fd = -1;
    for (bool ending = false; !ending;) {
        char text[4096];
        struct pollfd one = {.fd = fd >= 0 ? fd : site->listener, .events = POLLIN};
        int ready = poll(&one, 1, 20);
        pthread_mutex_lock(&site->mutex);
        ending = site->is_ending;
        pthread_mutex_unlock(&site->mutex);
        if (ready != 1 || ending)
            continue;
        if (fd < 0) {
            fd = accept(site->listener, NULL, NULL);
            user = NULL;
            continue;
        }
        ssize_t size = recv(fd, text, sizeof text - 1, 0);
        if (size <= 0) {
            close(fd);
            fd = -1;
            continue;
        }
        text[size] = '\0';
        pthread_mutex_lock(&site->mutex);
        snprintf(site->heard, sizeof site->heard, "%s", text);
        pthread_mutex_unlock(&site->mutex);
        for (char *at = text, *next; at != NULL; at = next) { /* Each command begins with a star. */
            next = strchr(at + 1, '*');
            if (next != NULL)
                *next = '\0';
            answer(fd, at, &user);
            if (next != NULL)
                *next = '*';
        }
    }
    if (fd >= 0)
        close(fd);
    return NULL;
}

/* ------------------------------------------------------------------------------------------------- a site */

static void open_site(struct site *site, const char *password)
{
    const struct fl_web_options options = {
        .address = "127.0.0.1:0", .version = "0.1.0", .admin = FL_WEB_ADMIN_LOOPBACK};
    struct fl_server_options server;
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t size = sizeof address;
    struct fl_error_report report;
    world_options(&server);
    server.password = password;
    server.node.pass = PASS;
    *site = (struct site){.world = world_create_with(&server)};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    site->listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(site->listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(site->listener, 4), 0);
    assert_int_equal(getsockname(site->listener, (struct sockaddr *)&address, &size), 0);
    pthread_mutex_init(&site->mutex, NULL);
    assert_int_equal(pthread_create(&site->thread, NULL, be_port, site), 0);
    snprintf(site->world->server->settings.client, sizeof site->world->server->settings.client,
             "127.0.0.1:%u", (unsigned)ntohs(address.sin_port));
    site->world->node->status.peers[0].pass = PASS;
    assert_int_equal(fl_web_start(&site->web, site->world->server, &options, &report), FL_OK);
    site->port = fl_web_port(site->web);
    world_wait(site->world, 200000);
}

static void close_site(struct site *site)
{
    fl_web_stop(site->web);
    world_destroy(site->world);
    pthread_mutex_lock(&site->mutex);
    site->is_ending = true;
    pthread_mutex_unlock(&site->mutex);
    pthread_join(site->thread, NULL);
    pthread_mutex_destroy(&site->mutex);
    close(site->listener);
}

static void expect_answer(const struct site *site, const char *path, const char *headers, unsigned status,
                          const char *part)
{
    char line[32], *response = browser_ask(site->port, "GET", path, headers, NULL);
    snprintf(line, sizeof line, "HTTP/1.1 %u ", status);
    if (strncmp(response, line, strlen(line)) != 0 || strstr(response, part) == NULL)
        fail_msg("%s with \"%s\": no \"%s\" with status %u in \"%.1000s\"", path, headers, part, status,
                 response);
    free(response);
}

static void expect_write(const struct site *site, const char *headers, unsigned status, const char *part)
{
    char line[32], *response = browser_ask(site->port, "POST", "/admin/write", headers,
                                           "{\"key\":\"a\",\"value\":\"1\"}");
    snprintf(line, sizeof line, "HTTP/1.1 %u ", status);
    if (strncmp(response, line, strlen(line)) != 0 || strstr(response, part) == NULL)
        fail_msg("\"%s\": no \"%s\" with status %u in \"%.1000s\"", headers, part, status, response);
    free(response);
}

/* Whether the latest connection to the Redis port had this in it. */
static bool was_heard(struct site *site, const char *part)
{
    pthread_mutex_lock(&site->mutex);
    bool is_there = strstr(site->heard, part) != NULL;
    pthread_mutex_unlock(&site->mutex);
    return is_there;
}

/* -------------------------------------------------------------------------------------------------- tests */

TEST(test_who_has_no_password_sees_only_what_machines_look_at)
{
    struct site site;
    open_site(&site, "pw");
    expect_answer(&site, "/", "", 401, "WWW-Authenticate: Basic realm=\"Fairlead\", charset=\"UTF-8\"\r\n");
    expect_answer(&site, "/live", "", 401, "ACL SETUSER NAME +fairlead|view");
    char *response = browser_ask(site.port, "GET", "/live", "Sec-Fetch-Mode: cors\r\n", NULL);
    assert_null(strstr(response, "WWW-Authenticate")); /* The page is open, and knows what to do. */
    free(response);
    expect_answer(&site, "/live", "Authorization: Bearer YW5uOnB3\r\n", 401, "");
    expect_answer(&site, "/live", "Authorization: Basic YW5u\r\n", 401, ""); /* No colon. */
    expect_answer(&site, "/live", "Authorization: Basic YW5u!\r\n", 401, "");
    /* "ann:pw", with digits after padding, too much padding, an incomplete group, and a second word. */
    expect_answer(&site, "/live", "Authorization: Basic YW5uOnB3=AAA\r\n", 401, "");
    expect_answer(&site, "/live", "Authorization: Basic YW5uOnB3A===\r\n", 401, "");
    expect_answer(&site, "/live", "Authorization: Basic YW5uOnB3A\r\n", 401, "");
    expect_answer(&site, "/live", "Authorization: Basic YW5uOnB3 AAAA\r\n", 401, "");
    assert_false(was_heard(&site, "AUTH"));
    static const char *const open[] = {"/livez", "/readyz", "/metrics",   "/status.json",
                                       "/help",  "/learn",  "/mode.json", "/web/main.js"};
    for (size_t k = 0; k < sizeof open / sizeof *open; k++)
        expect_answer(&site, open[k], "", 200, "");
    close_site(&site);
}

TEST(test_a_user_logs_in_with_name_and_password)
{
    struct site site;
    open_site(&site, "pw");
    expect_answer(&site, "/", ANN, 200, "<!doctype html>");
    assert_true(was_heard(
        &site, "*3\r\n$4\r\nAUTH\r\n$3\r\nann\r\n$2\r\npw\r\n*4\r\n$8\r\nFAIRLEAD\r\n$4\r\nVIEW\r\n"));
    assert_true(was_heard(&site, "SETNAME\r\n$19\r\nweb:127.0.0.1:") ||
                was_heard(&site, "SETNAME\r\n$18\r\nweb:127.0.0.1:")); /* Who it was stands in ACL LOG. */
    expect_answer(&site, "/", COLON, 200, "");
    expect_answer(&site, "/", NAMELESS, 200, "");
    assert_true(was_heard(&site, "$4\r\nAUTH\r\n$7\r\ndefault\r\n$2\r\npw\r\n"));
    expect_answer(&site, "/", ANN_WRONG, 401, "WRONGPASS");
    expect_answer(&site, "/live", ANN_WRONG, 401, "WRONGPASS");
    expect_answer(&site, "/", BOB, 401, "NOPERM"); /* He may not use FAIRLEAD VIEW. */
    close_site(&site);
}

TEST(test_what_is_done_on_the_page_is_done_as_the_user_who_logged_in)
{
    struct site site;
    open_site(&site, "pw");
    expect_write(&site, ITSELF, 401, "NOAUTH");
    expect_write(&site, ITSELF ANN_WRONG, 401, "WRONGPASS");
    expect_write(&site, ITSELF "Authorization: Basic ?\r\n", 401, "");
    expect_write(&site, ANN, 403, ""); /* Another site's page, with what the browser remembers. */
    expect_write(&site, ITSELF BOB, 200, "OK\n");
    assert_true(was_heard(&site, "$3\r\nbob\r\n$2\r\npw\r\n*3\r\n$3\r\nSET\r\n"));
    close_site(&site);
}

TEST(test_streams_end_when_users_change)
{
    struct site site;
    char *text = calloc(1, TEXT_SIZE);
    open_site(&site, NULL);
    expect_answer(&site, "/", "", 200, ""); /* Everybody is the default user. */
    int fd = browser_open(site.port, "/live");
    assert_true(browser_await(fd, text, TEXT_SIZE, "\"up\":true", BROWSER_PATIENCE_MS));
    struct fl_io_stream *admin = client_connect(site.world);
    expect(admin, "ACL SETUSER default >pw", "+OK\r\n");
    world_wait(site.world, 200000);
    assert_true(browser_await(fd, text, TEXT_SIZE, "\r\n0\r\n", BROWSER_PATIENCE_MS)); /* The last chunk. */
    close(fd);
    expect_answer(&site, "/live", "", 401, "");
    free(text);
    close_site(&site);
}

TEST(test_who_may_not_look_is_not_let_in_without_a_password_either)
{
    struct site site;
    open_site(&site, NULL);
    struct fl_io_stream *admin = client_connect(site.world);
    expect(admin, "ACL SETUSER default -fairlead|view", "+OK\r\n");
    world_wait(site.world, 200000);
    expect_answer(&site, "/live", "", 401, "");
    expect_answer(&site, "/", ANN, 200, "");
    close_site(&site);
}
