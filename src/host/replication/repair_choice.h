/* repair_choice.h - lets a leader send its state instead of entries, where that is clearly cheaper.
 *
 * The leader chooses once, before its first entries on a connection or in a term. So a member that only lags
 * under load keeps getting entries. The core knows nothing of the choice: it sees that its host has sent no
 * entries, and tries again with each heartbeat. If no transfer begins, the entries are sent after all. */
#ifndef FL_HOST_REPLICATION_REPAIR_CHOICE_H
#define FL_HOST_REPLICATION_REPAIR_CHOICE_H

#include <fairlead/raft.h>

struct fl__slot;
struct fl_node;

/* Whether the entries of this append must not be sent. Sets slot->replica->choice.offered if the member is to
 * be offered a snapshot instead. */
bool fl__repair_choice_withholds(struct fl_node *node, struct fl__slot *slot,
                                 const struct fl_message *append);

#endif
