namespace Operator.Tests;

/// <summary>Simulates the etcd clusters that shadows follow.</summary>
sealed class SimulatedEtcd
{
    /// <summary>The client URLs at which etcd is running.</summary>
    public HashSet<string> Running { get; } = new(StringComparer.Ordinal);

    /// <summary>The client URLs of the etcd clusters that no longer accept writes after a switchover.</summary>
    public HashSet<string> Frozen { get; } = new(StringComparer.Ordinal);
}
