namespace Chaos.Tests;

/// <summary>When a run enables authentication. Clients present certificates in every run.</summary>
enum Authentication
{
    /// <summary>Before the load begins.</summary>
    On,

    /// <summary>Never, as in Kubernetes. Every caller is anonymous, and there are no tenants.</summary>
    Off,

    /// <summary>Under load, after some rounds of faults. The run's duration counts from then.</summary>
    Later,
}

/// <param name="Duration">The time during which new faults begin.</param>
sealed record RunOptions(Product Product, int Members, int Seed, TimeSpan Duration)
{
    public string Program { get; init; } = Binaries.Of(Product);
    public string Name { get; init; } = $"{Product}-{Members}".ToLowerInvariant();
    public Authentication Authentication { get; init; } = Authentication.On;
    public IReadOnlyList<Fault> Faults { get; init; } = Fault.All;

    /// <summary>Host faults that occur once and in order, alternating with the random ones.</summary>
    public IReadOnlyList<Fault> Procedure { get; init; } = [];

    /// <summary>Whether the cluster must heal, and its backups must be restorable, after the faults.</summary>
    public bool ChecksRecovery { get; init; } = true;

    /// <summary>Whether clients also read with RangeStream, which etcd 3.5 lacks.</summary>
    public bool StreamsRanges { get; init; } = Product == Product.Store;

    public bool IsStore => Product == Product.Store;

    /// <summary>
    /// Only some runs have one, because a clock jump makes restores to a time ambiguous. Of two runs with the same
    /// seed, one with authentication and one without, exactly one has it.
    /// </summary>
    public bool HasFaultyClock => IsStore && int.IsEvenInteger(Seed) != (Authentication == Authentication.Off);

    public string Label => $"{Name}-auth-{Authentication}".ToLowerInvariant();

    /// <summary>The directory for the logs, the history and the report. It is kept only after a violation.</summary>
    public string Output => Repository.At($"out/test/chaos-runs/{Label}-{Seed}");
}
