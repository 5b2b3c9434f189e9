/* life.h - a run of whole nodes. Every layer of a node is the real code; files, network, clocks and random
 * numbers are those of src/io/memory.h.
 *
 * A tenant is what runs on the nodes: servers, or a state machine. A module injects one kind of fault, plays
 * an operator, or checks a rule. This header has the state that they share, and life.c steps the run.
 * sim/phases.c lists the modules, and leads the run from its faults to its verdict. */
#ifndef FL_SIM_NODES_LIFE_H
#define FL_SIM_NODES_LIFE_H

#include <fairlead/node.h>
#include <fairlead/sim.h>

#include "sim/common/chance.h"
#include "sim/common/plan.h"
#include "sim/common/rules.h"
#include "sim/nodes/disaster.h"
#include "sim/nodes/group_misuse.h"
#include "sim/nodes/lasting_faults.h"
#include "sim/nodes/leader_faults.h"
#include "sim/nodes/leases.h"
#include "sim/nodes/membership_faults.h"
#include "sim/nodes/preferred_leader.h"
#include "sim/nodes/prompt_reads.h"
#include "sim/nodes/upgrade.h"

struct fl__census;
struct fl__fatal_entries;
struct fl__group_process;
struct fl__neighbors;
struct fl__listed_node;
struct fl__listed_cluster;
struct fl__promises;
struct fl_server;
struct fl__sim_archive;
struct fl__sim_contents;
struct fl__witnesses;

struct fl_sim_life;

#define FL__LIFE_NODES_MAX 7
#define FL__SIM_CLIENTS_MAX 8
#define FL__SIM_LISTS_MAX 8
#define FL__SIM_LISTENERS_MAX 3
#define FL__SIM_LOCKERS_MAX 3

enum fl__power {
    FL__POWER_OFF,
    FL__POWER_ON,
    FL__POWER_NO_SERVER, /* Its process runs a discovery or a bare node: see listed_node.h. */
    FL__POWER_DYING,
};

/* For service/repair_costs.h; valid when zeroed. */
struct fl__repair_costs {
    fl_id id;
    fl_index commit; /* The highest that this member has had. */
    /* Of its process: */
    uint64_t boot;
    bool is_exempt; /* From S12, for the rest of the process. */
    enum fl__exemption exemption;
    const struct fl__repair_costs *owed; /* The compaction under way must keep what this member lacks. */
};

struct fl__life_node {
    struct fl_sim_life *life;
    uint32_t number; /* From 0; its place on the network is one higher. */
    char name[16], peer[FL_ADDRESS_MAX], client[FL_ADDRESS_MAX];
    struct fl__disk *disk;
    struct fl_io *io;
    struct fl_node *node;             /* NULL unless the power is on. */
    struct fl_server *server;         /* redis.c: its owner. */
    struct fl__listed_node *listed;   /* NULL unless the run has a list of members. */
    struct fl__group_process *groups; /* NULL unless the run has groups, and the process runs. */
    enum fl__power power;
    bool is_closed, is_killed;  /* Killed, or will be: its disk goes on, unsynced bytes too. */
    bool is_lost;               /* It starts with an empty disk next time, */
    bool joins;                 /* and has done so before: it founds nothing. */
    bool is_halted;             /* It refuses to start: its disk is damaged or has failed. */
    bool restarts_at_once;      /* When its process has ended. */
    bool had_wrong_state;       /* The simulator has made its state wrong at some time. */
    bool has_loaded;            /* Its process has loaded a snapshot: its own, or one that it received. */
    fl_time_us start_at;        /* FL__NEVER: when somebody says so. */
    uint32_t call_count;        /* Open calls of its replica, of which the node may not know. */
    int32_t drift;              /* Of its clock, in millionths. */
    fl_time_us lease_us;        /* Of its latest process. */
    fl_time_us suspended_clock; /* What its clock showed when it was last suspended. */
    fl_time_us notice_by;       /* deletions.c; 0: no file was deleted under this process. */
    bool has_lost_open_file;    /* deletions.c: the process holds one of the deleted files open. */
    struct fl_error_report report;
    /* promises.c: the highest term that it spoke for, and the vote that it granted last. */
    fl_term spoken_term, granted_term;
    fl_id id;                /* Once it has asked for a vote; */
    fl_term asked_term;      /* in this term the last time, */
    struct fl_run asked;     /* with this last entry. */
    struct fl_run lost;      /* The last entry of its log before the end of that was damaged; 0: none. */
    fl_index found_last;     /* How far the log on its disk reached, */
    uint64_t found_sequence; /* after so many changes of that disk. */
    uint64_t announcements;  /* Of its syncs, as a leader. */
    fl_id granted_to;
    struct fl__repair_costs repair_costs;
    fl_term
        applied_term; /* checkpoints.c: of the entry that it applied last; 0: it loaded a snapshot since. */
    fl_index kept;    /* disaster.c: its last durable entry when it stopped; 0: it was no member. */
};

