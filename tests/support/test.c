/* test.c - the main() of test programs whose tests register themselves: see test.h. */
#include "test.h"

#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>

#define TESTS_MAX 256

static struct CMUnitTest tests[TESTS_MAX];
static int lines[TESTS_MAX];
static size_t count;

/* Constructors run in no defined order, so this sorts by line. */
void test_register(const char *name, CMUnitTestFunction function, int line)
{
    if (count == TESTS_MAX) {
        fprintf(stderr, "a file has at most %d tests; split it\n", TESTS_MAX);
        abort();
    }
    size_t at = count++;
    for (; at > 0 && lines[at - 1] > line; at--) {
        tests[at] = tests[at - 1];
        lines[at] = lines[at - 1];
    }
    tests[at] = (struct CMUnitTest){.name = name, .test_func = function};
    lines[at] = line;
}

int main(int argc, char **argv)
{
    const char *pattern = argc > 1 ? argv[1] : "*";
    size_t chosen = 0;
    for (size_t k = 0; k < count; k++)
        if (fnmatch(pattern, tests[k].name, 0) == 0)
            tests[chosen++] = tests[k];
    if (chosen == 0) {
        fprintf(stderr, "no test's name matches %s\n", pattern);
        return 2;
    }
    return _cmocka_run_group_tests("tests", tests, chosen, NULL, NULL) != 0;
}
