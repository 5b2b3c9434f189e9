/* rollback_random_test.c - the command fuzzer's checks, with seeded inputs. */
#include <stddef.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#include "fuzz/command_fuzz.c" /* NOLINT(bugprone-suspicious-include) */
#include "support/seeds.h"
#include "support/test.h"

TEST(test_random_entries_keep_replicas_equal_and_roll_back_whole)
{
    const uint64_t seeds = seeds_count(300, 1200);
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        uint64_t input[64];
        for (uint64_t k = 0; k < COUNT_OF(input); k++)
            input[k] = XXH3_64bits_withSeed(&k, sizeof k, seed);
        LLVMFuzzerTestOneInput((const uint8_t *)input, sizeof input);
    }
    assert_true(rollback_count > 2 * seeds);
}
