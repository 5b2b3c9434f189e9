/* release.h - keeps a changed program from running the writes that an earlier program has answered.
 *
 * A replica rebuilds its state by replaying the log through the application's code. Suppose that a new
 * version of that code changes a price. Its replay would then change orders that callers were told about. So
 * changed code must take over a saved state, and run only the writes that follow.
 *
 * TERMS
 *
 *   build       One version of the program. Its id hashes the options `release` (the name) and `build`.
 *   release     A range of the log whose writes all have one logic, because one build runs them.
 *   record      The part of the Raft configuration that describes the release (common/release_record.h).
 *   checkpoint  A recent copy of the state in a local file. Unlike a snapshot, it frees no log. Both kinds of
 *               file have a *stamp*, which names the build that saved the state.
 *   standby     A member whose build may run no new write. It still votes and stores the log. It leaves the
 *               leadership to others (STANDING_BY in base/faults.inc), except if no connected voter could
 *               serve, or if the release is closed. See must_yield() in placement/handover.c.
 *   switch      Two configurations. The first *closes* a release, and the second *opens* the next one.
 *   base        The snapshot with which a release opens.
 *   cut         A switch whose base lacks writes that callers may have seen. The new build runs those writes
 *               again, perhaps with another effect, so an operator must accept a cut.
 *
 * THE MODES OF A MEMBER (mode.h)
 *
 *                  the first release gets this build
 *     UNDECIDED ---------------------------------------> RUNS
 *         |                                              |  ^
 *         | it gets another build           it is closed |  | a release opens or resumes with this build
 *         |                                              v  |
 *         +-----------------------------------------> STANDS_BY
 *
 * Once the log has a record, a member starts in one of the two modes on the right.
 *
 * WHAT HAPPENS WHEN A MEMBER STARTS WITH A NEW BUILD
 *
 * The members n1, n2 and n3 run build A. The operator restarts one after the other with build B.
 *
 *   1. n1 saves a checkpoint as it stops (stop.h), say at entry 50.
 *   2. n1 starts with B, and stands by, because the record names A. It loads the checkpoint, and later each
 *      new snapshot of the others, which shows that B can load A's state (standby.h). Members tell each other
 *      their builds and modes (reports.h).
 *   3. n2 and n3 go on serving. Each saves a checkpoint, which shows that A can save.
 *   4. n2 restarts with B, and stands by too. Now a majority stands by with one build, so the leader closes
 *      the release, say with entry 90. It appends no command after that entry (switch.h).
 *   5. n3 still has A. It runs the writes up to entry 90, saves a checkpoint, and turns that file into a
 *      snapshot (checkpoint.h). n1 and n2 fetch that snapshot, and load it.
 *   6. When a majority has the snapshot, the leader opens the next release with entry 91. The snapshot is its
 *      base, and B is its build. n1 and n2 run, and have replayed none of A's writes.
 *   7. n3 stands by until it is restarted with B.
 *
 * If all members with A were killed before step 5, no file may have the last writes. The standbys then wait,
 * and tell the operator to start A once more, or to accept a cut (advice.h, acceptance.h).
 *
 * RULES
 *
 *   R1  A release has one build, and only that build runs writes, answers calls and saves its state. Any
 *       other build stands by. The first release gets the build of a majority.
 *       No test could replace this rule: a change may show only in a write that has not happened yet.
 *       A release from below level 19 may have several builds, or name none. They all run until level 19.
 *   R2  A member starts from its newest saved state, which is usually the checkpoint. A replay of older
 *       writes would let an input outside the build, such as a changed setting, rewrite them.
 *   R3  If a majority of the voters stands by with one build, the leader closes the release, and then appends
 *       no command. The old build runs up to the closing entry, and saves a checkpoint.
 *       A release that still runs is closed only after one of its members has shown that it can save.
 *       The release resumes if that last checkpoint fails, or if a majority gives the new build up.
 *   R4  The next release opens with a base that a majority has. The base has each write that a caller may
 *       have seen, unless an operator accepts a cut. All other earlier states are void: no member uses them.
 *       Fewer copies of the base suffice only if each voter without a copy is connected, has no good state,
 *       and cannot fetch the base.
 *   R5  The old release's writes after the base are void too, so the new release never gets them.
 *       The exception is a cut, because callers may have seen those writes.
 *
 * WITNESSES
 *
 * A witness (witness/witness.h) has no build, and has answered no caller. on_witness.h says what it does.
 *
 *   R6  Each majority about builds counts only the data voters. So with two data members and a witness, both
 *       data members must have the new build. A switch does not wait for a word from a witness.
 *       The exceptions are the first build and the resumption of a release, which cannot change an answered
 *       write. If all connected data members agree on these, the witnesses count with them.
 *   R7  The majority that must have the base (R4) is one of all voters, as for an entry, and a witness's copy
 *       counts. That copy is checked, and a data member can fetch it. A majority of the data voters would be
 *       too few: of three data voters and two witnesses, two members would then have the only copies.
 *
 * See docs/design/replica.md#code-changes-and-replay. */
#ifndef FL_HOST_RELEASE_RELEASE_H
#define FL_HOST_RELEASE_RELEASE_H

#include <fairlead/node.h>

struct fl__frame;
struct fl__slot;

/* If options.build is set, reads the checkpoint's stamp, and finds the mode. A witness only takes the
 * record from its log. Waits for the disk. Error: FL_ENOMEM. */
FL_MUST_USE int fl__release_open(struct fl_node *node);
/* Sets the limits by the newest committed record. It runs before entries are applied or a state is loaded. */
void fl__release_follow(struct fl_node *node);
void fl__release_look(struct fl_node *node); /* Once a turn. */
fl_time_us fl__release_deadline(const struct fl_node *node);
/* Handles a peer's RELEASE frame. Error: FL_EMESSAGE. */
FL_MUST_USE int fl__release_hear(struct fl_node *node, struct fl__slot *slot, const struct fl__frame *frame);

extern const struct fl__module fl__release_module;

#endif
