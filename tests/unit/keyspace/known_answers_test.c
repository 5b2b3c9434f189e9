/* known_answers_test.c - this build computes the script of known answers as the standard build does. */
#include "keyspace/apply/known_answers.h"
#include "support/store_log.h"
#include "support/test.h"

static uint32_t hash_with_seed(uint64_t hash_seed)
{
    struct fl__store *store = fl__store_create(&fl__commands, hash_seed);
    assert_non_null(store);
    const uint32_t hash = fl__known_answers_hash(store);
    fl__store_destroy(store);
    return hash;
}

TEST(test_this_build_has_the_standard_hash)
{
    assert_int_equal(hash_with_seed(0), FL__KNOWN_ANSWERS_STANDARD);
}

TEST(test_the_hash_depends_on_no_cluster)
{
    assert_int_equal(hash_with_seed(7), hash_with_seed(8));
}
