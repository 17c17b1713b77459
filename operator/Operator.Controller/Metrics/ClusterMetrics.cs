using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Operator.Core;

namespace Operator.Controller;

/// <summary>What one operator knows of its StoreClusters: of each what its status says, and what the last pass over it
/// saw. Another operator in the same process, as in tests, has its own.</summary>
sealed class ClusterMetrics(ObjectCache<StoreCluster> clusters, ObjectCache<StoreBackupSchedule> schedules)
{
    const string Condition = "storeoperator_cluster_condition";

    static readonly string[] Statuses = ["True", "False", "Unknown"];

    readonly ConcurrentDictionary<ObjectKey, double> rolloutRatios = new();

    public BackupMetrics Backups { get; } = new(schedules);

    /// <param name="ratio">Null when there are no pods, or the StoreCluster is gone.</param>
    public void RolledOut(ObjectKey cluster, double? ratio)
    {
        if (ratio is { } known)
            rolloutRatios[cluster] = known;
        else
            rolloutRatios.TryRemove(cluster, out _);
    }

    /// <summary>How many series a metric may have. What is beyond goes into one series, which no alert sees.</summary>
    /// <remarks>At most 600 StoreClusters fit into the memory that the chart gives, and the conditions of each take
    /// up to 30 series. The limit is no higher because 80 bytes are reserved for each series at startup.</remarks>
    public static int SeriesMost(string metric)
    {
        bool Begins(string subsystem) => metric.StartsWith($"storeoperator_{subsystem}_", StringComparison.Ordinal);

        return metric == Condition ? 25_000
            : Begins("cluster") || Begins("certificate") ? 5_000
            : Begins("backup") || Begins("drill") || Begins("rollout") ? 2_000
            : 200;
    }

    public void Export(Meter meter)
    {
        void Gauge(
            string name,
            string description,
            Func<StoreCluster, IEnumerable<(long Value, KeyValuePair<string, object?>[] Tags)>> measure
        ) => meter.CreateObservableGauge(name, () => Each(measure), null, description);

        Gauge("storeoperator_cluster_info", "1, with the lowest version that runs and the id of the store", cluster =>
            [(1, [Tag("version", cluster.Status?.Version ?? ""), Tag("cluster_id", StoreId(cluster.Status))])]
        );
        Gauge("storeoperator_cluster_desired_members", "Voting members that are wanted", cluster =>
            [(cluster.Spec.Replicas, [])]
        );
        Gauge("storeoperator_cluster_ready_members", "Voting members that serve", cluster =>
            [(cluster.Status?.ReadyReplicas ?? 0, [])]
        );
        Gauge("storeoperator_cluster_members", "Members by role and state", MembersByRoleAndState);
        Gauge("storeoperator_cluster_blocked", "1 for each reason why something may not be done yet", cluster =>
            (cluster.Status?.Blocked ?? [])
                .DistinctBy(blocked => blocked.Reason)
                .Select(blocked => (1L, new[] { Tag("reason", blocked.Reason.ToString()) }))
        );
        Gauge(
            "storeoperator_certificate_expiry_timestamp_seconds",
            "Expiry time of the certificate that has to be renewed next, by Secret",
            cluster => Certificates(cluster, certificate => certificate.NotAfter)
        );
        Gauge(
            "storeoperator_certificate_renewal_timestamp_seconds",
            "Renewal time of the certificate that has to be renewed next, by Secret",
            cluster => Certificates(cluster, certificate => certificate.RenewAt)
        );
        Gauge(
            "storeoperator_certificate_ca_overlap_end_timestamp_seconds",
            "While a client CA rotation waits for confirmation: when clients that know only the old CA stop working",
            cluster => cluster.Status?.Tls?.ClientRotation?.OverlapEndsAt is { } end ? [(UnixSeconds(end), [])] : []
        );
        Gauge(Condition, "1 for the status that a condition has, 0 for the others", ConditionsByStatus);
        meter.CreateObservableGauge(
            "storeoperator_rollout_progress_ratio",
            Rollouts,
            null,
            "Pods of the wanted template, of all pods"
        );
        Backups.Export(meter, measure => Each(cluster => measure(cluster) is { } value ? [(value, [])] : []));
    }

    IEnumerable<Measurement<long>> Each(
        Func<StoreCluster, IEnumerable<(long Value, KeyValuePair<string, object?>[] Tags)>> measure
    ) =>
        from cluster in clusters.All
        from measured in measure(cluster)
        select new Measurement<long>(
            measured.Value,
            [
                Tag("namespace", cluster.Metadata.NamespaceProperty),
                Tag("cluster", cluster.Metadata.Name),
                .. measured.Tags,
            ]
        );

    IEnumerable<Measurement<double>> Rollouts() =>
        rolloutRatios.Select(rollout => new Measurement<double>(
            rollout.Value,
            Tag("namespace", rollout.Key.Namespace),
            Tag("cluster", rollout.Key.Name)
        ));

    /// <summary>Empty for one that has never served: nobody is woken for it. While another is taken back to a backup,
    /// it has its former id.</summary>
    static string StoreId(StoreClusterStatus? status) => status?.ClusterId ?? status?.FormerClusterId ?? "";

    static IEnumerable<(long, KeyValuePair<string, object?>[])> MembersByRoleAndState(StoreCluster cluster) =>
        (cluster.Status?.Members ?? [])
            .GroupBy(member => (Role: member.Role ?? "Voter", member.State))
            .Select(group =>
                ((long)group.Count(), new[] { Tag("role", group.Key.Role), Tag("state", group.Key.State) })
            );

    static IEnumerable<(long, KeyValuePair<string, object?>[])> ConditionsByStatus(StoreCluster cluster) =>
        from condition in cluster.Status?.Conditions ?? []
        from status in Statuses
        select (condition.Status == status ? 1L : 0L, new[] { Tag("type", condition.Type), Tag("status", status) });

    static IEnumerable<(long, KeyValuePair<string, object?>[])> Certificates(
        StoreCluster cluster,
        Func<CertificateStatus, DateTime> when
    ) => cluster.Status?.Tls?.NextRenewal is { } next ? [(UnixSeconds(when(next)), [Tag("name", next.Name)])] : [];

    static long UnixSeconds(DateTime time) => new DateTimeOffset(time.ToUniversalTime()).ToUnixTimeSeconds();

    static KeyValuePair<string, object?> Tag(string name, object? value) => new(name, value);
}
