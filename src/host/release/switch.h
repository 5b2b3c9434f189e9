/* switch.h - the leader's decisions: it admits and bars builds, closes a release, and opens the next.
 *
 * The leader decides from the members' reports (reports.h), whatever its own build and mode are, and even as
 * a witness. Each decision is one configuration with a changed record, and the next decision waits until that
 * one is committed.
 *
 *                    close_release()             open_release()
 *     open release ------------------> closed ------------------> next open release
 *                  <------------------
 *                    resume_release()
 *
 * Each decision keeps these invariants:
 *
 *   W1  In a closed release, no build may run a write after the closing entry.
 *   W2  A release opens only after the previous one was closed, and with exactly one admitted build.
 *   W3  A base is never older than the previous base, and no write of the present release is void. */
#ifndef FL_HOST_RELEASE_SWITCH_H
#define FL_HOST_RELEASE_SWITCH_H

#include "host/release/tasks.h"

/* What the members report about a closed release: which state can be the next base, and whether that state
 * lacks a write.
 *
 * For example, entry 90 has closed the release, the newest saved state is of entry 80, and the next write is
 * entry 85. Then `base` is 80, and `covered` is 84. If all members report that they have never applied entry
 * 85, the base is complete. If a member has applied that entry, or is away, a caller may have seen that
 * write. The switch is then stuck, unless a member with the old build saves a newer state. */
struct fl__release_census {
    fl_index base;    /* The newest state that a connected member has saved. */
    fl_index covered; /* That state has all writes up to here; 0: not known yet. */
    bool is_settled;  /* No connected member will save a newer state. */
    bool is_complete; /* No caller can have seen a later write. */
    bool is_stuck;    /* A caller may have seen a later write, and no member will save that write. */
    bool is_accepted; /* An operator has accepted a cut, and the base has all writes before that cut. */
    const char *away; /* A member that is not connected; NULL: all are. */
};

/* Whether a new build could take over the state from the members that run the present release. */
enum fl__takeover {
    FL__TAKEOVER_READY,    /* One of them has shown that it can save, or no member runs. */
    FL__TAKEOVER_UNPROVEN, /* One of them has yet to save, or to report. */
    FL__TAKEOVER_FAILS,    /* All of them have failed to save. */
};

enum fl__takeover fl__switch_judge_takeover(const struct fl_node *node);
struct fl__release_census fl__switch_take_census(const struct fl_node *node);
/* Whether the next release may open with the base of this census. */
bool fl__switch_has_chosen_base(const struct fl__release_census *census);
/* The name of a voter that is away, if too few of the connected voters can store a base; or else NULL. */
const char *fl__switch_find_needed_voter(const struct fl_node *node);
void fl__switch_look(struct fl_node *node); /* Once a turn. */

#endif
