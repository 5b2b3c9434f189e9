/* module.c - MODULE: Fairlead loads no modules, and says so to the tools that ask. */
#include "server/state/server.h"

void fl__local_module_list(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                           uint32_t arg_count)
{
    (void)client, (void)args, (void)arg_count;
    fl__reply_array(reply, 0);
}

void fl__local_module_refuse(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                             uint32_t arg_count)
{
    (void)client, (void)args, (void)arg_count;
    fl__reply_error(reply, "ERR Fairlead has no modules: all nodes must compute the same results, which a "
                           "module's code cannot be held to; use a Lua script, or build on libfairlead");
}
