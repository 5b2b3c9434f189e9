/* door.c - the web port where connections to it may be encrypted.
 *
 * A thread of its own takes the connections. What comes encrypted it hands on in clear, through a pair of
 * sockets, to libmicrohttpd, which knows nothing of it; so the node has one implementation of TLS, and
 * pages are answered as ever. What comes in clear is handed over as it is, or told to come encrypted. The
 * first byte says which it is: 22 begins a handshake, and no request.
 *
 *     browser  ==TLS==  outside [guest] inside  ----  libmicrohttpd
 *
 * A guest has a few seconds for its first byte and the handshake. So many may be at that; one more, and the
 * one that began first goes. Who has come in counts among libmicrohttpd's connections, which have limits of
 * their own (connections.c). What a guest does not read is not read from the other side either: two small
 * buffers are all that it takes. */
#include "web.h"

#include <errno.h>
#include <fcntl.h>
#include <microhttpd.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define GREETING_S 5.0
#define GREETING_MAX 64
#define GUESTS_MAX 256 /* More than libmicrohttpd has connections, and those that greet. */
#define BACKLOG 128
#define BUFFER_SIZE ((size_t)16 << 10)
#define TURNS_MAX 8 /* Of one guest, before the others have theirs. */
#define PAUSE_S 0.1 /* After no connection could be taken, as without file descriptors. */
#define FIRST_BYTE_OF_TLS 22
#define ONLY_ENCRYPTED                                                                                       \
    "HTTP/1.1 426 Upgrade Required\r\nUpgrade: TLS/1.2, HTTP/1.1\r\nConnection: close, Upgrade\r\n"          \
    "Content-Type: text/plain; charset=utf-8\r\nCache-Control: no-store\r\n\r\n"                             \
    "This port speaks https only.\n  do     begin the address with https://\n"

struct bytes {
    char data[BUFFER_SIZE];
    size_t begin, end;
};

struct guest {
    int outside, inside; /* inside is -1 until the handshake is done. */
    struct fl__tls_line *line;
    struct sockaddr_storage address;
    socklen_t address_size;
    double until_s;        /* While it greets. */
    bool is_due;           /* It has more to do, whatever poll() says. */
    bool has_ended;        /* It sends no more; */
    bool is_told, is_done; /* libmicrohttpd knows; and that one sends no more. */
    struct bytes in, out;
};

struct fl__door {
    bool takes_clear;
    struct MHD_Daemon *daemon;
    const struct fl_tls_keys *keys;
    struct fl_tls_keys *own_keys,
        *next_keys; /* `keys` may be the first; the second is for the thread to take. */
    int listener, wake[2];
    pthread_t thread;
    bool is_running, is_stopping; /* The latter is set on another thread. */
    double pause_until_s;
    struct guest *guests[GUESTS_MAX]; /* In the order in which they came. */
    size_t count;
};

/* ------------------------------------------------------------------------------------------------ leaving */

static void free_guest(struct guest *guest)
{
    fl__tls_line_close(guest->line);
    if (guest->outside >= 0)
        close(guest->outside);
    if (guest->inside >= 0)
        close(guest->inside);
    free(guest);
}

static void drop(struct fl__door *door, size_t k)
{
    free_guest(door->guests[k]);
    for (door->count--; k < door->count; k++)
        door->guests[k] = door->guests[k + 1];
}

/* ----------------------------------------------------------------------------------------------- greeting */

/* The guest's socket goes to libmicrohttpd, or is closed. False: the guest is done. */
static bool take_clear(const struct fl__door *door, struct guest *guest)
{
    char request[4096];
    if (door->takes_clear) {
        int file = guest->outside;
        guest->outside = -1; /* Closed there, if it is not taken. */
        (void)!MHD_add_connection(door->daemon, file, (const struct sockaddr *)&guest->address,
                                  guest->address_size);
        return false;
    }
    /* What was not read would have the answer thrown away. */
    (void)!recv(guest->outside, request, sizeof request, 0);
    (void)!send(guest->outside, ONLY_ENCRYPTED, strlen(ONLY_ENCRYPTED), MSG_NOSIGNAL);
    (void)shutdown(guest->outside, SHUT_WR);
    return false;
}

