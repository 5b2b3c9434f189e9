/* load_check.h - checks that load() has restored the state that save() wrote.
 *
 * A load() that keeps old data, or forgets a field, would give one member a wrong state. The application has
 * no second state to try load() on, so the replica checks each real load: it saves the loaded state again,
 * and drops the bytes. A canonical state must save the bytes that were loaded, and checksum() must return the
 * saver's number. Any other application cannot be checked. Bindings with fingerprints check their own saves.
 *
 * From level 18 on, a *trailer* follows the application's bytes in a snapshot. Numbers are little-endian.
 *
 *      0  8  the saver's program: its option `build`, or else its executable and libraries; 0: unknown
 *      8  8  the version of the saver's checksum; UINT64_MAX: the state cannot be compared
 *     16  8  what checksum() has returned; 0 without that callback
 *     24  4  the level that save() was given
 *
 *   K1  If this same program has saved the snapshot, a difference means that the load has failed. The node
 *       keeps the file, so a corrected load() can still restore it.
 *   K2  Another program may have changed its bytes without raising `version`. So a difference only causes a
 *       warning if another program has saved the snapshot, or if the snapshot has no trailer.
 *   K3  A reset loads the empty state, which this process has saved. A difference is a failure then too.
 *   K4  After such a reset the state may hold old data, so a load succeeds only if it passes the check. */
#ifndef FL_REPLICA_LOAD_CHECK_H
#define FL_REPLICA_LOAD_CHECK_H

#include "replica/stream.h"

#define FL__TRAILER_SIZE 28

struct fl__dispatcher;
struct fl__snapshot_reader;

/* What a program's load() is compared with. */
struct fl__saved_state {
    uint64_t bytes_hash, checksum;
    uint32_t level;
};

struct fl__load_check {
    uint64_t program; /* As in the trailer. */
    struct fl__saved_state empty;
    /* The applier's. */
    bool may_hold_old_data; /* See K4. */
    bool is_running;        /* The present callback is part of a check. */
};

/* While the replica opens: right after save() has written dispatcher->empty_state. */
void fl__load_check_note_empty_state(struct fl__dispatcher *dispatcher);
/* After fl__dispatcher_set_build(). `executable` identifies the executable and its shared libraries. */
void fl__load_check_name_program(struct fl__dispatcher *dispatcher, uint64_t executable);

/* Any thread: the trailer for a state that save() has written to `output`. */
void fl__load_check_make_trailer(const struct fl__dispatcher *dispatcher, const struct fl_output *output,
                                 uint64_t checksum, uint8_t out[FL__TRAILER_SIZE]);

/* The rest runs on the applier, without the lock. */

/* Reads the application's bytes from `source`, which is just after the table of sessions that the dispatcher
 * has loaded. The caller frees the reader with free(). NULL: memory has run out. */
struct fl__snapshot_reader *fl__load_check_begin(const struct fl__dispatcher *dispatcher,
                                                 struct fl_input *source);
struct fl_input *fl__load_check_input(struct fl__snapshot_reader *reader); /* For load(). */

/* After load() has returned true. These return why the load has failed, in static storage, or NULL. For the
 * first, load() must have read all of the reader's input. */
const char *fl__load_check_snapshot(struct fl__dispatcher *dispatcher,
                                    const struct fl__snapshot_reader *reader);
const char *fl__load_check_reset(struct fl__dispatcher *dispatcher);

#endif
