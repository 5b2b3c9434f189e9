/* scratch.h - large temporary values, which the groups of a process share.
 *
 * A value lasts only while one node handles a frame or runs its flush. These calls never nest. */
#ifndef FL_HOST_NODE_SCRATCH_H
#define FL_HOST_NODE_SCRATCH_H

#include "host/net/frame.h"
#include "host/node/roster.h"

#define FL__BATCH_MAX 1024 /* Entries proposed in one piece. */
#define FL__CONFIGS_MAX 8  /* Configurations taken from one message; the rest is dropped. */

struct fl__scratch {
    struct fl__message_space space;
    struct fl__entry *received[FL__FRAME_ENTRIES_MAX], *proposed[FL__BATCH_MAX];
    struct fl__roster decoded[FL__CONFIGS_MAX];
    /* For public functions, which a callback of another node may call while that node uses `decoded`. */
    struct fl__roster appended;
};

#endif
