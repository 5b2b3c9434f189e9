/* script.c - what of scripts is about one node: its memory, its log, SCRIPT KILL and DEBUG.
 *
 * A script runs within an entry of the log, or a read, and ends by itself; so none is ever found running.
 *
 * A node above its limit of memory refuses commands that may take more. What a script will do is not known
 * before it runs, and then on all nodes alike. So the entry says that memory was short where it came from. */
#include "server/replica/script.h"

#include "keyspace/entry/payload.h"
#include "server/connection/client.h"
#include "server/state/server.h"

#define LINE_SIZE 512 /* More of a line is left out. */

static bool runs_scripts(const struct fl__command *command)
{
    return command == NULL || (command->marks & FL__RUNS_LUA);
}

struct fl__sender fl__script_sender(const struct fl__client *client, const struct fl__command *command)
{
    struct fl__sender sender = client->login.sender;
    sender.is_scarce = runs_scripts(command) && fl__server_is_over_memory(client->server);
    return sender;
}

void fl__script_log_line(void *context, int level, struct fl__bytes line)
{
    const int levels[] = {FL_LOG_DEBUG, FL_LOG_DEBUG, FL_LOG_INFO, FL_LOG_WARN};
    char text[LINE_SIZE];
    size_t size = line.size < sizeof text ? line.size : sizeof text;
    for (size_t k = 0; k < size; k++)
        text[k] = (char)((unsigned char)line.data[k] < ' ' || line.data[k] == 0x7f ? ' ' : line.data[k]);
    fl__server_log(context, levels[level], "script log: %.*s", (int)size, text);
}

void fl__local_script_kill(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                           uint32_t arg_count)
{
    (void)client, (void)args, (void)arg_count;
    fl__reply_error(reply, "NOTBUSY No scripts in execution right now.");
}

void fl__local_script_debug(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                            uint32_t arg_count)
{
    (void)client, (void)arg_count;
    if (fl__bytes_is(args[2], "no"))
        fl__reply_ok(reply);
    else if (fl__bytes_is(args[2], "yes") || fl__bytes_is(args[2], "sync"))
        fl__reply_error(reply, "ERR there is no debugger for scripts here: each script runs on all nodes");
    else
        fl__reply_error(reply, "ERR Use SCRIPT DEBUG YES/SYNC/NO");
}
