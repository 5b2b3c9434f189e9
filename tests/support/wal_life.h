/* wal_life.h - a node's log as its host uses it, with snapshots: entries are appended and cut, markers come,
 * snapshots are taken and installed, old ones are removed. A model knows what the log was after each step.
 *
 * Wherever power fails, the next process must find the log as it was after some step, no earlier than the
 * last one that was called durable: all its terms, and each entry that no snapshot covers. */
#ifndef FAIRLEAD_TEST_WAL_LIFE_H
#define FAIRLEAD_TEST_WAL_LIFE_H

#include "wal_machine.h"

enum { LIFE_ENTRIES = 400, LIFE_STEPS = 120 };

struct life_entry {
    fl_term term;
    uint32_t value; /* What its body is made from. */
    bool is_configuration, is_marker;
};

/* The log after a step. */
struct life_log {
    fl_index last;
    fl_index settled; /* The newest configuration that another one has followed, which proves it committed. */
    struct life_entry entries[LIFE_ENTRIES]; /* By index. */
};

struct life {
    struct machine machine;
    uint64_t random;
    struct life_log logs[LIFE_STEPS + 1]; /* After step k, whose ticket is k; 0: as it was found. */
    int steps, durable;                   /* So many were taken, and called durable. */
    fl_index commit;
    fl_term term;
    struct fl__snapshot_id noted; /* The newest of which it was said that it is noted. */
    struct fl__snapshot_id wanted;
    bool is_wanted; /* Nobody was answered yet. */
    uint32_t value;
    uint64_t snapshots, installs, stale; /* So many succeeded. */
};

/* A process begins on this disk, which power has left. False: it fails again before the log is open. */
bool life_begin(struct life *life, struct fl__disk *disk, uint64_t seed, uint64_t crash_at);
/* What it found is right. It goes on from there. */
void life_check(struct life *life, const char *what);
/* The same, and nothing changes. */
bool life_is_found(const struct life *life, struct machine *machine, int least);
/* It takes so many steps, or fewer, if power fails. */
void life_go_on(struct life *life, int steps);
void life_end(struct life *life);
struct life_log *life_newest(struct life *life); /* The log after the last step. */
struct fl__entry *life_make_entry(const struct life_log *log, fl_index index);
/* So many entries, and then a marker; or none. All is durable. */
void life_append(struct life *life, int count, bool with_marker);
void life_cut(struct life *life, fl_index from);
/* Takes a snapshot of the log up to there, and has it noted: true. */
bool life_take_snapshot(struct life *life, fl_index index);
/* The log is another leader's, with so many entries beyond this one's end, and a snapshot. */
bool life_install(struct life *life, fl_index count);
/* Writes a snapshot's file up to this entry, as the last log has it; all zero: power has failed. */
struct fl__snapshot_id life_write_snapshot(struct life *life, fl_index index);

#endif
