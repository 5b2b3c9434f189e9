/* level.c - which formats and which meanings of commands are in force, and when newer ones begin.
 *
 * Versions differ in the formats that they read, and in what a command does. During a rolling upgrade or
 * downgrade, all members must still apply each entry alike. So the log decides, and not the version: each
 * configuration names the level that is in force for the entries after it.
 *
 *     1  the first release
 *     2  configurations have format 2
 *     3  they have format 3, and members can change; a command can be done once, however often it is sent
 *     4  there are users, and entries say whose they are
 *     5  there are values other than strings
 *     6  there are databases other than number 0, and clients can wait for an element
 *     7  revisions and the order of elements outlive a restore; a returned element undoes no deletion
 *     8  all work is counted, and a limit undoes what an entry did; a fatal entry can be skipped
 *     9  RESTORE takes newer payloads; a user who is off cannot write by a certificate
 *    10  streams, eviction, field expiry, functions and further commands
 *    11  change feeds; the date of the last backup; zones and a preferred leader; leases and follower commit
 *    12  a script that has written finishes above maxmemory; further limits and costs of commands
 *    13  the default user has further passwords beside that of the password file
 *    14  scripts, streams and further commands behave as in Redis 8 and Valkey 9
 *    15  the log has the password of each member's file;
 *        scripts may read streams with BLOCK, and mark tables as JSON arrays
 *    16  the log has digests of a replica's results, and markers for comparisons and early snapshots;
 *        a member without a session keeps the lowest version from rising
 *    17  a configuration says which builds of a replica's program may run which writes
 *    18  the log has a replica's initial values, and the deadline that has fired a timer;
 *        a switch voids the old release's commands that no member has applied
 *    19  a password file or an eviction option takes effect when a majority of the voters runs with it
 *
 * A level's formats and semantics apply only to entries after the configuration that began it. Each member
 * announces in its handshake the highest level that it supports. A leader appends a configuration with a
 * higher level when
 *
 *   - all members, learners too, support it and are connected. A disconnected member may be about to return
 *     with the older version;
 *   - their announced levels have not changed for ten minutes. Until then an operator can simply downgrade.
 *
 * An operator may request it earlier (fl_node_upgrade()). Afterwards a version without that level is refused:
 * by the members that have the entry, and at its own start if its log has it.
 *
 * The *floor* is the level of the previous release. No older version can connect, so every peer knows it.
 * Stored data may be below the floor, and cannot be migrated offline: a node does not know which entries at
 * the end of its log are committed. So Raft migrates it:
 *
 *   F1  Below the floor, a node replays, votes and replicates, but neither appends nor forwards a command.
 *   F2  A leader below the floor raises the level to it at once. That needs only a majority, and ignores the
 *       option `upgrade`. If the entry is lost with its leader, the next leader appends it again.
 *   F3  Level 1 is exempt, because a member's state machine may have no snapshots, and then knows no other
 *       level. A server's always has them. */
#include "host/node/level.h"

#include "host/common/module.h"
#include "host/common/thread_check.h"
#include "host/node/core_status.h"
#include "host/node/host.h"
#include "host/node/reads.h"
#include "log/log.h"

#include <inttypes.h>
#include <stdio.h>

#define AFTER_US ((fl_time_us)600000000)
#define SECOND_US ((fl_time_us)1000000)

struct fl__level {
    uint32_t knows;       /* A limit for tests; 0: all levels of this version. */
    uint32_t told;        /* The level that was reported last; 0: none yet. */
    fl_time_us opened_at; /* When this node's first turn ran. */
    fl_term wanted_in;    /* The term in which fl_node_upgrade() was called; 0: none. */
    bool requires_snapshots;
    bool has_warned; /* That the leader keeps the cluster below the floor. */
};

void fl__level_limit(struct fl_node *node, uint32_t level)
{
    node->level->knows = level;
}

void fl__level_require_snapshots(struct fl_node *node)
{
    node->level->requires_snapshots = true;
}

uint32_t fl__level_floor(const struct fl_node *node)
{
    const uint32_t limit = node->level->knows;
    return limit != 0 && limit < FL__LEVEL_FLOOR ? limit : FL__LEVEL_FLOOR;
}

