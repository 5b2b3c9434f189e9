/* derived_commands.h - the bodies of the commands that compute on other types, for the rows of the command
 * table. A HyperLogLog is a string, a geospatial index is a sorted set, and SORT reads any collection. */
#ifndef FL_KEYSPACE_DERIVED_DERIVED_COMMANDS_H
#define FL_KEYSPACE_DERIVED_DERIVED_COMMANDS_H

#include "keyspace/entry/command.h"

/* hll_commands.c */
fl__store_fn fl__hll_pfadd, fl__hll_pfcount, fl__hll_pfmerge;
fl__stretch_fn fl__hll_stretch_pfmerge;

/* geo_commands.c, geo_query.c */
fl__store_fn fl__geo_geoadd, fl__geo_geodist, fl__geo_geohash, fl__geo_geopos, fl__geo_georadius,
    fl__geo_georadiusbymember, fl__geo_geosearch, fl__geo_geosearchstore;
fl__stretch_fn fl__geo_stretch_georadius;

/* sort.c */
fl__store_fn fl__sort_sort;
fl__stretch_fn fl__sort_stretch;

#endif
