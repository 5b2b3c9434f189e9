# Alert rules for a Fairlead cluster. Name this file under rule_files in the configuration of Prometheus. The rules expect
# one job that scrapes /metrics of every node. If you have several clusters, use a separate job for each. The job may have
# any name.
# docs/reference/metrics.md describes the metrics.
groups:
  - name: fairlead
    rules:
      # `up` of the targets that are Fairlead nodes. A node that is down serves no metrics, so this rule remembers its own
      # result. The name of the job is needed only for a node that has never answered.
      - record: fairlead:up
        expr: >-
          up and on (job, instance) (fairlead_build_info or last_over_time(fairlead:up[1d]))
          or up{job=~"(?i).*fairlead.*"}

      # Service discovery may remove the targets of stopped nodes. Then this alert lasts for an hour.
      - alert: FairleadClusterDown
        expr: count by (job) (last_over_time(fairlead:up[1h])) unless on (job) fairlead:up == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node of {{ $labels.job }} answers."
          description: >-
            All nodes are down, or Prometheus cannot reach their web ports: its page /targets has the error. Run `fairlead
            doctor`, and start the nodes that are down.

      - alert: FairleadNoMetrics
        expr: absent(fairlead_build_info) unless on () last_over_time(fairlead:up[1h])
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus gets metrics from no Fairlead node."
          description: >-
            All nodes are down, or they are not scraped: see the page /targets of Prometheus. By default the web port of a node
            is open only on loopback; --web opens it to other machines. Run `fairlead doctor`.

      - alert: FairleadNoLeader
        expr: sum by (job) (fairlead_raft_is_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }} has no leader: writes fail, and reads work only with --reads stale."
          description: >-
            No node has been the leader for 30 seconds. Usually fewer than a majority of the voters can reach each other. Run
            `fairlead doctor`. Start the nodes that are down, or repair the network between them. Acknowledged data is not
            lost.

      # Witnesses can have a quorum and a leader without any data node, so FairleadNoLeader may stay silent.
      - alert: FairleadOnlyWitnesses
        expr: >-
          count by (job) (fairlead_ready == 1 and fairlead_witness == 1)
          unless on (job) (fairlead_ready == 1 unless fairlead_witness == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Only witnesses of {{ $labels.job }} are ready, and they serve no clients."
          description: >-
            The data nodes are down, or still receive what they lack from a witness. Acknowledged data is not lost. Run
            `fairlead doctor`, and start the data nodes that are down.

      - alert: FairleadWitnessLeads
        expr: fairlead_raft_is_leader == 1 and fairlead_witness == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The witness {{ $labels.instance }} has led for five minutes."
          description: >-
            A witness leads only while no data node can. They may be down, damaged or drained, or have full disks. Or the
            link between them is down. Run `fairlead doctor`.

      - alert: FairleadNodeDown
        expr: fairlead:up == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} does not answer."
          description: >-
            The cluster works as long as a majority of its voters runs, but it now tolerates one failure less. Read the log
            of the node, start the node again (`systemctl start fairlead@NAME`), and run `fairlead doctor`.

      - alert: FairleadNodeDamaged
        expr: fairlead_damaged == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is damaged and does not take part in the cluster."
          description: >-
            Its disk failed, its log has a damaged part, the other members refuse it, `recover` has replaced its cluster, or it
            has stopped at an entry that crashes it. The node needs your help. Run `fairlead doctor`. Do not delete its
            data before you know what is wrong.

      - alert: FairleadTwoClusters
        expr: fairlead_two_clusters == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} finds that two clusters of the same nodes both serve."
          description: >-
            A recovery or a restore has made a new cluster, but another one still has a leader. Both take writes,
            and their data diverges. Decide which one continues, and stop the other. Run `fairlead doctor`.

      # Each node has its own list. A node that has never joined is no peer, so FairleadPeerLost does not fire for it.
      - alert: FairleadMembersNotJoined
        expr: max by (job) (fairlead_members_not_joined) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} lacks {{ $value }} of the nodes in --members."
          description: >-
            These nodes have not joined, or still wait for their vote, so the cluster keeps fewer copies of its data than you
            have asked for. Run `fairlead doctor`: it names them. Start each with an empty directory, or delete it from --members.

      - alert: FairleadStatesDiffer
        expr: fairlead_peer_diverged == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} and {{ $labels.peer }} have different data."
          description: >-
            Both have applied the same entries of the log, and their snapshots are not the same. So at least one of them
            answers reads with wrong data. Run `fairlead doctor`: it names the first keys that differ, and says which node is
            probably wrong and what to do.

      - alert: FairleadStateOutvoted
        expr: increase(fairlead_quarantines_total[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} had other data than a majority of the nodes."
          description: >-
            The node replaces its data by itself, but clients may have read wrong values from it before. Check the memory of
            its machine. Run `fairlead doctor`.

      - alert: FairleadDiskLosesData
        expr: fairlead_scrub_damaged_parts > 0 or increase(fairlead_mended_parts_total[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found data on its disk that it can no longer read."
          description: >-
            The node gets what is damaged from the other members, and nothing is lost. But disks that begin to lose data go on
            losing it: replace this one soon. Run `fairlead doctor`.

      - alert: FairleadCertificateEnds
        expr: fairlead_certificate_end_timestamp_seconds > 0 and fairlead_certificate_end_timestamp_seconds - time() < 30 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A certificate of {{ $labels.instance }}, or of its CA, expires in less than 30 days."
          description: >-
            Afterwards clients or other members cannot connect to the node. `fairlead doctor` names the certificate. Replace its
            file: the node reads it when it changes, and closes no connection.

      # The two rules about backups are silent until backup-max-age is set: by `backup save --max-age`, or by CONFIG SET.
      # A date far in the future comes from a wrong clock, and proves no recent backup.
      - alert: FairleadBackupTooOld
        expr: min by (job) (abs(fairlead_backup_age_seconds)) > max by (job) (fairlead_backup_max_age_seconds > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last good backup of {{ $labels.job }} is {{ $value | humanizeDuration }} old."
          description: >-
            That is more than backup-max-age. Read the output of the backup job (`journalctl -u fairlead-backup`), and run it
            again. A backup that goes to a pipe counts only after `fairlead backup verify --record`. Run `fairlead doctor`.

      - alert: FairleadBackupMissing
        expr: max by (job) (fairlead_backup_max_age_seconds) > 0 and max by (job) (fairlead_backup_timestamp_seconds) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} expects backups, and has never recorded one."
          description: >-
            Run the backup job now (`systemctl start fairlead-backup`), and read its output. If this cluster needs no backups,
            use CONFIG SET backup-max-age 0. Run `fairlead doctor`.

      # Only a node that the archiver (`backup save --follow`) has asked has a date of the archive, and only until that node
      # restarts. So this rule takes the last date of each node within a week, and of those the nearest to the present.
      # The date is 0 while the archive has no backup, which counts as very old.
      - alert: FairleadArchiveTooOld
        expr: min by (job) (abs(time() - last_over_time(fairlead_archive_timestamp_seconds[7d]))) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} cannot restore the recent writes."
          description: >-
            The archiver has stopped or is behind, or has no backup to begin with. Read its output (`journalctl -u
            fairlead-archive`). If you have stopped it on purpose, see docs/server/monitoring.md. Run `fairlead doctor`.

      - alert: FairleadArchiveGap
        expr: time() - max by (job) (max_over_time(fairlead_archive_gap_timestamp_seconds[1d]) > 0) < 86400
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.job }} had a gap {{ $value | humanizeDuration }} ago."
          description: >-
            The nodes had compacted entries before the archiver got them, so the moments in the gap cannot be restored.
            `fairlead backup show DIR` lists the periods that can. This alert ends a day after the gap. Run `fairlead doctor`.

      - alert: FairleadNodeNotReady
        expr: fairlead_ready == 0 and fairlead_damaged == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has not been ready for five minutes."
          description: >-
            The node knows no leader, or has not applied all committed entries. /readyz?verbose on its web port gives the
            reason. `fairlead doctor` checks the whole cluster.

      # A fault that comes and goes never lasts for the five minutes of the rule above, so this rule adds up its seconds.
      # It leaves out the faults of an ordinary start, removal or rollout, and nodes for which FairleadNodeDamaged fires.
      - alert: FairleadNodeFault
        expr: >-
          15 * sum_over_time(fairlead_fault{fault!~"loading|catching_up|on_trial|standing_by|removed|passed_over"}[30m:15s]) >= 180
          unless on (job, instance) fairlead_damaged == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} had the fault {{ $labels.fault }} for {{ $value | humanizeDuration }} of the last 30 minutes."
          description: >-
            A node with a fault may close its clients' connections, or be unable to lead. docs/reference/faults.md has the cause
            and the remedy of each fault. Run `fairlead doctor` while the fault lasts; afterwards, read the log of the node.

      - alert: FairleadElectionsRepeat
        expr: increase(fairlead_raft_leader_changes_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw more than three changes of leader in 15 minutes."
          description: >-
            During each change, clients wait for up to an election timeout. Look for a disk that is slow at times
            (panel "Disk: write and sync"), a network that loses connections (panel "Connections between members"), or a
            machine without free processor time. Run `fairlead doctor`. A larger --election-timeout only hides the cause.

      - alert: FairleadElectionsLost
        expr: increase(fairlead_raft_elections_total{result="lost"}[10m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} stands for election again and again, and loses."
          description: >-
            Its log is behind the others, or its messages do not reach them in time. Run `fairlead doctor`, and `fairlead log
            --diff` to see the logs side by side.

      - alert: FairleadPeerLost
        expr: fairlead_peer_up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has had no connection to {{ $labels.peer }} for two minutes."
          description: >-
            If {{ $labels.peer }} runs, there is a problem in the network between the two nodes, or its address is wrong. Run
            `fairlead doctor` on both machines.

      - alert: FairleadPeerLags
        expr: fairlead_raft_peer_lag_entries > 100000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} is {{ $value }} entries behind the leader."
          description: >-
            Its disk or its network connection is slow. Until it has caught up, it does not help to commit new writes. Run
            `fairlead doctor`, and look at the panels "Disk: write and sync" and "Round trip to peers". With fewer writes, it
            can catch up.

      - alert: FairleadOutcomesUnknown
        expr: increase(fairlead_proposals_unknown_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} writes of {{ $labels.instance }}'s clients ended with an unknown outcome."
          description: >-
            These writes were not confirmed in time. The clients got the error TIMEOUT with the code FL3004 (`fairlead explain
            FL3004`), and must read before they repeat a write. Run `fairlead doctor`. The cause is usually a lost leader or a
            slow disk.

      # A sync that never ends is in no histogram.
      - alert: FairleadDiskHung
        expr: fairlead_wal_fsync_wait_seconds > 30
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has been waiting for its disk for {{ $value | humanizeDuration }}."
          description: >-
            The node stores no entries and casts no votes, so the cluster tolerates one failure less. Check the disk or volume
            of its data directory, and the kernel's messages. A restart does not help. Run `fairlead doctor`.

      - alert: FairleadNodeRestarts
        expr: resets(fairlead_uptime_seconds[15m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in 15 minutes."
          description: >-
            Its disk fails repeatedly, it crashes, or it is killed for lack of memory. Read the end of the log of an earlier
            process, and the kernel's messages. Run `fairlead doctor`.

      - alert: FairleadDiskSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(fairlead_wal_fsync_duration_seconds_bucket[10m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}'s disk takes {{ $value | humanizeDuration }} for a sync (99th percentile)."
          description: >-
            Every write waits for the disks of a majority. Use a separate disk for the log, or find the other programs that use
            this disk. `fairlead doctor` shows how the cluster works in the meantime.

      - alert: FairleadLogNearlyFull
        expr: fairlead_disk_bytes / fairlead_disk_max_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}'s log has reached {{ $value | humanizePercentage }} of its size limit."
          description: >-
            The log is compacted after each snapshot. At the limit, writes are refused with the error FL3005 until then. If the disk has
            space, raise --log-max on each node, and restart the nodes one after the other. `fairlead doctor` shows when all nodes are back.

      - alert: FairleadMemoryNearlyFull
        expr: fairlead_memory_bytes / (fairlead_memory_max_bytes > 0) > 0.9 unless fairlead_keys_evictable > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}'s keys use {{ $value | humanizePercentage }} of maxmemory."
          description: >-
            At the limit, commands that may add data are refused with the error FL3003. Delete keys, give them a time to live,
            or raise maxmemory on every node (CONFIG SET maxmemory). `fairlead doctor` shows the state of the nodes.

      - alert: FairleadClientsRefused
        expr: increase(fairlead_clients_refused_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} refused {{ $value }} client connections."
          description: >-
            The node has reached maxclients, or has no free file descriptors (LimitNOFILE in the systemd unit). Look for
            clients that open connections and do not close them: CLIENT LIST on that node lists all connections. `fairlead
            doctor` shows the state of the node itself.

      - alert: FairleadDescriptorsShort
        expr: (process_open_fds / process_max_fds) > 0.8 and on (instance) fairlead_build_info
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors."
          description: >-
            Without free file descriptors, clients cannot connect, and the node cannot open files of its log. Raise LimitNOFILE
            in the systemd unit. `fairlead doctor` shows when the node is back.
