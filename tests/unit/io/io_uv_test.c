/* io_uv_test.c - the libuv engine keeps the contract of fairlead/io.h: on real files, sockets and time. */
#include "support/engines.h"
#include "support/io_contract.h"

#include <dirent.h>
#include <dlfcn.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* How long the machine was suspended: one clock went on, the other did not. All tests run after a while. */
static uint64_t suspended_s = 1000;
/* The engine also reads its clock again after each tick of the kernel. That hides what it must do by itself
 * between two ticks, so some tests stop the ticks. */
static bool has_no_ticks;

int clock_gettime(clockid_t clock, struct timespec *out)
{
    int (*system)(clockid_t, struct timespec *);
    *(void **)&system = dlsym(RTLD_NEXT, "clock_gettime");
    int result = system(clock, out);
    if (clock == CLOCK_BOOTTIME)
        out->tv_sec += (time_t)__atomic_load_n(&suspended_s, __ATOMIC_RELAXED);
    if (clock == CLOCK_MONOTONIC_COARSE && __atomic_load_n(&has_no_ticks, __ATOMIC_RELAXED))
        out->tv_nsec = 0;
    return result;
}

static int set_up(void **state)
{
    struct io_world *world = calloc(1, sizeof *world);
    const char *parent = getenv("TMPDIR");
    __atomic_store_n(&has_no_ticks, false, __ATOMIC_RELAXED);
    snprintf(world->directory, sizeof world->directory, "%s/fairlead-io-XXXXXX", parent ? parent : "/tmp");
    if (!mkdtemp(world->directory) || engines_create(&world->io) != FL_OK)
        return -1;
    *state = world;
    return 0;
}

/* Removes what a test left: files, and directories that are empty. */
static void remove_all(const char *path)
{
    DIR *directory = opendir(path);
    if (!directory)
        return;
    for (struct dirent *entry; (entry = readdir(directory));) {
        char name[512];
        if (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0)
            continue;
        snprintf(name, sizeof name, "%s/%s", path, entry->d_name);
        if (unlink(name) < 0)
            (void)!rmdir(name);
    }
    closedir(directory);
    (void)!rmdir(path);
}

static int tear_down(void **state)
{
    struct io_world *world = *state;
    fl_io_uv_destroy(world->io); /* Which checks that all is closed. */
    remove_all(world->directory);
    free(world);
    return 0;
}

/* The directory in which a data directory lies may belong to somebody else. */
static void test_a_directory_that_may_be_entered_and_not_read_is_synced(void **state)
{
    enum { NOBODY = 65534 };
    struct io_world *world = *state;
    bool is_root = geteuid() == 0; /* Who may read everything. */
    assert_int_equal(chmod(world->directory, 0311), 0);
    assert_true(!is_root || seteuid(NOBODY) == 0);
    DIR *directory = opendir(world->directory);
    int64_t result = io_sync_directory(world);
    assert_true(!is_root || seteuid(0) == 0);
    assert_int_equal(chmod(world->directory, 0700), 0);
    assert_null(directory);
    assert_int_equal(result, FL_OK);
}

/* The file is sparse. Its offsets fit neither into an off_t nor into a size_t of 32 bits. */
static void test_a_file_may_be_larger_than_4_gib(void **state)
{
    const uint64_t gib = (uint64_t)1 << 30, offsets[] = {0, 2 * gib - 4, 4 * gib - 4, 5 * gib};
    struct io_world *world = *state;
    const struct fl_io_vtable *io = world->io->vtable;
    struct fl_io_op op = {0};
    uint64_t found;
    struct fl_io_file *file = io_open(world, "file", FL_IO_READ | FL_IO_WRITE | FL_IO_CREATE);
    for (size_t k = 0; k < 4; k++)
        assert_int_equal(io_write(world, file, &offsets[k], 8, offsets[k], k % 2), 8);
    io->truncate(world->io, &op, file, 6 * gib);
    assert_int_equal(io->wait(world->io, &op), FL_OK);
    io->allocate(world->io, &op, file, 6 * gib + 4096);
    assert_int_equal(io->wait(world->io, &op), FL_OK);
    io_close(world, file);
    io->open(world->io, &op, io_path(world, "file").text, FL_IO_READ);
    assert_int_equal(io->wait(world->io, &op), 6 * gib + 4096);
    file = op.file;
    for (size_t k = 0; k < 4; k++) {
        assert_int_equal(io_read(world, file, &found, 8, offsets[k]), 8);
        assert_int_equal(found, offsets[k]);
    }
    io_close(world, file);
}

