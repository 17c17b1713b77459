using Operator.Api;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;
using Operator.Core.Model;

namespace Operator.Cli.Commands;

static class StatusCommand
{
    static readonly TimeSpan LeaseExpiry = TimeSpan.FromMinutes(1);

    static readonly string[] AbnormalTrueConditions =
    [
        ConditionTypes.Stalled,
        ConditionTypes.Degraded,
        ConditionTypes.Reconciling,
        ConditionTypes.UpdatePending,
    ];

    public static async Task RunAsync(Invocation run)
    {
        var cluster = await run.GetClusterAsync();
        var status = cluster.Status ?? new StoreClusterStatus();
        var warnings = SharedNodeWarnings(status).ToList();
        if (await GetStalenessWarningAsync(run, cluster) is { } staleness)
            warnings.Insert(0, staleness);
        if (run.PrintsJson)
            Terminal.PrintJson(
                new
                {
                    name = cluster.Name(),
                    warnings,
                    status,
                }
            );
        else
            Print(run, cluster, status, warnings);
    }

    static IEnumerable<string> SharedNodeWarnings(StoreClusterStatus status) =>
        from member in status.Members ?? []
        where member.Node is not null
        group member.Name by member.Node into node
        where node.Count() > 1
        select $"{string.Join(", ", node)} share node {node.Key}";

    static void Print(Invocation run, StoreCluster cluster, StoreClusterStatus status, List<string> warnings)
    {
        Terminal.Print(
            $"{cluster.Name()}: {status.Phase ?? "Pending"}, {status.ReadyReplicas ?? 0} of {cluster.Spec.Replicas}"
                + $" members ready{(status.Leader is { } leader ? $", leader {leader}" : "")}"
        );
        foreach (var warning in warnings)
            Terminal.Print($"Warning: {warning}");
        foreach (var (label, message) in Problems(status).DistinctBy(problem => problem.Message))
            Terminal.Print($"  {label}: {message}");
        if (status.Endpoints is { } endpoints)
            Terminal.Print($"Endpoints: {string.Join(' ', endpoints)}");
        if (status.ClientSecretName is { } secret)
            Terminal.Print($"Client certificate: Secret {secret}");
        if (status.FeatureLevel is { } level)
            Terminal.Print($"Feature level: {level}{DescribeUpgrade(run, cluster.Name(), status)}");
        if (status.Replication is { Epoch: not null } replication)
            Terminal.Print($"Replication: {Describe(replication)}");
        if (status.Tenants is { } tenants && status.Replication is null or { Role: StandbyStatus.Primary })
            Terminal.Print(
                $"Tenants: {tenants.Count}, with quotas of {tenants.CommittedBytes >> 20} MiB in total; the cluster's"
                    + $" quota is {tenants.ClusterQuotaBytes >> 20} MiB"
            );
        Terminal.PrintTable(
            ["MEMBER", "ROLE", "STATE", "NODE", "VERSION"],
            status.Members?.Select(one =>
                new[] { one.Name, Role(status, one), $"{one.State}", one.Node, one.Version ?? status.Version }
            )
        );
        Terminal.PrintTable(
            ["REMOVED", "TIME", "REASON", "MESSAGE"],
            status.RemovedMembers?.Select(one =>
                new[] { one.Name, Terminal.FormatTime(one.Time), $"{one.Reason}", one.Message }
            )
        );
    }

    static string DescribeUpgrade(Invocation run, string cluster, StoreClusterStatus status) =>
        status.AvailableFeatureLevel is not null
            ? $"; level {status.AvailableFeatureLevel} is available"
                + (
                    Terminal.FormatTime(status.AutoFinalizeTime) is { } time
                        ? $", and will be finalized at {time}"
                        : $"; to finalize it, run: {run.Kubectl.Suggest("finalize", cluster)}"
                )
            : "";

    static string Describe(StandbyStatus status) =>
        (
            status.Shadow is { } shadow
                ? $"Shadow of etcd in timeline {shadow.Timeline} (gaps: {shadow.Gaps})"
                : $"{status.Role} in epoch {status.Epoch}"
        )
        + (status.LagSeconds is { } lag ? $", {lag} s behind at revision {status.Revision}" : "")
        + (status.VerifiedRevision is { } verified ? $", verified through revision {verified}" : "");

    static string Role(StoreClusterStatus status, MemberStatus member) =>
        member.Name == status.Leader ? "Leader" : member.Role ?? "Voter";

    static IEnumerable<(string Label, string? Message)> Problems(StoreClusterStatus status) =>
        [
            .. from condition in status.Conditions ?? []
            where condition.Status != (AbnormalTrueConditions.Contains(condition.Type) ? "False" : "True")
            select ($"{condition.Type}={condition.Status} ({condition.Reason})", condition.Message),
            .. from member in status.Members ?? []
            where member.Message is not null
            select ($"{member.Name} ({member.Reason})", member.Message),
            .. (status.Blocked ?? []).Select(blocked => ($"Waiting ({blocked.Reason})", blocked.Message)),
        ];

    /// <summary>
    /// Returns a warning if the status may be stale. When the operator stops, the status remains unchanged but the
    /// operator's Lease is no longer renewed.
    /// </summary>
    static async Task<string?> GetStalenessWarningAsync(Invocation run, StoreCluster cluster)
    {
        var trusted = run.Parsed.GetRequiredValue(ConnectionOptions.OperatorNamespace);
        if (
            cluster.Status?.Operator?.Split('/') is [var leaseNamespace, var name]
            && leaseNamespace == trusted
            && Kubectl.IsValidName(name)
        )
        {
            // Ignore errors, because the user may not have permission to read the Lease.
            var (lease, error) = await run.Kubectl.InNamespace(trusted).FindAsync<V1Lease>(name);
            var renewed = lease?.Spec?.RenewTime?.ToUniversalTime();
            if (error is null && !(DateTime.UtcNow - renewed < LeaseExpiry))
                return $"the operator has not run since {Terminal.FormatTime(renewed) ?? "its Lease was deleted"}, so"
                    + $" this status may be out of date";
        }

        return cluster.Status?.ObservedGeneration == cluster.Generation()
            ? null
            : "the operator has not reconciled the current spec yet; if this persists, check that it is running";
    }
}
