/* copy_room.c - sets memory aside for large copies: see copy_room.h. */
#include "server/replica/copy_room.h"

#include "keyspace/entry/command.h"
#include "keyspace/store/database.h"
#include "keyspace/store/forecast.h"
#include "keyspace/store/work.h"
#include "server/connection/client.h"
#include "server/connection/multi.h"
#include "server/connection/pending.h"
#include "server/state/figures.h"
#include "server/state/server.h"

/* Less than this stays below the limit of new data, which counts small elements several times too high. */
#define GROWTH_MIN (FL__MEMORY_LIMIT / 16)
#define GROWTH_MAX (UINT64_C(1) << 44) /* The sum over all calls in flight cannot overflow. */
#define GROWTH_SMALL 4096
#define REQUEST_SMALL (8u << 20)
#define REQUEST_COPIES 6 /* In the input, the transaction, the entry, the buffers of the log, and the keys. */
#define SPARE_PART 8     /* A source may grow by this part until the entry is applied. */

static uint64_t grant(struct fl_server *server, uint64_t growth)
{
    const uint64_t limit = server->options.memory_max, wanted = growth + growth / SPARE_PART;
    if (growth < GROWTH_MIN || growth > GROWTH_MAX)
        return 0;
    if (limit == 0)
        return wanted;
    const uint64_t used = fl__store_memory(server->store) + server->clients.copy_room;
    if (used + growth > limit)
        return 0;
    return wanted < limit - used ? wanted : limit - used;
}

static struct fl__copy_room choose_room(struct fl_server *server, uint64_t growth)
{
    const uint64_t granted = grant(server, growth);
    const uint64_t ungranted = growth <= GROWTH_SMALL      ? 0
                               : growth < FL__MEMORY_LIMIT ? growth
                                                           : FL__MEMORY_LIMIT;
    return (struct fl__copy_room){.granted = granted, .taken = granted > 0 ? granted : ungranted};
}

/* Neither kind of call starts during a pause (session/admit.c), so the store is there. */
struct fl__copy_room fl__copy_room_for_call(const struct fl__client *client,
                                            const struct fl__command *command, const struct fl__bytes *args,
                                            uint32_t arg_count)
{
    struct fl__store *store = client->server->store;
    if (command->stretch == NULL)
        return (struct fl__copy_room){0};
    fl__store_set_asker(store, &client->login.sender);
    const uint64_t growth = fl__store_growth(store, command, args, arg_count);
    fl__store_set_asker(store, NULL);
    return choose_room(client->server, growth);
}

struct fl__copy_room fl__copy_room_for_transaction(const struct fl__client *client)
{
    const struct fl__transaction *transaction = &client->multi->transaction;
    struct fl__store *store = client->server->store;
    if (!transaction->stretches)
        return (struct fl__copy_room){0};
    fl__store_set_asker(store, &client->login.sender);
    const uint64_t growth =
        fl__store_transaction_growth(store, (struct fl__bytes){transaction->data, transaction->size});
    fl__store_set_asker(store, NULL);
    return choose_room(client->server, growth);
}

void fl__copy_room_take(struct fl__pending *p, struct fl__copy_room room)
{
    p->copy_room = room.taken;
    p->server->clients.copy_room += room.taken;
}

bool fl__copy_room_fits_request(const struct fl__pending *p)
{
    const uint64_t room = p->server->options.machine_memory;
    if (p->kind != FL__PENDING_WRITE || p->size <= REQUEST_SMALL || room == 0)
        return true;
    const bool may_create =
        p->command->stretch != NULL || (p->command->marks & (FL__RUNS_QUEUE | FL__RUNS_LUA));
    return !may_create || fl__figures_memory(p->server) + REQUEST_COPIES * (uint64_t)p->size <= room;
}

bool fl__copy_room_holds(const struct fl__client *client, const struct fl__command *command)
{
    const struct fl_server *server = client->server;
    if (server->options.memory_max == 0)
        return false;
    const bool stretches = client->multi == NULL
                               ? command->stretch != NULL
                               : (command->marks & FL__RUNS_QUEUE) && client->multi->transaction.stretches;
    return stretches && fl__figures_memory(server) + server->clients.copy_room > server->options.memory_max;
}