/* It is neither a full disk nor the process's end. */
static void test_what_would_make_a_file_larger_than_allowed_is_refused(void **state)
{
    static char data[8192];
    struct io_world *world = *state;
    struct rlimit before, small;
    struct fl_io_op op = {0};
    struct fl_io_file *file = io_open(world, "file", FL_IO_READ | FL_IO_WRITE | FL_IO_CREATE);
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
    small = before;
    small.rlim_cur = 4096;
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
    int64_t within = io_write(world, file, data, 4096, 0, true);
    int64_t across = io_write(world, file, data, sizeof data, 0, true);
    int64_t beyond = io_write(world, file, data, 1, 4096, true);
    world->io->vtable->allocate(world->io, &op, file, 1 << 20);
    int64_t allocated = world->io->vtable->wait(world->io, &op);
    world->io->vtable->truncate(world->io, &op, file, 1 << 20);
    int64_t grown = world->io->vtable->wait(world->io, &op);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
    io_close(world, file);
    assert_int_equal(within, 4096);
    assert_int_equal(across, FL_EFBIG);
    assert_int_equal(beyond, FL_EFBIG);
    assert_int_equal(allocated, FL_EFBIG);
    assert_int_equal(grown, FL_EFBIG);
    assert_non_null(strstr(fl_error_text(FL_EFBIG), "ulimit -f"));
}

static uint64_t written_by(struct io_world *world)
{
    return world->io->vtable->written(world->io);
}

/* It is synced in pieces, wherever its buffers end. */
static void test_a_large_write_is_counted_as_it_gets_to_the_disk(void **state)
{
    enum { BUFFERS = 150, SIZE = 130001 };
    struct io_world *world = *state;
    struct fl_io_buffer buffers[BUFFERS];
    struct fl_io_op op = {0};
    char *data = malloc((size_t)BUFFERS * SIZE), *found = malloc((size_t)BUFFERS * SIZE);
    struct fl_io_file *file = io_open(world, "file", FL_IO_READ | FL_IO_WRITE | FL_IO_CREATE);
    for (size_t k = 0; k < (size_t)BUFFERS * SIZE; k++)
        data[k] = (char)(k * 2654435761u >> 24);
    for (size_t k = 0; k < BUFFERS; k++)
        buffers[k] = (struct fl_io_buffer){data + k * SIZE, SIZE}; /* Nineteen megabytes. */
    assert_int_equal(io_write(world, file, data, 4 << 20, 7, true), 4 << 20);
    assert_int_equal(written_by(world), 1); /* That much is one piece. */
    world->io->vtable->write(world->io, &op, file, buffers, BUFFERS, 7, true);
    assert_int_equal(world->io->vtable->wait(world->io, &op), BUFFERS * SIZE);
    assert_int_equal(written_by(world), 1 + 5);
    assert_int_equal(io_read(world, file, found, (size_t)BUFFERS * SIZE, 7), BUFFERS * SIZE);
    assert_memory_equal(found, data, (size_t)BUFFERS * SIZE);
    world->io->vtable->allocate(world->io, &op, file, 30 << 20);
    assert_int_equal(world->io->vtable->wait(world->io, &op), FL_OK);
    assert_in_range(written_by(world), 1 + 5 + 1, 1 + 5 + 3);
    io_close(world, file);
    free(data);
    free(found);
}

struct missed {
    uint32_t streams, closed;
};

static void note_accept(void *context, struct fl_io_stream *stream)
{
    struct missed *missed = context;
    missed->streams += stream != NULL;
    missed->closed += stream == NULL;
}

