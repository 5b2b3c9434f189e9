/* io_threads_test.c - other threads have their calls made on the engine's, and hear at once if they make them
 * themselves. */
#include "support/engines.h"
#include "support/io_contract.h"
#include "support/place.h"

#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum { PORT = 24100 };

static int set_up(void **state)
{
    struct io_world *world = calloc(1, sizeof *world);
    *state = world;
    return engines_create(&world->io);
}

static int tear_down(void **state)
{
    struct io_world *world = *state;
    fl_io_uv_destroy(world->io);
    free(world);
    return 0;
}

/* ------------------------------------------------------------------------------------------------ posting */

enum { THREADS = 4, CALLS = 5000 };

struct count {
    struct fl_io *io;
    pthread_t engine;
    uint32_t calls;
    bool is_elsewhere, is_disordered;
};

struct poster {
    struct count *count;
    pthread_t thread;
    uint32_t next;
    struct numbered {
        struct poster *poster;
        uint32_t number;
    } calls[CALLS];
};

static void count_call(void *context)
{
    struct numbered *call = context;
    struct count *count = call->poster->count;
    count->is_elsewhere |= !pthread_equal(pthread_self(), count->engine);
    count->is_disordered |= call->number != call->poster->next++;
    if (++count->calls == THREADS * CALLS)
        fl_io_uv_stop(count->io);
}

static void *post_all(void *context)
{
    struct poster *poster = context;
    for (uint32_t k = 0; k < CALLS; k++) {
        poster->calls[k] = (struct numbered){.poster = poster, .number = k};
        if (fl_io_uv_post(poster->count->io, count_call, &poster->calls[k]) != FL_OK)
            abort();
    }
    return NULL;
}

static void test_calls_run_on_the_engines_thread_in_each_posters_order(void **state)
{
    struct io_world *world = *state;
    struct count count = {.io = world->io, .engine = pthread_self()};
    struct poster *posters = calloc(THREADS, sizeof *posters);
    for (int k = 0; k < THREADS; k++) {
        posters[k].count = &count;
        assert_int_equal(pthread_create(&posters[k].thread, NULL, post_all, &posters[k]), 0);
    }
    fl_io_uv_run(world->io);
    for (int k = 0; k < THREADS; k++)
        pthread_join(posters[k].thread, NULL);
    free(posters);
    assert_int_equal(count.calls, THREADS * CALLS);
    assert_false(count.is_elsewhere);
    assert_false(count.is_disordered);
}

struct nesting {
    struct fl_io *io;
    bool is_within, was_within, is_flushed_since;
    uint32_t calls;
};

static void look_and_post_again(void *context)
{
    struct nesting *nesting = context;
    nesting->was_within |= nesting->is_within;
    nesting->is_within = true;
    nesting->is_flushed_since = false;
    if (++nesting->calls < 5)
        assert_int_equal(fl_io_uv_post(nesting->io, look_and_post_again, nesting), FL_OK);
    nesting->is_within = false;
}

static void post_within(struct fl_io_op *op)
{
    struct nesting *nesting = op->owner;
    nesting->is_within = true;
    assert_int_equal(fl_io_uv_post(nesting->io, look_and_post_again, nesting), FL_OK);
    nesting->is_within = false;
}

static void note_flush(void *context)
{
    struct nesting *nesting = context;
    nesting->is_flushed_since = true;
}

static void test_no_call_runs_within_another_callback_and_a_flush_follows(void **state)
{
    struct io_world *world = *state;
    struct nesting nesting = {.io = world->io};
    struct fl_io_op op = {.done = post_within, .owner = &nesting};
    world->io->vtable->add_flush(world->io, note_flush, &nesting);
    world->io->vtable->timer(world->io, &op, 0);
    for (int k = 0; k < 1000 && nesting.calls < 5; k++)
        io_turn(world);
    world->io->vtable->remove_flush(world->io, note_flush, &nesting);
    assert_int_equal(nesting.calls, 5);
    assert_false(nesting.was_within);
    assert_true(nesting.is_flushed_since);
}

