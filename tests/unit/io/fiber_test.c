/* fiber_test.c - coroutines, with each way of switching. */
#include "io/fiber.h"
#include "support/test.h"

#include <stdint.h>

/* AddressSanitizer warns of swapcontext(). */
#ifndef __has_feature
#define __has_feature(name) 0
#endif
#if defined(__SANITIZE_ADDRESS__) || __has_feature(address_sanitizer)
#define WAYS 1
#else
#define WAYS 2
#endif

struct job {
    struct fl__fiber *fiber;
    uint64_t steps, sum;
    double product;
    bool is_done;
};

static void count(void *argument)
{
    struct job *job = argument;
    uint64_t sum = 0;
    double product = 1;
    for (uint64_t k = 1; k <= job->steps; k++) {
        fl__fiber_pause(job->fiber);
        sum += k * k;
        product *= 1.5;
    }
    job->sum = sum;
    job->product = product;
    job->is_done = true;
}

TEST(test_two_functions_take_turns_and_keep_their_variables)
{
    for (int way = 0; way < WAYS; way++) {
        struct fl__fiber *fibers[] = {fl__fiber_create(way), fl__fiber_create(way)};
        for (uint64_t steps = 0; steps < 20; steps++) {
            struct job jobs[] = {{.fiber = fibers[0], .steps = steps}, {.fiber = fibers[1], .steps = steps}};
            double product = 1;
            for (int k = 0; k < 2; k++)
                fl__fiber_run(fibers[k], count, &jobs[k]);
            for (uint64_t step = 0; step < steps; step++) {
                assert_false(jobs[0].is_done || jobs[1].is_done);
                fl__fiber_resume(fibers[0]);
                fl__fiber_resume(fibers[1]);
                product *= 1.5;
            }
            for (int k = 0; k < 2; k++) {
                assert_true(jobs[k].is_done && jobs[k].product == product);
                assert_int_equal(jobs[k].sum, steps * (steps + 1) * (2 * steps + 1) / 6);
            }
        }
        fl__fiber_destroy(fibers[0]);
        fl__fiber_destroy(fibers[1]);
    }
}

static void go_deep(struct job *job, jmp_buf *out, uint64_t left)
{
    volatile char frame[32 << 10];
    frame[0] = frame[sizeof frame - 1] = 1;
    if (left > 0)
        go_deep(job, out, left - 1);
    fl__fiber_pause(job->fiber);
    if (frame[0] == 1)
        longjmp(*out, 1);
}

static void jump_out(void *argument)
{
    struct job *job = argument;
    jmp_buf out;
    if (setjmp(out) == 0)
        go_deep(job, &out, job->steps);
    job->is_done = true;
}

/* Lua raises errors so. */
TEST(test_longjmp_works_after_a_pause_deep_in_the_stack)
{
    for (int way = 0; way < WAYS; way++) {
        struct job job = {.fiber = fl__fiber_create(way), .steps = 200};
        fl__fiber_run(job.fiber, jump_out, &job);
        assert_false(job.is_done);
        fl__fiber_resume(job.fiber);
        assert_true(job.is_done);
        fl__fiber_destroy(job.fiber);
    }
}
