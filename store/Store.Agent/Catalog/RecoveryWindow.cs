using Store.Agent.Format;

namespace Store.Agent.Catalog;

/// <summary>
/// A period in which any point in time can be restored. For an isolated full backup, the start and end of the period
/// are equal.
/// </summary>
/// <remarks>
/// The start and end times are rounded up to whole seconds. Restoring to either time therefore selects the intended
/// recovery point instead of an earlier one.
/// </remarks>
public sealed record RecoveryWindow(DateTimeOffset From, DateTimeOffset Until)
{
    /// <summary>
    /// The minimum duration of a gap between recovery windows. Shorter gaps are ignored, so that a time specified in
    /// whole minutes still matches a backup whose timestamp includes seconds.
    /// </summary>
    public static readonly TimeSpan MinGap = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Returns the recovery windows, oldest first. Retention removes incremental backups up to a certain time, which
    /// leaves gaps between the older full backups. In a period that incremental backups still cover, an interval
    /// without recovery points is not a gap, because no writes occurred in that interval.
    /// </summary>
    /// <param name="backups">The backups of one cluster.</param>
    public static IReadOnlyList<RecoveryWindow> FindAll(IReadOnlyCollection<Manifest> backups)
    {
        List<Segment> parts = [];
        foreach (
            var part in backups
                .GroupBy(backup => backup.History)
                .SelectMany(SegmentsOf)
                .OrderBy(part => part.Window.From)
        )
        {
            if (parts is [.., var last] && part.Follows(last))
                parts[^1] = part with
                {
                    Window = last.Window with { Until = Max(last.Window.Until, part.Window.Until) },
                    HasIncrementals = last.HasIncrementals || part.HasIncrementals,
                };
            else
                parts.Add(part);
        }
        return [.. parts.Select(part => part.Window)];
    }

    /// <summary>A contiguous range of recovery points within one history.</summary>
    /// <param name="Compacted">
    /// The compaction revision of the segment's first backup. Earlier revisions are not available in that backup.
    /// </param>
    /// <param name="LastRevision">The last revision in the segment.</param>
    sealed record Segment(
        RecoveryWindow Window,
        string History,
        bool HasIncrementals,
        long Compacted,
        long LastRevision
    )
    {
        /// <summary>
        /// Returns whether this segment continues the previous segment without a gap. A new history starts when a
        /// cluster is restored. A new history also starts if history was trimmed past the latest backup while no
        /// agent was running. Only in that second case are writes missing between the segments.
        /// </summary>
        public bool Follows(Segment last) =>
            Window.From - last.Window.Until < MinGap
            || (last.HasIncrementals && last.History != History && Compacted <= last.LastRevision);

        public Segment ExtendTo(Manifest backup) =>
            this with
            {
                Window = Window with { Until = Max(Window.Until, CeilingToSecond(backup.Time)) },
                HasIncrementals = HasIncrementals || !backup.IsFull,
                LastRevision = Math.Max(LastRevision, backup.To),
            };
    }

    static IEnumerable<Segment> SegmentsOf(IEnumerable<Manifest> history)
    {
        var all = history.ToList();
        var incrementals = new Queue<Manifest>(
            all.Where(backup => !backup.IsFull).OrderBy(incremental => incremental.From)
        );
        Segment? part = null;
        var reached = 0L;
        foreach (var full in all.Where(backup => backup.IsFull).OrderBy(full => (full.To, full.Time)))
        {
            // The revisions after the last incremental backup may exist only in a full backup.
            if (part is not null && full.To > reached && !(part.HasIncrementals && full.Compacted <= reached))
            {
                yield return part;
                part = null;
            }
            part = part?.ExtendTo(full)
                ?? new(
                    new(CeilingToSecond(full.Time), CeilingToSecond(full.Time)),
                    full.History,
                    HasIncrementals: false,
                    full.Compacted,
                    full.To
                );
            reached = Math.Max(reached, full.To);
            while (incrementals.TryPeek(out var incremental) && incremental.From <= reached)
            {
                _ = incrementals.Dequeue();
                if (incremental.To < reached)
                    continue;
                part = part.ExtendTo(incremental);
                reached = incremental.To;
            }
        }
        if (part is not null)
            yield return part;
    }

    static DateTimeOffset Max(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    static DateTimeOffset CeilingToSecond(DateTimeOffset time) =>
        time.AddTicks((TimeSpan.TicksPerSecond - time.Ticks % TimeSpan.TicksPerSecond) % TimeSpan.TicksPerSecond);
}
