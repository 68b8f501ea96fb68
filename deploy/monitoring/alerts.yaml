# Alert rules for Prometheus. They expect one job for each installation, with "oxbow" in its name.
# A rule about the other engine stays silent, because its metrics are missing.
groups:
  - name: oxbow-server
    rules:
      - alert: OxbowDown
        expr: up{job=~".*oxbow.*"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Prometheus cannot reach {{ $labels.instance }}. Start the server, or mend the network.
          description: If the process has ended, the last lines of its log and its standard error say why.

      - alert: OxbowAbsent
        expr: absent(up{job=~".*oxbow.*"})
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Prometheus knows no Oxbow server. Start one, or correct the scrape configuration.
          description: These rules find the servers by a job whose name contains "oxbow".

      - alert: OxbowNotReady
        expr: oxbow_ready == 0 unless oxbow_database_up == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} serves no clients. Its /readyz gives the reason.'
          description: >-
            With the reason no-leader, start the nodes that are down.
            `oxbow cluster doctor` names the cure for the others.

      - alert: OxbowRestarting
        expr: changes(process_start_time_seconds{job=~".*oxbow.*"}[30m]) >= 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} ends again and again. Look at its log, and at its memory limit.'
          description: It was started {{ $value }} times in 30 minutes.

      - alert: OxbowOverloaded
        expr: nodejs_eventloop_lag_p99_seconds{job=~".*oxbow.*"} > 0.25
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} lacks processor time. Add processes or nodes, or speed up slow mutations.'
          description: Its event loop is late by {{ $value | humanizeDuration }} (99th percentile).

      - alert: OxbowOpenFilesLow
        expr: process_open_fds{job=~".*oxbow.*"} / process_max_fds > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} will soon turn clients away. Raise its limit of open files, or add nodes.'
          description: Each client takes a file, and {{ $value | humanizePercentage }} of the limit are in use.

  - name: oxbow-commits
    rules:
      - alert: OxbowCommitsSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(oxbow_commit_seconds_bucket[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Commits on {{ $labels.instance }} are slow. Check its disk or database, and its processor.
          description: One batch in a hundred takes {{ $value | humanizeDuration }} or longer.

      - alert: OxbowUpdatesFail
        expr: sum by (job) (increase(oxbow_rejections_total{code=~"mutation-failed|mutation-unknown|limit-exceeded"}[10m])) >= 3
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: Mutations of the app fail on the server, and updates are rejected. Correct the app, or go back.
          description: The log event update-failed names the mutation and its error.

      - alert: OxbowAppCodeStopped
        expr: increase(oxbow_app_code_stops_total[30m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} had to stop code of the app. Look for an endless loop.'
          description: The log event app-code-stopped names the user, the space and the code.

      - alert: OxbowAppVersionsDiffer
        expr: max by (job) (oxbow_app_version) != min by (job) (oxbow_app_version)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The nodes run different versions of the app. Finish the update, or go back.
          description: Migrations and updates over several spaces may wait. `oxbow cluster status` lists the versions.

      - alert: OxbowReleaseProblem
        expr: oxbow_release_problems > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A release of the app keeps work from committing on {{ $labels.instance }}. Run `oxbow cluster doctor`.
          description: The log event release-problem names the space and the cause, such as app-older, update-newer or mutation-outdated.

      - alert: OxbowSpaceNearlyFull
        expr: oxbow_space_fullest_ratio >= 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: A space on {{ $labels.instance }} will soon reject updates. Delete rows, or raise --space-quota.
          description: It is {{ $value | humanizePercentage }} full. The log event space-nearly-full names it.

      - alert: OxbowSpaceDamaged
        expr: oxbow_spaces_damaged > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot read a space, because its data is damaged. Run `oxbow cluster doctor`.'
          description: >-
            Clients cannot open {{ $value }} spaces, and backups fail or are not whole. Keep your older backups.
            A server without other nodes will refuse its next start.

      - alert: OxbowDataSetBack
        expr: oxbow_spaces_set_back > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} seems to run on older or empty data. Run `oxbow cluster doctor`.'
          description: Devices have commits that the server lacks. They wait until you bring back the right data or run `oxbow accept`.

      - alert: OxbowCommitDamaged
        expr: oxbow_spaces_with_damaged_commits > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has found a damaged commit. Check its disk or database, and make a backup.'
          description: No row is lost. `oxbow cluster doctor` names the spaces. The alert ends after a day.

      - alert: OxbowSpacesStuck
        expr: oxbow_spaces_stuck > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Spaces on {{ $labels.instance }} wait for a silent coordinator. Bring the missing nodes back.
          description: '{{ $value }} spaces commit nothing until their two-phase commit is decided.'

      - alert: OxbowTransactionsGivenUp
        expr: increase(oxbow_two_phase_given_up_total[5m]) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Updates over several spaces keep failing on {{ $labels.instance }}. Run `oxbow cluster doctor`.
          description: >-
            Their authors keep them and try again. Either a node does not answer, the nodes run different
            versions of the app, or too many updates write the same rows.

  # The limits for free space are those of the log events disk-low and disk-almost-full.
  - name: oxbow-disk
    rules:
      - alert: OxbowDiskLow
        expr: >-
          min by (job, instance) (oxbow_disk_free_bytes
            < clamp(oxbow_disk_size_bytes / 10, 512 * 2^20, 10 * 2^30) < oxbow_disk_size_bytes / 4)
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} is filling up. Delete files, shorten --history, or enlarge it.
          description: '{{ $value | humanize1024 }}B are free. When the disk is full, the server stops.'

      - alert: OxbowDiskAlmostFull
        expr: >-
          min by (job, instance) (oxbow_disk_free_bytes
            < clamp(oxbow_disk_size_bytes / 10, 512 * 2^20, 10 * 2^30) / 4 < oxbow_disk_size_bytes / 16)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The disk of {{ $labels.instance }} is almost full, and then the server stops. Make room now.
          description: '{{ $value | humanize1024 }}B are free.'

      - alert: OxbowDiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(oxbow_log_fsync_seconds_bucket[5m]))) > 0.2
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The disk of {{ $labels.instance }} is slow, and commits wait for it. Use a local SSD of its own.
          description: One sync of the log in a hundred takes {{ $value | humanizeDuration }} or longer.

      - alert: OxbowFilesLost
        expr: sum by (job) (oxbow_files_lost) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No node of {{ $labels.job }} has all chunks of {{ $value }} files. Restore them from a backup.
          description: The log event file-lost names them. Devices that still have them upload them again.

      - alert: OxbowFilesMissing
        expr: oxbow_files_missing > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} lacks copies of {{ $value }} files. Run `oxbow cluster doctor`.'
          description: This is expected while a new or repaired node fetches them, and the number falls.

  - name: oxbow-cluster
    rules:
      - alert: OxbowVoterMissing
        expr: oxbow_peers_linked + 1 < oxbow_voters
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has no link to a voter. Start that node, or mend the network.'
          description: The cluster survives fewer failures now. `oxbow cluster status` names the node.

      - alert: OxbowLeaderUnstable
        expr: increase(oxbow_leader_changes[15m]) > 10
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} sees the leader change again and again. Check disks, network and load.'
          description: Commits pause at each change. Look for disk-silent, quorum-lost and peer-cut in the logs.

      - alert: OxbowRegroupingStuck
        expr: oxbow_regroupings_stuck > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: A regrouping does not go on, as {{ $labels.instance }} sees it. Run `oxbow cluster doctor`.
          description: Until it ends, no other groups are split or merged, and its spaces may pause.

      - alert: OxbowPartitionsStopped
        expr: oxbow_partitions_stopped > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Partitions of {{ $labels.instance }} lack a majority. Start the missing nodes, with their data.
          description: The spaces of {{ $value }} partitions commit nothing.

      - alert: OxbowPartitionsLeaderless
        expr: oxbow_partitions_leaderless > 0 unless oxbow_partitions_stopped > 0 unless oxbow_database_up == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} knows partitions that no node leads. Run `oxbow cluster doctor`.'
          description: The spaces of {{ $value }} partitions commit nothing. This should last only seconds.

      - alert: OxbowPartitionsFrail
        expr: oxbow_partitions_frail > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Partitions of {{ $labels.instance }} stop at the next failure. Bring nodes back, or add one.
          description: '{{ $value }} partitions have no voter to spare.'

      - alert: OxbowClockUnbound
        expr: oxbow_clock_unbound == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Timestamps of {{ $labels.instance }} may be in the wrong order. Check the clocks and links of the voters.
          description: The node cannot read the clocks of most voters, or they differ too much.

      - alert: OxbowClockWrong
        expr: max by (job) (oxbow_clocks_off) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: A clock in {{ $labels.job }} is wrong. Run chrony on all machines.
          description: '`oxbow cluster doctor` names the node.'

  - name: oxbow-postgres
    rules:
      - alert: OxbowDatabaseDown
        expr: oxbow_database_up == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} cannot write to its database. Its /readyz and its log name cause and cure.'
          description: The database may be away, full, a standby, or out of connections. Clients keep their updates.

      - alert: OxbowDatabaseFailures
        expr: increase(oxbow_database_failures_total[5m]) > 0 and on (job, instance) oxbow_database_up == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Statements of {{ $labels.instance }} keep failing with {{ $labels.code }}. Its log names the cure.
          description: The node repeats them, so nothing is lost, but commits are delayed.

      - alert: OxbowDatabaseSlow
        expr: >-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(oxbow_database_write_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The database answers {{ $labels.instance }} slowly. Check its load, locks, disk and standbys.
          description: One batch in a hundred takes {{ $value | humanizeDuration }} or longer.

      - alert: OxbowNodeFenced
        expr: increase(oxbow_database_terms_total[30m]) >= 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} keeps losing its partitions. Check its load, and its way to the database.'
          description: A node that writes nothing for 5 s is taken for dead. The log event term-ended says why.

      # A node may begin the history at its start, before Prometheus has seen its counter at 0.
      - alert: OxbowLoansLost
        expr: increase(oxbow_loans_lost_total[15m]) >= 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} keeps repeating updates over several nodes. Check its load and its links.'
          description: >-
            Other nodes take back the spaces that they have lent to it when it is silent for 5 s. Nothing is lost, but
            each time it logs loan-lost and reads all its spaces again.

      - alert: OxbowHistoryRenewed
        expr: >-
          increase(oxbow_database_new_histories_total[1h]) > 0
          or (oxbow_database_new_histories_total > 0
            unless count_over_time(oxbow_database_new_histories_total[1d] offset 1h))
        labels: { severity: critical }
        annotations:
          summary: The database of {{ $labels.job }} may have lost commits in a failover. Use synchronous replication.
          description: >-
            A new history has begun, and the authors of lost commits are told. This is expected after a restore.
            If replication is synchronous already, give the nodes --engine-synchronous.
