/* placement_status.c - zones and the preferred leader as JSON and as text: see placement_status.h. */
#include "server/monitor/placement_status.h"

#include <cjson/cJSON.h>
#include <stdio.h>

void fl__placement_status_add_preference(cJSON *root, const struct fl_placement *placement)
{
    const struct fl_preference *preference = &placement->preference;
    if (preference->zone[0] == '\0' && preference->name_count == 0)
        return;
    cJSON *object = cJSON_AddObjectToObject(root, "preference");
    cJSON_AddStringToObject(object, "zone", preference->zone);
    cJSON *names = cJSON_AddArrayToObject(object, "members");
    for (uint32_t k = 0; names != NULL && k < preference->name_count; k++)
        cJSON_AddItemToArray(names, cJSON_CreateString(preference->names[k]));
    cJSON_AddBoolToObject(object, "held", placement->is_held);
}

void fl__placement_status_names(const struct fl_preference *preference, char out[FL__PREFERRED_NAMES_SIZE])
{
    size_t used = 0;
    out[0] = '\0';
    for (uint32_t k = 0; k < preference->name_count; k++)
        used += (size_t)snprintf(out + used, FL__PREFERRED_NAMES_SIZE - used, "%s%s", k > 0 ? "," : "",
                                 preference->names[k]);
}

bool fl__placement_status_is_preferred(const struct fl_placement *placement,
                                       const struct fl_node_status *node)
{
    for (uint32_t k = 0; k < node->peer_count; k++)
        if (node->peers[k].self)
            return placement->members[k].is_preferred;
    return false;
}
