/* redis.h - the tenant that runs servers. Its clients append to lists, and in the end each node is asked for
 * each list, to check that the history is linearizable. The workloads of workload.h run beside them. */
#ifndef FL_SIM_WORKLOADS_REDIS_H
#define FL_SIM_WORKLOADS_REDIS_H

#include <fairlead/raft.h>

#include "sim/common/chance.h"
#include "sim/common/history.h"
#include "sim/majorities/eviction_options.h"
#include "sim/nodes/life.h"
#include "sim/service/sentinel.h"
#include "sim/workloads/client.h"
#include "sim/workloads/feed_copy.h"
#include "sim/workloads/inventory.h"
#include "sim/workloads/listener.h"
#include "sim/workloads/logins.h"

struct fl__redis;

struct fl__redis {
    struct fl_sim_life *life;
    struct fl__disk *disk;
    struct fl_io *io; /* The clients'. */
    struct fl__sim_client clients[FL__SIM_CLIENTS_MAX];
    uint32_t client_count;
    struct fl__chance bursts; /* Whether a client that has asked something asks more at once, */
    uint32_t burst_chance;    /* so many times in a thousand. */
    struct fl__chance homing; /* In which databases clients are. */
    uint32_t home_count;      /* Databases that have lists. */
    struct fl__chance chance; /* The listeners'. */
    struct fl__sim_listener listeners[FL__SIM_LISTENERS_MAX];
    uint32_t listener_count;
    void **workloads;                  /* The state of each, in the order of the table in redis.c. */
    struct fl__sim_client **connected; /* The workloads' clients. */
    size_t connected_count, connected_capacity;
    fl_time_us peace_at; /* When the faults ended. */
    struct fl__inventory_model inventory_model;
    struct fl__logins logins;
    struct fl__eviction_options eviction_options;
    struct fl__sim_feed_plan feed_plan;
    struct fl__sim_feed_history *feed_history; /* NULL: this run has no feed. */
    struct fl__sim_feed_position feed_positions[FL__SIM_FEED_READERS];
    uint32_t first_list; /* The number in the key of list 0: each new cluster has lists of its own. */
    /* While a disaster is to come: the lists after the highest entry that a stopped server had applied. */
    struct fl__reading latest;
    fl_index latest_index;
    fl_index memory_checked[FL__LIFE_NODES_MAX]; /* The entry after which each node was last recounted. */
    struct fl__client_history history;
    struct fl__reading readings[FL__LIFE_NODES_MAX];
    struct fl__sim_client probers[FL__LIFE_NODES_MAX];
    enum fl__probe_state probes[FL__LIFE_NODES_MAX]; /* FL__PROBE_SERVED until a request fails. */
    struct fl__sentinel_client sentinel_clients[FL__SENTINEL_CLIENTS];
    void (*server_event)(void *state, const struct fl_node_event *event); /* The servers' own callback. */
    fl_time_us quiet_since;
    uint32_t calm_writes; /* Answered, one by each server; */
    fl_term calm_term;    /* and the term of the one that is not; 0: there is none. */
};

extern const struct fl__tenant fl__redis_tenant;

#endif