static void add_one(void *context)
{
    ++*(uint32_t *)context;
}

static void test_calls_run_while_the_engine_waits(void **state)
{
    struct io_world *world = *state;
    struct fl_io_op op = {0};
    uint32_t calls = 0;
    assert_int_equal(fl_io_uv_post(world->io, add_one, &calls), FL_OK);
    assert_int_equal(calls, 0);
    world->io->vtable->timer(world->io, &op, world->io->vtable->now(world->io) + 20000);
    assert_int_equal(world->io->vtable->wait(world->io, &op), FL_OK);
    assert_int_equal(calls, 1);
}

static void post_from_completion(struct fl_io_op *op)
{
    static uint32_t calls;
    assert_int_equal(fl_io_uv_post(op->owner, add_one, &calls), FL_OK);
}

/* A post does not wake a loop that is awake. */
static void test_a_call_that_a_wait_leaves_behind_makes_the_descriptor_readable(void **state)
{
    struct fl_io *io = ((struct io_world *)*state)->io;
    struct pollfd readable = {.fd = fl_io_uv_fd(io), .events = POLLIN};
    struct fl_io_op op = {.done = post_from_completion, .owner = io};
    while (poll(&readable, 1, 0) == 1)
        (void)fl_io_uv_turn(io);
    io->vtable->timer(io, &op, 0);
    assert_int_equal(io->vtable->wait(io, &op), FL_OK);
    assert_int_equal(poll(&readable, 1, 10000), 1);
}

/* Without a leak, which the address sanitizer would tell. */
static void test_a_turn_runs_what_was_posted_and_the_engines_end_does_not(void **state)
{
    struct fl_io *io;
    uint32_t calls = 0;
    (void)state;
    assert_int_equal(engines_create(&io), FL_OK);
    assert_int_equal(fl_io_uv_post(io, add_one, &calls), FL_OK);
    assert_int_equal(fl_io_uv_post(io, add_one, &calls), FL_OK);
    (void)fl_io_uv_turn(io);
    assert_int_equal(calls, 2);
    assert_int_equal(fl_io_uv_post(io, add_one, &calls), FL_OK);
    fl_io_uv_destroy(io);
    assert_int_equal(calls, 2);
}

/* ------------------------------------------------------------------------------------------ running again */

static void stop(void *context)
{
    fl_io_uv_stop(context);
}

static void note_done(struct fl_io_op *op)
{
    *(bool *)op->owner = true;
}

static void test_the_engine_runs_again_after_it_was_stopped(void **state)
{
    struct io_world *world = *state;
    const struct fl_io_vtable *io = world->io->vtable;
    bool is_done = false;
    struct fl_io_op op = {.done = note_done, .owner = &is_done};
    fl_time_us begun = io->now(world->io);
    io->timer(world->io, &op, begun + 50000);
    fl_io_uv_stop(world->io); /* Before anybody runs it. */
    fl_io_uv_run(world->io);
    for (int k = 0; k < 3; k++) {
        assert_false(io->is_stopping(world->io));
        assert_int_equal(fl_io_uv_post(world->io, stop, world->io), FL_OK);
        fl_io_uv_run(world->io);
    }
    assert_true(is_done == (io->now(world->io) - begun > 50000)); /* None of this took long. */
    while (!is_done) {
        assert_int_equal(fl_io_uv_post(world->io, stop, world->io), FL_OK);
        fl_io_uv_run(world->io);
    }
    assert_true(io->now(world->io) - begun >= 50000);
}

static void *post_the_end(void *context)
{
    struct fl_io *io = context;
    if (fl_io_uv_post(io, stop, io) != FL_OK)
        abort();
    return NULL;
}

/* The engine may be gone before who posted that has returned. */
static void test_what_is_posted_may_end_the_engine(void **state)
{
    (void)state;
    for (int k = 0; k < 200; k++) {
        struct fl_io *io;
        pthread_t thread;
        assert_int_equal(engines_create(&io), FL_OK);
        assert_int_equal(pthread_create(&thread, NULL, post_the_end, io), 0);
        fl_io_uv_run(io);
        fl_io_uv_destroy(io);
        pthread_join(thread, NULL);
    }
}

