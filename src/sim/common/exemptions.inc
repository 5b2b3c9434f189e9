/* The exemptions of the simulator's rules. An *exemption* is a situation in which a rule applies to a run, but
 * is switched off or weakened. A precondition, such as "the run has servers", is no exemption. A row is
 *
 *     EXEMPTION(id, the names of the rules,
 *               situation,
 *               document below docs, the sentence in it that allows the exemption)
 *
 * The sentence tells users what they cannot rely on. tools/check/rules verifies that it stands in the document
 * word for word, apart from links and emphasis. Without such a sentence, the rule must hold.
 *
 * A file defines EXEMPTION and includes this table, which undefines the macro again. */

/* The delays of a recovery, in the order of enum fl__delay. Each has a budget: see outage.h. */
EXEMPTION(DELAY_LINKS, "A6 A7",
          "Connections are opened again, or late messages hold them up.",
          "guarantees.md",
          "Pauses before a retry take 4 to 30 seconds after a broken connection, a full disk, or a failed "
          "or stalled transfer.")
EXEMPTION(DELAY_SNAPSHOT, "A6 A7",
          "A member waits for a snapshot.",
          "guarantees.md",
          "Waiting work takes as long as it needs: entries or a snapshot that a member lacks, earlier "
          "commands, two snapshots for a full log, a callback that hangs, or the repair of states that "
          "differ.")
EXEMPTION(DELAY_MACHINE, "A6 A7",
          "A state machine is busy, or its state is repaired.",
          "guarantees.md",
          "Waiting work takes as long as it needs: entries or a snapshot that a member lacks, earlier "
          "commands, two snapshots for a full log, a callback that hangs, or the repair of states that "
          "differ.")
EXEMPTION(DELAY_SPACE, "A6 A7",
          "A disk or a log has been full.",
          "guarantees.md",
          "Pauses before a retry take 4 to 30 seconds after a broken connection, a full disk, or a failed "
          "or stalled transfer.")
EXEMPTION(DELAY_TRANSFER, "A6 A7",
          "A transfer of the leadership remembers a slow disk.",
          "guarantees.md",
          "After a long stall of disks or links, former leaders wait before they campaign, and a transfer "
          "of the leadership that began during the stall may last longer.")
EXEMPTION(DELAY_DEFERRAL, "A6 A7",
          "Former leaders wait before they campaign.",
          "guarantees.md",
          "After a long stall of disks or links, former leaders wait before they campaign, and a transfer "
          "of the leadership that began during the stall may last longer.")
EXEMPTION(DELAY_LEADER, "A6 A7",
          "The leader has a slow disk, or a bare core leads over faulty links.",
          "guarantees.md",
          "A member with a slow disk that you make the leader delays writes by up to five of its syncs.")
EXEMPTION(DELAY_BACKLOG, "A6 A7",
          "Earlier entries are copied or applied.",
          "guarantees.md",
          "Waiting work takes as long as it needs: entries or a snapshot that a member lacks, earlier "
          "commands, two snapshots for a full log, a callback that hangs, or the repair of states that "
          "differ.")

/* Runs that do not measure their recovery. */
EXEMPTION(ALL_SLOW, "A6 A7 V1 Z2 L76 F1 F2 F3 F4",
          "All disks or all links stay slow.",
          "guarantees.md",
          "These bounds hold once a majority of the voters has fast disks and working links with each "
          "other, whatever faults came before, and even if the other members stay faulty.")
EXEMPTION(NO_PRE_VOTE, "A6 A7 V1",
          "A bare core runs without pre_vote or check_quorum.",
          "guarantees.md",
          "A program that uses only the Raft core gets two of these promises, if pre_vote and "
          "check_quorum are on: the cluster elects a leader and commits, and it keeps the bounds of recovery.")
EXEMPTION(NOT_FOUNDED, "A6 A7",
          "The cluster has not completed its bootstrap.",
          "guarantees.md",
          "A new cluster needs all its members once, to bootstrap.")
EXEMPTION(LOG_STAYS_FULL, "A6 A7",
          "A small log is never compacted.",
          "guarantees.md",
          "In this section, a voter is able if its disk syncs complete and it has room for new entries.")
EXEMPTION(SWITCHES_RELEASES, "A6 A7",
          "The program gets new releases.",
          "guarantees.md",
          "A replica switches to a new release.")
EXEMPTION(USERS_MACHINE, "A6 A7",
          "The run has a user's state machine, whose callbacks may take any time.",
          "guarantees.md",
          "Waiting work takes as long as it needs: entries or a snapshot that a member lacks, earlier "
          "commands, two snapshots for a full log, a callback that hangs, or the repair of states that "
          "differ.")

