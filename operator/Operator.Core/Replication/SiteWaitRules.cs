using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>Handles the wait of a primary for its other sites, which follows a restart of its quorum.</summary>
static class SiteWaitRules
{
    const string TimeoutFlag = "--site-startup-timeout";

    /// <summary>Every wait has another ID, so a value that is left in the spec has no further effect.</summary>
    public static Decision? Resume(Diagnosis diagnosis) =>
        diagnosis.View is { Replication.WaitId: { } wait } view && view.Spec.Replication?.Resume == wait
            ? new ResumePrimary(wait)
            : null;

    /// <summary>Declines to restart the only voter of a primary that would then wait for another site.</summary>
    public static Decision.Decline? CheckRestart(Diagnosis diagnosis, MemberHealth member)
    {
        var view = diagnosis.View;
        if (
            view.Spec.Replication is not { Sites: not null } spec
            || diagnosis.Voters.Any(voter => voter.Name != member.Name)
            || view.Spec.Server?.ExtraArgs?.Any(flag => flag.StartsWith(TimeoutFlag, StringComparison.Ordinal)) == true
            || ReplicationFeature.MayRestoreContact(member.Pod?.Spec, spec)
            || MissingContact(view) is not { } cause
        )
            return null;
        return new(
            ReplicationReasons.RestartWouldWait,
            $"{member.Name} is the only member, and would not serve after a restart until it has contact with every"
                + $" site ({cause}). Restore the contact, set spec.replicas to 3, or remove a retired site from"
                + " spec.replication"
        );
    }

    /// <summary>A site that has diverged still responds, which is all that the wait needs.</summary>
    static string? MissingContact(ClusterView view) =>
        view switch
        {
            { Replication: { Role: StoreRole.Primary, Link.Problem: { } problem } }
                when problem.Kind != LinkProblemKind.SourceNotReady => problem.Message,
            { Replication: null, Status.Replication: { Role: StandbyStatus.Primary, Stage: not null } } =>
                "the replication status cannot be read",
            _ => null,
        };
}
