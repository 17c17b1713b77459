using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Operator.Core.Backup;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Metrics;

/// <summary>
/// Exports gauges for each StoreCluster and StoreBackupSchedule, computed from its status and its last reconcile.
/// </summary>
sealed class ClusterMetrics(
    ObjectCache<StoreCluster> clusters,
    ObjectCache<StoreBackupSchedule> schedules,
    ObjectCache<StoreTenant> tenants,
    TimeProvider time
)
{
    static readonly string[] Statuses = ["True", "False", "Unknown"];

    readonly ConcurrentDictionary<ObjectKey, (double? RolloutRatio, DateTime? RecoverableUntil)> observed = new();

    /// <summary>Records the values from a reconcile that are not taken from the status.</summary>
    /// <param name="recoverableUntil">
    /// The latest recovery point. It is more current than the one in the status, which is updated less often.
    /// </param>
    public void Record(ObjectKey cluster, double? rolloutRatio, DateTime? recoverableUntil) =>
        observed[cluster] = (rolloutRatio, recoverableUntil);

    public void Forget(ObjectKey cluster) => observed.TryRemove(cluster, out _);

    public void Export(Meter meter)
    {
        var gauges = new ObjectGauges<StoreCluster>(meter, clusters, ["cluster"], cluster => [cluster.Name()]);
        AddMembership(gauges);
        AddCertificates(gauges);
        AddBackups(gauges);
        AddSchedules(new(meter, schedules, ["cluster", "schedule"], item => [item.Spec.Cluster, item.Name()]));
    }

    void AddMembership(ObjectGauges<StoreCluster> gauges)
    {
        // Alerts depend on the cluster ID being empty until the cluster has bootstrapped. During a restore, the
        // previous cluster ID is reported.
        static string IdOf(StoreClusterStatus? status) => status?.ClusterId ?? status?.FormerClusterId ?? "";
        gauges.Add(
            "cluster_info",
            "Always 1, labeled with the lowest running version and the cluster ID",
            ["version", "cluster_id"],
            cluster => [(1, [cluster.Status?.Version ?? "", IdOf(cluster.Status)])]
        );
        gauges.Add("cluster_desired_members", "Desired number of voting members", cluster => cluster.Spec.Replicas);
        gauges.Add("cluster_ready_members", "Number of ready voting members", cluster =>
            cluster.Status?.ReadyReplicas ?? 0
        );
        gauges.Add("cluster_members", "Number of members, by role and state", ["role", "state"], cluster =>
            from member in cluster.Status?.Members ?? []
            group member by (Role: member.Role ?? "Voter", member.State) into same
            select ((double?)same.Count(), new[] { same.Key.Role, same.Key.State })
        );
        gauges.Add("cluster_blocked", "Set to 1 for each reason in status.blocked", ["reason"], cluster =>
            from reason in (cluster.Status?.Blocked ?? []).Select(blocked => blocked.Reason).Intersect(Reasons.All.Keys)
            select ((double?)1, new[] { reason.ToString() })
        );
        gauges.Add(
            "cluster_condition",
            "Whether the condition has this status (1) or not (0)",
            ["type", "status"],
            cluster =>
                from condition in cluster.Status?.Conditions ?? []
                from status in Statuses
                select (Flag(condition.Status == status), new[] { condition.Type, status })
        );
        gauges.Add("rollout_progress_ratio", "Fraction of pods that have the desired template", cluster =>
            observed.GetValueOrDefault(ObjectKey.Of(cluster)).RolloutRatio
        );
    }

    void AddCertificates(ObjectGauges<StoreCluster> gauges)
    {
        const string subject =
            "time (Unix) of the next certificate to be renewed, labeled with the name of its Secret. A second series"
            + " covers the cluster's StoreTenants, and is labeled with the namespace and name of the one that is next";
        void Add(string name, string help, Func<CertificateStatus, DateTime> value) =>
            gauges.Add(name, help, ["name"], TenantRenewals, (cluster, ofTenants) =>
                NextRenewals(cluster, ofTenants).Select(next => (UnixSeconds(value(next)), new[] { next.Name }))
            );

        Add("certificate_expiry_timestamp_seconds", $"Expiry {subject}", next => next.NotAfter);
        Add("certificate_renewal_timestamp_seconds", $"Scheduled renewal {subject}", next => next.RenewAt);
        gauges.Add(
            "certificate_ca_overlap_end_timestamp_seconds",
            "Unix time at which clients that trust only the old CA stop working; present while a client CA rotation"
                + " awaits confirmation",
            cluster => UnixSeconds(cluster.Status?.Tls?.ClientRotation?.OverlapEndsAt)
        );
    }

    /// <summary>
    /// Returns the next renewal of the cluster, and one for all its tenants, so that their number adds no series. A
    /// suspended cluster renews its tenants' certificates when it resumes.
    /// </summary>
    IEnumerable<CertificateStatus> NextRenewals(StoreCluster cluster, ILookup<ObjectKey, CertificateStatus> ofTenants)
    {
        var now = time.GetUtcNow().UtcDateTime;
        CertificateStatus?[] next =
        [
            cluster.Status?.Tls?.NextRenewal,
            cluster.Spec.Suspend ? null : CertificateReport.MostUrgent(ofTenants[ObjectKey.Of(cluster)], now),
        ];
        return next.OfType<CertificateStatus>();
    }

    ILookup<ObjectKey, CertificateStatus> TenantRenewals() =>
        tenants
            .All.Where(tenant => tenant.Status?.NextRenewal is not null)
            .ToLookup(
                tenant => ObjectKey.Of(tenant.HostCluster),
                tenant => tenant.Status!.NextRenewal! with { Name = $"{tenant.Namespace()}/{tenant.Name()}" }
            );

    /// <summary>
    /// Adds the backup gauges. The agents export more detail, but these gauges exist even if no agent is running.
    /// </summary>
    void AddBackups(ObjectGauges<StoreCluster> gauges)
    {
        void Add(string name, string help, Func<BackupStatus, double?> value) =>
            gauges.Add(name, help, cluster => cluster.Status?.Backup is { } backup ? value(backup) : null);

        gauges.Add(
            "backup_last_recoverable_timestamp_seconds",
            "Unix time of the latest verified recovery point",
            cluster => UnixSeconds(observed.GetValueOrDefault(ObjectKey.Of(cluster)).RecoverableUntil)
        );
        gauges.Add(
            "backup_rpo_seconds",
            "Recovery point objective in seconds, from spec.backup.recoveryPointSeconds",
            cluster => cluster.Spec.Backup?.RecoveryPointSeconds
        );
        Add("backup_last_full_timestamp_seconds", "Unix time of the latest full backup", backup =>
            UnixSeconds(backup.LastFull?.Time)
        );
        Add("backup_last_full_size_bytes", "Uncompressed size of the latest full backup in bytes", backup =>
            backup.LastFull?.Bytes
        );
        Add("backup_last_full_stored_bytes", "Stored size of the latest full backup in bytes", backup =>
            backup.LastFull?.StoredBytes
        );
        Add(
            "backup_verification_success",
            "Whether the last restore verification succeeded (1) or failed (0)",
            backup => Flag(backup.LastVerification?.Passed)
        );
        Add(
            "backup_verification_last_success_timestamp_seconds",
            "Unix time of the last successful restore verification",
            backup => UnixSeconds(backup.LastSuccessfulVerificationTime)
        );
        Add("backup_verification_duration_seconds", "Duration of the last restore verification in seconds", backup =>
            backup.LastVerification?.DurationSeconds
        );
    }

    static void AddSchedules(ObjectGauges<StoreBackupSchedule> gauges)
    {
        // A suspended schedule has no series, so that it triggers no alert.
        gauges.Add(
            "backup_schedule_scheduled",
            "Whether the StoreBackupSchedule can create backups (1) or not (0)",
            schedule =>
                !schedule.Spec.Suspend
                && Conditions.Find(schedule.Status?.Conditions, ScheduleRun.ScheduledCondition) is { } condition
                    ? Flag(condition.Status == "True")
                    : null
        );
        gauges.Add(
            "backup_schedule_last_success_timestamp_seconds",
            "Unix time of the schedule's last successful backup",
            schedule => UnixSeconds(schedule.Status?.LastSuccessfulTime)
        );
    }

    static double? Flag(bool? value) => value is { } known ? Convert.ToDouble(known) : null;

    static double? UnixSeconds(DateTime? time) =>
        time is { } known ? new DateTimeOffset(known.ToUniversalTime()).ToUnixTimeSeconds() : null;
}
