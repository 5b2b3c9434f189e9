/* one_case.c - makes any cmocka program run only the case that FL_CASE names. Without that variable, the
 * program lists its cases. Link with --wrap=_cmocka_run_group_tests and --wrap=_exit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

typedef int run_group(const char *group, const struct CMUnitTest *tests, size_t count,
                      CMFixtureFunction set_up, CMFixtureFunction tear_down);
run_group run_all __asm__("__real__cmocka_run_group_tests");
run_group run_one __asm__("__wrap__cmocka_run_group_tests");

int run_one(const char *group, const struct CMUnitTest *tests, size_t count, CMFixtureFunction set_up,
            CMFixtureFunction tear_down)
{
    const char *name = getenv("FL_CASE");
    for (size_t k = 0; k < count; k++) {
        if (!name)
            puts(tests[k].name);
        else if (strcmp(name, tests[k].name) == 0)
            return run_all(group, &tests[k], 1, set_up, tear_down);
    }
    return name != NULL;
}

void end_at_once(int status) __asm__("__real__exit");
void end_child(int status) __asm__("__wrap__exit");

/* Only exit() writes the counters that tell which lines a test's child process has reached. */
void end_child(int status)
{
    if (getenv("GCOV_PREFIX"))
        exit(status);
    end_at_once(status);
}