/* Availability. */
EXEMPTION(FAULTY_MEMBER, "A1 A4 A5 A12 A13",
          "The member has a lasting fault, or its disk hangs.",
          "guarantees.md",
          "In this section, a voter is able if its disk syncs complete and it has room for new entries.")
EXEMPTION(OUTRUN_FOLLOWER, "V13 V17 A6 A7",
          "A follower applies more slowly than clients write, and writes wait for another one or for none.",
          "guarantees.md",
          "A follower that applies writes more slowly than they come falls behind and stops serving.")
EXEMPTION(TRANSFER_OUTGROWS_LOG, "V13 V17",
          "A member has long failed to catch up, and the writes during its transfer overflow a small log.",
          "guarantees.md",
          "A member cannot catch up while more than half of --log-max is written during each of its snapshot transfers.")
EXEMPTION(NO_LINK_TO_LEADER, "A1 A4 A5 V1",
          "The member has no link to the leader.",
          "guarantees.md",
          "If no voter reaches all members, as in a ring, the members without a link to the leader do not "
          "serve.")
EXEMPTION(SLOW_HUB, "A1 A4 A5",
          "The only voter that reaches all members has a slow disk.",
          "guarantees.md",
          "The leadership moves to that voter, unless the voter is drained, or has a slow disk while a "
          "majority has fast ones.")
EXEMPTION(LEFT_BEHIND, "A1 A4 A5",
          "A member with a slow disk needs a snapshot from a leader that is short of space.",
          "guarantees.md",
          "A member with a slow disk may then never catch up, until you free space or another voter leads.")
EXEMPTION(SETTLING, "A1 A2",
          "A request fails, or the leader changes, soon after a fault has begun.",
          "guarantees.md",
          "When a fault begins, requests may fail and the leader may change, until the members have "
          "noticed the fault and adapted to it.")
EXEMPTION(BEHIND_LARGE_COMMAND, "A1",
          "A request fails behind a large command on a slow link.",
          "guarantees.md",
          "A slow link causes no election, but a read times out if it waits behind more than 4 seconds of "
          "data in that link's buffers.")
EXEMPTION(NEEDS_FAULTY_MEMBER, "A1 A2",
          "The leader's majority includes a faulty member.",
          "guarantees.md",
          "A leader that reaches a majority only with a faulty member commits at that member's pace, and "
          "steps down if that member stops storing entries.")
EXEMPTION(MISSED_CHANGE, "A1 A2",
          "Bare cores complete their membership changes before the lasting faults begin.",
          "guarantees.md",
          "If only one voter reaches a majority, and that voter has missed a membership change or has lost "
          "the end of its log, it cannot become the leader.")
EXEMPTION(GROUPS_PAUSE, "A2",
          "A misuse pauses all groups of a process.",
          "reference/library-details.md",
          "Once the journal is full, the other groups' writes may wait for ten seconds, and their leaders "
          "may step down.")
EXEMPTION(RESTARTING_PEER, "A5",
          "A window of entries waits for a member that restarts in a loop.",
          "guarantees.md",
          "The other members spend only a bounded amount of disk space, memory and time on a faulty "
          "member.")
EXEMPTION(GROWING_PAUSES, "V1",
          "Callbacks or transfers may have failed many times, so the run waits longer for its verdict.",
          "guarantees.md",
          "They grow if the failure repeats.")
EXEMPTION(SLOW_MEMBER, "A10 A11 A12",
          "A slow disk, link or server extends the allowance.",
          "guarantees.md",
          "A member with a slow disk, link or processor extends this time.")
EXEMPTION(HELD_BACK, "A10",
          "The leader is the only data node without a lasting fault, and holds writes back for a slow one.",
          "guarantees.md",
          "Writes that arrive faster than that follower applies them wait, and can time out again and again.")
EXEMPTION(LATE_FOLLOWER, "A13",
          "The simulator slows the follower down, and the follower applies entries too late.",
          "guarantees.md",
          "A follower that applies writes more slowly than they come falls behind and stops serving.")
EXEMPTION(KEPT_BY_SLOW_NODE, "A10",
          "A witness leads, and the client's master is a slow data node without a link to a fast one.",
          "guarantees.md",
          "A slow follower keeps its clients if it reaches no faster data node.")
EXEMPTION(LEAVING_MEMBER, "A13",
          "The server is being removed.",
          "server/clients.md",
          "A node that is stopped or removed drains its clients in the same way, so a planned stop needs "
          "no separate drain.")
EXEMPTION(FULL_LOG, "Z2 L33 L76",
          "A full log refuses entries.",
          "server/disks.md",
          "If the log reaches --log-max before the next snapshot is done, writes are refused with FL3005 "
          "for some seconds.")
EXEMPTION(FURTHER_FAULT, "V19 V20 V21 L8 L33 F1 F2 F3 F4",
          "Another fault interferes with the scene that the rule judges.",
          "guarantees.md",
          "When a fault begins, requests may fail and the leader may change, until the members have "
          "noticed the fault and adapted to it.")

