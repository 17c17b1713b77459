namespace Store.Node.Clocks;

/// <summary>An interval between two timestamps.</summary>
public sealed record TimeInterval(long Start, long End)
{
    public const long Ongoing = long.MaxValue;

    public static TimeInterval None { get; } = new(0, 0);

    public bool IsOngoing => End == Ongoing;
}
