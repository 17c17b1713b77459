namespace Chaos.Tests;

/// <summary>What the suite checks. store/docs/guarantees.md states the guarantees for users.</summary>
enum Guarantee
{
    /// <summary>Every response and every change equals the model's at its revision.</summary>
    Serializability,

    /// <summary>A linearizable request reflects everything that any client saw before it started.</summary>
    RealTimeOrder,

    /// <summary>Every change has its own request, which was not rejected.</summary>
    AtMostOnce,

    /// <summary>The revision that a member shows never decreases.</summary>
    MonotonicRevision,
    Permissions,
    Watches,
    Compaction,
    Leases,
    Locks,
    Restores,
    NoCrash,

    /// <summary>Operations complete and the cluster heals when the faults stop.</summary>
    Liveness,
}

/// <param name="Time">When the violation became visible.</param>
/// <param name="Evidence">The calls that contradict the model or each other.</param>
sealed record Violation(Guarantee Guarantee, TimeSpan Time, string Description, params IReadOnlyList<Call> Evidence)
{
    public override string ToString() =>
        $"{Guarantee} at {Time.TotalSeconds:F3} s: {Description}"
        + string.Concat(Evidence.Select(call => $"\n    {call}"));
}