/* --------------------------------------------------------------------------------------------- one thread */

/* A node of its own, which some thread runs. */
struct owner {
    struct place place;
    struct fl_io *io;
    struct fl_node *node;
    struct fl_request request;
    pthread_t thread;
    uint32_t applied;
    int outcome;
    bool is_closed;
};

static void apply(void *state, const struct fl_entry *entry, struct fl_request *request)
{
    struct owner *owner = state;
    owner->applied += entry->data != NULL;
    if (request)
        fl_io_uv_stop(owner->io);
}

static void answer(void *state, struct fl_request *request, int outcome)
{
    struct owner *owner = state;
    (void)request;
    owner->outcome = outcome;
    fl_io_uv_stop(owner->io);
}

static void notice(void *state, struct fl_node *node)
{
    (void)state;
    (void)node;
}

static void owner_open(struct owner *owner)
{
    const struct fl_machine machine = {.state = owner, .apply = apply, .answer = answer, .notice = notice};
    assert_int_equal(engines_create(&owner->io), FL_OK);
    owner->node = place_open_node(&owner->place, owner->io, &machine, 0, 1, PORT);
}

static void on_closed(void *context)
{
    struct owner *owner = context;
    owner->is_closed = true;
    fl_io_uv_stop(owner->io);
}

static void owner_close(struct owner *owner)
{
    fl_node_close(owner->node, on_closed, owner);
    while (!owner->is_closed)
        fl_io_uv_run(owner->io);
    fl_io_uv_destroy(owner->io);
}

static void *run(void *context)
{
    struct owner *owner = context;
    fl_io_uv_run(owner->io);
    return NULL;
}

static void test_a_node_may_be_opened_run_and_closed_on_different_threads(void **state)
{
    struct owner owner = {0};
    (void)state;
    place_make(&owner.place);
    owner_open(&owner);
    assert_int_equal(fl_node_propose(owner.node, &owner.request, "a", 1), FL_OK);
    assert_int_equal(pthread_create(&owner.thread, NULL, run, &owner), 0);
    pthread_join(owner.thread, NULL);
    assert_int_equal(owner.applied, 1);
    assert_int_equal(fl_node_propose(owner.node, &owner.request, "b", 1), FL_OK);
    fl_io_uv_run(owner.io);
    assert_int_equal(owner.applied, 2);
    owner_close(&owner);
    place_remove(&owner.place);
}

/* What a process says that misuses its node, and ends by it. */
static void last_words(void (*misuse)(struct owner *owner), char *out, size_t size)
{
    struct owner owner = {0};
    int words[2], status;
    size_t used = 0;
    place_make(&owner.place);
    assert_int_equal(pipe(words), 0);
    pid_t child = fork();
    if (child == 0) {
        const struct rlimit none = {0};
        setrlimit(RLIMIT_CORE, &none);
        signal(SIGABRT, SIG_DFL);
        dup2(words[1], STDERR_FILENO);
        owner_open(&owner);
        misuse(&owner);
        _exit(0);
    }
    close(words[1]);
    for (ssize_t got; used < size - 1 && (got = read(words[0], out + used, size - 1 - used)) > 0;)
        used += (size_t)got;
    out[used] = '\0';
    close(words[0]);
    assert_int_equal(waitpid(child, &status, 0), child);
    place_remove(&owner.place);
    if (!WIFSIGNALED(status) || WTERMSIG(status) != SIGABRT)
        fail_msg("it did not end: %s", out);
}

static void set_flag(void *context)
{
    __atomic_store_n((bool *)context, true, __ATOMIC_RELEASE);
}

/* Once this returns, another thread runs the engine. */
static void run_elsewhere(struct owner *owner)
{
    bool is_running = false;
    if (fl_io_uv_post(owner->io, set_flag, &is_running) != FL_OK ||
        pthread_create(&owner->thread, NULL, run, owner) != 0)
        _exit(1);
    while (!__atomic_load_n(&is_running, __ATOMIC_ACQUIRE))
        usleep(1000);
}

