/* io_uring_test.c - what the engine on io_uring does in its own way: writing past the page cache, keeping
 * locks until all is written, and receiving. The contract of fairlead/io.h is tested with that of the engine
 * on libuv. */
#include "support/abort_on_failure.h"
#include "support/forbidden.h"
#include "support/io_contract.h"
#include "support/place.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* Its end is within a block; much for one write. */
enum { FILE_SIZE = 2500 * 1000, BLOCK = 4096, WRITE_MAX = 36 * BLOCK };

struct ringed {
    struct io_world world;
    struct place place;
};

static int set_up(void **state)
{
    struct ringed *ringed = calloc(1, sizeof *ringed);
    *state = &ringed->world;
    place_make(&ringed->place);
    snprintf(ringed->world.directory, sizeof ringed->world.directory, "%s", ringed->place.path);
    return fl_io_uring_create(&ringed->world.io);
}

static int tear_down(void **state)
{
    struct ringed *ringed = *state;
    fl_io_uv_destroy(ringed->world.io);
    place_remove(&ringed->place);
    free(ringed);
    return 0;
}

/* A file that was used before, and what is in it. */
static struct fl_io_file *open_used(struct io_world *world, char **twin)
{
    struct fl_io_file *file = io_open(world, "log", FL_IO_READ | FL_IO_WRITE | FL_IO_CREATE);
    *twin = malloc(FILE_SIZE);
    for (int k = 0; k < FILE_SIZE; k++)
        (*twin)[k] = (char)(k * 31 / 7);
    assert_int_equal(io_write(world, file, *twin, FILE_SIZE, 0, true), FILE_SIZE);
    return file;
}

static void assert_same(struct io_world *world, struct fl_io_file *file, const char *twin, size_t size)
{
    char *found = malloc(FILE_SIZE);
    assert_int_equal(io_read(world, file, found, FILE_SIZE, 0), size);
    assert_memory_equal(found, twin, size);
    free(found);
}

/* Some file systems refuse it. */
static bool may_be_direct(const struct io_world *world)
{
    int descriptor = open(io_path(world, "log").text, O_WRONLY | O_DIRECT | O_CLOEXEC);
    if (descriptor >= 0)
        close(descriptor);
    return descriptor >= 0;
}

static bool has_direct_descriptor(void)
{
    for (int k = 3; k < 256; k++) {
        int flags = fcntl(k, F_GETFL);
        if (flags >= 0 && flags & O_DIRECT)
            return true;
    }
    return false;
}

/* As the log writes: with zeros up to the end of the block. */
static void append(struct io_world *world, struct fl_io_file *file, char *twin, size_t at, size_t size,
                   int byte)
{
    size_t whole = (at + size + BLOCK - 1) / BLOCK * BLOCK - at;
    memset(twin + at, 0, whole);
    memset(twin + at, byte, size);
    assert_int_equal(io_write(world, file, twin + at, whole, at, true), whole);
}

static void test_a_used_file_keeps_what_lies_around_durable_writes(void **state)
{
    struct io_world *world = *state;
    char *twin;
    struct fl_io_file *file = open_used(world, &twin);
    unsigned seed = 7;
    size_t at = 0;
    for (int k = 0; k < 900; k++) {
        size_t size = 1 + (size_t)rand_r(&seed) % (k % 8 == 0 ? WRITE_MAX : 900);
        if (k % 7 == 0) /* A little before the last write, or behind it. */
            at = (at > BLOCK ? at - BLOCK : 0) + (size_t)rand_r(&seed) % (2 * BLOCK);
        if (at + size + BLOCK > FILE_SIZE || k % 50 == 49)
            at = (size_t)rand_r(&seed) % (FILE_SIZE - WRITE_MAX - BLOCK);
        if (k % 9 == 0) {
            memset(twin + at, k, size);
            assert_int_equal(io_write(world, file, twin + at, size, at, k % 2 == 0), size);
        } else {
            size = k % 11 == 0 ? BLOCK - at % BLOCK : size;
            append(world, file, twin, at, size, k);
        }
        at += size;
        if (k % 20 == 0)
            assert_same(world, file, twin, FILE_SIZE);
    }
    assert_same(world, file, twin, FILE_SIZE);
    bool is_direct = has_direct_descriptor(), may_be = may_be_direct(world);
    io_close(world, file);
    free(twin);
    assert_int_equal(is_direct, may_be);
    assert_false(has_direct_descriptor());
}

