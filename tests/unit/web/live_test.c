/* live_test.c - the messages of the web port's stream beside views: the beat of a node that lives, and its
 * last hour. The only member with an address is played by a thread that answers as the test wants. */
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

#define TEXT_SIZE ((size_t)256 << 10)
#define QUESTION_SIZE 1024
#define HISTORY_START "{\"name\":\"n1\",\"period_s\":5,\"members\":[\"n1\"],\"samples\":["

struct site {
    struct world *world;
    struct fl_web *web;
    uint16_t port;
    int listener;
    pthread_t member;
    pthread_mutex_t mutex;
    /* Under the mutex: */
    bool is_ending;
    const char *history;       /* To FAIRLEAD HISTORY; NULL: the member refuses it. */
    unsigned asked;            /* For that. */
    char first[QUESTION_SIZE]; /* The first such question, */
    char heard[QUESTION_SIZE]; /* and the last one. */
};

/* ----------------------------------------------------------------------------------------------- a member */

static void answer(struct site *site, int fd, const char *question)
{
    char text[2048];
    static const char view[] =
        "{\"name\":\"n1\",\"up\":true,\"role\":\"leader\",\"health\":\"healthy\",\"last\":5,\"commit\":5,"
        "\"term\":3," MEMBER_REST ",\"first\":1,\"log\":[],\"peers\":[]}";
    pthread_mutex_lock(&site->mutex);
    if (strstr(question, "HISTORY") == NULL) {
        snprintf(text, sizeof text, "*4\r\n$4\r\nb001\r\n:1\r\n*0\r\n$%zu\r\n%s\r\n", strlen(view), view);
    } else {
        snprintf(site->heard, sizeof site->heard, "%s", question);
        if (site->asked++ == 0)
            snprintf(site->first, sizeof site->first, "%s", question);
        if (site->history == NULL)
            snprintf(text, sizeof text, "-ERR unknown subcommand\r\n");
        else
            snprintf(text, sizeof text, "$%zu\r\n%s\r\n", strlen(site->history), site->history);
    }
    pthread_mutex_unlock(&site->mutex);
    assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
}

static bool is_ending(struct site *site)
{
    pthread_mutex_lock(&site->mutex);
    bool ending = site->is_ending;
    pthread_mutex_unlock(&site->mutex);
    return ending;
}

/* One connection at a time, as the web port has one to each member. */
static void *be_member(void *context)
{
    struct site *site = context;
    int fd = -1;
    while (!is_ending(site)) {
        char question[QUESTION_SIZE];
        struct pollfd one = {.fd = fd >= 0 ? fd : site->listener, .events = POLLIN};
        if (poll(&one, 1, 20) != 1)
            continue;
        if (fd < 0) {
            fd = accept(site->listener, NULL, NULL);
            continue;
        }
        ssize_t size = recv(fd, question, sizeof question - 1, 0);
        if (size > 0) {
            question[size] = '\0';
            answer(site, fd, question);
        } else {
            close(fd);
            fd = -1;
        }
    }
    close(fd);
    return NULL;
}

static void open_site(struct site *site)
{
    const struct fl_web_options options = {.address = "127.0.0.1:0", .version = "0.1.0"};
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t size = sizeof address;
    struct fl_error_report report;
    *site = (struct site){.world = world_create()};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    site->listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(site->listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(site->listener, 4), 0);
    assert_int_equal(getsockname(site->listener, (struct sockaddr *)&address, &size), 0);
    pthread_mutex_init(&site->mutex, NULL);
    assert_int_equal(pthread_create(&site->member, NULL, be_member, site), 0);
    snprintf(site->world->server->settings.client, sizeof site->world->server->settings.client,
             "127.0.0.1:%u", (unsigned)ntohs(address.sin_port));
    assert_int_equal(fl_web_start(&site->web, site->world->server, &options, &report), FL_OK);
    site->port = fl_web_port(site->web);
}

