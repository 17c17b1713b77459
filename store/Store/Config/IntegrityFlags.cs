using Store.Node.Configuration;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>etcd's flags for comparing what members hold, under their names of today and of before.</summary>
static class IntegrityFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Duration("corrupt-check-time", "0s", "How often the leader compares all that members hold; 0s is never."),
        Duration(
            "scrub-interval",
            "10m0s",
            "Ours: pause between two background verifications of all files of this member; 0s disables them."
        ),
        Size("scrub-bytes-per-second", "8MiB", "Ours: maximum read rate of that verification."),
        Duration(
            "compact-hash-check-time",
            "1m0s",
            "As --corrupt-check-time, but after compactions, where the feature gate CompactHashCheck is on."
        ),
        Boolean("experimental-initial-corrupt-check", "false", "Old name of the feature gate InitialCorruptCheck."),
        Boolean("experimental-compact-hash-check-enabled", "false", "Old name of the feature gate CompactHashCheck."),
    ];

    public static IntegrityOptions Read(FlagValues flags) =>
        new()
        {
            AtStart = FeatureGates.IsOn(flags, "InitialCorruptCheck"),
            Interval = flags["corrupt-check-time"].TimerPeriod(),
            AfterCompactionInterval = FeatureGates.IsOn(flags, "CompactHashCheck")
                ? Positive(flags["compact-hash-check-time"])
                : TimeSpan.Zero,
            ScrubInterval = ScrubInterval(flags["scrub-interval"]),
            ScrubBytesPerSecond = ScrubRate(flags["scrub-bytes-per-second"]),
        };

    static TimeSpan ScrubInterval(FlagValue flag) =>
        flag.Duration.TotalHours is >= 0 and <= 720
            ? flag.Duration
            : throw flag.MustBe("between 0s, which disables the scrubber, and 720h");

    static long ScrubRate(FlagValue flag) =>
        flag.Size >= 64 << 10
            ? flag.Size
            : throw flag.MustBe("at least 64KiB; to disable the scrubber, set --scrub-interval=0s");

    static TimeSpan Positive(FlagValue flag) =>
        flag.Duration > TimeSpan.Zero
            ? flag.TimerPeriod()
            : throw flag.MustBe($">0 (set to {flag.Duration.TotalSeconds}s)");
}
