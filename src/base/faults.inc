/* The faults of a node. This table is the only place that says what a fault forbids. A row is
 *
 *     FAULT(id, word, obstacle, what it forbids,
 *           test,
 *           cause, remedy)
 *
 * The word stands in the status and the metrics, and never changes. The obstacle (enum fl_obstacle) is what a
 * preferred leader reports, and the actions are those of faults.h. Only host/node/faults.h evaluates the test,
 * in which `node` is a struct fl_node. A test that forbids serving runs in each turn, so it must be cheap.
 *
 * A node often has several faults, and people are told the first. So a cause stands before its effects.
 *
 * A file defines FAULT and includes this table, which undefines the macro again. */
#define UNUSABLE (FL__SERVE | FL__SHOW_STATE | FL__TAKE_REQUESTS | FL__LEAD)

/* The node has stopped until it is opened again. */
FAULT(FILES_LOST, "files_lost", DAMAGED, FL__ANY_ACTION,
      node->is_failed && (node->disk_error == FL_ENOENT || node->disk_error == FL_ESTALE),
      "its files were deleted, moved or overwritten", "stop no node yet: save a backup from memory, then put the files back")
FAULT(DISK_FAILED, "disk_failed", DAMAGED, FL__ANY_ACTION,
      node->is_failed && node->disk_error != FL_OK && node->disk_error != FL_ENOENT && node->disk_error != FL_ESTALE,
      "its disk has failed", "keep its data directory. Check its disk, and the kernel's messages about that disk")
FAULT(FAILED, "failed", DAMAGED, FL__ANY_ACTION,
      node->is_failed && node->disk_error == FL_OK,
      "it is out of service", "keep its data directory. Remove the cause that its log names, and restart the node")

/* Its log or its state cannot be used. */
FAULT(DATA_DAMAGED, "data_damaged", DAMAGED, UNUSABLE | FL__USE_LOG,
      node->damaged != 0 || fl__machine_state_lacks_snapshot(&node->machine_state),
      "its log or its snapshot is damaged", "start all members: the node fetches from them what it lacks. Check its disk")
FAULT(FATAL_ENTRY, "fatal_entry", DAMAGED, UNUSABLE | FL__CAMPAIGN,
      node->fatal.halt.index != 0,
      "it has stopped at an entry", "fix the program, or get past the entry with fairlead skip")
FAULT(LOAD_FAILED, "load_failed", DAMAGED, UNUSABLE | FL__USE_LOG | FL__CAMPAIGN,
      node->machine_state.phase == FL__PHASE_LOAD_FAILED,
      "it cannot restore its state", "remove the cause that its log names; the node tries again by itself")
FAULT(CALLBACK_STUCK, "callback_stuck", DAMAGED, FL__SERVE | FL__LEAD | FL__CAMPAIGN,
      node->machine_report.is_stuck,
      "a callback does not return", "find in a stack trace what the callback waits for; the node goes on when it returns")
FAULT(CANNOT_APPLY, "cannot_apply", DAMAGED, UNUSABLE | FL__CAMPAIGN,
      fl__node_is_stuck(node),
      "it cannot apply committed entries", "remove the cause that its log names")
FAULT(REFUSED, "refused", NO_QUORUM, FL__SERVE | FL__SHOW_STATE,
      fl__transport_is_refused(&node->transport),
      "the other members refuse it", "correct the setting that its log names, or replace the node")
FAULT(QUARANTINED, "quarantined", DAMAGED, UNUSABLE | FL__CAMPAIGN | FL__SEND_STATE,
      fl__node_is_set_aside(node),
      "its state is outvoted", "start all members: the node fetches the majority's state by itself")
FAULT(LOG_DIFFERS, "log_differs", DAMAGED, UNUSABLE | FL__USE_LOG | FL__SEND_STATE,
      node->is_excluded,
      "its log has another history than the cluster's", "save its data, then replace the node")
FAULT(STANDING_BY, "standing_by", BEHIND, UNUSABLE | FL__CAMPAIGN,
      node->release.mode == FL__RELEASE_STANDS_BY,
      "it stands by, because its build is not of the cluster's release", "start a majority of the voters with one build; fairlead doctor says what the switch waits for")
FAULT(IN_DOUBT, "in_doubt", BEHIND, FL__SERVE | FL__SHOW_STATE,
      node->machine_report.is_in_doubt,
      "it computes other results than callers got", "start all members, so that a comparison of their states can decide")
FAULT(OUTVOTED, "outvoted", DAMAGED, FL__LEAD | FL__CAMPAIGN | FL__SEND_STATE,
      node->snapshots.quarantine.outvoted != 0 && !node->options.replace_outvoted_state,
      "its state is outvoted", "let its program call fl_node_resync(), or restart it with replace_outvoted_state")
FAULT(ENTRY_UNREADABLE, "entry_unreadable", DAMAGED, FL__LEAD,
      node->snapshots.first_hole != 0,
      "an entry of its log is damaged", "start all members: one of them may have the entry. Check its disk")
FAULT(REMOVED, "removed", NO_VOTER, FL__SERVE | FL__TAKE_REQUESTS,
      node->leaving_since != 0 && fl__leaving_is_over(node),
      "the cluster removes it", "stop it once fairlead member list no longer shows it")

