/* setting_sizes_test.c - CONFIG SET takes every size that the option of the same name takes. */
#include "base/number.h"
#include "cli/common/value.h"
#include "server/config/setting_values.h"
#include "support/server_world.h"
#include "support/test.h"

TEST(test_config_set_takes_the_units_of_the_options)
{
    static const char *const calls[][3] = {
        {"catch-up-rate", "16KiB", "16384"},
        {"scrub-rate", "'2 mib'", "2097152"},
        {"maxmemory", "1TiB", "1099511627776"},
        {"maxmemory", "25%", "250000"},
        {"maxmemory", "0%", NULL},
        {"maxmemory", "101%", NULL},
        {"maxmemory", "8388608TiB", NULL},
        {"maxmemory", "'1 5'", NULL},
        {"maxmemory", "KiB", NULL},
        {"scrub-rate", "25%", NULL},
        {"repl-backlog-size", "1MiB", NULL}, /* A setting of Redis alone is checked as Redis does it. */
    };
    struct fl_server_options options;
    char line[128];
    world_options(&options);
    options.machine_memory = 1000000;
    struct world *world = world_create_with(&options);
    struct fl_io_stream *client = client_connect(world);
    for (size_t k = 0; k < sizeof calls / sizeof *calls; k++) {
        (void)snprintf(line, sizeof line, "CONFIG SET %s %s", calls[k][0], calls[k][1]);
        expect_part(client, line, calls[k][2] != NULL ? "+OK" : "must be a memory value");
        (void)snprintf(line, sizeof line, "CONFIG GET %s", calls[k][0]);
        if (calls[k][2] != NULL)
            expect_part(client, line, calls[k][2]);
    }
    world_destroy(world);
}

TEST(test_sizes_are_read_as_the_option_maxmemory_reads_them)
{
    static const char *const pieces[] = {"0", "1", "007", "9223372036", "854775807", " ", "k",  "M",
                                         "g", "T", "i",   "B",          "b",         "-", "iB", "KiB"};
    uint64_t seed = 1, accepted = 0;
    for (int round = 0; round < 50000; round++) {
        char text[64] = "";
        uint64_t expected;
        int64_t size;
        for (int k = 0; k <= round % 4; k++) {
            seed = seed * 6364136223846793005u + 1442695040888963407u;
            const size_t at = strlen(text);
            (void)snprintf(text + at, sizeof text - at, "%s", pieces[seed >> 60]);
        }
        const bool is_size = fl__value_redis_size(text, &expected) && expected <= INT64_MAX;
        if (fl__setting_values_option_size(fl__bytes_of(text), 0, &size) != is_size ||
            (is_size && (uint64_t)size != expected))
            fail_msg("\"%s\"", text);
        accepted += is_size;
    }
    assert_true(accepted > 5000);
}
