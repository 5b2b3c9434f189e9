/* marks.c - interesting states, and whether a campaign has seen them.
 *
 * A judge that never sees a log cut has not judged cutting. Each mark is a state that a campaign of some
 * size must have reached, or it has tested less than it seems. */
#include "sim/common/marks.h"

#include <fairlead/sim.h>

#include "core/core.h"
#include "scenario/scenario.h"

static const char *const names[FL__MARK_COUNT] = {
    [FL__MARK_LEADER] = "a leader was elected",
    [FL__MARK_TWO_LEADERS] = "two leaders existed at once, in different terms",
    [FL__MARK_QUORUM_LOST] = "a leader that lost contact with a majority stepped down",
    [FL__MARK_SLOW_DISK] = "a leader with a slow disk stepped down",
    [FL__MARK_PREVOTE_REFUSED] = "a pre-vote was refused",
    [FL__MARK_VOTE_REFUSED] = "a vote was refused",
    [FL__MARK_REJECTED] = "a follower rejected an append",
    [FL__MARK_TRUNCATED] = "a follower truncated its log",
    [FL__MARK_TRUNCATED_CONFIGURATION] = "a follower truncated a configuration entry",
    [FL__MARK_TRUNCATED_MANY] = "a follower truncated entries of several terms at once",
    [FL__MARK_FETCHED] = "a candidate fetched what its log lacked",
    [FL__MARK_COMMITTED_OLDER] = "a leader committed entries of an older term, by one of its own",
    [FL__MARK_REFUSED] = "a write was refused",
    [FL__MARK_READ_LEADER] = "a leader served a read",
    [FL__MARK_READ_FOLLOWER] = "a follower served a read",
    [FL__MARK_READ_AGAIN] = "a read had to be retried",
    [FL__MARK_OLD_TERM] = "a message of an older term arrived",
    [FL__MARK_COPY] = "a message arrived a second time",
    [FL__MARK_CRASHED_WRITING] = "power failed in the midst of a write",
    [FL__MARK_ALL_DOWN] = "no node was up",
    [FL__MARK_DAMAGED] = "a node found its log damaged",
    [FL__MARK_COMMITTED_AHEAD] = "a follower committed an entry before its leader",
    [FL__MARK_READS_OVERLAP] = "more than four rounds of reads were under way at a node",
    [FL__MARK_READ_LEASE] = "a leader served a read from its lease",
    [FL__MARK_LOG_LOST] = "a node ran with a log that had lost its end",
    [FL__MARK_UNKNOWN] = "a server replied that the outcome is unknown",
    [FL__MARK_DEFINITE] = "a server replied that nothing was written",
    [FL__MARK_CRASHED_STARTING] = "a server lost power while it started",
    [FL__MARK_HALTED] = "a server refused to start from a damaged disk",
    [FL__MARK_FLIPPED] = "a server disconnected a peer whose bytes were damaged",
    [FL__MARK_FULL] = "a server's disk was full",
    [FL__MARK_DISK_FAILED] = "a server stopped because its disk failed",
    [FL__MARK_WIPED] = "a server whose disk was empty was refused by the others",
    [FL__MARK_LOG_FULL] = "a server refused a command because the log had reached its limit",
    [FL__MARK_SWAPPED] = "a client compared and set",
    [FL__MARK_NOT_SWAPPED] = "a client compared and did not set, because another was faster",
    [FL__MARK_DETOUR] = "a list was appended to while it was in another database",
    [FL__MARK_SAME_STATE] = "the content of two servers after the same entry was compared",
    [FL__MARK_COMPARED] = "two nodes compared their snapshots",
    [FL__MARK_LOG_KEPT] = "a node kept log before its snapshots, because another member lacked it",
    [FL__MARK_STATE_CHEAPER] = "a leader offered its state in place of a much larger log",
    [FL__MARK_SERVED_ALL] = "every list was read in the end, and checked",
    [FL__MARK_HEARD] = "the Pub/Sub messages that clients had received were checked",
    [FL__MARK_COUNTED_ELSEWHERE] = "a node counted the subscribers of another member",
    [FL__MARK_COUNT_INCOMPLETE] = "a count of subscribers lacked a member",
    [FL__MARK_SENT_ON] = "a server that accepts no clients did not name itself as the leader",
    [FL__MARK_CALM] = "each server of a healed, idle cluster had to execute a write",
    [FL__MARK_RESUMED] = "a node resumed from a state that an earlier process had saved",
    [FL__MARK_AHEAD] = "a state was ahead of its node's log",
    [FL__MARK_HELD] = "a state machine held an entry",
    [FL__MARK_LOADED] = "a node got a state from a snapshot",
    [FL__MARK_LOCKED] = "a lock expired, and another client took it",
    [FL__MARK_DATED] = "a key expired at its absolute expiry time",
    [FL__MARK_REPEATED] = "a command was sent again, and not executed again",
    [FL__MARK_DENIED] = "a write was denied in the log that had been allowed when it came",
    [FL__MARK_KEPT] = "a hash and sets matched the model of their only writer",
    [FL__MARK_WORKED] = "a blocked client received a job",
    [FL__MARK_RESTORED] = "a restored cluster was compared with the one that was backed up",
    [FL__MARK_RECOVERED] = "a recovered node applied entries after its snapshot, and was compared",
    [FL__MARK_INTERRUPTED] = "a restore or a recovery was interrupted",
    [FL__MARK_SUCCESSOR] = "a lost member returned after a recovery, and was stopped by its successor",
    [FL__MARK_UPGRADED] = "a cluster was upgraded from an older level",
    [FL__MARK_REVOKED] = "a revoked login was refused by a node that was not ready when it came",
    [FL__MARK_DISMISSED] = "a node that was not ready refused a call of a dismissed user who had logged in",
    [FL__MARK_PASSWORD_ENDED] = "a replaced password ended after its overlap",
    [FL__MARK_PASSWORD_RETURNED] = "a majority of the files brought back a password that had ended",
    [FL__MARK_PASSWORD_COMPLETED] = "the password of half-written files was agreed, and ended",
    [FL__MARK_PASSWORD_INHERITED] = "a restored or recovered cluster was closed, as its source was",
    [FL__MARK_OPTIONS_REPLACED] = "a new majority's eviction options replaced the earlier ones",
    [FL__MARK_ABANDONED] = "a queue was deleted after an element was popped for a client that disconnected",
    [FL__MARK_MEMBERS_CHANGED] = "a cluster of servers changed its members",
    [FL__MARK_COMPACTED] = "a node compacted its log",
    [FL__MARK_INSTALLED] = "a node installed a snapshot",
    [FL__MARK_REPLACED] = "a snapshot replaced a log that conflicted with it",
    [FL__MARK_CHANGE_BEGUN] = "a change of voters began",
    [FL__MARK_CHANGE_ENDED] = "a change of voters ended",
    [FL__MARK_ELECTED_BY_TWO] = "a leader was elected by the old voters and the new ones",
    [FL__MARK_REMOVED] = "a member learned that it was removed",
    [FL__MARK_TRANSFERRED] = "a leader was elected by a leadership transfer",
    [FL__MARK_PAUSED] = "a server paused a read or an entry",
    [FL__MARK_ROLLED_BACK] = "an entry that exceeded a limit was rolled back",
    [FL__MARK_GROUP_REPLY_LOST] = "a job stayed pending in a consumer group, because its delivery was lost",
    [FL__MARK_GROUPS_WOKEN] = "one job woke a reader on each node, and each consumer group",
    [FL__MARK_JOB_CLAIMED] = "XREADGROUP with CLAIM took an idle job",
    [FL__MARK_XADD_REPEATED] = "an XADD with IDMPAUTO was repeated, and acknowledged",
    [FL__MARK_INVALIDATED] = "an invalidation removed a key from a client's cache",
    [FL__MARK_CACHE_DROPPED] = "a server told a client to drop all of its cached keys",
    [FL__MARK_EVICTED] = "a node evicted keys of a cache",
    [FL__MARK_FIELD_EXPIRED] = "a field of a hash expired together with a key",
    [FL__MARK_FIELD_LOADED] = "a field with a deadline was read on a node that had loaded a snapshot",
    [FL__MARK_FIELD_PACKED] = "a field with a deadline was read in a packed hash",
    [FL__MARK_FIELD_IN_TREES] = "a field with a deadline was read in a large hash",
    [FL__MARK_FUNCTION_LOADED] = "a function ran on a node that had loaded a snapshot",
    [FL__MARK_FEED_LISTED] = "a listing of keys became exact with the feed's records between its two IDs",
    [FL__MARK_FEED_GROUP] = "a consumer group delivered records of a feed",
    [FL__MARK_FEED_RESUMED] = "a feed's reader resumed on a node that had installed a snapshot",
    [FL__MARK_FEED_TRIMMED] = "a feed was trimmed past a reader that waited",
    [FL__MARK_FEED_BACKLOG] = "a snapshot was taken with expired keys that a feed had not reported yet",
    [FL__MARK_FEED_EVICTED] = "a feed's reader got the record of an evicted key",
    [FL__MARK_FEED_FLUSHED] = "a feed's reader had a position from before a flush",
    [FL__MARK_FEED_CREATED_AGAIN] = "a feed's reader had a position from before FEED DROP",
    [FL__MARK_FEED_RESTORED] = "a feed's reader had a position from before a restore or a recovery",
    [FL__MARK_LIST_BOOTSTRAPPED] = "nodes created a cluster from a list of members",
    [FL__MARK_LIST_BOOTSTRAP_CRASHED] = "a listed node crashed during the bootstrap",
    [FL__MARK_LIST_BOOTSTRAP_LOST] = "a listed node lost its volume during the bootstrap",
    [FL__MARK_LIST_MOVED] = "a member restarted at a new address",
    [FL__MARK_LIST_ALL_MOVED] = "all members restarted at new addresses",
    [FL__MARK_LIST_REPLACED] = "a node with a lost volume replaced itself",
    [FL__MARK_LIST_REPLACED_TWO] = "two nodes with lost volumes replaced themselves at once",
    [FL__MARK_LIST_LOST_AGAIN] = "a node lost its volume again while it caught up",
    [FL__MARK_LIST_VOLUME_RETURNED] = "a volume returned, and the leader dropped the successor",
    [FL__MARK_LIST_WAITED] = "empty nodes waited because a majority had lost its volumes",
    [FL__MARK_LIST_OUTGROWN] = "all listed nodes were empty, and waited because another member had called",
    [FL__MARK_LIST_SECOND_CLUSTER] =
        "all listed nodes created a second cluster with the same id, which met the first",
    [FL__MARK_LIST_RESTORED_WAITED] = "a restored node waited because the listed nodes had a leader",
    [FL__MARK_LIST_GREW_LISTED] = "a cluster grew by nodes that were added to the list",
    [FL__MARK_LIST_GREW_UNLISTED] = "a cluster grew by nodes that no list names",
    [FL__MARK_LIST_RETURNED] = "a removed node stayed out with its data, and returned with an empty volume",
    [FL__MARK_LIST_JOINED_ON_PEER_PORT] = "a node was added on its request at a peer port",
    [FL__MARK_LIST_NAMESAKE_WAITED] = "a node waited because a member of its name answered",
    [FL__MARK_LIST_NAMESAKE_REFUSED] = "a leader refused to replace a running member by its namesake",
    [FL__MARK_RETURNED] = "the leadership was transferred to a preferred member",
    [FL__MARK_RETURNED_AGAIN] = "a transfer to a preferred member had not lasted, and was repeated",
    [FL__MARK_FOLLOWER_COMMIT] = "a follower's commit index was higher than its leader's",
    [FL__MARK_READ_AWAITED] = "a read had to wait for an entry that the leader had announced as synced",
    [FL__MARK_LEADER_LOST_BEHIND] = "a leader was replaced before it knew what a follower had committed",
    [FL__MARK_LEASE_READ] = "a leader answered a read from its lease",
    [FL__MARK_LEASE_ISOLATED] = "an isolated leader answered a read from its lease",
    [FL__MARK_LEASE_SHORTENED] = "a voter restarted with a shorter lease while its leader had a lease",
    [FL__MARK_LEASE_SUSPENDED] = "a leader was suspended with a lease, and another one was elected meanwhile",
    [FL__MARK_READ_DEPOSED] =
        "a client read from a replaced leader after its successor had acknowledged a write",
    [FL__MARK_MOVED_ABOVE_LIMIT] = "a script moved a job through a node above maxmemory",
    [FL__MARK_BATCHES_OVERLAPPED] = "a state machine had two batches at once",
    [FL__MARK_BATCH_ENTRY_SKIPPED] = "an entry of a failed batch was skipped",
    [FL__MARK_SYNC_FAILED] = "a state machine's sync() had an I/O error",
    [FL__MARK_STATE_REWRITTEN] = "a state was rewritten after a failed sync()",
    [FL__MARK_VIEW_INSTALLED] = "a state machine installed a copy of another member's state",
    [FL__MARK_VIEW_SENDER_DIED] = "a node died while it sent a view of its state",
    [FL__MARK_VIEW_RECEIVER_DIED] = "a node died while it received a view",
    [FL__MARK_INSTALL_INTERRUPTED] = "a node died while its state machine installed a copy",
    [FL__MARK_OUTVOTED] = "a node quarantined its wrong state",
    [FL__MARK_OUTVOTED_REPLACED] = "a node replaced its quarantined state",
    [FL__MARK_HEAD_INTERRUPTED] = "a node died right after its state machine had installed a copy",
    [FL__MARK_MISMATCH] = "two logs mismatched after a disk was put back to an older copy",
    [FL__MARK_MISMATCH_COMPACTED] = "two logs mismatched at a compacted entry",
    [FL__MARK_JOURNAL_REPLAYED] = "a process of several groups started with writes in its journal",
    [FL__MARK_JOURNAL_WRAPPED] = "a journal used its space a second time",
    [FL__MARK_GROUP_REOPENED] = "a group was closed and opened again while the others ran",
    [FL__MARK_GROUP_FAILED] = "a group was closed after a write to its log had failed",
    [FL__MARK_GROUP_SPARED] = "a group opened although a bit of the journal was flipped",
    [FL__MARK_GROUP_REFUSED] = "a group was refused because a bit of the journal was flipped",
    [FL__MARK_LOG_BUDGET] = "the logs of a process's groups came near their budget",
    [FL__MARK_GROUP_SLEPT] = "all members of a group slept, and it replaced a leader that failed meanwhile",
    [FL__MARK_GROUP_REROUTED] = "the round trip grew and stayed long, and a group regained its speed",
    [FL__MARK_GROUP_DELETED] = "a group was deleted, and its id was used again",
    [FL__MARK_PACK_DUPLICATE] = "a replica ignored a duplicate pack",
    [FL__MARK_PACK_OVERTOOK] = "a replica ignored a pack that had overtaken another",
    [FL__MARK_PACK_ABANDONED] = "a session passed a pack that its replica had abandoned",
    [FL__MARK_PACK_WINDOW_FULL] = "a replica filled its window of packs",
    [FL__MARK_CALLERS_GATHERED] = "a replica held back a write for callers that it expected",
    [FL__MARK_FOLLOWER_RESTED] = "a follower without callers let entries wait",
    [FL__MARK_PACK_SKIPPED] = "a replica refused a command because an operator had skipped its pack",
    [FL__MARK_PACK_FAILED] = "a replica stopped because its application failed within a pack",
    [FL__MARK_COMMAND_CANCELED] = "a pack was applied without a canceled command",
    [FL__MARK_RESULT_FROM_SNAPSHOT] = "a replica took the result of its command from a snapshot",
    [FL__MARK_VIEW_OUTDATED] = "a replica applied commands between take_view() and save()",
    [FL__MARK_RESULT_LOST] = "a replica applied a command, and had no result for its caller",
    [FL__MARK_CALLBACK_SLOW] = "a replica's callback took time",
    [FL__MARK_CALLBACK_DIRECT] = "a replica's node ran callbacks itself",
    [FL__MARK_LOAD_WAITED] = "a replica's load() waited for the rest of its snapshot",
    [FL__MARK_LOAD_KEPT_DATA] = "a replica's load() kept a part of the old state",
    [FL__MARK_LOAD_FAILED] = "a replica's load() failed",
    [FL__MARK_REPLICA_RESTORED] = "replicas were restored from a backup",
    [FL__MARK_COMMAND_UNKNOWN] = "a replica met a command that is newer than its program",
    [FL__MARK_REPLAY_STOPPED] = "a replica stopped because its results differed from the log's digests",
    [FL__MARK_RESULTS_IN_DOUBT] = "a replica waited for a comparison because its results differed",
    [FL__MARK_RESULTS_HARMLESS] = "a replica with other results found its state equal to that of a majority",
    [FL__MARK_REPLICA_OUTVOTED] = "a replica quarantined its state",
    [FL__MARK_TIMER_RAN] = "a replica ran timer()",
    [FL__MARK_TIMER_FAILED] = "a replica's timer() failed",
    [FL__MARK_TIMER_OVERTAKEN] = "the log recorded the deadline of a timer that a write had overtaken",
    [FL__MARK_DEADLINE_DIFFERED] = "a replica went on with another deadline than the log has",
    [FL__MARK_WAIT_ANSWERED] = "a replica answered a read that had waited",
    [FL__MARK_WAIT_CUT_OFF] = "a replica ended a waiting read because it was cut off",
    [FL__MARK_READ_OUTDATED] = "a replica's local or waiting read missed an acknowledged write",
    [FL__MARK_REGISTRATION_IGNORED] = "a repeated or late registration of a session was ignored",
    [FL__MARK_SESSION_REPLACED] = "a replica replaced the session of its earlier process",
    [FL__MARK_BUILD_PASSED] = "a replica's new build passed its trial",
    [FL__MARK_BUILD_UNNOTICED] = "a replica's history did not show that its logic had changed",
    [FL__MARK_BUILD_STOOD_BY] = "a replica stood by",
    [FL__MARK_BUILD_SWITCHED] = "a replica served after it had stood by",
    [FL__MARK_CUT_RESCUED] = "an operator ran a replica's old build once more",
    [FL__MARK_FIREWALL_HANDOVER] =
        "a leader whose Redis port was blocked handed over, and did so again when elected",
    [FL__MARK_ARCHIVE_GAP] = "an archiver accepted a gap",
    [FL__MARK_POINT_OF_ARCHIVE] = "a cluster was restored to an entry of an archive",
    [FL__MARK_POINT_OF_NODE] = "a cluster was restored to an entry of a stopped node's log",
    [FL__MARK_POINT_DATE] = "a cluster was restored to a date",
    [FL__MARK_POINT_REPLICAS] = "replicas were restored to an entry",
    [FL__MARK_POINT_SCRIPT] = "a restore replayed a script",
    [FL__MARK_POINT_TRANSACTION] = "a restore replayed a transaction",
    [FL__MARK_POINT_EXPIRY] = "a restore replayed a command that sets an expiry time",
    [FL__MARK_POINT_USER] = "a restore replayed a change of users",
    [FL__MARK_POINT_SKIP] = "a restore replayed a skipped entry and its skip",
    [FL__MARK_POINT_BEFORE_SKIP] = "a restore ended between a skipped entry and its skip",
    [FL__MARK_POINT_LEVEL] = "a restore replayed the beginning of a level",
    [FL__MARK_POINT_MEMBERS] = "a restore replayed a change of members",
    [FL__MARK_POINT_BEFORE_SWITCH] = "a restore ended before a switch of releases",
    [FL__MARK_POINT_IN_SWITCH] = "a restore ended within a switch of releases",
    [FL__MARK_POINT_AFTER_SWITCH] = "a restore ended after a switch of releases",
    [FL__MARK_HELD_BACK] = "a leader held commands back, because all followers applied them slowly",
    [FL__MARK_WITNESS_LED] = "a witness led",
    [FL__MARK_WITNESS_FETCHED] = "a witness copied a snapshot, to compact its log",
    [FL__MARK_WITNESS_SENT_ENTRIES] = "a witness sent a data member committed entries that the member lacked",
    [FL__MARK_WITNESS_SENT_SNAPSHOT] = "a witness sent a data member a snapshot",
    [FL__MARK_WITNESS_RECOVERED] = "a cluster was recovered from the directory of a witness",
    [FL__MARK_FIREWALL_IGNORED] =
        "Redis ports were blocked, but no server was easier to reach than the leader",
    [FL__MARK_LASTING_SLOW_SYNC] = "lasting fault: syncs were slow",
    [FL__MARK_LASTING_HUNG_DISK] = "lasting fault: a disk hung",
    [FL__MARK_LASTING_FULL_DISK] = "lasting fault: a disk was full",
    [FL__MARK_LASTING_SMALL_DISK] = "lasting fault: a disk was too small for a second copy of the state",
    [FL__MARK_LASTING_BROKEN_LINK] = "lasting fault: a link was broken",
    [FL__MARK_LASTING_ONE_WAY_LINK] = "lasting fault: a link worked in one direction only",
    [FL__MARK_LASTING_SLOW_LINK] = "lasting fault: links were slow, behind a buffer",
    [FL__MARK_LASTING_SYNC_FAILS] = "lasting fault: a state machine's sync() failed",
    [FL__MARK_LASTING_SYNC_HANGS] = "lasting fault: a state machine's sync() never ended",
    [FL__MARK_LASTING_RECEIVE_FAILS] = "lasting fault: a state machine's receive() failed",
    [FL__MARK_LASTING_RECEIVE_HANGS] = "lasting fault: a state machine's receive() never ended",
    [FL__MARK_LASTING_INSTALL_FAILS] = "lasting fault: a state machine's install() failed",
    [FL__MARK_LASTING_INSTALL_HANGS] = "lasting fault: a state machine's install() never ended",
    [FL__MARK_LASTING_APPLY_FAILS] = "lasting fault: a batch or an entry could not be applied",
    [FL__MARK_LASTING_APPLY_HANGS] = "lasting fault: a batch or an entry never ended",
    [FL__MARK_LASTING_DOWN] = "lasting fault: a member was down",
    [FL__MARK_LASTING_RESTARTS] = "lasting fault: a member restarted in a loop",
    [FL__MARK_LASTING_GROUP_BUSY] = "lasting fault: other groups were busy",
    [FL__MARK_LASTING_CUT_OFF] = "lasting fault: a server reached its clients, and no other member",
    [FL__MARK_LASTING_SLOW_APPLY] = "lasting fault: a server applied entries slowly",
    [FL__MARK_LASTING_LEADER_KILLED] = "lasting fault: the leader was killed, and stayed down",
    [FL__MARK_MISUSE_COUNTERS] =
        "lasting fault: a command of a group without a majority timed out while other groups wrote",
    [FL__MARK_MISUSE_PENDING] =
        "lasting fault: a group without a majority used up the budget of pending bytes",
    [FL__MARK_MISUSE_CACHE] =
        "lasting fault: a group that applied nothing got more entries than the cache holds",
    [FL__MARK_MISUSE_TRANSFERS] =
        "lasting fault: a group needed a snapshot while another group's transfer stalled",
    [FL__MARK_MISUSE_SCRUBBING] = "lasting fault: a group's log grew faster than its scrub read it",
    [FL__MARK_MISUSE_LINK] = "lasting fault: a group filled a slow link",
    [FL__MARK_MISUSE_BURSTS] = "lasting fault: bursts over many groups filled a slow link",
    [FL__MARK_MISUSE_DISK_SPACE] = "lasting fault: groups wrote more than their disks hold",
    [FL__MARK_MISUSE_JOURNAL] = "lasting fault: a group flooded the journal",
    [FL__MARK_MISUSE_UNWRITABLE] = "lasting fault: a group stopped because its log could not be written",
    [FL__MARK_MISUSE_DESCRIPTORS] =
        "lasting fault: a group had more log files than its process may keep open",
    [FL__MARK_MISUSE_COROUTINES] = "lasting fault: a group was opened while other groups used all coroutines",
    [FL__MARK_MISUSE_THREAD] = "lasting fault: a group's slow apply() blocked the thread",
    [FL__MARK_MISUSE_LOG_BUDGET] =
        "lasting fault: a group without snapshots used up its part of the log budget",
    [FL__MARK_MISUSE_DISK_HOARDED] = "lasting fault: a group without snapshots used up its part of the disk",
    [FL__MARK_MISUSE_HUNG_FILE] = "lasting fault: a group stopped because a write to its log hung",
};

