/* counter_node.c - one node of a replicated counter, for one process on each machine. docs/library.md
 * explains it piece by piece.
 *
 *     counter_node [--tls CERTIFICATES] DIRECTORY NUMBER ADDRESS...
 *
 * runs the member with this NUMBER, from 1, of the members at the ADDRESSes. Once a second it adds 1, reads
 * the counter and prints it, until SIGINT or SIGTERM. With --tls it encrypts its connections. The directory
 * CERTIFICATES has ca.crt, node-NUMBER.crt and node-NUMBER.key, as `fairlead tls init` makes them. */
#include <fairlead/node.h>
#include <fairlead/tls.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct counter {
    uint64_t value;         /* The replicated state. All else is local to this process. */
    uint64_t saved;         /* The value in the snapshot that is being written. */
    size_t written, loaded; /* Bytes of a snapshot. */
    uint8_t cluster_id[16];
    struct fl_io *io, *tls;
    struct fl_node *node;
    struct fl_io_op timer;
    struct fl_request add, read;
    bool is_adding, is_reading;
};

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    struct counter *counter = state;
    if (entry->data && entry->size == 1)
        counter->value += *(const unsigned char *)entry->data;
    if (request) /* This process proposed the command, and this call is its answer. */
        counter->is_adding = false;
}

static void add_and_read(struct counter *counter)
{
    static const unsigned char one = 1;
    if (!counter->is_adding)
        counter->is_adding = fl_node_propose(counter->node, &counter->add, &one, sizeof one) == FL_OK;
    if (!counter->is_reading)
        counter->is_reading = fl_node_read(counter->node, &counter->read) == FL_OK;
}

static void answer(void *state, struct fl_request *request, int outcome)
{
    struct counter *counter = state;
    if (request == &counter->add) {
        counter->is_adding = false;
        printf("%s\n", outcome == FL_EUNKNOWN ? "perhaps added" : "not added");
        return;
    }
    counter->is_reading = false;
    if (outcome == FL_OK)
        printf("the counter is %" PRIu64 "\n", counter->value);
    else
        printf("not read: %s\n", fl_error_text(outcome));
}

/* A snapshot is the value in 8 bytes, little-endian. */
static void *take(void *state)
{
    struct counter *counter = state;
    counter->saved = counter->value;
    counter->written = 0;
    return &counter->saved;
}

static int64_t read_view(void *state, void *view, void *out, size_t size)
{
    struct counter *counter = state;
    size_t count = 0;
    while (count < size && counter->written < 8)
        ((unsigned char *)out)[count++] = (unsigned char)(*(uint64_t *)view >> (8 * counter->written++));
    return (int64_t)count;
}

static void release(void *state, void *view)
{
    (void)state; /* take() allocated nothing. */
    (void)view;
}

static int load(void *state, const void *data, size_t size)
{
    struct counter *counter = state;
    if (!data) { /* The beginning: forget the state. */
        counter->value = 0;
        counter->loaded = 0;
        return FL_OK;
    }
    if (size == 0) /* The end. */
        return counter->loaded == 8 ? FL_OK : FL_EDAMAGED;
    if (size > 8 - counter->loaded)
        return FL_EDAMAGED;
    for (size_t k = 0; k < size; k++)
        counter->value |= (uint64_t)((const unsigned char *)data)[k] << (8 * counter->loaded++);
    return FL_OK;
}

static void print_line(void *context, const char *line)
{
    (void)context;
    fprintf(stderr, "%s\n", line);
}

