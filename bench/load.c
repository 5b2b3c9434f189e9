/* load.c - a load generator for servers that speak the Redis protocol.
 *
 * load --port PORT --mode set|get|mix [--clients N] [--depth D] [--seconds S] [--size BYTES] [--keys K]
 *      [--rate R] [--name NAME] [--tls-ca FILE] [--pid PID] [--warm-up S] [--turns [--wait]]
 *
 * N connections on one thread; each keeps D commands in flight, sent together, and sends the next D when all
 * have been answered. With mix, SET and GET take turns. The warm-up (0.25 seconds) is not counted. Prints
 * "NAME.ops X ops/s", "NAME.p50 X us", "NAME.p99 X us", "NAME.p999 X us" and "NAME.errors X count". Latency
 * runs from the sending of a batch to each reply in it.
 *
 * With a rate, R commands are sent each second on a schedule, by the connections in turn, whether or not
 * earlier ones have been answered; the depth means nothing then. Latency runs from when the schedule wants a
 * command to be sent: so a server that pauses, or falls behind, is charged for every command that had to
 * wait. All that are sent are waited for.
 *
 * With --turns, it takes the turns of paired.py instead, and ends at the first error. --wait ends each batch
 * with WAIT 1 0.
 *
 * With --call "HSET user:# visits %", that is sent instead of SET and GET (call.h): # is a random number
 * below K, and % one below 2 to the power of 31.
 *
 * With the process of the server, also "NAME.cpu X us": its processor time for each command. With an
 * authority, the connections are encrypted. */
#include "call.h"

#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <time.h>

enum { BATCH_SIZE = 1 << 20, SECOND = 1000000 };

struct options {
    int port, clients, depth, size, keys;
    double seconds, warm_up;
    int rate;         /* Commands a second; 0: as many as the server answers. */
    fl_time_us start; /* Of the warm-up. */
    bool sets, gets, takes_turns, waits;
    struct call call; /* Without words: SET or GET. */
    const char *name;
    clockid_t processor; /* The server's. */
    struct fl_tls_keys *tls;
};

struct connection {
    struct fl__talk talk;
    int waiting; /* Replies still to come. */
    fl_time_us sent;
    uint64_t next; /* The number that the next answer's command has in the schedule. */
    uint64_t random;
};

struct counts {
    struct fl__tally latency;
    uint64_t errors;
    double processor_us;
};

static void die(const char *what)
{
    fprintf(stderr, "load: %s: %s\n", what, strerror(errno));
    exit(1);
}

/* --------------------------------------------------------------------------------------------- connection */

/* Below 2 to the power of 31. */
static unsigned draw(struct connection *connection)
{
    connection->random = connection->random * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(connection->random >> 33);
}

static void send_batch(const struct options *options, struct connection *connection, const char *value)
{
    struct fl__draft *draft = &connection->talk.draft;
    for (int k = 0; k < options->depth; k++) {
        unsigned key = draw(connection) % (unsigned)options->keys;
        if (options->call.count > 0) {
            call_draft(&options->call, draft, key, draw(connection));
            continue;
        }
        bool is_get = options->gets && (k % 2 == 1 || !options->sets);
        char name[16];
        const struct fl__word words[] = {{is_get ? "GET" : "SET", 3},
                                         {name, (size_t)snprintf(name, sizeof name, "k:%010u", key)},
                                         {value, (size_t)options->size}};
        fl__draft_command(draft, words, is_get ? 2 : 3);
    }
    if (options->waits)
        fl__draft_command(draft, (const struct fl__word[]){{"WAIT", 4}, {"1", 1}, {"0", 1}}, 3);
    connection->waiting += options->depth + options->waits;
    connection->sent = fl__now();
    if (fl__talk_flush(&connection->talk, UINT64_MAX) != FL__READ_WHOLE)
        die("send");
}

/* When the schedule wants a command to be sent. */
static fl_time_us due(const struct options *options, uint64_t number)
{
    return options->start + number * SECOND / (uint64_t)options->rate;
}

/* How many commands the schedule has in this time. */
static uint64_t scheduled(const struct options *options, double seconds)
{
    return (uint64_t)(options->rate * seconds);
}

