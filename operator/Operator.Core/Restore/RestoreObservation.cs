using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>The observed state that the restore rules need.</summary>
public sealed record RestoreObservation : Observation.OfRestore
{
    /// <summary>
    /// The StoreRestore for this cluster that is confirmed and whose safety backup is complete, or <c>null</c> if no
    /// such StoreRestore exists.
    /// </summary>
    public StoreRestore? Approved { get; init; }

    /// <summary>The pod that checks the backups of <see cref="Approved"/>, if it exists.</summary>
    public V1Pod? SourceCheck { get; init; }

    /// <summary>The pod that checked the backups of a restore that has started or was canceled.</summary>
    public V1Pod? FinishedCheck { get; init; }

    /// <summary>
    /// The result of this reconcile's dry run of <see cref="RestoreRules.VolumeToCheck"/>, or <c>null</c> if Kubernetes
    /// has not rejected that PVC.
    /// </summary>
    public Decision.Decline? VolumeRejection { get; init; }

    /// <summary>The ResourceQuotas of the namespace. They are read together with that dry run.</summary>
    public IReadOnlyList<V1ResourceQuota> Quotas { get; init; } = [];

    /// <summary>The StoreRestore that started the current incarnation, if it is cached.</summary>
    public StoreRestore? Started { get; init; }

    /// <summary>Whether that StoreRestore has been deleted. It is observed only until the bootstrap.</summary>
    public bool IsStartedDeleted { get; init; }
}

public static class RestoreView
{
    extension(ClusterView view)
    {
        public RestoreObservation Restore =>
            view.Observations.Restore switch
            {
                RestoreObservation observed => observed,
                null => new(),
            };
    }
}
