/* engines.h - the engines that use the operating system, one after the other: what a test says of one holds
 * for each. */
#ifndef FAIRLEAD_TEST_ENGINES_H
#define FAIRLEAD_TEST_ENGINES_H

#include "abort_on_failure.h"

#include <fairlead/io.h>

/* As fl_io_uv_create(), but of the engine whose turn it is. */
int engines_create(struct fl_io **out);
/* Makes it the turn of io_uring or of libuv. False: it is not to be had here, which is printed as a skip. */
bool engines_take(bool is_uring);

/* Runs the tests on both; their failures. */
#define ENGINES_RUN(tests)                                                                                   \
    (engines_take(false) ? cmocka_run_group_tests_name("libuv", tests, NULL, NULL) : 1) +                    \
        (engines_take(true) ? cmocka_run_group_tests_name("io_uring", tests, NULL, NULL) : 0)

#endif
