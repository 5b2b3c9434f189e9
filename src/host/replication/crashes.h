/* crashes.h - counts how often the process has died while it applied an entry.
 *
 * The counts are in memory that outlives the process. While the machine works on an entry, a mark there names
 * it (node/fatal_state.h). A start that finds a mark counts one death, so SIGKILL counts too. */
#ifndef FL_HOST_REPLICATION_CRASHES_H
#define FL_HOST_REPLICATION_CRASHES_H

#include <fairlead/raft.h>

struct fl__crashes;
struct fl_node;

void fl__crashes_open(struct fl_node *node); /* Counts the death of the last process, if it left a mark. */
uint64_t fl__crashes_count(const struct fl__crashes *crashes, uint64_t mark);
bool fl__crashes_may_have_applied(const struct fl__crashes *crashes, fl_index index);
void fl__crashes_add(struct fl__crashes *crashes, uint64_t mark);
void fl__crashes_allow_one(struct fl__crashes *crashes, fl_index index); /* One more try at this entry. */
void fl__crashes_pass(struct fl__crashes *crashes, fl_index index);      /* This entry is applied. */
/* How long work is left out after so many deaths in it, which are at least FL__DEATHS_MAX. */
fl_time_us fl__crashes_pause(uint64_t deaths);
void fl__crashes_note_age(struct fl_node *node); /* A replica calls it in each heartbeat interval. */
/* Call it before suspected work. True: the work must wait (C1 in crashes.c). */
bool fl__crashes_maybe_delay(struct fl_node *node);

#endif
