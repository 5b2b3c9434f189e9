/* The fields of a node's status: the JSON of FAIRLEAD STATUS and /status.json. This list is the only one.
 * The writers (status_json.c of admin/monitor and of server/monitor), the program's reader
 * (cli/query/status_reply.c) and the reader's structs (cli/query/survey.h) are all made from it. A row is
 *
 *     NODE(type, member of the reader's struct, name in the JSON, the writer's expression for the value)
 *
 * The type is uint64_t, bool or an array of char. WHEN(condition) before a row leaves the field out unless the
 * condition holds. A field that is absent, as on an older node, reads as 0, false or "". Names and meanings
 * never change, because programs and nodes of different versions work together.
 *
 * A file defines one of NODE, VITAL and MEMBER, and includes this list, which undefines the macro again. Only
 * the writer evaluates the expressions and defines WHEN. The nested fields "members", "jobs", "ancestors" and
 * "preference" are lists, which have their own writers.
 *
 * Each part has the rows of all nodes first, and then those that only a server has. The library's writer defines
 * ONLY_COMMON, and its `overview` is a struct fl__node_overview. The server's defines ONLY_SERVER. */
#ifndef WHEN
#define WHEN(condition)
#endif

/* The node's identity and its state in Raft. They are members of struct fl__view.
 * The expressions use `overview` and `node` (struct fl_node_status). */
#ifdef NODE
#ifndef ONLY_SERVER
NODE(char[FL_NAME_MAX], name, "name", node->name)
NODE(char[24], id, "id", ID_TEXT(node->id))
/* All zeros until a new node has learned its cluster. The reader makes that "". */
NODE(char[33], cluster_id, "cluster_id", FL__ID_TEXT(node->cluster_id))
/* Tells apart two clusters that were bootstrapped with the same id. */
WHEN(node->lineage != 0)
    NODE(char[24], lineage, "lineage", ID_TEXT(node->lineage))
NODE(char[24], version, "version", overview->version)
/* The name of the state machine; empty: it has none. */
NODE(char[FL_NAME_MAX], application, "application", overview->application)
/* A program embeds the node. Its state is in "memory" with snapshots, on "disk", or has "none" of the two. */
WHEN(overview->state_kind[0] != '\0')
    NODE(bool, is_embedded, "embedded", true)
WHEN(overview->state_kind[0] != '\0')
    NODE(char[8], state_kind, "state", overview->state_kind)
/* The id of the group, in a process that has many. */
WHEN(overview->group[0] != '\0')
    NODE(char[24], group, "group", overview->group)
NODE(char[16], role, "role", fl__role_text(node->role))
/* It votes and stores the log, but has no state and no address for clients: see host/witness/witness.h. */
WHEN(node->is_witness)
    NODE(bool, is_witness, "witness", true)
NODE(uint64_t, term, "term", node->term)
NODE(char[FL_NAME_MAX], leader, "leader", fl__overview_leader(node))
NODE(bool, founded, "founded", node->founded)
NODE(bool, ready, "ready", node->ready)
/* The words of its faults (faults.inc), and why it is not ready. */
NODE(char[256], fault_words, "faults", fl__faults_print(node->faults, (char[FL__FAULT_WORDS_SIZE]){0}))
WHEN(!node->ready)
    NODE(char[64], unready, "unready", fl__overview_why_unready(overview))
NODE(bool, damaged, "damaged", node->damaged)
NODE(char[256], damage, "damage", node->damage)
/* The cause of "damaged" is that its log or its snapshots are damaged or incomplete. */
WHEN(fl__faults_first(node->faults, FL__SHOW_STATE) == fl__fault_row(FL__NODE_FAULT_DATA_DAMAGED))
    NODE(bool, is_data_damaged, "data_damaged", true)
WHEN(node->log_mismatch != 0)
    NODE(uint64_t, log_mismatch, "log_mismatch", node->log_mismatch)
/* The disk is sound: the node is "damaged" only because the other members refuse it. */
NODE(bool, is_refused, "refused", node->is_refused)
/* The entry after which a majority had another state, while this one is quarantined; and the number of
 * quarantines since the process started. */
