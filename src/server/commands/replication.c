/* replication.c - refuses SYNC and PSYNC: see replication.h. */
#include "server/commands/replication.h"

#include "resp/reply.h"

void fl__local_sync(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                    uint32_t arg_count)
{
    (void)client;
    (void)args;
    (void)arg_count;
    fl__reply_error(reply, "ERR Fairlead cannot be replicated with SYNC or PSYNC; to get an RDB file, run: "
                           "fairlead export FILE.rdb");
}
