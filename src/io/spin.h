/* spin.h - when the loop looks for events for a moment, and does not sleep at once (busy polling).
 *
 * To sleep and to be woken takes longer than a message between two near nodes, above all in a virtual
 * machine. But polling costs processor time. So it is done only while events come close together, and while
 * nobody else needs the processor for long. All times are the engine's, in microseconds. */
#ifndef FAIRLEAD_IO_SPIN_H
#define FAIRLEAD_IO_SPIN_H

#include <fairlead/raft.h>

enum { FL__SPIN_US = 60 }; /* Of one poll, at most. */

/* Zeroed: it is off. */
struct fl__spin {
    bool is_on;
    uint64_t usual_us; /* A moving average of the waits for an event. */
    fl_time_us paused_until;
};

/* Whether a wait that begins now begins with a poll. */
bool fl__spin_is_worthwhile(const struct fl__spin *spin, fl_time_us now);
/* A wait has ended. It was polled up to `polled`, which is `began` if that was not done. */
void fl__spin_count(struct fl__spin *spin, fl_time_us began, fl_time_us polled, fl_time_us ended);

#endif
