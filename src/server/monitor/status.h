/* status.h - the *overview*: all that people and monitoring see of the node and the server at one moment.
 *
 * FAIRLEAD STATUS, INFO, the metrics and the page are all made from it, so they agree. It is a plain value
 * without pointers, so the threads of the web port can have copies. */
#ifndef FL_SERVER_MONITOR_STATUS_H
#define FL_SERVER_MONITOR_STATUS_H

#include <fairlead/server.h>

#include "admin/monitor/overview.h"
#include "keyspace/keyspace.h"
#include "keyspace/store/database.h"
#include "server/monitor/values_status.h"
#include "server/state/availability.h"
#include "server/state/tls_faults.h"

/* Calls of this node's clients that were answered, and in how many microseconds 50 and 99 of 100 were. */
struct fl__rate {
    uint64_t per_second, p50_us, p99_us;
};

/* What people look at, all of one moment. A plain value: the web port's thread has a copy. */
struct fl__overview {
    struct fl__node_overview common;
    struct fl__validity validity;
    struct fl__tls_faults tls_faults;
    struct fl_server_counts counts;
    struct fl__database_counts databases[FL__DATABASE_COUNT];
    uint64_t expires, expired, hits, misses, clients_memory, clients_refused, process_id, memory_max;
    uint64_t incomplete_counts;  /* As in struct fl__stats. */
    uint64_t evicted, evictable; /* Keys that were evicted; keys that the policy allows to evict. */
    uint64_t compacted_count;    /* COMPACTED replies to readers of change feeds. */
    uint32_t eviction_policy;    /* enum fl__policy */
    uint64_t memory_room;        /* Bytes that maxmemory 100% means; 0: not known. */
    uint32_t spared;             /* The databases that maxmemory-databases leaves out, as bits. */
    uint32_t backup_date_s, backup_max_age_s; /* As in struct fl__cluster_values. */
    uint64_t clients_accepted, clients_max, bytes_received, bytes_sent, applied_commands;
    fl_time_us leaderless_us; /* How long no leader is known; 0: one is. */
    fl_index applying;        /* The entry in which the server has paused; 0: none. */
    fl_time_us applying_us;   /* How long ago that entry began. */
    uint32_t applied_level;   /* In force at the latest entry; 0: there was none in this process. */
    bool broken;              /* The keyspace cannot follow the log. */
    uint32_t users;           /* How many there are, as ACL USERS tells them. */
    bool web_has_https;
    struct fl__password_status passwords;
    struct fl__values_status values[FL_MEMBERS_MAX]; /* In the order of common.node.peers. */
    uint32_t clients_left; /* Of a drained node: those who are still to be sent away. */
    char loading[96];      /* What it does before it can serve; empty: it is ready to. */
    char unlisted[512];    /* See fl_server_set_unlisted(). */
    char web[FL_ADDRESS_MAX];
    struct fl__rate writes, reads; /* Of the last second that is over; history.c knows them. */
};

void fl__overview_take(struct fl_server *server, struct fl__overview *out);
char *fl__overview_json(const struct fl__overview *overview); /* One object, from malloc; NULL: no memory. */
/* The members alone, as a JSON array from malloc. NULL: no memory. */
char *fl__overview_members(const struct fl__overview *overview);

#endif
