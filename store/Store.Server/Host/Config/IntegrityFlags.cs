using Store.Protocol;

namespace Store.Server;

/// <summary>etcd's flags for comparing what members hold, under their names of today and of before.</summary>
static class IntegrityFlags
{
    public static IntegrityOptions Read(FlagValues flags)
    {
        var gates = FeatureGates.Read(flags);
        var afterCompaction =
            gates.GetValueOrDefault("CompactHashCheck") || flags.Boolean("experimental-compact-hash-check-enabled");
        return new()
        {
            AtStart =
                gates.GetValueOrDefault("InitialCorruptCheck") || flags.Boolean("experimental-initial-corrupt-check"),
            Interval = ServerOptionsReader.Lowered(flags, "corrupt-check-time"),
            AfterCompactionInterval = afterCompaction ? Positive(flags, "compact-hash-check-time") : TimeSpan.Zero,
            ScrubInterval = ScrubInterval(flags),
            ScrubBytesPerSecond = ScrubRate(flags),
        };
    }

    static TimeSpan ScrubInterval(FlagValues flags) =>
        flags.Duration("scrub-interval") is var interval && interval >= TimeSpan.Zero && interval.TotalHours <= 720
            ? interval
            : throw new ConfigurationException(
                "--scrub-interval must be between 0s, which disables the scrubber, and 720h"
            );

    static long ScrubRate(FlagValues flags) =>
        flags.Size("scrub-bytes-per-second") is var rate and >= 64 << 10
            ? rate
            : throw new ConfigurationException(
                "--scrub-bytes-per-second must be at least 64KiB; to disable the scrubber, set --scrub-interval=0s"
            );

    static TimeSpan Positive(FlagValues flags, string name) =>
        ServerOptionsReader.Lowered(flags, name) is var period && period > TimeSpan.Zero
            ? period
            : throw new ConfigurationException($"--{name} must be >0 (set to {period.TotalSeconds}s)");
}
