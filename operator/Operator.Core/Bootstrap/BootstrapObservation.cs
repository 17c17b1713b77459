using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>The source of a new cluster's data.</summary>
public sealed record BootstrapObservation : Observation.OfBootstrap
{
    /// <summary>The StoreBackup that spec.bootstrap.restore references, or <c>null</c> if it does not exist.</summary>
    public StoreBackup? SourceBackup { get; init; }
}

public static class BootstrapView
{
    extension(ClusterView view)
    {
        public BootstrapObservation Bootstrap =>
            view.Observations.Bootstrap switch
            {
                BootstrapObservation observed => observed,
                null => new(),
            };
    }
}
