/* backup.h - reads a new snapshot of a running cluster, as `backup save` does, without saving it. */
#ifndef FL_CLI_BACKUP_BACKUP_H
#define FL_CLI_BACKUP_BACKUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct fl__asker;
struct fl__survey;

struct fl__state_reader {
    /* Gets the next bytes of the state, which has `total` bytes. False: it has printed an error. */
    bool (*take)(void *context, const char *bytes, size_t size, uint64_t total);
    void *context;
};

/* Has the nodes take a snapshot, and passes its state to the reader, which must check it. Returns an
 * fl__exit, and has printed any error. FL__EXIT_DEGRADED: all was read, but the nodes have different states
 * and no majority. */
int fl__backup_stream(struct fl__survey *survey, const struct fl__asker *asker, const char *program,
                      const struct fl__state_reader *reader);

#endif
