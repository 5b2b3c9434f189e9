/* lookup.c - resolves a host name in a thread of its own: see lookup.h. */
#include "client/lookup.h"

#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct task {
    int socket;
    struct fl__lookup lookup;
};

static void add_family(struct fl__lookup *lookup, const struct addrinfo *each, int family)
{
    for (; each != NULL && lookup->count < FL__LOOKUP_MAX; each = each->ai_next)
        if (each->ai_family == family && each->ai_addrlen <= sizeof lookup->found[0])
            memcpy(&lookup->found[lookup->count++], each->ai_addr, each->ai_addrlen);
}

static void resolve(struct fl__lookup *lookup, int flags)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV | flags};
    struct addrinfo *list = NULL;
    char port[8];
    snprintf(port, sizeof port, "%u", lookup->port);
    lookup->count = 0;
    lookup->error = getaddrinfo(lookup->host, port, &hints, &list);
    if (lookup->error != 0)
        return;
    add_family(lookup, list, AF_INET);
    add_family(lookup, list, AF_INET6);
    freeaddrinfo(list);
}

bool fl__lookup_numeric(struct fl__lookup *lookup)
{
    /* Only an IPv6 address has a colon, and it may name a zone. */
    if (strchr(lookup->host, ':') == NULL && lookup->host[strspn(lookup->host, "0123456789.")] != '\0')
        return false;
    resolve(lookup, AI_NUMERICHOST);
    return true;
}

static void *run(void *context)
{
    struct task *task = context;
    resolve(&task->lookup, 0);
    (void)send(task->socket, &task->lookup, sizeof task->lookup, MSG_NOSIGNAL);
    close(task->socket);
    free(task);
    return NULL;
}

/* The thread must take no signals: the program may read them from a signalfd. Returns an errno. */
static int start_thread(struct task *task)
{
    pthread_t thread;
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    const int error = pthread_create(&thread, NULL, run, task);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (error == 0)
        pthread_detach(thread);
    return error;
}

int fl__lookup_start(const struct fl__lookup *lookup)
{
    int sockets[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, sockets) != 0)
        return -1;
    struct task *task = malloc(sizeof *task);
    if (task != NULL)
        *task = (struct task){.socket = sockets[1], .lookup = *lookup};
    const int error = task != NULL ? start_thread(task) : ENOMEM;
    if (error == 0)
        return sockets[0];
    free(task);
    close(sockets[0]);
    close(sockets[1]);
    errno = error;
    return -1;
}

bool fl__lookup_finish(int socket, struct fl__lookup *out)
{
    const ssize_t size = recv(socket, out, sizeof *out, 0);
    if (size < 0 && (errno == EAGAIN || errno == EINTR))
        return false;
    if (size != sizeof *out)
        *out = (struct fl__lookup){.error = EAI_FAIL};
    return true;
}
