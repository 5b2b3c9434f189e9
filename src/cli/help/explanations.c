/* explanations.c - the pages of the command line's own codes, for `fairlead explain` and fairlead-errors(7).
 * Those of the findings of `doctor` are in finding_pages.c, and those of the server are in
 * src/server/state/errors.c. */
#include "cli/help/explanations.h"

#include "cli/common/cli.h"
#include "cli/help/finding_pages.h"

/* clang-format off */
static const struct fl_explanation pages[] = {
    {FL__CODE_USAGE, "error", "invalid command line",
     "Nothing was done.",
     "A command or an option is misspelt, an option has no value, or the command takes more or fewer arguments.",
     "List the commands: fairlead help. List the options of one command: fairlead COMMAND --help."},
    {FL__CODE_SETTING, "error", "invalid value of a setting",
     "The message names the setting and where it was given: as an option, as an environment variable or in a "
     "line of the file. It also lists the allowed values. Nothing was done.",
     "A size needs an unambiguous unit (64MiB or 64MB). An address needs a host and a port. A duration needs "
     "a number with ms or s. Numbers have a minimum and a maximum.",
     "Read all about one setting: fairlead config NAME."},
    {FL__CODE_CONFIG_FILE, "error", "the configuration file cannot be used",
     "The file cannot be read, or a line in it is not NAME = VALUE. A node does not start with incomplete "
     "settings, so nothing was done.",
     "The path is wrong, a name is misspelt or appears twice, the file has sections, or it is not encoded in "
     "UTF-8.",
     "Correct the line that the message names. Then test the file: fairlead serve --check --config FILE. The manual "
     "page fairlead.conf(5) describes the file."},
    {FL__CODE_CONTRADICTION, "error", "two settings contradict each other",
     "Each of the two is allowed, but not both together. The message shows both, and where each was given. Nothing "
     "was done.",
     "Often one of them is a default, or an environment variable that was forgotten.",
     "Change one of the two. To see every setting and where it comes from: fairlead serve --check."},
    {FL__CODE_FILE, "error", "a file cannot be used",
     "A file that the command line or a setting names cannot be read or written, or its content cannot be used. "
     "Nothing was done.",
     "The path is wrong, the user who runs fairlead may not read the file, or the content has another form.",
     "If the message names a line, correct that line. Otherwise check the path and the permissions. A password "
     "file must have the password in its first line."},
    {FL__CODE_SERVE, "error", "the node did not start",
     "The message gives the cause. The data in its directory was not changed. If the directory was new, it "
     "may contain the node's identity now.",
     "A port is in use. Or the data directory is used by another process, belongs to another cluster, or is "
     "empty and the node has no --members. Or the node's log is damaged. Or a "
     "memory limit (ulimit -d, ulimit -v, strict overcommit) leaves no room for scripts, or for the "
     "largest command.",
     "Follow the message. To create a cluster, give each member the same --members; "
     "on one machine, use fairlead up. If the log cannot be repaired, you can use a copy "
     "of the data directory, but only one that was made after the node last ran. Never start an older copy: "
     "it lacks the votes and entries that the node has acknowledged since. Without such a copy, replace the "
     "node: start it with an empty directory and --members. See "
     "docs/server/disks.md."},
    {FL__CODE_NO_CLUSTER, "error", "there is no local cluster in the directory",
     "The command works on a cluster that `fairlead up` has created. It finds the cluster by its directory.",
     "The cluster is in another directory. The default is ./fairlead-data, so it depends on the directory in which "
     "you run the command.",
     "Change to the right directory, or name the cluster's directory with --dir PATH. To create a new cluster: "
     "fairlead up."},
    {FL__CODE_NOT_A_CLUSTER, "error", "the directory contains something else",
     "The directory is not empty, and does not belong to a local cluster. Or it does, but the command needs the "
     "data directory of a single node. Nothing was changed.",
     "--dir names the wrong directory.",
     "Choose another directory: --dir PATH."},
    {FL__CODE_STATE_FILE, "error", "the local cluster's state file cannot be used",
     "The file cluster.json in the cluster's directory is damaged, or another version of Fairlead wrote it. The data "
     "of the nodes, which is in the same directory, was not changed.",
     "The file was edited, or an older or newer version of fairlead wrote it.",
     "Use another --dir, or move the directory to another place. Each node in it can still be started alone: "
     "fairlead serve --dir PATH."},
    {FL__CODE_BUSY, "error", "another command is changing this cluster",
     "Only one command at a time can change a local cluster. This one did nothing.",
     "An up, down, start or stop is still running for the same directory.",
     "Wait until it has ended, and try again."},
    {FL__CODE_RUNNING, "error", "running nodes must be stopped first",
     "The command would delete or change data that running nodes use. Nothing was done.",
     "`fairlead up --fresh` or `fairlead recover` was used while nodes of that cluster run.",
     "Stop the nodes first: fairlead down --dir PATH, with the directory that the message names. Then repeat the "
     "command."},
    {FL__CODE_OTHER_SHAPE, "error", "the local cluster has other ports, or already has data",
     "The cluster was created before, and keeps its ports and its data. Nothing was done.",
     "The --port that was given to `fairlead up` is not the one from the first time. Or --restore was given, which "
     "creates a cluster.",
     "To start it as it is, leave --port out: fairlead up --dir PATH, with the directory that the message names. To "
     "delete its data and create a new cluster: fairlead up --fresh --dir PATH. To keep it and create another "
     "cluster, name another directory."},
    {FL__CODE_NO_SUCH_NODE, "error", "the cluster has no node with that name",
     "The message lists the nodes of the cluster. Nothing was done.",
     "The name is misspelt, or it is a node of another cluster.",
     "Use one of the names in the list. You also see them with fairlead status."},
    {FL__CODE_PORT_IN_USE, "error", "a port that a node needs is in use",
     "The node was not started.",
     "Another program or another cluster listens on the port. The message names it, if that is known.",
     "Stop that program, or use other ports: fairlead up --port BASE --dir PATH."},
    {FL__CODE_NODE_DIED, "error", "a node exited during startup",
     "The message shows the last lines of the node's log. Other nodes of the cluster may run.",
     "The log gives the cause. Often the node does not know an option that was given after --, there is no "
     "space in its directory, or its log is damaged.",
     "Correct what the log names, and start the node again. If its data is damaged, move its directory away first: then "
     "it gets all data from the others."},
    {FL__CODE_NOT_STOPPED, "error", "a node did not stop in time",
     "The node was asked to stop, but its process is still there.",
     "Its disk is slow, or does not respond.",
     "Wait, or kill the process with kill -9. Every write that it has acknowledged is safe on its disk."},
    {FL__CODE_NOT_READY, "error", "the nodes run, but were not ready in time",
     "Nothing is lost. The nodes keep running, and may be ready later.",
     "The machine or its disk is slow, the log is long, or too few nodes run for a majority.",
     "Check their progress: fairlead status. To wait longer, add --timeout SECONDS."},
    {FL__CODE_SYSTEM, "error", "the operating system refused an operation",
     "The message names the operation and the cause.",
     "There is not enough memory, there are too many open files, a permission is missing, or a directory cannot be "
     "created.",
     "Correct this, and try again."},
    {FL__CODE_PAGE, "error", "the playground cannot be served",
     "No page is served or exported.",
     "The port is in use, perhaps by another `fairlead learn`. Or the program was built without the part that runs "
     "in browsers: building that part needs clang and lld.",
     "Choose another port: fairlead learn --web HOST:PORT."},
    {FL__CODE_UNREACHABLE, "error", "no node answers",
     "No node could be reached, so the state of the cluster is unknown.",
     "The nodes are down, the address is wrong, or the network does not work. Or the address is that of a node's web "
     "port or peer port. Or the nodes have a password that was not given, or none although one was given.",
     "Follow the message. To start a local cluster: fairlead up. To ask other nodes, name the Redis port of "
     "a running node: --node HOST:PORT, with --password-file FILE if it has a password."},
    {FL__CODE_NODE_REFUSED, "error", "a node returned an error",
     "The node is running, but refused the request. The message shows its reply.",
     "It may need a password, have another version, be busy, or be out of service.",
     "Follow the reply. If it ends with a code, look that code up too: fairlead explain CODE."},
    {FL__CODE_RANGE, "error", "the log has no such entries",
     "The command asked for entries after the end of that node's log.",
     "--first or --last is too large. A node that is behind has fewer entries than the leader.",
     "The message names the last entry: request entries up to that one."},
    {FL__CODE_STORY, "error", "a simulated cluster failed",
     "An invariant of Raft was violated, clients saw a result that is not linearizable, or an expectation of "
     "a scenario failed. With `sim fuzz` it can also mean that no simulation run reached a required coverage "
     "point, or that a rule has judged no run.",
     "If you did not change the program, it has a bug. The simulator exists to find such bugs. The "
     "exception is a stale read with --lease-drift above 10: leases assume less drift, so that is expected.",
     "Replay the same run as often as you like: fairlead sim replay SEED. Minimize it: fairlead sim shrink "
     "SEED. If it is a bug, please report the seed together with the output of `fairlead version`."},
    {FL__CODE_UNKNOWN, "error", "a command's outcome is unknown",
     "The command was sent, but the connection broke or timed out before a reply came. A write may have been "
     "executed, may be executed later, or may never be. It was not sent again. For commands between MULTI "
     "and EXEC, the message states that none of them was executed.",
     "The node was stopped, or the network failed, while the node was processing the command.",
     "Read the keys that the command was to change. Repeat it if the change is not there."},
    {FL__CODE_NO_LEADER, "error", "there is no leader",
     "Nodes answer, but none of them is the leader. So nothing can be written, and only stale reads work.",
     "An election is in progress, or fewer than a majority of the voters are running.",
     "Wait a second. If it persists, check which node is missing: fairlead status."},
    {FL__CODE_LOAD, "error", "the load test could not start",
     "Nothing was sent.",
     "There is not enough memory for so many clients and commands at the same time, or the limit of open files is "
     "lower than the number of clients.",
     "Use a smaller --clients, --depth or --size, or raise the limit on open files (ulimit -n)."},
    {FL__CODE_KEYS_LEFT, "error", "keys of a load test were not removed",
     "The names of these keys begin with bench: or, if they are counters, with bench:n:. They use memory.",
     "The cluster could not write at the end of the test.",
     "Wait until the cluster is healthy. Then remove them: fairlead bench --count 1, with the same --keys (and "
     "--incr) as before."},
    {FL__CODE_LINE, "error", "invalid line at the prompt",
     "The line was not sent. If the message says so, neither were the lines after it.",
     "A quote is not closed, or there is no space after a closing quote. Or commands from a file or a pipe are not "
     "in UTF-8, with LF or CRLF at the ends of lines.",
     "Put a value that contains spaces between \"...\" or '...'. Inside, write a quote as \\\" or \\'. "
     "Between \"...\", write any byte as \\xNN."},
    {FL__CODE_PROTOCOL, "error", "the other side does not speak the Redis protocol",
     "The reply was not in the Redis protocol, so the outcome of the command is unknown.",
     "The address belongs to another program, or it is a node's peer port or web port.",
     "Name the node's Redis port: --node HOST:PORT. You see it with fairlead status."},
    {FL__CODE_MULTI_GONE, "error", "a transaction was lost with its connection",
     "Commands between MULTI and EXEC are queued on the node that received them, and are discarded when the "
     "connection breaks. EXEC was not sent, so none of the commands was executed.",
     "The node stopped or failed, or the network to it failed.",
     "Start again with MULTI. If you used WATCH, repeat it too."},
    {FL__CODE_DATA_LOST, "error", "most nodes have lost their data",
     "So many data directories of the local cluster are missing or empty that the remaining nodes are not a "
     "majority. A node without data gets it from the others, but only a majority is sure to have all "
     "acknowledged writes. The nodes that the command had started were stopped again.",
     "Directories were deleted or moved, or a disk was replaced.",
     "Put the directories back, if they still exist anywhere and their nodes have not run since. Otherwise "
     "continue with the remaining nodes: fairlead recover --dir PATH shows what may be lost, and asks for "
     "confirmation. Then run fairlead up again."},
    {FL__CODE_NOT_LOST, "error", "the cluster needs no recovery",
     "`fairlead recover` makes one node a new cluster, and discards what only the others have. The given "
     "directories are those of a majority, which together have all acknowledged writes. Nothing was "
     "changed.",
     "Enough nodes are left, and they are only stopped.",
     "Start these nodes as usual. The members that are lost can then be replaced: fairlead member replace --help."},
    {FL__CODE_NOT_COPIED, "error", "not all keys were copied",
     "`fairlead import` has copied the keys that it counts. Others are not in the cluster, or are there with another "
     "value. The source was not changed.",
     "The cluster had keys of the same names already, or cannot hold values of that kind or size. Or the "
     "command was stopped, by you or because the source or the cluster did not answer. Or the source uses "
     "commands that Fairlead lacks, or does not allow in functions.",
     "The message names the first keys for each reason. Run the command again with --replace, to overwrite "
     "existing keys, including those that an earlier run has copied. Change code that uses what Fairlead lacks."},
    {FL__CODE_SOURCE, "error", "the source of an import cannot be read",
     "`fairlead import` reads keys from the Redis port of a server, and that server did not answer, or refused. What had "
     "been copied before is in the cluster.",
     "The address or the login is wrong, the server encrypts its connections, it was restarted meanwhile, it is loading or "
     "out of sync, or its Redis Cluster is being resharded. With --follow, keyspace events may be off.",
     "Name the Redis port: fairlead import HOST:PORT. Its login is given with --from-user and "
     "--from-password-file, and --from-tls-ca enables TLS. The user needs the commands INFO, SELECT, SCAN, "
     "DUMP and PTTL."},
    {FL__CODE_BACKUP_KEPT, "error", "an existing file was not replaced by the new backup",
     "`fairlead backup save` has saved and checked a backup, but under another name, which the message gives. The file "
     "that you named is unchanged, because it may be the only copy of some data.",
     "The file is a newer backup than the nodes that answer could give. Or it belongs to another cluster, "
     "such as the one before a restore. Or it is not a backup, or is damaged. Or the cluster has no keys "
     "now, or its nodes have different data.",
     "Compare both files with `fairlead backup show`. If you still need the existing file, move it to another name. If not, "
     "move the new backup over it. After either step, the next run uses the name again. With --into, the new backup has "
     "its usual name, and no old one is removed until you move the named files out of the directory."},
    {FL__CODE_COPY_UNSURE, "error", "the copy may differ from the source",
     "While `fairlead import` ran, something happened in the source that can change keys without keyspace events, or hide "
     "keys from SCAN. The cluster may lack keys, or have keys that the source no longer has.",
     "The source was restarted or resharded, became a replica, lost its master, or loaded its data again. Or "
     "a client used FLUSHALL, FLUSHDB, SWAPDB, DEBUG, CONFIG RESETSTAT or, during --follow, CONFIG SET "
     "there.",
     "Remove the copied keys from the cluster, with FLUSHALL if it has no others. Then run the command again, and keep "
     "failovers and administration tools away from the source until it has ended."},
    /* Why members were not changed. */
    {FL__CODE_NOT_SKIPPED, "error", "the cluster is not past the entry",
     "`fairlead skip` has changed nothing, or has started and not all nodes are past the entry yet. The "
     "message states which.",
     "An entry is skipped only if every node that answers has stopped at it. If a "
     "node does not answer, or had applied the entry, an acknowledged write may be lost, and --force is needed.",
     "Start all nodes, and follow the advice of fairlead doctor. Running the command again "
     "is safe."},
    {FL__CODE_RDB_FILE, "error", "the file to import is incomplete or cannot be read",
     "`fairlead import` checks the whole file before it writes the first key. This file failed the check, so the cluster "
     "is unchanged. Only a file that is shortened during the import leaves some of its keys there.",
     "A download or copy stopped early, or a disk damaged the file. Or it is another kind of file: compressed, a "
     "backup of Fairlead, or one of a newer server. Or it is only a part of an append-only file (AOF), or has a command "
     "that Fairlead lacks.",
     "Copy the file again, unpack it, or save a new one with `redis-cli --rdb FILE`. If a Redis can load the file, "
     "import from that server instead."},
    {FL__CODE_NOT_EXPORTED, "error", "the keys could not be exported",
     "`fairlead export` has stopped, and has written no file. If it wrote to stdout, that output is incomplete. The "
     "cluster is unchanged.",
     "A value has no RDB encoding that all servers read, such as a hash whose fields expire. Or the data comes from a "
     "newer version, the snapshot is damaged, or the largest value does not fit in memory.",
     "With --resp, the command writes commands for `redis-cli --pipe`, which also cover these values. Hashes whose "
     "fields expire then need Redis 7.4 or Valkey 9, or later."},
    {FL__CODE_WATCH_GAP, "error", "the feed no longer has the changes after this position",
     "`fairlead watch` has stopped with exit code 7, because it would otherwise skip changes. All that it has printed "
     "is correct, but a copy that was made from it is out of date.",
     "The feed reached its MAXSIZE before the changes were read, or was trimmed with XTRIM. Or the database was "
     "flushed, one transaction changed more than the feed holds, the feed was created again, or the cluster was "
     "restored or recovered. Or the ID is from another feed.",
     "Start again from the present keys: fairlead watch FEED --list. With --list, the command does this itself "
     "whenever its position is gone. If readers often fall behind, drop the feed and create it with a larger MAXSIZE."},
    {FL__CODE_NO_FEED, "error", "there is no such feed",
     "`fairlead watch` reads a change feed, and the selected database has none of this name.",
     "The feed was never created, was dropped, or is in another database. Or the key is an ordinary key.",
     "FEED LIST shows the feeds of a database, and --database N selects one. An administrator creates a feed with "
     "FEED CREATE NAME PREFIX PREFIX VALUES."},
    {FL__CODE_WATCH_DENIED, "error", "the user may not read the feed or its keys",
     "A node has answered NOPERM to a command of `fairlead watch`.",
     "The user needs XREAD and XINFO STREAM, and read access to the feed's key. --database needs SELECT. --list also "
     "needs SCAN, TYPE and GETRANGE, and read access to all keys under the feed's prefix.",
     "Log in as another user, or have an administrator run the ACL SETUSER command that the message shows."},
    {FL__CODE_EMBEDDED, "error", "this does not apply to an embedded node",
     "The address is the admin port of a program that embeds the library. Nothing was changed.",
     "cli, import, export, watch, bench and the record of backups need the keys of the Fairlead server. snapshot needs "
     "an application with snapshots, and backup save one whose state is in memory.",
     "Use the application's own client for its data. These verbs work on an admin port: status, top, doctor, events, "
     "log, member, leader, drain, snapshot, upgrade, skip and backup save."},
    {FL__CODE_GROUP, "error", "--group is missing, is wrong, or does not apply",
     "A process with many Raft groups has one admin port, and --group ID selects one of its groups. Nothing was "
     "changed.",
     "The option is missing; or that group is not open in the process; or the process is a server, or runs a single "
     "node.",
     "`fairlead status` without --group prints a summary of each process, with the groups that have problems."},
    {FL__CODE_NOT_RESTORABLE, "error", "this state cannot be restored",
     "A restore needs a backup or a snapshot from before the target, and every log entry from there to the target. "
     "It never restores fewer entries than you asked for, so it has written nothing.",
     "The target is before the oldest backup, or after the newest entry. Or a file is missing or damaged, or the archiver "
     "has missed entries. Or the directory has files of several clusters.",
     "The error names the nearest entries that can be restored. `fairlead backup show DIR` lists all periods. Put missing "
     "files back, or choose a cluster with --cluster."},
    {FL__CODE_NOT_FOLLOWED, "error", "the archive cannot be continued",
     "`fairlead backup save --follow` has stopped. The entries that it has archived stay valid, and the cluster is not "
     "affected.",
     "The archive's disk is full or has failed, or another process follows into the same directory. Or the nodes "
     "refuse this user. Or the cluster has the id of the archive's cluster, but other entries: "
     "it was created again, or all its nodes got older copies of their disks.",
     "Remove the cause that the error names, and start the command again. It continues where it has stopped, or else "
     "begins again with a new backup. For a cluster with other entries, name a new directory."},
    {FL__CODE_TOO_OLD, "error", "a node runs a version before 0.11.0",
     "A release talks only to the previous release. Of an older node, this program shows the version, and nothing about its "
     "health. The node may work well. Unless a newer node leads, the program does not act on the cluster.",
     "An upgrade has left out version 0.11.0. Or only this program was upgraded, and not the nodes.",
     "If a newer node leads, start the old nodes with its version. Otherwise, unless a node of this version has led, run the "
     "old version on all nodes, upgrade them to 0.11.0 one at a time, run `fairlead upgrade finish`, and then upgrade to this "
     "version; or stop all nodes, copy their directories, and start all with this version. See docs/server/upgrades.md."},
    {FL__CODE_CHANGE_BUSY, "error", "another membership change is in progress",
     "The cluster makes one membership change at a time. This command changed nothing.",
     "A node was added or replaced a short while ago, and is still catching up; or another command is "
     "running.",
     "Check its progress: fairlead member list. Then repeat the command. If the new node is lost, remove it: "
     "fairlead member remove NAME."},
    {FL__CODE_CHANGE_NO_QUORUM, "error", "no majority of the voters is connected",
     "The leader is not connected to a majority of the current voters, or of the voters after the change. So "
     "the change could not be completed, and might stop all writes. Nothing was changed.",
     "Nodes are down, or partitioned from the leader.",
     "Start the nodes that are down: fairlead status names them."},
    {FL__CODE_CHANGE_WEAKENS, "error", "the cluster would tolerate fewer failures",
     "The message counts the voters, those that are connected, and those that are needed, now and after the change. "
     "Nothing was changed.",
     "A node that is added counts as a voter, and so does one that is down: with a fourth voter three are "
     "needed instead of two. A node that is removed can no longer make up for one that fails.",
     "If a node is lost, replace it with the new one: fairlead member replace OLD NEW HOST:PORT. To shrink "
     "the cluster, use --force."},
    {FL__CODE_CHANGE_NO_VOTER, "error", "no voter would be left",
     "A cluster needs at least one voter. Nothing was changed.",
     "The command would remove the last voter, or replace it with a learner.",
     "To shut a cluster down, stop its nodes."},
    {FL__CODE_CHANGE_IS_UP, "error", "the node to be replaced is running",
     "The leader is connected to the node that would be replaced. Nothing was changed.",
     "The name is another node's, or the node that was lost is back.",
     "See which nodes are up: fairlead status. To replace a running node, use --force."},
    {FL__CODE_CHANGE_NO_MEMBER, "error", "there is no such member",
     "The cluster has no member of that name. Nothing was changed.",
     "The name is misspelt, or the node was removed before.",
     "List the members: fairlead member list."},
    {FL__CODE_CHANGE_EXISTS, "error", "another member has this name or this address",
     "Each member needs a unique name and peer address. Nothing was changed.",
     "Often a node has lost its disk, and returns under its old name.",
     "To replace its old identity, start the node with an empty directory and --members, or run: "
     "fairlead member replace NAME NAME HOST:PORT. Otherwise choose another name or port."},
    {FL__CODE_CHANGE_TOO_MANY, "error", "the cluster has the maximum number of members",
     "A cluster has at most 16 members. Nothing was changed.",
     "Each write goes to every member, so more of them make a cluster slower, and hardly safer.",
     "Remove a member first: fairlead member remove NAME."},
    {FL__CODE_CHANGE_UNREACHABLE, "error", "no joining node was found at the address",
     "The leader found no new node at the address. Nothing was changed.",
     "The node does not run, the address is not that of its peer port, a firewall is between them, or the node was not "
     "started to join this cluster.",
     "Start the node with an empty data directory, and with --members, which lists the members and the new node. "
     "The node then joins by itself (docs/server/members.md)."},
    {FL__CODE_CHANGE_OTHER, "error", "another node answers at the address",
     "A node with another name, or of another cluster, answers at the address. Nothing was changed.",
     "The address is that of another node, or the new node was started with another --name, or for another cluster.",
     "Correct the name or the address. A node that belongs to another cluster needs an empty data directory."},
    {FL__CODE_CHANGE_USED, "error", "the new node already has a log",
     "Only a node without data can join: its entries could conflict with the cluster's log. Nothing was "
     "changed.",
     "Its data directory was used before, perhaps as a member that was removed.",
     "Stop the node, and start it with an empty data directory and --members."},
    {FL__CODE_CHANGE_VERSION, "error", "a node's version does not support this",
     "The cluster's level does not allow this change, or the new node cannot run at that level. Nothing was changed.",
     "An upgrade is not complete, or the new node is older than the cluster.",
     "Start the new node with the leader's version. fairlead upgrade check shows whether an upgrade is incomplete."},
    {FL__CODE_CHANGE_SCRIPTS, "error", "the new node computes Lua scripts differently",
     "Every node runs each script, so the new node could get other data than the members. Nothing was changed.",
     "Its build has another processor, compiler or Lua than the leader's. At its start, each node runs a script with "
     "known answers; the members compare its hash.",
     "Start the node with the build that the leader runs. If the cluster uses no scripts or functions, --force adds it."},
    {FL__CODE_CHANGE_DATA_VOTERS, "error", "a witness needs two voters with data",
     "A witness votes, but serves no clients. Beside a single data voter it adds no tolerance, because the "
     "cluster stops with that voter. Nothing was changed.",
     "The command would remove a data voter, or replace it with a witness or a learner. Or a witness is to be "
     "added before the second data node votes, as after a restore.",
     "Add a data node first, and wait until it votes: fairlead member list. To shrink the cluster, remove the "
     "witness first. --force lets the second data voter go, but never the last one."},
    {FL__CODE_CHANGE_WITNESS, "error", "the witness cannot be added",
     "A witness votes, and keeps a copy of another member's snapshot file. Nothing was changed.",
     "The cluster's state machine has no snapshot functions, or keeps its state on disk; so it has no such "
     "files. Or the command has --learner, and a learner never votes.",
     "Add a data node instead of the witness. If --learner is the cause, leave it out."},
};
/* clang-format on */

/* The command line's pages are numbered through both tables. NULL: `place` is beyond the last one. */
static const struct fl_explanation *page_at(size_t place)
{
    const size_t error_count = sizeof pages / sizeof pages[0];
    if (place < error_count)
        return &pages[place];
    return place - error_count < fl__finding_page_count ? &fl__finding_pages[place - error_count] : NULL;
}

const struct fl_explanation *fl__explanation(uint32_t code)
{
    const struct fl_explanation *page;
    for (size_t k = 0; (page = page_at(k)) != NULL; k++) {
        if (page->code == code)
            return page;
    }
    return fl_explain(code);
}

const struct fl_explanation *fl__explanation_after(uint32_t code)
{
    const struct fl_explanation *page, *next = fl_explain_after(code);
    for (size_t k = 0; (page = page_at(k)) != NULL; k++) {
        if (page->code > code && (next == NULL || page->code < next->code))
            next = page;
    }
    return next;
}
