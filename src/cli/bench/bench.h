/* bench.h - the state of a load test, which the verb, its engine and its report share.
 *
 * The engine keeps many connections on one thread full of commands, and follows the leader. A test has three
 * phases: it fills the keys, measures, and removes the keys. A command whose answer was lost is never sent
 * again. */
#ifndef FL_CLI_BENCH_BENCH_H
#define FL_CLI_BENCH_BENCH_H

#include <fairlead/node.h>

#include "client/client.h"

struct fl__settings;
struct fl__survey;

#define FL__BENCH_ERRORS 16
#define FL__BENCH_WORD 24
#define FL__BENCH_LOST "connection lost" /* Errors that no node has sent. */
#define FL__BENCH_SILENT "no answer"

enum fl__to { FL__TO_LEADER, FL__TO_ALL, FL__TO_NODE };
enum fl__phase { FL__PHASE_FILL, FL__PHASE_MEASURE, FL__PHASE_REMOVE };

/* What a load test is to do. */
struct fl__plan {
    unsigned clients, depth, writes; /* Writes: per cent. */
    size_t size;
    uint64_t keys, rate, count; /* Rate 0: as fast as the answers come. Count: UINT64_MAX: no limit. */
    fl_time_us duration;
    bool counters; /* Writes are INCR. */
    bool keep;
    enum fl__to to;
};

/* What was seen of reads, or of writes. Times here and below are in nanoseconds. */
struct fl__bench_side {
    struct fl__tally latency;
    uint64_t errors;
    uint64_t last_done, longest_gap; /* Without one that was acknowledged. */
};

struct fl__bench_error {
    char word[FL__BENCH_WORD];
    bool unknown; /* Writes may have been done. Otherwise they were not. */
    uint64_t reads, writes;
};

/* The engine; its owner sets the first part. */
struct fl__bench {
    const struct fl__plan *plan;
    struct fl__asker asker;
    struct fl__survey *survey;
    char nodes[FL_MEMBERS_MAX][FL_ADDRESS_MAX]; /* Who is asked for the leader. */
    unsigned node_count;
    char targets[FL_MEMBERS_MAX][FL_ADDRESS_MAX]; /* Who gets the commands; of a leader: it alone. */
    unsigned target_count;
    char leader[FL_NAME_MAX];
    bool is_forwarded; /* The leader is out of reach, so the target is a follower. */
    void *context;     /* For these two: every 10 ms; when the leader is lost, and when one is found. */
    void (*on_tick)(void *context, struct fl__bench *load);
    void (*on_change)(void *context, struct fl__bench *load);

    /* What was seen in the present phase. */
    struct fl__bench_side sides[2]; /* Reads, writes. */
    struct fl__tally interval;      /* Of both, until somebody clears it. */
    struct fl__bench_error errors[FL__BENCH_ERRORS];
    uint64_t unknown; /* Writes. */
    uint64_t unsent;  /* With a rate: were due, and nobody was free to send them. */
    uint64_t begin, stopped, last_done, issued;
    bool refused;          /* The password was. */
    bool wrote;            /* In some phase, or may have. */
    bool interrupted;      /* By Ctrl-C. */
    bool aborted;          /* By another one. */
    bool scouts;           /* Looks for a leader. */
    uint64_t lost_at;      /* Since then, */
    const char *lost_word; /* for this reason. */

    /* The engine's own. */
    enum fl__phase phase;
    struct client *clients;
    struct fl__ask asks[FL_MEMBERS_MAX];
    unsigned ask_count; /* 0: no question is open. */
    bool ending;
    int poll, timer, interrupts;
    unsigned room, depth, turn, generation;
    uint64_t now, end, next_tick, scout_at, armed, random, rate, limit, in_flight;
    char *value;
};

/* Makes the leader of the survey the target, or else a follower of it. False: there is no leader. */
bool fl__bench_aim(struct fl__bench *load);
/* False if memory or descriptors are short; to be released either way. */
bool fl__bench_init(struct fl__bench *load, const struct fl__plan *plan);
void fl__bench_release(struct fl__bench *load);
/* Runs until the phase's commands are answered, or its time is over and those in flight are answered. */
void fl__bench_run(struct fl__bench *load, enum fl__phase phase, fl_time_us duration);

/* One line on how it goes, for the last `seconds`. */
void fl__bench_progress(const struct fl__bench *load, double seconds, char *out, size_t size);
void fl__bench_print(const struct fl__bench *load, const struct fl__settings *settings);
bool fl__bench_json(const struct fl__bench *load);

#endif
