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
        "The order in which members are restarted. SafeFirst restarts the followers from newest to oldest, and the"
            + " leader last. ByNumber restarts members from oldest to newest. A stuck member is always restarted first."
    )]
    [Default(SafeFirst)]
    [OneOf(SafeFirst, ByNumber)]
    public string Order { get; init; } = SafeFirst;

    [Doc(
        "Maintenance windows in which healthy members may be restarted or replaced to apply a spec change. If omitted,"
            + " updates can run at any time. An unfinished update continues in the next window. Repairs and"
            + " StoreRestores do not wait for a window."
    )]
    public IReadOnlyList<UpdateWindowSpec>? Windows { get; init; }

    [Doc("Number of seconds that a restarted member must be ready before the next member is restarted.")]
    [Default(5)]
    [Range(0, 3600)]
    public int MinReadySeconds { get; init; } = 5;

    [Doc("Number of seconds that a restarted member may take to become ready before the update is considered failed.")]
    [Default(600)]
    [Range(30, 86400)]
    public int MemberTimeoutSeconds { get; init; } = 600;

    [Doc(
        "The action to take if an updated member is not ready within memberTimeoutSeconds. With Pause, the member is"
            + " left unchanged until the spec changes. With Retry, the member is restarted. With Rollback, the operator"
            + " reverts to the last template with which all members were ready."
    )]
    [Default(Pause)]
    [OneOf(Pause, Retry, Rollback)]
    public string OnFailure { get; init; } = Pause;

    [Doc(
        "Finalizes an upgrade by raising status.featureLevel to this value, such as 2, once all members run the desired"
            + " image and are ready. This cannot be undone, and earlier images can no longer run the cluster. A value"
            + " that the cluster has already reached has no effect."
    )]
    [Range(1, 1_000_000)]
    public int? FeatureLevel { get; init; }

    [Doc(
        "Finalizes each upgrade automatically this many seconds after all members were first ready with the new image,"
            + " such as 604800. If omitted, an upgrade can be rolled back until featureLevel is raised."
    )]
    [Range(0, 31_536_000)]
    public int? AutoFinalizeAfterSeconds { get; init; }

    [Doc(
        "Roll out a new image without first checking in a separate pod that it can read the data. Set it if that pod"
            + " cannot run, for example because of a ResourceQuota."
    )]
    public bool? SkipImageCheck { get; init; }
}

public sealed record UpdateWindowSpec
{
    [Doc(
        "Start of the window as a cron expression (minute, hour, day of month, month and day of week), such as '0 2 * *"
            + " 6' for Saturdays at 02:00."
    )]
    [Pattern(Patterns.Cron, "0 2 * * *", MaxLength = 100)]
    [Cron]
    public required string Schedule { get; init; }

    [Doc("IANA time zone of the schedule, such as Europe/Lisbon.")]
    [Default("UTC")]
    [Pattern(Patterns.TimeZone, "Europe/Lisbon", MaxLength = 64)]
    [TimeZone]
    public string TimeZone { get; init; } = "UTC";

    [Doc("Duration of the window in seconds, such as 7200.")]
    [Range(60, 604800)]
    public required int DurationSeconds { get; init; }
}