WHEN(node->outvoted != 0)
    NODE(uint64_t, outvoted, "outvoted", node->outvoted)
WHEN(overview->events.counts[FL_NODE_OUTVOTED] != 0)
    NODE(uint64_t, quarantines, "quarantines", overview->events.counts[FL_NODE_OUTVOTED])
/* A second cluster exists beside this one: see enum fl_succession. */
WHEN(node->succession != FL_SUCCESSION_NONE)
    NODE(char[33], other_cluster_id, "other_cluster_id", FL__ID_TEXT(node->other_cluster_id))
WHEN(node->succession != FL_SUCCESSION_NONE)
    NODE(char[FL_NAME_MAX], other_member, "other_member", node->other_member)
WHEN(node->succession != FL_SUCCESSION_NONE)
    NODE(char[24], succession_word, "succession", succession_words[node->succession])
/* With a list of members: why the node is not a member yet, or does not serve its restored data. */
NODE(char[512], waiting, "waiting", overview->waiting)
/* Whether the node was started with a list of members: "given" or "none". Absent: that is not known. */
WHEN(overview->list.is_known)
    NODE(char[8], member_list, "member_list", overview->list.has_list ? "given" : "none")
/* The listed nodes that have not joined, and those that either were removed or have not joined. */
WHEN(overview->list.not_joined[0] != '\0')
    NODE(char[512], not_joined, "not_joined", overview->list.not_joined)
WHEN(overview->list.maybe_removed[0] != '\0')
    NODE(char[512], maybe_removed, "maybe_removed", overview->list.maybe_removed)
/* Before it serves, the node asks other nodes whether a second cluster exists. */
WHEN(node->is_asking)
    NODE(bool, is_asking, "asking", true)
/* The entry at which the node has stopped; 0: none. */
NODE(uint64_t, fatal, "fatal", node->fatal)
NODE(bool, fatal_was_applied, "fatal_was_applied", node->fatal_was_applied)
NODE(bool, fatal_is_tick, "fatal_is_tick", node->fatal_is_tick)
NODE(uint64_t, skipped, "skipped", node->skipped)
NODE(uint64_t, last, "last", node->last)
NODE(uint64_t, durable, "durable", node->durable)
NODE(uint64_t, commit, "commit", node->commit)
NODE(uint64_t, applied, "applied", node->applied)
NODE(uint64_t, log_size, "log_size", node->log_size)
NODE(uint64_t, pending, "pending", node->pending)
/* The level that the node uses, and the highest that it knows. */
NODE(uint64_t, level, "level", node->level)
NODE(uint64_t, level_known, "level_known", node->level_known)
NODE(char[FL_NAME_MAX + 64], health, "health", health)
/* The addresses on which the node listens. */
NODE(char[FL_ADDRESS_MAX], listen, "listen", overview->listen)
NODE(char[FL_ADDRESS_MAX], peer_listen, "peer", overview->peer)
/* Where members reach the node. fl__survey_choose_peers() may replace it by the address that they use. */
NODE(char[FL_ADDRESS_MAX], peer, "advertise", overview->advertise)
WHEN(overview->placement.zone[0] != '\0')
    NODE(char[FL_NAME_MAX], own_zone, "zone", overview->placement.zone)
/* "log" or "disk": the node refuses writes while it leads. */
NODE(char[8], full, "full", full_text(node->log_room))
/* Which disks these are, as a sentence: on a leader they may be those of other members. */
WHEN(node->log_room == FL_ENOSPC)
    NODE(char[256], full_disks, "full_disks", full_disks)
/* On a leader: the follower whose slow applying makes it hold writes back. */
WHEN(node->held_back_by != 0)
    NODE(char[FL_NAME_MAX], held_back_by, "held_back_by", fl__overview_held_back_by(node))
