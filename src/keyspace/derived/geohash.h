/* geohash.h - points on the earth: their scores in a sorted set, their distances, and their texts.
 *
 * Longitude and latitude are each divided into 2^26 steps. A score interleaves the bits of the two step
 * numbers, with the longitude's in the odd places. So the points of a cell, which share the first bits of
 * both numbers, have one range of scores. A point exactly at 180 degrees or at the northern limit has the
 * number 2^26, as in Redis, and so a score of FL__GEO_EDGE_SCORE or more. */
#ifndef FL_KEYSPACE_DERIVED_GEOHASH_H
#define FL_KEYSPACE_DERIVED_GEOHASH_H

#include <fairlead/raft.h>

#include "base/number.h"

#define FL__GEO_BITS 26
#define FL__GEO_EDGE_SCORE (UINT64_C(1) << 2 * FL__GEO_BITS)
#define FL__GEO_LONGITUDE_MAX 180.0
#define FL__GEO_LATITUDE_MAX 85.05112878 /* Where the square map of Web Mercator ends. */
#define FL__GEO_EARTH_RADIUS_M 6372797.560856
#define FL__GEO_RADIANS 0x1.1df46a2529d39p-6 /* Of one degree. */

struct fl__geo_point {
    double longitude, latitude; /* Degrees, within the limits above. */
};

/* The number of the step that holds a coordinate, if -limit to limit is divided into 2^bits steps. */
uint32_t fl__geo_step(double coordinate, double limit, uint32_t bits);
/* The coordinate at which that step begins. */
double fl__geo_step_start(uint64_t step, double limit, uint32_t bits);
uint64_t fl__geo_interleave(uint32_t longitude_step, uint32_t latitude_step);

double fl__geo_encode(struct fl__geo_point point);
/* The middle of the score's cell. ZADD can give a member any score, and each score gives a valid point. */
struct fl__geo_point fl__geo_decode(double score);

/* Metres along a great circle. `cosine` is that of the first point's latitude: fl__geo_cosine(). */
double fl__geo_distance(struct fl__geo_point from, double cosine, struct fl__geo_point to);
double fl__geo_cosine(struct fl__geo_point point);

/* These write no terminator, and return their bytes in `out`. */
#define FL__GEO_TEXT_SIZE 32
/* The standard geohash of 11 letters, of which the last is always 0. */
struct fl__bytes fl__geo_print_hash(struct fl__geo_point point, char out[FL__GEO_TEXT_SIZE]);
/* With 17 decimals, without the zeros at the end. */
struct fl__bytes fl__geo_print_coordinate(double degrees, char out[FL__GEO_TEXT_SIZE]);
/* With 4 decimals; for a distance on the earth, in any unit. */
struct fl__bytes fl__geo_print_distance(double distance, char out[FL__GEO_TEXT_SIZE]);

#endif
