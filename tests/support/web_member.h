/* web_member.h - a mock member for tests of the web port: a thread that answers on a real Redis port. */
#ifndef FAIRLEAD_TEST_WEB_MEMBER_H
#define FAIRLEAD_TEST_WEB_MEMBER_H

#include "support/abort_on_failure.h"
#include "support/browser.h"
#include "support/member_view.h"
#include "support/server_world.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>
#include <unistd.h>

#define MEMBER_CONNECTIONS 32

struct member {
    int listener, connections[MEMBER_CONNECTIONS];
    uint32_t connection_count;
    uint16_t port;
    pthread_t thread;
    pthread_mutex_t mutex;
    const char *name;
    /* Under the mutex: */
    bool is_ending, is_silent;
    void (*say)(const struct member *member, int fd); /* To FAIRLEAD VIEW. */
    unsigned last, asked, authenticated;
    char heard[4096]; /* The latest that it was asked. */
};

static inline void say(int fd, const char *text)
{
    ssize_t size = send(fd, text, strlen(text), MSG_NOSIGNAL);
    assert_true(size == (ssize_t)strlen(text) || errno == EPIPE ||
                errno == ECONNRESET); /* Nobody waits for it. */
}

/* For as long as somebody listens, up to so many bytes. */
static inline void say_again_and_again(int fd, const char *text, size_t size_max)
{
    char bytes[32 << 10];
    size_t size = strlen(text), count = sizeof bytes / size;
    for (size_t k = 0; k < count; k++)
        memcpy(bytes + k * size, text, size);
    for (size_t said = 0; said < size_max; said += count * size) {
        struct pollfd one = {.fd = fd, .events = POLLOUT};
        if (poll(&one, 1, BROWSER_PATIENCE_MS) != 1 ||
            send(fd, bytes, count * size, MSG_NOSIGNAL | MSG_DONTWAIT) <= 0)
            return;
    }
}

static inline void say_view(const struct member *member, int fd)
{
    char view[1024], text[1536];
    snprintf(
        view, sizeof view,
        "{\"name\":\"%s\",\"up\":true,\"role\":\"leader\",\"health\":\"healthy\",\"last\":%u,\"commit\":%u,"
        "\"term\":3," MEMBER_REST ",\"first\":1,\"log\":[],\"peers\":[]}",
        member->name, member->last, member->last);
    snprintf(text, sizeof text, "*4\r\n$4\r\nb001\r\n:1\r\n*0\r\n$%zu\r\n%s\r\n", strlen(view), view);
    say(fd, text);
}

/* One batch of bytes is one command, perhaps behind AUTH or a visitor's CLIENT SETNAME. */
static inline void hear(struct member *member, int fd, const char *text)
{
    const char *name = strstr(text, "\r\nweb:127.0.0.1:");
    if (name != NULL) {
        text = strchr(name + 2, '\n') + 1;
        say(fd, "-NOPERM it may not name its connection\r\n");
    }
    pthread_mutex_lock(&member->mutex);
    snprintf(member->heard, sizeof member->heard, "%s", text);
    bool is_view = strstr(text, "VIEW") != NULL;
    member->asked += is_view;
    if (!member->is_silent) {
        if (strstr(text, "AUTH") != NULL) {
            member->authenticated++;
            say(fd, "+OK\r\n");
        }
        if (is_view)
            member->say(member, fd);
        else if (strstr(text, "SET") != NULL)
            say(fd, "+OK\r\n");
        else if (strstr(text, "CAMPAIGN") != NULL)
            say(fd, "-ERR n1 leads already\r\n");
        else if (strstr(text, "HISTORY") != NULL)
            say(fd, "-ERR unknown subcommand\r\n"); /* As before there was one. */
    }
    pthread_mutex_unlock(&member->mutex);
}

static inline void serve_connection(struct member *member, uint32_t k)
{
    char text[4096];
    ssize_t size = recv(member->connections[k], text, sizeof text - 1, 0);
    if (size <= 0) {
        close(member->connections[k]);
        member->connections[k] = member->connections[--member->connection_count];
        return;
    }
    text[size] = '\0';
    hear(member, member->connections[k], text);
}

static inline bool is_ending(struct member *member)
{
    pthread_mutex_lock(&member->mutex);
    bool ending = member->is_ending;
    pthread_mutex_unlock(&member->mutex);
    return ending;
}

static inline void *be_member(void *context)
{
    struct member *member = context;
    while (!is_ending(member)) {
        struct pollfd polls[1 + MEMBER_CONNECTIONS] = {{.fd = member->listener, .events = POLLIN}};
        uint32_t count = member->connection_count;
        for (uint32_t k = 0; k < count; k++)
            polls[1 + k] = (struct pollfd){.fd = member->connections[k], .events = POLLIN};
        poll(polls, 1 + count, 20);
        for (uint32_t k = count; k-- > 0;)
            if (polls[1 + k].revents != 0)
                serve_connection(member, k);
        if (polls[0].revents != 0 && member->connection_count < MEMBER_CONNECTIONS)
            member->connections[member->connection_count++] = accept(member->listener, NULL, NULL);
    }
    return NULL;
}

static inline void start_member(struct member *member, const char *name)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t size = sizeof address;
    *member = (struct member){.name = name, .last = 5, .say = say_view};
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    member->listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(member->listener, (struct sockaddr *)&address, sizeof address), 0);
    assert_int_equal(listen(member->listener, 16), 0);
    assert_int_equal(getsockname(member->listener, (struct sockaddr *)&address, &size), 0);
    member->port = ntohs(address.sin_port);
    pthread_mutex_init(&member->mutex, NULL);
    assert_int_equal(pthread_create(&member->thread, NULL, be_member, member), 0);
}

static inline void stop_member(struct member *member)
{
    pthread_mutex_lock(&member->mutex);
    member->is_ending = true;
    pthread_mutex_unlock(&member->mutex);
    pthread_join(member->thread, NULL);
    for (uint32_t k = 0; k < member->connection_count; k++)
        close(member->connections[k]);
    close(member->listener);
    pthread_mutex_destroy(&member->mutex);
}

static inline unsigned times_asked(struct member *member)
{
    pthread_mutex_lock(&member->mutex);
    unsigned asked = member->asked;
    pthread_mutex_unlock(&member->mutex);
    return asked;
}

static inline void set_last(struct member *member, unsigned last)
{
    pthread_mutex_lock(&member->mutex);
    member->last = last;
    pthread_mutex_unlock(&member->mutex);
}

static inline void set_silent(struct member *member, bool is_silent)
{
    pthread_mutex_lock(&member->mutex);
    member->is_silent = is_silent;
    pthread_mutex_unlock(&member->mutex);
}

static inline void set_say(struct member *member, void (*say_it)(const struct member *member, int fd))
{
    pthread_mutex_lock(&member->mutex);
    member->say = say_it;
    pthread_mutex_unlock(&member->mutex);
}

#endif