/* The node takes no clients. */
NODE(bool, drained, "drained", overview->is_drained)
NODE(uint64_t, compacted, "compacted", node->compacted)
NODE(uint64_t, snapshot, "snapshot", node->snapshot)
NODE(uint64_t, snapshot_size, "snapshot_size", node->snapshot_size)
/* The newest snapshot that was too damaged to load, since the process started; 0: none. */
NODE(uint64_t, unusable_snapshot, "snapshot_unusable", node->unusable_snapshot)
NODE(bool, is_snapshot_due, "snapshot_due", node->snapshot_is_due)
NODE(uint64_t, snapshots_failed, "snapshots_failed", overview->events.counts[FL_NODE_SNAPSHOT_FAILED])
/* The operation and the error of the last failure to save or receive a snapshot, until a later success. */
WHEN(overview->events.snapshot_failure[0] != '\0')
    NODE(char[192], snapshot_failure, "snapshot_failure", overview->events.snapshot_failure)
/* What the node knows of its state machine: see host/common/machine_report.h. */
WHEN(overview->machine.has_version)
    NODE(uint64_t, application_version, "application_version", overview->machine.version)
WHEN(overview->machine.script_hash != 0)
    NODE(uint64_t, script_hash, "script_hash", overview->machine.script_hash)
WHEN(overview->machine.snapshot_failed != 0)
    NODE(uint64_t, snapshot_failed, "snapshot_failed", overview->machine.snapshot_failed)
WHEN(overview->machine.snapshot_varies)
    NODE(bool, snapshot_varies, "snapshot_varies", true)
WHEN(overview->machine.snapshot_checksum[0] != '\0')
    NODE(char[40], snapshot_checksum, "snapshot_checksum", overview->machine.snapshot_checksum)
WHEN(overview->machine.lacks_space)
    NODE(bool, snapshot_lacks_space, "snapshot_lacks_space", true)
WHEN(overview->machine.callback_us != 0)
    NODE(char[16], callback, "callback", overview->machine.callback)
WHEN(overview->machine.callback_us != 0)
    NODE(uint64_t, callback_us, "callback_us", overview->machine.callback_us)
WHEN(overview->machine.problem[0] != '\0')
    NODE(char[192], machine_problem, "machine_problem", overview->machine.problem)
WHEN(overview->machine.differs != 0)
    NODE(uint64_t, results_differ, "results_differ", overview->machine.differs)
WHEN(overview->machine.differs != 0)
    NODE(char[128], results_detail, "results_detail", overview->machine.differs_detail)
WHEN(overview->machine.differences.count != 0)
    NODE(uint64_t, results_count, "results_count", overview->machine.differences.count)
WHEN(overview->machine.differences.count != 0)
    NODE(uint64_t, results_last, "results_last", overview->machine.differences.last)
WHEN(overview->machine.is_timer_skipped)
    NODE(bool, is_timer_skipped, "timer_skipped", true)
WHEN(overview->machine.is_deadline_invalid)
    NODE(bool, is_deadline_invalid, "deadline_invalid", true)
WHEN(overview->machine.is_in_doubt)
    NODE(bool, is_in_doubt, "in_doubt", true)
WHEN(overview->machine.has_stopped)
    NODE(bool, fatal_is_difference, "fatal_is_difference", true)
WHEN(overview->machine.overruled != 0)
    NODE(uint64_t, overruled, "overruled", overview->machine.overruled)
WHEN(overview->machine.build[0] != '\0')
    NODE(char[64], build, "build", overview->machine.build)
WHEN(overview->machine.verdict[0] != '\0')
    NODE(char[16], verdict, "verdict", overview->machine.verdict)
WHEN(overview->machine.verdict_detail[0] != '\0')
    NODE(char[192], verdict_detail, "verdict_detail", overview->machine.verdict_detail)
WHEN(overview->machine.awaits[0] != '\0')
    NODE(char[512], awaits, "awaits", overview->machine.awaits)
WHEN(overview->machine.cut_at != 0)
    NODE(uint64_t, cut_at, "cut_at", overview->machine.cut_at)
WHEN(overview->machine.checkpoint != 0)
    NODE(uint64_t, checkpoint, "checkpoint", overview->machine.checkpoint)
/* The node refuses requests because of its state machine, or stands by. It votes, and its disk is sound. */
WHEN(fl__faults_is_suspended(node->faults))
    NODE(bool, is_suspended, "suspended", true)
