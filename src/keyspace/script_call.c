/* script_call.c - the commands that a script calls: which ones it may call, and with which rights. */
#include "state.h"

#include <string.h>

#define CALL_SEED UINT64_C(0x9e3779b97f4a7c15) /* Apart from the seeds of the entry's own calls. */

/* An entry that is older than databases knows number 0 alone. */
static bool is_older(const struct fl__store *store)
{
    return store->is_scripted && store->level < FL__BASES_LEVEL;
}

/* Commands about the client that scripts may use, and that are the same for each. False: it is none of
 * them. */
static bool answer_simple(const struct fl__store *store, const struct fl__command *command,
                          const struct fl__bytes *args, uint32_t arg_count, struct fl__reply *reply)
{
    if (strcmp(command->name, "ping") == 0 && arg_count == 1)
        fl__reply_status(reply, "PONG");
    else if (strcmp(command->name, "echo") == 0 || (strcmp(command->name, "ping") == 0 && arg_count == 2))
        fl__reply_bulk(reply, args[1]);
    else if (command->store == fl__database_select && is_older(store) && fl__bytes_is(args[1], "0"))
        fl__reply_ok(reply);
    else
        return false;
    return true;
}

static const struct fl__user *user_of(const struct fl__store *store)
{
    return fl__users_of(&store->users, store->asker != NULL ? store->asker : &store->reader.sender);
}

/* What forbids a call by its command; NULL: nothing. */
static const char *find_obstacle(const struct fl__run *run, const struct fl__command *command)
{
    if ((command->flags & FL__NOSCRIPT) || command->store == NULL ||
        (command->store == fl__database_select && is_older(run->call->store)))
        return "ERR This Redis command is not allowed from script";
    if (run->may_not_write && command->class == FL__CLASS_WRITE)
        return "ERR Write commands are not allowed from read-only scripts.";
    if (run->may_not_grow && (command->flags & FL__DENYOOM))
        return FL__SCRIPT_ERROR_MEMORY;
    if (run->call->command->class == FL__CLASS_WRITE && command->class == FL__CLASS_READ &&
        !fl__once_takes(command) && command->asks != FL__ASKS_ALL_KEYS)
        return "ERR this command may be answered differently by each node: only read-only scripts may call it";
    return NULL;
}

static const char *find_denial(const struct fl__run *run, const struct fl__command *command,
                               const struct fl__bytes *args, uint32_t arg_count)
{
    const struct fl__user *user = user_of(run->call->store);
    uint32_t arg;
    if (user == NULL)
        return FL__ERROR_USER_DELETED;
    switch (fl__user_check(user, run->call->store->table, command, args, arg_count, &arg)) {
    case FL__DENIED_COMMAND:
        return "ERR The user executing the script can't run this command or subcommand";
    case FL__DENIED_KEY:
        return "ERR The user executing the script can't access at least one of the keys mentioned in the command "
               "arguments";
    case FL__DENIED_CHANNEL:
        return "ERR The user executing the script can't publish to the channel mentioned in the command";
    case FL__ALLOWED:
        break;
    }
    return NULL;
}

void fl__script_call(struct fl__run *run, const struct fl__bytes *args, uint32_t arg_count,
                     struct fl__reply *reply)
{
    struct fl__store *store = run->call->store;
    const struct fl__command *command = fl__command_look_up(store->table, args, arg_count);
    const char *error = NULL;
    if (store->broken)
        error = "ERR this node ran out of memory";
    else if (command == NULL || (store->is_scripted && command->level > store->level))
        error = "ERR Unknown Redis command called from script";
    else if (!fl__command_takes(command, arg_count))
        error = "ERR Wrong number of args calling Redis command from script";
    else if (answer_simple(store, command, args, arg_count, reply))
        return;
    else if ((error = find_obstacle(run, command)) == NULL)
        error = find_denial(run, command, args, arg_count);
    if (error != NULL) {
        fl__reply_error(reply, error);
        return;
    }
    if (fl__command_find(store->table, args, arg_count, reply) == NULL)
        return; /* A key is too long. */
    if (store->is_scripted && command->asks == FL__ASKS_ALL_KEYS)
        fl__store_free_expired(store); /* Nodes differ in how many of them are still there. */
    run->call_count++;
    struct fl__call call = {store,     command, args,
                            arg_count, reply,   run->call->seed ^ run->call_count * CALL_SEED};
    command->store(&call);
}

bool fl__script_allows(struct fl__run *run, const struct fl__bytes *args, uint32_t arg_count, bool *is_known)
{
    const struct fl__command *command = fl__command_look_up(run->call->store->table, args, arg_count);
    *is_known = command != NULL;
    return command != NULL && find_denial(run, command, args, arg_count) == NULL;
}

void fl__script_log(struct fl__run *run, int level, struct fl__bytes line)
{
    const struct fl__store_listener *listener = &run->call->store->listener;
    if (listener->log != NULL)
        listener->log(listener->owner, level, line);
}
