namespace Chaos.Tests;

/// <param name="Duration">The time during which new faults begin.</param>
sealed record RunOptions(Product Product, int Members, int Seed, TimeSpan Duration)
{
    public string Program { get; init; } = Binaries.Of(Product);
    public string Name { get; init; } = $"{Product}-{Members}".ToLowerInvariant();
    public IReadOnlyList<Fault> Faults { get; init; } = Fault.All;

    /// <summary>Host faults that occur once and in order, alternating with the random ones.</summary>
    public IReadOnlyList<Fault> Procedure { get; init; } = [];

    /// <summary>Whether the cluster must heal, and its backups must be restorable, after the faults.</summary>
    public bool ChecksRecovery { get; init; } = true;

    public bool IsStore => Product == Product.Store;

    /// <summary>Only some runs have one, because a clock jump makes restores to a time ambiguous.</summary>
    public bool HasFaultyClock => IsStore && Seed % 2 == 0;

    /// <summary>The directory for the logs, the history and the report. It is kept only after a violation.</summary>
    public string Output => Repository.At($"out/test/chaos-runs/{Name}-{Seed}");
}