static bool come_in(const struct fl__door *door, struct guest *guest)
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) != 0)
        return false;
    guest->inside = pair[0];
    return MHD_add_connection(door->daemon, pair[1], (const struct sockaddr *)&guest->address,
                              guest->address_size) == MHD_YES;
}

/* False: the guest is done. */
static bool greet(struct fl__door *door, struct guest *guest)
{
    char first;
    if (guest->line == NULL) {
        ssize_t size = recv(guest->outside, &first, 1, MSG_PEEK);
        if (size != 1)
            return size < 0 && (errno == EAGAIN || errno == EINTR);
        if (first != FIRST_BYTE_OF_TLS)
            return take_clear(door, guest);
        guest->line = fl__tls_line_accept(door->keys, guest->outside);
        if (guest->line == NULL)
            return false;
    }
    int result = fl__tls_line_greet(guest->line);
    if (result == FL_OK)
        return come_in(door, guest);
    return result == FL_EBUSY;
}

/* --------------------------------------------------------------------------------------------- handing on */

static bool is_empty(const struct bytes *bytes)
{
    return bytes->begin == bytes->end;
}

/* Whether anything was moved; *is_gone: the other end does not take it. */
static bool hand_in(struct guest *guest, bool *is_gone)
{
    struct bytes *in = &guest->in;
    if (is_empty(in) && !guest->has_ended) {
        int64_t size = fl__tls_line_receive(guest->line, in->data, sizeof in->data);
        in->begin = 0;
        in->end = size > 0 ? (size_t)size : 0;
        guest->has_ended = size == FL_ECLOSED;
    }
    if (is_empty(in)) {
        if (guest->has_ended && !guest->is_told)
            (void)shutdown(guest->inside, SHUT_WR);
        guest->is_told = guest->has_ended;
        return false;
    }
    ssize_t sent = send(guest->inside, in->data + in->begin, in->end - in->begin, MSG_NOSIGNAL);
    *is_gone = *is_gone || (sent < 0 && errno != EAGAIN && errno != EINTR);
    in->begin += sent > 0 ? (size_t)sent : 0;
    return sent > 0;
}

static bool hand_out(struct guest *guest, bool *is_gone)
{
    struct bytes *out = &guest->out;
    if (is_empty(out) && !guest->is_done) {
        ssize_t size = recv(guest->inside, out->data, sizeof out->data, 0);
        out->begin = 0;
        out->end = size > 0 ? (size_t)size : 0;
        guest->is_done = size == 0 || (size < 0 && errno != EAGAIN && errno != EINTR);
    }
    if (is_empty(out)) {
        *is_gone = *is_gone || guest->is_done;
        return false;
    }
    int64_t sent = fl__tls_line_send(guest->line, out->data + out->begin, out->end - out->begin);
    *is_gone = *is_gone || sent == FL_ECLOSED;
    out->begin += sent > 0 ? (size_t)sent : 0;
    return sent > 0;
}

/* False: the guest is done. */
static bool serve(struct fl__door *door, struct guest *guest)
{
    bool is_gone = false;
    guest->is_due = false;
    if (guest->inside < 0 && !greet(door, guest))
        return false;
    if (guest->inside < 0)
        return true;
    for (int turn = 0; turn < TURNS_MAX && !is_gone; turn++) {
        bool came = hand_in(guest, &is_gone), went = hand_out(guest, &is_gone);
        guest->is_due = came || went;
        if (!guest->is_due)
            break;
    }
    return !is_gone;
}

/* ------------------------------------------------------------------------------------------------- coming */

