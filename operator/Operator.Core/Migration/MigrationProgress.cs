namespace Operator.Core.Migration;

/// <summary>The response of `store migrate` at /status in the first member's pod.</summary>
public sealed record MigrationProgress
{
    public const string Copying = "Copying";
    public const string Following = "Following";
    public const string SwitchingOver = "SwitchingOver";

    const int TextMost = 1024;

    static readonly string[] Stages = [Copying, Following, SwitchingOver];

    public string? Stage { get; init; }
    public string? ClusterId { get; init; }

    /// <summary>Of etcd.</summary>
    public long? Revision { get; init; }
    public long? CopiedRevision { get; init; }

    /// <summary>How long ago etcd had nothing that the copy has not.</summary>
    public long? LagSeconds { get; init; }

    /// <summary>What is wrong; null while all is well.</summary>
    public string? Reason { get; init; }
    public string? Message { get; init; }

    /// <summary>With texts that can stand in a status, whoever wrote them.</summary>
    public MigrationProgress Bounded() =>
        this with
        {
            Stage = Stages.Contains(Stage) ? Stage : Copying,
            ClusterId = ClusterId is { Length: 16 } id && id.All(char.IsAsciiHexDigitLower) ? id : null,
            Message = new([.. (Message ?? "").Take(TextMost).Select(letter => char.IsControl(letter) ? ' ' : letter)]),
        };
}
