/* moment.c - reads and prints dates with a zone: see moment.h. */
#include "cli/common/moment.h"

#include <ctype.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define SECOND_US 1000000
#define LAST_SECOND 253402300799 /* Of the year 9999. */

/* Each of these functions reads from *at, and moves it past what was read. */

static bool take(const char **at, char wanted)
{
    const bool is_there = toupper((unsigned char)**at) == wanted;
    *at += is_there;
    return is_there;
}

/* The fields must take `size` characters. strptime() alone would read a truncated 13:50 as 13:05. */
static bool take_fields(const char **at, const char *format, ptrdiff_t size, struct tm *out)
{
    const char *end = strptime(*at, format, out);
    if (end == NULL || end - *at != size)
        return false;
    *at = end;
    return true;
}

static bool take_fraction(const char **at, int64_t *fraction_us)
{
    bool has_rest = false;
    if (!isdigit((unsigned char)**at))
        return false;
    for (int64_t unit = SECOND_US / 10; isdigit((unsigned char)**at); (*at)++, unit /= 10) {
        *fraction_us += unit * (**at - '0');
        has_rest |= unit == 0 && **at != '0';
    }
    *fraction_us += has_rest;
    return true;
}

static bool take_time(const char **at, struct tm *out, int64_t *fraction_us)
{
    if (!take_fields(at, "%H:%M", 5, out))
        return false;
    if (!take(at, ':'))
        return true;
    if (!take_fields(at, "%S", 2, out) || out->tm_sec > 59)
        return false;
    const bool has_fraction = take(at, '.') || take(at, ','); /* `date -Ins` prints a comma. */
    return !has_fraction || take_fraction(at, fraction_us);
}

/* Reads the whole text as a zone: by how many seconds it is ahead of UTC. */
static bool read_zone(const char *text, int64_t *ahead_s)
{
    struct tm zone = {0};
    if (strcasecmp(text, "Z") == 0 || strcasecmp(text, "UTC") == 0)
        return true;
    const bool is_behind = take(&text, '-');
    if ((!is_behind && !take(&text, '+')) || !take_fields(&text, "%H", 2, &zone))
        return false;
    const bool has_minutes = take(&text, ':') || *text != '\0';
    if (has_minutes && !take_fields(&text, "%M", 2, &zone))
        return false;
    *ahead_s = (is_behind ? -1 : 1) * (int64_t)(3600 * zone.tm_hour + 60 * zone.tm_min);
    return *text == '\0';
}

enum fl__moment_reading fl__moment_parse(const char *text, uint64_t *wall_us)
{
    struct tm parts = {0};
    int64_t fraction_us = 0, ahead_s = 0;
    if (!take_fields(&text, "%Y-%m-%d", 10, &parts))
        return FL__MOMENT_INVALID;
    const bool has_time = take(&text, 'T') || take(&text, ' ');
    if (has_time ? !take_time(&text, &parts, &fraction_us) : *text != '\0')
        return FL__MOMENT_INVALID;
    const bool has_zone = *text != '\0';
    (void)take(&text, ' ');
    if (has_zone && !read_zone(text, &ahead_s))
        return FL__MOMENT_INVALID;
    const struct tm written = parts;
    const int64_t seconds = (int64_t)timegm(&parts) - ahead_s;
    /* timegm() turns 30 February into a day of March, and fails beyond the range of time_t. */
    const bool day_exists = parts.tm_mday == written.tm_mday && parts.tm_mon == written.tm_mon;
    if (!day_exists || seconds < 0 || seconds + ahead_s < 0)
        return FL__MOMENT_INVALID;
    *wall_us = (uint64_t)(seconds * SECOND_US + fraction_us);
    return has_zone ? FL__MOMENT_VALID : FL__MOMENT_LACKS_ZONE;
}

char *fl__moment_text(uint64_t wall_us, char out[FL__MOMENT_SIZE])
{
    const uint64_t whole = wall_us / SECOND_US;
    const time_t seconds = (time_t)whole;
    struct tm parts;
    if (wall_us == 0 || whole > LAST_SECOND || (uint64_t)seconds != whole ||
        gmtime_r(&seconds, &parts) == NULL) {
        snprintf(out, FL__MOMENT_SIZE, "unknown");
        return out;
    }
    const size_t size = strftime(out, FL__MOMENT_SIZE, "%Y-%m-%dT%H:%M:%S", &parts);
    snprintf(out + size, FL__MOMENT_SIZE - size, ".%03uZ", (unsigned)(wall_us % SECOND_US / 1000));
    return out;
}
