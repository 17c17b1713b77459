using Operator.Core.Membership;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Workload;

namespace Operator.Core.Rollout;

/// <summary>Keeps each member's StatefulSet in place.</summary>
static class StatefulSetRules
{
    /// <summary>Restarts no pod. A template that needs a restart waits for the member's turn
    /// (<see cref="StagedTemplate"/>).</summary>
    public static Decision? Keep(Diagnosis diagnosis) =>
        diagnosis.View.First(
            diagnosis.Members.Select(member => Keep(diagnosis, member)).OfType<Decision.Act>().Select(act => act.Step)
        );

    /// <summary>No act when the member has the StatefulSet that it is to have now.</summary>
    static Decision? Keep(Diagnosis diagnosis, MemberHealth member)
    {
        var view = diagnosis.View;
        // Until somebody can read the list, one that leaves may be the vote that is missing.
        if (
            (member.Health.State == MemberState.Leaving && (member.Set is not null || view.Membership is not null))
            || MembershipRules.IsUnwanted(diagnosis, member)
            || (member.Set is null && MemberService.IsAwaited(view, member.Name))
            || (member.Set is null && ClaimState.IsDisposable(view, member.Claim))
        )
            return null;
        var mode = member.Set is null ? InitialMode(view, member) : DesiredStatefulSet.BootstrapModeOf(view, member);
        if (mode is null)
            return null;
        if (member is { Set: { } held, HasWantedTemplate: false } && Drift.IsOn(held))
            return ChildObject.Keep(StagedTemplate.Previous(diagnosis, member, mode), view.StatefulSets);
        if (StagedTemplate.IsAwaited(diagnosis, member, mode))
            return null;
        var rendered = member.Set is null
            ? StagedTemplate.Again(diagnosis, member, mode)
            : StagedTemplate.Current(diagnosis, member, mode);
        if (ChildObject.Keep(rendered, view.StatefulSets) is not { } apply)
            return null;
        // Whoever has a pod keeps a template from which it can come back. A mode change cannot wait for that.
        return
            member is { Set: { } set, Pod: not null, HasWantedTemplate: false }
            && BootstrapMode.Of(set) == mode
            && PodDryRun.Of(view, member, rendered) is { } tried
            ? tried
            : apply;
    }

    /// <summary>The mode for a member whose StatefulSet is not there: it was just added, or somebody deleted the
    /// StatefulSet.</summary>
    static BootstrapMode? InitialMode(ClusterView view, MemberHealth member) =>
        member.Listed switch
        {
            { Started: false } => BootstrapMode.Join(view.Membership!, view.Namespace),
            { Started: true } => BootstrapMode.Existing(member.Name, view.Namespace),
            // Nobody can read the member list: with its volume back, a member that we knew may be what the quorum
            // lacks.
            null
                when view.Membership is null
                    && member.Claim is { } claim
                    && VolumeIdentity.Of(claim) is not { IsRemoved: true } => BootstrapMode.Existing(
                member.Name,
                view.Namespace
            ),
            null => null,
        };
}
