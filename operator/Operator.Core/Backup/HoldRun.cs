using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>The holds of a StoreBackup, or those of the safety backups of a StoreRestore.</summary>
/// <param name="Status">The status of the latest backup.</param>
/// <param name="Keep">Whether the spec wants the backups to be kept.</param>
/// <param name="Earlier">The holds of the backups that preceded the latest.</param>
public sealed record HeldBackups(
    V1ObjectMeta Owner,
    string Cluster,
    StoreBackupStatus Status,
    bool Keep,
    IReadOnlyList<string> Earlier
)
{
    /// <summary>
    /// The holds that the object may release. A copy that Velero restored has the status of the original, which may
    /// still exist and need the backups.
    /// </summary>
    public IReadOnlyList<string> Names =>
        [
            .. Earlier
                .Append(Status.Hold)
                .OfType<string>()
                .Where(name => name.EndsWith($".{Owner.Uid}", StringComparison.Ordinal)),
        ];

    public static HeldBackups Of(StoreBackup backup) =>
        new(
            backup.Metadata,
            backup.Spec.Cluster,
            backup.Status ?? new(),
            Keep: backup is { Spec.Keep: not false } and not { Status.Phase: StoreBackupStatus.Failed },
            Earlier: []
        );

    public static HeldBackups Of(StoreRestore restore) =>
        new(
            restore.Metadata,
            restore.Spec.Cluster,
            restore.Status?.SafetyBackup ?? new(),
            Keep: restore.Spec.KeepSafetyBackup != false,
            restore.Status?.EarlierHolds ?? []
        );
}

public enum HoldAction
{
    /// <summary>Write the status, and check again in a few minutes.</summary>
    Keep,

    /// <summary>Check again in a few seconds.</summary>
    Wait,

    /// <summary>Request the release, and write the status only if an agent accepts the request.</summary>
    Release,

    /// <summary>Remove the finalizer without releasing anything.</summary>
    Abandon,
}

/// <summary>Decides the next step for the holds of an object that has finished or is being deleted.</summary>
/// <remarks>
/// Only the deletion of the object alone releases the backups. If its namespace or cluster is deleted too, the
/// backups are all that remains.
/// </remarks>
public sealed record HoldRun(HoldAction Action, StoreBackupStatus Status)
{
    const int MaxNameLength = 100;

    /// <summary>Tools that delete a cluster and its StoreBackups together do so in any order.</summary>
    static readonly TimeSpan DeletionDelay = TimeSpan.FromSeconds(15);

    /// <summary>How long a deletion waits for agents that do not respond.</summary>
    static readonly TimeSpan DeletionTimeout = TimeSpan.FromMinutes(3);

    /// <summary>How long a request is repeated if the agents' reports cannot confirm its result.</summary>
    static readonly TimeSpan RepeatPeriod = TimeSpan.FromSeconds(30);

    /// <summary>Whether the status is that of released backups.</summary>
    public bool IsReleased { get; init; }

    /// <summary>Returns the name of an object's hold. The UID keeps a recreated object from reusing it.</summary>
    public static string NameOf(V1ObjectMeta owner)
    {
        var (name, suffix) = (owner.Name ?? "", $".{owner.Uid}");
        return name[..Math.Min(name.Length, MaxNameLength - suffix.Length)] + suffix;
    }

    /// <param name="cluster">The referenced StoreCluster, or <c>null</c> if it does not exist.</param>
    /// <param name="isNamespaceDeleted">Whether the object is being deleted along with its namespace.</param>
    public static HoldRun Decide(
        HeldBackups held,
        StoreCluster? cluster,
        IReadOnlyDictionary<MemberName, AgentReport> agents,
        bool isNamespaceDeleted,
        DateTime now
    )
    {
        var status = held.Status;
        var canRelease = CanRelease(status, cluster);
        if (held.Owner.DeletionTimestamp is { } deleted)
        {
            if (isNamespaceDeleted || !canRelease || held.Names is [] || now - status.ReleasedAt >= DeletionTimeout)
                return new(HoldAction.Abandon, status);
            if (now - deleted < DeletionDelay)
                return new(HoldAction.Wait, status);
        }
        else if (held.Keep || !canRelease || held.Names is [])
            return new(HoldAction.Keep, BackupExpiry.Observe(status, cluster, agents));

        // Agents of version 0.1.0 ignored the request for the hold, unless the cluster was rolled back since.
        if (agents.Count > 0 && agents.Values.All(agent => agent.Holds is null))
            return new(
                held.Owner.DeletionTimestamp is null ? HoldAction.Keep : HoldAction.Abandon,
                BackupExpiry.Observe(status, cluster, agents)
            );
        return IsDone(held, cluster!, agents, now)
            ? new(HoldAction.Release, BackupExpiry.Observe(status with { Hold = null, Second = null }, cluster, agents))
            {
                IsReleased = true,
            }
            : new(HoldAction.Release, status with { ReleasedAt = status.ReleasedAt ?? now });
    }

    /// <summary>Returns whether a deletion must stop waiting if no agent accepts the release.</summary>
    public static bool IsOverdue(V1ObjectMeta owner, DateTime now) => now - owner.DeletionTimestamp >= DeletionTimeout;

    /// <summary>
    /// Only the agents of a running cluster can release a hold, and only at their own locations. While a restore has
    /// not produced a running cluster, its safety backup is also needed most.
    /// </summary>
    static bool CanRelease(StoreBackupStatus status, StoreCluster? cluster) =>
        cluster
            is {
                Metadata.DeletionTimestamp: null,
                Status.ClusterId: not null,
                Spec: { Suspend: false, Backup: { } backup }
            }
        && (
            status.Source is not { } source
            || backup
                .Targets.Select(SecondLocation.DirectoryOf)
                .Contains(SecondLocation.DirectoryOf(source.Target), StringComparer.Ordinal)
        );

    /// <summary>
    /// The active agent is trusted, because a false report can only leave a hold in place. Agents report neither the
    /// holds in earlier backup sets nor those that they are about to create.
    /// </summary>
    static bool IsDone(
        HeldBackups held,
        StoreCluster cluster,
        IReadOnlyDictionary<MemberName, AgentReport> agents,
        DateTime now
    )
    {
        var active = agents.Values.Where(IsActive).ToList();
        if (held.Status.ReleasedAt is not { } requested || active is [])
            return false;
        active.AddRange(agents.OfSecondLocation().Values.Where(IsActive));
        var wasReported =
            held.Status.Retention == StoreBackupStatus.Kept
            && active.Exists(agent => BackupExpiry.ReportsOn(agent, held.Status, cluster));
        return active.TrueForAll(agent => held.Names.All(name => agent.HeldBy(name) is null))
            && (wasReported || now - requested >= RepeatPeriod);
    }

    static bool IsActive(AgentReport agent) => agent is { Active: true, HasScanned: true };
}
