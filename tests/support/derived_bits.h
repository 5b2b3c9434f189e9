/* derived_bits.h - results of floating-point arithmetic that entries can store, bit for bit.
 *
 * These numbers never change, and hold with every compiler and on every processor. The header needs no test
 * library, so that tools/cross-bits can build it for other processors. */
#ifndef FAIRLEAD_TEST_DERIVED_BITS_H
#define FAIRLEAD_TEST_DERIVED_BITS_H

#include "base/random.h"
#include "keyspace/derived/geo_area.h"
#include "keyspace/derived/hll.h"

#include <stdio.h>
#include <string.h>

static const struct {
    struct fl__geo_point from, to;
    double score, distance; /* Of `from`; between the two. */
} derived_bits_table[] = {
    {{13.405, 52.52}, {11.582, 48.1351}, 3673983950397063, 0x1.ecbb69a7a1fafp+18},
    {{-0.1276, 51.5072}, {-74.006, 40.7128}, 2163557714838307, 0x1.541397c4f9819p+22},
    {{0, 0}, {0.0000001, 0}, 3377699720527872, 0x1.6c77620c39a27p-7},
    {{0, 0}, {180, 0}, 3377699720527872, 0x1.317dfe000002bp+24},
    {{180, 85.05112878}, {-180, -85.05112878}, 13510798882111488, 0x1.20b1a4bae44b3p+24},
    {{179.9, -16.5}, {-179.9, -16.4}, 3355687181573352, 0x1.77efe09cd7a72p+14},
    {{10, 85}, {-170, 85}, 3755886338352442, 0x1.0f8c700000024p+20},
    {{139.69, 35.68}, {139.69, 35.7}, 4171231208020271, 0x1.1610d4fdf406fp+11},
    {{151.21, -33.87}, {-58.38, -34.6}, 3252046221254751, 0x1.684014561ed7ap+23},
    {{2.3522, 48.8566}, {2.35221, 48.85661}, 3663832779122514, 0x1.54d7ca13c4aafp+0},
};

#define DERIVED_BITS_SUM UINT64_C(0xb83a742199ca6e2c)

static inline double bits_share(uint64_t *random)
{
    return (double)(fl__random(random) >> 11) * 0x1p-53;
}

static inline struct fl__geo_point bits_point(uint64_t *random)
{
    const double longitude = (2 * bits_share(random) - 1) * FL__GEO_LONGITUDE_MAX;
    return (struct fl__geo_point){longitude, (2 * bits_share(random) - 1) * FL__GEO_LATITUDE_MAX};
}

/* Of any size from a centimetre to more than the earth. */
static inline struct fl__geo_area bits_area(uint64_t *random)
{
    struct fl__geo_area area = {.centre = bits_point(random)};
    const double scale = (double)(UINT64_C(1) << fl__random_below(random, 33)) / 100;
    area.cosine = fl__geo_cosine(area.centre);
    area.is_box = fl__random_below(random, 2) == 0;
    area.half_height = scale * bits_share(random);
    area.half_width = area.is_box ? scale * bits_share(random) : area.half_height;
    return area;
}

static inline uint64_t bits_mix(uint64_t sum, double value)
{
    uint64_t bits;
    memcpy(&bits, &value, sizeof bits);
    sum ^= bits;
    return fl__random(&sum);
}

/* A checksum of many scores, distances, cells and estimates. */
static inline uint64_t derived_bits_sum(void)
{
    static uint8_t registers[FL__HLL_REGISTERS];
    uint64_t random = 1, sum = 0;
    memset(registers, 0, sizeof registers);
    for (uint32_t k = 0; k < 20000; k++) {
        const struct fl__geo_area area = bits_area(&random);
        const uint64_t score = (uint64_t)fl__geo_encode(area.centre),
                       other = fl__random(&random) >> (12 + k % 50);
        struct fl__geo_range ranges[FL__GEO_RANGES_MAX];
        sum = bits_mix(sum + score,
                       fl__geo_distance(area.centre, area.cosine, fl__geo_decode((double)(score ^ other))));
        for (uint32_t count = fl__geo_area_cover(&area, ranges); count > 0; count--)
            sum = bits_mix(sum + ranges[count - 1].from, (double)ranges[count - 1].to);
        const struct fl__hll_update update =
            fl__hll_hash((struct fl__bytes){"\xfe\x01\x80 twenty-four bytes or so", k % 25});
        registers[(update.index + k) % FL__HLL_REGISTERS] = k < 16384 ? update.rank : (uint8_t)(k % 52);
        if (k % 200 == 0)
            sum = bits_mix(sum, (double)fl__hll_estimate(registers));
    }
    return sum;
}

/* Prints what differs, and returns whether all is as it must be. */
static inline bool derived_bits_hold(void)
{
    const uint64_t sum = derived_bits_sum();
    bool hold = sum == DERIVED_BITS_SUM;
    if (!hold)
        printf("the checksum is 0x%016llx\n", (unsigned long long)sum);
    for (size_t k = 0; k < sizeof derived_bits_table / sizeof *derived_bits_table; k++) {
        const struct fl__geo_point from = derived_bits_table[k].from;
        const double score = fl__geo_encode(from);
        const double distance = fl__geo_distance(from, fl__geo_cosine(from), derived_bits_table[k].to);
        if (score == derived_bits_table[k].score && distance == derived_bits_table[k].distance)
            continue;
        printf("row %zu gives %.0f, %a\n", k, score, distance);
        hold = false;
    }
    return hold;
}

#endif