static void receive(const struct options *options, struct connection *connection, struct counts *counts,
                    bool counting)
{
    fl_time_us begin = connection->sent;
    struct fl__answer *answer = &connection->talk.answer;
    if (fl__talk_pull(&connection->talk) != FL__READ_MORE)
        die("the server closed a connection");
    while (fl__answer_next(answer) == FL__READ_WHOLE) {
        connection->waiting--;
        if (options->rate > 0) {
            counting = connection->next >= scheduled(options, options->warm_up);
            begin = due(options, connection->next);
            connection->next += (uint64_t)options->clients;
        }
        if (!counting)
            continue;
        counts->errors += answer->parts[0].kind == '-';
        if (!options->waits)
            fl__tally_add(&counts->latency, fl__now() - begin);
        for (int k = 0; options->waits && connection->waiting == 0 && k < options->depth; k++)
            fl__tally_add(&counts->latency, fl__now() - begin);
    }
}

static void open_connection(const struct options *options, struct connection *connection, int number)
{
    char address[FL_ADDRESS_MAX];
    fl_address_join(address, "127.0.0.1", (uint16_t)options->port);
    connection->next = (uint64_t)number;
    connection->random =
        (uint64_t)number * 0x9e3779b97f4a7c15u + fl__now(); /* Another run writes other things. */
    connection->talk.interrupts = -1;
    connection->talk.keys = options->tls;
    if (!fl__talk_open(&connection->talk, address, NULL, UINT64_MAX))
        die("connect");
}

/* ---------------------------------------------------------------------------------------------------- run */

/* What the server has used so far; 0: nobody asks. */
static double processor_us(const struct options *options)
{
    struct timespec time = {0};
    if (options->processor != 0 && clock_gettime(options->processor, &time) != 0)
        die("the server's processor time");
    return (double)time.tv_sec * 1e6 + (double)time.tv_nsec / 1e3;
}

static int open_connections(const struct options *options, struct connection *connections)
{
    int poll = epoll_create1(0);
    if (poll < 0)
        die("epoll");
    for (int k = 0; k < options->clients; k++) {
        struct epoll_event event = {.events = EPOLLIN, .data.ptr = &connections[k]};
        open_connection(options, &connections[k], k);
        if (epoll_ctl(poll, EPOLL_CTL_ADD, connections[k].talk.socket, &event) != 0)
            die("epoll");
    }
    return poll;
}

/* As many as the server answers. */
static void run(const struct options *options, struct connection *connections, struct counts *counts,
                const char *value)
{
    int poll = open_connections(options, connections);
    for (int k = 0; k < options->clients; k++)
        send_batch(options, &connections[k], value);
    fl_time_us begin = fl__now() + (fl_time_us)(options->warm_up * SECOND);
    fl_time_us end = begin + (fl_time_us)(options->seconds * SECOND);
    for (fl_time_us now = fl__now(); now < end; now = fl__now()) {
        if (counts->processor_us == 0 && now >= begin)
            counts->processor_us = -processor_us(options);
        struct epoll_event events[256];
        int count = epoll_wait(poll, events, 256, 100);
        for (int k = 0; k < count; k++) {
            struct connection *connection = events[k].data.ptr;
            receive(options, connection, counts, now >= begin);
            if (connection->waiting == 0)
                send_batch(options, connection, value);
        }
    }
    counts->processor_us += processor_us(options);
}

/* As many as the schedule says. */
static void run_schedule(struct options *options, struct connection *connections, struct counts *counts,
                         const char *value)
{
    int poll = open_connections(options, connections);
    uint64_t early = scheduled(options, options->warm_up), counted = scheduled(options, options->seconds);
    uint64_t sent = 0;
    (void)prctl(PR_SET_TIMERSLACK, 1000ul); /* In ns: to wake up when it is time. */
    options->depth = 1;
    options->start = fl__now();
    while (counts->latency.count < counted) {
        fl_time_us now = fl__now(), wait = 10 * SECOND;
        for (; sent < early + counted && due(options, sent) <= now; sent++)
            send_batch(options, &connections[sent % (uint64_t)options->clients], value);
        if (counts->processor_us == 0 && sent >= early)
            counts->processor_us = -processor_us(options);
        if (sent < early + counted)
            wait = due(options, sent) > (now = fl__now()) ? due(options, sent) - now : 0;
        struct epoll_event events[256];
        const struct timespec limit = {(time_t)(wait / SECOND), (long)(wait % SECOND) * 1000};
        int count = epoll_pwait2(poll, events, 256, &limit, NULL);
        if (count < 0 || (count == 0 && wait == 10 * SECOND))
            die("the last answers");
        for (int k = 0; k < count; k++)
            receive(options, events[k].data.ptr, counts, true);
    }
    counts->processor_us += processor_us(options);
}