/* Bytes that this process has read and written by calls of the system; those of a ring are not among them. */
static unsigned long long count_bytes_called(void)
{
    char line[64];
    unsigned long long count = 0;
    FILE *file = fopen("/proc/self/io", "re");
    while (file && fgets(line, sizeof line, file))
        if (strncmp(line + 1, "char:", 5) == 0)
            count += strtoull(line + 6, NULL, 10);
    if (file)
        (void)fclose(file);
    return count;
}

static void test_a_log_is_written_without_a_thread_and_nothing_is_read(void **state)
{
    struct io_world *world = *state;
    char *twin;
    struct fl_io_file *file = open_used(world, &twin);
    append(world, file, twin, 0, 100, 1);
    unsigned long long before = count_bytes_called();
    for (size_t k = 0; k < 20; k++)
        append(world, file, twin, 100 + k * 100000, 100000, (int)k);
    if (may_be_direct(world))
        assert_in_range(count_bytes_called() - before, 0, BLOCK - 1);
    assert_same(world, file, twin, FILE_SIZE);
    io_close(world, file);
    free(twin);
}

/* As the log writes into reserved space. The new bytes may be zeros too, and end at any place of a block. */
static void test_a_log_continues_before_its_blocks_of_zeros(void **state)
{
    enum { AHEAD = 5 };
    static const char zeros[BLOCK];
    struct io_world *world = *state;
    char *twin;
    struct fl_io_file *file = open_used(world, &twin);
    unsigned long long before = 0;
    unsigned seed = 3;
    for (size_t k = 0, at = 0, size; k < 200; k++, at += size) {
        size = k % 7 == 6 ? BLOCK - at % BLOCK : 1 + (size_t)rand_r(&seed) % (2 * BLOCK);
        const size_t whole = (at + size + BLOCK - 1) / BLOCK * BLOCK - at, ahead = k % 3 == 0 ? AHEAD : 0;
        struct fl_io_buffer buffers[1 + AHEAD] = {{twin + at, whole}};
        struct fl_io_op op = {0};
        memset(twin + at, 0, whole + ahead * BLOCK);
        memset(twin + at, k % 5 == 4 ? 0 : (int)k + 1, size);
        for (size_t place = 1; place <= ahead; place++)
            buffers[place] = (struct fl_io_buffer){zeros, BLOCK};
        world->io->vtable->write(world->io, &op, file, buffers, (uint32_t)(1 + ahead), at, true);
        assert_int_equal(world->io->vtable->wait(world->io, &op), whole + ahead * BLOCK);
        before = k == 0 ? count_bytes_called() : before;
    }
    if (may_be_direct(world))
        assert_in_range(count_bytes_called() - before, 0, BLOCK - 1);
    assert_same(world, file, twin, FILE_SIZE);
    io_close(world, file);
    free(twin);
}

static void test_a_stale_page_replaces_nothing_that_was_written_directly(void **state)
{
    struct io_world *world = *state;
    char *twin;
    struct fl_io_file *file = open_used(world, &twin);
    append(world, file, twin, 0, 100, 1);
    append(world, file, twin, 100, 100, 2);
    int other = open(io_path(world, "log").text, O_WRONLY | O_CLOEXEC);
    if (may_be_direct(world))
        assert_int_equal(pwrite(other, "stale", 5, 150), 5);
    close(other);
    append(world, file, twin, 200, 2200000, 3); /* Too much for a direct write. */
    append(world, file, twin, 2200200, 100, 4);
    assert_same(world, file, twin, FILE_SIZE);
    io_close(world, file);
    free(twin);
}

