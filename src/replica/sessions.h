/* sessions.h - the replicated table of client sessions, which applies each pack at most once, and in order.
 *
 * Each member has at most one session, and is the *client* of that session (see the dissertation on Raft,
 * §6.3). A session's id is the index of the entry that registered it. The *lowest version* is the lowest
 * `version` of the application among the members.
 *
 *   S1  A pack is applied only in the session that it names, and only if its number is the session's `next`.
 *   S2  `next` never falls. It passes a pack that was not applied only if the client has closed that pack.
 *   S3  A registration replaces only the session that it names. So a repeated or late one changes nothing.
 *   S4  The table depends on the log alone, except for results: any of them may be dropped.
 *   S5  From level 16 on, the lowest version does not rise while a member has no session.
 *   S6  A session has a record for at most FL__PACK_WINDOW packs. After each entry, their results fit into
 *       FL__SESSION_RESULTS_MAX, because a snapshot with more could not be loaded.
 *   S7  The table names no entry beyond the last one that it has applied. */
#ifndef FL_REPLICA_SESSIONS_H
#define FL_REPLICA_SESSIONS_H

#include "base/pack_format.h"
#include "replica/result_check.h"

#define FL__SESSIONS_MAX 32                        /* The members before and after a change. */
#define FL__SESSION_RESULTS_MAX ((size_t)16 << 20) /* Bytes of results that one session keeps. */

struct fl__pack_record {
    struct fl__buffer results; /* Of the commands that were not canceled; empty if they are dropped. */
    bool is_skipped;           /* An operator has skipped the entry. */
    struct fl__pack_outcome outcome;
};

struct fl__session {
    fl_id member;
    fl_index id;
    uint64_t nonce; /* Of the process that registered it. */
    uint32_t version;
    /* The client has closed the packs below the number `floor`, and `next` is the pack to be applied next.
     * The packs between them have a record. */
    uint64_t floor, next;
    size_t results_size;
    struct fl__pack_record records[FL__PACK_WINDOW]; /* By the pack's number, modulo the window. */
};

struct fl__member_ids {
    uint32_t count;
    fl_id ids[FL_MEMBERS_MAX];
};

/* A timer's entry that an operator has skipped, while the state still has its deadline: see T5 in timer.h. */
struct fl__skipped_timer {
    bool is_set;
    uint64_t deadline_us;
    uint64_t build; /* From that entry. 0 below level 17, where no snapshot has this struct. */
};

/* A timer's entry, and the deadline that this member had there. */
struct fl__fired_timer {
    fl_index index;   /* 0: there is none. */
    uint64_t time_us; /* Of that entry. */
    uint64_t deadline_us;
    bool is_void; /* Not saved. A skip or a switch has changed the state at that entry. */
};

/* All zero: the table is empty. */
struct fl__sessions {
    fl_index applied; /* The last entry. */
    bool has_digests; /* That entry has level 16 or a higher one. */
    bool has_inputs;  /* That entry has level 18 or a higher one. */
    bool has_lowest_version;
    uint32_t lowest_version;
    struct fl__skipped_timer skipped_timer;
    fl_index invalid_since; /* Not saved. The deadline was invalid after each entry from this one on; or 0. */
    /* For deadline_check.h. A write is a pack with commands or a timer's entry, even if it is skipped or
     * ignored. Below level 18 each entry counts as a write, because those snapshots do not name the last. */
    fl_index last_write;
    fl_index previous_write; /* Not saved. The value of `last_write` before the entry `applied`. */
    struct fl__fired_timer unrecorded_timer;
    uint32_t count;
    struct fl__session list[FL__SESSIONS_MAX]; /* The oldest first. */
    /* The configuration at the next entry, which the caller sets. The table can also have sessions of others:
     * of the cluster that a backup came from, or from a registration that followed a removal. */
    struct fl__member_ids members;
    struct fl__activity *activity; /* The caller sets it too; may be NULL. */
    struct fl__result_check check;
    /* Why the last entry has failed; empty: it has not. The table and the application's state then hold a
     * part of that entry, and must not be used until they are loaded again. */
    char failure[FL__PACK_FAILURE_SIZE];
};

static inline bool fl__sessions_have_failed(const struct fl__sessions *sessions)
{
    return sessions->failure[0] != '\0';
}

void fl__sessions_clear(struct fl__sessions *sessions);
/* NULL: the member has no session. */
const struct fl__session *fl__sessions_find(const struct fl__sessions *sessions, fl_id member);

/* Applies an entry. `bytes` is its command, which fl__pack_command_count() has accepted, or empty;
 * entry->data is NULL if that command is skipped. The results of the member `self` are kept whatever their
 * size, until fl__sessions_trim(). */
void fl__sessions_apply(struct fl__sessions *sessions, const struct fl_application *application,
                        const struct fl_entry *entry, struct fl_io_buffer bytes, fl_id self);
/* Drops the oldest results of each session that has too many. */
void fl__sessions_trim(struct fl__sessions *sessions);
/* Ends the sessions of all but these members, which may raise the lowest version. */
void fl__sessions_retain(struct fl__sessions *sessions, const fl_id *members, uint32_t count);

void fl__sessions_save(const struct fl__sessions *sessions, struct fl__buffer *out);
/* Replaces the table. Errors: FL_EVERSION (the bytes are no table of this version), FL_ENOMEM. */
FL_MUST_USE int fl__sessions_load(struct fl__sessions *sessions, struct fl_input *in);

void fl__sessions_check(const struct fl__sessions *sessions); /* Asserts the invariants, between two tasks. */

#endif
