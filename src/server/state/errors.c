/* errors.c - the errors of Fairlead's own that a Redis client may meet: one table.
 *
 * An error reply begins with a word that clients know, then says what is the case, whether the command
 * happened, and its code: "CLUSTERDOWN no quorum: n1 reaches 1 of 3, needs 2; not written, safe to retry
 * [FL3001]".
 *
 * The word matters more than the text, because clients act on it by themselves. CLUSTERDOWN and TRYAGAIN
 * invite them to send again, so they stand only where the command is known not to have happened. An unknown
 * outcome is TIMEOUT, which no client repeats unasked. Where Redis has an error of its own for a case
 * (maxmemory), its text comes first. */
#include "server/state/errors.h"

#include "server/state/server.h"

/* clang-format off */
static const struct fl_explanation explanations[] = {
    {FL__CODE_NO_QUORUM, "CLUSTERDOWN", "no quorum, or no leader",
     "The node waited for a leader, or for its answer, until the timeout. The command is in no log: nothing was written, and you can "
     "safely send it again.",
     "The error begins with the cause. No quorum: fewer than a majority of the voters are up, connected and "
     "answering. No leader: an election is under way. No answer: the leader, or the link to it, is too slow. "
     "No commit: a majority stores entries too slowly, or catches up. Behind: this node catches up; ask another. "
     "Held back: all followers apply writes more slowly than they come. "
     "The disk hangs: a write to this node's disk makes no progress; ask another.",
     "See which nodes are down: fairlead status. Start them, or repair the network between them. Writes work "
     "again as soon as a majority is up and connected. If writes are held back, lower the load, or give a "
     "follower more CPU time."},
    {FL__CODE_STOPPING, "CLUSTERDOWN", "the node is stopping",
     "The node is being stopped, and accepts no more commands. The command was not executed.",
     "An operator or the service manager stopped the process.",
     "Repeat the command on another node. Clients that know several addresses reconnect automatically, but "
     "many pass this error to the application, which must then repeat the command."},
    {FL__CODE_MEMORY_MAX, "OOM", "maxmemory is reached",
     "Keys and values on this node take more memory than maxmemory allows, so commands that may add to them "
     "are refused. Reading and deleting work. The command was not executed.",
     "More was written than was deleted or expired, or the limit is smaller than what the data needs; by "
     "default it is a share of the machine's memory. Keys are evicted only if maxmemory-policy says "
     "so. Under such a policy, this error means that no key may be evicted (see maxmemory-databases), or that "
     "eviction has not made room within the timeout of a request. Above the limit, ONCE also takes no new "
     "token while the tokens, with the replies that they keep, take more than an eighth of maxmemory.",
     "Delete keys, let them expire, or raise the limit, on every node: CONFIG SET maxmemory 2gb, and "
     "--maxmemory for the next start. For a cache: CONFIG SET maxmemory-policy allkeys-lru. If the error names "
     "ONCE tokens: wait until they expire, give new ones a shorter PX, or send the command without ONCE."},
    {FL__CODE_UNKNOWN, "TIMEOUT", "the outcome is unknown",
     "The command was sent to the leader, but not confirmed in time. It may be executed now, later, or "
     "never.",
     "The leader or the connection to it was lost at the wrong moment, or the disks of a majority are very "
     "slow.",
     "Read the data before you repeat the command. You can repeat it at once if it is idempotent, as with "
     "SET to the same value. If this happens often: fairlead status, and the fsync latency in /metrics."},
    {FL__CODE_LOG_FULL, "OOM", "the log or a disk has no room",
     "The leader's log has reached its size limit (--log-max), or its disk or those of a majority are full. A follower "
     "with a full disk also refuses the writes of its own clients. A value that is too large for the free space is "
     "refused alone, while smaller writes work. Nothing was written. Reads work, except on a follower that falls behind.",
     "The log is compacted after each snapshot. It becomes full if writes fill it before the next snapshot "
     "is complete, if snapshots fail, or while an upgrade is not complete. A node that lacks inodes, file descriptors "
     "or the permission to create a log file acts as on a full disk. The error names the cause.",
     "If the log is full, send the command again after some seconds. If it happens often, raise --log-max, and restart the nodes "
     "one after the other; fairlead doctor reports if snapshots fail. If a disk is full, free at least 1 MiB, "
     "or the size of the value if that is more: writes then resume automatically. Delete nothing in the data "
     "directory. For the other causes, follow fairlead doctor."},
    {FL__CODE_TOO_BIG, "ERR", "too big",
     "Something in the command is larger than Fairlead allows. Nothing was done. The limits are: 64 KiB for "
     "a key or the name of a channel, 64 MiB for a value, 65 MiB and 1,048,576 arguments for one command, 64 "
     "KiB for a command typed as a line. For LCS, the product of the two sizes may be about 16,000,000. One "
     "command, transaction or script may do 10 seconds of counted work (or script-time-limit, if that is "
     "higher), and may create 512 MiB of data beyond what it sends. Matching a pattern against one name may "
     "take 67 million steps. Scripts have script-time-limit, by default 2 seconds, and 256 MiB of memory. "
     "The error names the limit that was hit.",
     "One command becomes one entry of the log. Every node holds the whole entry in memory, and does nothing else "
     "while it applies it.",
     "Split the value over several keys, or the command or transaction into several. Read large values with SCAN, HSCAN, "
     "SSCAN, ZSCAN or smaller ranges. Give scripts more time with CONFIG SET script-time-limit MS."},
    {FL__CODE_BUSY, "TRYAGAIN", "too many pending commands",
     "The node has reached its limit of unanswered commands. Nothing was done, and you can safely send the command "
     "again a little later.",
     "Often the cluster lost its quorum a moment ago and clients pile up; or clients send more than the "
     "disks can take.",
     "Retry with exponential backoff. Check the health of the cluster: fairlead status."},
    {FL__CODE_DAMAGED, "CLUSTERDOWN", "this node is out of service",
     "This node cannot use its log or its state, or the other members refuse it. It accepts no commands. "
     "Nothing was done. The other nodes serve if they have a quorum, and the cluster has no successor.",
     "Its disk failed, or returned other data than was written, or its memory ran out. Or the other members "
     "refuse it: it was removed, or has the wrong data directory, version or certificate. Or `fairlead recover` "
     "has made a new cluster, the successor of this one (FL4050).",
     "Use another node. fairlead status names the cause; fairlead doctor gives the remedy."},
    {FL__CODE_REFUSED, "CLUSTERDOWN", "the command was refused",
     "Another leader's log replaced the command before it was committed. It was not executed, and never will "
     "be; sending it again is safe.",
     "The leader changed while the command was pending.",
     "Send it again. If it happens often, leaders change often: fairlead status, and "
     "fairlead_raft_leader_changes_total in /metrics."},
    {FL__CODE_NO_MEMORY, "OOM", "memory could not be allocated",
     "The operating system gave this process no more memory. The command was not executed.",
     "The machine, or the control group that the process is in, is out of memory.",
     "Give it more, or lower --maxmemory so that this limit is reached first."},
    {FL__CODE_ANSWER_LOST, "TIMEOUT", "written, but its reply is lost",
     "The command is in the log, but this node ran out of memory and cannot return its reply. It is "
     "executed, unless no node can apply it and the operator skips it.",
     "Memory ran out while the entry was applied. Since then the keys of this node differ from those of the cluster.",
     "Read from another node. Restart this one with more memory, or follow fairlead doctor."},
    {FL__CODE_TRANSACTION_TOO_BIG, "ERR", "the transaction is too big",
     "The commands between MULTI and EXEC go to the log as one entry, of at most 64 MiB and 1,048,576 "
     "commands. The transaction is discarded by its EXEC; nothing was done.",
     "Too many commands, or too large ones, were queued; or more than 65,536 keys, or 4 MiB of them, are "
     "watched, and EXEC is refused until UNWATCH, DISCARD or RESET.",
     "Use several smaller transactions, and watch fewer keys."},
    {FL__CODE_NOT_IN_TRANSACTION, "ERR", "not within a transaction",
     "This command cannot be part of a transaction, and was not queued.",
     "It waits for something outside of the transaction, and a transaction is atomic.",
     "Send it before MULTI or after EXEC."},
    {FL__CODE_CLIENT_MEMORY, "ERR", "clients' buffers take too much memory",
     "Incomplete commands and unread replies fill 1 GiB, and this client holds much of it, so it was "
     "disconnected.",
     "The client sends faster than it reads, or leaves large commands unfinished.",
     "Read replies while sending, and use fewer commands at a time."},
    {FL__CODE_IO, "ERR", "an internal operation failed",
     "An operation of the node failed. Nothing was done.",
     "The operating system refused something that a node needs.",
     "Look at the last lines of the node's log."},
    {FL__CODE_LOADING, "LOADING", "this node is starting",
     "The node is reading or applying its log, and cannot execute this command yet. Nothing was done.",
     "It was started a moment ago, and its log is long. Or it has no data, and waits for the other nodes to "
     "create or join a cluster; fairlead doctor then names the missing nodes.",
     "Try again, or ask another node. The reply shows the progress; so do fairlead status and "
     "/readyz?verbose."},
    {FL__CODE_DRAINED, "CLUSTERDOWN", "this node accepts no clients now",
     "The node sends its clients to the other members, which work. The command was not executed, and you can "
     "safely send it to one of them.",
     "An operator ran `fairlead drain`, usually for maintenance; or the node is being removed from the "
     "cluster.",
     "Use the address that the message names. To end a drain: fairlead drain NAME --undo, or a restart of "
     "the node."},
    {FL__CODE_UNCONFIRMED, "CLUSTERDOWN", "this node is behind, or cannot confirm its users",
     "The node cannot check with a majority that its users, permissions and level are current. Each new "
     "connection needs that check, even without passwords. Nothing was done. Unless the command was about keys, the connection is "
     "closed.",
     "The node has no quorum, or is behind its leader, for example because its disk is full. The reply names such a "
     "fault. If the reply names WRONGPASS, NOAUTH or NOPERM, the node's own data "
     "does not allow the command.",
     "Ask another node. fairlead doctor gives the remedy for this one. "
     "On a node without a quorum, log in with the newest password that this node has received."},
    {FL__CODE_FATAL_ENTRY, "CLUSTERDOWN", "this node has stopped at an entry of the log",
     "The node cannot apply the entry that the message names, and accepts no commands. Nothing was done.",
     "Its process crashed twice while it applied this entry, or memory ran out within it. Usually that "
     "happens on all nodes.",
     "Try another node. If memory ran out, the operator restarts the nodes with more (ulimit, cgroup), and "
     "if they stay stopped, runs fairlead skip with the index of the entry and --retry. Without --retry, that "
     "command may discard the entry's write; it shows what it will do, and asks for confirmation."},
    {FL__CODE_SUBSCRIPTIONS, "ERR", "too many subscriptions",
     "The client was not subscribed to this channel or pattern. Its earlier subscriptions remain.",
     "A name may have 64 KiB, a client 131,072 subscriptions that take 32 MiB, and all clients' buffers and "
     "subscriptions together 1 GiB.",
     "Subscribe to a pattern instead of many channels, or spread them over several connections."},
    {FL__CODE_NOT_LEADER, "ERR", "this node is not the leader",
     "Only the leader takes this administrative command. Nothing was done.",
     "The command was sent to a follower, or the leader has just changed.",
     "Send it to the leader, which the message names. fairlead leader shows its address."},
    {FL__CODE_NOT_VOTER, "ERR", "not a voter",
     "The command needs a voter, and the named node is none, or the named zone has none. Nothing was done.",
     "The message says whether the name is unknown, or the node is a learner or is being removed.",
     "Name a voter: fairlead member list."},
    {FL__CODE_MEMBER_DRAINED, "ERR", "that member accepts no clients",
     "The leadership is not transferred to a member that accepts no clients. Nothing was done.",
     "Usually an operator ran `fairlead drain`. A member tells the leader the same while it stops, and while "
     "its certificate for clients is not valid.",
     "End the drain with fairlead drain NAME --undo, and repeat the command. fairlead doctor shows the other causes."},
    {FL__CODE_MEMBER_UNFIT, "ERR", "that member cannot lead",
     "The member has a fault that keeps it from leading. Nothing was done.",
     "The message names the fault, such as a lost connection or a full disk.",
     "Repair the member as fairlead doctor says, or choose another one."},
    {FL__CODE_NOT_YET, "ERR", "not possible yet",
     "The administrative command has to wait for something that normally ends by itself. Nothing was done.",
     "The message names the cause, such as a member that catches up, another leadership transfer, or a lease.",
     "Repeat the command a little later."},
    {FL__CODE_NO_SUBSTITUTE, "ERR", "no other member can take over",
     "The node keeps its leadership and its clients, because no other member can take them. Nothing was done.",
     "The other members are down, drained or unfit to lead. If the node leads, the message names each one's cause.",
     "Make one of these members available, and repeat the command. fairlead doctor gives the remedies."},
    {FL__CODE_NOT_FORWARDED, "TRYAGAIN", "not forwarded to that member", "Nothing was done.",
     "FAIRLEAD FORWARD passes a subcommand to another member. That member is unknown here or not connected, "
     "is in another term, or does not take administration from this node.",
     "Send the subcommand to that member itself, or try again through another one."},
    {FL__CODE_NOT_EMBEDDED, "ERR", "does not apply to an embedded node", "Nothing was done.",
     "The node belongs to a program that embeds the library. Its admin port has no keys, and takes only the "
     "subcommands of FAIRLEAD that concern Raft. Some of these need a state machine with snapshots.",
     "Use the program's own interface for its data."},
    {FL__CODE_NO_GROUP, "ERR", "no group is selected", "Nothing was done.",
     "The process runs many Raft groups, and the command names none that is open there. Or it names a group, and "
     "the process runs a single node.",
     "Select an open group with --group ID. fairlead status shows whether a process has groups."},
    {FL__CODE_NOT_HERE, "ERR", "not applicable to a Raft cluster", "Nothing was done.",
     "The command reconfigures a Redis Cluster or a Sentinel by hand. In Fairlead the members elect their "
     "leader automatically, one shard has all slots, and each member monitors the others.",
     "The message names the alternative."},
    {FL__CODE_TOKEN_USED, "TOKENUSED", "the token belongs to another command",
     "The token of this ONCE was already used for another command. That command was executed once; this one "
     "was not executed.",
     "Two commands have the same token, or one command was sent again with other arguments.",
     "Use a new token for each command, such as a random UUID, and the same one only to repeat it "
     "unchanged."},
    {FL__CODE_REPLY_NOT_KEPT, "DONE", "already executed, and its reply was not kept",
     "The command was executed when it first arrived, and was not executed again. Its reply had more than 64 "
     "KiB and is not kept, or it is that of another user's script or SORT.",
     "Replies are kept in the memory of all nodes until the token expires. The reply of a script, or of SORT "
     "with BY or GET, is repeated only to the user who ran it, because it may hold data that other "
     "users may not read.",
     "Read what you need with a separate command. For the reply of another user, repeat the command as that "
     "user."},
    {FL__CODE_NOT_BEFORE_UPGRADE, "ERR", "not before the upgrade is complete",
     "The command needs something that older versions do not know. Nothing was done.",
     "Some nodes run an older version, or all were replaced less than ten minutes ago.",
     "fairlead upgrade check shows what is missing. fairlead upgrade finish completes the upgrade."},
    {FL__CODE_COMPACTED, "COMPACTED", "the change feed no longer has that position",
     "A reader or a consumer group asked a change feed for records that the feed does not have. The reader may have "
     "missed changes, so its copy of the keys may be wrong. Nothing was read or changed.",
     "MAXSIZE or XTRIM removed the records before they were read. Or the database was flushed, one write changed more "
     "than the feed can hold, the cluster was restored or recovered, or the feed was dropped.",
     "Note last-generated-id of XINFO STREAM, list the keys again, and read on from that ID. Give a consumer group "
     "that ID with XGROUP SETID. If readers often fall behind, create the feed with a higher MAXSIZE."},
};
/* clang-format on */