/* Why the node does not use newer certificate files. */
NODE(char[768], certificate_refused, "certificate_refused", overview->certificate_refused)
#endif
#ifndef ONLY_COMMON
/* The voters that its list lacks. */
NODE(char[512], unlisted, "unlisted", overview->unlisted)
/* Memory has run out within an entry, since the process started. */
NODE(bool, is_out_of_memory, "out_of_memory", overview->broken)
/* The level in force at the last applied entry; 0: not known. */
NODE(uint64_t, applied_level, "applied_level", overview->applied_level)
/* The entry in which the node has paused (0: none), and how long ago that entry began. */
NODE(uint64_t, applying, "applying", overview->applying)
NODE(uint64_t, applying_us, "applying_us", overview->applying_us)
NODE(uint64_t, pid, "pid", overview->process_id)
NODE(char[FL_ADDRESS_MAX], web, "web", overview->web)
NODE(bool, has_https, "https", overview->web_has_https)
/* So many clients of a drained node are still connected. */
NODE(uint64_t, clients_left, "clients_left", overview->clients_left)
/* The certificate that expires first; whether it is a CA's, or that of --tls-clients-cert. */
NODE(char[192], expiring, "certificate_expiring", overview->validity.earliest.expiring)
NODE(bool, is_expiring_ca, "certificate_expiring_ca", overview->validity.earliest.is_ca)
NODE(bool, is_expiring_for_clients, "certificate_expiring_clients", overview->validity.earliest.is_for_clients)
/* Why no client can connect: the certificate is not valid yet, or else it has expired. */
NODE(char[256], certificate_problem, "certificate_problem", overview->validity.problem)
NODE(bool, is_certificate_early, "certificate_early", overview->validity.is_early)
/* What else is wrong with the certificate files in use. */
NODE(char[768], certificate_fault, "certificate_fault", overview->tls_faults.in_use)
#endif
#undef NODE
#endif

/* The node's machine, load and settings. They are members of struct fl__vitals.
 * The expressions use the same variables. A witness leaves out those that only a server has. */
#ifdef VITAL
#ifndef ONLY_SERVER
VITAL(char[24], boot, "boot", ID_TEXT(node->boot))
VITAL(uint64_t, uptime_us, "uptime_us", overview->uptime_us)
/* The node's wall clock; on a leader also the cluster's date at the same moment. */
VITAL(uint64_t, wall_us, "wall_us", overview->wall_us)
WHEN(node->leader_wall_us != 0)
    VITAL(uint64_t, log_us, "log_us", node->leader_wall_us)
VITAL(uint64_t, syncs, "syncs", node->sync_time.count)
VITAL(uint64_t, sync_p50_us, "sync_p50_us", percentile(&node->sync_time, 50))
VITAL(uint64_t, sync_p99_us, "sync_p99_us", percentile(&node->sync_time, 99))
/* How long the last sync took, how long a running one has taken so far, and whether that one hangs. */
VITAL(uint64_t, sync_us, "sync_us", node->sync_us)
VITAL(uint64_t, sync_wait_us, "sync_wait_us", node->sync_wait_us)
VITAL(bool, is_disk_hung, "disk_hung", node->is_disk_hung)
/* A write or a sync has failed: the node is "damaged" until a restart. */
VITAL(bool, has_disk_failed, "disk_failed", node->disk_error != FL_OK)
/* The cause is that its files were deleted, moved, replaced or overwritten. */
VITAL(bool, has_lost_files, "files_deleted", node->disk_error == FL_ENOENT || node->disk_error == FL_ESTALE)
/* These files are back and intact, and the node has yet to be opened again. */
VITAL(bool, has_files_back, "files_returned", node->disk_error == FL_ESTALE)
/* By how much slow disks extend the deadlines of requests at present. */
VITAL(uint64_t, deadline_extension_us, "deadline_extension_us", overview->deadline_extension_us)
/* A command or a read has just timed out, or a read has waited for half of its time. */
WHEN(overview->has_timeouts || node->read_delay != FL_READ_NOT_DELAYED)
    VITAL(bool, has_late_requests, "requests_late", true)
