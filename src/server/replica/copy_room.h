/* copy_room.h - sets memory aside for an entry that may copy large values.
 *
 * COPY may exceed the limit of new data only if maxmemory has room. Each node has its own limit and its own
 * count, but all must decide alike. So the node that is asked decides, and writes the room into the entry
 * (fl__sender.room). It gives that room to no other entry while the call is in flight. */
#ifndef FL_SERVER_REPLICA_COPY_ROOM_H
#define FL_SERVER_REPLICA_COPY_ROOM_H

#include "base/number.h"

struct fl__client;
struct fl__command;
struct fl__pending;

/* The room in bytes for a write, or for the client's transaction before it gets its conditions. 0: the entry
 * needs none, or maxmemory has too little. */
uint64_t fl__copy_room_for_call(const struct fl__client *client, const struct fl__command *command,
                                const struct fl__bytes *args, uint32_t arg_count);
uint64_t fl__copy_room_for_transaction(const struct fl__client *client);
/* The room stays taken until fl__pending_recycle(). */
void fl__copy_room_take(struct fl__pending *p, uint64_t room);

#endif
