namespace Store.Node.Clocks;

/// <summary>An interval between two timestamps.</summary>
public sealed record TimeInterval(long Began, long Ended)
{
    public const long Lasts = long.MaxValue;

    public static TimeInterval None { get; } = new(0, 0);

    public bool IsNow => Ended == Lasts;
}
