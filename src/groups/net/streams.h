/* streams.h - the connections of nodes, as streams on the connections between processes.
 *
 * Each end names a stream by a handle of its own. The credit that a node gives goes to the other process, so
 * nothing is sent that cannot be delivered at once, and a stream without credit holds up no other. END
 * stands for both shutdown and close.
 *
 * Streams with much to send take turns. A round gives each of them one turn, and lasts a fraction of an
 * election time-out: the more streams wait and the slower the link is, the smaller are the turns. So each
 * follower keeps receiving bytes from its own leader, which count as heartbeats (host/replication/stall.c).
 *
 * These are streams for nodes only: one send at a time, and none in flight at a shutdown. */
#ifndef FL_GROUPS_NET_STREAMS_H
#define FL_GROUPS_NET_STREAMS_H

#include "groups/loop/loop.h"
#include "groups/net/connection.h"

struct fl__stream_slot;

struct fl__streams {
    struct fl__endpoint endpoint; /* First. */
    /* The group for which a peer opens a stream; NULL: it is not here. It may have no node yet. */
    struct fl__group_io *(*find_group)(void *context, uint64_t id, const char *peer);
    void *context;
    /* The stream of this connect is about to be opened. */
    void (*before_open)(struct fl__connection *connection, const struct fl__group_io *group,
                        const struct fl_io_op *connect);

    /* Its own. */
    struct fl__stream_slot *slots;
    uint32_t slot_count, free_slot;
};

/* Begins a connect of the group's node. The stream waits in the list until one of the next two takes it. */
void fl__streams_connect(struct fl__streams *streams, struct fl__group_io *group, struct fl_io_op *op,
                         struct fl__link *waiting);
void fl__streams_open_all(struct fl__link *waiting, struct fl__connection *connection);
void fl__streams_fail_all(struct fl__link *list, int error); /* Also those of a closed connection. */

/* For struct fl__endpoint. */
int fl__streams_on_frame(struct fl__connection *connection, enum fl__mux_kind kind, uint64_t argument,
                         const uint8_t *payload, size_t size);
/* Queues what the streams have to send, as far as the connection's window allows. */
void fl__streams_pump(struct fl__connection *connection);
void fl__streams_release(struct fl__streams *streams);

/* For struct fl__transport. The nodes of a connection get their flush from the second function. */
bool fl__streams_hear_process(struct fl_io_stream *handle, fl_time_us *at);
void fl__streams_wake_nodes(const struct fl__connection *connection);

/* Sets the functions of a group's engine that take a stream. It has identify() if `below` has. */
void fl__streams_set_functions(struct fl_io_vtable *vtable, const struct fl_io *below);

/* A peer that was refused would dial again and again while thousands of groups are opened. So a dial gets no
 * answer until the group's task has ended, and this function refuses it. An open node then dials itself. */
void fl__streams_refuse_early(struct fl__group_io *group);

#endif
