/* geohash.c - scores, distances and texts of points: see geohash.h. */
#include "keyspace/derived/geohash.h"

#include "keyspace/derived/geo_math.h"

#include <math.h>
#include <string.h>

#define HASH_LETTERS 11

/* ------------------------------------------------------------------------------------------------- scores */

/* Moves bit k to place 2k. */
static uint64_t spread(uint32_t number)
{
    uint64_t bits = number;
    bits = (bits | bits << 16) & UINT64_C(0x0000ffff0000ffff);
    bits = (bits | bits << 8) & UINT64_C(0x00ff00ff00ff00ff);
    bits = (bits | bits << 4) & UINT64_C(0x0f0f0f0f0f0f0f0f);
    bits = (bits | bits << 2) & UINT64_C(0x3333333333333333);
    return (bits | bits << 1) & UINT64_C(0x5555555555555555);
}

/* Moves bit 2k to place k. */
static uint32_t gather(uint64_t bits)
{
    bits &= UINT64_C(0x5555555555555555);
    bits = (bits | bits >> 1) & UINT64_C(0x3333333333333333);
    bits = (bits | bits >> 2) & UINT64_C(0x0f0f0f0f0f0f0f0f);
    bits = (bits | bits >> 4) & UINT64_C(0x00ff00ff00ff00ff);
    bits = (bits | bits >> 8) & UINT64_C(0x0000ffff0000ffff);
    return (uint32_t)(bits | bits >> 16);
}

uint64_t fl__geo_interleave(uint32_t longitude_step, uint32_t latitude_step)
{
    return spread(longitude_step) << 1 | spread(latitude_step);
}

uint32_t fl__geo_step(double coordinate, double limit, uint32_t bits)
{
    return (uint32_t)((coordinate + limit) / (2 * limit) * (double)(1u << bits));
}

double fl__geo_step_start(uint64_t step, double limit, uint32_t bits)
{
    return (double)step / (double)(1u << bits) * (2 * limit) - limit;
}

static uint64_t encode_within(struct fl__geo_point point, double latitude_max)
{
    return fl__geo_interleave(fl__geo_step(point.longitude, FL__GEO_LONGITUDE_MAX, FL__GEO_BITS),
                              fl__geo_step(point.latitude, latitude_max, FL__GEO_BITS));
}

double fl__geo_encode(struct fl__geo_point point)
{
    return (double)encode_within(point, FL__GEO_LATITUDE_MAX);
}

static inline double middle_of(uint32_t step, double limit)
{
    const double middle = (fl__geo_step_start(step, limit, FL__GEO_BITS) +
                           fl__geo_step_start((uint64_t)step + 1, limit, FL__GEO_BITS)) /
                          2;
    return middle < limit ? middle : limit;
}

struct fl__geo_point fl__geo_decode(double score)
{
    /* C does not define the conversion of a number that is out of range, and processors differ in it. */
    uint64_t bits = score < 0 ? UINT64_C(1) << 63 : 0;
    if (score >= 0 && score < 0x1p64)
        bits = (uint64_t)score;
    else if (score < 0 && score > -0x1p63)
        bits = (uint64_t)(int64_t)score;
    return (struct fl__geo_point){middle_of(gather(bits >> 1), FL__GEO_LONGITUDE_MAX),
                                  middle_of(gather(bits), FL__GEO_LATITUDE_MAX)};
}

/* ---------------------------------------------------------------------------------------------- distances */

double fl__geo_cosine(struct fl__geo_point point)
{
    return fl__geo_cos(point.latitude * FL__GEO_RADIANS);
}

/* The haversine formula. */
double fl__geo_distance(struct fl__geo_point from, double cosine, struct fl__geo_point to)
{
    const double north = to.latitude * FL__GEO_RADIANS - from.latitude * FL__GEO_RADIANS;
    const double across =
        fl__geo_sin((to.longitude * FL__GEO_RADIANS - from.longitude * FL__GEO_RADIANS) / 2);
    if (across == 0)
        return FL__GEO_EARTH_RADIUS_M * fabs(north);
    const double along = fl__geo_sin(north / 2);
    const double haversine = along * along + cosine * fl__geo_cosine(to) * across * across;
    return 2 * FL__GEO_EARTH_RADIUS_M * fl__geo_asin(sqrt(haversine));
}

/* -------------------------------------------------------------------------------------------------- texts */

struct fl__bytes fl__geo_print_hash(struct fl__geo_point point, char out[FL__GEO_TEXT_SIZE])
{
    static const char letters[] = "0123456789bcdefghjkmnpqrstuvwxyz";
    const uint64_t bits = encode_within(point, 90);
    for (int k = 0; k < HASH_LETTERS - 1; k++)
        out[k] = letters[bits >> (2 * FL__GEO_BITS - 5 * (k + 1)) & 31];
    out[HASH_LETTERS - 1] = '0';
    return (struct fl__bytes){out, HASH_LETTERS};
}

/* |value| * scale, rounded exactly; a tie goes to the even number. |value| < 2^52, and the result fits. */
static uint64_t scale_exactly(double value, uint64_t scale)
{
    uint64_t bits;
    memcpy(&bits, &value, sizeof bits);
    const uint64_t shift = 1075 - (bits >> 52 & 0x7ff);
    if (shift >= 128)
        return 0;
    const unsigned __int128 one = 1, mantissa = (bits & ((UINT64_C(1) << 52) - 1)) | UINT64_C(1) << 52;
    const unsigned __int128 product = mantissa * scale;
    return (uint64_t)((product + (one << (shift - 1)) - 1 + (product >> shift & 1)) >> shift);
}

/* Writes number / 10^decimals so that it ends at `end`, and returns its start. */
static char *print_fixed(uint64_t number, int decimals, char *end)
{
    for (int k = 0; k <= decimals || number > 0; k++, number /= 10) {
        if (k == decimals)
            *--end = '.';
        *--end = (char)('0' + number % 10);
    }
    return end;
}

struct fl__bytes fl__geo_print_coordinate(double degrees, char out[FL__GEO_TEXT_SIZE])
{
    const uint64_t number = scale_exactly(degrees, UINT64_C(100000000000000000));
    char *end = out + FL__GEO_TEXT_SIZE, *start = print_fixed(number, 17, end);
    if (degrees < 0 && number > 0)
        *--start = '-';
    while (end[-1] == '0')
        end--;
    end -= end[-1] == '.';
    return (struct fl__bytes){start, (size_t)(end - start)};
}

struct fl__bytes fl__geo_print_distance(double distance, char out[FL__GEO_TEXT_SIZE])
{
    char *end = out + FL__GEO_TEXT_SIZE;
    const char *start = print_fixed(scale_exactly(distance, 10000), 4, end);
    return (struct fl__bytes){start, (size_t)(end - start)};
}
