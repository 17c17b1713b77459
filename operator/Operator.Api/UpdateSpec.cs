using Operator.Api.Schema;

namespace Operator.Api;

public sealed record UpdateSpec
{
    public const string SafeFirst = "SafeFirst";
    public const string ByNumber = "ByNumber";
    public const string Pause = "Pause";
    public const string Retry = "Retry";
    public const string Rollback = "Rollback";

    [Doc(
        "SafeFirst restarts followers, the youngest first, and the leader last; ByNumber goes from the oldest"
            + " member to the youngest. A stuck member always comes first."
    )]
    [Default(SafeFirst)]
    [OneOf(SafeFirst, ByNumber)]
    public string Order { get; init; } = SafeFirst;

    [Doc(
        "When members that serve may be restarted or replaced for a change of the spec; at any time when"
            + " absent. An update that has begun goes on in the next window. Repairs and a StoreRestore do not wait."
    )]
    public IReadOnlyList<UpdateWindowSpec>? Windows { get; init; }

    [Doc("How long a restarted member must serve before the next is restarted.")]
    [Default(5)]
    [Range(0, 3600)]
    public int SoakSeconds { get; init; } = 5;

    [Doc("How long a restarted member may take to serve before the update counts as failed.")]
    [Default(600)]
    [Range(30, 86400)]
    public int MemberTimeoutSeconds { get; init; } = 600;

    [Doc(
        "After memberTimeoutSeconds: Pause leaves the member as it is until the spec changes, Retry restarts"
            + " it, Rollback brings back the last template from which all members served."
    )]
    [Default(Pause)]
    [OneOf(Pause, Retry, Rollback)]
    public string OnFailure { get; init; } = Pause;
}

public sealed record UpdateWindowSpec
{
    [Doc(
        "When it opens, as in a CronJob: minute, hour, day of month, month and day of week, such as 0 2 * * 6"
            + " for Saturdays at two."
    )]
    [Pattern(Patterns.Cron, "0 2 * * *", MaxLength = 100)]
    [Cron]
    public required string Schedule { get; init; }

    [Doc("Where the schedule's hours are told, by its IANA name, such as Europe/Lisbon.")]
    [Default("UTC")]
    [Pattern(Patterns.TimeZone, "Europe/Lisbon", MaxLength = 64)]
    [TimeZone]
    public string TimeZone { get; init; } = "UTC";

    [Doc("How long it stays open, such as 7200.")]
    [Range(60, 604800)]
    public required int DurationSeconds { get; init; }
}
