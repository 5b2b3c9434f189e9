/* process.h - starts, recognises and stops the processes of a local cluster's nodes. A process outlives the
 * command that started it, and later commands find it through the state file. `node` is a place in
 * cluster->nodes. */
#ifndef FL_CLI_LOCAL_PROCESS_H
#define FL_CLI_LOCAL_PROCESS_H

#include <fairlead/raft.h>

#include <sys/types.h>

struct fl__cluster;

bool fl__process_runs(const struct fl__cluster *cluster, unsigned node);
unsigned fl__process_running(const struct fl__cluster *cluster); /* How many of its nodes. */
/* Starts `fairlead serve` for a node, detached, its output appended to the node's log file.
 * `memory_percent` is its maxmemory, unless the cluster's options or the environment give one. */
bool fl__process_start(struct fl__cluster *cluster, unsigned node, unsigned memory_percent);
/* Asks it to stop. */
void fl__process_stop(const struct fl__cluster *cluster, unsigned node);
/* Waits until it has ended; false after the time-out. */
bool fl__process_wait(const struct fl__cluster *cluster, unsigned node, fl_time_us timeout);
/* Prints the error "NAME WHAT" with the last lines of the node's log. Returns FL__EXIT_REFUSED. */
int fl__process_say_died(const struct fl__cluster *cluster, unsigned node, const char *what);

/* Whether the process was killed, or has begun to exit. Also true if there is no such process. */
bool fl__process_is_exiting(pid_t pid);

#endif
