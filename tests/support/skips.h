/* skips.h - skips a case of cmocka, with the line from which tools/test takes the reason. */
#ifndef FAIRLEAD_TEST_SKIPS_H
#define FAIRLEAD_TEST_SKIPS_H

#define SKIP_BECAUSE(reason)                                                                                 \
    do {                                                                                                     \
        print_message("skipped: %s\n", reason);                                                              \
        skip();                                                                                              \
    } while (0)

#endif
