using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Replication;

namespace Operator.Core.Tenants;

/// <summary>Builds the status of a StoreTenant.</summary>
public static class TenantReport
{
    /// <summary>How often the usage is updated if it has changed by more than 5%.</summary>
    static readonly TimeSpan LargeChangeInterval = TimeSpan.FromSeconds(30);

    /// <summary>How often the usage is updated after smaller changes.</summary>
    static readonly TimeSpan SmallChangeInterval = TimeSpan.FromMinutes(10);

    /// <summary>How often the progress of a move is updated.</summary>
    static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(5);

    /// <param name="move">What a move is waiting for. The tenant is usually ready in the meantime.</param>
    public static StoreTenantStatus Build(TenantView view, ConditionValue ready, ConditionValue? move = null)
    {
        var tenant = view.Tenant;
        var now = view.ObservedAt;
        var before = tenant.Status ?? new StoreTenantStatus();
        var generation = tenant.Metadata.Generation;
        var stored = view is { IsAllowed: true, Stored.IsManaged: true } ? view.Stored : null;
        // The last known values are kept while the store cannot be read.
        var status =
            stored is not null ? Describe(view, before, stored)
            : view is { Failure: not null, IsAllowed: not false } ? before
            : new StoreTenantStatus { ClusterRef = before.ClusterRef, TenantName = before.TenantName };
        var cause = move ?? (ready.Status == "True" ? null : ready);
        V1Condition?[] conditions =
        [
            cause is null ? null : ProgressCondition.Build(before.Conditions, cause.Value, generation, now),
            AlmostFull(stored, status.Usage) is { } full
                ? Conditions.Set(before.Conditions, ConditionTypes.Degraded, full, generation, now)
                : null,
            Conditions.Set(before.Conditions, ConditionTypes.Ready, ready, generation, now),
        ];
        return status with
        {
            ObservedGeneration = generation,
            NextRenewal = view.HasReadSecrets ? TenantRenewal.Next(view) : status.NextRenewal,
            Move = before.Move is { } journal ? WithProgress(journal, view.OtherClusterView?.Link, now) : null,
            Conditions = [.. conditions.OfType<V1Condition>()],
        };
    }

    static TenantMoveStatus WithProgress(TenantMoveStatus move, LinkState? link, DateTime now)
    {
        var isRecent = move.Progress?.UpdatedAt is { } reportedAt && (now - reportedAt).Duration() < ProgressInterval;
        if (link is null || isRecent || move.Phase == TenantMoveStatus.Canceling)
            return move;
        var progress =
            link.Phase == LinkPhase.Copying
                ? new TenantMoveProgress { CopiedBytes = link.CopiedBytes, TotalBytes = link.TotalBytes }
                : new TenantMoveProgress { LagMilliseconds = (long)link.Lag.TotalMilliseconds };
        return move with { Progress = progress with { UpdatedAt = now } };
    }

    static StoreTenantStatus Describe(TenantView view, StoreTenantStatus before, TenantRecord stored) =>
        before with
        {
            TenantName = stored.Name,
            Suspended = stored.IsSuspendedByAdministrator || stored.IsSuspendedBySpec ? true : null,
            User = view.User,
            Endpoints = [TenantNames.Endpoint(view.Tenant)],
            Quota = stored.EffectiveQuota > 0 ? ByteSize.Format(stored.EffectiveQuota) : null,
            Usage = Usage(before.Usage, stored, view.ObservedAt),
        };

    /// <summary>
    /// Returns the usage to report. The usage of an active tenant changes constantly, and each status write triggers
    /// another reconcile, so the previous values are kept unless they are clearly outdated.
    /// </summary>
    static TenantUsageStatus Usage(TenantUsageStatus? before, TenantRecord stored, DateTime now)
    {
        var current = new TenantUsageStatus
        {
            Bytes = stored.UsedBytes,
            Size = ByteSize.Format(stored.UsedBytes),
            Keys = stored.Keys,
            Leases = stored.Leases,
            UpdatedAt = now,
        };
        if (before is not { UpdatedAt: { } reportedAt })
            return current;
        var isLarge = Math.Abs((double)current.Bytes - before.Bytes) > before.Bytes / 20.0;
        var isDue = (now - reportedAt).Duration() >= (isLarge ? LargeChangeInterval : SmallChangeInterval);
        return isDue && current != before with { UpdatedAt = now } ? current : before;
    }

    static ConditionValue? AlmostFull(TenantRecord? stored, TenantUsageStatus? usage) =>
        stored is { EffectiveQuota: > 0 and var quota } && usage?.Bytes >= quota - quota / 10
            ? ConditionValue.True(
                TenantReasons.QuotaAlmostFull,
                $"the tenant uses at least 90% of its quota of {ByteSize.Format(quota)}, at which new keys are"
                    + $" rejected; delete keys or raise spec.quota"
            )
            : null;
}