/* Whoever listens hears of each, and can say so. */
static void test_a_connection_for_which_there_is_no_descriptor_is_told(void **state)
{
    struct io_world *world = *state;
    struct fl_io_listener *listener;
    struct missed missed = {0};
    struct sockaddr_in to = {.sin_family = AF_INET};
    char address[FL_ADDRESS_MAX];
    int taken[256], count = 0, client = socket(AF_INET, SOCK_STREAM, 0);
    struct rlimit before, small;
    assert_int_equal(
        world->io->vtable->listen(world->io, &listener, "127.0.0.1:0", false, note_accept, &missed), FL_OK);
    world->io->vtable->local_address(world->io, listener, address, sizeof address);
    to.sin_port = htons((uint16_t)strtoul(strrchr(address, ':') + 1, NULL, 10));
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    small = before;
    small.rlim_cur = 128;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &small), 0);
    while (count < 256 && (taken[count] = dup(client)) >= 0)
        count++;
    int connected = connect(client, (struct sockaddr *)&to, sizeof to);
    for (int k = 0; k < 1000 && missed.closed == 0 && missed.streams == 0; k++)
        io_turn(world);
    while (count > 0)
        close(taken[--count]);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
    close(client);
    world->io->vtable->close_listener(world->io, listener);
    assert_int_equal(connected, 0);
    assert_int_equal(missed.closed, 1);
    assert_int_equal(missed.streams, 0);
}

/* A stream whose other end is a socket of the test's own, on which it sends what time it is. */
struct timed {
    struct io_world *world;
    struct fl_io_stream *stream;
    int socket;
    struct timed *other;    /* In the midst of whose turn this one sends, or NULL. */
    bool is_told, is_stale; /* The engine's time was before that. */
};

static fl_time_us true_time_us(void)
{
    struct timespec time;
    clock_gettime(CLOCK_BOOTTIME, &time);
    return (fl_time_us)time.tv_sec * 1000000 + (fl_time_us)time.tv_nsec / 1000;
}

static void send_time(const struct timed *timed)
{
    fl_time_us stamp = true_time_us();
    assert_int_equal(write(timed->socket, &stamp, sizeof stamp), sizeof stamp);
}

static void on_time(void *context, const void *data, size_t size)
{
    struct timed *timed = context;
    fl_time_us now = timed->world->io->vtable->now(timed->world->io), stamp;
    assert_int_equal(size % sizeof stamp, 0);
    if (size == 0)
        return;
    memcpy(&stamp, (const char *)data + size - sizeof stamp, sizeof stamp);
    timed->is_stale |= now < stamp;
    timed->is_told = true;
    if (timed->other) {
        usleep(20000);
        send_time(timed->other);
    }
}

static void on_time_error(void *context, int error)
{
    (void)context;
    (void)error;
}

static void timed_open(struct io_world *world, struct io_server *server, struct timed *timed)
{
    const struct fl_io_stream_events events = {
        .on_data = on_time, .on_error = on_time_error, .context = timed};
    struct sockaddr_in to = {.sin_family = AF_INET};
    to.sin_port = htons((uint16_t)strtoul(strrchr(server->address, ':') + 1, NULL, 10));
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    *timed = (struct timed){.world = world, .socket = socket(AF_INET, SOCK_STREAM, 0)};
    server->has_stream = false;
    assert_int_equal(connect(timed->socket, (struct sockaddr *)&to, sizeof to), 0);
    io_await(world, &server->has_stream);
    timed->stream = server->stream;
    world->io->vtable->start(world->io, timed->stream, &events, 1000);
}

static void timed_close(struct timed *timed)
{
    struct fl_io_op op = {0};
    timed->world->io->vtable->close(timed->world->io, &op, timed->stream);
    assert_int_equal(timed->world->io->vtable->wait(timed->world->io, &op), FL_OK);
    close(timed->socket);
}

/* What is set of the socket at the other end of `client`, which is one of this process. */
static int option_of_other_end(int client, int level, int option)
{
    struct sockaddr_in own = {0}, peer;
    socklen_t size = sizeof own;
    assert_int_equal(getsockname(client, (struct sockaddr *)&own, &size), 0);
    for (int k = 3; k < 1024; k++) {
        int value = -1;
        size = sizeof peer;
        if (getpeername(k, (struct sockaddr *)&peer, &size) != 0 || peer.sin_port != own.sin_port)
            continue;
        size = sizeof value;
        assert_int_equal(getsockopt(k, level, option, &value, &size), 0);
        return value;
    }
    return -1;
}

