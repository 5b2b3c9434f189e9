/* hung_disk_test.c - what an application sees while no write to its member's directory returns. */
#include "support/faulty_replicas.h"
#include "support/forbidden.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/uio.h>

static atomic_bool is_hung;
static atomic_int ended_calls, saves;

static void wait_for_disk(int file)
{
    char link[64], path[PATH_MAX] = "";
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    while (is_hung && readlink(link, path, sizeof path - 1) > 0 && strstr(path, "/n0/"))
        usleep(5000);
}

/* These two take the place of the C library's. */
ssize_t pwritev(int file, const struct iovec *parts, int count, off_t at)
{
    wait_for_disk(file);
    return pwritev2(file, parts, count, at, 0);
}

ssize_t pwrite(int file, const void *data, size_t size, off_t at)
{
    return pwritev(file, &(struct iovec){(void *)(uintptr_t)data, size}, 1, at);
}

/* The snapshot is larger than the buffers between save() and the disk. */
static uint8_t padding[12 << 20];

static bool save(void *context, struct fl_output *out)
{
    const struct faulty_state *state = context;
    saves += state->member == &faulty[0];
    return fl_output_write(out, &state->value, sizeof state->value) &&
           fl_output_write(out, padding, sizeof padding);
}

static bool load(void *context, struct fl_input *in)
{
    struct faulty_state *state = context;
    uint8_t rest[4096];
    const size_t size = fl_input_read(in, &state->value, sizeof state->value);
    while (fl_input_read(in, rest, sizeof rest) > 0)
        continue;
    return size == sizeof state->value;
}

static void count_time_out(void *context, int outcome, const void *result, size_t size)
{
    (void)context, (void)result, (void)size;
    ended_calls += outcome != FL_OK;
}

static void hand_over(void *context, struct fl_node *node)
{
    (void)!fl_node_transfer(node, context);
}

static bool leads(int n)
{
    struct fl_replica_status status;
    assert_int_equal(fl_replica_watch_status(faulty[n].replica, 0, 0, &status), FL_OK);
    return status.is_leader;
}

static bool takes_lead(void)
{
    for (int n = 1; n < 3; n++)
        assert_int_equal(fl_replica_with_node(faulty[n].replica, hand_over, faulty[0].name), FL_OK);
    return leads(0);
}

static void ask_snapshot(void *context, struct fl_node *node)
{
    *(int *)context = fl_node_ask_snapshot(node);
}

static void expect_answers(void)
{
    const uint64_t never = UINT64_MAX;
    const int ended = ended_calls;
    assert_int_equal(fl_replica_read_local(faulty[0].replica, "+", 1, PATIENCE_US, NULL, NULL), FL_OK);
    assert_int_equal(
        fl_replica_submit_read(faulty[0].replica, &never, sizeof never, 50000, count_time_out, NULL), FL_OK);
    AWAIT(ended_calls > ended);
}

static void hang_and_resume(bool has_snapshot)
{
    const int saved = saves;
    int result = FL_EBUSY;
    AWAIT(takes_lead());
    is_hung = true;
    faulty_write(0);
    expect_answers();
    if (has_snapshot) {
        AWAIT(fl_replica_with_node(faulty[0].replica, ask_snapshot, &result) == FL_OK && result == FL_OK);
        AWAIT(saves > saved);
    }
    AWAIT(!leads(0) && look(0)->status.is_disk_hung);
    const uint64_t value = faulty_write(1);
    expect_answers();
    assert_true(has_logged(0, "the disk hangs") && !has_logged(0, "is stuck"));
    is_hung = false;
    AWAIT(!look(0)->status.is_disk_hung);
    assert_int_equal(faulty_write(0), value + 1);
}

TEST(test_a_hung_disk_blocks_neither_the_node_nor_time_outs_nor_local_reads)
{
    if (!forbid_io_uring())
        skip();
    faulty_begin(24350, 1, 3);
    for (int n = 0; n < 3; n++) {
        faulty[n].application.save = save;
        faulty[n].application.load = load;
        faulty_start(n);
    }
    for (int n = 0; n < 3; n++)
        faulty_write(n);
    hang_and_resume(false);
    hang_and_resume(true);
    AWAIT(has_logged(0, "abandons the snapshot"));
    AWAIT(look(0)->status.snapshot > 0);
    faulty_end();
}
