/* placement_status.c - zones and the preferred leader as text: see placement_status.h. */
#include "admin/monitor/placement_status.h"

#include <stdio.h>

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
