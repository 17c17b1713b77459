using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Upgrade;

/// <summary>Checks new images against the cluster's feature level, and finalizes upgrades.</summary>
sealed class UpgradeFeature : Feature
{
    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (status.ClusterToken is null)
            return status;
        var available = view.Observations.Upgrade?.AvailableLevel ?? status.AvailableFeatureLevel;
        var readySince = Finalization.ReadySince(diagnosis);
        return status with
        {
            FeatureLevel = view.FeatureLevel,
            AvailableFeatureLevel = available > view.FeatureLevel ? available : null,
            AutoFinalizeTime = Finalization.DueAt(view, readySince),
            Image = view.Image == status.Update?.StableImage ? null : view.Image,
            UpgradedAt = readySince,
        };
    }
}