/* Reads at the leader. */
EXEMPTION(NEW_LEADER, "V18",
          "The leader has not committed its first entry.",
          "guarantees.md",
          "The leader is new, and has not committed its first entry.")
EXEMPTION(ANNOUNCED_ENTRY, "V18",
          "A follower may have committed an entry, and a fault or a new log file delays it.",
          "guarantees.md",
          "With three voters or fewer, a small write came through a follower, and all followers failed, "
          "stalled or were disconnected before they acknowledged it.")
EXEMPTION(SLOW_READ_PATH, "V18",
          "Messages are late, disks are slow, or faults last.",
          "guarantees.md",
          "Late messages and slow or hung disks lengthen these round trips.")

/* Disks. */
EXEMPTION(DAMAGED_DISK, "S1 S10 S14 L4 L83 B6",
          "The node's disk is damaged.",
          "guarantees.md",
          "Checksums detect this, and the node repairs it from other members or refuses to start.")
EXEMPTION(OPEN_FAILS, "S1",
          "A group opens while its disk is full or fails.",
          "guarantees.md",
          "A group of the library may fail to open while its disk is full or failing.")
EXEMPTION(DELETED_GROUP, "L82",
          "The group was being deleted.",
          "reference/api-groups.md",
          "A crash leaves the whole group or nothing.")
EXEMPTION(DELETED_FILES, "R8 R9 R11 S9",
          "The node has not yet noticed that its files were deleted.",
          "server/disks.md",
          "Writes to a file succeed even after it was deleted, emptied or overwritten, so each node checks "
          "its files every five seconds.")
EXEMPTION(FILE_CHECK_WAITS, "S11",
          "The process is paused, or its disk hangs.",
          "guarantees.md",
          "That check waits while the process is paused or its disk hangs.")
EXEMPTION(NO_DESCRIPTORS, "S11",
          "The process has no free descriptor, and no file that it holds open was deleted.",
          "guarantees.md",
          "Without a free file descriptor, the node notices only the deletion of a file that it holds "
          "open.")
EXEMPTION(SHORT_OF_SPACE, "S12",
          "The process has been short of disk space.",
          "reference/operation.md",
          "The disk has less free space than two snapshots, four log files, and the kept log.")
EXEMPTION(LOG_NEAR_LIMIT, "S12",
          "The process's log has been near its limit.",
          "reference/operation.md",
          "The log and two more files would exceed half of --log-max, or a command does not fit.")
EXEMPTION(GROUPS_NEAR_LIMIT, "S12",
          "The logs of the process's groups have been near their common limit.",
          "reference/operation.md",
          "The logs of many groups have reached a quarter of their common limit.")
EXEMPTION(DAMAGED_LOG, "S12",
          "The process's log has had a damaged entry.",
          "reference/operation.md",
          "An entry of the kept log is damaged.")
EXEMPTION(LOG_REPLACED, "S12",
          "The node has itself received a snapshot, or has lost one of its own.",
          "reference/operation.md",
          "A node that has itself caught up from a snapshot, or has lost a snapshot, may lack the log that "
          "an absent member needs.")

/* Clocks. */
EXEMPTION(CLOCK_DRIFT, "R23",
          "Clocks differ by more than a tenth.",
          "server/leases.md",
          "The leader's monotonic clock runs at least nine tenths as fast as each voter's, and never "
          "stands still.")
EXEMPTION(SUSPENDED_LEASE, "R23",
          "The lease began before the leader's machine was suspended.",
          "server/leases.md",
          "The leader's monotonic clock runs at least nine tenths as fast as each voter's, and never "
          "stands still.")
EXEMPTION(MAJORITY_RESTARTED, "L6 L7 L91",
          "The processes of a majority may have ended.",
          "guarantees.md",
          "If a majority stops at once, only wall clocks measure the downtime.")
EXEMPTION(FAST_CLOCK, "L6 L7",
          "Monotonic clocks drift.",
          "guarantees.md",
          "If that clock runs fast, keys expire early.")
EXEMPTION(SUSPENDED_CLOCK, "L6 age",
          "A leader's machine has been suspended.",
          "guarantees.md",
          "A hypervisor pauses the leader's machine, and hides the pause from its monotonic clock.")
EXEMPTION(OTHER_TERM, "clock",
          "A query and a later query or command belong to different terms.",
          "library/coordination.md",
          "While that leader's term lasts, no later query of the process has an earlier time, and neither "
          "has a write that is called later.")

/* Clients. */
EXEMPTION(UNKNOWN_OUTCOME, "L10",
          "A permission was granted with an unknown outcome.",
          "guarantees.md",
          "A write with an unknown outcome, as after TIMEOUT or a broken connection, may take effect now, "
          "later or never.")