/* Whoever has greeted for the longest time makes room. */
static void make_room(struct fl__door *door)
{
    size_t greeting = 0, oldest = door->count;
    for (size_t k = door->count; k-- > 0;) {
        if (door->guests[k]->inside >= 0)
            continue;
        greeting++;
        oldest = k;
    }
    if (oldest < door->count && (greeting >= GREETING_MAX || door->count == GUESTS_MAX))
        drop(door, oldest);
}

static void take_guest(struct fl__door *door, double now)
{
    struct sockaddr_storage address;
    socklen_t size = sizeof address;
    int on = 1,
        file = accept4(door->listener, (struct sockaddr *)&address, &size, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (file < 0) {
        if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED)
            door->pause_until_s = now + PAUSE_S;
        return;
    }
    make_room(door);
    struct guest *guest = door->count < GUESTS_MAX ? malloc(sizeof *guest) : NULL;
    if (guest == NULL) {
        close(file);
        return;
    }
    (void)setsockopt(file, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    memset(guest, 0, offsetof(struct guest, in));
    guest->in.begin = guest->in.end = guest->out.begin = guest->out.end = 0;
    guest->outside = file;
    guest->inside = -1;
    guest->address = address;
    guest->address_size = size;
    guest->until_s = now + GREETING_S;
    door->guests[door->count++] = guest;
}

/* --------------------------------------------------------------------------------------------- the thread */

static short wanted_outside(const struct guest *guest)
{
    if (guest->inside < 0)
        return guest->line == NULL || fl__tls_line_wants_read(guest->line) ? POLLIN : POLLOUT;
    return (short)((is_empty(&guest->in) && !guest->has_ended ? POLLIN : 0) |
                   (is_empty(&guest->out) ? 0 : POLLOUT));
}

static short wanted_inside(const struct guest *guest)
{
    return (short)((is_empty(&guest->out) && !guest->is_done ? POLLIN : 0) |
                   (is_empty(&guest->in) ? 0 : POLLOUT));
}

/* Without anything that is wanted, poll() would still tell of an end, again and again. */
static struct pollfd poll_for(int file, short events)
{
    return (struct pollfd){.fd = events != 0 ? file : -1, .events = events};
}

/* How long nothing is due, in milliseconds; -1: for ever. */
static int pause_ms(const struct fl__door *door, double now)
{
    double until = now < door->pause_until_s ? door->pause_until_s : 0;
    for (size_t k = 0; k < door->count; k++) {
        const struct guest *guest = door->guests[k];
        if (guest->is_due)
            return 0;
        if (guest->inside < 0 && (until == 0 || guest->until_s < until))
            until = guest->until_s;
    }
    return until == 0 ? -1 : until <= now ? 0 : (int)((until - now) * 1000) + 1;
}

static void take_keys(struct fl__door *door)
{
    struct fl_tls_keys *next = __atomic_exchange_n(&door->next_keys, NULL, __ATOMIC_ACQ_REL);
    if (next == NULL)
        return;
    fl_tls_keys_release(door->own_keys);
    door->keys = door->own_keys = next;
}

static void turn(struct fl__door *door, struct pollfd *polls)
{
    char bytes[16];
    double now = fl__web_now_s();
    size_t count = door->count;
    polls[0] = (struct pollfd){.fd = door->wake[0], .events = POLLIN};
    polls[1] = (struct pollfd){.fd = now < door->pause_until_s ? -1 : door->listener, .events = POLLIN};
    for (size_t k = 0; k < count; k++) {
        const struct guest *guest = door->guests[k];
        polls[2 + 2 * k] = poll_for(guest->outside, wanted_outside(guest));
        polls[3 + 2 * k] = poll_for(guest->inside, (short)(guest->inside < 0 ? 0 : wanted_inside(guest)));
    }
    if (poll(polls, 2 + 2 * count, pause_ms(door, now)) < 0)
        return;
    now = fl__web_now_s();
    while (polls[0].revents != 0 && read(door->wake[0], bytes, sizeof bytes) > 0)
        continue;
    take_keys(door);
    for (size_t k = count; k-- > 0;) { /* From the last one on, as some leave. */
        struct guest *guest = door->guests[k];
        bool is_ready = guest->is_due || polls[2 + 2 * k].revents != 0 || polls[3 + 2 * k].revents != 0;
        bool is_late = guest->inside < 0 && now >= guest->until_s;
        if ((is_ready && !serve(door, guest)) || (is_late && guest->inside < 0))
            drop(door, k);
    }
    if (polls[1].revents != 0)
        take_guest(door, now);
}

static void *run(void *context)
{
    struct fl__door *door = context;
    struct pollfd polls[2 + 2 * GUESTS_MAX];
    while (!__atomic_load_n(&door->is_stopping, __ATOMIC_ACQUIRE))
        turn(door, polls);
    return NULL;
}

/* --------------------------------------------------------------------------------- on the server's thread */

static int listen_at(const struct addrinfo *address)
{
    int on = 1, off = 0;
    int file = socket(address->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (file < 0)
        return -1;
    (void)setsockopt(file, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (address->ai_family == AF_INET6)
        (void)setsockopt(file, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off);
    if (bind(file, address->ai_addr, address->ai_addrlen) == 0 && listen(file, BACKLOG) == 0)
        return file;
    int error = errno;
    close(file);
    errno = error;
    return -1;
}

struct fl__door *fl__door_open(const struct addrinfo *address, const struct fl_tls_keys *keys,
                               bool takes_clear)
{
    struct fl__door *door = calloc(1, sizeof *door);
    if (door == NULL)
        return NULL;
    door->takes_clear = takes_clear;
    door->wake[0] = door->wake[1] = -1;
    door->listener = listen_at(address);
    if (door->listener >= 0 && pipe2(door->wake, O_CLOEXEC | O_NONBLOCK) == 0) {
        door->keys = keys;
        return door;
    }
    int error = errno;
    fl__door_close(door);
    errno = error;
    return NULL;
}

bool fl__door_start(struct fl__door *door, struct MHD_Daemon *daemon)
{
    door->daemon = daemon;
    door->is_running = pthread_create(&door->thread, NULL, run, door) == 0;
    return door->is_running;
}

static void wake(const struct fl__door *door)
{
    if (write(door->wake[1], "", 1) < 0)
        return; /* A full pipe wakes as well. */
}

void fl__door_use(struct fl__door *door, struct fl_tls_keys *keys)
{
    fl_tls_keys_release(__atomic_exchange_n(&door->next_keys, keys, __ATOMIC_ACQ_REL));
    wake(door);
}

uint16_t fl__door_port(const struct fl__door *door)
{
    struct sockaddr_storage address;
    socklen_t size = sizeof address;
    char port[8];
    if (getsockname(door->listener, (struct sockaddr *)&address, &size) != 0 ||
        getnameinfo((struct sockaddr *)&address, size, NULL, 0, port, sizeof port, NI_NUMERICSERV) != 0)
        return 0;
    return (uint16_t)strtoul(port, NULL, 10);
}

void fl__door_close(struct fl__door *door)
{
    if (door == NULL)
        return;
    __atomic_store_n(&door->is_stopping, true, __ATOMIC_RELEASE);
    if (door->is_running) {
        wake(door);
        pthread_join(door->thread, NULL);
    }
    while (door->count > 0)
        drop(door, door->count - 1);
    const int files[] = {door->listener, door->wake[0], door->wake[1]};
    for (size_t k = 0; k < sizeof files / sizeof *files; k++)
        if (files[k] >= 0)
            close(files[k]);
    fl_tls_keys_release(door->own_keys);
    fl_tls_keys_release(door->next_keys);
    free(door);
}

bool fl__door_has_encrypted(struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    int domain = 0;
    socklen_t size = sizeof domain;
    return info != NULL && getsockopt(info->connect_fd, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 &&
           domain == AF_UNIX;
}
