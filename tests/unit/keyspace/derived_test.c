/* derived_test.c - HyperLogLog, the geospatial commands and SORT, where a comparison with Redis cannot help:
 * forged strings, the bits of arithmetic, the poles and the edges of the map, and the order of equal items.
 * tests/process/redis_derived.mjs has the ordinary replies. */
#include <stddef.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#include "fuzz/hll_fuzz.c" /* NOLINT(bugprone-suspicious-include) */
#include "keyspace/derived/geo_math.h"
#include "keyspace/entry/levels.h"
#include "keyspace/store/store.h"
#include "support/calls.h"
#include "support/derived_bits.h"
#include "support/seeds.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static int begin(void **state)
{
    static struct calls calls;
    calls_begin(&calls);
    calls.level = FL__DERIVED_TYPES_LEVEL;
    *state = &calls;
    return 0;
}

static int end(void **state)
{
    calls_end(*state);
    return 0;
}

static void expect_events(struct calls *calls, const char *line, const char *events)
{
    calls_say(calls, line);
    assert_string_equal(calls->events, events);
}

static uint64_t revision_of(const struct calls *calls, const char *key)
{
    return fl__store_revision(calls->store, fl__bytes_of(key));
}

/* -------------------------------------------------------------------------------------------- HyperLogLog */

static void test_any_string_is_refused_or_changed_as_its_registers_say(void **state)
{
    const uint64_t seeds = seeds_count(600, 150000);
    (void)state;
    for (uint64_t seed = 1; seed <= seeds; seed++) {
        uint8_t input[3100];
        uint64_t random = seed;
        const size_t size =
            seed % 4 == 0 ? 2940 + fl__random_below(&random, 160) : 1 + fl__random_below(&random, 30);
        for (size_t k = 0; k < size; k++)
            input[k] = (uint8_t)fl__random(&random);
        LLVMFuzzerTestOneInput(input, size);
    }
    assert_true(valid_count > seeds / 2 && corrupt_count > seeds / 5);
}

static void set_bytes(struct calls *calls, const char *key, struct fl__bytes value)
{
    const struct fl__bytes args[] = {fl__bytes_of("set"), fl__bytes_of(key), value};
    assert_string_equal(calls_apply(calls, args, 3), "+OK\r\n");
}

static void test_a_corrupt_string_is_left_as_it_was(void **state)
{
    /* The runs end in the middle: the first element's register is there, and the second one's is not. */
    static const char half[] = {'H', 'Y', 'L', 'L', 1, [15] = (char)0x80, 0x60, 0};
    struct calls *calls = *state;
    char line[32] = "pfadd h";
    for (int is_there = 1; is_there >= 0; is_there--) {
        char name[] = " a";
        while ((fl__hll_hash(fl__bytes_of(name + 1)).index < FL__HLL_REGISTERS / 2) != is_there)
            name[1]++;
        memcpy(line + strlen(line), name, sizeof name);
    }
    set_bytes(calls, "h", (struct fl__bytes){half, sizeof half});
    const uint64_t revision = revision_of(calls, "h");
    calls_expect(calls, line, "-INVALIDOBJ Corrupted HLL object detected\r\n");
    calls_expect(calls, "pfmerge h", "-INVALIDOBJ Corrupted HLL object detected\r\n");
    assert_int_equal(revision_of(calls, "h"), revision);
}

static void test_only_a_raised_register_changes_the_key(void **state)
{
    static char dense[FL__HLL_DENSE_SIZE] = "HYLL";
    struct calls *calls = *state;
    set_bytes(calls, "dense", (struct fl__bytes){dense, sizeof dense});
    expect_events(calls, "pfadd sparse a b", "$pfadd sparse");
    expect_events(calls, "pfadd dense a b c", "$pfadd dense");
    const uint64_t revision = revision_of(calls, "dense");
    expect_events(calls, "pfadd sparse b", "");
    expect_events(calls, "pfadd dense b", "");
    calls_expect(calls, "pfcount dense", ":3\r\n");
    calls_expect(calls, "pfcount sparse", ":2\r\n");
    assert_int_equal(revision_of(calls, "dense"), revision);
    assert_int_equal(revision_of(calls, "sparse"), revision - 1);
    expect_events(calls, "pfmerge sparse dense", "$pfadd sparse");
}

