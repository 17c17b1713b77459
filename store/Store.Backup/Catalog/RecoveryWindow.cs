using Store.Backup.Format;

namespace Store.Backup.Catalog;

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
    /// How long after an isolated full backup a time still selects it, so that a time in whole minutes matches a backup
    /// whose timestamp includes seconds. A shorter pause in which no revision is missing does not end a window.
    /// </summary>
    public static readonly TimeSpan MinGap = TimeSpan.FromMinutes(5);

    public long FirstRevision { get; init; }

    public long LastRevision { get; init; }

    internal bool HasIncrementals { get; init; }

    /// <summary>Whether the window begins with the first backup of a history.</summary>
    internal bool StartsHistory { get; init; }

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
                .OrderBy(part => (part.Window.From, part.First.Sequence))
        )
        {
            if (parts is [.., var last] && part.Follows(last))
                parts[^1] = part with
                {
                    Window = last.Window with
                    {
                        Until = Max(last.Window.Until, part.Window.Until),
                        LastRevision = (part.Window.Until >= last.Window.Until ? part : last).Window.LastRevision,
                        HasIncrementals = last.Window.HasIncrementals || part.Window.HasIncrementals,
                    },
                };
            else
                parts.Add(part);
        }
        return [.. parts.Select(part => part.Window)];
    }

    /// <summary>A contiguous range of recovery points within one history.</summary>
    /// <param name="First">The full backup with which the segment begins.</param>
    sealed record Segment(RecoveryWindow Window, Manifest First)
    {
        public static Segment Of(Manifest full) =>
            new(
                new(CeilingToSecond(full.Time), CeilingToSecond(full.Time))
                {
                    FirstRevision = full.To,
                    LastRevision = full.To,
                    StartsHistory = full.Id == full.History,
                },
                full
            );

        /// <summary>
        /// Returns whether this segment continues the previous segment without a gap. Writes are missing between them
        /// if the backups before this segment are lost, or if history was trimmed while no agent was running.
        /// </summary>
        public bool Follows(Segment last)
        {
            var reached = last.Window.LastRevision;
            if (First.Previous > reached)
                return false;
            return Window.From - last.Window.Until < MinGap
                ? First.Compacted <= reached || First.To == reached + 1
                : First.Compacted <= reached && last.Window.HasIncrementals && last.First.History != First.History;
        }

        public Segment ExtendTo(Manifest backup) =>
            this with
            {
                Window = Window with
                {
                    Until = Max(Window.Until, CeilingToSecond(backup.Time)),
                    HasIncrementals = Window.HasIncrementals || !backup.IsFull,
                    LastRevision = Math.Max(Window.LastRevision, backup.To),
                },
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
            var follows = full.Previous is { } previous ? previous <= reached : part?.Window.HasIncrementals == true;
            if (part is not null && full.To > reached && !(follows && full.Compacted <= reached))
            {
                yield return part;
                part = null;
            }
            part = part?.ExtendTo(full) ?? Segment.Of(full);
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