fl_time_us fl__level_opened_at(const struct fl_node *node)
{
    return node->level->opened_at;
}

uint32_t fl__level_known(const struct fl_node *node)
{
    if (node->level->knows)
        return node->level->knows;
    /* Above the first level logs are compacted, so a node must be able to load snapshots. */
    return node->snapshots.is_given ? FL__LEVEL_MAX : FL__LEVEL_FIRST;
}

uint32_t fl__level_at(const struct fl_node *node, fl_index index)
{
    return fl__roster_level_at(&node->roster, index);
}

/* A leader's next entry follows its newest configuration. A follower's proposal follows all committed
 * entries, whichever member leads by then. So it gets this level or a higher one. */
uint32_t fl__node_level(const struct fl_node *node)
{
    const struct fl_status *status = &node->status;
    return fl__level_at(node, (status->role == FL_LEADER ? status->last : status->commit) + 1);
}

bool fl__level_has_snapshots(const struct fl_node *node)
{
    return fl__node_level(node) > FL__LEVEL_FIRST;
}

bool fl__level_is_below_floor(const struct fl_node *node)
{
    /* F3. The first entry of every log has level 1, so only the newest configuration can tell. */
    const bool is_exempt = node->roster.level == FL__LEVEL_FIRST && !node->level->requires_snapshots;
    const uint32_t floor = fl__level_floor(node);
    /* No command can precede the first entry, so a new cluster need not wait for its commit. */
    const bool has_begun_at_floor = node->roster.level >= floor && node->roster.began[floor] == 1;
    return !has_begun_at_floor && !is_exempt && fl__node_level(node) < floor;
}

bool fl__level_is_cluster_below_floor(const struct fl_node *node)
{
    const struct fl_status *status = &node->status;
    const bool has_raise = node->roster.level >= fl__level_floor(node); /* It may be uncommitted. */
    if (has_raise || !status->has_leader || !fl__level_is_below_floor(node))
        return false;
    /* A replica whose build awaits its admission applies nothing, so only its log shows how far it is. */
    const bool has_committed_log = fl_raft_term_at(node->raft, status->commit) == status->term &&
                                   status->commit >= node->health.leader_commit;
    return has_committed_log || fl__reads_is_ready(node);
}

int fl__level_check(const struct fl_node *node, struct fl_error_report *report)
{
    /* Not fl__level_known(): the state machine registers its snapshot functions only after the node has
     * opened. */
    unsigned level = node->roster.level, known = node->level->knows ? node->level->knows : FL__LEVEL_MAX;
    if (level <= known)
        return FL_OK;
    if (level <= FL__LEVEL_MAX) /* The limit is the state machine's, not the version's. */
        return fl__report(report, FL_EVERSION,
                          "the cluster of %s uses level %u, for which a state machine must support "
                          "snapshots\n"
                          "  do     give it the functions of struct fl_snapshots, as the other members "
                          "have",
                          node->directory, level);
    return fl__report(
        report, FL_EVERSION,
        "the cluster of %s has changed to formats that this version cannot read: it uses level %u, "
        "and this version knows %u\n"
        "  do     start this node with the version that the other members run",
        node->directory, level, known);
}

/* -------------------------------------------------------------------------------------- raising the level */

/* The levels that the members support. */
struct outlook {
    uint32_t next;      /* The highest that all support; 0: one has not connected yet. */
    const char *oldest; /* A member that supports only that level. */
    const char *away;   /* A member that is not connected; NULL: all are. */
    fl_time_us since;   /* No member's level has changed since this time. */
};

static struct outlook look_ahead(struct fl_node *node)
{
    struct outlook ahead = {
        .next = fl__level_known(node), .oldest = node->identity.name, .since = node->level->opened_at};
    for (uint32_t k = 0; k < node->roster.count; k++) {
        const struct fl_node_member *member = &node->roster.members[k];
        if (member->id == node->identity.incarnation)
            continue;
        const struct fl__slot *slot = fl__transport_slot(&node->transport, member->id);
        uint32_t known = slot ? slot->level : 0;
        if (known < ahead.next) {
            ahead.next = known;
            ahead.oldest = member->name;
        }
        if (!slot || !slot->is_up)
            ahead.away = member->name;
        if (slot && slot->level_at > ahead.since)
            ahead.since = slot->level_at;
    }
    return ahead;
}