#define MORE_WORDS (sizeof((struct fl_sim_result *)NULL)->more_marks / sizeof(uint64_t))
_Static_assert(FL__MARK_COUNT <= 64 * (1 + MORE_WORDS), "each mark has a bit in struct fl_sim_result");
_Static_assert(FL__MARK_REMOVED < 64, "the marks of cores are in fl_sim_result.marks");

const char *fl_sim_mark_name(uint32_t mark)
{
    return mark < FL__MARK_COUNT ? names[mark] : NULL;
}

bool fl_sim_mark_is_lasting(uint32_t mark)
{
    return mark >= FL__MARK_LASTING_SLOW_SYNC && mark < FL__MARK_COUNT;
}

static uint64_t bit(bool is_seen, enum fl__mark mark)
{
    return is_seen ? (uint64_t)1 << mark : 0;
}

static bool is_joint(const struct fl_members *members)
{
    for (uint32_t k = 0; k < members->count; k++)
        if (members->list[k].kind == FL_JOINING || members->list[k].kind == FL_LEAVING)
            return true;
    return false;
}

/* A configuration has taken effect. */
static uint64_t see_members(const struct fl_world *world, uint32_t n)
{
    const struct fl_raft *raft = world->nodes[n].raft;
    bool is_now = is_joint(&raft->members), was = is_joint(&raft->previous);
    bool was_member = fl_world_kind(&raft->previous, n) != FL_WORLD_OUTSIDE;
    return bit(is_now && !was, FL__MARK_CHANGE_BEGUN) | bit(was && !is_now, FL__MARK_CHANGE_ENDED) |
           bit(was_member && fl_world_kind(&raft->members, n) == FL_WORLD_OUTSIDE, FL__MARK_REMOVED);
}

