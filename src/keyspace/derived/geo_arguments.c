/* geo_arguments.c - reads points and units, and replies with points and distances: see geo_arguments.h. */
#include "keyspace/derived/geo_arguments.h"

#include "keyspace/collections/score.h"
#include "keyspace/store/call.h"
#include "keyspace/store/cost.h"
#include "keyspace/store/work.h"
#include "resp/reply.h"

#include <math.h>

#define ERROR_FLOAT "ERR value is not a valid float"

bool fl__geo_read_number(const struct fl__call *call, uint32_t k, const char *error, double *out)
{
    if (!fl__work_charge(call, fl__cost_parse_score(call->args[k])))
        return false;
    if (fl__score_parse(call->args[k], false, out))
        return true;
    fl__reply_error(call->reply, error);
    return false;
}

bool fl__geo_read_point(const struct fl__call *call, uint32_t k, struct fl__geo_point *out)
{
    if (!fl__geo_read_number(call, k, ERROR_FLOAT, &out->longitude) ||
        !fl__geo_read_number(call, k + 1, ERROR_FLOAT, &out->latitude))
        return false;
    if (fabs(out->longitude) <= FL__GEO_LONGITUDE_MAX && fabs(out->latitude) <= FL__GEO_LATITUDE_MAX)
        return true;
    fl__work_add(call, fl__cost_print_score(out->longitude) + fl__cost_print_score(out->latitude));
    fl__reply_error_format(call->reply, "ERR invalid longitude,latitude pair %f,%f", out->longitude,
                           out->latitude);
    return false;
}

bool fl__geo_read_unit(const struct fl__call *call, uint32_t k, double *metres)
{
    static const struct {
        const char *name;
        double metres;
    } units[] = {{"m", 1}, {"km", 1000}, {"ft", 0.3048}, {"mi", 1609.34}};
    for (size_t unit = 0; unit < sizeof units / sizeof *units; unit++) {
        *metres = units[unit].metres;
        if (fl__bytes_is(call->args[k], units[unit].name))
            return true;
    }
    fl__reply_error(call->reply, "ERR unsupported unit provided. please use M, KM, FT, MI");
    return false;
}

/* A double in RESP3, and a text before. */
static void reply_coordinate(struct fl__reply *reply, double degrees)
{
    char room[FL__GEO_TEXT_SIZE];
    const struct fl__bytes text = fl__geo_print_coordinate(degrees, room);
    if (reply->protocol != 3) {
        fl__reply_bulk(reply, text);
        return;
    }
    fl__reply_raw(reply, fl__bytes_of(","));
    fl__reply_raw(reply, text);
    fl__reply_raw(reply, fl__bytes_of("\r\n"));
}

void fl__geo_reply_point(struct fl__reply *reply, struct fl__geo_point point)
{
    if (reply == NULL)
        return;
    fl__reply_array(reply, 2);
    reply_coordinate(reply, point.longitude);
    reply_coordinate(reply, point.latitude);
}

void fl__geo_reply_distance(struct fl__reply *reply, double distance)
{
    char room[FL__GEO_TEXT_SIZE];
    fl__reply_bulk(reply, fl__geo_print_distance(distance, room));
}