/* Of a node's latest probe: see availability.h. */
enum fl__probe_state { FL__PROBE_NONE, FL__PROBE_WAITS, FL__PROBE_SERVED, FL__PROBE_FAILED };

/* What runs on the nodes, and who uses it. */
struct fl__tenant {
    bool runs_servers;                       /* Only these and replicas have disasters and upgrades. */
    void (*begin)(struct fl_sim_life *life); /* Before the first node starts. */
    /* Sets node->node; or returns an error, and node->report says why. */
    int (*open)(struct fl__life_node *node, const struct fl_node_options *options);
    void (*close)(struct fl__life_node *node); /* Calls fl__node_closed() when it is gone. */
    /* Whether open() succeeded or not: the engine is gone too. NULL: nothing is left to do. */
    void (*gone)(struct fl__life_node *node);
    void (*work)(struct fl_sim_life *life); /* When life->work_at has come, after a fault if both have. */
    void (*rest)(struct fl_sim_life *life); /* Peace has come. */
    /* The last faults before peace, which need a calm or idle cluster. May be NULL. */
    void (*strike_idle)(struct fl_sim_life *life);
    /* Scenes that need stopped clients, or that leave a node damaged. The rules of each step still apply. */
    void (*strike_after_verdict)(struct fl_sim_life *life);
    /* With lasting faults: asks a running node to write, if possible `size` bytes. A read follows, unless
     * the write is to go alone. */
    void (*probe)(struct fl__life_node *node, uint32_t size, bool is_alone);
    enum fl__probe_state (*probe_state)(const struct fl__life_node *node);
    /* Checks the rules of service/service.h. Servers also get or lose their own lasting faults here. */
    void (*check_service)(struct fl_sim_life *life, uint32_t probed);
    void (*check_turn)(struct fl_sim_life *life); /* After each turn: service/repair_costs.h, and more. */
    /* Looks, often: whether all that was asked is answered, and the nodes that count agree. */
    bool (*settle)(struct fl_sim_life *life);
    /* A hash of what the node holds, and after which entry. NULL: the tenant compares by itself. */
    uint64_t (*state)(const struct fl__life_node *node, fl_index *applied);
    void (*judge)(struct fl_sim_life *life);
    /* All nodes have stopped for good: judges what their clients saw, and makes those of a new cluster. */
    void (*replace_clients)(struct fl_sim_life *life);
    /* Only for servers: see contents.h. Calls through this table let the simulator link without them. */
    fl_index (*contents_index)(const struct fl_server *server);
    void (*read_contents)(struct fl_server *server, struct fl__sim_contents *out);
    uint32_t (*find_point_marks)(const void *data, size_t size);
    bool (*is_directory_foreign)(const struct fl__life_node *node);
    void (*end)(struct fl_sim_life *life); /* After the last node is gone. */
};

/* The row of a module. Each function may be NULL, and is called also in runs that have not drawn the module.
 * To add a module, define its row in its file, declare the row in its header, and list it in phases.c. */
