using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>Carries out a StoreRestore: point-in-time recovery in place, or recovery from a lost quorum.</summary>
sealed class RestoreFeature : Feature
{
    internal static readonly Rule Begin = new("Restore", Stage.Recovery, RestoreRules.Begin);
    internal static readonly Rule Repair = new("Repair", Stage.Recovery + 10, RepairRules.Begin);
    internal static readonly Rule Force = new("Force", Stage.Recovery + 20, RepairRules.Go)
    {
        Blocking = Blocking.Always,
    };

    public override IEnumerable<Rule> Rules { get; } =
    [
        new("KeepRetired", Stage.Guard, RestoreRules.KeepVolumes),
        Begin,
        Repair,
        Force,
        new("Retire", Stage.Recovery + 30, RestoreRules.Retire) { Blocking = Blocking.Always },
        new("RetiredVolumes", Stage.Members + 40, RestoreRules.Volumes),
    ];
}