static uint64_t see_role(const struct fl_world *world, const struct fl_event *event)
{
    uint32_t leaders = 0;
    for (uint32_t n = 0; n < world->count; n++)
        leaders += fl_world_status(world, n).role == FL_LEADER;
    const struct fl_world_node *node = &world->nodes[event->node];
    bool leads = node->seen_role == FL_LEADER;
    return bit(leads, FL__MARK_LEADER) | bit(leads && node->raft->is_invited, FL__MARK_TRANSFERRED) |
           bit(leads && is_joint(&node->raft->members), FL__MARK_ELECTED_BY_TWO) |
           bit(leaders > 1, FL__MARK_TWO_LEADERS);
}

static uint64_t see_truncation(const struct fl_world *world, const struct fl_event *event)
{
    const struct fl_world_log *log = &world->nodes[event->node].log;
    bool has_configuration = false;
    for (fl_index index = event->index; index <= event->other; index++)
        has_configuration |= log->entries[index - 1].kind == FL_ENTRY_CONFIGURATION;
    bool many = log->entries[event->index - 1].term != log->entries[event->other - 1].term;
    return bit(true, FL__MARK_TRUNCATED) | bit(has_configuration, FL__MARK_TRUNCATED_CONFIGURATION) |
           bit(many, FL__MARK_TRUNCATED_MANY);
}

