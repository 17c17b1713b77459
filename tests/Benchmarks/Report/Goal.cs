namespace Benchmarks;

/// <summary>An upper or lower bound that a result should meet.</summary>
readonly record struct Goal(double Bound, bool IsUpper)
{
    public static Goal AtLeast(double bound) => new(bound, IsUpper: false);

    public static Goal AtMost(double bound) => new(bound, IsUpper: true);

    public bool IsMetBy(double value) => IsUpper ? value <= Bound : value >= Bound;

    public override string ToString() => $"at {(IsUpper ? "most" : "least")} {Bound:#,0.##}";
}