VITAL(uint64_t, commit_p99_us, "commit_p99_us", percentile(&node->commit_time, 99))
VITAL(uint64_t, log_used, "log_used", node->log_used)
VITAL(uint64_t, log_max, "log_max", overview->log_max)
/* The number of terms in which the log has entries. */
VITAL(uint64_t, terms, "terms", node->terms)
VITAL(uint64_t, election_timeout_us, "election_timeout_us", overview->election_timeout_us)
VITAL(uint64_t, heartbeat_us, "heartbeat_us", overview->heartbeat_us)
/* The length of the node's promises for lease reads (0: it gives none), and whether it holds a lease now. */
VITAL(uint64_t, lease_us, "lease_us", node->lease_us)
VITAL(bool, has_lease, "has_lease", node->lease_left_us > 0)
/* When the last scrub ended, and how many damaged parts it found. */
VITAL(uint64_t, scrubbed_us, "scrubbed_us", node->scrubbed_us)
VITAL(uint64_t, scrub_found, "scrub_found", node->scrub_found)
/* When the node last found damage (0: never), how much it has repaired, and the first entry that it lacks. */
VITAL(uint64_t, damaged_us, "damaged_us", overview->events.damaged_us)
VITAL(uint64_t, mended, "mended", node->mended)
VITAL(uint64_t, unreadable, "unreadable", node->unreadable)
VITAL(uint64_t, snapshots_size, "snapshots_size", node->snapshots_size)
/* Free bytes on the data disk; 0: not known. */
VITAL(uint64_t, disk_free, "disk_free", overview->disk_free)
/* Seconds since 1970; 0: the node has no certificate. */
VITAL(uint64_t, certificate_expires_s, "certificate_expires_s", overview->certificate_expires_s)
/* An archiver (`backup save --follow`) has asked this process for entries. It has last said that its archive is
 * complete until this date (0: the archive has no backup), and had a gap at that one (0: it had none).
 * Another node has newer dates if the archiver has moved on to that node. */
WHEN(overview->has_archiver)
    VITAL(bool, has_archiver, "archiver", true)
WHEN(overview->has_archiver)
    VITAL(uint64_t, archive_complete_us, "archive_complete_us", overview->archive.complete_us)
WHEN(overview->has_archiver)
    VITAL(uint64_t, archive_gap_us, "archive_gap_us", overview->archive.gap_us)
#endif
#ifndef ONLY_COMMON
VITAL(uint64_t, clients, "clients", overview->counts.clients)
VITAL(uint64_t, clients_max, "clients_max", overview->clients_max)
VITAL(uint64_t, clients_refused, "clients_refused", overview->clients_refused)
VITAL(uint64_t, commands, "commands", overview->counts.commands)
/* Of the last second. FAIRLEAD VIEW uses the same names. */
VITAL(uint64_t, writes, "writes", overview->writes.per_second)
VITAL(uint64_t, writes_p99_us, "writes_p99_us", overview->writes.p99_us)
VITAL(uint64_t, reads, "reads", overview->reads.per_second)
VITAL(uint64_t, reads_p99_us, "reads_p99_us", overview->reads.p99_us)
VITAL(uint64_t, keys, "keys", overview->counts.keys)
VITAL(uint64_t, memory, "memory", overview->counts.memory)
VITAL(uint64_t, memory_max, "memory_max", overview->memory_max)
/* The bytes that maxmemory 100% means; 0: not known. */
VITAL(uint64_t, memory_room, "memory_room", overview->memory_room)
VITAL(char[24], policy, "maxmemory_policy", fl__policy_name(overview->eviction_policy))
VITAL(char[48], evicted_databases, "maxmemory_databases", databases)
/* Whether the policy evicts, how many keys it has evicted since the start, and how many it may evict. */
VITAL(bool, evicts, "evicts", fl__policy_evicts(overview->eviction_policy))
VITAL(uint64_t, evicted, "evicted", overview->evicted)
VITAL(uint64_t, evictable, "evictable", overview->evictable)
VITAL(uint64_t, users, "users", overview->users)
/* The default user has the password of the files; or it needs none, and this node has no file. */
VITAL(bool, has_file_password, "file_password", overview->passwords.is_from_file)
/* A client of this node needs a password to log in as the default user; that user has the flag nopass. */
VITAL(bool, needs_password, "needs_password", overview->passwords.is_needed)
VITAL(bool, has_nopass, "nopass", overview->passwords.has_nopass)
/* The cluster has never had a password, so a node without a password file needs no login. */
VITAL(bool, has_never_had_password, "never_had_password", overview->passwords.has_never_had_one)
/* One of its passwords is valid because a majority of the voters had it in their files. */
VITAL(bool, has_agreed_password, "agreed_password", overview->passwords.has_agreed)
/* How many of its passwords were added by ACL SETUSER, and are in the file of no connected member; and how many
 * were replaced in the files, are still valid, and are in the file of no connected data node. */
