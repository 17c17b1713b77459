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

    /// <summary>The pod that checked the backups of the restore that the status records, if it still exists.</summary>
    public V1Pod? FinishedCheck { get; init; }

    /// <summary>
    /// The time of the last successful dry run for an additional PVC, or <c>null</c> if no dry run has succeeded.
    /// </summary>
    public DateTime? VolumeAcceptedAt { get; init; }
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