static void test_writes_at_once_into_one_block_all_count(void **state)
{
    enum { COUNT = 200, SIZE = 30 };
    struct io_world *world = *state;
    struct fl_io_op ops[COUNT] = {0};
    char *twin;
    struct fl_io_file *file = open_used(world, &twin);
    char *data = malloc((size_t)COUNT * BLOCK);
    for (int k = 0; k < COUNT; k++) {
        const struct fl_io_buffer buffer = {.data = memset(data + k * BLOCK, k, BLOCK),
                                            .size = (size_t)(BLOCK - k * SIZE % BLOCK)};
        memset(twin + k * SIZE, k, buffer.size);
        world->io->vtable->write(world->io, &ops[k], file, &buffer, 1, (uint64_t)(k * SIZE), k % 3 != 0);
    }
    for (int k = 0; k < COUNT; k++)
        assert_int_equal(world->io->vtable->wait(world->io, &ops[k]), BLOCK - k * SIZE % BLOCK);
    free(data);
    assert_same(world, file, twin, FILE_SIZE);
    io_close(world, file);
    free(twin);
}

/* What is in memory of it no longer counts then. */
static void test_a_file_that_is_cut_and_grows_holds_zeros(void **state)
{
    struct io_world *world = *state;
    struct fl_io_op op = {0};
    char *twin;
    struct fl_io_file *file = open_used(world, &twin);
    append(world, file, twin, 5000, 1, 'a');
    world->io->vtable->truncate(world->io, &op, file, 4000);
    assert_int_equal(world->io->vtable->wait(world->io, &op), FL_OK);
    world->io->vtable->allocate(world->io, &op, file, 100000);
    assert_int_equal(world->io->vtable->wait(world->io, &op), FL_OK);
    memset(twin + 4000, 0, 96000);
    append(world, file, twin, 6000, 1, 'b');
    assert_same(world, file, twin, 100000);
    io_close(world, file);
    free(twin);
}

/* Writes without end, until it is killed. Sends a byte to `begun` after the first write. */
static void write_for_ever(const struct io_world *world, int begun)
{
    struct io_world own = *world;
    struct fl_io_op op = {0};
    char *twin;
    if (fl_io_uring_create(&own.io) != FL_OK)
        _exit(1);
    own.io->vtable->lock(own.io, &op, io_path(&own, "lock").text);
    if (own.io->vtable->wait(own.io, &op) != FL_OK)
        _exit(1);
    struct fl_io_file *file = open_used(&own, &twin);
    for (uint64_t k = 0;; k++) {
        (void)io_write(&own, file, twin, WRITE_MAX, k % (FILE_SIZE / WRITE_MAX) * WRITE_MAX, true);
        if (k == 0 && write(begun, "", 1) != 1)
            _exit(1);
    }
}

static void kill_a_writer(const struct io_world *world)
{
    int begun[2];
    char byte;
    assert_int_equal(pipe(begun), 0);
    pid_t child = fork();
    if (child == 0)
        write_for_ever(world, begun[1]);
    close(begun[1]);
    assert_int_equal(read(begun[0], &byte, 1), 1);
    close(begun[0]);
    assert_int_equal(kill(child, SIGKILL), 0);
    assert_int_equal(waitpid(child, NULL, 0), child);
}

/* Returns how often the engine gave up waiting for the lock before it got it. */
static int take_the_lock(struct io_world *world)
{
    for (int given_up = 0; given_up < 300; given_up++) {
        struct fl_io_op op = {0};
        world->io->vtable->lock(world->io, &op, io_path(world, "lock").text);
        int result = world->io->vtable->wait(world->io, &op);
        if (result == FL_OK) {
            io_close(world, op.file);
            return given_up;
        }
        assert_int_equal(result, FL_ELOCKED);
    }
    fail_msg("the lock does not become free");
    return -1;
}

/* On a busy machine the kernel may free the lock before this test looks, or after the engine has given up. So
 * the test repeats until it has seen a lock that was still held, and for which the engine waited. */
