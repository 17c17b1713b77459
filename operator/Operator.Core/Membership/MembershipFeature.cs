using Operator.Core.Model;
using Operator.Core.Storage;

namespace Operator.Core.Membership;

/// <summary>Adds, removes and replaces members, one at a time and only with a quorum.</summary>
sealed class MembershipFeature : Feature
{
    public override IEnumerable<Rule> Rules { get; } =
    [
        new("Budget", Stage.Members + 20, DisruptionBudget.Reconcile),
        new("Quorum", Stage.Quorum, MembershipRules.RequireQuorum),
        new("TransferLeader", Stage.Quorum + 10, LeaderTransfer.Decide),
        new(
            "Leave",
            Stage.Quorum + 20,
            VolumeSizes.ExpandWhileBlocked(MemberListAgreement.Require(MembershipRules.Leave))
        ),
        new("RemovedExternally", Stage.Quorum + 30, MemberListAgreement.Require(MembershipRules.RemovedExternally)),
        new("Replace", Stage.Quorum + 40, MemberListAgreement.Require(Replacement.RemoveFirst)),
        new("Heal", Stage.Quorum + 50, MemberListAgreement.Require(HealingRules.Replace)),
        new(
            "Join",
            Stage.Quorum + 60,
            VolumeSizes.ExpandWhileBlocked(MemberListAgreement.Require(MembershipRules.Join))
        ),
        new("Scale", Stage.Change + 20, MemberListAgreement.Require(MembershipRules.Scale)),
    ];
}
