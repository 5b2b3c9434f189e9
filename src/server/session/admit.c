/* admit.c - which calls may start while a task is paused: see task.h. */
#include "server/session/admit.h"

#include "keyspace/commands/blocking.h"
#include "keyspace/entry/once_format.h"
#include "server/connection/client.h"
#include "server/connection/login.h"
#include "server/connection/multi.h"
#include "server/replica/task_pause.h"
#include "server/state/server.h"

/* Reads and writes start during a pause. They wait later, for their moment or their entry. */
static bool has_to_wait(const struct fl__client *client, const struct fl__command *command)
{
    if (client->is_pinned || fl__users_are_changing(client->server))
        return true;
    if (command == NULL)
        return false;
    if (fl__once_is_set(&client->once) && fl__server_is_over_memory(client->server))
        return true; /* The store has to tell whether it knows the token. */
    if (client->multi != NULL)
        return (command->marks & FL__RUNS_QUEUE) &&
               (client->multi->holes != NULL || client->multi->transaction.stretches);
    return (command->marks & FL__NEEDS_STORE) || command->stretch != NULL || fl__command_waits(command);
}

bool fl__admit_holds(struct fl__client *client, const struct fl__command *command)
{
    const bool waits = has_to_wait(client, command);
    if (waits)
        fl__task_wait(client);
    return waits;
}
