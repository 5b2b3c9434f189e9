/* admin.h - struct fl__admin: what this layer keeps about one node.
 *
 * Each node has one, as its observer, and frees it. The server sets hooks in it, for the few things that
 * concern its keyspace and its clients. */
#ifndef FL_ADMIN_STATE_ADMIN_H
#define FL_ADMIN_STATE_ADMIN_H

#include "admin/state/events.h"
#include "admin/state/restarts.h"
#include "base/number.h"
#include "host/common/observer.h"
#include "host/common/poll_hooks.h"
#include "host/common/report.h"

struct fl__admin_command;
struct fl__admin_port;
struct fl__error_source;
struct fl__search;

struct fl__admin_hooks {
    /* Subcommands that add to the common ones, or take their place. The last row has no name. */
    const struct fl__admin_command *commands;
    void (*describe_entry)(struct fl__bytes command, char *out, size_t out_size);
    bool (*search_entry)(struct fl__bytes command, struct fl__search *search);
    void (*fill_source)(void *context, struct fl__error_source *source);
};

struct fl__admin {
    struct fl__observer observer; /* First. */
    struct fl_io *io;
    struct fl_io *network; /* The engine that has the node's certificate; NULL: none has. */
    struct fl__logger log;
    struct fl_node *node;                /* NULL until it is open. */
    const struct fl__admin_hooks *hooks; /* NULL on an embedded node. */
    void *context;
    struct fl__admin_port *port; /* Of a lone node that has one. */
    struct fl__events events;
    struct fl__restarts restarts;
    fl_time_us started_at, look_at;
    bool hides_clients; /* The members' client addresses are the application's, and no admin ports. */
    bool is_group;
    bool has_cluster_id; /* The options have named this one. It counts until the node is open. */
    uint8_t cluster_id[16];
    uint64_t group_id;
    const char *waiting; /* Why the node is no member yet; NULL: it does not wait. Borrowed. */
    char name[FL_NAME_MAX], application[FL_NAME_MAX];
    char listen[FL_ADDRESS_MAX]; /* Of the admin port; empty: there is none. */
};

struct fl__admin *fl__admin_of(const struct fl_node *node); /* NULL if `node` is NULL. */
/* Before the node's engine runs: see struct fl__machine_report. */
void fl__admin_set_script_hash(struct fl__admin *admin, uint32_t hash);
/* Before the node's engine runs: calls fl__level_require_snapshots(), and returns the floor. */
uint32_t fl__admin_require_snapshots(struct fl__admin *admin);
void fl__admin_step_aside(struct fl__admin *admin, bool steps_aside); /* See fl__node_step_aside(). */
void fl__admin_set_reading(struct fl__admin *admin, bool is_reading); /* See fl__node_set_reading(). */
/* For a Redis server: see host/placement/client_probe.h. Call the first before the engine runs. */
void fl__admin_enable_client_probes(struct fl__admin *admin);
bool fl__admin_is_probed(const struct fl__admin *admin);
/* Bit k: this node's probes of peers[k] of the status fail. */
uint32_t fl__admin_unreached_ports(const struct fl__admin *admin);
/* For the server: the functions of the same names in host/observe.h. */
void fl__admin_set_local_values(struct fl__admin *admin, struct fl__bytes values);
struct fl__bytes fl__admin_local_values(const struct fl__admin *admin, fl_id member);
bool fl__admin_is_majority(const struct fl__admin *admin, const fl_id *members, uint32_t count);
void fl__admin_entry_era(const struct fl__admin *admin, fl_index index, uint32_t *level,
                         uint64_t *restored_us);
/* For the server: the functions of the same names in host/members/poll.h. */
FL_MUST_USE int fl__admin_poll_attach(struct fl__admin *admin, const struct fl__poll_hooks *hooks,
                                      void *context);
enum fl__poll_reach fl__admin_poll_reach(const struct fl__admin *admin);
void fl__admin_poll_soon(struct fl__admin *admin);
/* What an error reply needs to know about the node. */
struct fl__error_source fl__admin_error_source(const struct fl__admin *admin);

#endif