static void test_the_lock_of_a_process_that_was_killed_outlives_its_writes(void **state)
{
    struct io_world *world = *state;
    for (int k = 0; k < 100; k++) {
        kill_a_writer(world);
        int lock = open(io_path(world, "lock").text, O_RDWR | O_CREAT | O_CLOEXEC, 0640);
        bool is_held = flock(lock, LOCK_EX | LOCK_NB) != 0;
        close(lock);
        if (take_the_lock(world) == 0 && is_held)
            return;
    }
    fail_msg("the lock was never held after the kill, or the engine never waited for it");
}

/* As a client does that looks for the end before it sends anything more. */
static void *read_answer(void *context)
{
    char data[16];
    int end = *(int *)context;
    bool is_whole = recv(end, data, sizeof data, 0) == 6 && recv(end, data, sizeof data, MSG_DONTWAIT) == 0;
    return is_whole ? context : NULL;
}

/* Past the engine; `end` is the side that it has. */
static int dial(struct io_world *world, struct io_server *server, struct io_end *end)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int client = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    address.sin_port = htons((uint16_t)strtoul(strchr(server->address, ':') + 1, NULL, 10));
    server->has_stream = false;
    assert_int_equal(connect(client, (const struct sockaddr *)&address, sizeof address), 0);
    io_await(world, &server->has_stream);
    *end = (struct io_end){.world = world, .stream = server->stream};
    io_end_start(end, 100);
    return client;
}

static void test_the_end_comes_with_the_last_bytes(void **state)
{
    struct io_world *world = *state;
    const struct fl_io_buffer buffer = {.data = "answer", .size = 6};
    const struct timeval patience = {.tv_sec = 10};
    struct io_server server;
    io_server_open(world, &server, false);
    for (int k = 0; k < 100; k++) {
        struct io_end end;
        struct fl_io_op sent = {0}, ended = {0};
        pthread_t reader;
        void *is_whole;
        int client = dial(world, &server, &end);
        assert_int_equal(setsockopt(client, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience), 0);
        assert_int_equal(pthread_create(&reader, NULL, read_answer, &client), 0);
        world->io->vtable->send(world->io, &sent, end.stream, &buffer, 1);
        world->io->vtable->shutdown(world->io, &ended, end.stream);
        assert_int_equal(pthread_join(reader, &is_whole),
                         0); /* Both have left before the engine's next turn. */
        assert_int_equal(world->io->vtable->wait(world->io, &sent), FL_OK);
        assert_int_equal(world->io->vtable->wait(world->io, &ended), FL_OK);
        assert_non_null(is_whole);
        io_end_close(&end);
        close(client);
    }
    io_server_close(&server);
}

/* A first small message makes it a stream that is received with multishot. */
static int dial_and_greet(struct io_world *world, struct io_server *server, struct io_end *end,
                          uint64_t credit)
{
    int client = dial(world, server, end);
    world->io->vtable->add_credit(world->io, end->stream, credit - 100);
    assert_int_equal(send(client, "a", 1, 0), 1);
    io_await(world, &end->has_data);
    io_turn(world);
    return client;
}

static void test_an_end_or_a_reset_right_behind_bytes_is_told(void **state)
{
    struct io_world *world = *state;
    struct io_server server;
    io_server_open(world, &server, false);
    for (int resets = 0; resets < 2; resets++) {
        const struct linger linger = {.l_onoff = resets};
        struct io_end end;
        int client = dial_and_greet(world, &server, &end, 100000);
        assert_int_equal(setsockopt(client, SOL_SOCKET, SO_LINGER, &linger, sizeof linger), 0);
        assert_int_equal(send(client, "b", 1, 0), 1);
        close(client);
        io_await(world, resets ? &end.is_broken : &end.is_ended);
        assert_in_range(end.size, 2 - resets, 2);
        io_end_close(&end);
    }
    io_server_close(&server);
}

