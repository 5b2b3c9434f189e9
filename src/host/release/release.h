/* release.h - keeps a changed program from running the writes that an earlier program has answered.
 *
 * A replica rebuilds its state by replaying the log through the application's code. Suppose that a new
 * version of that code changes a price. Its replay would then change orders that callers were told about. So
 * changed code must take over a saved state, and run only the writes that follow.
 *
 * TERMS
 *
 *   build       One version of the program. Its id hashes the options `release` (the name) and `build`.
 *   release     A range of the log whose writes all have one logic. Several builds may run one release, for
 *               example if they differ only in a comment.
 *   record      The part of the Raft configuration that describes the release (common/release_record.h). It
 *               lists builds, each with the last entry whose write the build may run. An *admitted* build may
 *               run the whole release. A *barred* build may run no write, or, if it was admitted before, only
 *               the writes up to its bar. A bar holds for one release: a barred build may open the next one.
 *   checkpoint  A recent copy of the state in a local file. Unlike a snapshot, it frees no log. Both kinds of
 *               file have a *stamp*, which names the build that saved the state, and the state's checksum.
 *   trial       A replay of the log at the start of a member. The result is compared with the checkpoint.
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
 *                         unchanged, or already admitted
 *     start --> ON_TRIAL ----------------------------------------------+
 *                ^  |  |                                               v
 *                |  |  +-- passed --> UNADMITTED ----- admitted ----> RUNS
 *        another |  |                     |                           |  ^
 *          trial |  | failed, or          | barred        closed, or  |  | a release opens or resumes
 *                |  v no verdict          v                   barred  v  | with this build
 *               +-------------------------------------------------------------+
 *               |                          STANDS_BY                          |
 *               +-------------------------------------------------------------+
 *
 * These are the usual paths. A member that has nothing to replay, or whose release has a new name, gets its
 * verdict at once, and starts in one of the other modes.
 *
 * WHAT HAPPENS WHEN A MEMBER STARTS WITH A NEW BUILD
 *
 * The members n1, n2 and n3 run build A. The operator restarts one after the other with build B.
 *
 *   1. n1 saves a checkpoint as it stops (stop.h), say at entry 50.
 *   2. n1 starts with B, and sees from the stamp that another build has saved the checkpoint. It replays the
 *      log up to entry 50, and compares its state with the checkpoint (trial.h). Members tell each other
 *      their builds, modes and verdicts (reports.h).
 *   3. If the states are equal, n1 asks for the admission of B. The leader lists B in the record (switch.h),
 *      and n1 runs beside n2 and n3. The release stays the same, and the story ends here.
 *   4. Otherwise n1 stands by, and the leader bars B if the trial has failed. n1 discards its replay. It
 *      loads the checkpoint, and later each new snapshot of the others, which shows that B can load A's state
 *      (standby.h). n2 and n3 go on serving. Each saves a checkpoint, which shows that A can save.
 *   5. n2 restarts with B, and stands by too. Now a majority stands by with one build, so the leader closes
 *      the release, say with entry 90. It appends no command after that entry.
 *   6. n3 still has A. It runs the writes up to entry 90, saves a checkpoint, and turns that file into a
 *      snapshot (checkpoint.h). n1 and n2 fetch that snapshot, and load it.
 *   7. When a majority has the snapshot, the leader opens the next release with entry 91. The snapshot is its
 *      base, and B is its only admitted build. n1 and n2 run, and have replayed none of A's writes.
 *   8. n3 stands by until it is restarted with B. It then runs too, because the record admits B.
 *
 * If all members with A were killed before step 6, no file may have the last writes. The standbys then wait,
 * and tell the operator to start A once more, or to accept a cut (advice.h).
 *
 * RULES
 *
 *   R1  A member answers calls and saves its state only with an admitted build. A build asks for its
 *       admission only if it cannot change an answered write: usually because it has passed its trial.
 *   R2  Any other build stands by. A build that fails its trial on any member is barred on all members,
 *       unless a majority runs that build.
 *   R3  If a majority of the voters stands by with one build, the leader closes the release, and then appends
 *       no command. The old builds run up to the closing entry, and save a checkpoint.
 *       A release that still runs is closed only after one of its members has shown that it can save.
 *       The release resumes if that last checkpoint fails, or if a majority gives the new build up.
 *   R4  The next release opens with a base that a majority has. The base has each write that a caller may
 *       have seen, unless an operator accepts a cut. All other earlier states are void: no member uses them.
 *       A barred build may have saved a wrong state. So each other member of the release saves once more at
 *       its end, even without new writes, and that newer state becomes the base.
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
 *       The exception is the resumption of a release, which cannot change an answered write. If all connected
 *       data members give the new build up, the witnesses count with them.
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

/* If options.build is set, reads the checkpoint's stamp, and begins the trial. A witness only takes the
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