struct fl__life_module {
    void (*after_step)(struct fl_sim_life *life); /* After each step of the world, before any act(). */
    /* No step goes beyond this time; FL__NEVER: the module has nothing to do. */
    fl_time_us (*next_time)(const struct fl_sim_life *life);
    void (*act)(struct fl_sim_life *life); /* When next_time() has come. */

    /* Changes the options of a process, before its discovery begins and before its node is opened. */
    void (*fill_options)(const struct fl__life_node *node, struct fl_node_options *options);
    void (*on_opened)(struct fl__life_node *node);
    void (*on_open_failed)(const struct fl__life_node *node); /* node->report says why. */
    void (*on_event)(struct fl__life_node *node, const struct fl_node_event *event);
    /* A server has applied this entry, or a state machine gets it in a batch. */
    void (*on_entry)(struct fl__life_node *node, const struct fl_entry *entry);
    /* Hears what the node sends, before it leaves. */
    void (*on_send)(struct fl__life_node *node, const struct fl_io_buffer *buffers, uint32_t count);
    /* Whether the cluster can do without a node, as far as this running node shows. See is_founded. */
    bool (*allows_loss)(const struct fl__life_node *node);

    void (*on_new_cluster)(struct fl_sim_life *life); /* After a disaster, before any node starts. */
    void (*end_lasting_faults)(struct fl_sim_life *life);
    void (*release)(struct fl_sim_life *life); /* After the last node is gone. */
};

/* All rows, in the order in which they are called, and then NULL. */
extern const struct fl__life_module *const fl__life_modules[];

struct fl_sim_life {
    struct fl__life_plan plan;
    const struct fl_sim_options *options;
    struct fl_sim_result *result;
    const struct fl__tenant *tenant;
    const struct fl__tenant *witness_tenant; /* Only opens and closes the nodes that are witnesses. */
    struct fl_sim_machine machine;           /* Of the machines' tenant. */
    void (*end_machine)(void *context);      /* Frees what its begin() has made; may be NULL. */
    /* Of replicas. A new cluster begins with the state after this entry. */
    void (*restore_machine)(void *context, fl_index index);
    bool (*is_machine_settled)(void *context); /* A further condition for the verdict; may be NULL. */
    void (*fill_machine_options)(void *state, struct fl_node_options *options); /* May be NULL. */
    void (*deploy)(void *context); /* With releases: the operator's step at deploy_at. */
    void *home;                    /* The tenant's. */
    struct fl__world *world;
    struct fl__chance faults, workload, disk, moves;
    struct fl__chance ends;      /* What befalls the end of a log, */
    struct fl__chance scratches; /* and snapshots. */
    struct fl__life_node nodes[FL__LIFE_NODES_MAX];
    struct fl__promises *promises;
    struct fl__census *census;
    fl_time_us fault_at, work_at, deploy_at;
    fl_time_us transfer_every, transfer_at; /* Every 0: nobody moves the leadership. */
    struct fl__chance saving;
    fl_time_us save_every, save_at; /* Every 0: no snapshots but those that nodes take by themselves. */
    struct fl__membership_faults membership;
    struct fl__disaster disaster;
    struct fl__upgrade upgrade;
    struct fl__preferred_leader preferred;
    struct fl__leases leases;
    struct fl__leader_faults leader_faults;
    struct fl__lasting_faults lasting;
    struct fl__group_misuse misuse;
    uint32_t padding_size; /* counting.c: its next command is padding of this size; 0: it is a usual one. */
    struct fl__prompt_reads prompt_reads;
    struct fl__fatal_entries *fatal_entries; /* NULL: no entry is fatal. */
    struct fl__listed_cluster *member_list;  /* NULL: the nodes are told to bootstrap or to join. */
    struct fl__sim_archive *archive;         /* NULL: the run has no archiver. */
    struct fl__neighbors *neighbors;         /* NULL: the run has no groups. */
    struct fl__witnesses *witnesses;         /* NULL: the run has none. */
    const char *directory;                   /* Of a node, on its disk. */
    uint8_t cluster_id[16];
    uint32_t strikes;
    uint32_t healthy;       /* In peace: nodes that are whole. */
    bool heals_all;         /* The tenant wants more than a majority of them. */
    bool replaces_outvoted; /* The nodes of a machine get options.replace_outvoted_state. */
    bool is_peace;
    bool is_over; /* All is told. */
    /* Some node knows the founding configuration to be committed, and the cluster can do without a node: see
     * allows_loss() of the modules. */
    bool is_founded;
    bool had_full_disk;     /* A fault has taken space or descriptors from some node. */
    bool is_hurt;           /* The victim's disk has been damaged, or has failed. */
    struct fl__disk *image; /* The victim's, as it once was; NULL: none was kept. */
};