static fl_time_us due_at(const struct fl_node *node, const struct outlook *ahead)
{
    fl_time_us after = node->options.upgrade_after_us ? node->options.upgrade_after_us : AFTER_US;
    bool is_due_once = node->options.upgrade == FL_UPGRADE_AUTO && !ahead->away;
    return is_due_once && after < UINT64_MAX - ahead->since ? ahead->since + after : UINT64_MAX;
}

struct fl__roster *fl__level_copy_roster(struct fl_node *node)
{
    struct fl__roster *next = &node->scratch->decoded[1];
    fl__roster_copy(next, &node->roster);
    return next;
}

static int append(struct fl_node *node, struct fl__roster *next, uint32_t level)
{
    struct fl_member list[FL_MEMBERS_MAX];
    const struct fl_members members = fl__roster_members(next, list);
    fl_term term;
    int result = fl_raft_change(node->raft, node->now, &members, &next->index, &term);
    if (result != FL_OK)
        return result;
    fl__roster_raise(next, level, next->index);
    /* A switch of releases must know what a member that has left may have applied. A witness applies
     * nothing. */
    for (uint32_t k = 0; k < node->roster.count; k++)
        if (!node->roster.members[k].is_witness && !fl__roster_find(next, node->roster.members[k].id))
            next->release.left = next->index;
    const struct fl__entry model = {
        .index = next->index,
        .term = term,
        .kind = FL_ENTRY_CONFIGURATION,
        .time_us = fl__node_time(node),
        .origin = node->identity.incarnation,
    };
    struct fl__entry *entry = fl__roster_to_entry(next, &model);
    if (!entry || fl__cache_put(node->cache, entry) != FL_OK)
        fl__node_fail(
            node, "memory ran out during a configuration change; give it more, then start the node again");
    fl__entry_release(entry);
    fl__core_status_update(node);
    return FL_OK;
}

int fl__level_append(struct fl_node *node, struct fl__roster *next)
{
    return append(node, next, fl__level_floor(node));
}

/* To the core, this is a configuration change with the same members. */
static void begin(struct fl_node *node, uint32_t level)
{
    struct fl__roster *next = fl__level_copy_roster(node);
    /* That fails while another change, or this term's first entry, is not committed. */
    if (append(node, next, level) == FL_OK)
        node->level->wanted_in = 0;
}

uint32_t fl__level_of(struct fl_node *node, fl_id id)
{
    const struct fl__slot *slot = fl__transport_slot(&node->transport, id);
    return id == node->identity.incarnation ? fl__level_known(node) : slot ? slot->level : 0;
}

/* Reports a new committed level, but not the level with which this process started. */
static void tell(struct fl_node *node)
{
    uint32_t level = fl__level_at(node, node->status.commit + 1);
    if (node->level->told == 0)
        node->level->told = node->roster.level;
    if (node->level->told == 0 || level <= node->level->told)
        return;
    fl__tell(node, FL_LOG_INFO,
             &(struct fl_node_event){.kind = FL_NODE_LEVEL, .index = node->roster.began[level]},
             "is at level %u, like the whole cluster, since entry %" PRIu64 "; versions that do not know it "
             "are refused",
             (unsigned)level, node->roster.began[level]);
    node->level->told = level;
}

/* The level rose while this member was down, or was being downgraded. */
static void fail(struct fl_node *node)
{
    fl__node_fail(
        node,
        "the cluster uses level %u, and this node knows level %u; start it with the program that the "
        "other members run",
        (unsigned)node->roster.level, (unsigned)fl__level_known(node));
}

