/* fairlead/replica.h - replicates a state in memory. Any thread writes and reads it, on any member.
 *
 * Each process of a cluster opens a replica with the same application and the same list of members. The
 * replica bootstraps the cluster, joins it, or replaces a member that has lost its disk. It retries a write
 * through failovers, and applies it at most once.
 *
 * Functions return FL_OK, which is 0, or a negative code that fl_replica_error_text() explains.
 * struct fl_error_report has that code in `error`, and the cause and a remedy in `text`. */
#ifndef FAIRLEAD_REPLICA_H
#define FAIRLEAD_REPLICA_H

#include <fairlead/member.h>

#ifdef __cplusplus
extern "C" {
#endif

#define FL_REPLICA_COMMAND_MAX (64u << 20) /* Bytes of one command or query. */

/* ---------------------------------------------------------------------------------------- the application */

struct fl_output; /* Takes a result or a snapshot. */
struct fl_input;  /* Gives a snapshot. */

/* Appends bytes. False: the replica takes no more, and ignores later writes; the callback may stop writing.
 * The result of apply() must not change the state, because it differs between members. */
bool fl_output_write(struct fl_output *out, const void *data, size_t size);
/* Reads the next bytes, and returns their number: `size`, or fewer if the snapshot ends or is abandoned. */
size_t fl_input_read(struct fl_input *in, void *data, size_t size);

/* A committed command. All members get the same one. */
struct fl_command {
    const void *data; /* Valid during the call, and not aligned. */
    size_t size;
    uint64_t time_us; /* Measures durations, such as leases. It never goes back, and is no date. */
    uint64_t wall_us; /* The date: microseconds since 1970, UTC. */
    uint64_t seed;    /* A random number. */
    uint64_t index;   /* Of the log entry. Several commands may share one. */
    /* The lowest `version` with which the members have last started. A member counts from its first start
     * until its removal, also while it is down. So apply() can refuse a command that a member does not know
     * yet, and all members decide alike. */
    uint32_t lowest_version;
};

/* The commands of one log entry, or queries that were confirmed together. It is valid during the callback. */
struct fl_pack;

/* Returns the next command, or NULL after the last one. Its data stays valid until the callback returns, and
 * the struct until the next call. A query has only `data` and `size`. */
const struct fl_command *fl_pack_next(struct fl_pack *pack);
/* Adds the next result: one for each command, in their order. A command without one gets FL_ENORESULT. */
void fl_pack_add_result(struct fl_pack *pack, const void *data, size_t size);
/* This member cannot apply the pack, as when memory runs out. The state may hold a part of it. The member
 * stops before the entry and logs `why`, up to 159 bytes; it still votes. After a restart or `fairlead skip`
 * it rebuilds the state with load(). In query_pack(), the queries get FL_ENORESULT and nothing stops. */
void fl_pack_fail(struct fl_pack *pack, const char *why);

/* Zero it first. The callbacks run on one thread of the replica, so the state needs no lock, and no other
 * thread may use it. They may block: that delays this member's calls, and causes no election.
 * After 30 seconds the member counts as stuck: it gives up the leadership, until the callback returns. */
struct fl_application {
    /* Letters, digits, '-', '_' and '.', the same in all versions. Members and directories with another name
     * are refused. */
    const char *name;
    void *state; /* Empty when the replica opens, and equal on all members. */

    /* Changes the state. It must be deterministic: use the command's clocks and seed, and no others. It runs
     * on every member, and after a restart again for the commands since the last snapshot. */
    void (*apply)(void *state, const struct fl_command *command, struct fl_output *result);
    /* Reads the state, on one member. It must not change it. */
    void (*query)(void *state, const void *query, size_t size, struct fl_output *result);
    /* Writes the whole state. False: it has failed, and the replica tries again at the next snapshot. */
    bool (*save)(void *state, struct fl_output *out);
    /* Replaces the whole state by one that save() has written, and must read all of it. False: it has failed,
     * as after a short read. The next callback is then load() again, so the state must be fit for that. */
    bool (*load)(void *state, struct fl_input *in);

    /* The rest is optional. */

    /* Without a view, no command is applied while save() runs, and all members save at the same time.
     * take_view() returns a view of the state that later commands do not change, or NULL if it has failed.
     * Another thread then passes the view to save() and checksum(), in place of the state. release_view()
     * follows on the usual thread. There is one view at a time, and load() waits for its release. */
    void *(*take_view)(void *state);
    void (*release_view)(void *state, void *view);

    /* Members compare their states at each snapshot if the application has a checksum, which is equal for
     * equal states, or if it is canonical: equal states are saved as equal bytes. A member that differs from
     * a majority then refuses calls until it has fetched the majority's state. */
    uint64_t (*checksum)(void *state);
    bool is_canonical;
    /* States are compared only between equal versions. Raise it whenever the checksum or the saved bytes of
     * a state change, or a new kind of command comes: see `lowest_version` in struct fl_command. */
    uint32_t version;

    /* These take the place of apply() and query(), and get a whole pack in one call. They are for an
     * application that can fail locally, or for which each call is costly, as in another language. */
    void (*apply_pack)(void *state, struct fl_pack *pack);
    void (*query_pack)(void *state, struct fl_pack *pack);
    /* The last call on the callbacks' thread, at the stop: to detach it from a language's runtime. */
    void (*end_thread)(void *state);
    void *reserved[5];
};

/* ----------------------------------------------------------------------------------- opening and stopping */

struct fl_replica;
struct fl__replica_tls;

/* Zero it first. The first three fields are required. */
struct fl_replica_options {
    const char *directory; /* Of this member's data. It is created; its parent must exist. */
    const char *name;      /* This member's. */
    const char *members;   /* Names and addresses of all: "n1=host1:7600,n2=host2:7600,n3=host3:7600". */
    const char *listen;    /* HOST:PORT. NULL: this member's address in `members`. */
    bool insecure;         /* Allows addresses outside loopback without TLS. */
    /* HOST:PORT on which the program `fairlead` operates this member. Outside loopback it needs TLS. NULL:
     * there is no such port. */
    const char *admin;
    /* Bytes of the calls that wait, each with 32 bytes more; one always fits. 0: 256 MiB. */
    uint64_t queue_size_max;
    /* Gets log lines without a newline, on several threads, and must not block. Levels: 0 error, 1 warning,
     * 2 information, and above that debugging. NULL: errors and warnings go to stderr. */
    void (*log)(void *context, int level, const char *line);
    /* Changes further options, such as the election time-out, within fl_replica_open(). Names and addresses
     * are copied; what other pointers point to must stay valid until the replica stops. May be NULL. */
    void (*tune)(void *context, struct fl_node_options *node, struct fl_member_options *member);
    void *context; /* For these two. */
    /* Set by fl_replica_use_tls(). */
    const struct fl__replica_tls *tls;
    const char *tls_certificate, *tls_key, *tls_ca;
    uint64_t reserved[8];
};

/* Encrypts the members' connections and the admin port. The arguments are paths of PEM files, as
 * `fairlead tls init` makes them; fl_replica_open() reads them. This function is in libfairlead-tls. */
void fl_replica_use_tls(struct fl_replica_options *options, const char *certificate, const char *key,
                        const char *ca);

/* Opens the directory and the ports, and starts the replica's threads. It does not wait for other members;
 * the first calls do. A new cluster starts once all listed members run. The options and the application are
 * copied. `report` may be NULL. Callbacks may run before it returns, so prepare all that they use.
 *
 * After an error *out is NULL: FL_EINVAL (an option or a callback), FL_ELOCKED (another process uses the
 * directory), FL_EADDR, FL_EDAMAGED, FL_ECLUSTER, FL_ENOMEM, and the errors of the disk. */
FL_MUST_USE int fl_replica_open(struct fl_replica **out, const struct fl_replica_options *options,
                                const struct fl_application *application, struct fl_error_report *report);

/* Ends all open calls, and closes the directory and the ports. Later calls fail with FL_ESTOPPED. When it
 * returns, no callback runs any more, and the state is the caller's again; but within a callback it only
 * begins the stop. Any thread may call it, also twice, but no signal handler. */
void fl_replica_stop(struct fl_replica *replica);

/* Stops and frees the replica. No other thread may be in a call on it, and this must be no callback. NULL
 * is allowed. */
void fl_replica_free(struct fl_replica *replica);

/* -------------------------------------------------------------------------------------------------- calls */

/* What apply() or query() has written. */
struct fl_result {
    void *data; /* From malloc, for the caller to free(), with a zero byte after it. NULL after an error. */
    size_t size;
};

/* Applies a command on all members, and waits for its result. `timeout_us` 0 means 30 seconds, and UINT64_MAX
 * no limit. `result` may be NULL; FL_ENORESULT then counts as FL_OK.
 *
 *   FL_OK          The command is durable on a majority, and was applied exactly once.
 *   FL_ENORESULT   The same, but the result is lost: memory ran out, or this member caught up by a snapshot,
 *                  which holds only 16 MiB of each member's results.
 *   FL_EUNKNOWN    The time-out or a stop came first. The command is applied once or never, and not after a
 *                  later command of this replica. To repeat it safely, or a write of a process that has
 *                  crashed, put a key into the command, and let apply() remember the keys.
 *
 * After any other error the command is never applied. At the time-out: FL_EUNAVAILABLE (no majority),
 * FL_ENOSPC or FL_ELOGFULL (the leader has no space), FL_EDAMAGED (this member is out of service; its log
 * says why). At once: FL_EINVAL, FL_ETOOBIG, FL_EFULL (queue_size_max), FL_ENOMEM, FL_ESTOPPED, FL_EDEADLOCK
 * (called in a callback), FL_EFORKED, FL_EDAMAGED (the replica has failed for good). FL_EREFUSED: an
 * operator has skipped its entry. */
FL_MUST_USE int fl_replica_write(struct fl_replica *replica, const void *command, size_t size,
                                 uint64_t timeout_us, struct fl_result *result);

/* Passes a query to query() on this member, once its state has all writes that were acknowledged anywhere
 * before this call. Otherwise it is like a write, but never ends with FL_EUNKNOWN, and FL_EDAMAGED may come
 * before the time-out. */
FL_MUST_USE int fl_replica_read(struct fl_replica *replica, const void *query, size_t size,
                                uint64_t timeout_us, struct fl_result *result);

/* A write that does not wait. The command is copied. Commands are applied in the order of the calls.
 *
 * After FL_OK, `done` is called once, with an outcome of fl_replica_write() and a result that is valid during
 * the call. It runs on the thread of the application's callbacks, so a slow one delays it, also beyond the
 * time-out. It must not use the state. It may submit writes and reads. */
FL_MUST_USE int fl_replica_submit(struct fl_replica *replica, const void *command, size_t size,
                                  uint64_t timeout_us,
                                  void (*done)(void *context, int outcome, const void *result, size_t size),
                                  void *context);

/* A read that does not wait, like fl_replica_submit(). It sees a submitted write once that is done. */
FL_MUST_USE int fl_replica_submit_read(
    struct fl_replica *replica, const void *query, size_t size, uint64_t timeout_us,
    void (*done)(void *context, int outcome, const void *result, size_t size), void *context);

/* Runs `call` on the thread of the replica's node, and waits for it: for fl_node_status(), fl_node_metrics()
 * or fl_node_ask_change(). It must not block, propose, read or close the node. Errors: FL_EUNAVAILABLE (the
 * replica still looks for its cluster), FL_EINVAL, FL_ENOMEM, FL_EDAMAGED, FL_ESTOPPED, FL_EDEADLOCK,
 * FL_EFORKED. */
FL_MUST_USE int fl_replica_with_node(struct fl_replica *replica,
                                     void (*call)(void *context, struct fl_node *node), void *context);

/* The cause of an outcome of these calls, as a sentence in static storage. */
const char *fl_replica_error_text(int outcome);

#ifdef __cplusplus
}
#endif

#endif