static uint64_t see_delivery(const struct fl_world *world, const struct fl_event *event)
{
    const struct fl_message *message = &event->packet->message;
    const struct fl_raft *raft = world->nodes[event->node].raft;
    return bit(message->type == FL_MSG_PREVOTE_REPLY && !message->granted, FL__MARK_PREVOTE_REFUSED) |
           bit(message->type == FL_MSG_VOTE_REPLY && !message->granted, FL__MARK_VOTE_REFUSED) |
           bit(message->type == FL_MSG_APPEND_REPLY && message->rejected, FL__MARK_REJECTED) |
           bit(message->term < world->nodes[event->node].seen_term, FL__MARK_OLD_TERM) |
           bit(event->packet->is_copy, FL__MARK_COPY) | bit(raft->lost > 0, FL__MARK_LOG_LOST) |
           bit(raft->round_count > 4, FL__MARK_READS_OVERLAP);
}

static uint64_t see_note(const struct fl_note *note)
{
    return bit(note->kind == FL_NOTE_QUORUM_LOST, FL__MARK_QUORUM_LOST) |
           bit(note->kind == FL_NOTE_SLOW_DISK, FL__MARK_SLOW_DISK) |
           bit(note->kind == FL_NOTE_FETCHED, FL__MARK_FETCHED);
}