static void propose_beside_it(struct owner *owner)
{
    run_elsewhere(owner);
    owner->outcome = fl_node_propose(owner->node, &owner->request, "a", 1);
}

static void wait_beside_it(struct owner *owner)
{
    struct fl_io_op op = {0};
    run_elsewhere(owner);
    (void)owner->io->vtable->wait(owner->io, &op);
}

static void *turn(void *context)
{
    struct owner *owner = context;
    (void)fl_io_uv_turn(owner->io);
    return NULL;
}

/* Most of the time nobody is within a turn. */
static void look_between_turns(struct owner *owner)
{
    struct fl_node_status status;
    if (pthread_create(&owner->thread, NULL, turn, owner) != 0)
        _exit(1);
    pthread_join(owner->thread, NULL);
    fl_node_status(owner->node, &status);
}

static void wait_in_callback(void *context)
{
    struct owner *owner = context;
    char name[FL_NAME_MAX];
    owner->outcome = fl_node_name_in(owner->io, owner->place.path, name);
}

static void wait_within(struct owner *owner)
{
    if (fl_io_uv_post(owner->io, wait_in_callback, owner) == FL_OK)
        fl_io_uv_run(owner->io);
}

static void test_who_calls_from_another_thread_hears_what_to_do(void **state)
{
    char words[1024];
    (void)state;
    last_words(propose_beside_it, words, sizeof words);
    assert_non_null(strstr(words, "fl_node_propose() was called from another thread"));
    assert_non_null(strstr(words, "fl_io_uv_post()"));
    last_words(look_between_turns, words, sizeof words);
    assert_non_null(strstr(words, "fl_node_status() was called from another thread"));
    last_words(wait_beside_it, words, sizeof words);
    assert_non_null(strstr(words, "two threads at once"));
    assert_non_null(strstr(words, "fl_io_uv_post()"));
}

static void run_there(struct owner *owner)
{
    assert_int_equal(pthread_create(&owner->thread, NULL, run, owner), 0);
    pthread_join(owner->thread, NULL);
}

static void test_an_engine_on_io_uring_stays_with_its_thread(void **state)
{
    char words[1024];
    (void)state;
    last_words(run_there, words, sizeof words);
    assert_non_null(strstr(words, "on the thread that created it"));
    assert_non_null(strstr(words, "fl_io_uv_create()"));
}

static void test_who_waits_within_a_callback_hears_so(void **state)
{
    char words[1024];
    (void)state;
    last_words(wait_within, words, sizeof words);
    assert_non_null(strstr(words, "within one of its own callbacks"));
}

int main(void)
{
#define IO_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        IO_TEST(test_calls_run_on_the_engines_thread_in_each_posters_order),
        IO_TEST(test_no_call_runs_within_another_callback_and_a_flush_follows),
        IO_TEST(test_calls_run_while_the_engine_waits),
        IO_TEST(test_a_call_that_a_wait_leaves_behind_makes_the_descriptor_readable),
        cmocka_unit_test(test_a_turn_runs_what_was_posted_and_the_engines_end_does_not),
        IO_TEST(test_the_engine_runs_again_after_it_was_stopped),
        cmocka_unit_test(test_what_is_posted_may_end_the_engine),
        cmocka_unit_test(test_who_waits_within_a_callback_hears_so),
    };
    const struct CMUnitTest of_libuv[] = {
        cmocka_unit_test(test_a_node_may_be_opened_run_and_closed_on_different_threads),
        cmocka_unit_test(test_who_calls_from_another_thread_hears_what_to_do),
    };
    const struct CMUnitTest of_io_uring[] = {
        cmocka_unit_test(test_an_engine_on_io_uring_stays_with_its_thread),
    };
    int failed = ENGINES_RUN(tests);
    failed += engines_take(false) ? cmocka_run_group_tests(of_libuv, NULL, NULL) : 1;
    return failed + (engines_take(true) ? cmocka_run_group_tests(of_io_uring, NULL, NULL) : 0);
}
