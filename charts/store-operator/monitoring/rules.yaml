# This is a plain Prometheus rule file, so `promtool check rules` and `promtool test rules` validate exactly what is
# shipped. The chart wraps it in a PrometheusRule and prefixes each runbook_url with
# metrics.prometheusRule.runbookBaseUrl.
#
# Every operator replica reports metrics for all StoreClusters, so the expressions aggregate across replicas.
groups:
  - name: store-operator
    rules:
      - alert: StoreClusterUnavailable
        # A cluster that is Ready but not Available was stopped on purpose, for example with spec.suspend. A cluster
        # without an ID is still bootstrapping. StoreReplicationCopySlow covers a standby that is copying its source,
        # and StoreClusterNotReady covers a new site that is waiting for the others.
        expr: max by (namespace, cluster) (storeoperator_cluster_condition{type="Available",status="True"}) == 0 unless on (namespace, cluster) storeoperator_cluster_condition{type="Ready",status="True"} == 1 unless on (namespace, cluster) storeoperator_cluster_info{cluster_id=""} unless on (namespace, cluster) storecluster_replication_copying{tenant=""} == 1 unless on (namespace, cluster) (storecluster_replication_role{role="waiting"} == 1 and on (job, instance) storecluster_replication_epoch == 0)
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} is not serving linearizable reads.
          description: >-
            The cluster has lost quorum or is fenced, or the operator cannot reach its members. Run "kubectl -n
            {{ $labels.namespace }} describe storecluster {{ $labels.cluster }}" to find the cause.
          runbook_url: operator/docs/runbooks.md#storeclusterunavailable
      - alert: StoreClusterNotReady
        expr: max by (namespace, cluster) (storeoperator_cluster_condition{type="Ready",status="True"}) == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} has not been ready for 15 minutes.
          description: >-
            The cluster has fewer ready members than desired, or a change is not completing. Check its conditions to see
            what the operator is waiting for.
          runbook_url: operator/docs/runbooks.md#storeclusternotready
      - alert: StoreClusterDegraded
        expr: max by (namespace, cluster) (storeoperator_cluster_condition{type="Degraded",status="True"}) == 1 and on (namespace, cluster) storeoperator_cluster_condition{type="Ready",status="True"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} tolerates fewer failures than it should.
          description: >-
            All members are serving, but too many share a node or a zone, or a sidecar is failing. Check the message of
            the Degraded condition.
          runbook_url: operator/docs/runbooks.md#storeclusterdegraded
      - alert: StoreClusterStalled
        expr: max by (namespace, cluster) (storeoperator_cluster_condition{type="Stalled",status="True"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The operator cannot reconcile StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }}.
          description: User action is required. Check the reason and message of the Stalled condition.
          runbook_url: operator/docs/runbooks.md#storeclusterstalled
      - alert: StoreClusterBlocked
        expr: max by (namespace, cluster, reason) (storeoperator_cluster_blocked{reason!~"Suspended|OutsideUpdateWindow|RolloutThrottled|FinalizationPending|CARotationPending"}) == 1
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: >-
            StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} has been blocked by {{ $labels.reason }} for 30
            minutes.
          description: >-
            The operator cannot perform its next step. Check status.blocked for the pending step and the cause.
          runbook_url: operator/docs/runbooks.md#storeclusterblocked
      - alert: StoreCertificateNotRenewed
        expr: time() - max by (namespace, cluster, name) (storeoperator_certificate_renewal_timestamp_seconds) > 3600
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            Certificate {{ $labels.name }} of StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} should have
            been renewed {{ $value | humanizeDuration }} ago.
          description: >-
            Two thirds of the certificate's lifetime have passed. Check the CertificatesReady condition and
            status.blocked to see what prevents the renewal. A name with a slash is that of a StoreTenant.
          runbook_url: operator/docs/runbooks.md#storecertificatenotrenewed
      - alert: StoreCertificateExpiringSoon
        expr: min by (namespace, cluster, name) (storeoperator_certificate_expiry_timestamp_seconds - storeoperator_certificate_renewal_timestamp_seconds) / 2 > max by (namespace, cluster, name) (storeoperator_certificate_expiry_timestamp_seconds) - time()
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: >-
            Certificate {{ $labels.name }} of StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} has less than
            one sixth of its lifetime left.
          description: >-
            Connections will fail when the certificate expires. Check the CertificatesReady condition and status.blocked
            to see what prevents the renewal. A name with a slash is that of a StoreTenant.
          runbook_url: operator/docs/runbooks.md#storecertificateexpiringsoon
      - alert: StoreCARotationPending
        expr: min by (namespace, cluster) (storeoperator_certificate_ca_overlap_end_timestamp_seconds) - time() > 7 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: >-
            The client CA rotation of StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} is waiting for
            confirmation.
          description: >-
            Clients that trust only the old CA will stop working in {{ $value | humanizeDuration }}. Restart all clients
            with the current client Secret, then confirm the rotation with the command shown in the CertificatesReady
            condition.
          runbook_url: operator/docs/runbooks.md#storecarotationpending
      - alert: StoreCAOverlapEnding
        expr: min by (namespace, cluster) (storeoperator_certificate_ca_overlap_end_timestamp_seconds) - time() <= 7 * 86400
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: >-
            Clients of StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} that trust only the old CA will stop
            working in {{ $value | humanizeDuration }}.
          description: >-
            Restart all clients with the current client Secret, then confirm the CA rotation. If you need more time,
            increase spec.tls.caOverlapSeconds.
          runbook_url: operator/docs/runbooks.md#storecaoverlapending
      - alert: StoreOperatorDown
        # Other operators also export leader_election_master_status, so the expression joins it with the build info.
        expr: absent(leader_election_master_status == 1 and on (job, instance) storeoperator_build_info)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: No StoreCluster operator replica is active.
          description: >-
            Members continue to serve, but clusters are not bootstrapped, repaired, scaled or updated. Check the
            operator pods and the leader election Lease.
          runbook_url: operator/docs/runbooks.md#storeoperatordown
      - alert: StoreOperatorMultipleLeaders
        # The inner max prevents a replica that is scraped by two jobs from being counted twice.
        expr: count by (namespace, name) (max by (namespace, name, instance) (leader_election_master_status and on (job, instance) storeoperator_build_info) == 1) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: More than one operator replica reports that it holds the Lease {{ $labels.name }}.
          description: Fencing prevents the previous leader from writing. If the alert persists, delete one of the pods.
          runbook_url: operator/docs/runbooks.md#storeoperatormultipleleaders
      - alert: StoreOperatorReconcileErrors
        expr: sum by (namespace, controller) (rate(controller_runtime_reconcile_errors_total{controller="storecluster"}[10m])) > 0.05
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Operator reconciles are failing at a rate of {{ $value | humanize }} per second.
          description: Check the operator log for the affected StoreCluster and the error.
          runbook_url: operator/docs/runbooks.md#storeoperatorreconcileerrors
      - alert: StoreOperatorReconcileStuck
        expr: max by (namespace, pod, name) (workqueue_longest_running_processor_seconds{name="storecluster"}) > 120
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: A reconcile in operator pod {{ $labels.pod }} has been running for {{ $value | humanizeDuration }}.
          description: >-
            The affected StoreCluster is not being reconciled, and other clusters may be delayed. Check the last lines
            of the pod's log. If the alert persists, delete the pod so that another replica takes over.
          runbook_url: operator/docs/runbooks.md#storeoperatorreconcilestuck
      - alert: StoreOperatorWatchStalled
        expr: max by (namespace, pod, kind) (storeoperator_reflector_idle_seconds) > 180
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: >-
            Operator pod {{ $labels.pod }} has received no {{ $labels.kind }} watch events for
            {{ $value | humanizeDuration }}.
          description: >-
            A healthy watch receives an event at least once a minute. The operator's liveness probe fails after 270
            seconds without events, unless the API server is unreachable.
          runbook_url: operator/docs/runbooks.md#storeoperatorwatchstalled
  - name: store
    # The etcd mixin works unchanged alongside these alerts, because its selector job=~".*etcd.*" matches the job name
    # etcd/NAMESPACE/CLUSTER.
    rules:
      - alert: StoreMemberDown
        expr: up{job=~"etcd/.*"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Prometheus cannot scrape member {{ $labels.pod }} of {{ $labels.job }}.
          description: >-
            The cluster remains available as long as it has quorum. Check whether the member is running. If it is, check
            that Prometheus can reach its metrics port (2381 on Kubernetes).
          runbook_url: operator/docs/runbooks.md#storememberdown
      - alert: StoreNoLeader
        expr: etcd_server_has_leader{job=~"etcd/.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} has no leader.
          description: >-
            Writes fail without a leader. Recover any members that are down. If only this member is affected, check that
            it can reach its peers on port 2380.
          runbook_url: operator/docs/runbooks.md#storenoleader
      - alert: StoreFrequentLeaderChanges
        expr: max by (job) (increase(etcd_server_leader_changes_seen_total{job=~"etcd/.*"}[15m])) > 4
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: Cluster {{ $labels.job }} has had {{ $value | humanize }} leader changes in the last 15 minutes.
          description: Frequent leader elections are usually caused by slow disks or a slow network.
          runbook_url: operator/docs/runbooks.md#storefrequentleaderchanges
      - alert: StoreProposalsFailing
        expr: sum by (job) (rate(etcd_server_proposals_failed_total{job=~"etcd/.*"}[5m])) > 0.01
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Writes to cluster {{ $labels.job }} are failing.
          description: >-
            Clients are receiving errors because the cluster has lost quorum or its leader changes frequently. Check for
            members that are down, slow disks and network problems.
          runbook_url: operator/docs/runbooks.md#storeproposalsfailing
      - alert: StoreDiskSlow
        # A hung disk can block the write that precedes the fsync, so the expression checks both latencies.
        expr: histogram_quantile(0.99, sum by (job, pod, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~"etcd/.*"}[5m]))) > 0.5 or histogram_quantile(0.99, sum by (job, pod, le) (rate(etcd_disk_wal_write_duration_seconds_bucket{job=~"etcd/.*"}[5m]))) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            The 99th percentile WAL write or fsync latency of member {{ $labels.pod }} of {{ $labels.job }} is
            {{ $value | humanizeDuration }}.
          description: >-
            Every write waits for the WAL. Check whether backups or other pods compete for disk I/O on the node, and
            consider a dedicated disk or a faster StorageClass.
          runbook_url: operator/docs/runbooks.md#storediskslow
      - alert: StoreMemberCorrupt
        expr: storecluster_state_corrupt{job=~"etcd/.*"} == 1 unless storecluster_state_unrepairable{job=~"etcd/.*"} == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} has been rebuilding its corrupt state for 15 minutes.
          description: >-
            This can be normal for a large database. Otherwise, check the free space on the member's volume, and check
            the logs of the member and the leader for snapshot transfer errors.
          runbook_url: operator/docs/runbooks.md#storemembercorrupt
      - alert: StoreCorruptionUnrepairable
        expr: storecluster_state_unrepairable{job=~"etcd/.*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: >-
            Member {{ $labels.pod }} of {{ $labels.job }} is corrupt, and no healthy member is available to rebuild it
            from.
          description: >-
            Full backups and requests that need the corrupt data fail. If a healthy member is down, start it. Otherwise,
            restore a backup or run "store salvage".
          runbook_url: operator/docs/runbooks.md#storecorruptionunrepairable
      - alert: StoreCorruptionDetected
        expr: increase(storecluster_corruptions_detected_total{job=~"etcd/.*"}[1h]) > 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} has detected corrupt files within the last hour.
          description: >-
            The member repairs itself, but its disk may be failing. The member's log identifies the file. Check the
            node's kernel log, and replace the disk if corruption recurs.
          runbook_url: operator/docs/runbooks.md#storecorruptiondetected
      - alert: StoreScrubFailing
        expr: increase(storecluster_scrub_failures_total{job=~"etcd/.*"}[1h]) > 2
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: Member {{ $labels.pod }} of {{ $labels.job }} repeatedly fails to verify or repair its files.
          description: >-
            Corruption may go undetected or prevent the member from restarting. Search the member's log for "the
            scrubber could not complete its pass".
          runbook_url: operator/docs/runbooks.md#storescrubfailing
      - alert: StoreQuotaLow
        expr: etcd_mvcc_db_total_size_in_use_in_bytes{job=~"etcd/.*"} / on (job, pod) etcd_server_quota_backend_bytes{job=~"etcd/.*"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            Member {{ $labels.pod }} of {{ $labels.job }} is using {{ $value | humanizePercentage }} of its storage
            quota.
          description: >-
            At 100%, the cluster raises a NOSPACE alarm and rejects writes. Delete keys and compact, or increase the
            quota.
          runbook_url: operator/docs/runbooks.md#storequotalow
      - alert: StoreDiskFull
        expr: storecluster_disk_space_low{job=~"etcd/.*"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The volume of member {{ $labels.pod }} of {{ $labels.job }} is full.
          description: >-
            The member is running on its reserved disk space. Increase spec.storage.size, or delete keys and compact.
          runbook_url: operator/docs/runbooks.md#storediskfull
      - alert: StoreMemoryLow
        expr: storecluster_memory_state_bytes{job=~"etcd/.*"} / on (job, pod) storecluster_memory_state_limit_bytes{job=~"etcd/.*"} > 0.7
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            Member {{ $labels.pod }} of {{ $labels.job }} is using {{ $value | humanizePercentage }} of the memory
            available for keys.
          description: >-
            At 87.5%, new keys are rejected. Delete keys and compact, or increase
            spec.resources.limits.memory.
          runbook_url: operator/docs/runbooks.md#storememorylow
      - alert: StoreMemoryFull
        expr: max by (job) (storecluster_memory_state_full{job=~"etcd/.*"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has no memory left for keys."
          description: >-
            New keys are rejected. Delete keys and compact, or increase spec.resources.limits.memory.
          runbook_url: operator/docs/runbooks.md#storememoryfull
  - name: store-tenants
    # Every member reports the replicated state of a tenant, so the expressions aggregate across members.
    rules:
      - alert: StoreTenantQuotaLow
        expr: max by (job, tenant) (storecluster_tenant_used_bytes{job=~"etcd/.*"}) / max by (job, tenant) (storecluster_tenant_quota_bytes{job=~"etcd/.*"}) > 0.8
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            Tenant {{ $labels.tenant }} of {{ $labels.job }} is using {{ $value | humanizePercentage }} of its quota.
          description: At 100%, the tenant cannot create keys. Delete keys, or increase the tenant's quota.
          runbook_url: operator/docs/runbooks.md#storetenantquotalow
      - alert: StoreTenantQuotaExceeded
        # Usage usually stays just below the quota, because the write that would exceed it is rejected.
        expr: max by (job, tenant) (storecluster_tenant_used_bytes{job=~"etcd/.*"}) / max by (job, tenant) (storecluster_tenant_quota_bytes{job=~"etcd/.*"}) >= 1 or max by (job, tenant) (storecluster_tenant_used_bytes{job=~"etcd/.*"}) / max by (job, tenant) (storecluster_tenant_quota_bytes{job=~"etcd/.*"}) > 0.8 and sum by (job, tenant) (rate(storecluster_tenant_request_failures_total{job=~"etcd/.*",reason="NoSpace"}[5m])) > 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: Tenant {{ $labels.tenant }} of {{ $labels.job }} has reached its quota.
          description: >-
            The tenant cannot create keys. Other tenants are not affected. Delete keys, or increase the tenant's quota.
          runbook_url: operator/docs/runbooks.md#storetenantquotaexceeded
      - alert: StoreTenantFenced
        expr: max by (job, tenant, state) (storecluster_tenant_state{job=~"etcd/.*",state!="Active"}) > 0
        for: 30m
        labels:
          severity: warning
        annotations:
          summary: >-
            Tenant {{ $labels.tenant }} of {{ $labels.job }} has been in the state {{ $labels.state }} for 30 minutes.
          description: The tenant is not served until the operation ends. Run "store tenant show" to check its progress.
          runbook_url: operator/docs/runbooks.md#storetenantfenced
      - alert: StoreTenantThrottled
        expr: sum by (job, tenant, limit) (rate(storecluster_tenant_throttled_total{job=~"etcd/.*"}[5m])) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            Tenant {{ $labels.tenant }} of {{ $labels.job }} has been at its {{ $labels.limit }} limit for 15 minutes.
          description: >-
            The tenant's requests are delayed or rejected. Find the client that causes the load, or increase the limit.
          runbook_url: operator/docs/runbooks.md#storetenantthrottled
      - alert: StoreTenantLeaseLimit
        expr: max by (job, tenant) (storecluster_tenant_leases{job=~"etcd/.*"}) / max by (job, tenant) (storecluster_tenant_max_leases{job=~"etcd/.*"}) > 0.9
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            Tenant {{ $labels.tenant }} of {{ $labels.job }} is using {{ $value | humanizePercentage }} of its lease
            limit.
          description: >-
            At 100%, the tenant cannot grant leases. Find the client that leaks leases, or increase the limit.
          runbook_url: operator/docs/runbooks.md#storetenantleaselimit
      - alert: StoreTenantMemoryLow
        expr: max by (job, tenant) (storecluster_tenant_memory_bytes{job=~"etcd/.*"}) / max by (job, tenant) (storecluster_tenant_memory_allowance_bytes{job=~"etcd/.*"}) > 0.8
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            Tenant {{ $labels.tenant }} of {{ $labels.job }} is using {{ $value | humanizePercentage }} of its memory.
          description: At 100%, the tenant cannot create keys. Delete keys, or increase the members' memory limit.
          runbook_url: operator/docs/runbooks.md#storetenantmemorylow
      - alert: StoreTenantsOvercommitted
        # Overcommitting is allowed. It becomes a risk when the tenants start to use their quotas.
        expr: max by (job) (sum by (job, pod) (storecluster_tenant_used_bytes{job=~"etcd/.*"}) / on (job, pod) etcd_server_quota_backend_bytes{job=~"etcd/.*"}) > 0.7 and max by (job) (storecluster_tenants_committed_bytes{job=~"etcd/.*"} / on (job, pod) etcd_server_quota_backend_bytes{job=~"etcd/.*"}) > 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: >-
            The tenants of {{ $labels.job }} are using {{ $value | humanizePercentage }} of an overcommitted cluster.
          description: >-
            The tenants' quotas add up to more than the cluster's quota, so the largest tenants cannot create keys
            once it is 75% full. Increase the cluster's quota, or reduce the tenants' quotas.
          runbook_url: operator/docs/runbooks.md#storetenantsovercommitted
      - alert: StoreUndoWindowShort
        # Without tenants, the alert has no tenant label. A window that grows with time is recovering from a restore
        # or a copy, which can take as long as the retention period.
        expr: (max by (job, tenant) (storecluster_tenant_history_window_seconds{job=~"etcd/.*"}) or max by (job) (storecluster_history_window_seconds{job=~"etcd/.*"})) < on (job) group_left () min by (job) (storecluster_history_retention_seconds{job=~"etcd/.*"}) / 2 unless (max by (job, tenant) (deriv(storecluster_tenant_history_window_seconds{job=~"etcd/.*"}[10m])) or max by (job) (deriv(storecluster_history_window_seconds{job=~"etcd/.*"}[10m]))) > 0.9
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: >-
            The history of {{ with $labels.tenant }}tenant {{ . }} of {{ end }}{{ $labels.job }} reaches back only
            {{ $value | humanizeDuration }}.
          description: >-
            History is removed before half of its retention period has passed, so older changes can be undone only from
            backups. Reduce the write rate, or increase --history-retention-bytes.
          runbook_url: operator/docs/runbooks.md#storeundowindowshort
  - name: store-replication
    # All members of the target report the same values. The tenant label is empty unless a tenant is moving.
    rules:
      - alert: StoreReplicationLagging
        expr: max by (job, tenant) (storecluster_replication_lag_seconds{job=~"etcd/.*"}) > 60
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            Replication to {{ $labels.job }}{{ with $labels.tenant }} (tenant {{ . }}){{ end }} is
            {{ $value | humanizeDuration }} behind.
          description: >-
            A failover would lose the writes of this period, a shadow has not backed them up, and a tenant move
            cannot finish. Check the source, the network between the clusters, and the disks of the target.
          runbook_url: operator/docs/runbooks.md#storereplicationlagging
      - alert: StoreReplicationBlocked
        expr: max by (job, tenant, reason) (storecluster_replication_blocked{job=~"etcd/.*"}) == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            Replication to {{ $labels.job }}{{ with $labels.tenant }} (tenant {{ . }}){{ end }} is blocked by
            {{ $labels.reason }}.
          description: >-
            The link retries automatically, but a divergence may need a decision. Check the status of the StoreCluster
            or StoreTenant, or run "store standby status", for the cause and the remedy.
          runbook_url: operator/docs/runbooks.md#storereplicationblocked
      - alert: StoreReplicationCopySlow
        expr: max by (job, tenant) (storecluster_replication_copying{job=~"etcd/.*"}) == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: >-
            {{ $labels.job }}{{ with $labels.tenant }} (tenant {{ . }}){{ end }} has been copying its source for an
            hour.
          description: >-
            A standby or shadow has no current data until its copy is complete. Check that the number of copied bytes
            in the status is increasing.
          runbook_url: operator/docs/runbooks.md#storereplicationcopyslow
      - alert: StoreStandbyNotReady
        expr: max by (job, reason) (storecluster_replication_failed_check{job=~"etcd/.*",reason!="NotVerified"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The standby {{ $labels.job }} fails the readiness check {{ $labels.reason }}.
          description: This cluster may not be able to take over. Run "store standby status" for the remedy.
          runbook_url: operator/docs/runbooks.md#storestandbynotready
      - alert: StoreReplicationNotVerified
        # The members know the configured interval, and fail this check when a comparison is ten minutes overdue.
        expr: max by (job) (storecluster_replication_failed_check{job=~"etcd/.*",reason="NotVerified"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The comparison of {{ $labels.job }} with its source is overdue.
          description: A difference in the data of this standby or shadow, and in its backups, would go unnoticed.
          runbook_url: operator/docs/runbooks.md#storereplicationnotverified
      - alert: StorePrimaryWaiting
        expr: max by (job) (storecluster_replication_awaiting_resume{job=~"etcd/.*"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: The primary {{ $labels.job }} is not serving, because it has no contact with another site.
          description: >-
            Another site may have been promoted while this one was down. Restore the contact, or resume the primary if
            none was promoted.
          runbook_url: operator/docs/runbooks.md#storeprimarywaiting
      - alert: StoreSwitchoverStuck
        expr: max by (job, tenant) (storecluster_replication_switching_over{job=~"etcd/.*"}) == 1
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: >-
            The switchover to {{ $labels.job }}{{ with $labels.tenant }} (tenant {{ . }}){{ end }} is not completing.
          description: >-
            The source may be fenced, so that neither cluster accepts writes. Restore the connection between the
            clusters, or cancel the switchover.
          runbook_url: operator/docs/runbooks.md#storeswitchoverstuck
  - name: store-backup
    # Every backup agent reports on the whole backup target, so the expressions use the best value across agents. Agents
    # use the separate job backup/NAMESPACE/CLUSTER, because the etcd mixin counts every target of an etcd job as a
    # member.
    #
    # Only one alert fires when backups fall behind. StoreBackupTooOld uses spec.backup.recoveryPointSeconds for
    # clusters that the operator manages. StoreBackupStale uses the default of 300 seconds for all other clusters.
    rules:
      - alert: StoreBackupTooOld
        expr: max by (namespace, cluster) (storeoperator_cluster_condition{type="BackupReady",status="False"}) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: >-
            Backups of StoreCluster {{ $labels.namespace }}/{{ $labels.cluster }} are not meeting the recovery point
            objective.
          description: >-
            The latest recovery point is older than spec.backup.recoveryPointSeconds, or backups are misconfigured or
            failed verification. Recent writes may not be recoverable. Check the BackupReady condition for the cause.
          runbook_url: operator/docs/runbooks.md#storebackuptooold
      - alert: StoreBackupStale
        expr: min by (namespace, cluster) (store_backup_recoverable_age_seconds) > 300 unless on (namespace, cluster) storeoperator_cluster_condition{type="BackupReady"}
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: >-
            The latest recovery point of cluster {{ $labels.namespace }}/{{ $labels.cluster }} is
            {{ $value | humanizeDuration }} old.
          description: >-
            Writes since the recovery point are not backed up and would be lost if all members failed. Check the /status
            endpoint of the backup agents for the cause.
          runbook_url: operator/docs/runbooks.md#storebackupstale
      - alert: StoreSecondBackupStale
        # An agent that has never reached the second location has failures, but no recovery point.
        expr: >-
          min by (namespace, cluster) (store_backup_second_recoverable_age_seconds) > 300
          or (max by (namespace, cluster) (store_backup_second_failures_total) > 0
          unless on (namespace, cluster) store_backup_second_recoverable_age_seconds)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: The second backup location of cluster {{ $labels.namespace }}/{{ $labels.cluster }} is behind.
          description: >-
            Recent writes are not recoverable from the second location. Check the BackupReady condition or the
            /status endpoint of the backup agents for the cause.
          runbook_url: operator/docs/runbooks.md#storesecondbackupstale
      - alert: StoreBackupScheduleStopped
        expr: max by (namespace, cluster, schedule) (storeoperator_backup_schedule_scheduled) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            StoreBackupSchedule {{ $labels.namespace }}/{{ $labels.schedule }} is not creating backups of cluster
            {{ $labels.cluster }}.
          description: >-
            The cron expression or time zone is invalid, or StoreBackups cannot be created. Check the Scheduled
            condition. The backup agents continue to take their automatic backups.
          runbook_url: operator/docs/runbooks.md#storebackupschedulestopped
      - alert: StoreBackupMissing
        expr: max by (namespace, cluster) (store_backup_full_backups) == 0
        for: 1h
        labels:
          severity: critical
        annotations:
          summary: Cluster {{ $labels.namespace }}/{{ $labels.cluster }} has no full backup.
          description: The cluster cannot be restored. Check the /status endpoint of the backup agents for the cause.
          runbook_url: operator/docs/runbooks.md#storebackupmissing
      - alert: StoreBackupFailing
        # An agent whose member is down fails with the reason Member, which matters only if no other agent takes over.
        expr: >-
          sum by (namespace, cluster, reason) (increase(store_backup_failures_total[15m])) > 3
          and sum by (namespace, cluster, reason) (increase(store_backup_failures_total[5m])) > 0
          unless on (namespace, cluster, reason) (store_backup_failures_total{reason="Member"}
          and on (namespace, cluster) store_backup_recoverable_age_seconds < 120)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: >-
            Backups of cluster {{ $labels.namespace }}/{{ $labels.cluster }} are failing with reason
            {{ $labels.reason }}.
          description: >-
            Check the credentials for Denied, free space and quotas for Full, the network for Unreachable, and the
            settings and encryption key for Misconfigured. The /status endpoint of the backup agents shows the error.
          runbook_url: operator/docs/runbooks.md#storebackupfailing
      - alert: StoreBackupUnusable
        expr: max by (namespace, cluster) (store_backup_unusable) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: >-
            The backup target of cluster {{ $labels.namespace }}/{{ $labels.cluster }} contains {{ $value }} unusable
            backups.
          description: >-
            These backups are damaged, have modified manifests or were created with a different encryption key. The
            agents take new backups instead. The /status endpoint of the backup agents lists the unusable backups.
          runbook_url: operator/docs/runbooks.md#storebackupunusable
      - alert: StoreBackupVerificationFailed
        expr: min by (namespace, cluster) (store_backup_verification_success and on (namespace, cluster, pod) store_backup_verification_timestamp_seconds == on (namespace, cluster) group_left max by (namespace, cluster) (store_backup_verification_timestamp_seconds)) == 0
        labels:
          severity: critical
        annotations:
          summary: >-
            The latest backup of cluster {{ $labels.namespace }}/{{ $labels.cluster }} failed restore verification.
          description: >-
            Check lastVerification in the /status endpoint of the backup agents for the error. An older backup may still
            be restorable, and "store snapshot restore" reports which one.
          runbook_url: operator/docs/runbooks.md#storebackupverificationfailed
      - alert: StoreBackupVerificationOverdue
        expr: time() - max by (namespace, cluster) (store_backup_verification_timestamp_seconds) > 10 * 86400
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: >-
            Restore verification has not run for cluster {{ $labels.namespace }}/{{ $labels.cluster }} in
            {{ $value | humanizeDuration }}.
          description: >-
            Recent backups have not been tested. Check lastVerification in the /status endpoint of the backup agents,
            and check that verification is enabled.
          runbook_url: operator/docs/runbooks.md#storebackupverificationoverdue
      - alert: StoreBackupNoAgent
        expr: max by (job) (up{job=~"backup/.*"}) == 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: Prometheus cannot scrape any backup agent of {{ $labels.job }}.
          description: >-
            No backups are taken while all agents are down. Check the backup-agent container of the member pods, or run
            "systemctl status store-agent" on standalone servers. If the agents are running, check that Prometheus can
            reach port 2385.
          runbook_url: operator/docs/runbooks.md#storebackupnoagent
      - alert: StoreBackupAgentDown
        expr: up{job=~"backup/.*"} == 0 and on (job) max by (job) (up{job=~"backup/.*"}) == 1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: Prometheus cannot scrape the backup agent of {{ $labels.pod }}.
          description: The agents of the other members continue to take backups. Check whether this agent is running.
          runbook_url: operator/docs/runbooks.md#storebackupagentdown