static void close_site(struct site *site)
{
    fl_web_stop(site->web);
    world_destroy(site->world);
    pthread_mutex_lock(&site->mutex);
    site->is_ending = true;
    pthread_mutex_unlock(&site->mutex);
    pthread_join(site->member, NULL);
    pthread_mutex_destroy(&site->mutex);
    close(site->listener);
}

static unsigned times_asked(struct site *site, char heard[QUESTION_SIZE])
{
    pthread_mutex_lock(&site->mutex);
    unsigned asked = site->asked;
    memcpy(heard, site->heard, sizeof site->heard);
    pthread_mutex_unlock(&site->mutex);
    return asked;
}

/* A stream, once the member was asked for its history and something came after that. */
static int watch(struct site *site, const char *history, char *text)
{
    pthread_mutex_lock(&site->mutex);
    site->history = history;
    pthread_mutex_unlock(&site->mutex);
    *text = '\0';
    int fd = browser_open(site->port, "/live");
    assert_true(browser_await(fd, text, TEXT_SIZE, "event: beat", BROWSER_PATIENCE_MS));
    return fd;
}

/* -------------------------------------------------------------------------------------------------- tests */

TEST(test_a_node_that_lives_says_so_each_second)
{
    struct site site;
    char *text = calloc(1, TEXT_SIZE);
    open_site(&site);
    int fd = watch(&site, NULL, text);
    assert_true(browser_await(fd, text, TEXT_SIZE, "{\"name\":\"n1\",\"up\":true", BROWSER_PATIENCE_MS));
    for (unsigned k = 0; k < 2; k++) {
        *text = '\0';
        assert_true(
            browser_await(fd, text, TEXT_SIZE, "event: beat\ndata: {\"time_us\":", BROWSER_PATIENCE_MS));
        assert_null(strstr(text, "event: view"));
    }
    close(fd);
    free(text);
    close_site(&site);
}

TEST(test_the_last_hour_is_told_and_then_what_is_new_of_it)
{
    struct site site;
    char *text = calloc(1, TEXT_SIZE), heard[QUESTION_SIZE];
    open_site(&site);
    int fd = watch(&site, HISTORY_START "[5,1,2,3,4,5,6,7,8,9,-1],[10,1,2,3,4,5,6,7,8,9]]}", text);
    assert_true(browser_await(fd, text, TEXT_SIZE,
                              "event: history\ndata: " HISTORY_START "[5,1,2,3,4,5,6,7,8,9,-1],[10,",
                              BROWSER_PATIENCE_MS));
    while (times_asked(&site, heard) < 2) /* Some seconds later; else this test would never end. */
        usleep(10000);
    assert_non_null(strstr(site.first, "SINCE\r\n$1\r\n0\r\n"));
    assert_non_null(strstr(heard, "SINCE\r\n$2\r\n10\r\n"));
    close(fd);
    free(text);
    close_site(&site);
}

TEST(test_a_history_that_is_none_is_not_passed_on)
{
    static const char *const bad[] = {
        HISTORY_START "[1,2,3]]}",
        HISTORY_START "[5,0,0,0,0,0,0,0,0,\"x\"]]}",
        HISTORY_START "[5,0,0,0,0,0,0,0,0,0]]",
        "{\"name\":\"n2\",\"period_s\":5,\"members\":[],\"samples\":[[5,0,0,0,0,0,0,0,0,0]]}",
        "{\"name\":\"n1\",\"period_s\":5,\"members\":[7],\"samples\":[[5,0,0,0,0,0,0,0,0,0]]}",
    };
    struct site site;
    char *text = calloc(1, TEXT_SIZE);
    open_site(&site);
    for (size_t k = 0; k < sizeof bad / sizeof bad[0]; k++) {
        int fd = watch(&site, bad[k], text);
        assert_true(browser_await(fd, text, TEXT_SIZE, "{\"name\":\"n1\",\"up\":true", BROWSER_PATIENCE_MS));
        assert_null(strstr(text, "event: history"));
        close(fd);
        usleep(300000); /* Until nobody watches any more. */
    }
    free(text);
    close_site(&site);
}
