/* settings.c - the settings that say as which Redis this node appears: see settings.h. */
#include "server/state/settings.h"

#include "server/state/server.h"

#include <stdio.h>

#define PART_DIGITS_MAX 4

static bool is_version(struct fl__bytes text)
{
    uint32_t dots = 0, digits = 0;
    for (size_t k = 0; k < text.size; k++) {
        const bool is_dot = text.data[k] == '.' && digits > 0;
        if (!is_dot && (text.data[k] < '0' || text.data[k] > '9' || digits == PART_DIGITS_MAX))
            return false;
        dots += is_dot;
        digits = is_dot ? 0 : digits + 1;
    }
    return dots == 2 && digits > 0;
}

const char *fl__settings_set_redis_version(struct fl_server *server, struct fl__bytes value, bool change)
{
    if (!is_version(value))
        return "a version has three numbers, such as 7.2.4";
    if (change)
        (void)snprintf(server->settings.redis_version, sizeof server->settings.redis_version, "%.*s",
                       (int)value.size, value.data);
    return NULL;
}

void fl__settings_get_cluster_enabled(const struct fl_server *server, char *out, size_t out_size)
{
    (void)snprintf(out, out_size, "%s", server->options.is_standalone ? "no" : "yes");
}
