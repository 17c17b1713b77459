using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>The source of a new cluster's data.</summary>
public sealed record BootstrapObservation
{
    /// <summary>The StoreBackup that spec.bootstrap.restore names; null where there is none.</summary>
    public StoreBackup? SourceBackup { get; init; }
}

public static class BootstrapView
{
    extension(ClusterView view)
    {
        public BootstrapObservation Bootstrap => view.Observed<BootstrapObservation>() ?? new();
    }
}
