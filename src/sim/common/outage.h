/* outage.h - checks how soon a cluster accepts writes, once a majority has fast disks and working links.
 *
 * An *outage* is the time between two successful writes. The other members keep all their faults.
 *
 *   A6  No outage lasts longer than ten election time-outs.
 *   A7  After the first write, no outage with a transfer of the leadership lasts longer than eight.
 *
 * docs/guarantees.md lists the time that does not count. Bare cores and whole nodes share this check. */
#ifndef FL_SIM_COMMON_OUTAGE_H
#define FL_SIM_COMMON_OUTAGE_H

#include <fairlead/sim.h>

/* What has happened in one step. */
struct fl__outage_step {
    bool has_written;     /* A write has succeeded that was not in any log when the check began. */
    bool is_transferring; /* A leader is. */
    bool is_excused;      /* A limit of the promise applies. */
    uint64_t caught_up;   /* It rises while the majority copies entries or snapshots that it lacked. */
};

struct fl__outage_cluster {
    void *context;
    fl_time_us timeout_us;
    fl_time_us watch_us; /* How long the check goes on after a transfer. A slow target may campaign late. */
    /* Tries to write, and lets so much time pass. */
    struct fl__outage_step (*run)(void *context, fl_time_us duration_us);
    void (*transfer)(void *context); /* Asks the leader for a transfer to any member. */
};

/* Waits for the first write, and then asks for transfers. Sets result->recovery_percent, or a failure. */
void fl__outage_check(const struct fl__outage_cluster *cluster, struct fl_sim_result *result);

#endif
