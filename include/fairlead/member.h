/* fairlead/member.h - opens a node from one list of members, for the node's whole life.
 *
 * Each process of a cluster makes the same call at each start. The data directory and the listed nodes
 * decide what happens:
 *
 *   The directory holds a member    The node opens at once. The list only gives addresses.
 *   All listed nodes are empty      They bootstrap a cluster, once all of them run.
 *   A listed node has a leader      The node joins. It replaces a member of its name that has lost its disk.
 *   Otherwise                       The node waits, and logs why.
 *
 * One thread: everything is called on the thread that runs the engine. */
#ifndef FAIRLEAD_MEMBER_H
#define FAIRLEAD_MEMBER_H

#include <fairlead/node.h>

#ifdef __cplusplus
extern "C" {
#endif

/* Zero it first. */
struct fl_member_options {
    /* Names and peer addresses: "n1=host1:7600,n2=host2:7600,n3=host3:7600". Commas or blanks separate the
     * members. A node that is not in the list can only join, and then needs options.listen. */
    const char *list;
    /* 16 bytes: with TLS the id in the node's certificate, which a new cluster gets. NULL: a random one. */
    const uint8_t *cluster_id;
    /* Given to fl_node_snapshots() when the node has opened. NULL: `opened` does that, or nobody. */
    const struct fl_snapshots *snapshots;
    /* Called when the node has opened, before it applies anything: the place for fl_node_resume_at() and
     * fl_node_on_disk(). `state` is the machine's. It may block, but must not run the engine. An error ends
     * fl_member_open(), with the text in *report. May be NULL. */
    int (*opened)(void *state, struct fl_node *node, struct fl_error_report *report);
    /* Called when the node starts over (see below), between its close and the next `opened`. It ends what
     * `opened` has begun, and empties a state in memory that has no snapshots. May be NULL. */
    void (*starts_over)(void *state);
    /* How long all listed nodes must be empty before they bootstrap, so that a member which the list lacks
     * can call them. 0: four election time-outs and four seconds. */
    fl_time_us quiet_us;
    bool never_bootstraps; /* The cluster is known to exist. */
    bool is_learner;       /* If it joins, it gets the log and never votes. It never bootstraps. */
    /* This member passes on no request to join. If all do so, only fl_node_change() adds a member. Otherwise
     * any node that may connect to the peer port can add itself: with TLS, under its certificate's name. */
    bool refuses_joins;
    uint64_t reserved[8];
};

/* Opens a node as fl_node_open() does, and runs the engine until the node's log names it as a member. That
 * may take any time, so do not call it in a callback. The node is closed with fl_node_close().
 *
 * In `options`, leave members, cluster_id and join NULL. The node's address in the list is the default of
 * `listen` and of `advertise`. Until the node is a member, its directory has a file named "joining".
 *
 * *out is set as soon as the node is open, because a joining node applies entries within this call. Propose
 * nothing before the call returns. If a leader fails while it adds the node, the node may have to start over:
 * the call sets *out to NULL, closes the node, deletes its files, empties the machine by load(), and opens a
 * new node. A state on disk is kept, and `opened` resumes it again.
 *
 * After an error *out is NULL and nothing is left to close. Errors, with a report: FL_ESTOPPED
 * (fl_io_uv_stop() was called; the next fl_io_uv_run() still returns at once), FL_EINVAL (the list or an option), those of fl_node_open() and of `opened`,
 * and FL_EDAMAGED or the disk's error if the node has failed meanwhile. FL_EREFUSED: the node must start
 * over, but nothing empties its machine; start the program again. */
FL_MUST_USE int fl_member_open(struct fl_node **out, struct fl_io *io, const struct fl_node_options *options,
                               const struct fl_member_options *member, const struct fl_machine *machine,
                               struct fl_error_report *report);

#ifdef __cplusplus
}
#endif

#endif