EXEMPTION(LOST_REPLY, "L13 L14",
          "A blocked client has lost its reply.",
          "guarantees.md",
          "An element can be lost with its reply, as in Redis; BLMOVE keeps it in a list.")
EXEMPTION(OUTDATED_USERS, "V12",
          "A login was accepted by users that were out of date.",
          "guarantees.md",
          "A node without a quorum checks logins, and answers CONFIG GET, by users and settings that may "
          "be out of date.")
EXEMPTION(JUST_EXPIRED, "L72",
          "A listing of a feed's keys lacks a key that has a deadline.",
          "server/feeds.md",
          "Only a key that has just expired may be missing before its expired record comes.")

/* Operators, and programs that change or go wrong. */
EXEMPTION(LOST_WRITES, "L15",
          "The new cluster has other entries than the old cluster had.",
          "guarantees.md",
          "With two disks of three gone, the loss is usually the last moments before the failure, and more "
          "if the survivor was lagging or down.")
EXEMPTION(OLD_CLUSTER_WORKS, "B6",
          "Another old member has, or has had, a leader.",
          "server/backup.md",
          "If the old cluster no longer has a leader, an old node stops voting and serving (FL4050).")
EXEMPTION(HIDDEN_DATA, "M1",
          "All listed nodes are empty, and no member with data reaches them.",
          "server/members.md",
          "If no such member connects to them in that time, they create a second cluster.")
EXEMPTION(SKIPPED_ENTRY, "R5 R21 L70 record",
          "An operator has skipped an entry that a node may have applied.",
          "server/fatal-entries.md",
          "A node that had applied the entry discards that state, and logs an error.")
EXEMPTION(OPERATOR_RETRIES, "V16",
          "The operator lets the node try the entry again.",
          "server/fatal-entries.md",
          "fairlead skip 1207 --retry, with the entry's index, lets such nodes try once more, and skips "
          "nothing.")
EXEMPTION(APPLIED_BEFORE, "V16",
          "The same build has been past the entry on this node.",
          "server/fatal-entries.md",
          "The same build has applied the entry on this node before.")
EXEMPTION(MAJORITY_SURVIVED, "V16",
          "A majority has applied the entry.",
          "server/fatal-entries.md",
          "The connected nodes that have applied the entry are a majority of the voters.")
EXEMPTION(SUSPENDED_TIMERS, "timer",
          "An operator has skipped a timer's entry.",
          "library/coordination.md",
          "If you skip that entry, calls go on, but all timers are suspended, and doctor reports that.")
EXEMPTION(WRONG_STATE, "R21 Z2 state alarm",
          "The simulator has made a state or a result wrong, or a changed build replays old writes.",
          "guarantees.md",
          "The members reach the same state only if the program is deterministic, and does not change "
          "within a release.")
EXEMPTION(NO_MAJORITY_STATE, "silent",
          "All states are wrong, or no comparison can decide between them.",
          "guarantees.md",
          "Different states with equal results, if the application has no checksum, or the members have "
          "different versions.")
EXEMPTION(VOID_WRITE, "R5",
          "A switch has voided the write.",
          "guarantees.md",
          "A switch drops those that no member has applied, and no caller has their results.")
EXEMPTION(BLIND_TRIAL, "rewrite verdict operator",
          "A changed build has run after a trial whose writes could not show the change.",
          "guarantees.md",
          "A trial can miss a change.")
EXEMPTION(EARLY_LOCAL_READ, "rewrite",
          "A local read sees the replay of a build that no trial could expose.",
          "library/changing-your-program.md",
          "A local read can show the second price as soon as the new build has replayed the log, before "
          "the cluster has admitted that build.")
EXEMPTION(ACCEPTED, "rewrite deadline",
          "An operator has accepted the new build's results.",
          "guarantees.md",
          "Only an operator's skip --accept makes an exception.")
EXEMPTION(NO_PROOF, "verdict",
          "A compatible build stands by after a fault, or without a write to try it on.",
          "library/changing-your-program.md",
          "A harmless edit can cause a switch too, for example if the log has had no write since the last "
          "switch.")
EXEMPTION(KILLED_RELEASE, "operator",
          "The old release was killed, or met a fault.",
          "guarantees.md",
          "If the old one was killed while busy, the switch may need an operator.")

/* Subscriber counts. */
EXEMPTION(COUNT_INCOMPLETE, "L96",
          "The node has reported the count as incomplete.",
          "server/redis.md",
          "A count leaves out a member that does not answer.")
EXEMPTION(COUNT_IN_NEW_TERM, "L96",
          "The term has changed during the command, so a change of the members may have been undone.",
          "server/redis.md",
          "A node asks the members of its own configuration, so it can miss a member that is being added or "
          "removed.")

#undef EXEMPTION
