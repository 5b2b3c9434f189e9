/* geo_area.h - the area of a search, and the ranges of scores that cover it.
 *
 * The ranges are the cell of the centre and those of its eight neighbours that the area touches. Their size
 * and their order decide the order of an unsorted reply, and what COUNT ANY stores: both are part of what
 * entries mean. They are those of Redis, except where its cells would leave out a part of the area. */
#ifndef FL_KEYSPACE_DERIVED_GEO_AREA_H
#define FL_KEYSPACE_DERIVED_GEO_AREA_H

#include "keyspace/derived/geohash.h"

struct fl__geo_area {
    struct fl__geo_point centre;
    double cosine; /* fl__geo_cosine() of the centre. */
    bool is_box;
    /* Metres from the centre to the north and to the east: a circle's radius twice. May be infinite. */
    double half_height, half_width;
};

/* Whether the point is in the area. If so, *distance is its distance from the centre, in metres. */
bool fl__geo_area_has(const struct fl__geo_area *area, struct fl__geo_point point, double *distance);

/* The scores [from, to). */
struct fl__geo_range {
    uint64_t from, to;
};

#define FL__GEO_RANGES_MAX 10 /* Nine cells, and the scores of points at the edge of the map. */

/* Returns the number of ranges. They do not overlap. */
uint32_t fl__geo_area_cover(const struct fl__geo_area *area, struct fl__geo_range ranges[FL__GEO_RANGES_MAX]);

#endif
