/* workload.h - the workloads of simulated servers.
 *
 * A workload is a few clients, and the rules by which it judges their replies. Each has a file of its own,
 * whose first comment states these rules. It draws from a stream of random numbers of its own, so that a new
 * workload changes the choices of no other. To add one, define its row there, declare it below, and list it
 * in redis.c. */
#ifndef FL_SIM_WORKLOADS_WORKLOAD_H
#define FL_SIM_WORKLOADS_WORKLOAD_H

#include <fairlead/io.h>

struct fl__redis;
struct fl__sim_client;

enum fl__workload_start {
    FL__IN_EACH_CLUSTER,  /* When the nodes have started, also after a restore or a recovery. */
    FL__IN_FIRST_CLUSTER, /* Not after those: it relies on keys and ONCE tokens that nobody has used. */
    FL__IN_PEACE,         /* When the faults have ended. */
};

/* `state` is zeroed at first. The functions behind `open` are also called if the workload was not opened. */
struct fl__workload {
    enum fl__workload_start begins;
    size_t state_size;
    void (*open)(void *state, struct fl__redis *redis); /* It may draw that it stays out of this run. */
    void (*rest)(void *state);                          /* The faults have ended. May be NULL. */
    bool (*is_over)(void *state); /* Asked often in peace, until true. NULL: the run does not wait for it. */
    void (*strike_after_verdict)(void *state); /* A scene with faults of its own. May be NULL. */
};

/* Opens a client that stays with the node, and sends only what the workload asks. The client is zeroed, but
 * for options that the workload has set. It is released when the run ends. */
void fl__workload_connect(struct fl__redis *redis, struct fl__sim_client *client, uint32_t node);
/* Calls `step` after the delay, with `owner` in the timer. */
void fl__workload_after(const struct fl__redis *redis, fl_time_us delay_us, struct fl_io_op *timer,
                        void (*step)(struct fl_io_op *timer), void *owner);
/* Whether the faults have ended at least so long ago. */
bool fl__workload_has_had_peace(const struct fl__redis *redis, fl_time_us peace_us);
/* Whether the run's first cluster has the workload of eviction.c, which sets a policy of its own. */
bool fl__eviction_workload_is_drawn(uint64_t seed);

extern const struct fl__workload fl__acl_workload;
extern const struct fl__workload fl__caching_workload;
extern const struct fl__workload fl__eviction_workload;
extern const struct fl__workload fl__collections_workload;
extern const struct fl__workload fl__consumer_groups_workload;
extern const struct fl__workload fl__dismissed_users_workload;
extern const struct fl__workload fl__expiry_dates_workload;
extern const struct fl__workload fl__feed_workload;
extern const struct fl__workload fl__field_expiry_workload;
extern const struct fl__workload fl__fresh_reads_workload;
extern const struct fl__workload fl__full_queue_workload;
extern const struct fl__workload fl__functions_workload;
extern const struct fl__workload fl__inventory_workload;
extern const struct fl__workload fl__locks_workload;
extern const struct fl__workload fl__once_workload;
extern const struct fl__workload fl__overrun_workload;
extern const struct fl__workload fl__queue_deletion_workload;
extern const struct fl__workload fl__queues_workload;
extern const struct fl__workload fl__subscriber_counts_workload;

#endif
