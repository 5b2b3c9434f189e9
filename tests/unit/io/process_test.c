/* process_test.c - what a process is told about itself, whichever thread asks. */
#include "io/process.h"
#include "support/abort_on_failure.h"
#include "support/test.h"

#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <sys/syscall.h>
#include <unistd.h>

TEST(test_files_are_counted_that_are_open_and_not_the_one_that_counts)
{
    struct fl__process before, during, after;
    fl__process_look(&before);
    int first = open("/dev/null", O_RDONLY | O_CLOEXEC), second = open("/dev/null", O_RDONLY | O_CLOEXEC);
    assert_true(first >= 0 && second >= 0);
    fl__process_look(&during);
    close(first);
    close(second);
    fl__process_look(&after);
    assert_true(before.open_files >= 3);
    assert_int_equal(during.open_files, before.open_files + 2);
    assert_int_equal(after.open_files, before.open_files);
}

struct onlooker {
    bool may_look; /* Relaxed: nothing may order the threads, as nothing does in a node. */
    struct fl__process seen;
};

static void *look_later(void *context)
{
    struct onlooker *onlooker = context;
    while (!__atomic_load_n(&onlooker->may_look, __ATOMIC_RELAXED))
        usleep(1000);
    fl__process_look(&onlooker->seen);
    return NULL;
}

/* libuv closes descriptors by system calls of its own, which the thread sanitizer does not see: a scrape of
 * /metrics behind such a one ended the node. Only that sanitizer can fail this. */
TEST(test_a_thread_may_look_while_others_close_their_files)
{
    struct onlooker onlooker = {.may_look = false};
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, look_later, &onlooker), 0);
    int file = open("/dev/null", O_RDONLY | O_CLOEXEC);
    assert_true(file >= 0);
    assert_int_equal(syscall(SYS_close, file), 0);
    __atomic_store_n(&onlooker.may_look, true, __ATOMIC_RELAXED);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_true(onlooker.seen.open_files >= 3);
}
