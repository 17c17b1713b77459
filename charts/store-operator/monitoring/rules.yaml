# Prometheus' own format, so that `promtool check rules` and `promtool test rules` read what is shipped. The chart wraps it into a PrometheusRule.
# Every replica of the operator watches all StoreClusters and reports on them, so these are the largest over replicas.
groups:
  - name: store-operator
    rules:
      - alert: StoreClusterUnavailable
        # Ready without Available is intended, as with spec.suspend. A cluster that has never served has no ID yet.
        expr: max by (namespace, cluster) (storeoperator_cluster_condition{type="Available",status="True"}) == 0 unless on (namespace, cluster) storeoperator_cluster_condition{type="Ready",status="True"} == 1 unless on (namespace, cluster) storeoperator_cluster_info{cluster_id=""}
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} answers no linearizable read.
          description: It has no quorum, or the operator cannot reach its members. kubectl -n {{ $labels.namespace }} describe storecluster {{ $labels.cluster }} says which.
      - alert: StoreClusterNotReady
        expr: max by (namespace, cluster) (storeoperator_cluster_condition{type="Ready",status="True"}) == 0 unless on (namespace, cluster) storeoperator_cluster_blocked{reason="FollowingEtcd"}
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} has not been as wanted for 15 minutes.
          description: Fewer members than wanted serve, or a change does not come to its end. Its conditions say what it waits for.
      - alert: StoreClusterStalled
        expr: max by (namespace, cluster) (storeoperator_cluster_condition{type="Stalled",status="True"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The operator cannot do what StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} asks for.
          description: User action is needed. The reason and message of the condition Stalled name the cause.
      - alert: StoreClusterBlocked
        expr: max by (namespace, cluster, reason) (storeoperator_cluster_blocked{reason!~"Suspended|OutsideUpdateWindow|RolloutThrottled|FollowingEtcd|CARotationPending"}) == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} has been blocked by {{ $labels.reason }} for 30 minutes.
          description: What the operator would do and why it may not yet is in status.blocked.
      - alert: StoreCertificateNotRenewed
        expr: time() - max by (namespace, cluster, name) (storeoperator_certificate_renewal_timestamp_seconds) > 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Certificate {{ $labels.namespace }}/{{ $labels.name }} of StoreCluster {{ $labels.cluster }} should have been renewed {{ $value | humanizeDuration }} ago.
          description: Two thirds of its lifetime have passed. The condition CertificatesReady and status.blocked report what prevents the renewal.
      - alert: StoreCertificateExpires
        expr: min by (namespace, cluster, name) (storeoperator_certificate_expiry_timestamp_seconds - storeoperator_certificate_renewal_timestamp_seconds) / 2 > max by (namespace, cluster, name) (storeoperator_certificate_expiry_timestamp_seconds) - time()
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: Certificate {{ $labels.namespace }}/{{ $labels.name }} of StoreCluster {{ $labels.cluster }} has less than a sixth of its life left.
          description: When it expires, connections fail. The condition CertificatesReady and status.blocked say what is in the way of a new one.
      - alert: StoreCARotationPending
        expr: min by (namespace, cluster) (storeoperator_certificate_ca_overlap_end_timestamp_seconds) - time() > 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: The client CA of StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} is being rotated. Clients that know only the old CA stop working in {{ $value | humanizeDuration }}.
          description: Restart all clients with the current client Secret, then confirm the rotation. The condition CertificatesReady has the command.
      - alert: StoreCAOverlapEnding
        expr: min by (namespace, cluster) (storeoperator_certificate_ca_overlap_end_timestamp_seconds) - time() <= 7 * 86400
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: Clients of StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} that know only the old CA stop working in {{ $value | humanizeDuration }}.
          description: Restart all clients with the current client Secret, then confirm the rotation. To gain time, raise spec.tls.caOverlapSeconds.
      - alert: StoreOperatorDown
        # Other operators export that metric, too.
        expr: absent(leader_election_master_status == 1 and on (job, instance) storeoperator_build_info)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No operator of StoreClusters leads.
          description: Members go on serving, but nothing is formed, healed, scaled or rolled. See the operator's pods and its Lease.
      - alert: StoreOperatorTwoLeaders
        # One that two jobs scrape is one all the same.
        expr: count by (namespace, name) (max by (namespace, name, instance) (leader_election_master_status and on (job, instance) storeoperator_build_info) == 1) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Two operators hold the lease {{ $labels.name }} at once.
          description: The fence keeps the older one from writing; should this last, end one of the pods.
      - alert: StoreOperatorReconcileErrors
        expr: sum by (namespace, controller) (rate(controller_runtime_reconcile_errors_total{controller="storecluster"}[10m])) > 0.05
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Passes of the operator fail, {{ $value | humanize }} of them each second.
          description: Its log names the StoreCluster and the error.
      - alert: StoreOperatorReconcileStuck
        expr: max by (namespace, pod, name) (workqueue_longest_running_processor_seconds{name="storecluster"}) > 120
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: One pass of operator {{ $labels.pod }} has run for {{ $value | humanizeDuration }}.
          description: Its StoreCluster waits, and others with it. The pod's last log lines name it. Should this last, delete the pod, and another one goes on.
      - alert: StoreOperatorWatchSilent
        expr: max by (namespace, pod, kind) (storeoperator_reflector_silence_seconds) > 180
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Operator {{ $labels.pod }} has heard nothing of {{ $labels.kind }} for {{ $value | humanizeDuration }}.
          description: Watches tell something at least once a minute. The operator restarts itself after 270 seconds of silence.
  - name: store
    # etcd's own mixin works unchanged beside these: the job is etcd/NAMESPACE/CLUSTER, which its selector job=~".*etcd.*" matches.
    rules:
      - alert: StoreMemberDown
        expr: up{job=~"etcd/.*"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} does not answer scrapes.
          description: Others serve as long as most members do. kubectl describe pod says whether it runs; if it does, Prometheus does not reach port 2381.
      - alert: StoreNoLeader
        expr: etcd_server_has_leader{job=~"etcd/.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} knows of no leader.
          description: Without a leader nobody can write. Bring back members that are away. If only this one has none, it does not reach the others at port 2380.
      - alert: StoreLeaderChangesOften
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job=~"etcd/.*"}[15m])) > 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} has changed its leader {{ $value | humanize }} times within 15 minutes."
          description: Slow disks or a slow network make leaders lose their followers.
      - alert: StoreProposalsFail
        expr: sum by (job) (rate(etcd_server_proposals_failed_total{job=~"etcd/.*"}[15m])) > 0.01
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Writes to {{ $labels.job }} fail.
          description: Their clients get errors. Most members are away, or leaders change again and again. Look for slow disks and a slow network.
      - alert: StoreDiskSlow
        # A disk that hangs may hold up the write before the sync.
        expr: histogram_quantile(0.99, sum by (job, pod, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~"etcd/.*"}[5m]))) > 0.5 or histogram_quantile(0.99, sum by (job, pod, le) (rate(etcd_disk_wal_write_duration_seconds_bucket{job=~"etcd/.*"}[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} takes {{ $value | humanizeDuration }} to write to its disk (99th percentile).
          description: Every write waits for that. Give the volumes a disk of their own, or a faster class. Backups and other pods on the node may take its time.
      - alert: StoreMemberCorrupt
        expr: storecluster_state_corrupt{job=~"etcd/.*"} == 1 unless storecluster_state_unrepairable{job=~"etcd/.*"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} has been rebuilding its corrupt state for 15 minutes.
          description: A large state takes that long to copy. Otherwise, the logs of this member and of the leader say why the snapshot does not arrive. Check the free space on its volume.
      - alert: StoreCorruptionUnrepairable
        expr: storecluster_state_unrepairable{job=~"etcd/.*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} is corrupt, and no healthy member is available to rebuild it from.
          description: Requests that need the corrupt data fail, and so do full backups. Bring back a healthy member if one is down. Otherwise restore a backup, or run store salvage.
      - alert: StoreCorruptionDetected
        expr: increase(storecluster_corruptions_detected_total{job=~"etcd/.*"}[1h]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} has detected corrupt files within the last hour.
          description: The member repairs itself, but its disk may be failing. Its log names the file. Check the kernel log of the node, and replace the disk if this recurs.
      - alert: StoreScrubFails
        expr: increase(storecluster_scrub_failures_total{job=~"etcd/.*"}[1h]) > 2
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} repeatedly fails to verify or repair its files.
          description: Corruption may go unnoticed, or prevent the next start. Search its log for "the scrubber could not complete its pass".
      - alert: StoreQuotaLow
        expr: etcd_mvcc_db_total_size_in_use_in_bytes{job=~"etcd/.*"} / on (job, pod) etcd_server_quota_backend_bytes{job=~"etcd/.*"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} uses {{ $value | humanizePercentage }} of its quota on {{ $labels.pod }}."
          description: At 100 % writes are refused with NOSPACE. Compact, delete, or raise the quota.
      - alert: StoreDiskFull
        expr: storecluster_disk_space_low{job=~"etcd/.*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The volume of {{ $labels.pod }} of {{ $labels.job }} is full.
          description: The member runs on its disk reserve. Raise spec.storage.size, or delete keys and compact.
      - alert: StoreMemoryLow
        expr: storecluster_memory_state_bytes{job=~"etcd/.*"} / on (job, pod) storecluster_memory_state_limit_bytes{job=~"etcd/.*"} > 0.7
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.job }} uses {{ $value | humanizePercentage }} of the memory for keys on {{ $labels.pod }}."
          description: At 87.5 % new keys and leases are rejected. Compact, delete, or raise spec.resources.limits.memory.
  - name: store-backup
    # Every agent reports on the whole location, so these are the best over agents. Their job is backup/NAMESPACE/CLUSTER: etcd's mixin counts the ups of its jobs as members.
    # One age wakes people: spec.backup.recoveryPointSeconds where the operator judges, and its default, 300 s, where nobody does. The first of these two alerts is for the one, the second for the other.
    rules:
      - alert: StoreBackupTooOld
        expr: max by (namespace, cluster) (storeoperator_cluster_condition{type="BackupReady",status="False"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: What can be restored of StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} is older than spec.backup.recoveryPointSeconds.
          description: Writes since then would be lost with the members. The condition BackupReady and /status of the agents say why; metric store_backup_recoverable_age_seconds how old it is.
      - alert: StoreBackupStale
        expr: min by (namespace, cluster) (store_backup_recoverable_age_seconds) > 300 unless on (namespace, cluster) storeoperator_cluster_condition{type="BackupReady"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: What can be restored of {{ $labels.namespace }}/{{ $labels.cluster }} is {{ $value | humanizeDuration }} old.
          description: Without writes it would not age, so there are some that would be lost with the members. /status of the agents says why.
      - alert: StoreBackupScheduleStopped
        expr: max by (namespace, cluster, schedule) (storeoperator_backup_schedule_scheduled) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: StoreBackupSchedule {{ $labels.namespace }}/{{ $labels.schedule }} has no backups of {{ $labels.cluster }} taken.
          description: Its cron expression or time zone is wrong, or its StoreBackups cannot be made. The condition Scheduled says which. What the agents take by themselves goes on.
      - alert: StoreBackupMissing
        expr: max by (namespace, cluster) (store_backup_fulls) == 0
        for: 1h
        labels:
          severity: critical
        annotations:
          summary: There is no full backup of {{ $labels.namespace }}/{{ $labels.cluster }}.
          description: Nothing can be restored. /status of the agents says why.
      - alert: StoreBackupFails
        expr: sum by (namespace, cluster, reason) (increase(store_backup_failures_total[15m])) > 3
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Attempts to back up {{ $labels.namespace }}/{{ $labels.cluster }} fail ({{ $labels.reason }}).
          description: Denied is for credentials, Full for space and quotas, Unreachable for the network, Misconfigured for settings and keys. /status of the agents has the message.
      - alert: StoreBackupUnusable
        expr: max by (namespace, cluster) (store_backup_unusable) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} listed backups of {{ $labels.namespace }}/{{ $labels.cluster }} cannot be used."
          description: Their manifests were changed, or belong to another key. Others are taken instead; /status of the agents names them.
      - alert: StoreBackupDrillFailed
        expr: min by (namespace, cluster) (store_backup_drill_success and on (namespace, cluster, pod) store_backup_drill_timestamp_seconds == on (namespace, cluster) group_left max by (namespace, cluster) (store_backup_drill_timestamp_seconds)) == 0
        labels:
          severity: critical
        annotations:
          summary: The newest backup of {{ $labels.namespace }}/{{ $labels.cluster }} did not restore in the last drill.
          description: lastDrill in /status of the agents says what was wrong. An older one may restore; store snapshot restore names it.
      - alert: StoreBackupDrillOld
        expr: time() - max by (namespace, cluster) (store_backup_drill_timestamp_seconds) > 10 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: No backup of {{ $labels.namespace }}/{{ $labels.cluster }} has been restored for practice for {{ $value | humanizeDuration }}.
          description: So nobody knows whether they can be. /status of the agents says why, in lastDrill. With --drill-interval=0s there are no drills.
      - alert: StoreBackupNoAgent
        expr: max by (job) (up{job=~"backup/.*"}) == 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: No backup agent of {{ $labels.job }} answers scrapes.
          description: Nothing is backed up while none runs. See systemctl status store-agent, or the container backup-agent of the members' pods. If they run, Prometheus does not reach port 2385.
      - alert: StoreBackupAgentDown
        expr: up{job=~"backup/.*"} == 0 and on (job) max by (job) (up{job=~"backup/.*"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The backup agent of {{ $labels.pod }} does not answer scrapes.
          description: Those of other members take its turns.
