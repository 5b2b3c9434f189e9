/* lasting.h - faults that last, for a cluster of bare cores.
 *
 * The run heals only what the availability promise of docs/guarantees.md needs: one voter, the hub, gets
 * working links to a majority of voters whose syncs complete, however slowly. All other disks, links and
 * members get random faults for good. Later the leader is killed, if the promise holds without it. */
#ifndef FL_SIM_CORES_LASTING_H
#define FL_SIM_CORES_LASTING_H

#include <stdint.h>

struct fl__cores;

enum fl__lasting_outcome {
    FL__LASTING_SERVED,
    FL__LASTING_NO_COMMIT, /* No write and read were done within the bound. */
    FL__LASTING_UNSETTLED, /* Some were, but no leadership lasted. */
};

/* All nodes must know the same members. The promise needs pre-vote and check-quorum. *whole gets the members
 * whose logs are not damaged. */
enum fl__lasting_outcome fl__cores_run_lasting(struct fl__cores *cores, uint32_t *whole);

#endif