/* A leader of the previous release does not follow F2. */
static void maybe_warn_of_floor(struct fl_node *node)
{
    if (node->level->has_warned || !fl__level_is_cluster_below_floor(node))
        return;
    const struct fl__slot *leader = fl__transport_slot(&node->transport, node->status.leader);
    if (!leader || leader->level != FL__LEVEL_FLOOR)
        return;
    node->level->has_warned = true;
    fl__say(&node->log, FL_LOG_WARN,
            "serves only from level %d on, and its leader %s keeps the cluster at level %u; run `fairlead "
            "upgrade finish`",
            FL__LEVEL_FLOOR, leader->member.name, (unsigned)fl__node_level(node));
}

void fl__level_advance(struct fl_node *node)
{
    const uint32_t level = node->roster.level, known = fl__level_known(node);
    if (node->level->opened_at == 0)
        node->level->opened_at = node->now;
    tell(node);
    if (level > known)
        fail(node);
    maybe_warn_of_floor(node);
    if (node->status.role != FL_LEADER || node->is_failed || node->is_closing || level >= known)
        return;
    if (fl__level_is_below_floor(node)) {
        struct fl__roster *next = fl__level_copy_roster(node);
        (void)!fl__level_append(node, next); /* F2. After a failure, the next turn tries again. */
        return;
    }
    const struct outlook ahead = look_ahead(node);
    bool is_wanted = node->level->wanted_in == node->status.term || node->now >= due_at(node, &ahead);
    if (ahead.next > level && is_wanted)
        begin(node, ahead.next);
}

/* -------------------------------------------------------------------------------------- fl_node_upgrade() */

static void describe_next(const struct fl_node *node, const struct outlook *ahead,
                          struct fl_error_report *report)
{
    fl_time_us due = due_at(node, ahead), left = due > node->now ? (due - node->now) / SECOND_US : 0;
    char when[160] = "on request";
    if (node->level->wanted_in == node->status.term)
        (void)snprintf(when, sizeof when, "now");
    else if (ahead->away && node->options.upgrade == FL_UPGRADE_AUTO)
        (void)snprintf(when, sizeof when, "some time after %s is connected again, or on request",
                       ahead->away);
    else if (due != UINT64_MAX)
        (void)snprintf(when, sizeof when, "in %" PRIu64 " seconds, or on request", left);
    (void)fl__report(report, FL_OK, "the cluster uses level %u, and all members know level %u: it begins %s",
                     (unsigned)node->roster.level, (unsigned)ahead->next, when);
}

static int describe(struct fl_node *node, const struct outlook *ahead, struct fl_error_report *report)
{
    unsigned level = node->roster.level;
    if (ahead->next > level)
        describe_next(node, ahead, report);
    else if (level >= fl__level_known(node))
        (void)fl__report(report, FL_OK, "the cluster uses level %u, the highest that %s knows", level,
                         node->identity.name);
    else if (ahead->next == 0)
        return fl__report(report, FL_EREFUSED,
                          "%s has not been connected since %s started, so its version is unknown; start it",
                          ahead->oldest, node->identity.name);
    else
        return fl__report(
            report, FL_EREFUSED,
            "%s runs an older version, which knows level %u only; start it with the version that %s runs",
            ahead->oldest, (unsigned)ahead->next, node->identity.name);
    return FL_OK;
}

int fl_node_upgrade(struct fl_node *node, bool begins, struct fl_error_report *report)
{
    fl_require_arguments(node);
    report = report ? report : &(struct fl_error_report){0};
    fl__thread_check(node->io, __func__);
    *report = (struct fl_error_report){.error = FL_OK};
    if (node->is_closing)
        return fl__report(report, FL_ESTOPPED, "%s", fl_error_text(FL_ESTOPPED));
    if (node->is_failed || !node->raft || node->status.role != FL_LEADER)
        return fl__report(report, FL_ENOTLEADER, "%s does not lead", node->identity.name);
    fl__node_now(node);
    const struct outlook ahead = look_ahead(node);
    if (begins && ahead.next > node->roster.level) {
        node->level->wanted_in = node->status.term;
        fl__node_wake(node);
    }
    return describe(node, &ahead, report);
}

const struct fl__module fl__level_module = {
    .state_offset = offsetof(struct fl_node, level),
    .state_size = sizeof(struct fl__level),
};
