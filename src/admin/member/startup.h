/* startup.h - takes a node from a list of members to its membership: the five steps of fairlead/discovery.h.
 *
 * It is a state machine that its owner polls. The owner opens and closes the node, so that a server, the
 * simulator and fl_member_open() can all use it:
 *
 *   fl__startup_begin()     and fl__startup_step() until the phase is READY
 *   fl__startup_use()       then open the node
 *   fl__startup_opened()    and fl__startup_step() while the phase is JOINING
 *   fl__startup_stop()      then close the node, and run the engine while fl__startup_is_busy()
 *
 * If the phase is STARTS_OVER, the owner stops at once, calls fl__join_directory_abandon(), and begins
 * again. */
#ifndef FL_ADMIN_MEMBER_STARTUP_H
#define FL_ADMIN_MEMBER_STARTUP_H

#include <fairlead/discovery.h>

#include "admin/member/directory.h"
#include "admin/member/peer_join.h"

struct fl__startup_settings {
    struct fl_node_member members[FL_MEMBERS_MAX];
    uint32_t member_count;
    const uint8_t *cluster_id;
    fl_time_us quiet_us;
    bool never_bootstraps, is_learner, accepts_joins;
    bool warns_early; /* The first reasons for a wait are warnings, because the log may show nothing else. */
    /* The list does not describe the cluster: it only names some members to ask, as `serve --join` does. Then
     * it gives no address hints, and a cluster that turns the node away ends the discovery. */
    bool has_only_contacts;
    bool only_adds;              /* The node does not replace a member of its name. */
    struct fl__join_login login; /* Only a server shows one. */
    /* The reason for the node's wait has changed. Empty: it does not wait. May be NULL. */
    void (*on_waiting)(void *context, const char *why);
    void *context;
};

enum fl__startup_phase {
    FL__STARTUP_DISCOVERING,
    FL__STARTUP_CLOSING, /* The discovery is giving up the peer port. */
    FL__STARTUP_READY,   /* The node can be opened. */
    FL__STARTUP_JOINING, /* It is open, and its log does not name it as a member. */
    FL__STARTUP_MEMBER,
    FL__STARTUP_STARTS_OVER,
    FL__STARTUP_STOPPED,
};

struct fl__startup {
    const struct fl__startup_settings *settings;
    enum fl__startup_phase phase;
    struct fl_io *io;
    void (*log)(void *context, int level, const char *line);
    void *log_context;
    struct fl__join_directory directory;
    struct fl_discovery *discovery; /* NULL once it is closed, or closing. */
    bool is_discovery_closing;
    struct fl_discovery_plan plan; /* Before the node opens. WAIT also if the directory is used. */
    fl_time_us examine_at;
    bool is_locked; /* Another process works on the directory. */
    struct fl_node *node;
    bool is_asking; /* The node asks the leader to add it. */
    struct fl__peer_join peer_join;
    struct fl__join_progress progress;
    char waiting[512], logged[512];
    fl_time_us waiting_since, reason_since, warn_at;
};

/* Waits for the disk. The settings and options->directory must outlive the startup. Errors: those of
 * fl_discovery_start(). */
FL_MUST_USE int fl__startup_begin(struct fl__startup *startup, struct fl_io *io,
                                  const struct fl_node_options *options,
                                  const struct fl__startup_settings *settings,
                                  struct fl_error_report *report);
/* Until the node is open it waits for the disk, so it is not for callbacks then. */
void fl__startup_step(struct fl__startup *startup);
/* Runs the engine and the steps until the phase is READY. FL_ESTOPPED: the engine was asked to stop.
 * FL_EREFUSED, only with has_only_contacts: they turn the node away, and `waiting` says why. */
FL_MUST_USE int fl__startup_discover(struct fl__startup *startup);
/* Sets how the node bootstraps or joins, if it does. The options then point into *startup. */
void fl__startup_use(struct fl__startup *startup, struct fl_node_options *options);
/* `options` are those with which the node was opened. Errors: FL_ENOMEM. */
FL_MUST_USE int fl__startup_opened(struct fl__startup *startup, struct fl_node *node,
                                   const struct fl_node_options *options, struct fl_error_report *report);
/* The voters that the list lacks, with commas between them. */
const char *fl__startup_unlisted(const struct fl__startup *startup);

/* In any phase, also twice, or on a zeroed startup. STARTS_OVER stays; any other phase becomes STOPPED. */
void fl__startup_stop(struct fl__startup *startup);
bool fl__startup_is_busy(const struct fl__startup *startup); /* An operation is in flight. */
/* Stops, and runs the engine while it is busy. */
void fl__startup_finish(struct fl__startup *startup);
/* Runs the engine until the next step is due. False: the engine was asked to stop. */
bool fl__startup_pause(struct fl__startup *startup);

#endif
