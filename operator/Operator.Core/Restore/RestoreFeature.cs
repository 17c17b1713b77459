using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>
/// Executes a StoreRestore, which is either an in-place point-in-time recovery or a recovery from quorum loss.
/// </summary>
sealed class RestoreFeature : Feature
{
    internal static readonly Rule Begin = new("Restore", Stage.Recovery, RestoreRules.Begin);
    internal static readonly Rule Repair = new("Repair", Stage.Recovery + 10, RepairRules.Begin);
    internal static readonly Rule Force = new("Force", Stage.Recovery + 20, RepairRules.Continue)
    {
        Blocking = Blocking.Always,
    };

    public override IEnumerable<Rule> Rules { get; } =
    [
        new("RetainRetiredVolumes", Stage.Guard, RestoreRules.RetainVolumes),
        Begin,
        Repair,
        Force,
        new("Retire", Stage.Recovery + 30, RestoreRules.Retire) { Blocking = Blocking.Always },
        new("RetiredVolumes", Stage.Members + 40, RestoreRules.Volumes),
    ];
}
