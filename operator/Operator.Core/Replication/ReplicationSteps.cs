using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>A request to the store's replication API. Steps contain no credentials.</summary>
public closed record ReplicationChange(string Description) : Step(Description);

public sealed record RemoveLink() : ReplicationChange("detaching the cluster from its former sites");

/// <param name="AllowsFailover">Whether the store may promote the cluster without fencing the primary.</param>
public sealed record PromoteStandby(bool AllowsFailover) : ReplicationChange("promoting the cluster");

public sealed record ResumePrimary(string WaitId) : ReplicationChange("resuming without contact with every site");

public sealed record CancelSwitchover() : ReplicationChange("canceling the switchover");

public sealed record RejoinSource(RejoinSpec Request)
    : ReplicationChange($"replacing the data at revision {Request.Revision}");

public sealed record RecordPromotion(PromotionStatus? Promotion) : Step.Journal("recording the promotion")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Promotion = Promotion,
        };
}
