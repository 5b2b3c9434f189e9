/* addresses.c - the options of `serve` that list members: see addresses.h. */
#include "cli/serve/addresses.h"

#include "cli/common/settings.h"
#include "cli/common/value.h"
#include "cli/serve/serve_log.h"

#include <string.h>

unsigned fl__addresses_read(const struct fl__settings *settings, const char *option,
                            struct fl_node_member out[FL_MEMBERS_MAX])
{
    char why[128];
    const char *list = fl__settings_text(settings, option);
    return list != NULL ? fl__value_members(list, out, why, sizeof why) : 0;
}

bool fl__addresses_find(const struct fl__settings *settings, const char *option, const char *name,
                        char out[FL_ADDRESS_MAX])
{
    struct fl_node_member members[FL_MEMBERS_MAX];
    const unsigned count = fl__addresses_read(settings, option, members);
    for (unsigned k = 0; k < count; k++) {
        if (strcmp(members[k].name, name) == 0) {
            memcpy(out, members[k].address, FL_ADDRESS_MAX);
            return true;
        }
    }
    return false;
}

void fl__new_addresses_give(struct fl_node *node, const struct fl__settings *settings, const char *own_name,
                            struct fl__serve_log *log)
{
    struct fl_node_member members[FL_MEMBERS_MAX];
    const unsigned count = fl__addresses_read(settings, "new-addresses", members);
    for (unsigned k = 0; k < count; k++) {
        const struct fl_node_member *member = &members[k];
        const int result = fl_node_locate(node, member->name, member->address);
        if (result == FL_OK || strcmp(member->name, own_name) == 0)
            continue;
        fl__serve_log(log, FL_LOG_WARN, "ignores %.*s=%.*s in --new-addresses: %s", FL_NAME_MAX, member->name,
                      FL_ADDRESS_MAX, member->address,
                      result == FL_ENOENT ? "no member has that name"
                                          : "that is not the address of one machine");
    }
}