fl_time_us fl__life_now(const struct fl_sim_life *life);
/* Some time from now; `mean` is its mean. */
fl_time_us fl__life_after(struct fl_sim_life *life, fl_time_us mean);
/* Runs the world until then, or until it has had so many events in all. */
void fl__life_run(struct fl_sim_life *life, fl_time_us until, uint64_t events_max);
/* No new faults strike. The world damages no bytes any more, and takes its usual time. */
void fl__life_calm_down(struct fl_sim_life *life);
/* Restores all links between these nodes, given as bits. */
void fl__life_heal_links(struct fl_sim_life *life, uint32_t nodes);
/* Restores the links between these nodes, ends their pauses, hangs and shortages, and lets them start. */
void fl__life_heal(struct fl_sim_life *life, uint32_t nodes);
/* Calms down, and heals all nodes and links. */
void fl__life_end_faults(struct fl_sim_life *life);
void fl__life_resume_faults(struct fl_sim_life *life);
/* Asks the leader to transfer its leadership. */
void fl__life_transfer(struct fl_sim_life *life);
/* The first failure is the life's. */
void fl__life_fail(struct fl_sim_life *life, enum fl__rule rule, const char *text);
void fl__life_tell(const struct fl__life_node *node, const char *type, bool is_detail, const char *text);
/* Passes what the node sends to the modules. */
void fl__life_hear(struct fl__life_node *node, const struct fl_io_buffer *buffers, uint32_t count);
/* Passes an entry that the node applies to the modules. */
void fl__life_see_entry(struct fl__life_node *node, const struct fl_entry *entry);
/* The names and addresses of all nodes. */
void fl__life_members(const struct fl_sim_life *life, struct fl_node_member *members);
/* The node has given up its identity, so the checkers forget what it has promised. */
void fl__life_forget(struct fl__life_node *node);
/* The tenant calls this with the node, when the node's process has ended. */
void fl__node_closed(void *node);
/* Whether the tenant lets the nodes compact their logs. */
bool fl__life_compacts(const struct fl_sim_life *life);
/* Whether a state machine may deliver its state in small pieces, with pauses between them. While timers are
 * coarse, each pause takes tens of milliseconds, and a snapshot would take minutes. */
bool fl__life_allows_small_pieces(const struct fl_sim_life *life);
/* The running node that leads the highest term; -1: none leads. */
int fl__life_leader(const struct fl_sim_life *life);
/* The nodes with which node n has links in both directions, and n itself. */
uint32_t fl__life_reach(const struct fl_sim_life *life, uint32_t n);
/* Whether the simulator has damaged the node's disk, or has made that disk fail. */
static inline bool fl__life_is_hurt(const struct fl__life_node *node)
{
    return node->life->is_hurt && node->number == node->life->plan.victim;
}
/* A witness runs nothing of the tenant, and has no clients: see service/witnesses.h. */
static inline bool fl__life_is_witness(const struct fl__life_node *node)
{
    return node->life->witnesses && node->number >= node->life->plan.data_count;
}
/* Whether the node must answer in peace. An outsider may lead, and lack links to some of the healthy nodes:
 * these hear of its term from those that follow it, and wait. */
bool fl__life_counts(const struct fl__life_node *node);

#endif
