/* abort_on_failure.h - a test program that includes this header ends at its first failed assertion.
 *
 * Each test with threads or with a real engine needs that. Otherwise cmocka jumps out of the test and goes
 * on, while the threads and the operations in flight still use the test's stack. The tear-down may then wait
 * for them for ever. */
#ifndef FAIRLEAD_TEST_ABORT_ON_FAILURE_H
#define FAIRLEAD_TEST_ABORT_ON_FAILURE_H

#include <stdlib.h>

__attribute__((constructor)) static void abort_on_failure(void)
{
    setenv("CMOCKA_TEST_ABORT", "1", 0);
}

#endif