/* A replica of Valkey may hold back its acknowledgment until the primary sends more, or for the 40 ms of a
 * delayed TCP ACK. Under a steady load the next writes release it. At the end of a turn, this does. */
static void release_acknowledgments(const struct options *options)
{
    static struct connection silent;
    struct fl__draft *draft = &silent.talk.draft;
    if (silent.sent == 0) {
        open_connection(options, &silent, 0);
        fl__draft_command(draft, (const struct fl__word[]){{"CLIENT", 6}, {"REPLY", 5}, {"OFF", 3}}, 3);
    }
    fl__draft_command(draft, (const struct fl__word[]){{"PUBLISH", 7}, {"turn", 4}, {"", 0}}, 3);
    silent.sent = fl__now();
    if (fl__talk_flush(&silent.talk, UINT64_MAX) != FL__READ_WHOLE)
        die("send");
}

/* Returns when all that was sent before `end` has been answered. */
static void take_turn(const struct options *options, struct connection *connections, struct counts *counts,
                      const char *value, int poll, fl_time_us end)
{
    for (int k = 0; k < options->clients; k++)
        send_batch(options, &connections[k], value);
    for (int busy = options->clients; busy > 0;) {
        struct epoll_event events[256];
        const int count = epoll_wait(poll, events, 256, -1);
        const bool is_over = fl__now() >= end;
        for (int k = 0; k < count; k++) {
            struct connection *connection = events[k].data.ptr;
            const bool was_waiting = connection->waiting > 0;
            receive(options, connection, counts, true);
            if (!was_waiting || connection->waiting > 0)
                continue;
            if (is_over)
                busy--;
            else
                send_batch(options, connection, value);
        }
        if (options->waits && busy > 0 && busy < options->clients)
            release_acknowledgments(options);
    }
}

_Noreturn static void take_turns(const struct options *options, struct connection *connections,
                                 struct counts *counts, const char *value)
{
    const int poll = open_connections(options, connections);
    bool is_first = true; /* paired.py does not count that turn, which has the handshakes. */
    setvbuf(stdout, NULL, _IOLBF, 0);
    puts("ready");
    for (char order[100]; fgets(order, sizeof order, stdin);) {
        const uint64_t earlier = counts->latency.count;
        counts->processor_us -= processor_us(options);
        const fl_time_us began = fl__now();
        take_turn(options, connections, counts, value, poll,
                  began + (fl_time_us)(strtod(order, NULL) * SECOND));
        const double seconds = (double)(fl__now() - began) / SECOND;
        counts->processor_us += processor_us(options);
        if (counts->errors > 0) {
            fprintf(stderr, "load: the server has answered with an error\n");
            exit(1);
        }
        printf("%llu %f p50 %llu leader_cpu %.2f\n", (unsigned long long)(counts->latency.count - earlier),
               seconds, (unsigned long long)fl__tally_at(&counts->latency, 500000),
               counts->processor_us / (double)counts->latency.count);
        if (is_first)
            memset(counts, 0, sizeof *counts);
        is_first = false;
    }
    exit(0);
}

static struct fl_tls_keys *load_keys(const char *authority)
{
    struct fl_error_report report;
    struct fl_tls_keys *keys;
    if (fl_tls_keys_load(&keys, &(struct fl_tls_files){.ca = authority}, &report) == FL_OK)
        return keys;
    fprintf(stderr, "load: %s\n", report.text);
    exit(1);
}

