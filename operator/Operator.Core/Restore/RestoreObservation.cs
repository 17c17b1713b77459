using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Restore;

/// <summary>The StoreRestore that the cluster is to carry out.</summary>
public sealed record RestoreObservation
{
    /// <summary>The StoreRestore of this cluster that was confirmed and has its safety backup; null where there is
    /// none.</summary>
    public StoreRestore? Approved { get; init; }

    /// <summary>When Kubernetes last said that it would take one more volume claim; null when it did not, or nobody has
    /// asked.</summary>
    public DateTime? VolumeAcceptedAt { get; init; }
}

public static class RestoreView
{
    extension(ClusterView view)
    {
        public RestoreObservation Restore => view.Observed<RestoreObservation>() ?? new();
    }
}
