/* faults.h - asks the table of faults (base/faults.inc) about this node.
 *
 * The functions are inline, so that a caller runs only the tests of the rows that concern its action. */
#ifndef FL_HOST_NODE_FAULTS_H
#define FL_HOST_NODE_FAULTS_H

#include <fairlead/placement.h>

#include "base/faults.h"
#include "host/node/host.h"
#include "host/node/leaving.h"
#include "host/node/level.h"
#include "host/node/peer_state.h"
#include "host/node/reads.h"

#define FL__USUAL_ENTRY_SIZE 1024 /* Smaller commands may still fit into a log that counts as full. */

/* The present faults that forbid one of these actions. */
static inline __attribute__((always_inline)) uint64_t fl__node_faults(const struct fl_node *node,
                                                                      unsigned actions)
{
    uint64_t faults = 0;
#define FAULT(id, word, obstacle, forbids, test, ...)                                                        \
    if ((actions & (forbids)) && (test))                                                                     \
        faults |= FL__FAULT(id);
#include "base/faults.inc"
    return faults;
}

static inline __attribute__((always_inline)) bool fl__node_may(const struct fl_node *node, unsigned actions)
{
#define FAULT(id, word, obstacle, forbids, test, ...)                                                        \
    if ((actions & (forbids)) && (test))                                                                     \
        return false;
#include "base/faults.inc"
    return true;
}

/* The first fault that forbids one of these actions; NULL: the node may do them. */
static inline const struct fl__fault_row *fl__node_fault(const struct fl_node *node, unsigned actions)
{
    return fl__faults_first(fl__node_faults(node, actions), actions);
}

/* The obstacle of the first fault. */
static inline enum fl_obstacle fl__node_obstacle(const struct fl_node *node)
{
#define FAULT(id, word, obstacle, forbids, test, ...)                                                        \
    if (test)                                                                                                \
        return FL_OBSTACLE_##obstacle;
#include "base/faults.inc"
    return FL_OBSTACLE_NONE;
}

/* The row for the lack of this enum fl_resource. */
static inline const struct fl__fault_row *fl__fault_of_lack(unsigned resource)
{
    return fl__fault_row(resource == FL_RESOURCE_INODES        ? FL__NODE_FAULT_NO_INODES
                         : resource == FL_RESOURCE_DESCRIPTORS ? FL__NODE_FAULT_NO_DESCRIPTORS
                         : resource == FL_RESOURCE_PERMISSION  ? FL__NODE_FAULT_NO_PERMISSION
                                                               : FL__NODE_FAULT_DISK_FULL);
}

/* Whether the node may send its snapshots. A witness has no faulty state, but may have the copy of one. */
static inline bool fl__node_may_send_state(const struct fl_node *node)
{
    return fl__node_may(node, FL__SEND_STATE) && !node->snapshots.withholds_copy;
}

#endif
