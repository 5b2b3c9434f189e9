/* observe.h - what src/admin uses of a node besides the public interface. */
#ifndef FL_HOST_OBSERVE_H
#define FL_HOST_OBSERVE_H

#include <fairlead/node.h>

struct fl__observer;

struct fl__node_facts {
    struct fl__observer *observer;
    const struct fl_node_options *options;
    const char *state_kind; /* "memory": the state machine has snapshots; "disk": see on_disk.h; or "none". */
    bool is_closing, is_drained;
};

struct fl__node_facts fl__node_facts(const struct fl_node *node);
/* The free bytes on its disk as last measured, at least 1; 0: not known. Begins the next measurement. */
uint64_t fl__node_disk_free(struct fl_node *node);
/* Before the node's engine runs: see struct fl__machine_report. */
void fl__node_set_script_hash(struct fl_node *node, uint32_t hash);

/* Says whether the state machine makes entries wait for a long read: see placement/apply_window.h. */
void fl__node_set_reading(struct fl_node *node, bool is_reading);

/* Says whether this drained node hands over whenever it leads: H8 of placement/handover.h. The end of the
 * drain, by fl_node_drain(), ends that too. Cheap to repeat. */
void fl__node_step_aside(struct fl_node *node, bool steps_aside);

/* The probes of client addresses: see placement/client_probe.h. */
struct fl__probe_facts {
    bool is_probed;              /* Other voters may probe this node. */
    uint16_t reached, unreached; /* Bit k: its own probes of peers[k] of the status succeed, or fail. */
};

/* Before the node's engine runs: the node's client address is a Redis port. */
void fl__node_enable_client_probes(struct fl_node *node);
struct fl__probe_facts fl__node_probe_facts(const struct fl_node *node);

/* Bytes of the server that the node tells its connected members: see struct fl__peer_values. */
void fl__node_set_local_values(struct fl_node *node, const char *data, size_t size);
/* Those of this node or of a connected member, valid until the node's next turn. Returns their size, or 0. */
size_t fl__node_local_values(struct fl_node *node, fl_id member, const char **data);
/* Whether these members are a majority of the voters; in a joint configuration, of both sets of voters. */
bool fl__node_is_majority(const struct fl_node *node, const fl_id *members, uint32_t count);
/* The `level` and `restored_us` that struct fl_entry will have for an entry of the node's log. */
void fl__node_entry_era(const struct fl_node *node, fl_index index, uint32_t *level, uint64_t *restored_us);

#endif
