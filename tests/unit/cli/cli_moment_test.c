/* cli_moment_test.c - the dates of --before, and the dates that are printed for entries. */
#include "cli/common/moment.h"
#include "io/memory.h"
#include "support/guard.h"
#include "support/seeds.h"
#include "support/test.h"

#include <stdio.h>
#include <string.h>

#define SECOND_US 1000000
#define EXAMPLE_US ((uint64_t)1799067900 * SECOND_US) /* date -d 2027-01-04T13:05:00Z +%s */

static void expect_moment(const char *text, enum fl__moment_reading reading, uint64_t expected_us)
{
    uint64_t wall_us = 0;
    struct guard guard;
    guard_create(&guard, strlen(text) + 1);
    const enum fl__moment_reading found =
        fl__moment_parse(guard_copy(&guard, text, strlen(text) + 1), &wall_us);
    guard_destroy(&guard);
    if (found != reading || (reading != FL__MOMENT_INVALID && wall_us != expected_us))
        fail_msg("'%s' is read as %d, %llu", text, found, (unsigned long long)wall_us);
}

TEST(test_each_form_of_a_date_names_the_same_moment)
{
    const char *const texts[] = {"2027-01-04T13:05:00Z",      "2027-01-04t13:05z",
                                 "2027-01-04 13:05:00 UTC",   "2027-01-04T14:05:00+01:00",
                                 "2027-01-04 14:05:00 +0100", "2027-01-04T14:05+01",
                                 "2027-01-03T23:35:00-13:30", "2027-01-04T13:05:00,000000000+00:00"};
    for (size_t k = 0; k < sizeof texts / sizeof *texts; k++)
        expect_moment(texts[k], FL__MOMENT_VALID, EXAMPLE_US);
}

TEST(test_a_fraction_of_a_microsecond_is_rounded_up)
{
    expect_moment("2027-01-04T13:05:00.25Z", FL__MOMENT_VALID, EXAMPLE_US + 250000);
    expect_moment("2027-01-04T13:05:00.000001000Z", FL__MOMENT_VALID, EXAMPLE_US + 1);
    expect_moment("2027-01-04T13:05:00.000001001Z", FL__MOMENT_VALID, EXAMPLE_US + 2);
    expect_moment("2027-01-04T13:04:59.9999999Z", FL__MOMENT_VALID, EXAMPLE_US);
}

TEST(test_a_date_without_a_zone_is_told_apart)
{
    expect_moment("2027-01-04T13:05:00", FL__MOMENT_LACKS_ZONE, EXAMPLE_US);
    expect_moment("2027-01-04 13:05", FL__MOMENT_LACKS_ZONE, EXAMPLE_US);
    expect_moment("1970-01-02", FL__MOMENT_LACKS_ZONE, (uint64_t)86400 * SECOND_US);
}

TEST(test_other_texts_are_no_dates)
{
    const char *const texts[] = {"",
                                 "84122",
                                 "2027-1-4T13:05Z",
                                 "2027-00-04T13:05Z",
                                 "2027-13-04T13:05Z",
                                 "2027-01-00T13:05Z",
                                 "2027-01-04Z",
                                 "2027-02-31T13:05Z",
                                 "2027-01-04T13:5Z",
                                 "2027-01-04T13Z",
                                 "2027-01-04T24:00Z",
                                 "2027-01-04T13:60Z",
                                 "2027-01-04T13:05:60Z",
                                 "2027-01-04T13:05:00.Z",
                                 "2027-01-04T13:05 CET",
                                 "2027-01-04T13:05+1",
                                 "2027-01-04T13:05+01:",
                                 "2027-01-04T13:05+24:00",
                                 "2027-01-04T13:05+01:000",
                                 "2027-01-04T13:05Zx",
                                 "1969-12-31T23:59Z",
                                 "1969-12-31T23:59-01:00",
                                 "1970-01-01T00:30+01:00"};
    for (size_t k = 0; k < sizeof texts / sizeof *texts; k++)
        expect_moment(texts[k], FL__MOMENT_INVALID, 0);
}

static bool is_leap(unsigned year)
{
    return year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
}

static unsigned count_days(unsigned year, unsigned month)
{
    static const unsigned days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    return days[month - 1] + (month == 2 && is_leap(year));
}

/* The parser uses timegm(), so this test counts the days itself. */
TEST(test_random_dates_agree_with_a_count_of_the_days)
{
    for (uint64_t seed = 1; seed <= seeds_count(5000, 200000); seed++) {
        uint64_t random = seed;
#define DRAW(min, max) ((unsigned)fl__memory_draw(&random, min, max))
        const unsigned year = DRAW(1971, seed % 8 == 0 ? 9998 : 2110), month = DRAW(1, 12), day = DRAW(1, 31);
        const unsigned second = DRAW(0, 86399), fraction_us = DRAW(0, 999999), zone_min = DRAW(0, 1439);
        const bool is_behind = DRAW(0, 1);
#undef DRAW
        uint64_t days = day - 1;
        for (unsigned earlier = 1970; earlier < year; earlier++)
            days += 365u + is_leap(earlier);
        for (unsigned earlier = 1; earlier < month; earlier++)
            days += count_days(year, earlier);
        const uint64_t local_us = (86400 * days + second) * SECOND_US + fraction_us;
        const uint64_t zone_us = (uint64_t)60 * zone_min * SECOND_US;
        const bool exists = day <= count_days(year, month);

        char local[64], text[96];
        snprintf(local, sizeof local, "%04u-%02u-%02uT%02u:%02u:%02u.%06u", year, month, day, second / 3600,
                 second / 60 % 60, second % 60, fraction_us);
        snprintf(text, sizeof text, "%s%c%02u:%02u", local, is_behind ? '-' : '+', zone_min / 60,
                 zone_min % 60);
        expect_moment(text, exists ? FL__MOMENT_VALID : FL__MOMENT_INVALID,
                      is_behind ? local_us + zone_us : local_us - zone_us);
        if (!exists)
            continue;
        snprintf(text, sizeof text, "%.23sZ", local);
        assert_string_equal(FL__MOMENT_TEXT(local_us), text);
        expect_moment(text, FL__MOMENT_VALID, local_us - local_us % 1000);
    }
}

TEST(test_a_date_outside_the_years_of_the_format_is_printed_as_unknown)
{
    assert_string_equal(FL__MOMENT_TEXT(0), "unknown");
    assert_string_equal(FL__MOMENT_TEXT((uint64_t)253402300800 * SECOND_US - 1), "9999-12-31T23:59:59.999Z");
    assert_string_equal(FL__MOMENT_TEXT((uint64_t)253402300800 * SECOND_US), "unknown");
    assert_string_equal(FL__MOMENT_TEXT(UINT64_MAX), "unknown");
}