VITAL(uint64_t, spare_added_count, "spare_added_passwords", overview->passwords.spare_added_count)
VITAL(uint64_t, spare_leaving_count, "spare_leaving_passwords", overview->passwords.spare_leaving_count)
/* The date of the last good backup, and the limit for its age; 0: there is none. */
VITAL(uint64_t, backup_date_s, "backup_date_s", overview->backup_date_s)
VITAL(uint64_t, backup_max_age_s, "backup_max_age_s", overview->backup_max_age_s)
#endif
#undef VITAL
#endif

/* One element of "members": a member as this node sees it. The expressions also use `peer` (struct
 * fl_node_peer), `placement` (struct fl_member_placement), `loss` (struct fl__loss), `handshake`, `match`,
 * and `values` (struct fl__values_status). */
#ifdef MEMBER
#ifndef ONLY_SERVER
MEMBER(char[FL_NAME_MAX], name, "name", peer->member.name)
MEMBER(char[24], id, "id", ID_TEXT(peer->member.id))
/* Its peer address, and the address of its Redis port or admin port. */
MEMBER(char[FL_ADDRESS_MAX], address, "address", peer->member.address)
MEMBER(char[FL_ADDRESS_MAX], client, "client", client_address(overview, peer))
MEMBER(bool, voter, "voter", peer->voter)
MEMBER(char[12], kind, "kind", kind_text(peer->kind))
WHEN(peer->self ? node->is_witness : peer->member.is_witness)
    MEMBER(bool, is_witness, "witness", true)
MEMBER(bool, wants_vote, "wants_vote", peer->wants_vote)
/* The member of the same name whose place it is to take. */
WHEN(peer->replaces != 0)
    MEMBER(char[24], replaces, "replaces", ID_TEXT(peer->replaces))
MEMBER(bool, self, "self", peer->self)
MEMBER(bool, up, "up", peer->up || peer->self)
/* It is connected, but this node has heard nothing from it for too long. */
WHEN(peer->is_silent)
    MEMBER(bool, is_silent, "silent", true)
WHEN(node->role == FL_LEADER)
    MEMBER(uint64_t, match, "match", match)
WHEN(node->role == FL_LEADER)
    MEMBER(uint64_t, next, "next", peer->self ? node->last + 1 : peer->next)
WHEN(node->role == FL_LEADER)
    MEMBER(uint64_t, lag, "lag", node->last > match ? node->last - match : 0)
/* The leader repairs it with entries: see struct fl__repair_progress. */
WHEN(overview->repairs[place].total != 0)
    MEMBER(uint64_t, repair_done, "repair_done", overview->repairs[place].done)
WHEN(overview->repairs[place].total != 0)
    MEMBER(uint64_t, repair_total, "repair_total", overview->repairs[place].total)
WHEN(overview->repairs[place].total != 0)
    MEMBER(uint64_t, repair_time_us, "repair_time_us", overview->repairs[place].time_us)
MEMBER(uint64_t, round_trip_us, "round_trip_us", peer->round_trip_us)
/* How often it has restarted since it last ran for a minute. */
WHEN(overview->restarts.members[place].count > 0)
    MEMBER(uint64_t, restarts, "restarts", overview->restarts.members[place].count)