static void test_who_is_silent_is_asked_whether_it_is_there(void **state)
{
    struct io_world *world = *state;
    struct io_server server;
    struct timed before, after, last;
    io_server_open(world, &server, false);
    timed_open(world, &server, &before);
    world->io->vtable->keep_alive(world->io, 60);
    timed_open(world, &server, &after);
    world->io->vtable->keep_alive(world->io, 0);
    timed_open(world, &server, &last);
    assert_int_equal(option_of_other_end(before.socket, SOL_SOCKET, SO_KEEPALIVE), 0);
    assert_int_equal(option_of_other_end(after.socket, SOL_SOCKET, SO_KEEPALIVE), 1);
    assert_int_equal(option_of_other_end(after.socket, IPPROTO_TCP, TCP_KEEPIDLE), 60);
    assert_int_equal(option_of_other_end(after.socket, IPPROTO_TCP, TCP_KEEPINTVL), 20);
    assert_int_equal(option_of_other_end(after.socket, IPPROTO_TCP, TCP_KEEPCNT), 3);
    assert_int_equal(option_of_other_end(last.socket, SOL_SOCKET, SO_KEEPALIVE), 0);
    timed_close(&before);
    timed_close(&after);
    timed_close(&last);
    io_server_close(&server);
}

static void look_at_the_clock(void *context)
{
    struct io_world *world = context;
    (void)world->io->vtable->now(world->io);
}

/* The engine sleeps meanwhile, unless something happens. */
static void let_pass(struct io_world *world, fl_time_us time)
{
    struct fl_io_op op = {0};
    world->io->vtable->timer(world->io, &op, world->io->vtable->now(world->io) + time);
    assert_int_equal(world->io->vtable->wait(world->io, &op), FL_OK);
}

/* What arrives may say what time it was when it was sent: for whoever reads it, that is past. The engine may
 * keep the time for a while, but not over its sleep, nor while what it calls takes its time. */
static void test_the_time_is_not_before_what_arrives_was_sent(void **state)
{
    struct io_world *world = *state;
    struct io_server server;
    struct timed one, two;
    io_server_open(world, &server, false);
    timed_open(world, &server, &one);
    timed_open(world, &server, &two);
    __atomic_store_n(&has_no_ticks, true, __ATOMIC_RELAXED);
    world->io->vtable->add_flush(world->io, look_at_the_clock, world);
    pid_t child = fork();
    if (child == 0) {
        usleep(50000);
        send_time(&one);
        _exit(0);
    }
    while (!one.is_told)
        let_pass(world, 200000);
    bool is_over_sleep = one.is_stale;

    one.is_told = one.is_stale = false;
    one.other = &two;
    two.other = &one;
    send_time(&one);
    send_time(&two); /* Both are there when the engine looks. */
    while (!(one.is_told && two.is_told))
        io_turn(world);
    one.other = two.other = NULL; /* What they said to each other may still be on its way. */
    world->io->vtable->remove_flush(world->io, look_at_the_clock, world);
    timed_close(&one);
    timed_close(&two);
    io_server_close(&server);
    assert_int_equal(waitpid(child, NULL, 0), child);
    assert_false(is_over_sleep);
    assert_false(one.is_stale || two.is_stale);
}

struct timed_accept {
    struct io_world *world;
    struct fl_io_stream *stream;
    fl_time_us at;
};

static void note_time(void *context, struct fl_io_stream *stream)
{
    struct timed_accept *accepted = context;
    accepted->at = accepted->world->io->vtable->now(accepted->world->io);
    accepted->stream = stream;
}

