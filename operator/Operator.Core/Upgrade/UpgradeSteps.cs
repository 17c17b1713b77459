using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Upgrade;

/// <summary>Records the image that pods are rendered with from then on.</summary>
public sealed record AcceptImage(string Image) : Step.Journal($"accepting image {Image}")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Image = Image,
            UpgradedAt = null,
            AutoFinalizeTime = null,
        };
}

/// <summary>Raises the cluster's feature level, which cannot be undone.</summary>
public sealed record FinalizeUpgrade(int FeatureLevel) : Step($"finalizing the upgrade to feature level {FeatureLevel}")
{
    public override Reason RejectionReason() => UpgradeReasons.FinalizationRejected;
}
