namespace Store.Node.Configuration;

/// <summary>When everything that members hold is read and compared, beside what they always compare while they
/// run.</summary>
public sealed record IntegrityOptions
{
    public bool AtStart { get; init; }

    /// <summary>Zero: never.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>How often it is looked whether there was a compaction; zero: never.</summary>
    public TimeSpan AfterCompactionInterval { get; init; }

    /// <summary>The pause between two passes of the scrubber. Zero disables it.</summary>
    public TimeSpan ScrubInterval { get; init; } = TimeSpan.FromMinutes(10);

    public long ScrubBytesPerSecond { get; init; } = 8 << 20;
}
