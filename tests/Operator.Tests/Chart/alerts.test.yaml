# Read by `promtool test rules`. Each test is a story: what is measured, and who is called when.
rule_files:
  - ../../../charts/store-operator/monitoring/rules.yaml
evaluation_interval: 1m
tests:
  - name: a cluster without a quorum calls somebody after two minutes, once however many operators report it
    interval: 1m
    input_series:
      - series: storeoperator_cluster_condition{namespace="shop",cluster="orders",type="Available",status="True",pod="operator-1"}
        values: 1 1 0x10
      - series: storeoperator_cluster_condition{namespace="shop",cluster="orders",type="Available",status="True",pod="operator-2"}
        values: 1 1 0x10
      - series: storeoperator_cluster_info{namespace="shop",cluster="orders",cluster_id="cafe",pod="operator-1"}
        values: 1x12
      # This one is suspended.
      - series: storeoperator_cluster_condition{namespace="shop",cluster="idle",type="Available",status="True",pod="operator-1"}
        values: 0x12
      - series: storeoperator_cluster_condition{namespace="shop",cluster="idle",type="Ready",status="True",pod="operator-1"}
        values: 1x12
      - series: storeoperator_cluster_info{namespace="shop",cluster="idle",cluster_id="beef",pod="operator-1"}
        values: 1x12
      # This one has never served.
      - series: storeoperator_cluster_condition{namespace="shop",cluster="new",type="Available",status="True",pod="operator-1"}
        values: 0x12
      - series: storeoperator_cluster_info{namespace="shop",cluster="new",cluster_id="",pod="operator-1"}
        values: 1x12
    alert_rule_test:
      - { alertname: StoreClusterUnavailable, eval_time: 3m, exp_alerts: [] }
      - alertname: StoreClusterUnavailable
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: StoreCluster shop/orders answers no linearizable read.
              description: It has no quorum, or the operator cannot reach its members. kubectl -n shop describe storecluster orders says which.
  - name: a cluster that is not ready for a while is nobody's trouble, for long it is
    interval: 1m
    input_series:
      - series: storeoperator_cluster_condition{namespace="shop",cluster="orders",type="Ready",status="True"}
        values: 0x30
      - series: storeoperator_cluster_condition{namespace="shop",cluster="quick",type="Ready",status="True"}
        values: 0x10 1x20
      # A copy may follow its etcd for days.
      - series: storeoperator_cluster_condition{namespace="shop",cluster="copy",type="Ready",status="True"}
        values: 0x50
      - series: storeoperator_cluster_blocked{namespace="shop",cluster="copy",reason="FollowingEtcd"}
        values: 1x50
    alert_rule_test:
      - { alertname: StoreClusterNotReady, eval_time: 14m, exp_alerts: [] }
      - { alertname: StoreClusterBlocked, eval_time: 40m, exp_alerts: [] }
      - alertname: StoreClusterNotReady
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders }
            exp_annotations:
              summary: StoreCluster shop/orders has not been as wanted for 15 minutes.
              description: Fewer members than wanted serve, or a change does not come to its end. Its conditions say what it waits for.
  - name: of two replicas one leads, and with none somebody is told
    interval: 1m
    input_series:
      - series: leader_election_master_status{job="operator",instance="10.1.0.1:8080",namespace="system",name="store-operator",pod="operator-1"}
        values: 1x10 0x20
      - series: storeoperator_build_info{job="operator",instance="10.1.0.1:8080"}
        values: 1x30
      - series: leader_election_master_status{job="operator",instance="10.1.0.2:8080",namespace="system",name="store-operator",pod="operator-2"}
        values: 0x30
      - series: storeoperator_build_info{job="operator",instance="10.1.0.2:8080"}
        values: 1x30
      # A second job scrapes the first replica, too.
      - series: leader_election_master_status{job="pods",instance="10.1.0.1:8080",namespace="system",name="store-operator",pod="operator-1"}
        values: 1x10 0x20
      - series: storeoperator_build_info{job="pods",instance="10.1.0.1:8080"}
        values: 1x30
      # Another operator has a leader all the while.
      - series: leader_election_master_status{job="pods",instance="10.1.0.9:8080",namespace="certs",name="cert-manager"}
        values: 1x30
    alert_rule_test:
      - { alertname: StoreOperatorDown, eval_time: 9m, exp_alerts: [] }
      - { alertname: StoreOperatorTwoLeaders, eval_time: 9m, exp_alerts: [] }
      - alertname: StoreOperatorDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: No operator of StoreClusters leads.
              description: Members go on serving, but nothing is formed, healed, scaled or rolled. See the operator's pods and its Lease.
  - name: two leaders at once are a matter for somebody now
    interval: 1m
    input_series:
      - series: leader_election_master_status{job="operator",instance="10.1.0.1:8080",namespace="system",name="store-operator",pod="operator-1"}
        values: 1x10
      - series: storeoperator_build_info{job="operator",instance="10.1.0.1:8080"}
        values: 1x10
      - series: leader_election_master_status{job="operator",instance="10.1.0.2:8080",namespace="system",name="store-operator",pod="operator-2"}
        values: 1x10
      - series: storeoperator_build_info{job="operator",instance="10.1.0.2:8080"}
        values: 1x10
    alert_rule_test:
      - alertname: StoreOperatorTwoLeaders
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: system, name: store-operator }
            exp_annotations:
              summary: Two operators hold the lease store-operator at once.
              description: The fence keeps the older one from writing; should this last, end one of the pods.
  - name: a watch that has been silent for long
    interval: 1m
    input_series:
      - series: storeoperator_reflector_silence_seconds{namespace="system",pod="operator-1",kind="Pod"}
        values: 0+60x10
    alert_rule_test:
      - { alertname: StoreOperatorWatchSilent, eval_time: 4m, exp_alerts: [] }
      - alertname: StoreOperatorWatchSilent
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: system, pod: operator-1, kind: Pod }
            exp_annotations:
              summary: Operator operator-1 has heard nothing of Pod for 5m 0s.
              description: Watches tell something at least once a minute. The operator restarts itself after 270 seconds of silence.
  - name: a certificate that nobody renews is told of, and with less than a sixth of its life left it is urgent
    interval: 4m
    input_series:
      - series: storeoperator_certificate_renewal_timestamp_seconds{namespace="shop",cluster="orders",name="orders-1-server-tls",pod="operator-1"}
        values: 72000x450
      - series: storeoperator_certificate_expiry_timestamp_seconds{namespace="shop",cluster="orders",name="orders-1-server-tls",pod="operator-1"}
        values: 108000x450
    alert_rule_test:
      - { alertname: StoreCertificateNotRenewed, eval_time: 20h, exp_alerts: [] }
      - { alertname: StoreCertificateExpires, eval_time: 24h, exp_alerts: [] }
      - alertname: StoreCertificateNotRenewed
        eval_time: 22h
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders, name: orders-1-server-tls }
            exp_annotations:
              summary: Certificate shop/orders-1-server-tls of StoreCluster orders should have been renewed 2h 0m 0s ago.
              description: Two thirds of its lifetime have passed. The condition CertificatesReady and status.blocked report what prevents the renewal.
      - alertname: StoreCertificateExpires
        eval_time: 27h
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders, name: orders-1-server-tls }
            exp_annotations:
              summary: Certificate shop/orders-1-server-tls of StoreCluster orders has less than a sixth of its life left.
              description: When it expires, connections fail. The condition CertificatesReady and status.blocked say what is in the way of a new one.
  - name: an unconfirmed CA rotation warns, is critical in its last week, and resolves when it is confirmed
    interval: 4m
    input_series:
      - series: storeoperator_certificate_ca_overlap_end_timestamp_seconds{namespace="shop",cluster="orders",pod="operator-1"}
        values: 615600x75
    alert_rule_test:
      - { alertname: StoreCARotationPending, eval_time: 30m, exp_alerts: [] }
      - { alertname: StoreCAOverlapEnding, eval_time: 2h, exp_alerts: [] }
      - alertname: StoreCARotationPending
        eval_time: 2h
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders }
            exp_annotations:
              summary: The client CA of StoreCluster shop/orders is being rotated. Clients that know only the old CA stop working in 7d 1h 0m 0s.
              description: Restart all clients with the current client Secret, then confirm the rotation. The condition CertificatesReady has the command.
      - { alertname: StoreCARotationPending, eval_time: 4h, exp_alerts: [] }
      - alertname: StoreCAOverlapEnding
        eval_time: 4h
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: Clients of StoreCluster shop/orders that know only the old CA stop working in 6d 23h 0m 0s.
              description: Restart all clients with the current client Secret, then confirm the rotation. To gain time, raise spec.tls.caOverlapSeconds.
      - { alertname: StoreCAOverlapEnding, eval_time: 6h, exp_alerts: [] }
  - name: a store that is nearly full
    interval: 1m
    input_series:
      - series: etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd/shop/orders",pod="orders-1-0",instance="10.1.0.1:2381"}
        values: 900x20
      - series: etcd_server_quota_backend_bytes{job="etcd/shop/orders",pod="orders-1-0",instance="10.1.0.1:2381"}
        values: 1000x20
      - series: etcd_mvcc_db_total_size_in_use_in_bytes{job="etcd/shop/empty",pod="empty-1-0",instance="10.1.0.2:2381"}
        values: 100x20
      - series: etcd_server_quota_backend_bytes{job="etcd/shop/empty",pod="empty-1-0",instance="10.1.0.2:2381"}
        values: 1000x20
    alert_rule_test:
      - alertname: StoreQuotaLow
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/shop/orders, pod: orders-1-0 }
            exp_annotations:
              summary: etcd/shop/orders uses 90% of its quota on orders-1-0.
              description: At 100 % writes are refused with NOSPACE. Compact, delete, or raise the quota.
  - name: a member whose volume is full
    interval: 1m
    input_series:
      - series: storecluster_disk_space_low{job="etcd/shop/orders",pod="orders-1-0"}
        values: 0x2 1x5
      - series: storecluster_disk_space_low{job="etcd/shop/orders",pod="orders-2-0"}
        values: 0x8
    alert_rule_test:
      - alertname: StoreDiskFull
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: etcd/shop/orders, pod: orders-1-0 }
            exp_annotations:
              summary: The volume of orders-1-0 of etcd/shop/orders is full.
              description: The member runs on its disk reserve. Raise spec.storage.size, or delete keys and compact.
  - name: corruption that heals only warns about the disk, and corruption that cannot heal is critical
    interval: 1m
    input_series:
      - series: storecluster_state_corrupt{job="etcd/shop/orders",pod="orders-1-0"}
        values: 0 1x5 0x30
      - series: storecluster_corruptions_detected_total{job="etcd/shop/orders",pod="orders-1-0"}
        values: 0 1x35
      - series: storecluster_state_corrupt{job="etcd/shop/orders",pod="orders-2-0"}
        values: 1x35
      - series: storecluster_state_unrepairable{job="etcd/shop/orders",pod="orders-2-0"}
        values: 0x35
      - series: storecluster_state_corrupt{job="etcd/shop/orders",pod="orders-3-0"}
        values: 1x35
      - series: storecluster_state_unrepairable{job="etcd/shop/orders",pod="orders-3-0"}
        values: 1x35
      - series: storecluster_scrub_failures_total{job="etcd/shop/orders",pod="orders-2-0"}
        values: 0+1x35
      - series: storecluster_scrub_failures_total{job="etcd/shop/orders",pod="orders-3-0"}
        values: 0 1x35
    alert_rule_test:
      - { alertname: StoreMemberCorrupt, eval_time: 10m, exp_alerts: [] }
      - alertname: StoreMemberCorrupt
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/shop/orders, pod: orders-2-0 }
            exp_annotations:
              summary: Member orders-2-0 of etcd/shop/orders has been rebuilding its corrupt state for 15 minutes.
              description: A large state takes that long to copy. Otherwise, the logs of this member and of the leader say why the snapshot does not arrive. Check the free space on its volume.
      - alertname: StoreCorruptionUnrepairable
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, job: etcd/shop/orders, pod: orders-3-0 }
            exp_annotations:
              summary: Member orders-3-0 of etcd/shop/orders is corrupt, and no healthy member is available to rebuild it from.
              description: Requests that need the corrupt data fail, and so do full backups. Bring back a healthy member if one is down. Otherwise restore a backup, or run store salvage.
      - alertname: StoreCorruptionDetected
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/shop/orders, pod: orders-1-0 }
            exp_annotations:
              summary: Member orders-1-0 of etcd/shop/orders has detected corrupt files within the last hour.
              description: The member repairs itself, but its disk may be failing. Its log names the file. Check the kernel log of the node, and replace the disk if this recurs.
      - alertname: StoreScrubFails
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/shop/orders, pod: orders-2-0 }
            exp_annotations:
              summary: Member orders-2-0 of etcd/shop/orders repeatedly fails to verify or repair its files.
              description: Corruption may go unnoticed, or prevent the next start. Search its log for "the scrubber could not complete its pass".
  - name: a store whose keys nearly fill their memory
    interval: 1m
    input_series:
      - series: storecluster_memory_state_bytes{job="etcd/shop/orders",pod="orders-1-0"}
        values: 800x20
      - series: storecluster_memory_state_limit_bytes{job="etcd/shop/orders",pod="orders-1-0"}
        values: 1000x20
    alert_rule_test:
      - alertname: StoreMemoryLow
        eval_time: 12m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/shop/orders, pod: orders-1-0 }
            exp_annotations:
              summary: etcd/shop/orders uses 80% of the memory for keys on orders-1-0.
              description: At 87.5 % new keys and leases are rejected. Compact, delete, or raise spec.resources.limits.memory.
  - name: a member without a leader, and one that is gone
    interval: 1m
    input_series:
      - series: etcd_server_has_leader{job="etcd/shop/orders",pod="orders-1-0"}
        values: 1x3 0x10
      - series: up{job="etcd/shop/orders",pod="orders-2-0"}
        values: 0x10
    alert_rule_test:
      - alertname: StoreNoLeader
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: critical, job: etcd/shop/orders, pod: orders-1-0 }
            exp_annotations:
              summary: Member orders-1-0 of etcd/shop/orders knows of no leader.
              description: Without a leader nobody can write. Bring back members that are away. If only this one has none, it does not reach the others at port 2380.
      - alertname: StoreMemberDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/shop/orders, pod: orders-2-0 }
            exp_annotations:
              summary: Member orders-2-0 of etcd/shop/orders does not answer scrapes.
              description: Others serve as long as most members do. kubectl describe pod says whether it runs; if it does, Prometheus does not reach port 2381.
  - name: backups beyond the cluster's own rpo call somebody within minutes, and no longer than they are
    interval: 1m
    input_series:
      - series: storeoperator_cluster_condition{namespace="shop",cluster="orders",type="BackupReady",status="False",pod="operator-1"}
        values: 0x5 1x10 0x10
    alert_rule_test:
      - { alertname: StoreBackupTooOld, eval_time: 6m, exp_alerts: [] }
      - alertname: StoreBackupTooOld
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: What can be restored of StoreCluster shop/orders is older than spec.backup.recoveryPointSeconds.
              description: Writes since then would be lost with the members. The condition BackupReady and /status of the agents say why; metric store_backup_recoverable_age_seconds how old it is.
      - { alertname: StoreBackupTooOld, eval_time: 18m, exp_alerts: [] }
  - name: a schedule that can take none is told of, and one that is set right no longer
    interval: 1m
    input_series:
      - series: storeoperator_backup_schedule_scheduled{namespace="shop",cluster="orders",schedule="nightly",pod="operator-1"}
        values: 1x5 0x20 1x10
    alert_rule_test:
      - { alertname: StoreBackupScheduleStopped, eval_time: 12m, exp_alerts: [] }
      - alertname: StoreBackupScheduleStopped
        eval_time: 17m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders, schedule: nightly }
            exp_annotations:
              summary: StoreBackupSchedule shop/nightly has no backups of orders taken.
              description: Its cron expression or time zone is wrong, or its StoreBackups cannot be made. The condition Scheduled says which. What the agents take by themselves goes on.
      - { alertname: StoreBackupScheduleStopped, eval_time: 28m, exp_alerts: [] }
  - name: backups grow old when all agents say so, not when one has fallen behind
    interval: 1m
    input_series:
      - series: store_backup_recoverable_age_seconds{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: 2x10 0+60x20
      - series: store_backup_recoverable_age_seconds{namespace="shop",cluster="orders",pod="orders-2-0"}
        values: 0+60x31
      # Of this one the operator knows how old they may be.
      - series: store_backup_recoverable_age_seconds{namespace="shop",cluster="reports",pod="reports-1-0"}
        values: 0+60x31
      - series: storeoperator_cluster_condition{namespace="shop",cluster="reports",type="BackupReady",status="False",pod="operator-1"}
        values: 0x31
    alert_rule_test:
      - { alertname: StoreBackupStale, eval_time: 10m, exp_alerts: [] }
      - { alertname: StoreBackupStale, eval_time: 16m, exp_alerts: [] }
      - alertname: StoreBackupStale
        eval_time: 18m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: What can be restored of shop/orders is 7m 0s old.
              description: Without writes it would not age, so there are some that would be lost with the members. /status of the agents says why.
  - name: a cluster that has never been backed up
    interval: 1m
    input_series:
      - series: store_backup_fulls{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: 0x90
    alert_rule_test:
      - { alertname: StoreBackupMissing, eval_time: 50m, exp_alerts: [] }
      - alertname: StoreBackupMissing
        eval_time: 70m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: There is no full backup of shop/orders.
              description: Nothing can be restored. /status of the agents says why.
  - name: a full bucket is told apart from a failure that went by
    interval: 1m
    input_series:
      - series: store_backup_failures_total{namespace="shop",cluster="orders",pod="orders-1-0",reason="Full"}
        values: 0+1x40
      - series: store_backup_failures_total{namespace="shop",cluster="orders",pod="orders-2-0",reason="Unreachable"}
        values: 0 2x40
    alert_rule_test:
      - { alertname: StoreBackupFails, eval_time: 10m, exp_alerts: [] }
      - alertname: StoreBackupFails
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders, reason: Full }
            exp_annotations:
              summary: Attempts to back up shop/orders fail (Full).
              description: Denied is for credentials, Full for space and quotas, Unreachable for the network, Misconfigured for settings and keys. /status of the agents has the message.
  - name: damage at the location
    interval: 1m
    input_series:
      - series: store_backup_unusable{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: 0x5 2x20
    alert_rule_test:
      - { alertname: StoreBackupUnusable, eval_time: 5m, exp_alerts: [] }
      - alertname: StoreBackupUnusable
        eval_time: 15m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders }
            exp_annotations:
              summary: "2 listed backups of shop/orders cannot be used."
              description: Their manifests were changed, or belong to another key. Others are taken instead; /status of the agents names them.
  - name: the last drill counts, whoever held it
    interval: 1m
    input_series:
      - series: store_backup_drill_success{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: 0x30
      - series: store_backup_drill_timestamp_seconds{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: 60x30
      - series: store_backup_drill_success{namespace="shop",cluster="orders",pod="orders-2-0"}
        values: _x9 1x10 0x10
      - series: store_backup_drill_timestamp_seconds{namespace="shop",cluster="orders",pod="orders-2-0"}
        values: _x9 600x10 1200x10
    alert_rule_test:
      - alertname: StoreBackupDrillFailed
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: The newest backup of shop/orders did not restore in the last drill.
              description: lastDrill in /status of the agents says what was wrong. An older one may restore; store snapshot restore names it.
      - { alertname: StoreBackupDrillFailed, eval_time: 15m, exp_alerts: [] }
      - alertname: StoreBackupDrillFailed
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: The newest backup of shop/orders did not restore in the last drill.
              description: lastDrill in /status of the agents says what was wrong. An older one may restore; store snapshot restore names it.
  - name: drills that are not held any more
    interval: 1m
    input_series:
      - series: store_backup_drill_timestamp_seconds{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: -864000x120
    alert_rule_test:
      - { alertname: StoreBackupDrillOld, eval_time: 30m, exp_alerts: [] }
      - alertname: StoreBackupDrillOld
        eval_time: 100m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders }
            exp_annotations:
              summary: No backup of shop/orders has been restored for practice for 10d 1h 40m 0s.
              description: So nobody knows whether they can be. /status of the agents says why, in lastDrill. With --drill-interval=0s there are no drills.
  - name: a disk that hangs in the write before the sync
    interval: 1m
    input_series:
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd/shop/orders",pod="orders-1-0",le="0.008"}
        values: 0+60x30
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="etcd/shop/orders",pod="orders-1-0",le="+Inf"}
        values: 0+60x30
      - series: etcd_disk_wal_write_duration_seconds_bucket{job="etcd/shop/orders",pod="orders-1-0",le="1"}
        values: 0+57x30
      - series: etcd_disk_wal_write_duration_seconds_bucket{job="etcd/shop/orders",pod="orders-1-0",le="2"}
        values: 0+60x30
      - series: etcd_disk_wal_write_duration_seconds_bucket{job="etcd/shop/orders",pod="orders-1-0",le="+Inf"}
        values: 0+60x30
    alert_rule_test:
      - alertname: StoreDiskSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/shop/orders, pod: orders-1-0 }
            exp_annotations:
              summary: Member orders-1-0 of etcd/shop/orders takes 1.8s to write to its disk (99th percentile).
              description: Every write waits for that. Give the volumes a disk of their own, or a faster class. Backups and other pods on the node may take its time.
  - name: an agent that is gone, beside one that takes its turns
    interval: 1m
    input_series:
      - series: up{job="backup/shop/orders",namespace="shop",cluster="orders",pod="orders-1-0"}
        values: 1x25
      - series: up{job="backup/shop/orders",namespace="shop",cluster="orders",pod="orders-2-0"}
        values: 1x5 0x20
    alert_rule_test:
      - { alertname: StoreBackupAgentDown, eval_time: 12m, exp_alerts: [] }
      - { alertname: StoreMemberDown, eval_time: 20m, exp_alerts: [] }
      - { alertname: StoreBackupNoAgent, eval_time: 20m, exp_alerts: [] }
      - alertname: StoreBackupAgentDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: backup/shop/orders, namespace: shop, cluster: orders, pod: orders-2-0 }
            exp_annotations:
              summary: The backup agent of orders-2-0 does not answer scrapes.
              description: Those of other members take its turns.
  - name: the only agent of a store is gone, and its metrics with it
    interval: 1m
    input_series:
      - series: up{job="backup/store",namespace="servers",cluster="store",pod="10.0.0.1:2385"}
        values: 1x5 0x20
      - series: store_backup_recoverable_age_seconds{job="backup/store",namespace="servers",cluster="store",pod="10.0.0.1:2385"}
        values: 2x5 stale
    alert_rule_test:
      - { alertname: StoreBackupNoAgent, eval_time: 12m, exp_alerts: [] }
      - { alertname: StoreBackupStale, eval_time: 20m, exp_alerts: [] }
      - { alertname: StoreBackupAgentDown, eval_time: 20m, exp_alerts: [] }
      - alertname: StoreBackupNoAgent
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: critical, job: backup/store }
            exp_annotations:
              summary: No backup agent of backup/store answers scrapes.
              description: Nothing is backed up while none runs. See systemctl status store-agent, or the container backup-agent of the members' pods. If they run, Prometheus does not reach port 2385.
