using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>Manages the members' PVCs: ownership, retention, expansion and health.</summary>
sealed class StorageFeature : Feature
{
    public override IEnumerable<Rule> Rules { get; } =
    [
        new("Release", Stage.Guard + 10, ClaimRules.Release),
        new("ClaimOwners", Stage.Prerequisites + 70, ClaimRules.AddOwnerReferences),
        new("UnboundClaims", Stage.Prerequisites + 110, VolumeRules.Unbound),
        new("Claims", Stage.Members + 30, ClaimRules.Identify) { RunsWhilePaused = true },
        new("Grow", Stage.Repair + 30, VolumeSizes.Grow),
        new("Leftover", Stage.Cleanup, MemberListAgreement.Require(VolumeRules.DeleteLeftoverClaims)),
        new("Expand", Stage.Cleanup + 10, VolumeSizes.Expand),
        new("ModifyVolumes", Stage.Cleanup + 20, VolumeRules.Modify),
    ];

    public override IEnumerable<(string Type, ConditionValue? Value)> ReportConditions(
        Diagnosis diagnosis,
        Plan plan
    ) => [(ConditionTypes.StorageHealthy, StorageCondition.Evaluate(diagnosis))];

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            RetainedVolumes = RetainedVolumes.List(diagnosis),
        };
}
