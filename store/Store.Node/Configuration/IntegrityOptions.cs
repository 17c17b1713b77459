namespace Store.Node.Configuration;

/// <summary>
/// Schedules the full corruption checks, which read and compare all data of all members. They run in addition to the
/// continuous comparison between running members.
/// </summary>
public sealed record IntegrityOptions
{
    public bool AtStart { get; init; }

    /// <summary>The interval between periodic checks. Zero disables them.</summary>
    public TimeSpan Interval { get; init; }

    /// <summary>
    /// The interval at which the leader polls for a new compaction, which triggers a check. Zero disables these checks.
    /// </summary>
    public TimeSpan AfterCompactionInterval { get; init; }

    /// <summary>The delay between two scrubber passes. Zero disables the scrubber.</summary>
    public TimeSpan ScrubInterval { get; init; } = TimeSpan.FromMinutes(10);

    public long ScrubBytesPerSecond { get; init; } = 8 << 20;
}