/* Limits that begin with it are not shorter by the engine's sleep. */
static void test_the_time_is_not_before_who_is_accepted_connected(void **state)
{
    struct io_world *world = *state;
    struct timed_accept accepted = {.world = world};
    struct fl_io_listener *listener;
    struct fl_io_op op = {0};
    struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    char address[FL_ADDRESS_MAX];
    int times[2];
    fl_time_us stamp = 0;
    __atomic_store_n(&has_no_ticks, true, __ATOMIC_RELAXED);
    assert_int_equal(pipe(times), 0);
    assert_int_equal(
        world->io->vtable->listen(world->io, &listener, "127.0.0.1:0", false, note_time, &accepted), FL_OK);
    world->io->vtable->local_address(world->io, listener, address, sizeof address);
    to.sin_port = htons((uint16_t)strtoul(strrchr(address, ':') + 1, NULL, 10));
    world->io->vtable->add_flush(world->io, look_at_the_clock, world);
    pid_t child = fork();
    if (child == 0) {
        usleep(50000);
        stamp = true_time_us();
        int sent = (int)write(times[1], &stamp, sizeof stamp);
        _exit(sent + connect(socket(AF_INET, SOCK_STREAM, 0), (struct sockaddr *)&to, sizeof to));
    }
    while (!accepted.stream)
        let_pass(world, 200000);
    world->io->vtable->remove_flush(world->io, look_at_the_clock, world);
    world->io->vtable->close(world->io, &op, accepted.stream);
    int closed = (int)world->io->vtable->wait(world->io, &op);
    world->io->vtable->close_listener(world->io, listener);
    assert_int_equal(waitpid(child, NULL, 0), child);
    assert_int_equal(closed, FL_OK);
    assert_int_equal(read(times[0], &stamp, sizeof stamp), sizeof stamp);
    close(times[0]);
    close(times[1]);
    assert_true(accepted.at >= stamp);
}

/* Else a key lives as much longer as the machine slept. */
static void test_time_goes_on_while_the_machine_is_suspended(void **state)
{
    struct io_world *world = *state;
    const struct fl_io_vtable *io = world->io->vtable;
    struct fl_io_op near = {0}, far = {0};
    fl_time_us begun = io->now(world->io), hour = 3600 * (fl_time_us)1000000;
    io->timer(world->io, &near, begun + 100000);
    io->timer(world->io, &far, begun + hour);
    io_turn(world);
    __atomic_fetch_add(&suspended_s, 3600, __ATOMIC_RELAXED);
    assert_int_equal(io->wait(world->io, &near), FL_OK);
    fl_time_us now = io->now(world->io);
    if (now < begun + hour) /* Or it would be waited for. */
        io->cancel(world->io, &far);
    assert_int_equal(io->wait(world->io, &far), FL_OK);
    assert_in_range(now, begun + hour, begun + hour + 60 * (fl_time_us)1000000);
}

struct long_call {
    struct fl_io *io;
    fl_time_us took;
};

static void take_long(struct fl_io_op *op)
{
    struct long_call *call = op->owner;
    fl_time_us begun = call->io->vtable->now(call->io);
    usleep(50000);
    call->took = call->io->vtable->now(call->io) - begun;
}

static void test_who_takes_long_in_one_call_sees_it(void **state)
{
    struct io_world *world = *state;
    const struct fl_io_vtable *io = world->io->vtable;
    struct long_call call = {.io = world->io};
    struct fl_io_op op = {.done = take_long, .owner = &call};
    io->timer(world->io, &op, io->now(world->io) + 1000);
    assert_int_equal(io->wait(world->io, &op), FL_OK);
    assert_true(call.took >= 40000);
}

int main(void)
{
#define IO_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down),
    const struct CMUnitTest tests[] = {
        IO_CONTRACT_TESTS(IO_TEST) IO_TEST(test_a_directory_that_may_be_entered_and_not_read_is_synced)
            IO_TEST(test_what_would_make_a_file_larger_than_allowed_is_refused)
                IO_TEST(test_a_large_write_is_counted_as_it_gets_to_the_disk)
                    IO_TEST(test_a_connection_for_which_there_is_no_descriptor_is_told)
                        IO_TEST(test_who_is_silent_is_asked_whether_it_is_there)
                            IO_TEST(test_the_time_is_not_before_what_arrives_was_sent)
                                IO_TEST(test_the_time_is_not_before_who_is_accepted_connected)
                                    IO_TEST(test_time_goes_on_while_the_machine_is_suspended)
                                        IO_TEST(test_who_takes_long_in_one_call_sees_it)
                                            IO_TEST(test_a_file_may_be_larger_than_4_gib)};
    return ENGINES_RUN(tests);
}
