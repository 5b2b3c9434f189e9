/* request.h - lets any member ask the leader for a snapshot.
 *
 * Only a leader can append the marker at which all members take one. A request is part of the member's state
 * (node/peer_state.h). It ends when a marker is applied here, or after ten seconds. */
#ifndef FL_HOST_SNAPSHOT_REQUEST_H
#define FL_HOST_SNAPSHOT_REQUEST_H

#include <fairlead/raft.h>

#include <stdbool.h>

struct fl_node;

FL_MUST_USE int fl__snapshot_request_create(struct fl_node *node); /* FL_ENOMEM */
void fl__snapshot_request_destroy(struct fl_node *node);

void fl__snapshot_request_make(struct fl_node *node); /* Asks for a marker after all that are known here. */
/* The same, if a leader is known and the time `next_at` has come. Then sets the time for the next request. */
void fl__snapshot_request_repeat(struct fl_node *node, fl_time_us *next_at);
void fl__snapshot_request_look(struct fl_node *node); /* Once a turn. */
/* As a leader: whether any member waits for a marker that was not appended yet. */
bool fl__snapshot_request_is_pending(const struct fl_node *node);
void fl__snapshot_request_grant(struct fl_node *node); /* As a leader: a marker was appended just now. */

#endif
