namespace Operator.Core;

/// <summary>The whole policy of the operator, as a table read from the top. The first row that acts or halts decides;
/// rows that decline say why.</summary>
/// <remarks>The order is the argument. What protects data (identity, membership in doubt) stands above what repairs,
/// and what repairs above what changes.</remarks>
public static class Planner
{
    public static readonly IReadOnlyList<Rule> Rules =
    [
        new(RuleId.Release, VolumeRules.Release),
        new(RuleId.Delete, GuardRules.Deleting),
        new(RuleId.Pause, GuardRules.Paused, Need.Always),
        new(RuleId.Validate, GuardRules.InvalidSpec, Need.Always),
        new(RuleId.Ownership, GuardRules.ForeignObjects),
        new(RuleId.Identity, GuardRules.ClusterIdConflict),
        new(RuleId.Token, BootstrapRules.MintToken),
        new(RuleId.Adopt, GuardRules.OrphanedMembers, Need.Always),
        new(RuleId.AdoptOthers, GuardRules.Orphans),
        new(RuleId.Restore, RestoreRules.Begin),
        new(RuleId.Repair, RepairRules.Begin),
        new(RuleId.Force, RepairRules.Go, Need.Always),
        new(RuleId.Retire, RestoreRules.Retire, Need.Always),
        new(RuleId.Services, ObjectRules.Services, Need.ToForm),
        new(RuleId.MemberServices, MemberService.Keep, Need.ToForm),
        new(RuleId.Network, ObjectRules.Network, Need.ToForm),
        new(RuleId.Secrets, GuardRules.Secrets),
        new(RuleId.Certificates, CertificateRules.Keep, Need.ToForm),
        new(RuleId.Login, AuthRules.Prepare, Need.ToForm),
        new(RuleId.Labels, ObjectRules.Relabel),
        new(RuleId.ClaimOwners, ObjectRules.ClaimOwners),
        new(RuleId.Suspend, SuspendRules.Keep, Need.ToSuspend),
        new(RuleId.InheritedMetadata, InheritedMetadata.Keep),
        new(RuleId.Monitoring, MemberMonitor.Keep),
        new(RuleId.UnboundClaims, VolumeRules.Unbound),
        new(RuleId.Form, BootstrapRules.Form, Need.Always),
        new(RuleId.Templates, ObjectRules.StatefulSets),
        new(RuleId.Budget, ObjectRules.Budget),
        new(RuleId.Claims, ObjectRules.Claims),
        new(RuleId.RetiredVolumes, RestoreRules.Volumes),
        new(RuleId.Rollback, Rollback.Start),
        new(RuleId.RestartStuckPod, RestartRules.RestartStuckPod),
        new(RuleId.Authentication, AuthRules.Keep),
        new(RuleId.Grow, VolumeRules.Grow),
        new(RuleId.Quorum, GuardRules.Quorum),
        new(RuleId.TransferLeader, LeaderTransfer.Decide),
        new(RuleId.Leave, VolumeRules.GrowMeanwhile(MemberListAgreement.Needed(MembershipRules.Leave))),
        new(RuleId.RemovedElsewhere, MemberListAgreement.Needed(MembershipRules.RemovedElsewhere)),
        new(RuleId.Replace, MemberListAgreement.Needed(Replacement.RemoveFirst)),
        new(RuleId.Heal, MemberListAgreement.Needed(HealingRules.Replace)),
        new(RuleId.Join, VolumeRules.GrowMeanwhile(MemberListAgreement.Needed(MembershipRules.Join))),
        new(RuleId.GrowFirst, VolumeRules.GrowFirst),
        new(RuleId.Roll, RestartRules.Roll),
        new(RuleId.Scale, MemberListAgreement.Needed(MembershipRules.Scale)),
        new(RuleId.Leftover, MemberListAgreement.Needed(VolumeRules.Leftover)),
        new(RuleId.Expand, VolumeRules.Expand),
        new(RuleId.ModifyVolumes, VolumeRules.Modify),
        new(RuleId.LeftoverCertificates, CertificateRules.Leftovers),
    ];

    public static Plan Decide(Diagnosis diagnosis)
    {
        var blocked = new List<BlockedStatus>();
        Step? again = null;
        foreach (var rule in Rules)
        {
            void Block(Reason reason, string message) =>
                blocked.Add(
                    new BlockedStatus
                    {
                        Rule = rule.Id,
                        Reason = reason,
                        Message = message,
                    }
                );
            var decision = rule.Decide(diagnosis);
            if (decision is Decision.Act wanted && Refusal(diagnosis, rule, wanted.Step) is { } refusal)
            {
                decision = refusal.Decline;
                var next = wanted.Next ?? wanted.Step;
                if (diagnosis.View.RefusedSteps[next.Identity()].IsDue(diagnosis.View.ObservedAt))
                    again ??= next;
            }

            switch (decision)
            {
                case Decision.Act act when DataSafety.Objection(diagnosis, act.Step) is { } objection:
                    Block(Reason.DataKept, objection);
                    break;
                case Decision.Act act:
                    return new Plan(act.Step, rule.Id, blocked);
                case Decision.Halt halt:
                    Block(halt.Reason, halt.Message);
                    return new Plan(null, rule.Id, blocked) { Again = again };
                case Decision.Decline decline:
                    Block(decline.Reason, decline.Message);
                    break;
            }
        }

        return new Plan(null, RuleId.Steady, blocked) { Again = again };
    }

    /// <summary>Why the rules below go on without this step; null when it is to be done.</summary>
    static RefusedStep? Refusal(Diagnosis diagnosis, Rule rule, Step step) =>
        IsNeeded(rule, diagnosis.View) ? null : diagnosis.View.RefusedSteps.GetValueOrDefault(step.Identity());

    static bool IsNeeded(Rule rule, ClusterView view) =>
        rule.Need switch
        {
            Need.Always => true,
            Need.ToForm => !view.Formed,
            Need.ToSuspend => view.Spec.Suspend,
            _ => false,
        };

    /// <summary>Whether the rules below this one wait until its step has worked.</summary>
    public static bool IsNeeded(RuleId rule, ClusterView view) => IsNeeded(Rules.First(row => row.Id == rule), view);
}