/* A role, and no fault. It forbids what a standby is forbidden, but the status leaves it out. */
FAULT(WITNESS, "witness", NO_VOTER, UNUSABLE | FL__CAMPAIGN,
      node->options.is_witness,
      "it is a witness, which has no state", "use another member")

/* Its disk. */
FAULT(DISK_HUNG, "disk_hung", DISK, FL__SERVE | FL__LEAD,
      node->transport.state.health.is_hung,
      "its disk does not respond", "check the disk and its mount; the node goes on when the disk does")
FAULT(LOG_UNREADABLE, "log_unreadable", DISK, FL__LEAD | FL__CAMPAIGN,
      node->health.cannot_read_log,
      "it cannot read entries from its log", "check the disk")
FAULT(NO_DESCRIPTORS, "no_descriptors", DISK, FL__SERVE_BESIDE_FIT | FL__LEAD,
      fl__peer_state_lacks(node, FL_RESOURCE_DESCRIPTORS),
      "it has no free file descriptor", "close connections or files, or raise the limit (prlimit --nofile, LimitNOFILE=)")
FAULT(NO_INODES, "no_inodes", DISK, FL__SERVE_BESIDE_FIT | FL__LEAD,
      fl__peer_state_lacks(node, FL_RESOURCE_INODES),
      "it gets no inode, although its disk has space", "check df -i and the quotas. Delete files on that disk, but none in the data directory")
FAULT(NO_PERMISSION, "no_permission", DISK, FL__SERVE_BESIDE_FIT | FL__LEAD,
      fl__peer_state_lacks(node, FL_RESOURCE_PERMISSION),
      "it has no permission to write in its data directory", "correct the owner and the mode of that directory and of all files in it (chown -R, chmod -R u+rwX)")
FAULT(DISK_FULL, "disk_full", DISK, FL__SERVE_BESIDE_FIT | FL__LEAD,
      fl__peer_state_lacks(node, FL_RESOURCE_SPACE),
      "its disk is full", "free space on that disk, but delete nothing in the data directory")
FAULT(LOG_FULL, "log_full", DISK, FL__LEAD,
      node->wal && fl__wal_room(node->wal, 1, FL__USUAL_ENTRY_SIZE + node->snapshots.refused_size) == FL_ELOGFULL,
      "its log is full", "wait for the next snapshot. If snapshots fail, remove the cause that its log names")
FAULT(SHORT_OF_SPACE, "short_of_space", DISK, FL__LEAD,
      node->health.is_short_of_space,
      "its disk was short of space within the last minute", "if this lasts or recurs, free space on that disk, but delete nothing in the data directory")

/* Its state is not current: host/placement/health.h. */
FAULT(LOADING, "loading", LOADING, FL__SERVE,
      !fl__node_is_sure(node) || node->snapshots.receiving > node->applier.applied,
      "it installs a snapshot, or checks its state", "wait; fairlead status shows the progress")
FAULT(NO_QUORUM, "no_quorum", NO_QUORUM, FL__LEAD,
      !fl__peer_state_reaches_quorum(node),
      "it reaches no majority with working disks", "start the other members, and check their disks and the network")
FAULT(NO_LEADER, "no_leader", BEHIND, FL__SERVE,
      !node->status.has_leader,
      "it knows no leader", "start a majority of the voters, and check the network between them")
FAULT(BELOW_FLOOR, "below_floor", BEHIND, FL__SERVE,
      fl__level_is_cluster_below_floor(node),
      "its cluster is below level 18, which this version needs", "if the leader runs 0.11.0, run fairlead upgrade finish; a leader of this version raises the level by itself")
FAULT(ON_TRIAL, "on_trial", LOADING, FL__SERVE | FL__TAKE_REQUESTS,
      node->release.mode == FL__RELEASE_ON_TRIAL || node->release.mode == FL__RELEASE_UNADMITTED,
      "its build is on trial, or is not admitted yet", "wait; it replays its log, and then needs a leader")
FAULT(LAGGING, "lagging", BEHIND, FL__SERVE | FL__LEAD,
      node->health.receiving.is_late,
      "it gets committed entries too late", "check its disk, and its link to the leader")
FAULT(APPLIES_LATE, "applies_late", BEHIND, FL__SERVE_BESIDE_FIT | FL__LEAD,
      node->health.applying.is_late,
      "it applies committed entries too late", "give it more processor time, or lower the load")
FAULT(READS_WAIT, "reads_wait", BEHIND, FL__SERVE,
      node->health.confirming.is_late,
      "the leader does not confirm its reads", "check the leader, and the link to it")
FAULT(CATCHING_UP, "catching_up", BEHIND, FL__SERVE,
      node->status.has_leader && !fl__reads_is_ready(node),
      "it has not caught up with its leader yet", "wait; fairlead status shows the progress")
FAULT(PASSED_OVER, "passed_over", BEHIND, FL__SERVE,
      node->health.is_passed_over,
      "other members serve better", "remove its other fault")

/* Its clients: host/placement/client_reach.h. */
FAULT(CLIENT_PORT_BLOCKED, "client_port_blocked", CLIENT_PORT, FL__LEAD,
      node->health.is_client_port_blocked,
      "most voters cannot connect to its Redis port", "open that port to the clients and the other members, or correct its --listen and --advertise")

#undef UNUSABLE
#undef FAULT
