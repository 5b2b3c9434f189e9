/* test.h - defines a test that registers itself. A file of such tests needs no main().
 *
 *     TEST(test_a_learner_is_not_counted)
 *     {
 *         assert_int_equal(...);
 *     }
 *
 * The tests run in the order of the file. The program's argument selects some: `list_test '*learner*'`. */
#ifndef FAIRLEAD_TEST_H
#define FAIRLEAD_TEST_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

void test_register(const char *name, CMUnitTestFunction function, int line);

#define TEST(name)                                                                                           \
    static void name(void **cmocka_state);                                                                   \
    __attribute__((constructor)) static void register_##name(void)                                           \
    {                                                                                                        \
        test_register(#name, name, __LINE__);                                                                \
    }                                                                                                        \
    static void name(__attribute__((unused)) void **cmocka_state)

#endif
