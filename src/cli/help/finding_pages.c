/* finding_pages.c - the pages of the findings of `doctor`: see finding_pages.h. */
#include "cli/help/finding_pages.h"

#include "cli/common/cli.h"

/* The second field is the word with which such a finding begins. */
/* clang-format off */
const struct fl_explanation fl__finding_pages[] = {
    {FL__CODE_SILENT, "problem", "a node does not answer",
     "The node is a member of the cluster, but its Redis port did not answer in time. The others work as "
     "long as a majority of the voters is up. The cluster tolerates fewer failures now.",
     "The node was stopped, its machine is down or does not respond, or the network between here and there does not "
     "work.",
     "Start the node with its old data directory. It catches up automatically. If its disk is lost, start it "
     "with an empty directory and --members: then it gets all data from the others. That "
     "needs a majority of the voters; without one, see FL4002."},
    {FL__CODE_UNAVAILABLE, "problem", "the cluster is unavailable",
     "Nodes answer, but no majority of the voters has a leader. No write that was acknowledged is lost. "
     "Clients get an error, and their commands are not executed.",
     "Too many voters are down, cannot work, or do not reach each other. Or the cluster is new, and its "
     "bootstrap is waiting for a member. The finding refers to the faults that the nodes report, or says that "
     "the cause is unknown.",
     "Follow those findings. A leader is elected within seconds once a majority of the voters works and is "
     "connected. A new cluster needs all its members for its bootstrap. Only if you have made sure that the data "
     "of a majority is gone for good, let a remaining node continue as a new cluster: fairlead recover --help."},
    {FL__CODE_BEHIND, "warning", "a node is far behind, slow, or not ready",
     "The node still reads its log, lacks 1,000 committed entries or more, reports that its state is not current, or reports requests "
     "that time out. If all members apply entries equally late, they stay ready, and each is reported as slow. "
     "If no follower keeps up, the leader holds writes back.",
     "It was started a moment ago. Or its processor, its disk or its network is slower than the clients write.",
     "Follow the remedy that `doctor` prints, or the finding that it refers to. After a start, this is normal for a "
     "moment. If writes are held back, lower the load, or give one follower as much CPU time as the leader."},
    {FL__CODE_CLOCKS, "warning", "clocks differ",
     "The clocks of two nodes differ by more than a second, or the leader's clock differs by as much from "
     "the cluster's wall clock. Elections, replication and relative TTLs (EX, EXPIRE) do not depend on "
     "clocks, and no data is lost. But the cluster's wall clock follows the clocks of a majority, and "
     "absolute expiry times (EXAT, EXPIREAT) use it. If a majority is wrong, these keys expire too early or "
     "too late.",
     "A machine uses no time server, or a different one.",
     "Let all machines use the same time server. Once a majority of the clocks is right, the cluster's wall "
     "clock is right within two seconds."},
    {FL__CODE_LOG_NEARLY_FULL, "problem", "the log is near its limit",
     "The log on the disk uses more than 80 % of what --log-max allows. At the limit, a leader refuses writes "
     "(FL3005). Reads work.",
     "The log is compacted after each snapshot. It approaches its limit if writes fill it before the next "
     "snapshot is complete, if snapshots fail, or while an upgrade is not complete.",
     "fairlead status shows whether a snapshot is being written, and fairlead events why one failed. Complete an "
     "upgrade with fairlead upgrade finish. If writes come too fast for the log, restart the nodes with a larger "
     "--log-max, one after the other."},
    {FL__CODE_SLOW_DISK, "warning", "a disk is slow",
     "The fsync latency of this node is high, in absolute terms or compared with the others. A write is "
     "acknowledged when a majority of the disks has stored it. So one slow disk of three does little harm "
     "while the other two work.",
     "Another program uses the disk, the disk is of a slow kind, or it is about to fail. The percentiles count "
     "since the process started, and are rounded up to histogram buckets that double in size.",
     "See what else uses the disk. Replace the disk if it fails."},
    {FL__CODE_ELECTIONS, "warning", "there were many elections",
     "Together, the nodes started four elections or more in the last five minutes. During an election, nothing can be "
     "written for a short time.",
     "The nodes miss the leader's heartbeats: machines or disks are blocked for a while, the network loses "
     "messages, or the election timeout is too short for them. Elections after a node was stopped or "
     "started count too.",
     "See what happened before each election: fairlead events --since 10m."},
    {FL__CODE_NODE_DAMAGED, "problem", "a node is damaged",
     "The disk of the node failed, or lost data after an fsync. The node still does what it can do safely. "
     "It returns no reply that depends on data that it cannot read. After a failed write or sync, the process "
     "exits once its data directory is intact and writable again, so that a supervisor restarts it. "
     "If its files were deleted or overwritten, it does not exit: save its data with `backup save --from-memory` "
     "first. If the same files return intact, it serves again by itself.",
     "A disk failed, or a data directory was copied, replaced or restored. The finding shows what happened, "
     "and where. If it says \"out of service\", the node names another cause, such as a lack of memory: remove "
     "that, and restart the node.",
     "Keep the data directory of the node. Check its disk, and the kernel's messages about that disk. After "
     "a brief error of a write or sync, a restart of the node is enough. If data is lost or damaged, use a "
     "copy of the directory only if the node has not run since the copy was made. Otherwise replace the "
     "node: start it with an empty directory and --members (docs/server/disks.md)."},
    {FL__CODE_VERSIONS, "warning", "versions differ",
     "The nodes run different versions of Fairlead.",
     "This is normal only during an upgrade.",
     "Upgrade the older nodes, one at a time. Before each, wait until all others have caught up. In the end, "
     "`fairlead upgrade check` shows whether the upgrade is complete."},
    {FL__CODE_DISAGREEMENT, "warning", "a node and the leader see the cluster differently",
     "The node follows another leader, is in another term, or knows other members than the leader.",
     "There was an election a moment ago: then this ends with the next heartbeat. Otherwise the leader's "
     "messages do not reach the node.",
     "Follow the finding that it refers to. If the cause is unknown, check again, and read fairlead events."},
    {FL__CODE_MEMORY_NEARLY_FULL, "warning", "memory is near maxmemory",
     "Keys and values use more than 80 % of maxmemory. Above maxmemory, commands that may add data are refused "
     "(FL3003). Reads and deletes work.",
     "Clients store more than was planned. No key may be evicted: maxmemory-policy is noeviction, or it is a "
     "volatile- policy and no key has a time to live, or the keys are outside maxmemory-databases.",
     "Delete keys, let them expire, or raise maxmemory on each node. In a cache, check these two settings."},
    {FL__CODE_MANY_CLIENTS, "warning", "there are too many clients",
     "The number of connections to a node is limited. The node has refused connections, or will soon.",
     "Applications open a new connection for each request, or keep more connections open than they use.",
     "Use connection pools, and spread the clients over the nodes."},
    {FL__CODE_EVEN, "hint", "the number of voters is even",
     "A majority of four is three. So with four voters one may fail, the same as with three, and there is one more "
     "that can fail.",
     "The cluster was created with this number.",
     "Add a node, or remove one: fairlead help member. In a cluster of `fairlead up`: fairlead up 3, or fairlead up 5."},
    {FL__CODE_SINGLE, "hint", "there is a single node",
     "The node stores writes durably, but its data has no replica. While it is down, the cluster is "
     "unavailable.",
     "The cluster was created with one node.",
     "For important data, start two more nodes on other machines, and list all three in --members on each. "
     "In a cluster of `fairlead up`: fairlead up 3."},
    {FL__CODE_ONE_MACHINE, "hint", "all nodes run on one machine",
     "The nodes share the power, the disk and the kernel of one machine. If the machine fails, the whole cluster "
     "fails.",
     "All nodes have the same host, as those of `fairlead up` do.",
     "This is fine for testing. Otherwise give each node its own machine."},
    {FL__CODE_SHORT_TIMEOUT, "warning", "a link is slow for the election timeout",
     "A follower that gets no heartbeat for one election timeout starts an election. If the timeout is "
     "shorter than ten round trips, this can happen while the leader is healthy. Only the leader's links are measured.",
     "The link is saturated or loses packets, a machine is overloaded, or the members are far from each other.",
     "Check the link and both machines. If the distance is the cause, set --election-timeout on all nodes to at "
     "least ten times the longest round trip."},
    {FL__CODE_CUT_LINK, "warning", "two nodes do not reach each other",
     "Both nodes answer here, but one has no connection to the peer port of the other, or has lost it three times "
     "within 30 election timeouts. The cluster tolerates fewer failures than the status shows.",
     "The finding has the error that each node got, if it got one. A name may not resolve, or a firewall or a "
     "route may block one direction or both. With a wrong MTU, each connection times out at its first large packet.",
     "Check the network between the two peer ports, in both directions, and with large packets too. "
     "If the nodes have moved, restart them with their new peer addresses in --members: see FL4031."},
    {FL__CODE_DISK_FULL, "problem", "a disk is full, or a node cannot create files",
     "The node cannot create the next file of its log, and refuses writes (FL3005). If it lacks space, it compacts "
     "its log by itself. A leader hands over if a majority has space; otherwise all nodes refuse writes.",
     "The finding names what the node lacks. Usually the log grew, or something else used the space.",
     "Follow the finding. The node notices the change automatically. Delete nothing in its data directory."},
    {FL__CODE_UPGRADE, "hint", "an upgrade is not complete",
     "The leader runs a version that knows new formats and new meanings of commands, but the cluster does "
     "not use them yet. Until it does, you can downgrade to the older version.",
     "A node still runs the older version, or is down; all nodes have run the new version for less than ten minutes; "
     "or the nodes have the setting `upgrade = manual`, and wait for you.",
     "`fairlead upgrade check` shows what is missing. `fairlead upgrade finish` ends the wait."},
    {FL__CODE_DIFFERENT, "problem", "nodes have different data",
     "All nodes apply the same entries, and must have the same state after each of them. They compare their "
     "snapshots, and these two were not the same. So at least one node has wrong data. If a majority "
     "of all voters agrees on one state, a node with another one is quarantined: it answers no client until "
     "it has fetched the majority's data, and keeps its own as the file snapshot-outvoted. Otherwise all "
     "nodes keep working, and may return wrong data. A node that got a snapshot from another one has its "
     "errors too. With two nodes, or if all states are different, it is impossible to determine which one is right. "
     "Commands such as INCR and APPEND carry a difference forward. A replica of the library also compares its results "
     "with those that callers got. A difference there may be harmless, such as a clock in a result.",
     "The memory of a machine flipped a bit, or the program has a bug. A bad disk is not the reason: damage "
     "to files is found by checksums.",
     "A quarantined node repairs itself. Otherwise, "
     "for each key that is named, read the value from a node that is right (GET, PTTL), and write it again "
     "with SET, or delete the key. This replaces the key on all nodes. The nodes compare again with their "
     "next snapshot, and the finding ends when the states are equal. If no key differs, but the logs do, "
     "start the node that is wrong with an empty directory and --members. Test the memory of the "
     "machine. If it is good, please report the bug, with a copy of both data directories."},
    {FL__CODE_SCRUBBED, "warning", "a disk has damaged data",
     "Parts of what the node has stored are not as they were written. It noticed this when it started, while "
     "it ran, or in its weekly scrub, which verifies all stored data. The node repairs such parts from the "
     "other members automatically. No data is lost while another member has it. When all of it is repaired, "
     "the finding is only a hint.",
     "The disk, its cable or its controller changes data or can no longer read it.",
     "Look at the disk's own counters (smartctl -a) and at the kernel's messages (dmesg). If this happens "
     "again, replace the disk: docs/server/disks.md describes how the node then gets its data. The finding ends "
     "when the node is restarted, or after a scrub that finds no damage."},
    {FL__CODE_EMPTY, "problem", "a node has lost its data",
     "A node runs under the name of a member, but with an empty directory. It has lost its votes and the "
     "entries that it had acknowledged, so the other members do not accept it. They work as long as a "
     "majority of the voters is up.",
     "The disk was replaced or the directory was deleted, or --dir names another directory than before.",
     "If the old directory still exists, start the node with it. Otherwise use the command that the finding "
     "shows: the node gets all data from the others, and then replaces its old identity."},
    {FL__CODE_CERTIFICATE, "warning", "a certificate expires soon",
     "The node's certificate expires within 30 days, or has expired. Then the other members refuse new "
     "connections with it. Established connections continue, so this is often noticed only after a "
     "restart.",
     "Certificates of `fairlead tls init` are valid for a year, unless --days was given.",
     "Renew it with `fairlead tls init --renew`, where it was made, and copy the new .crt file over that of the node. "
     "The node uses it within ten seconds, without a restart."},
    {FL__CODE_LOST, "warning", "a node came back with an older state of its disk",
     "A node acknowledges an entry only after an fsync. This node had acknowledged more entries than it had "
     "after a restart, and found no damage itself. The leader noticed this, and sent it the missing entries. "
     "But the node may also have lost votes. If this happens while other nodes are down, acknowledged writes "
     "can be lost.",
     "An older copy of its data directory was restored, or a snapshot of its virtual machine. Or its disk, or the layer "
     "below it, confirms writes that it has not stored, and the power failed.",
     "Never restore a copy of a data directory if the node has run since then: start the node with an empty directory "
     "and --members (docs/server/disks.md). If nothing was restored, turn off the disk's volatile write cache, or replace "
     "the disk. The finding ends after a week, or when the nodes that noticed it have been restarted."},
    {FL__CODE_LITTLE_ROOM, "warning", "a disk is, or was, short of space",
     "The disk has no room for three snapshots: a node keeps two while it writes the next. Or the node's last "
     "snapshot found no space. Or, within the last minute, the node gave up log entries or refused a large value "
     "for lack of space (the fault short_of_space). When the disk is full, a node that has other members "
     "deletes its older snapshot and compacts its log by itself. It may refuse writes meanwhile (FL3005). A "
     "leader with so little space hands over to a voter that has more.",
     "There is more data than the disk was planned for, or something else uses the space.",
     "Free space on the disk of the data directory, or give the node a larger disk. Delete nothing in that directory. "
     "If a snapshot has failed and there is space now, take one: fairlead snapshot."},
    {FL__CODE_MANY_TERMS, "warning", "the log has very many terms",
     "Each new leader begins a term, and all nodes remember for each term where it begins in the log. After a million "
     "terms, this takes 16 MB of memory on each node, and as much in every snapshot.",
     "Leaders have changed very often, for instance every minute for two years: the election timeout is too short, or "
     "the network or the machines have interruptions.",
     "Find out why leaders change: fairlead events --since 1h. FL4007 and FL4016 explain elections and "
     "timeouts."},
    {FL__CODE_GONE, "hint", "a removed node is still running",
     "The node was removed from the cluster, or replaced. The members refuse it, and it accepts no clients. "
     "The cluster does not need it.",
     "Removing a member does not stop its process. A node without a log has not been added yet, and logs why.",
     "Stop the node. Its data directory cannot be used again. To rejoin, the node needs an empty one: see "
     "fairlead help member."},
    {FL__CODE_STOPPED_AT_ENTRY, "problem", "nodes have stopped at an entry of the log",
     "These nodes do not apply the entry, nor any after it. They vote and keep the log, but refuse reads and "
     "writes.",
     "The process crashed twice while it applied this entry, or memory ran out within it. The cause is a "
     "bug, too little memory, or a node that was killed twice during a long command. A replica of the library may also stop "
     "because its program now computes other results than callers got. Nothing is lost then: start a corrected "
     "program, or, if the change is intended, run fairlead skip with --accept, which changes acknowledged data.",
     "If memory ran out, restart the nodes with more (ulimit, cgroup); if they stay stopped, run fairlead skip "
     "with the index of the entry and --retry. Without --retry, that command may discard the entry's write: it "
     "shows what it will do, and asks for confirmation. Another version of the program tries the entry again automatically. "
     "So does a node that has crashed in an entry which a majority has applied; its log says when."},
    {FL__CODE_LONG_ENTRY, "warning", "a node has been in one entry or callback for 5 seconds or more",
     "The node answers and votes, but its reads and writes wait until the entry ends. All nodes apply the same entries, "
     "so usually the whole cluster waits.",
     "The entry is a command on a large amount of data, or a script that runs for long under a high "
     "script-time-limit. On a replica, the callback that the finding names has not returned: a stack trace of the "
     "program shows what it waits for.",
     "Wait: a script ends at script-time-limit, and an orderly stop waits for the entry too. To abandon the "
     "entry, kill each node with kill -9 while it applies the entry, start it, and do that once more. Then "
     "run fairlead skip with the index of the entry."},
    {FL__CODE_LEFT_DRAINED, "warning", "a node is drained",
     "The node votes and keeps the log, but it refuses clients and does not lead. The other nodes serve all clients.",
     "An operator ran fairlead drain before maintenance, and has not ended the drain.",
     "After the maintenance, run fairlead drain NAME --undo, or restart the node."},
    {FL__CODE_MOVED, "problem", "the members have new addresses",
     "The nodes run with their data, but each node looks for the others at their old addresses. Without a "
     "majority no leader can record the new addresses.",
     "Several nodes got new addresses at the same time: the network was changed, or their containers were "
     "recreated.",
     "Restart each node with its data directory, and with the new peer addresses of all members in --members. "
     "A node without that list takes them in --new-addresses NAME=HOST:PORT,... instead. "
     "No data is lost. Never do this with copies of data directories."},
    {FL__CODE_PEER_REFUSED, "problem", "nodes refuse each other",
     "Two nodes run and reach each other, but one refuses the connection, or the TLS handshake fails. The network and "
     "the disks are not the cause. A node that is refused does not count towards a majority.",
     "A node belongs to another cluster, as after a recovery or a restore. Or it has the wrong data directory, "
     "certificate, version or address.",
     "The finding names the reason and its remedy. The logs of both nodes have the reason too."},
    {FL__CODE_BAD_CERTIFICATE, "warning", "a certificate is invalid",
     "The node has started with certificate files that members or clients reject. Or it has refused newer "
     "files, and keeps using the old ones: its next start would load the bad files, or fail.",
     "The certificate lacks a key usage or a host name, is not valid yet, is for another member or cluster, or comes "
     "from another CA.",
     "Replace the files, as the finding describes. The node loads valid files within ten seconds, without a "
     "restart."},
    {FL__CODE_LIMITS_DIFFER, "warning", "the nodes of a cache have different limits",
     "The cluster's maxmemory-policy evicts keys, and maxmemory is at least 10 % lower on one node than on another. "
     "All nodes hold the same keys, so the node with the lowest limit evicts for all.",
     "CONFIG SET maxmemory changes only the node that receives it. Or the limit is a share of the memory, and the "
     "machines differ.",
     "Give all nodes the same maxmemory, with CONFIG SET on each node and in their options."},
    {FL__CODE_ZONE_QUORUM, "warning", "the cluster loses its quorum if one zone fails",
     "Half of the voters or more name the same zone with --zone. If that zone fails, the others are no majority, and "
     "the cluster can neither write nor read until the zone is back. Voters that are down count too.",
     "The nodes were placed in one or two zones. Two zones are never enough: one of them holds half of the voters or more.",
     "Use three zones or more: one voter in each for three voters, at most two in each for five. Replace a voter by a "
     "node in another zone with fairlead member replace (docs/server/zones.md). If the risk is intended, ignore the warning."},
    {FL__CODE_NO_ZONE, "hint", "some voters have no zone",
     "Other voters name their zones. If the voters without a zone are in one of these, or share another one, the "
     "failure of that zone may cost the quorum.",
     "These nodes were started without --zone, or have been down since zones were set.",
     "Restart them with --zone NAME, one after the other."},
    {FL__CODE_PREFERENCE, "warning", "the leadership does not return to a preferred member",
     "The cluster has a preference (fairlead leader prefer), and another node leads. Either no voter matches the "
     "preference, or three transfers or more to each preferred voter have failed or did not last. The cluster works.",
     "The preferred members were removed, or moved to another zone. Or they crash, restart or lose their connections "
     "soon after they take over.",
     "Find the cause with fairlead events, and repair it. Then set the preference again, which resets the wait. Or "
     "prefer other members, or none: fairlead leader prefer --clear."},
    {FL__CODE_WAITING, "problem", "a node has not joined or created a cluster yet",
     "The node was started with --members and an empty directory. It creates a cluster only if all listed nodes "
     "answer and are empty, and joins one only if that has a leader. Until then it waits, and serves no clients.",
     "A listed node is not running or cannot be reached, the nodes have different lists, or the cluster has lost its "
     "quorum. For a few seconds after a start, this is normal.",
     "The finding names what the node waits for. Resolve that, and the node goes on by itself (docs/server/members.md)."},
    {FL__CODE_UNLISTED, "warning", "a node's --members lacks voters",
     "The cluster has voters that this node's list does not name. If all listed nodes lose their data while they "
     "cannot reach those voters, they create a second cluster.",
     "The cluster has grown since the node was started.",
     "Add the voters to --members on this node. The list is read at the node's next start."},
    {FL__CODE_BACKUP_OLD, "warning", "the last good backup is too old, or there is none",
     "The cluster has the setting backup-max-age, and has recorded no verified backup within that time.",
     "The backup job does not run, or fails. Or its user lacks the permission +fairlead|backupstate. Or it writes to a "
     "pipe, and nothing runs `fairlead backup verify --record` on the result.",
     "Read the output of the job, and run it again. If the cluster needs no backups, use CONFIG SET backup-max-age 0."},
    {FL__CODE_LEASES, "warning", "--reads lease is not in full effect",
     "A leader has a lease only if it and a majority of the voters run with --reads lease. "
     "Otherwise reads are still linearizable, but each waits for a round trip.",
     "Some voters were started without the setting, or with a full disk. "
     "Or the promises, which last half an election timeout, end before the next heartbeat is answered.",
     "Restart the voters one at a time, all with the same --reads and --election-timeout. `fairlead doctor` "
     "names a timeout that is long enough. Complete the upgrade: `fairlead upgrade check`."},
    {FL__CODE_PASSWORDS, "warning", "the nodes have different password files",
     "The password of a file takes effect when a majority of the voters runs with it. A replaced password stays "
     "valid while the file of a running data node has it. A node without a file asks for the cluster's password.",
     "A change of the password has not reached all files, or a node was started with a wrong file or with none. "
     "Or an upgrade is not finished.",
     "Give all nodes, including witnesses, the same password in their --password-file. They read a changed file "
     "without a restart."},
    {FL__CODE_HUNG_DISK, "problem", "a disk hangs",
     "A write or sync has made no progress for eight election timeouts, and for four times as long as the last "
     "sync took. The node runs, but stores no entries and casts no votes. It continues when the disk does.",
     "A volume has lost its storage server, the file system is frozen, or the device is failing.",
     "Check the disk and the kernel's messages on that machine. If the disk is lost, replace the node "
     "(docs/server/disks.md)."},
    {FL__CODE_RESTARTS, "warning", "a node keeps restarting",
     "The other members have seen three or more new processes of this node, and none of them ran for a minute. "
     "The finding ends when one does.",
     "The node is killed for lack of memory or by a liveness probe, it crashes, or its disk fails repeatedly.",
     "Read the end of the log of its previous process, and the kernel's messages."},
    {FL__CODE_LOG_MISMATCH, "problem", "two logs have different histories",
     "The two members ignore each other. A majority that agrees goes on. A node outside it serves no client, and "
     "keeps its data: it may have the only copy of acknowledged writes.",
     "Some member, usually not this one, was started from an older copy of its data directory or machine. It had "
     "forgotten votes and entries.",
     "`fairlead log --diff` shows where the logs part. Save the data of the node, then replace it "
     "(docs/server/disks.md)."},
    {FL__CODE_SPARE_PASSWORD, "warning", "a valid password is in no password file",
     "The user default has a password that is in the file of no connected member, or it has nopass despite a file. "
     "This is only a hint if the password ends by itself after --password-overlap, or if no node has a file.",
     "ACL SETUSER, reset-password or CONFIG SET requirepass has set it, or a backup had it. Or a change of the files "
     "was begun with ACL SETUSER, and then given up. Or the nodes were started without their files.",
     "If clients are to use it, write it to all password files. Otherwise revoke it with ACL SETUSER default "
     "'<PASSWORD', or with '!HASH' and a hash from ACL GETUSER default."},
    {FL__CODE_REFUSED_PASSWORD, "warning", "the password in a password file is not valid",
     "The cluster ignores that file. Jobs that use the same password cannot log in.",
     "The password was revoked, and the file is stale or was rolled back. Or the cluster cannot rule that out, because "
     "it does not know all revoked passwords.",
     "Write a valid password to the file. Or, if the file's password is safe, add it with ACL SETUSER default '>PASSWORD'."},
    {FL__CODE_EVICTION_OPTIONS, "warning", "an eviction option is not in effect",
     "--maxmemory-policy and --maxmemory-databases take effect together, when a majority of the voters runs with the "
     "same values. Until then a node whose option says noeviction starts no eviction. This is only a hint if CONFIG "
     "SET has overridden the option.",
     "A change has not reached a majority, or a learner has options of its own. Or an upgrade is not finished.",
     "Give all nodes, including witnesses, the same options, and restart the changed ones one at a time."},
    {FL__CODE_SUCCESSOR, "problem", "the cluster has a successor",
     "The node neither votes nor serves, also after a restart. Its data is untouched.",
     "`fairlead recover` has made a new cluster of another member. That member said so when this node started.",
     "To join the new cluster, start the node with an empty directory. To continue the old cluster instead, stop "
     "the new one, and start the node with --ignore-successor and the id of the new cluster. To back up the old "
     "cluster, recover a copy of the node's directory: `backup save` on the node prints the steps."},
    {FL__CODE_TWO_CLUSTERS, "problem", "two clusters serve",
     "Two clusters of the same nodes both take writes, so their data diverges. `backup save` exits with 5.",
     "The members that seemed lost still ran, or they returned while the recovered node did not answer. Or a backup was restored on several nodes, or beside the old cluster, while they did not reach each other.",
     "Decide which cluster continues. Save a backup of the other one, stop its nodes, and let them join with empty "
     "directories."},
    {FL__CODE_RESTORED_WAITS, "problem", "a restored node does not serve beside another cluster",
     "Each restore or recovery creates a new cluster. Its node does not begin to serve while a node in its list of members has a leader in another cluster, or was restored separately. The other cluster reports this as a warning. The node also waits until it has asked each listed node once; that ends by itself.",
     "The backup was restored on each machine, the old cluster still runs, or a rehearsal has production's list.",
     "Choose the data that continues. Stop all nodes that have other data, move their directories away, and start them with empty ones. For a rehearsal, give the node a list without production's addresses."},
    {FL__CODE_CREATED_TWICE, "problem", "nodes belong to two clusters that have the same id",
     "The cluster was bootstrapped twice. The nodes of the two refuse each other, and clients may reach either. The cluster with the leader need not be the real one.",
     "All nodes were started with empty directories, for example before their volumes were mounted. The new cluster took its id from the certificates or the settings.",
     "The accidental cluster has the newer files \"identity\". Stop all its nodes, and start them with their real directories. Then forbid a second bootstrap: --create-cluster never, or never_bootstraps in a program."},
    {FL__CODE_NAMESAKES, "warning", "two members have the same name",
     "A new node was added to replace a member of its name, and that member runs. The member keeps its vote until the "
     "new node has caught up.",
     "The node was started once without its volume, and then with it. Or two processes have the same --name. Or "
     "`member replace --force` moves the member to another machine.",
     "To keep the original, stop the new node: the leader removes it after five election timeouts. Otherwise wait until "
     "the new node votes, and then stop the original."},
    {FL__CODE_TWO_VOTERS, "warning", "the cluster has only two voters",
     "A majority of two is two. So the cluster is unavailable if either voter fails, and a lost disk needs "
     "`fairlead recover`.",
     "The cluster was created with two nodes, or a voter was removed.",
     "Add a third node, or give a learner a vote: fairlead help member. A node that is in --members only needs to be "
     "started, with an empty directory. In a cluster of `fairlead up`: fairlead up 3."},
    {FL__CODE_MACHINE_FAILS, "problem", "the state machine or the snapshots of a node fail",
     "The node votes and stores the log. While its snapshots fail, its log grows, and its state is compared with no "
     "other. While it cannot load its state, it is suspended: it refuses reads and writes, and leaves the lead to others.",
     "Memory or disk space is short, or the data directory is not writable. In a program that embeds the library, a "
     "callback such as save() or load() fails, hangs or has crashed the process: the finding names it. Timers are "
     "suspended after a skip of a timer, and while the deadline is invalid.",
     "Remove the cause, and keep the data directory. A node tries to load its state again by itself, after a pause of "
     "up to a minute. A failed snapshot is reported until a later one succeeds: fairlead snapshot takes one."},
    {FL__CODE_STANDS_BY, "problem", "a replica stands by",
     "The member votes and stores the log, but runs no write, and its calls wait. Its data is intact. While "
     "another member serves, as during a rollout, this is only a warning.",
     "Its program has another release name than the cluster's, or its trial has not proven that the new build "
     "replays the log to the same state.",
     "Give a majority of the voters one build, which then takes over the state. If the old release was killed while "
     "busy, run it once more on one member. See docs/library/changing-your-program.md."},
    {FL__CODE_VERDICT, "warning", "a replica serves, although its replay was not confirmed",
     "The member's replay has reached another state than its checkpoint has, or the two could not be compared.",
     "The program's writes are not deterministic. Or the program has changed, and has opted out of trials or has "
     "data of an older version of Fairlead. The finding has the member's reason.",
     "Check the data, and follow the finding's advice. See docs/library/changing-your-program.md."},
    {FL__CODE_SCRIPTS_DIFFER, "problem", "the nodes compute Lua scripts differently",
     "The nodes have different hashes for a script with known answers. Every node runs each script, so some scripts "
     "leave them with different data, and an acknowledged write can be missing on the majority. The cluster goes on serving.",
     "Their builds have different processors, compilers or Lua libraries.",
     "Take a snapshot, at which a node with other data than the majority replaces its data. Then give the minority "
     "the majority's build. To change the majority's build, restore a backup: docs/server/installing.md."},
    {FL__CODE_BUILDS_DIFFER, "warning", "replicas serve with different builds",
     "The cluster works. But a new release takes over the state only when a majority of the voters has one build. "
     "If the members' builds differ then too, the rollout cannot complete.",
     "A rollout is unfinished. Or the machines have different versions of Python or of a package, or the class's "
     "module imports a module with each machine's own settings.",
     "Finish the rollout, or remove the differences between the machines. Otherwise set the option build to the "
     "same text on all members. See docs/library/changing-your-program.md."},
    {FL__CODE_CLIENT_PORT, "problem", "the Redis port of a node cannot be reached",
     "The node works with the other members. But most voters, or this command, cannot connect to its Redis port, "
     "although they can connect to that of another node. If the voters see this, the node leaves the leadership to a "
     "voter that they reach. While the node does not lead, this is only a warning.",
     "A firewall blocks the Redis port, but not the peer port. Or the node's --advertise names a host on which its "
     "--listen does not listen.",
     "Open the port to the clients and to the other members, or correct these options. The fault ends by itself within "
     "seconds. If only the clients' network is blocked, the voters see nothing: use `fairlead drain NAME` until then."},
    {FL__CODE_NOT_JOINED, "problem", "a listed node has not joined the cluster",
     "A member's --members names a node that has not joined the cluster, or that still waits for its vote. The cluster "
     "serves, but keeps fewer copies of each write than the list asks for.",
     "After a restore or a recovery, the other nodes were not started, or still have their old directories. Or a new "
     "node was added to the list, and does not run yet.",
     "Start the node with an empty directory, and read its log if it does not join. If the node is not meant to be a "
     "member, delete it from --members, and restart the members one at a time."},
    {FL__CODE_MAYBE_REMOVED, "hint", "a listed node is no member, and may have been removed",
     "A member's --members names a node that is not in the cluster. Only the log shows who was a member before. So a "
     "member that has started from a snapshot may not tell a removed node from one that has never joined. Such a node "
     "does not make the cluster degraded.",
     "The node was removed, and the lists still name it. Or it has not joined yet.",
     "If the node was removed on purpose, delete it from --members. Otherwise start it with an empty directory."},
    {FL__CODE_ARCHIVE_LATE, "warning", "the archive is not up to date",
     "`backup save --follow` tells the node that it asks until when its archive is complete. The newest such date is "
     "more than a minute old, so later writes may not be restorable. If a node does not answer, the archive's age is "
     "unknown, because that node may have a newer date.",
     "The archiver has stopped, or cannot reach the nodes or write its files. Or the cluster has no leader. Or the "
     "archive needs a new backup, as after a gap, and that backup is slow or fails.",
     "Read the output of the archiver, and start it again if it has stopped. If you have stopped it on purpose, restart "
     "the nodes that the finding names, one at a time: a node keeps the date only in memory."},
    {FL__CODE_ARCHIVE_NO_BACKUP, "warning", "the archive has no backup to begin with",
     "`backup save --follow` has asked for log entries, but has reported no backup that leads to them. These entries "
     "cannot be restored without one.",
     "The archiver has just begun, or has had a gap, and still saves the backup. Or the backup fails, for example on a "
     "full disk. Or the archiver has stopped before the backup was complete.",
     "Read the output of the archiver. It repeats a failed backup by itself, after a pause of up to ten minutes."},
    {FL__CODE_ARCHIVE_GAP, "warning", "the archive had a gap within the last day",
     "The archiver needed log entries that no node had any more, and began again with a new backup. The moments between "
     "its last entry and that backup cannot be restored. Earlier and later moments can.",
     "The archiver was stopped, cut off or too slow while the nodes compacted their logs. A node keeps entries for an "
     "archiver only while it has room.",
     "`fairlead backup show DIR` lists the periods that can be restored. Find out from the archiver's output why it fell "
     "behind. A gap cannot be filled, and the finding ends a day after it."},
    {FL__CODE_NOT_CHECKED, "hint", "a node is up, but the command cannot reach its address",
     "The cluster hears from this node, but the command cannot reach its Redis port. Another member forwards the "
     "command's requests to it. If that fails too, the node's disk, memory, "
     "clock and certificates were not checked.",
     "The command runs outside the nodes' network, through a port-forward, a tunnel or a load balancer. Or a firewall "
     "blocks that port, or the node's --advertise is wrong.",
     "If clients cannot reach the node either, check the firewall and --advertise. If the node was not checked, run "
     "the command inside the nodes' network, or add an address of each node to --node."},
    {FL__CODE_OTHER_CLUSTER, "warning", "an address leads to another cluster",
     "Nodes of two clusters answer at the addresses of --node. If both clusters have a leader, commands refuse to "
     "act. If only one has, commands use it, provided that it was restored or recovered from the other one, or the "
     "other one from it, or that it answers at half of the addresses or more. Otherwise they do not act, because the "
     "cluster that you mean may only be in an election. `status` and `doctor` report on one cluster, and name a node "
     "of the other.",
     "A node came back with its data directory from before a recovery or a restore, or was bootstrapped separately. "
     "Or an address is wrong.",
     "Name only nodes of one cluster in --node, and see with `status` which cluster you mean. If a node of the other "
     "one should be a member, stop it, move its directory away, and let it join with an empty one."},
    {FL__CODE_WITNESS_LEADS, "warning", "a witness has led for long",
     "A witness leads only while no data node can, and hands over as soon as one has caught up. This witness has led "
     "for more than 30 election timeouts. Data nodes that work pass each request on to it.",
     "The data nodes are down, damaged or drained, or have full disks. Or one of them still receives a large snapshot. "
     "Or the link between them is down.",
     "Follow the findings about the data nodes. If one of them works, `fairlead leader move NAME` hands over to "
     "it, or says why that fails."},
    {FL__CODE_ONE_DATA_VOTER, "warning", "only one data voter works",
     "A witness votes and stores the log, but serves no clients. So the cluster is unavailable as soon as its last "
     "data voter stops, however many witnesses are up.",
     "The other data voters are down, damaged or still catching up. Or they were removed with --force.",
     "Do not stop that node. Bring another data voter back, or add one."},
    {FL__CODE_WITNESS_SNAPSHOT, "warning", "a witness cannot compact its log",
     "A witness compacts its log only up to a snapshot that it has copied from a data node. Its last copy has failed, "
     "or its log is near the limit. At the limit this is a problem: the log goes on growing, and the witness "
     "refuses writes whenever it has to lead.",
     "The disk of the witness has no space for the snapshot. Or the data nodes have taken no newer snapshot, for "
     "example because their --log-max is larger. Or their snapshots differ, so that the witness copies neither. "
     "Or the witness has the newest snapshot, but single entries are too large for its --log-max.",
     "Free space on the witness, or run `fairlead snapshot`. Give the witness the same --log-max as the data nodes."},
};
/* clang-format on */

const size_t fl__finding_page_count = sizeof fl__finding_pages / sizeof fl__finding_pages[0];