MEMBER(uint64_t, level_known, "level_known", peer->level_known)
MEMBER(bool, drained, "drained", peer->is_drained)
/* The entry after which the two states were last compared, and the one after which they differed; 0: none. */
WHEN(!peer->self)
    MEMBER(uint64_t, compared, "compared", peer->compared)
WHEN(!peer->self)
    MEMBER(uint64_t, diverged, "diverged", peer->diverged)
WHEN(placement->zone[0] != '\0')
    MEMBER(char[FL_NAME_MAX], zone, "zone", placement->zone)
/* A preferred leader, and how many transfers to it did not last. The leader adds what delays the next one. */
WHEN(placement->is_preferred)
    MEMBER(bool, is_preferred, "preferred", true)
WHEN(placement->is_preferred)
    MEMBER(uint64_t, attempts, "attempts", placement->attempts)
WHEN(placement->is_preferred && placement->obstacle != FL_OBSTACLE_UNKNOWN)
    MEMBER(char[16], obstacle, "obstacle", obstacle_words[placement->obstacle])
WHEN(placement->is_preferred && placement->obstacle != FL_OBSTACLE_UNKNOWN)
    MEMBER(uint64_t, wait_us, "wait_us", placement->wait_us)
/* When it was found to lack entries that it had acknowledged, and its last entry before and at that time. */
WHEN(loss != NULL)
    MEMBER(uint64_t, lost_us, "lost_us", loss->wall_us)
WHEN(loss != NULL)
    MEMBER(uint64_t, lost_had, "lost_had", loss->had)
WHEN(loss != NULL)
    MEMBER(uint64_t, lost_has, "lost_has", loss->has)
/* Why it is not connected although it runs: two values of enum fl_refusal, and a failed TLS handshake. */
WHEN(peer->refuses != FL_REFUSAL_NONE)
    MEMBER(uint64_t, refuses, "refuses", peer->refuses)
WHEN(peer->is_refused != FL_REFUSAL_NONE)
    MEMBER(uint64_t, is_refused, "is_refused", peer->is_refused)
/* The error of this node's last attempt to connect to it. */
WHEN(overview->dial_errors[place] != FL_OK)
    MEMBER(char[96], dial_error, "dial_error", fl_error_text(overview->dial_errors[place]))
/* Whether this node can connect to its Redis port: "open" or "blocked". Absent: that is not known. */
WHEN((overview->client_ports_reached | overview->client_ports_unreached) >> place & 1)
    MEMBER(char[8], client_port, "client_port", overview->client_ports_reached >> place & 1 ? "open" : "blocked")
#endif
#ifndef ONLY_COMMON
WHEN(handshake != NULL)
    MEMBER(char[192], handshake, "handshake", handshake->reason)
/* That handshake failed because the certificate of one side has expired. */
WHEN(handshake != NULL)
    MEMBER(bool, is_handshake_expiry, "handshake_expiry", handshake->is_expiry)
/* What this node's log says about the password in the member's file. The field is absent if the member's values
 * are unknown, and in the status of a witness.
 *
 *     none      The member has no file.
 *     agreed    Valid: a majority of the voters had it last.
 *     leaving   Valid, but another password was agreed since.
 *     added     Valid by ACL SETUSER.
 *     held      Valid by the rules below FL__AGREEMENT_LEVEL.
 *     invalid   It would become valid if a majority of the voters had it.
 *     revoked   No file makes it valid. */
WHEN(values->password != NULL)
    MEMBER(char[12], password, "password_file", values->password)
/* Within one status, members have the same number if their files have the same password. */
WHEN(values->password_group != 0)
    MEMBER(uint64_t, password_group, "password_group", values->password_group)
/* The member's own options, if it has them; and whether they are the last options that the cluster has taken. */
WHEN(values->policy != NULL)
    MEMBER(char[24], policy, "maxmemory_policy", values->policy)
WHEN(values->databases[0] != '\0')
    MEMBER(char[48], databases, "maxmemory_databases", values->databases)
WHEN(values->are_options_taken)
    MEMBER(bool, are_options_taken, "options_taken", true)
#endif
#undef MEMBER
#endif

#undef WHEN