/* The committed entry before those of the leader's term, if any of them had to wait for its opening entry. */
static uint64_t see_commit(const struct fl_world *world, const struct fl_event *event)
{
    const struct fl_world_node *node = &world->nodes[event->node];
    fl_index index = event->index;
    if (node->seen_role != FL_LEADER || node->log.entries[index - 1].term != node->seen_term)
        return 0;
    while (index > 1 && node->log.entries[index - 2].term == node->seen_term)
        index--;
    return bit(index > 1 && world->judge.commits[index - 2].by == node->seen_term, FL__MARK_COMMITTED_OLDER);
}

static uint64_t see_follower_commit(const struct fl_world *world, const struct fl_event *event)
{
    const struct fl_raft *raft = world->nodes[event->node].raft;
    const struct fl_raft *leader = raft->has_leader ? world->nodes[raft->leader].raft : NULL;
    bool is_ahead =
        leader && leader->role == FL_LEADER && leader->term == raft->term && leader->commit < event->index;
    return bit(is_ahead && fl__log_term(&raft->log, event->index) == raft->term, FL__MARK_COMMITTED_AHEAD);
}

static uint64_t see_read(const struct fl_world *world, const struct fl_event *event)
{
    bool is_done = event->outcome == FL_OK;
    bool is_leader = world->nodes[event->node].seen_role == FL_LEADER;
    return bit(is_done && is_leader, FL__MARK_READ_LEADER) |
           bit(fl_world_status(world, event->node).lease_reads > 0, FL__MARK_READ_LEASE) |
           bit(is_done && !is_leader, FL__MARK_READ_FOLLOWER) | bit(!is_done, FL__MARK_READ_AGAIN);
}

