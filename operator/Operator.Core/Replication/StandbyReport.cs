using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>Builds status.replication.</summary>
public static class StandbyReport
{
    public const string SwitchingOver = "SwitchingOver";

    /// <summary>The highest lag that an idle link reports.</summary>
    const int IdleLagSeconds = 2;

    static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(30);

    /// <summary>Returns the status, or <c>null</c> if the cluster does not use replication.</summary>
    internal static StandbyStatus? Build(ClusterView view)
    {
        var before = view.Status.Replication;
        if (view.Replication is not { } state)
            return view.AwaitsData ? before ?? new StandbyStatus { Role = StandbyStatus.Waiting } : before;
        if (state is { Role: StoreRole.Primary, Link: null, Epoch: 0 })
            return null;
        var current = Describe(state) with
        {
            ObservedAt = before?.ObservedAt,
            Message = before?.Message,
            Detachable = before?.Detachable,
        };
        if (before is null)
            return current with { ObservedAt = view.ObservedAt };
        // Each status write triggers another reconcile, so values that change constantly are throttled.
        var isIdle = Math.Max(current.LagSeconds ?? 0, before.LagSeconds ?? 0) <= IdleLagSeconds;
        var isSame = current == (isIdle ? before with { LagSeconds = current.LagSeconds } : before);
        var isRecent =
            WithoutProgress(current) == WithoutProgress(before)
            && view.ObservedAt - before.ObservedAt < RefreshInterval;
        return isSame || isRecent ? before : current with { ObservedAt = view.ObservedAt };
    }

    static StandbyStatus WithoutProgress(StandbyStatus status) =>
        status with
        {
            Revision = null,
            RevisionTime = null,
            VerifiedRevision = null,
            LagSeconds = null,
            CopiedBytes = null,
            TotalBytes = null,
        };

    static StandbyStatus Describe(ReplicationState state)
    {
        var link = state.Link;
        var copy = link is { Phase: LinkPhase.Copying } or { TotalBytes: > 0 } ? link : null;
        var following = link?.Phase == LinkPhase.Following ? link : null;
        return new StandbyStatus
        {
            Role = $"{state.Role}",
            Epoch = state.Epoch,
            Stage = following is { Goal: LinkGoal.SwitchOver } ? SwitchingOver : link?.Phase.ToString(),
            Revision = link?.Phase != LinkPhase.Copying && state.Role != StoreRole.Primary ? state.Revision : null,
            VerifiedRevision = link?.VerifiedRevision,
            Promotable = state is { Role: StoreRole.Primary } or { WaitId: not null } or { Shadow: not null }
                ? null
                : state.Obstacle is null,
            WaitId = state.WaitId,
            PrimarySite = state.PrimarySite,
            RevisionTime = following?.RevisionTime,
            LagSeconds = (long?)following?.Lag.TotalSeconds,
            CopiedBytes = copy?.CopiedBytes,
            TotalBytes = copy?.TotalBytes,
            Problem = link?.Problem?.Kind.ToString(),
            // A shadow knows no common revision, because etcd has no epochs.
            DivergedAfter = state.Shadow is null ? state.DivergedAfter : null,
            Shadow = state.Shadow,
            LastFailover = state.Promotions.LastOrDefault(promotion => promotion.IsFailover) is { } failover
                ? new FailoverStatus
                {
                    Epoch = failover.Epoch,
                    Time = failover.Time,
                    Revision = failover.Revision,
                    RevisionTime = failover.RevisionTime,
                }
                : null,
        };
    }
}
