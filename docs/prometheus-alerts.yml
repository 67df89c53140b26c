# Prometheus alerting rules for Smalti; see reference/metrics.md. Add this file to `rule_files` in prometheus.yml.
# With OpenTelemetry, a gauge's series that has ended has the value -1, which the filters `>= 0` leave out.
# A cluster is the set of targets that share the labels `job` and, if they have one, `namespace`.
groups:
  - name: smalti
    rules:
      - alert: SmaltiNoLeader
        expr: >-
          count by (job, namespace) (last_over_time(smalti_node_leading[1h]))
          unless on (job, namespace) smalti_node_leading == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            The cluster has no leader, so writes fail. Check that a majority of the voters is up.
      - alert: SmaltiSeveralLeaders
        expr: >-
          count by (job, namespace) (smalti_node_leading == 1) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Several nodes lead. If they belong to different clusters, give each cluster its own `job`, or the other alerts miss problems.
      - alert: SmaltiNodeDown
        expr: >-
          up{job=~".*smalti.*"} == 0
          or up == 0 and on (job, namespace, instance) last_over_time(smalti_node_online[1d])
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: >-
            The node is down, or Prometheus cannot reach it.
      - alert: SmaltiMemberUnreachable
        expr: >-
          smalti_member_reachable == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            `node` has no connection with `member`.
      - alert: SmaltiNodeOffline
        expr: >-
          smalti_node_online == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The node is partitioned from the leader, or far behind.
      - alert: SmaltiNodeStalled
        expr: >-
          smalti_node_stalled == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            The node makes no progress, so it counts as down. The label `waits_for` names the cause.
      - alert: SmaltiNodeDegraded
        expr: >-
          smalti_node_trouble == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The node is degraded. `smalti status` gives the reason.
      - alert: SmaltiLeaderUnstable
        expr: >-
          max by (job, namespace) (increase(smalti_leader_changes_total[10m])) > 3
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            The leader keeps changing: the network or a disk is slower than the election timeout.
      - alert: SmaltiDiskSlow
        expr: >-
          histogram_quantile(0.99, rate(smalti_disk_sync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            The disk is slow, and each write waits for it.
      - alert: SmaltiMemberLagging
        expr: >-
          max by (job, namespace, member) (max_over_time(smalti_member_lag[2m])) > 100000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The member is falling behind, and will need state sync to catch up.
      - alert: SmaltiMemoryNearlyFull
        expr: >-
          (smalti_memory_used_bytes >= 0) / smalti_memory_limit_bytes > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Writes will soon be refused.
      - alert: SmaltiDiskNearlyFull
        expr: >-
          smalti_disk_free_bytes / smalti_disk_capacity_bytes < 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The disk is nearly full.
      - alert: SmaltiJobsWaiting
        expr: >-
          max by (job, namespace, queue) (smalti_queue_wait_seconds and smalti_queue_paused == 0
          unless on (job, namespace, instance, node) smalti_node_online == 0) > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: >-
            A job has waited for five minutes: the workers are missing or too slow.
      # The second part catches a queue whose first sample, or first after a gap, already counts the job. The third covers the queues
      # that have no label of their own.
      - alert: SmaltiJobsDead
        expr: >-
          increase((max by (job, namespace, queue) (smalti_queue_outcomes_total{outcome="dead"}))[10m:1m]) > 0
          or (max by (job, namespace, queue) (smalti_queue_outcomes_total{outcome="dead"}) > 0
          unless max by (job, namespace, queue) (smalti_queue_outcomes_total{outcome="dead"})
          == max by (job, namespace, queue) (last_over_time(smalti_queue_outcomes_total{outcome="dead"}[1h] offset 5m)))
          or max by (job, namespace, queue) (smalti_queue_jobs{queue="(other)",state="dead"})
          > max by (job, namespace, queue) (smalti_queue_jobs{queue="(other)",state="dead"} offset 10m >= 0)
        labels: { severity: warning }
        annotations:
          summary: >-
            Jobs have failed their last attempt. `smalti jobs QUEUE --state dead` shows their errors.
      - alert: SmaltiQueueBacklog
        expr: >-
          sum without (queue) (smalti_queue_memory_bytes >= 0) > 0.5 * smalti_memory_limit_bytes
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            A backlog takes half of the memory.
      - alert: SmaltiScheduleLate
        expr: >-
          max by (job, namespace, queue) (smalti_schedule_delay_seconds unless on (job, namespace, instance, node) smalti_node_online == 0) > 300
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: >-
            No process runs the schedule.
      - alert: SmaltiTasksFailed
        expr: >-
          max by (job, namespace, name) (smalti_service_scheduled_tasks{state="failed"} unless on (job, namespace, instance, node) smalti_node_online == 0) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: >-
            Tasks of a service have failed. `smalti tasks --state failed` shows their errors. If their action has `onFailure`, that command may have abandoned the work already, and a retry does not undo it. If the work is still wanted, fix the cause, and run `smalti retry-tasks --name NAME`. Otherwise run `smalti cancel-tasks --name NAME --state failed`.
      # During a rolling deploy, some nodes lack a handler that others have. So all nodes must report such tasks.
      - alert: SmaltiTasksUnhandled
        expr: >-
          min by (job, namespace) (smalti_service_scheduled_tasks{name="(other)", state="pending"} >= 0 unless on (job, namespace, instance, node) smalti_node_online == 0) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            Tasks of a service wait for a command or action that the code does not declare. `smalti status` names it. Deploy code that declares it, or run `smalti cancel-tasks --name NAME --state pending`.
      - alert: SmaltiLockWait
        expr: >-
          max by (job, namespace) (smalti_lock_wait_seconds unless on (job, namespace, instance, node) smalti_node_online == 0) > 300
        for: 1m
        labels: { severity: info }
        annotations:
          summary: >-
            A process has waited five minutes for a lock. Omit this alert if you use `elect`, whose standbys always wait.
      - alert: SmaltiStateDiverged
        expr: >-
          smalti_checkpoint_divergence_alarm == 1
        labels: { severity: critical }
        annotations:
          summary: >-
            The node's state diverged from other replicas, and a write may be lost. `smalti status` names the saved state or the disputed checkpoint.
      - alert: SmaltiNoCheckpoint
        expr: >-
          smalti_checkpoint_distance > 3000000
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            No checkpoint is taken, so the log grows.
      # Only a recent backup silences this alert, so a leader change or a restart cannot reset it.
      - alert: SmaltiNoRecentBackup
        expr: >-
          count by (job, namespace) (last_over_time(smalti_node_leading[1h]))
          unless on (job, namespace) (min_over_time(smalti_archive_age_seconds[5m]) >= 0) <= 3600
          unless on (job, namespace) max by (job, namespace) (max_over_time(smalti_archive_configured[1d])) == 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: >-
            The archive lacks writes that are over an hour old, or has no known backup. A cluster that has had no archive for a day is exempt.
      - alert: SmaltiBackupsFailing
        expr: >-
          max by (job, namespace) (max_over_time(smalti_archive_failing[2m])) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Backups fail or hang. `smalti status` shows the error.
      - alert: SmaltiLeaderWithoutArchive
        expr: >-
          smalti_archive_configured == 0 and smalti_node_leading == 1
          and on (job, namespace) smalti_archive_configured == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            No backups are made, because other nodes have an archive but the leader has none.
      - alert: SmaltiArchiveWarnings
        expr: >-
          max by (job, namespace) (max_over_time(smalti_archive_warnings[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            The archive needs an operator, for example because of a second writer. `smalti status` lists the warnings.
      - alert: SmaltiScriptsStopped
        expr: >-
          sum by (job, namespace) (increase(smalti_scripts_stopped_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            A Lua script exceeded a limit, so a queue that depends on it may stand still. The leader's log names the script and the setting.
      - alert: SmaltiCertificateExpiring
        expr: >-
          (smalti_tls_certificate_expiry_timestamp_seconds >= 0) - time() < 7 * 86400
        labels: { severity: warning }
        annotations:
          summary: >-
            The certificate expires within a week.
