using Store.Node.Configuration;
using Store.Protocol;
using static Store.Config.Flag;

namespace Store.Config;

/// <summary>Defines the flags for automatic compaction and history retention.</summary>
static class CompactionFlags
{
    public static readonly IReadOnlyList<Flag> All =
    [
        Text(
            "auto-compaction-mode",
            "periodic",
            "How to interpret --auto-compaction-retention: 'periodic' for a duration, or 'revision' for a revision"
                + " count."
        ),
        Text(
            "auto-compaction-retention",
            "0",
            "Amount of history to retain: a duration ('1h', or '5' for 5 hours) or a number of revisions. 0 disables"
                + " automatic compaction."
        ),
        Duration(
                "history-retention",
                "1h0m0s",
                "How long history stays available to the history commands after it has been compacted, measured from"
                    + " when it was written. 0 removes it at compaction."
            )
            .WithApply(
                (options, flag) =>
                    options with
                    {
                        HistoryRetention =
                            flag.Duration >= TimeSpan.Zero && flag.Duration <= FlagValue.MaxPeriod
                                ? flag.Duration
                                : throw flag.MustBe("between 0 and 10 years"),
                    }
            ),
        Size(
                "history-retention-bytes",
                "0",
                "Maximum size of the retained history and of the history of all tenants. 0 selects a quarter of the"
                    + " quota."
            )
            .WithApply((options, flag) => options with { HistoryRetentionBytes = flag.Size }),
    ];

    /// <summary>
    /// Reads the compaction settings. As in etcd, a number without a unit means hours in periodic mode.
    /// </summary>
    public static (AutoCompactionMode Mode, TimeSpan Period, long Revisions) Read(FlagValues flags)
    {
        var mode = flags["auto-compaction-mode"].OneOf("periodic", "revision");
        var text = flags["auto-compaction-retention"].Text;
        var number = FlagSyntax.Number(text);
        if (mode == "revision")
        {
            return number switch
            {
                null or < 0 => throw new ConfigurationException(
                    $"--auto-compaction-retention must be a number of revisions in revision mode, not '{text}'"
                ),
                0 => (AutoCompactionMode.Off, default, 0),
                _ => (AutoCompactionMode.Revision, default, number.Value),
            };
        }

        var maxHours = FlagValue.MaxPeriod.TotalHours;
        if ((number is { } count ? count : GoDuration.Parse(text)?.TotalHours) > maxHours)
            throw new ConfigurationException(
                $"--auto-compaction-retention must be at most {maxHours:0}h (10 years), not '{text}'"
            );
        var period = number is { } hours and >= 0 ? TimeSpan.FromHours(hours) : GoDuration.Parse(text);
        if (period is not { Ticks: >= 0 } time)
            throw new ConfigurationException(
                $"--auto-compaction-retention must be a number of hours or a duration such as 30m, not '{text}'"
            );
        return time == TimeSpan.Zero ? (AutoCompactionMode.Off, default, 0) : (AutoCompactionMode.Periodic, time, 0);
    }
}
