/* new_cluster_test.c - the build that a restore or a recovery keeps of a record that lists several. */
#include "host/common/release_record.h"
#include "host/offline/new_cluster.h"
#include "support/test.h"

#include <stdio.h>

#define NAME UINT64_C(0x7700000000) /* The hash of the release's name. */

TEST(test_a_record_keeps_the_build_of_its_label_or_else_its_newest_one)
{
    static const struct {
        const char *label, *kept_label;
        uint64_t kept;
    } cases[] = {{"v1 0000000a", "v1 0000000a", NAME | 0xa},
                 {"0000000a", "0000000a", NAME | 0xa},
                 {"v1", "v1", NAME},                       /* The program has set only `release`. */
                 {"v1 0000000c", "0000000b", NAME | 0xb},  /* That build was barred. */
                 {"v1 00000001", "0000000b", NAME | 0xb}}; /* The list has dropped that build. */
    const fl_index ends[] = {FL__ALL_WRITES, 90};          /* An open and a closed release. */
    for (size_t k = 0; k < sizeof cases / sizeof *cases; k++)
        for (size_t e = 0; e < sizeof ends / sizeof *ends; e++) {
            const fl_index end = ends[e];
            struct fl__release_record record = {
                .closed = end == FL__ALL_WRITES ? 0 : end,
                .count = 4,
                .builds = {{NAME, end}, {NAME | 0xa, end}, {NAME | 0xb, end}, {NAME | 0xc, 50}}};
            (void)snprintf(record.label, sizeof record.label, "%s", cases[k].label);
            fl__new_cluster_keep_one_build(&record);
            assert_int_equal(record.count, 1);
            assert_true(fl__release_record_has(&record, cases[k].kept));
            assert_string_equal(record.label, cases[k].kept_label);
        }
}
