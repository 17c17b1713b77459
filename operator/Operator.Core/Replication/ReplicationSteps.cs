using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>A request to the store's replication API. Steps contain no credentials.</summary>
public abstract record ReplicationChange(string Description) : Step(Description);

/// <summary>Creates the link, or replaces its source and credentials.</summary>
public sealed record FollowSource(string Version) : ReplicationChange("applying spec.replication.source");

public sealed record RemoveLink() : ReplicationChange("removing the link to the source");

/// <param name="AllowsFailover">Whether the store may promote the cluster without fencing the primary.</param>
public sealed record PromoteStandby(bool AllowsFailover) : ReplicationChange("promoting the cluster");

public sealed record CancelSwitchover() : ReplicationChange("canceling the switchover");

public sealed record RejoinSource(long Revision) : ReplicationChange($"discarding the data at revision {Revision}");

public sealed record RecordPromotion(PromotionStatus? Promotion) : Step.Journal("recording spec.replication.promotion")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Promotion = Promotion,
        };
}
