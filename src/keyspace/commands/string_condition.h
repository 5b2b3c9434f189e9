/* string_condition.h - the conditions IFEQ, IFNE, IFDEQ and IFDNE, by which SET and DELEX compare a string
 * before they change it. */
#ifndef FL_KEYSPACE_COMMANDS_STRING_CONDITION_H
#define FL_KEYSPACE_COMMANDS_STRING_CONDITION_H

#include <fairlead/raft.h>

#include "base/number.h"

struct fl__call;
struct fl__item;

enum fl__string_test {
    FL__COMPARE_NOTHING,
    FL__IF_EQUAL,
    FL__IF_DIFFERENT,
    FL__IF_DIGEST_EQUAL,
    FL__IF_DIGEST_DIFFERENT,
};

/* The comparison that an option names, or FL__COMPARE_NOTHING. */
enum fl__string_test fl__string_test_named(struct fl__bytes option);
/* Compares a string with `operand`. A key that does not exist, `item` NULL, differs from everything. False:
 * the call got an error reply. */
FL_MUST_USE bool fl__string_test_run(const struct fl__call *call, enum fl__string_test comparison,
                                     struct fl__bytes operand, const struct fl__item *item, bool *holds);

#endif
