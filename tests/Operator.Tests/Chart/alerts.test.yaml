# Unit tests for `promtool test rules`. Each test defines input series and the alerts that are expected at given times.
rule_files:
  - ../../../charts/store-operator/monitoring/rules.yaml
evaluation_interval: 1m
tests:
  - name: an unavailable cluster alerts after two minutes, and only once for multiple operator replicas
    interval: 1m
    input_series:
      - series: storeoperator_cluster_condition{namespace="shop",cluster="orders",type="Available",status="True",pod="operator-1"}
        values: 1 1 0x10
      - series: storeoperator_cluster_condition{namespace="shop",cluster="orders",type="Available",status="True",pod="operator-2"}
        values: 1 1 0x10
      - series: storeoperator_cluster_info{namespace="shop",cluster="orders",cluster_id="cafe",pod="operator-1"}
        values: 1x12
      # This cluster is suspended.
      - series: storeoperator_cluster_condition{namespace="shop",cluster="idle",type="Available",status="True",pod="operator-1"}
        values: 0x12
      - series: storeoperator_cluster_condition{namespace="shop",cluster="idle",type="Ready",status="True",pod="operator-1"}
        values: 1x12
      - series: storeoperator_cluster_info{namespace="shop",cluster="idle",cluster_id="beef",pod="operator-1"}
        values: 1x12
      # This cluster is still bootstrapping.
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
              summary: StoreCluster shop/orders is not serving linearizable reads.
              description: >-
                The cluster has lost quorum or is fenced, or the operator cannot reach its members. Run "kubectl -n shop
                describe storecluster orders" to find the cause.
              runbook_url: operator/docs/runbooks.md#storeclusterunavailable
  - name: a degraded cluster alerts unless it is also not ready
    interval: 1m
    input_series:
      - series: storeoperator_cluster_condition{namespace="shop",cluster="orders",type="Degraded",status="True"}
        values: 1x20
      - series: storeoperator_cluster_condition{namespace="shop",cluster="orders",type="Ready",status="True"}
        values: 1x20
      - series: storeoperator_cluster_condition{namespace="shop",cluster="healing",type="Degraded",status="True"}
        values: 1x20
      - series: storeoperator_cluster_condition{namespace="shop",cluster="healing",type="Ready",status="True"}
        values: 0x20
    alert_rule_test:
      - { alertname: StoreClusterDegraded, eval_time: 14m, exp_alerts: [] }
      - alertname: StoreClusterDegraded
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders }
            exp_annotations:
              summary: StoreCluster shop/orders tolerates fewer failures than it should.
              description: >-
                All members are serving, but too many share a node or a zone, or a sidecar is failing. Check the message
                of the Degraded condition.
              runbook_url: operator/docs/runbooks.md#storeclusterdegraded
  - name: a cluster that is not ready alerts only after 15 minutes
    interval: 1m
    input_series:
      - series: storeoperator_cluster_condition{namespace="shop",cluster="orders",type="Ready",status="True"}
        values: 0x30
      - series: storeoperator_cluster_condition{namespace="shop",cluster="quick",type="Ready",status="True"}
        values: 0x10 1x20
    alert_rule_test:
      - { alertname: StoreClusterNotReady, eval_time: 14m, exp_alerts: [] }
      - { alertname: StoreClusterBlocked, eval_time: 40m, exp_alerts: [] }
      - alertname: StoreClusterNotReady
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders }
            exp_annotations:
              summary: StoreCluster shop/orders has not been ready for 15 minutes.
              description: >-
                The cluster has fewer ready members than desired, or a change is not completing. Check its conditions to
                see what the operator is waiting for.
              runbook_url: operator/docs/runbooks.md#storeclusternotready
  - name: the operator alerts when no replica is the leader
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
      # A second job also scrapes the first replica.
      - series: leader_election_master_status{job="pods",instance="10.1.0.1:8080",namespace="system",name="store-operator",pod="operator-1"}
        values: 1x10 0x20
      - series: storeoperator_build_info{job="pods",instance="10.1.0.1:8080"}
        values: 1x30
      # An unrelated operator has a leader throughout the test.
      - series: leader_election_master_status{job="pods",instance="10.1.0.9:8080",namespace="certs",name="cert-manager"}
        values: 1x30
    alert_rule_test:
      - { alertname: StoreOperatorDown, eval_time: 9m, exp_alerts: [] }
      - { alertname: StoreOperatorMultipleLeaders, eval_time: 9m, exp_alerts: [] }
      - alertname: StoreOperatorDown
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: No StoreCluster operator replica is active.
              description: >-
                Members continue to serve, but clusters are not bootstrapped, repaired, scaled or updated. Check the
                operator pods and the leader election Lease.
              runbook_url: operator/docs/runbooks.md#storeoperatordown
  - name: two simultaneous operator leaders are critical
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
      - alertname: StoreOperatorMultipleLeaders
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: system, name: store-operator }
            exp_annotations:
              summary: More than one operator replica reports that it holds the Lease store-operator.
              description: >-
                Fencing prevents the previous leader from writing. If the alert persists, delete one of the pods.
              runbook_url: operator/docs/runbooks.md#storeoperatormultipleleaders
  - name: a watch that receives no events alerts after three minutes
    interval: 1m
    input_series:
      - series: storeoperator_reflector_idle_seconds{namespace="system",pod="operator-1",kind="Pod"}
        values: 0+60x10
    alert_rule_test:
      - { alertname: StoreOperatorWatchStalled, eval_time: 4m, exp_alerts: [] }
      - alertname: StoreOperatorWatchStalled
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: system, pod: operator-1, kind: Pod }
            exp_annotations:
              summary: Operator pod operator-1 has received no Pod watch events for 5m 0s.
              description: >-
                A healthy watch receives an event at least once a minute. The operator's liveness probe fails after 270
                seconds without events, unless the API server is unreachable.
              runbook_url: operator/docs/runbooks.md#storeoperatorwatchstalled
  - name: an overdue certificate renewal warns, and becomes critical in the last sixth of the lifetime
    interval: 4m
    input_series:
      - series: storeoperator_certificate_renewal_timestamp_seconds{namespace="shop",cluster="orders",name="orders-1-server-tls",pod="operator-1"}
        values: 72000x450
      - series: storeoperator_certificate_expiry_timestamp_seconds{namespace="shop",cluster="orders",name="orders-1-server-tls",pod="operator-1"}
        values: 108000x450
    alert_rule_test:
      - { alertname: StoreCertificateNotRenewed, eval_time: 20h, exp_alerts: [] }
      - { alertname: StoreCertificateExpiringSoon, eval_time: 24h, exp_alerts: [] }
      - alertname: StoreCertificateNotRenewed
        eval_time: 22h
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders, name: orders-1-server-tls }
            exp_annotations:
              summary: >-
                Certificate orders-1-server-tls of StoreCluster shop/orders should have been renewed 2h 0m 0s ago.
              description: >-
                Two thirds of the certificate's lifetime have passed. Check the CertificatesReady condition and
                status.blocked to see what prevents the renewal. A name with a slash is that of a StoreTenant.
              runbook_url: operator/docs/runbooks.md#storecertificatenotrenewed
      - alertname: StoreCertificateExpiringSoon
        eval_time: 27h
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders, name: orders-1-server-tls }
            exp_annotations:
              summary: >-
                Certificate orders-1-server-tls of StoreCluster shop/orders has less than one sixth of its lifetime
                left.
              description: >-
                Connections will fail when the certificate expires. Check the CertificatesReady condition and
                status.blocked to see what prevents the renewal. A name with a slash is that of a StoreTenant.
              runbook_url: operator/docs/runbooks.md#storecertificateexpiringsoon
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
              summary: The client CA rotation of StoreCluster shop/orders is waiting for confirmation.
              description: >-
                Clients that trust only the old CA will stop working in 7d 1h 0m 0s. Restart all clients with the
                current client Secret, then confirm the rotation with the command shown in the CertificatesReady
                condition.
              runbook_url: operator/docs/runbooks.md#storecarotationpending
      - { alertname: StoreCARotationPending, eval_time: 4h, exp_alerts: [] }
      - alertname: StoreCAOverlapEnding
        eval_time: 4h
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: Clients of StoreCluster shop/orders that trust only the old CA will stop working in 6d 23h 0m 0s.
              description: >-
                Restart all clients with the current client Secret, then confirm the CA rotation. If you need more time,
                increase spec.tls.caOverlapSeconds.
              runbook_url: operator/docs/runbooks.md#storecaoverlapending
      - { alertname: StoreCAOverlapEnding, eval_time: 6h, exp_alerts: [] }
  - name: a member that is close to its storage quota warns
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
              summary: Member orders-1-0 of etcd/shop/orders is using 90% of its storage quota.
              description: >-
                At 100%, the cluster raises a NOSPACE alarm and rejects writes. Delete keys and compact, or increase the
                quota.
              runbook_url: operator/docs/runbooks.md#storequotalow
  - name: a full volume is critical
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
              summary: The volume of member orders-1-0 of etcd/shop/orders is full.
              description: >-
                The member is running on its reserved disk space. Increase spec.storage.size, or delete keys and
                compact.
              runbook_url: operator/docs/runbooks.md#storediskfull
  - name: repairable corruption warns, and unrepairable corruption is critical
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
              description: >-
                This can be normal for a large database. Otherwise, check the free space on the member's volume, and
                check the logs of the member and the leader for snapshot transfer errors.
              runbook_url: operator/docs/runbooks.md#storemembercorrupt
      - alertname: StoreCorruptionUnrepairable
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: critical, job: etcd/shop/orders, pod: orders-3-0 }
            exp_annotations:
              summary: >-
                Member orders-3-0 of etcd/shop/orders is corrupt, and no healthy member is available to rebuild it from.
              description: >-
                Full backups and requests that need the corrupt data fail. If a healthy member is down, start it.
                Otherwise, restore a backup or run "store salvage".
              runbook_url: operator/docs/runbooks.md#storecorruptionunrepairable
      - alertname: StoreCorruptionDetected
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/shop/orders, pod: orders-1-0 }
            exp_annotations:
              summary: Member orders-1-0 of etcd/shop/orders has detected corrupt files within the last hour.
              description: >-
                The member repairs itself, but its disk may be failing. The member's log identifies the file. Check the
                node's kernel log, and replace the disk if corruption recurs.
              runbook_url: operator/docs/runbooks.md#storecorruptiondetected
      - alertname: StoreScrubFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/shop/orders, pod: orders-2-0 }
            exp_annotations:
              summary: Member orders-2-0 of etcd/shop/orders repeatedly fails to verify or repair its files.
              description: >-
                Corruption may go undetected or prevent the member from restarting. Search the member's log for "the
                scrubber could not complete its pass".
              runbook_url: operator/docs/runbooks.md#storescrubfailing
  - name: a member that is close to its memory limit for keys warns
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
              summary: Member orders-1-0 of etcd/shop/orders is using 80% of the memory available for keys.
              description: >-
                At 87.5%, new keys are rejected. Delete keys and compact, or increase
                spec.resources.limits.memory.
              runbook_url: operator/docs/runbooks.md#storememorylow
  - name: a cluster that rejects new keys for lack of memory is critical
    interval: 1m
    input_series:
      - series: storecluster_memory_state_full{job="etcd/shop/orders",pod="orders-1-0"}
        values: 1x5 0x5
    alert_rule_test:
      - alertname: StoreMemoryFull
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, job: etcd/shop/orders }
            exp_annotations:
              summary: etcd/shop/orders has no memory left for keys.
              description: New keys are rejected. Delete keys and compact, or increase spec.resources.limits.memory.
              runbook_url: operator/docs/runbooks.md#storememoryfull
      - alertname: StoreMemoryFull
        eval_time: 8m
  - name: a member without a leader is critical, and a member that is down warns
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
              summary: Member orders-1-0 of etcd/shop/orders has no leader.
              description: >-
                Writes fail without a leader. Recover any members that are down. If only this member is affected, check
                that it can reach its peers on port 2380.
              runbook_url: operator/docs/runbooks.md#storenoleader
      - alertname: StoreMemberDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/shop/orders, pod: orders-2-0 }
            exp_annotations:
              summary: Prometheus cannot scrape member orders-2-0 of etcd/shop/orders.
              description: >-
                The cluster remains available as long as it has quorum. Check whether the member is running. If it is,
                check that Prometheus can reach its metrics port (2381 on Kubernetes).
              runbook_url: operator/docs/runbooks.md#storememberdown
  - name: a missed recovery point objective alerts, and resolves when backups catch up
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
              summary: Backups of StoreCluster shop/orders are not meeting the recovery point objective.
              description: >-
                The latest recovery point is older than spec.backup.recoveryPointSeconds, or backups are misconfigured
                or failed verification. Recent writes may not be recoverable. Check the BackupReady condition for the
                cause.
              runbook_url: operator/docs/runbooks.md#storebackuptooold
      - { alertname: StoreBackupTooOld, eval_time: 18m, exp_alerts: [] }
  - name: a stopped backup schedule alerts, and resolves when it is fixed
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
              summary: StoreBackupSchedule shop/nightly is not creating backups of cluster orders.
              description: >-
                The cron expression or time zone is invalid, or StoreBackups cannot be created. Check the Scheduled
                condition. The backup agents continue to take their automatic backups.
              runbook_url: operator/docs/runbooks.md#storebackupschedulestopped
      - { alertname: StoreBackupScheduleStopped, eval_time: 28m, exp_alerts: [] }
  - name: backups are stale only if all agents report an old recovery point
    interval: 1m
    input_series:
      - series: store_backup_recoverable_age_seconds{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: 2x10 0+60x20
      - series: store_backup_recoverable_age_seconds{namespace="shop",cluster="orders",pod="orders-2-0"}
        values: 0+60x31
      # The operator evaluates the recovery point objective of this cluster, so StoreBackupStale ignores it.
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
              summary: The latest recovery point of cluster shop/orders is 7m 0s old.
              description: >-
                Writes since the recovery point are not backed up and would be lost if all members failed. Check the
                /status endpoint of the backup agents for the cause.
              runbook_url: operator/docs/runbooks.md#storebackupstale
  - name: a second location alerts if it is stale, was never reached, or the operator reports it
    interval: 1m
    input_series:
      - series: store_backup_second_recoverable_age_seconds{namespace="shop",cluster="stale",pod="a"}
        values: 0+60x30
      - series: store_backup_second_failures_total{namespace="shop",cluster="unreached",pod="a",reason="Denied"}
        values: 1+1x30
      - series: store_backup_second_failures_total{namespace="shop",cluster="healthy",pod="a",reason="Denied"}
        values: 1x30
      - series: store_backup_second_recoverable_age_seconds{namespace="shop",cluster="healthy",pod="a"}
        values: 2x30
    alert_rule_test:
      - { alertname: StoreSecondBackupStale, eval_time: 9m, exp_alerts: [] }
      - alertname: StoreSecondBackupStale
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: stale }
            exp_annotations:
              summary: The second backup location of cluster shop/stale is behind.
              description: >-
                Recent writes are not recoverable from the second location. Check the BackupReady condition or the
                /status endpoint of the backup agents for the cause.
              runbook_url: operator/docs/runbooks.md#storesecondbackupstale
          - exp_labels: { severity: warning, namespace: shop, cluster: unreached }
            exp_annotations:
              summary: The second backup location of cluster shop/unreached is behind.
              description: >-
                Recent writes are not recoverable from the second location. Check the BackupReady condition or the
                /status endpoint of the backup agents for the cause.
              runbook_url: operator/docs/runbooks.md#storesecondbackupstale
  - name: a cluster without a full backup alerts after one hour
    interval: 1m
    input_series:
      - series: store_backup_full_backups{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: 0x90
    alert_rule_test:
      - { alertname: StoreBackupMissing, eval_time: 50m, exp_alerts: [] }
      - alertname: StoreBackupMissing
        eval_time: 70m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: Cluster shop/orders has no full backup.
              description: >-
                The cluster cannot be restored. Check the /status endpoint of the backup agents for the cause.
              runbook_url: operator/docs/runbooks.md#storebackupmissing
  - name: persistent backup failures alert, but transient failures do not
    interval: 1m
    input_series:
      - series: store_backup_failures_total{namespace="shop",cluster="orders",pod="orders-1-0",reason="Full"}
        values: 0+1x40
      - series: store_backup_failures_total{namespace="shop",cluster="orders",pod="orders-2-0",reason="Unreachable"}
        values: 0 2x40
      # Agents fail repeatedly while their members start.
      - series: store_backup_failures_total{namespace="shop",cluster="orders",pod="orders-3-0",reason="Member"}
        values: 0x17 9x22
    alert_rule_test:
      - { alertname: StoreBackupFailing, eval_time: 10m, exp_alerts: [] }
      - alertname: StoreBackupFailing
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders, reason: Full }
            exp_annotations:
              summary: Backups of cluster shop/orders are failing with reason Full.
              description: >-
                Check the credentials for Denied, free space and quotas for Full, the network for Unreachable, and the
                settings and encryption key for Misconfigured. The /status endpoint of the backup agents shows the
                error.
              runbook_url: operator/docs/runbooks.md#storebackupfailing
  - name: unusable backups at the backup target warn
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
              summary: The backup target of cluster shop/orders contains 2 unusable backups.
              description: >-
                These backups are damaged, have modified manifests or were created with a different encryption key. The
                agents take new backups instead. The /status endpoint of the backup agents lists the unusable backups.
              runbook_url: operator/docs/runbooks.md#storebackupunusable
  - name: only the latest restore verification counts, regardless of which agent ran it
    interval: 1m
    input_series:
      - series: store_backup_verification_success{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: 0x30
      - series: store_backup_verification_timestamp_seconds{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: 60x30
      - series: store_backup_verification_success{namespace="shop",cluster="orders",pod="orders-2-0"}
        values: _x9 1x10 0x10
      - series: store_backup_verification_timestamp_seconds{namespace="shop",cluster="orders",pod="orders-2-0"}
        values: _x9 600x10 1200x10
    alert_rule_test:
      - alertname: StoreBackupVerificationFailed
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: The latest backup of cluster shop/orders failed restore verification.
              description: >-
                Check lastVerification in the /status endpoint of the backup agents for the error. An older backup may
                still be restorable, and "store snapshot restore" reports which one.
              runbook_url: operator/docs/runbooks.md#storebackupverificationfailed
      - { alertname: StoreBackupVerificationFailed, eval_time: 15m, exp_alerts: [] }
      - alertname: StoreBackupVerificationFailed
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: critical, namespace: shop, cluster: orders }
            exp_annotations:
              summary: The latest backup of cluster shop/orders failed restore verification.
              description: >-
                Check lastVerification in the /status endpoint of the backup agents for the error. An older backup may
                still be restorable, and "store snapshot restore" reports which one.
              runbook_url: operator/docs/runbooks.md#storebackupverificationfailed
  - name: an overdue restore verification warns
    interval: 1m
    input_series:
      - series: store_backup_verification_timestamp_seconds{namespace="shop",cluster="orders",pod="orders-1-0"}
        values: -864000x120
    alert_rule_test:
      - { alertname: StoreBackupVerificationOverdue, eval_time: 30m, exp_alerts: [] }
      - alertname: StoreBackupVerificationOverdue
        eval_time: 100m
        exp_alerts:
          - exp_labels: { severity: warning, namespace: shop, cluster: orders }
            exp_annotations:
              summary: Restore verification has not run for cluster shop/orders in 10d 1h 40m 0s.
              description: >-
                Recent backups have not been tested. Check lastVerification in the /status endpoint of the backup
                agents, and check that verification is enabled.
              runbook_url: operator/docs/runbooks.md#storebackupverificationoverdue
  - name: slow WAL writes alert even if fsync is fast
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
              summary: The 99th percentile WAL write or fsync latency of member orders-1-0 of etcd/shop/orders is 1.8s.
              description: >-
                Every write waits for the WAL. Check whether backups or other pods compete for disk I/O on the node, and
                consider a dedicated disk or a faster StorageClass.
              runbook_url: operator/docs/runbooks.md#storediskslow
  - name: one backup agent that is down only warns while another agent is up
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
              summary: Prometheus cannot scrape the backup agent of orders-2-0.
              description: >-
                The agents of the other members continue to take backups. Check whether this agent is running.
              runbook_url: operator/docs/runbooks.md#storebackupagentdown
  - name: losing the only backup agent is critical even though its metrics disappear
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
              summary: Prometheus cannot scrape any backup agent of backup/store.
              description: >-
                No backups are taken while all agents are down. Check the backup-agent container of the member pods, or
                run "systemctl status store-agent" on standalone servers. If the agents are running, check that
                Prometheus can reach port 2385.
              runbook_url: operator/docs/runbooks.md#storebackupnoagent
  - name: a tenant near its quota warns once for all members, and is critical when its writes are rejected
    interval: 1m
    input_series:
      - series: storecluster_tenant_used_bytes{job="etcd/s",pod="a",tenant="shop"}
        values: 95x40
      - series: storecluster_tenant_quota_bytes{job="etcd/s",pod="a",tenant="shop"}
        values: 100x40
      - series: storecluster_tenant_used_bytes{job="etcd/s",pod="b",tenant="shop"}
        values: 95x40
      - series: storecluster_tenant_quota_bytes{job="etcd/s",pod="b",tenant="shop"}
        values: 100x40
      - series: storecluster_tenant_request_failures_total{job="etcd/s",pod="a",tenant="shop",reason="NoSpace"}
        values: 0x20 1+1x20
      - series: storecluster_tenant_used_bytes{job="etcd/s",pod="a",tenant="blog"}
        values: 10x40
      - series: storecluster_tenant_quota_bytes{job="etcd/s",pod="a",tenant="blog"}
        values: 100x40
      - series: storecluster_tenant_request_failures_total{job="etcd/s",pod="a",tenant="blog",reason="NoSpace"}
        values: 0+1x40
    alert_rule_test:
      - { alertname: StoreTenantQuotaLow, eval_time: 10m, exp_alerts: [] }
      - alertname: StoreTenantQuotaLow
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s, tenant: shop }
            exp_annotations:
              summary: Tenant shop of etcd/s is using 95% of its quota.
              description: At 100%, the tenant cannot create keys. Delete keys, or increase the tenant's quota.
              runbook_url: operator/docs/runbooks.md#storetenantquotalow
      - { alertname: StoreTenantQuotaExceeded, eval_time: 20m, exp_alerts: [] }
      - alertname: StoreTenantQuotaExceeded
        eval_time: 25m
        exp_alerts:
          - exp_labels: { severity: critical, job: etcd/s, tenant: shop }
            exp_annotations:
              summary: Tenant shop of etcd/s has reached its quota.
              description: >-
                The tenant cannot create keys. Other tenants are not affected. Delete keys, or increase the tenant's
                quota.
              runbook_url: operator/docs/runbooks.md#storetenantquotaexceeded
  - name: a tenant above its quota is critical even without writes
    interval: 1m
    input_series:
      - series: storecluster_tenant_used_bytes{job="etcd/s",pod="a",tenant="shop"}
        values: 120x9
      - series: storecluster_tenant_quota_bytes{job="etcd/s",pod="a",tenant="shop"}
        values: 100x9
    alert_rule_test:
      - alertname: StoreTenantQuotaExceeded
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, job: etcd/s, tenant: shop }
            exp_annotations:
              summary: Tenant shop of etcd/s has reached its quota.
              description: >-
                The tenant cannot create keys. Other tenants are not affected. Delete keys, or increase the tenant's
                quota.
              runbook_url: operator/docs/runbooks.md#storetenantquotaexceeded
  - name: only a long fence alerts
    interval: 1m
    input_series:
      - series: storecluster_tenant_state{job="etcd/s",pod="a",tenant="shop",state="Restoring"}
        values: 1x40
      - series: storecluster_tenant_state{job="etcd/s",pod="a",tenant="blog",state="Restoring"}
        values: 1x10 stale
      - series: storecluster_tenant_state{job="etcd/s",pod="a",tenant="blog",state="Active"}
        values: _x11 1x30
    alert_rule_test:
      - { alertname: StoreTenantFenced, eval_time: 25m, exp_alerts: [] }
      - alertname: StoreTenantFenced
        eval_time: 35m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s, tenant: shop, state: Restoring }
            exp_annotations:
              summary: Tenant shop of etcd/s has been in the state Restoring for 30 minutes.
              description: >-
                The tenant is not served until the operation ends. Run "store tenant show" to check its progress.
              runbook_url: operator/docs/runbooks.md#storetenantfenced
  - name: sustained throttling alerts, and a burst does not
    interval: 1m
    input_series:
      - series: storecluster_tenant_throttled_total{job="etcd/s",pod="a",tenant="shop",limit="WriteRate"}
        values: 0+60x30
      - series: storecluster_tenant_throttled_total{job="etcd/s",pod="a",tenant="blog",limit="WriteRate"}
        values: 0 500x30
    alert_rule_test:
      - alertname: StoreTenantThrottled
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s, tenant: shop, limit: WriteRate }
            exp_annotations:
              summary: Tenant shop of etcd/s has been at its WriteRate limit for 15 minutes.
              description: >-
                The tenant's requests are delayed or rejected. Find the client that causes the load, or increase the
                limit.
              runbook_url: operator/docs/runbooks.md#storetenantthrottled
  - name: a tenant near its lease limit alerts
    interval: 1m
    input_series:
      - series: storecluster_tenant_leases{job="etcd/s",pod="a",tenant="shop"}
        values: 95x20
      - series: storecluster_tenant_max_leases{job="etcd/s",pod="a",tenant="shop"}
        values: 100x20
      - series: storecluster_tenant_leases{job="etcd/s",pod="a",tenant="blog"}
        values: 5x20
      - series: storecluster_tenant_max_leases{job="etcd/s",pod="a",tenant="blog"}
        values: 100x20
    alert_rule_test:
      - alertname: StoreTenantLeaseLimit
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s, tenant: shop }
            exp_annotations:
              summary: Tenant shop of etcd/s is using 95% of its lease limit.
              description: >-
                At 100%, the tenant cannot grant leases. Find the client that leaks leases, or increase the limit.
              runbook_url: operator/docs/runbooks.md#storetenantleaselimit
  - name: a tenant alerts when its memory allowance shrinks
    interval: 1m
    input_series:
      - series: storecluster_tenant_memory_bytes{job="etcd/s",pod="a",tenant="shop"}
        values: 90x40
      - series: storecluster_tenant_memory_allowance_bytes{job="etcd/s",pod="a",tenant="shop"}
        values: 500x20 100x20
    alert_rule_test:
      - { alertname: StoreTenantMemoryLow, eval_time: 20m, exp_alerts: [] }
      - alertname: StoreTenantMemoryLow
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s, tenant: shop }
            exp_annotations:
              summary: Tenant shop of etcd/s is using 90% of its memory.
              description: At 100%, the tenant cannot create keys. Delete keys, or increase the members' memory limit.
              runbook_url: operator/docs/runbooks.md#storetenantmemorylow
  - name: an overcommitted cluster alerts only when it fills up
    interval: 1m
    input_series:
      - series: etcd_server_quota_backend_bytes{job="etcd/s",pod="a"}
        values: 100x50
      - series: storecluster_tenants_committed_bytes{job="etcd/s",pod="a"}
        values: 300x50
      - series: storecluster_tenant_used_bytes{job="etcd/s",pod="a",tenant="shop"}
        values: 10x20 40x30
      - series: storecluster_tenant_used_bytes{job="etcd/s",pod="a",tenant="(other)"}
        values: 35x50
    alert_rule_test:
      - { alertname: StoreTenantsOvercommitted, eval_time: 20m, exp_alerts: [] }
      - alertname: StoreTenantsOvercommitted
        eval_time: 40m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s }
            exp_annotations:
              summary: The tenants of etcd/s are using 75% of an overcommitted cluster.
              description: >-
                The tenants' quotas add up to more than the cluster's quota, so the largest tenants cannot create keys
                once it is 75% full. Increase the cluster's quota, or reduce the tenants' quotas.
              runbook_url: operator/docs/runbooks.md#storetenantsovercommitted
  - name: a restore, a short outage and a new site that waits for the others do not alert
    interval: 1m
    input_series:
      - series: storecluster_history_retention_seconds{job="etcd/s",pod="a"}
        values: 86400x70
      - series: storecluster_history_window_seconds{job="etcd/s",pod="a"}
        values: 0+60x70
      - series: etcd_server_proposals_failed_total{job="etcd/s",pod="a"}
        values: 0+100x4 400x30
      - series: storeoperator_cluster_condition{namespace="shop",cluster="west",type="Available",status="True"}
        values: 0x10
      - series: store_backup_failures_total{namespace="shop",cluster="orders",pod="a",reason="Member"}
        values: 0+2x20
      - series: store_backup_recoverable_age_seconds{namespace="shop",cluster="orders",pod="b"}
        values: 10x20
      - series: storecluster_replication_role{namespace="shop",cluster="west",role="waiting"}
        values: 1x10
      - series: storecluster_replication_epoch{namespace="shop",cluster="west"}
        values: 0x10
    alert_rule_test:
      - { alertname: StoreUndoWindowShort, eval_time: 65m, exp_alerts: [] }
      - { alertname: StoreBackupFailing, eval_time: 19m, exp_alerts: [] }
      - { alertname: StoreProposalsFailing, eval_time: 17m, exp_alerts: [] }
      - { alertname: StoreClusterUnavailable, eval_time: 5m, exp_alerts: [] }
  - name: an undo window that stays short alerts, and one that recovers after it was erased does not
    interval: 1m
    input_series:
      - series: storecluster_history_retention_seconds{job="etcd/s",pod="a"}
        values: 3600x70
      - series: storecluster_history_window_seconds{job="etcd/s",pod="a"}
        values: 600x70
      - series: storecluster_tenant_history_window_seconds{job="etcd/s",pod="a",tenant="shop"}
        values: 300x70
      - series: storecluster_tenant_history_window_seconds{job="etcd/s",pod="a",tenant="blog"}
        values: 0+60x70
    alert_rule_test:
      - { alertname: StoreUndoWindowShort, eval_time: 50m, exp_alerts: [] }
      - alertname: StoreUndoWindowShort
        eval_time: 65m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s, tenant: shop }
            exp_annotations:
              summary: The history of tenant shop of etcd/s reaches back only 5m 0s.
              description: >-
                History is removed before half of its retention period has passed, so older changes can be undone only
                from backups. Reduce the write rate, or increase --history-retention-bytes.
              runbook_url: operator/docs/runbooks.md#storeundowindowshort
          - exp_labels: { severity: warning, job: etcd/s }
            exp_annotations:
              summary: The history of etcd/s reaches back only 10m 0s.
              description: >-
                History is removed before half of its retention period has passed, so older changes can be undone only
                from backups. Reduce the write rate, or increase --history-retention-bytes.
              runbook_url: operator/docs/runbooks.md#storeundowindowshort
  - name: a lagging standby and a stuck tenant move alert, and a short copy does not
    interval: 1m
    input_series:
      - series: storecluster_replication_lag_seconds{job="etcd/s",pod="a"}
        values: 1 1 120x70
      - series: storecluster_replication_switching_over{job="etcd/s",pod="a",tenant="shop"}
        values: 1x70
      - series: storecluster_replication_failed_check{job="etcd/s",pod="a",reason="InsufficientQuota"}
        values: 1x70
      - series: storecluster_replication_copying{job="etcd/s",pod="a"}
        values: 1x20 0x50
    alert_rule_test:
      - { alertname: StoreReplicationCopySlow, eval_time: 65m, exp_alerts: [] }
      - { alertname: StoreReplicationLagging, eval_time: 5m, exp_alerts: [] }
      - alertname: StoreReplicationLagging
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s }
            exp_annotations:
              summary: Replication to etcd/s is 2m 0s behind.
              description: >-
                A failover would lose the writes of this period, a shadow has not backed them up, and a tenant move
                cannot finish. Check the source, the network between the clusters, and the disks of the target.
              runbook_url: operator/docs/runbooks.md#storereplicationlagging
      - alertname: StoreStandbyNotReady
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s, reason: InsufficientQuota }
            exp_annotations:
              summary: The standby etcd/s fails the readiness check InsufficientQuota.
              description: This cluster may not be able to take over. Run "store standby status" for the remedy.
              runbook_url: operator/docs/runbooks.md#storestandbynotready
      - alertname: StoreSwitchoverStuck
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, job: etcd/s, tenant: shop }
            exp_annotations:
              summary: The switchover to etcd/s (tenant shop) is not completing.
              description: >-
                The source may be fenced, so that neither cluster accepts writes. Restore the connection between the
                clusters, or cancel the switchover.
              runbook_url: operator/docs/runbooks.md#storeswitchoverstuck
  - name: a primary that waits for its sites alerts, and one that makes contact does not
    interval: 30s
    input_series:
      - series: storecluster_replication_awaiting_resume{job="etcd/s",pod="a"}
        values: 1x10
      - series: storecluster_replication_awaiting_resume{job="etcd/restarted",pod="a"}
        values: 0 0 0 1 1 0x5
    alert_rule_test:
      - alertname: StorePrimaryWaiting
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, job: etcd/s }
            exp_annotations:
              summary: The primary etcd/s is not serving, because it has no contact with another site.
              description: >-
                Another site may have been promoted while this one was down. Restore the contact, or resume the primary
                if none was promoted.
              runbook_url: operator/docs/runbooks.md#storeprimarywaiting
  - name: a shadow that has diverged and is not verified alerts, and a late comparison does not
    interval: 1m
    input_series:
      - series: storecluster_replication_failed_check{job="etcd/s",pod="a",reason="NotVerified"}
        values: 1x20
      - series: storecluster_replication_failed_check{job="etcd/late",pod="a",reason="NotVerified"}
        values: 1x5 stale
      - series: storecluster_replication_blocked{job="etcd/s",pod="a",reason="Diverged"}
        values: 1x20
    alert_rule_test:
      - { alertname: StoreReplicationNotVerified, eval_time: 9m, exp_alerts: [] }
      - { alertname: StoreStandbyNotReady, eval_time: 11m, exp_alerts: [] }
      - alertname: StoreReplicationNotVerified
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s }
            exp_annotations:
              summary: The comparison of etcd/s with its source is overdue.
              description: A difference in the data of this standby or shadow, and in its backups, would go unnoticed.
              runbook_url: operator/docs/runbooks.md#storereplicationnotverified
      - alertname: StoreReplicationBlocked
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, job: etcd/s, reason: Diverged }
            exp_annotations:
              summary: Replication to etcd/s is blocked by Diverged.
              description: >-
                The link retries automatically, but a divergence may need a decision. Check the status of the
                StoreCluster or StoreTenant, or run "store standby status", for the cause and the remedy.
              runbook_url: operator/docs/runbooks.md#storereplicationblocked