static bool start_tls(struct counter *counter, const char *certificates, long number)
{
    char certificate[4096], key[4096], ca[4096];
    snprintf(certificate, sizeof certificate, "%s/node-%ld.crt", certificates, number);
    snprintf(key, sizeof key, "%s/node-%ld.key", certificates, number);
    snprintf(ca, sizeof ca, "%s/ca.crt", certificates);
    const struct fl_tls_files files = {.certificate = certificate, .key = key, .ca = ca};
    const struct fl_tls_options options = {.on_refused = print_line};
    struct fl_error_report report;
    struct fl_tls_keys *keys;
    if (fl_tls_keys_load(&keys, &files, &report) != FL_OK) {
        fprintf(stderr, "%s\n", report.text);
        return false;
    }
    memcpy(counter->cluster_id, fl_tls_keys_identity(keys)->cluster_id, sizeof counter->cluster_id);
    if (fl_tls_create(&counter->tls, counter->io, keys, &options) == FL_OK)
        return true;
    fl_tls_keys_release(keys);
    return false;
}

static void on_log(void *context, int level, const char *line)
{
    if (level <= FL_LOG_WARN)
        print_line(context, line);
}

static bool open_node(struct counter *counter, const char *directory, long self, char **addresses, int count)
{
    const struct fl_machine machine = {.state = counter, .apply = apply, .answer = answer};
    const struct fl_snapshots snapshots = {.take = take, .read = read_view, .release = release, .load = load};
    struct fl_node_member members[FL_MEMBERS_MAX] = {0};
    struct fl_node_options options;
    struct fl_error_report report;
    for (int k = 0; k < count; k++) {
        snprintf(members[k].name, sizeof members[k].name, "node-%d", k + 1);
        snprintf(members[k].address, sizeof members[k].address, "%s", addresses[k]);
    }
    fl_node_options_init(&options);
    options.directory = directory;
    options.name = members[self].name;
    options.listen = members[self].address;
    options.members = members;
    options.member_count = (uint32_t)count;
    options.cluster_id = counter->cluster_id;
    options.network = counter->tls; /* NULL: plain TCP. */
    options.log = on_log;
    options.campaign_first = self == 0;
    options.segment_size = 1 << 20; /* Small log files; the default is 64 MiB. */
    if (fl_node_open(&counter->node, counter->io, &options, &machine, &report) != FL_OK) {
        fprintf(stderr, "%s\n", report.text);
        return false;
    }
    return fl_node_snapshots(counter->node, &snapshots) == FL_OK;
}

static volatile sig_atomic_t is_stopping;

static void on_signal(int number)
{
    is_stopping = number;
}

static void on_closed(void *io)
{
    fl_io_uv_stop(io);
}

static void each_second(struct fl_io_op *timer)
{
    struct counter *counter = timer->owner;
    struct fl_io *io = counter->io;
    if (is_stopping) {
        fl_node_close(counter->node, on_closed, io);
        return;
    }
    add_and_read(counter);
    io->vtable->timer(io, timer, io->vtable->now(io) + 1000000);
}

int main(int argc, char **argv)
{
    struct counter counter = {.cluster_id = "counter example", /* Use 16 random bytes for each cluster. */
                              .timer = {.done = each_second, .owner = &counter}};
    const char *certificates = NULL;
    if (argc > 2 && strcmp(argv[1], "--tls") == 0) {
        certificates = argv[2];
        argc -= 2;
        argv += 2;
    }
    int count = argc - 3;
    long number = count > 0 ? strtol(argv[2], NULL, 10) : 0;
    if (number < 1 || number > count || count > FL_MEMBERS_MAX) {
        fprintf(stderr, "usage: counter_node [--tls CERTIFICATES] DIRECTORY NUMBER ADDRESS...\n");
        return 2;
    }
    setvbuf(stdout, NULL, _IOLBF, 0);
    signal(SIGINT, on_signal);
    signal(SIGTERM, on_signal);
    if (fl_io_uv_create(&counter.io) != FL_OK || (certificates && !start_tls(&counter, certificates, number)))
        return 1;
    if (!open_node(&counter, argv[1], number - 1, argv + 3, count))
        return 1;
    each_second(&counter.timer);
    fl_io_uv_run(counter.io);
    fl_tls_destroy(counter.tls);
    fl_io_uv_destroy(counter.io);
    return 0;
}
