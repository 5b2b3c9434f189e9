/* restarts.h - notices members that restart in a loop.
 *
 * Such a member is down for much of the time, and cannot report that itself. Each process tells the others a
 * new random pass (fl_node_options.pass), so they can tell a restart from a connection that was lost. */
#ifndef FL_ADMIN_STATE_RESTARTS_H
#define FL_ADMIN_STATE_RESTARTS_H

#include <fairlead/node.h>

#define FL__RESTART_STABLE_US ((fl_time_us)60000000) /* A process that is seen for so long ends the loop. */
/* So does an absence of this length: twice the longest pause of Kubernetes between two starts. */
#define FL__RESTART_GONE_US ((fl_time_us)600000000)

/* Valid when zeroed. */
struct fl__restarts {
    struct fl__member_restarts {
        fl_id id;
        uint64_t pass;         /* Of its latest process; 0: none was seen. */
        fl_time_us started_at; /* When this node first saw that process. */
        uint32_t count;        /* Restarts since the last stable process. */
    } members[FL_MEMBERS_MAX]; /* In the order of the status' peers. */
};

/* Call it several times a second. */
void fl__restarts_update(struct fl__restarts *restarts, const struct fl_node_status *status, fl_time_us now);

#endif
