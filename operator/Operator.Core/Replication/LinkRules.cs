using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>Keeps the cluster's link in sync with spec.replication.source.</summary>
static class LinkRules
{
    /// <summary>Applies the source. Without a source, a link that was created with the CLI is left alone.</summary>
    public static Decision? Source(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Observed<ReplicationObservation>() is not { State: { } state } observed)
            return null;
        if (view.Spec.Replication?.Source is not null)
        {
            if (observed.SourceError is { } error)
                return error;
            return observed.SourceVersion == state.Link?.SourceVersion ? null : Follow(view);
        }

        if (state.Link is not { SourceVersion.Length: > 0 })
            return null;
        return state.Role == StoreRole.Standby
            ? new Decision.Decline(
                ReplicationReasons.SourceRequired,
                "the cluster is a standby and still follows its previous source; restore spec.replication.source, or"
                    + " promote the cluster with spec.replication.promotion"
            )
            : new RemoveLink();
    }

    /// <summary>
    /// Discards the data of a diverged cluster. A request that is left in the spec cannot discard the data again,
    /// because the cluster then has the revisions of the new primary, which the failover has raised.
    /// </summary>
    public static Decision? Rejoin(Diagnosis diagnosis) =>
        diagnosis.View is { Spec.Replication.Rejoin: { } rejoin, Replication: { Link: not null } state }
        && state.HasDiverged
        && state.Revision == rejoin.Revision
            ? new RejoinSource(rejoin.Revision)
            : null;

    /// <summary>Returns why the source could not be applied, or <c>null</c> if nothing has failed.</summary>
    public static Decision.Decline? Failure(ClusterView view)
    {
        if (view.Observed<ReplicationObservation>()?.SourceError is { } error)
            return error;
        if (Follow(view) is not { } step || view.RejectedSteps.GetValueOrDefault(step.Identity()) is not { } rejected)
            return null;
        return new Decision.Decline(
            ReplicationReasons.SourceRejected,
            $"cannot follow spec.replication.source: {rejected.Message}"
        );
    }

    static FollowSource? Follow(ClusterView view) =>
        view.Observed<ReplicationObservation>()?.SourceVersion is { } version ? new(version) : null;
}