static void test_much_behind_little_comes_in_order_and_within_credit(void **state)
{
    struct io_world *world = *state;
    struct io_server server;
    char data[60000];
    uint64_t beyond = 0;
    for (size_t k = 0; k < sizeof data; k++)
        data[k] = (char)(k % 251);
    io_server_open(world, &server, false);
    for (uint64_t credit = 16385; credit < sizeof data; credit += credit % 2 ? 1 : 8191) {
        struct io_end end;
        int client = dial_and_greet(world, &server, &end, credit);
        assert_int_equal(send(client, data, sizeof data, 0), sizeof data);
        close(client);
        while (end.size < credit) {
            end.has_data = false;
            io_await(world, &end.has_data);
        }
        io_turn(world);
        beyond += end.size - credit;
        world->io->vtable->add_credit(world->io, end.stream, sizeof data);
        io_await(world, &end.is_ended);
        assert_int_equal(end.size, 1 + sizeof data);
        assert_memory_equal(end.data + 1, data, sizeof data);
        io_end_close(&end);
    }
    io_server_close(&server);
    assert_int_equal(beyond, 0);
}

static void give_one_byte_once(void *context, const void *data, size_t size)
{
    struct io_end *end = context;
    (void)data;
    if (end->size == 0)
        end->world->io->vtable->add_credit(end->world->io, end->stream, 1);
    end->size += size;
    end->has_data = end->size > 30000;
}

static void test_credit_given_amid_much_is_used_once(void **state)
{
    static const char data[60000];
    const struct fl_io_buffer buffer = {.data = data, .size = sizeof data};
    struct io_world *world = *state;
    struct io_server server;
    struct io_end client, end;
    struct fl_io_op sent = {0};
    const struct fl_io_stream_events events = {.on_data = give_one_byte_once, .context = &end};
    io_server_open(world, &server, false);
    io_connect(world, &server, &client, &end);
    world->io->vtable->send(world->io, &sent, client.stream, &buffer, 1);
    assert_int_equal(world->io->vtable->wait(world->io, &sent), FL_OK);
    world->io->vtable->start(world->io, end.stream, &events, 30000);
    io_await(world, &end.has_data);
    io_turn(world);
    io_end_close(&end);
    io_end_close(&client);
    io_server_close(&server);
    assert_int_equal(end.size, 30001);
}

static void test_where_io_uring_is_forbidden_that_is_said_and_libuv_works(void **state)
{
    int status;
    (void)state;
    pid_t child = fork();
    if (child == 0) {
        struct fl_io *io;
        bool is_refused = forbid_io_uring() && fl_io_uring_create(&io) == FL_EPERM && !io;
        _exit(is_refused && fl_io_uv_create(&io) == FL_OK ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

int main(void)
{
    struct fl_io *io;
    int result = fl_io_uring_create(&io);
    if (result != FL_OK) {
        printf("skipped: the kernel refuses io_uring: %s\n", fl_error_text(result));
        return 0;
    }
    fl_io_uv_destroy(io);
#define IO_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        IO_TEST(test_a_used_file_keeps_what_lies_around_durable_writes),
        IO_TEST(test_a_stale_page_replaces_nothing_that_was_written_directly),
        IO_TEST(test_a_log_continues_before_its_blocks_of_zeros),
        IO_TEST(test_writes_at_once_into_one_block_all_count),
        IO_TEST(test_a_file_that_is_cut_and_grows_holds_zeros),
        IO_TEST(test_the_end_comes_with_the_last_bytes),
        IO_TEST(test_a_log_is_written_without_a_thread_and_nothing_is_read),
        IO_TEST(test_an_end_or_a_reset_right_behind_bytes_is_told),
        IO_TEST(test_much_behind_little_comes_in_order_and_within_credit),
        IO_TEST(test_credit_given_amid_much_is_used_once),
        IO_TEST(test_the_lock_of_a_process_that_was_killed_outlives_its_writes),
        cmocka_unit_test(test_where_io_uring_is_forbidden_that_is_said_and_libuv_works),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
