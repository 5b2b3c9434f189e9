/* once.c - ONCE token [PX milliseconds] command...: what stands before a call that is done once.
 *
 * The command in it is started as if it stood alone: by the same rules, in the same order, with the same
 * answers. Only its log entry says that it is done once, and for which token; src/keyspace/apply/once.c sees
 * to it. Of a transaction ONCE stands before its EXEC. */
#include "server/commands/once.h"

#include "keyspace/commands/blocking.h"
#include "keyspace/entry/once_format.h"
#include "keyspace/store/call.h"
#include "server/connection/client.h"
#include "server/connection/multi.h"
#include "server/monitor/stats.h"
#include "server/state/server.h"

#define LASTS_MS ((uint64_t)600000) /* Unless PX says otherwise. */

bool fl__once_is_before_exec(const struct fl__bytes *args, uint32_t arg_count)
{
    return fl__bytes_is(args[arg_count - 1], "exec");
}

/* The token and for how long; *at is where the command begins. False: complained. */
static bool read_options(const struct fl__bytes *args, uint32_t arg_count, struct fl__once *once,
                         uint32_t *at, struct fl__reply *error)
{
    int64_t lasts_ms = LASTS_MS;
    bool has_px = fl__bytes_is(args[2], "px");
    *at = has_px ? 4 : 2;
    if (args[1].size == 0 || args[1].size > FL__TOKEN_SIZE_MAX)
        fl__reply_error_format(error, "ERR a token must have 1 to %u bytes, and this one has %zu",
                               FL__TOKEN_SIZE_MAX, args[1].size);
    else if (arg_count <= *at)
        fl__reply_error(error, "ERR wrong number of arguments for 'once' command");
    else if (has_px && !fl__number_parse(args[3], &lasts_ms))
        fl__reply_error(error, FL__ERROR_INTEGER);
    else if (lasts_ms <= 0)
        fl__reply_error(error, "ERR invalid expire time in 'once' command");
    else {
        *once = (struct fl__once){.token = args[1], .lasts_ms = (uint64_t)lasts_ms};
        return true;
    }
    return false;
}

/* Whether the command may be in it; false: complained. */
static bool may_be_once(const struct fl__client *client, const struct fl__command *command,
                        const struct fl__bytes *args, uint32_t arg_count, struct fl__reply *error)
{
    const struct fl__multi *multi = client->multi;
    bool is_exec = command->marks & FL__RUNS_QUEUE;
    if (is_exec && multi != NULL && multi->transaction.varies)
        fl__reply_error(error,
                        "EXECABORT Transaction discarded because of: ONCE takes commands that name their "
                        "keys, and no LCS or MEMORY USAGE");
    else if (!is_exec && multi != NULL)
        fl__reply_error(error, "ERR ONCE belongs before EXEC, not before a command within MULTI");
    else if (!is_exec && !fl__once_takes(command))
        fl__reply_error_format(
            error,
            "ERR '%s' cannot be used with ONCE, which takes EXEC and commands that name their keys, and no "
            "LCS or MEMORY USAGE",
            command->name);
    else if (!is_exec && fl__command_waits(command) && fl__call_waits(command, args, arg_count))
        fl__reply_error_format(
            error, "ERR '%s' cannot be used with ONCE, because it is a blocking command: %s", command->name,
            (command->categories & FL__OF_STREAM) ? "leave out BLOCK"
                                                  : "use a non-blocking one, such as LMOVE or LPOP");
    else
        return true;
    return false;
}

/* The row of the command in it; NULL: complained. */
static const struct fl__command *look_into(struct fl__client *client, const struct fl__bytes *args,
                                           uint32_t arg_count, struct fl__once *once, uint32_t *at,
                                           struct fl__reply *error)
{
    if (!read_options(args, arg_count, once, at, error))
        return NULL;
    const struct fl__command *command = fl__command_find(&fl__commands, args + *at, arg_count - *at, error);
    if (command == NULL || !may_be_once(client, command, args + *at, arg_count - *at, error))
        return NULL;
    return command;
}

const struct fl__command *fl__once_open(struct fl__client *client, const struct fl__command *command,
                                        const struct fl__bytes **args, uint32_t *arg_count)
{
    struct fl__once once = {0};
    uint32_t at;
    client->once = once;
    if (command == NULL || !(command->marks & FL__WRAPS_CALL))
        return NULL;
    const struct fl__command *inner = look_into(client, *args, *arg_count, &once, &at, NULL);
    if (inner == NULL)
        return NULL;
    client->once = once;
    *args += at;
    *arg_count -= at;
    return inner;
}

/* Of one that is refused. */
void fl__local_once(struct fl__client *client, struct fl__reply *reply, const struct fl__bytes *args,
                    uint32_t arg_count)
{
    struct fl__once once;
    uint32_t at;
    size_t before = reply->size;
    (void)look_into(client, args, arg_count, &once, &at, reply);
    fl__client_count_rejected(client, fl__command_named(&fl__commands, fl__bytes_of("once")),
                              fl__reply_since(reply, before));
    if (fl__once_is_before_exec(args, arg_count))
        fl__transaction_drop(client);
    else
        fl__transaction_abort(client);
}
