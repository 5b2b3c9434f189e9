/* geo_arguments.h - the arguments and the parts of replies that the geospatial commands share. */
#ifndef FL_KEYSPACE_DERIVED_GEO_ARGUMENTS_H
#define FL_KEYSPACE_DERIVED_GEO_ARGUMENTS_H

#include "keyspace/derived/geohash.h"

struct fl__call;
struct fl__reply;

/* These numbers decide which entries are refused: see store/cost.h. */
#define FL__GEO_DISTANCE_COST 150 /* Decoding a score, and computing a distance. */
#define FL__GEO_PRINT_COST 80     /* A coordinate, a distance or a geohash in a reply. */

/* Each reads from args[k] on, and charges for that. False: the call got an error reply. */

/* `error` is the reply to a text that is no number. */
FL_MUST_USE bool fl__geo_read_number(const struct fl__call *call, uint32_t k, const char *error, double *out);
/* A longitude and a latitude. */
FL_MUST_USE bool fl__geo_read_point(const struct fl__call *call, uint32_t k, struct fl__geo_point *out);
/* M, KM, FT or MI: gives the metres of that unit. */
FL_MUST_USE bool fl__geo_read_unit(const struct fl__call *call, uint32_t k, double *metres);

void fl__geo_reply_point(struct fl__reply *reply, struct fl__geo_point point);
void fl__geo_reply_distance(struct fl__reply *reply, double distance);

#endif