#define EXPLANATION_COUNT (sizeof explanations / sizeof explanations[0])

const struct fl_explanation *fl_explain(uint32_t code)
{
    for (size_t k = 0; k < EXPLANATION_COUNT; k++)
        if (explanations[k].code == code)
            return &explanations[k];
    return NULL;
}

const struct fl_explanation *fl_explain_after(uint32_t code)
{
    const struct fl_explanation *next = NULL;
    for (size_t k = 0; k < EXPLANATION_COUNT; k++)
        if (explanations[k].code > code && (next == NULL || explanations[k].code < next->code))
            next = &explanations[k];
    return next;
}

struct fl__error_source fl__server_error_source(const struct fl_server *server)
{
    return (struct fl__error_source){.node = server->node,
                                     .name = server->settings.name,
                                     .address = server->settings.client,
                                     .is_stopping = server->stopping,
                                     .lacks_memory = server->availability.broken};
}

void fl__error_outcome(struct fl__reply *reply, struct fl_server *server, int outcome, bool is_write)
{
    const struct fl__error_source source = fl__server_error_source(server);
    if (outcome == FL_ELOGFULL)
        fl__error(reply, FL__CODE_LOG_FULL, "the log has reached its size limit (log-max); %s",
                  is_write ? "not written" : "not read");
    else
        fl__error_explain(reply, &source, outcome, is_write);
}

void fl__skip_advice(const struct fl_server *server, fl_index index, char out[FL__SKIP_ADVICE_SIZE])
{
    const struct fl__error_source source = fl__server_error_source(server);
    fl__error_skip_advice(&source, index, out);
}