static void test_a_script_that_is_rolled_back_leaves_a_dense_string_as_it_was(void **state)
{
    static char dense[FL__HLL_DENSE_SIZE] = "HYLL";
    struct calls *calls = *state;
    set_bytes(calls, "h", (struct fl__bytes){dense, sizeof dense});
    const struct fl__bytes args[] = {
        fl__bytes_of("eval"),
        fl__bytes_of(
            "for k = 1, 60 do redis.call('pfadd', 'h', k, -k) end redis.call('setrange', 's', 1e8, 1)"),
        fl__bytes_of("0")};
    const char *reply = calls_apply(calls, args, 3);
    assert_non_null(strstr(reply, "nothing was changed"));
    assert_memory_equal(calls_value(calls, "h").data, dense, sizeof dense);
}

static void test_an_estimate_beyond_63_bits_is_the_largest_integer(void **state)
{
    static uint8_t registers[FL__HLL_REGISTERS];
    (void)state;
    for (int rank = 50; rank <= 63; rank++) {
        memset(registers, rank, sizeof registers);
        assert_int_equal(fl__hll_estimate(registers), INT64_MAX);
    }
}

/* ---------------------------------------------------------------------------------------------------- GEO */

static void test_results_have_the_same_bits_everywhere(void **state)
{
    (void)state;
    assert_true(derived_bits_hold());
}

static void expect_near(double found, double expected)
{
    if (fabs(found - expected) > fabs(expected) * 0x1p-50)
        fail_msg("%a, and not %a", found, expected);
}

static void test_the_series_agree_with_the_c_library(void **state)
{
    uint64_t random = 1;
    (void)state;
    for (uint64_t k = seeds_count(50000, 12000000); k > 0; k--) {
        const double x = ldexp(bits_share(&random), -(int)(k % 2 * k % 12)),
                     angle = k % 3 == 0 ? -8 * x : 8 * x;
        expect_near(fl__geo_sin(angle), sin(angle));
        expect_near(fl__geo_cos(angle), cos(angle));
        expect_near(fl__geo_asin(x), asin(x));
    }
    expect_near(fl__geo_asin(1 + 0x1p-52), asin(1));
}

static void test_numbers_are_printed_as_printf_does(void **state)
{
    char room[FL__GEO_TEXT_SIZE], expected[64];
    uint64_t random = 1;
    (void)state;
    for (uint32_t k = 0; k < 20000; k++) {
        const double degrees = k < 400 ? k / 4.0 : ldexp(bits_point(&random).longitude, -(int)(k % 30));
        size_t size = (size_t)snprintf(expected, sizeof expected, "%.17f", degrees);
        while (expected[size - 1] == '0')
            size--;
        size -= expected[size - 1] == '.';
        assert_true(
            fl__bytes_equal(fl__geo_print_coordinate(degrees, room), (struct fl__bytes){expected, size}));
        const double distance = k < 400 ? k / 32.0 : fabs(degrees) * 4e5;
        (void)snprintf(expected, sizeof expected, "%.4f", distance);
        assert_true(fl__bytes_equal(fl__geo_print_distance(distance, room), fl__bytes_of(expected)));
    }
}

static double within(double value, double limit)
{
    return fmax(-limit, fmin(limit, value));
}

/* A point up to about twice as far away as the area reaches; often at the edge of the map. */
static struct fl__geo_point point_near(const struct fl__geo_area *area, uint64_t *random)
{
    const double degrees = 1 / FL__GEO_EARTH_RADIUS_M / FL__GEO_RADIANS;
    const double latitude =
        within(area->centre.latitude + (2 * bits_share(random) - 1) * area->half_height * degrees,
               FL__GEO_LATITUDE_MAX);
    const double east =
        (4 * bits_share(random) - 2) * area->half_width * degrees / cos(latitude * FL__GEO_RADIANS);
    const double longitude = area->centre.longitude + east;
    return (struct fl__geo_point){
        fl__random_below(random, 8) == 0 ? within(longitude, 180) : remainder(longitude, 360), latitude};
}

static void test_each_point_of_an_area_is_in_exactly_one_range(void **state)
{
    uint64_t random = 1, inside_count = 0;
    const uint64_t area_count = seeds_count(6000, 1500000);
    (void)state;
    for (uint64_t k = 0; k < area_count; k++) {
        struct fl__geo_area area = bits_area(&random);
        struct fl__geo_range ranges[FL__GEO_RANGES_MAX];
        if (k % 3 == 0)
            area.centre.longitude = within(area.centre.longitude * 3, FL__GEO_LONGITUDE_MAX);
        if (k % 4 == 0)
            area.centre.latitude = within(area.centre.latitude * 3, FL__GEO_LATITUDE_MAX);
        area.cosine = fl__geo_cosine(area.centre);
        const uint32_t count = fl__geo_area_cover(&area, ranges);
        for (uint32_t tried = 0; tried < 40; tried++) {
            const double score = fl__geo_encode(point_near(&area, &random));
            double distance;
            uint32_t found = 0;
            if (!fl__geo_area_has(&area, fl__geo_decode(score), &distance))
                continue;
            for (uint32_t range = 0; range < count; range++)
                found += score >= (double)ranges[range].from && score < (double)ranges[range].to;
            if (found != 1)
                fail_msg("area %llu: the score %.0f is in %u ranges", (unsigned long long)k, score, found);
            inside_count++;
        }
    }
    assert_true(inside_count > 10 * area_count);
}

