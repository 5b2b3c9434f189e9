/* geo_math.h - the three functions that distances on a sphere need, with the same bits on all nodes.
 *
 * The C library's results differ between its versions and between processors. Those of script/portable_math.h
 * do not, but are too slow for a search. These are wrong by a few units in the last place. */
#ifndef FL_KEYSPACE_DERIVED_GEO_MATH_H
#define FL_KEYSPACE_DERIVED_GEO_MATH_H

/* For angles from -8 to 8 radians. */
double fl__geo_sin(double x);
double fl__geo_cos(double x);
/* For x >= 0. Above 1, which rounding can give, it returns pi / 2. */
double fl__geo_asin(double x);

#endif