static const struct option known[] = {
    {"port", required_argument, NULL, 'p'},    {"mode", required_argument, NULL, 'm'},
    {"call", required_argument, NULL, 'l'},    {"clients", required_argument, NULL, 'c'},
    {"depth", required_argument, NULL, 'd'},   {"seconds", required_argument, NULL, 't'},
    {"size", required_argument, NULL, 's'},    {"keys", required_argument, NULL, 'k'},
    {"rate", required_argument, NULL, 'r'},    {"name", required_argument, NULL, 'n'},
    {"tls-ca", required_argument, NULL, 'a'},  {"pid", required_argument, NULL, 'i'},
    {"turns", no_argument, NULL, 'f'},         {"wait", no_argument, NULL, 'e'},
    {"warm-up", required_argument, NULL, 'w'}, {NULL, 0, NULL, 0},
};

static bool read_options(int count, char **arguments, struct options *options)
{
    int found;
    while ((found = getopt_long(count, arguments, "", known, NULL)) != -1) {
        int number = optarg ? (int)strtol(optarg, NULL, 10) : 0;
        switch (found) {
        case 'p':
            options->port = number;
            break;
        case 'm':
            options->sets = strcmp(optarg, "get") != 0;
            options->gets = strcmp(optarg, "set") != 0;
            break;
        case 'l':
            if (!call_read(&options->call, optarg))
                return false;
            break;
        case 'c':
            options->clients = number;
            break;
        case 'd':
            options->depth = number;
            break;
        case 't':
        case 'w':
            *(found == 't' ? &options->seconds : &options->warm_up) = strtod(optarg, NULL);
            break;
        case 's':
            options->size = number;
            break;
        case 'k':
            options->keys = number;
            break;
        case 'r':
            options->rate = number;
            break;
        case 'n':
            options->name = optarg;
            break;
        case 'e':
            options->waits = true;
            break;
        case 'f':
            options->takes_turns = true;
            break;
        case 'a':
            options->tls = load_keys(optarg);
            break;
        case 'i':
            if (clock_getcpuclockid(number, &options->processor) != 0)
                return false;
            break;
        default:
            return false;
        }
    }
    return options->port > 0 && options->clients > 0 && options->depth > 0 && options->size >= 0 &&
           options->keys > 0 && options->rate >= 0 && options->seconds > 0 && options->warm_up >= 0 &&
           options->depth * (options->size + 64) < BATCH_SIZE;
}

int main(int count, char **arguments)
{
    struct options options = {.clients = 50,
                              .depth = 1,
                              .seconds = 4,
                              .warm_up = 0.25,
                              .size = 128,
                              .keys = 100000,
                              .sets = true,
                              .name = "load"};
    if (!read_options(count, arguments, &options)) {
        fprintf(
            stderr,
            "usage: load --port PORT --mode set|get|mix|--call WORDS [--clients N] [--depth D] [--seconds S] [--size BYTES]\n"
            "            [--keys K] [--rate R] [--turns [--wait]] [--name NAME] [--tls-ca FILE] [--pid PID] [--warm-up S]   (depth x size below 1 MiB)\n");
        return 2;
    }
    struct connection *connections = calloc((size_t)options.clients, sizeof *connections);
    struct counts *counts = calloc(1, sizeof *counts);
    char *value = malloc((size_t)options.size + 1);
    if (!connections || !counts || !value)
        die("memory");
    memset(value, 'x', (size_t)options.size);
    if (options.takes_turns)
        take_turns(&options, connections, counts, value);
    if (options.rate > 0)
        run_schedule(&options, connections, counts, value);
    else
        run(&options, connections, counts, value);
    printf("%s.ops %.0f ops/s\n", options.name, (double)counts->latency.count / options.seconds);
    printf("%s.p50 %llu us\n", options.name, (unsigned long long)fl__tally_at(&counts->latency, 500000));
    printf("%s.p99 %llu us\n", options.name, (unsigned long long)fl__tally_at(&counts->latency, 990000));
    printf("%s.p999 %llu us\n", options.name, (unsigned long long)fl__tally_at(&counts->latency, 999000));
    printf("%s.errors %llu count\n", options.name, (unsigned long long)counts->errors);
    if (options.processor != 0)
        printf("%s.cpu %.2f us\n", options.name, counts->processor_us / (double)counts->latency.count);
    free(connections);
    free(counts);
    free(value);
    return 0;
}
