namespace Benchmarks;

/// <summary>A bound that a figure is to keep.</summary>
readonly record struct Goal(double Bound, bool IsUpper)
{
    public static Goal AtLeast(double bound) => new(bound, IsUpper: false);

    public static Goal AtMost(double bound) => new(bound, IsUpper: true);

    public bool IsMetBy(double figure) => IsUpper ? figure <= Bound : figure >= Bound;

    public override string ToString() => $"{Bound:#,0.#} at {(IsUpper ? "most" : "least")}";
}
