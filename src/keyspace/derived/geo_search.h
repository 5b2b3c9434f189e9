/* geo_search.h - finds the members of a sorted set that lie in an area, and returns or stores them. */
#ifndef FL_KEYSPACE_DERIVED_GEO_SEARCH_H
#define FL_KEYSPACE_DERIVED_GEO_SEARCH_H

#include "keyspace/derived/geo_area.h"

struct fl__call;
struct fl__collection;

/* Members at the same distance are in the order of their names, in both directions. */
enum fl__geo_order { FL__GEO_UNSORTED, FL__GEO_NEAREST_FIRST, FL__GEO_FARTHEST_FIRST };

struct fl__geo_query {
    struct fl__geo_area area;
    double unit_m; /* Metres of the unit in which distances are returned. */
    enum fl__geo_order order;
    uint64_t count; /* At most so many members; 0: all. */
    bool takes_any; /* The search ends when it has found `count` members. */
    bool with_distance, with_hash, with_point;
    uint32_t destination; /* The argument that names the key for the result; 0: the result is the reply. */
    bool stores_distance; /* The stored scores are distances, and not the members' own scores. */
    const char *event;    /* The keyspace notification of a stored result. */
};

/* Runs the query, and writes the call's reply. */
void fl__geo_search(struct fl__call *call, const struct fl__collection *set,
                    const struct fl__geo_query *query);

#endif
