/* fetch.h - downloads the state of a snapshot from a running cluster, for `backup save` and `export`. */
#ifndef FL_CLI_BACKUP_FETCH_H
#define FL_CLI_BACKUP_FETCH_H

#include <fairlead/raft.h>

#include "client/client.h"

struct fl__nodes;
struct fl__survey;

struct fl__state_reader {
    /* Gets the next bytes of the state, which has `total` bytes. False: it has printed an error. */
    bool (*take)(void *context, const char *bytes, size_t size, uint64_t total);
    void *context;
};

/* The caller sets the first two members, zeroes the others, and releases `head` in the end. */
struct fl__fetch {
    struct fl__nodes *nodes;
    struct fl__state_reader reader;
    fl_index index;   /* The snapshot's. */
    unsigned chosen;  /* The first node that has the state which is fetched. */
    char id[40];      /* Of that state. */
    uint32_t unlike;  /* The nodes whose snapshot has another one. */
    bool is_disputed; /* No state has more than half of the nodes that have this snapshot. */
    bool is_alone;    /* No other node that answers has the snapshot. */
    uint64_t size;    /* Of the state; so much of it has been passed on: */
    uint64_t done;
    struct fl__draft head; /* In a backup it follows the state, twice. */
};

/* Passes the state of the newest snapshot to the reader, which must check it. False: an error was printed. */
bool fl__fetch_state(struct fl__fetch *fetch);
/* Says on stderr which nodes differ, or that none could be compared. Call it before the next look. */
void fl__fetch_say_unlike(const struct fl__fetch *fetch);

/* Has the nodes take a snapshot, and fetches it. Returns an fl__exit, and has printed any error.
 * FL__EXIT_DEGRADED: all was read, but the state is disputed. */
int fl__backup_stream(struct fl__survey *survey, const struct fl__asker *asker,
                      struct fl__state_reader reader);

#endif
