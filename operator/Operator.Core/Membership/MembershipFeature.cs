using Operator.Core.Model;
using Operator.Core.Storage;

namespace Operator.Core.Membership;

/// <summary>Adds, removes and replaces members, one at a time and only with a quorum.</summary>
sealed class MembershipFeature : Feature
{
    public override IEnumerable<Rule> Rules { get; } =
    [
        new("Budget", Stage.Members + 20, DisruptionBudget.Keep),
        new("Quorum", Stage.Quorum, MembershipRules.Quorum),
        new("TransferLeader", Stage.Quorum + 10, LeaderTransfer.Decide),
        new("Leave", Stage.Quorum + 20, VolumeSizes.GrowMeanwhile(MemberListAgreement.Needed(MembershipRules.Leave))),
        new("RemovedElsewhere", Stage.Quorum + 30, MemberListAgreement.Needed(MembershipRules.RemovedElsewhere)),
        new("Replace", Stage.Quorum + 40, MemberListAgreement.Needed(Replacement.RemoveFirst)),
        new("Heal", Stage.Quorum + 50, MemberListAgreement.Needed(HealingRules.Replace)),
        new("Join", Stage.Quorum + 60, VolumeSizes.GrowMeanwhile(MemberListAgreement.Needed(MembershipRules.Join))),
        new("Scale", Stage.Change + 20, MemberListAgreement.Needed(MembershipRules.Scale)),
    ];
}