static void test_members_at_one_distance_are_in_the_order_of_their_names(void **state)
{
    struct calls *calls = *state;
    expect_events(calls, "geoadd g 1 0 b -1 0 a 1 0 c 0 0 middle", "zzadd g");
    calls_expect(calls, "geosearch g fromlonlat 0 0 byradius 200 km desc count 3",
                 "*3\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nc\r\n");
    calls_expect(calls, "geosearch g fromlonlat 0 0 byradius 200 km count 2",
                 "*2\r\n$6\r\nmiddle\r\n$1\r\na\r\n");
}

static void test_a_search_stores_distances_and_notifies(void **state)
{
    struct calls *calls = *state;
    calls_say(calls, "geoadd g 13.405 52.52 berlin 11.582 48.1351 munich");
    expect_events(calls, "geoadd g 13.405 52.52 berlin", "");
    expect_events(calls, "georadiusbymember g berlin 600 km storedist d", "zgeoradiusstore d");
    calls_expect(calls, "zcount d 504.5 504.6", ":1\r\n");
    expect_events(calls, "geosearchstore d g frommember berlin byradius 400 mi storedist",
                  "zgeosearchstore d");
    calls_expect(calls, "zcount d 313.5 313.6", ":1\r\n");
    expect_events(calls, "geosearchstore d g fromlonlat 0 0 byradius 1 m", "gdel d");
    expect_events(calls, "geosearchstore d g fromlonlat 0 0 byradius 1 m", "");
    for (int k = 0; k < 2; k++)
        assert_string_equal(calls_say_once(calls, "token", "geopos g paris"), "*1\r\n*-1\r\n");
}

/* --------------------------------------------------------------------------------------------------- SORT */

static void test_equal_weights_keep_the_order_of_the_source_in_both_directions(void **state)
{
    struct calls *calls = *state;
    calls_say(calls, "rpush l e a d b c");
    calls_say(calls, "mset w:e same-prefix-1 w:a same-prefix-1 w:d same-prefix-0 w:b same-prefix-1");
    calls_expect(calls, "sort l by w:* alpha limit 0 4",
                 "*4\r\n$1\r\nc\r\n$1\r\nd\r\n$1\r\ne\r\n$1\r\na\r\n");
    calls_expect(calls, "sort l by w:* alpha desc limit 0 4",
                 "*4\r\n$1\r\ne\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\nd\r\n");
    expect_events(calls, "sort l alpha store d", "lsortstore d");
    expect_events(calls, "sort none store d", "gdel d");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_any_string_is_refused_or_changed_as_its_registers_say, begin,
                                        end),
        cmocka_unit_test_setup_teardown(test_a_corrupt_string_is_left_as_it_was, begin, end),
        cmocka_unit_test_setup_teardown(test_only_a_raised_register_changes_the_key, begin, end),
        cmocka_unit_test_setup_teardown(test_a_script_that_is_rolled_back_leaves_a_dense_string_as_it_was,
                                        begin, end),
        cmocka_unit_test_setup_teardown(test_an_estimate_beyond_63_bits_is_the_largest_integer, begin, end),
        cmocka_unit_test_setup_teardown(test_results_have_the_same_bits_everywhere, begin, end),
        cmocka_unit_test_setup_teardown(test_the_series_agree_with_the_c_library, begin, end),
        cmocka_unit_test_setup_teardown(test_numbers_are_printed_as_printf_does, begin, end),
        cmocka_unit_test_setup_teardown(test_each_point_of_an_area_is_in_exactly_one_range, begin, end),
        cmocka_unit_test_setup_teardown(test_members_at_one_distance_are_in_the_order_of_their_names, begin,
                                        end),
        cmocka_unit_test_setup_teardown(test_a_search_stores_distances_and_notifies, begin, end),
        cmocka_unit_test_setup_teardown(test_equal_weights_keep_the_order_of_the_source_in_both_directions,
                                        begin, end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