static uint64_t see_crash(const struct fl_world *world)
{
    bool is_any_alive = false;
    for (uint32_t n = 0; n < world->count; n++)
        is_any_alive |= world->nodes[n].is_alive;
    return bit(!is_any_alive, FL__MARK_ALL_DOWN);
}

void fl__mark(struct fl_sim_result *result, enum fl__mark mark)
{
    *(mark < 64 ? &result->marks : &result->more_marks[mark / 64 - 1]) |= (uint64_t)1 << mark % 64;
}

bool fl_sim_has_mark(const struct fl_sim_result *result, uint32_t mark)
{
    fl_require_arguments(result);
    if (mark >= FL__MARK_COUNT)
        return false;
    return (mark < 64 ? result->marks : result->more_marks[mark / 64 - 1]) >> mark % 64 & 1;
}

void fl__marks_add(struct fl_sim_result *sum, const struct fl_sim_result *result)
{
    sum->marks |= result->marks;
    for (size_t k = 0; k < MORE_WORDS; k++)
        sum->more_marks[k] |= result->more_marks[k];
}

void fl__marks_see(uint64_t *marks, const struct fl_world *world, const struct fl_event *event)
{
    switch (event->type) {
    case FL_EVENT_ROLE:
        *marks |= see_role(world, event);
        break;
    case FL_EVENT_TRUNCATED:
        *marks |= see_truncation(world, event);
        break;
    case FL_EVENT_DELIVERED:
        *marks |= see_delivery(world, event);
        break;
    case FL_EVENT_NOTE:
        *marks |= see_note(event->note);
        if (event->note->kind == FL_NOTE_CONFIGURATION)
            *marks |= see_members(world, event->node);
        break;
    case FL_EVENT_COMMITTED:
        *marks |= see_follower_commit(world, event);
        if (!(*marks & bit(true, FL__MARK_COMMITTED_OLDER))) /* Else it looks at the whole term again. */
            *marks |= see_commit(world, event);
        break;
    case FL_EVENT_ANSWERED:
        *marks |= bit(event->outcome != FL_OK, FL__MARK_REFUSED);
        break;
    case FL_EVENT_READ:
        *marks |= see_read(world, event);
        break;
    case FL_EVENT_CRASHED:
        *marks |= see_crash(world) | bit(event->index > 0, FL__MARK_CRASHED_WRITING);
        break;
    case FL_EVENT_COMPACTED:
        *marks |= bit(true, FL__MARK_COMPACTED);
        break;
    case FL_EVENT_INSTALLED:
        *marks |= bit(true, FL__MARK_INSTALLED) | bit(event->other > 0, FL__MARK_REPLACED);
        break;
    case FL_EVENT_RESTARTED:
        *marks |= bit(event->index > 0, FL__MARK_DAMAGED);
        break;
    default:
        break;
    }
}
