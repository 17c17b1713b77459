namespace Operator.Core.Migration;

/// <summary>The response of the /status endpoint of <c>store migrate</c> in the first member's pod.</summary>
public sealed record MigrationProgress
{
    public const string Copying = "Copying";
    public const string Following = "Following";
    public const string SwitchingOver = "SwitchingOver";

    const int MaxMessageLength = 1024;

    static readonly string[] Stages = [Copying, Following, SwitchingOver];

    public string? Stage { get; init; }
    public string? ClusterId { get; init; }

    /// <summary>The current revision of the source etcd.</summary>
    public long? Revision { get; init; }
    public long? CopiedRevision { get; init; }

    /// <summary>The number of seconds since the copy was last fully caught up with etcd.</summary>
    public long? LagSeconds { get; init; }

    /// <summary>The cause of the current failure, or <c>null</c> if the migration is healthy.</summary>
    public string? Reason { get; init; }
    public string? Message { get; init; }

    /// <summary>Returns a copy whose untrusted text fields are sanitized and truncated for use in status.</summary>
    public MigrationProgress Sanitize() =>
        this with
        {
            Stage = Stages.Contains(Stage) ? Stage : Copying,
            ClusterId = ClusterId is { Length: 16 } id && id.All(char.IsAsciiHexDigitLower) ? id : null,
            Message = new([
                .. (Message ?? "").Take(MaxMessageLength).Select(letter => char.IsControl(letter) ? ' ' : letter),
            ]),
        };
}
