/* geo_area.c - which points an area has, and which cells cover it: see geo_area.h. */
#include "keyspace/derived/geo_area.h"

#include "keyspace/derived/geo_math.h"

#include <math.h>

#define HALF_EQUATOR_M 20037726.37
#define MARGIN 1e-9 /* Degrees, and a share of an extent, that allow for rounding. */

bool fl__geo_area_has(const struct fl__geo_area *area, struct fl__geo_point point, double *distance)
{
    const double north = point.latitude * FL__GEO_RADIANS - area->centre.latitude * FL__GEO_RADIANS;
    /* This spares a circle most distances of points outside. Its margin leaves the border to the distance. */
    if (FL__GEO_EARTH_RADIUS_M * fabs(north) > area->half_height * (area->is_box ? 1 : 1 + MARGIN))
        return false;
    if (area->is_box) {
        const struct fl__geo_point abreast = {area->centre.longitude, point.latitude};
        if (fl__geo_distance(point, fl__geo_cosine(point), abreast) > area->half_width)
            return false;
    }
    *distance = fl__geo_distance(area->centre, area->cosine, point);
    return area->is_box || *distance <= area->half_width;
}

/* ------------------------------------------------------------------------------------------------ extents */

/* How far an area reaches from its centre, in degrees. */
struct reach {
    double longitude, latitude;
};

static double smaller(double a, double b)
{
    return a < b ? a : b;
}

/* No point of the area is farther away than this. */
static struct reach find_reach(const struct fl__geo_area *area)
{
    const double height = smaller(area->half_height / FL__GEO_EARTH_RADIUS_M, 4);
    const double width = smaller(area->half_width / FL__GEO_EARTH_RADIUS_M, 3);
    const double poleward = fabs(area->centre.latitude) + height / FL__GEO_RADIANS;
    double longitude = FL__GEO_LONGITUDE_MAX;
    if (area->is_box) { /* It is widest at the latitude that is nearest to a pole. */
        const double cosine = fl__geo_cos(smaller(poleward, FL__GEO_LATITUDE_MAX) * FL__GEO_RADIANS);
        longitude = 2 * fl__geo_asin(fl__geo_sin(width / 2) / cosine) / FL__GEO_RADIANS;
    } else if (poleward < 90 - MARGIN) { /* A circle around a pole has all longitudes. */
        longitude = fl__geo_asin(fl__geo_sin(width) / area->cosine) / FL__GEO_RADIANS;
    }
    return (struct reach){longitude * (1 + MARGIN) + MARGIN,
                          height / FL__GEO_RADIANS * (1 + MARGIN) + MARGIN};
}

/* -------------------------------------------------------------------------------------------------- cells */

/* One axis of the grid with 2^bits cells, and the cell of the centre in it. */
struct axis {
    double centre, limit;
    uint32_t bits, cell;
};

static struct axis make_axis(double centre, double limit, uint32_t bits)
{
    const uint32_t cell = fl__geo_step(centre, limit, bits), last = (1u << bits) - 1;
    return (struct axis){centre, limit, bits, cell < last ? cell : last};
}

/* Whether the area goes beyond the centre's cell and `cell_count` more, to one side: -1 or 1. */
static bool goes_beyond(struct axis axis, double reach, int side, uint32_t cell_count)
{
    const double size = 2 * axis.limit / (double)(1u << axis.bits);
    const double border = fl__geo_step_start(axis.cell + (side > 0), axis.limit, axis.bits);
    return reach > side * (border - axis.centre) + cell_count * size;
}

static bool fits(struct axis axis, double reach)
{
    return !goes_beyond(axis, reach, -1, 1) && !goes_beyond(axis, reach, 1, 1);
}

/* Whether the area fits into the centre's cell and its neighbours. */
static bool nine_cells_hold(const struct fl__geo_area *area, struct reach reach, uint32_t bits)
{
    return fits(make_axis(area->centre.longitude, FL__GEO_LONGITUDE_MAX, bits), reach.longitude) &&
           fits(make_axis(area->centre.latitude, FL__GEO_LATITUDE_MAX, bits), reach.latitude);
}

static bool is_at_border(double centre, double limit, uint32_t bits)
{
    const uint32_t cell = make_axis(centre, limit, bits).cell;
    return cell == 0 || cell == (1u << bits) - 1;
}

/* The size of cells that gives unsorted replies the order of Redis' replies. */
static uint32_t choose_usual_bits(const struct fl__geo_area *area)
{
    const struct fl__geo_point centre = area->centre;
    const double height = area->half_height, width = area->half_width, latitude = fabs(centre.latitude);
    double radius = area->is_box ? sqrt(width * width + height * height) : width;
    int bits = -1 - (latitude > 66) - (latitude > 80);
    for (; bits < FL__GEO_BITS && radius < HALF_EQUATOR_M; bits++)
        radius *= 2;
    if (bits <= 1)
        return 1;
    const double degrees = 1 / FL__GEO_EARTH_RADIUS_M / FL__GEO_RADIANS; /* Of a metre. */
    const double cosine = fl__geo_cos((latitude + height * degrees) * FL__GEO_RADIANS);
    const struct reach rough = {width * degrees / cosine, height * degrees};
    const bool is_too_fine = !nine_cells_hold(area, rough, (uint32_t)bits) ||
                             is_at_border(centre.longitude, FL__GEO_LONGITUDE_MAX, (uint32_t)bits) ||
                             is_at_border(centre.latitude, FL__GEO_LATITUDE_MAX, (uint32_t)bits);
    return (uint32_t)bits - is_too_fine;
}

static bool has_range(const struct fl__geo_range *ranges, uint32_t count, uint64_t from)
{
    for (uint32_t k = 0; k < count; k++)
        if (ranges[k].from == from)
            return true;
    return false;
}

uint32_t fl__geo_area_cover(const struct fl__geo_area *area, struct fl__geo_range ranges[FL__GEO_RANGES_MAX])
{
    static const struct {
        int east, north;
    } moves[] = {{0, 0}, {0, 1}, {0, -1}, {1, 0}, {-1, 0}, {1, 1}, {-1, 1}, {1, -1}, {-1, -1}};
    const struct reach reach = find_reach(area);
    uint32_t bits = choose_usual_bits(area), count = 0;
    while (bits > 1 && !nine_cells_hold(area, reach, bits)) /* With 1 bit, the neighbours are all cells. */
        bits--;
    const struct axis x = make_axis(area->centre.longitude, FL__GEO_LONGITUDE_MAX, bits);
    const struct axis y = make_axis(area->centre.latitude, FL__GEO_LATITUDE_MAX, bits);
    const uint32_t mask = (1u << bits) - 1, shift = 2 * (FL__GEO_BITS - bits);
    for (size_t k = 0; k < sizeof moves / sizeof *moves; k++) {
        const int east = moves[k].east, north = moves[k].north;
        const bool is_touched = (east == 0 || goes_beyond(x, reach.longitude, east, 0)) &&
                                (north == 0 || goes_beyond(y, reach.latitude, north, 0));
        const uint64_t cell =
            fl__geo_interleave((x.cell + (uint32_t)east) & mask, (y.cell + (uint32_t)north) & mask);
        if ((is_touched || bits == 1) && !has_range(ranges, count, cell << shift))
            ranges[count++] = (struct fl__geo_range){cell << shift, (cell + 1) << shift};
    }
    if (fabs(x.centre) + reach.longitude >= x.limit || y.centre + reach.latitude >= y.limit)
        ranges[count++] = (struct fl__geo_range){FL__GEO_EDGE_SCORE, 4 * FL__GEO_EDGE_SCORE};
    return count;
}
