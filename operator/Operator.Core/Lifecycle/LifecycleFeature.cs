using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>
/// Handles deletion, pausing, suspension and validation of a cluster, and the ownership and metadata of its child
/// objects.
/// </summary>
sealed class LifecycleFeature : Feature
{
    internal static readonly Rule Pause = new("Pause", Stage.Guard + 30, GuardRules.Paused)
    {
        Blocking = Blocking.Always,
    };
    internal static readonly Rule Validation = new("Validate", Stage.Guard + 40, GuardRules.InvalidSpec)
    {
        Blocking = Blocking.Always,
        RunsWhilePaused = true,
    };
    internal static readonly Rule Ownership = new("Ownership", Stage.Guard + 50, GuardRules.ForeignObjects)
    {
        RunsWhilePaused = true,
    };
    internal static readonly Rule Identity = new("Identity", Stage.Guard + 60, GuardRules.ClusterIdConflict)
    {
        RunsWhilePaused = true,
    };

    public override IEnumerable<Rule> Rules { get; } =
    [
        new("Delete", Stage.Guard + 20, GuardRules.Deleting),
        Pause,
        Validation,
        Ownership,
        Identity,
        new("Adopt", Stage.Guard + 80, GuardRules.OrphanedMembers) { Blocking = Blocking.Always },
        new("AdoptOthers", Stage.Guard + 90, GuardRules.Orphans),
        new("Labels", Stage.Prerequisites + 60, MetadataRules.Relabel),
        new("Suspend", Stage.Prerequisites + 80, SuspendRules.Reconcile) { Blocking = Blocking.WhileSuspended },
        new("InheritedMetadata", Stage.Prerequisites + 90, MetadataRules.Propagate),
    ];

    public override StoreClusterStatus ReportStatus(StoreClusterStatus status, Diagnosis diagnosis) =>
        status with
        {
            AcceptedRevision = AcceptedSpec.Revision(diagnosis),
        };
}
