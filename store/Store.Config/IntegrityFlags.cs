using Store.Node.Configuration;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the flags for corruption checks, including their deprecated etcd names.</summary>
static class IntegrityFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Duration(
            "corrupt-check-time",
            "0s",
            "Interval at which the leader compares the data of all members to detect corruption. 0s disables the check."
        ),
        Duration(
            "scrub-interval",
            "10m0s",
            "Delay between background scrubs, which verify all of this member's files. 0s disables scrubbing."
                + " (StoreCluster only)"
        ),
        Size("scrub-bytes-per-second", "8MiB", "Maximum read rate of the background scrub. (StoreCluster only)"),
        Duration(
            "compact-hash-check-time",
            "1m0s",
            "Interval at which the leader compares member hashes after compactions. Requires the CompactHashCheck"
                + " feature gate."
        ),
        Boolean(
            "experimental-initial-corrupt-check",
            "false",
            "Deprecated alias for the InitialCorruptCheck feature gate."
        ),
        Boolean(
            "experimental-compact-hash-check-enabled",
            "false",
            "Deprecated alias for the CompactHashCheck feature gate."
        ),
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
