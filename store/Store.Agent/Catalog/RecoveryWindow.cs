using Store.Agent.Format;

namespace Store.Agent.Catalog;

/// <summary>A period in which every point in time can be restored. A lone full backup has equal bounds.</summary>
/// <remarks>In whole seconds, and rounded up: who copies such a time finds the state that it stands for.</remarks>
public sealed record RecoveryWindow(DateTimeOffset From, DateTimeOffset Until)
{
    /// <summary>Less is no gap: who writes down minutes only means the backup that has seconds.</summary>
    public static readonly TimeSpan GapMin = TimeSpan.FromMinutes(5);

    /// <summary>
    /// Oldest first. Retention removes the deltas up to some time, and so leaves gaps between the full backups from
    /// before. Where deltas are still there, what is missing between two moments is what nobody had written.
    /// </summary>
    /// <param name="backups">Of one cluster.</param>
    public static IReadOnlyList<RecoveryWindow> Of(IReadOnlyCollection<Manifest> backups)
    {
        List<Part> parts = [];
        foreach (
            var part in backups
                .GroupBy(backup => backup.History)
                .SelectMany(OfHistory)
                .OrderBy(part => part.Moments.From)
        )
        {
            if (parts is [.., var last] && part.Follows(last))
                parts[^1] = part with
                {
                    Moments = last.Moments with { Until = Later(last.Moments.Until, part.Moments.Until) },
                    HasDeltas = last.HasDeltas || part.HasDeltas,
                };
            else
                parts.Add(part);
        }
        return [.. parts.Select(part => part.Moments)];
    }

    /// <param name="Compacted">Of its first backup: of what was written before, it has only what was left.</param>
    /// <param name="Reached">The last revision in it.</param>
    sealed record Part(RecoveryWindow Moments, string History, bool HasDeltas, long Compacted, long Reached)
    {
        /// <summary>A cluster that was put back goes on with another history. So does one that was compacted past its
        /// backups while no agent ran, and what was written meanwhile is missing.</summary>
        public bool Follows(Part last) =>
            Moments.From - last.Moments.Until < GapMin
            || (last.HasDeltas && last.History != History && Compacted <= last.Reached);

        public Part To(Manifest backup) =>
            this with
            {
                Moments = Moments with { Until = Later(Moments.Until, Second(backup.Time)) },
                HasDeltas = HasDeltas || !backup.IsFull,
                Reached = Math.Max(Reached, backup.To),
            };
    }

    static IEnumerable<Part> OfHistory(IEnumerable<Manifest> history)
    {
        var all = history.ToList();
        var deltas = new Queue<Manifest>(all.Where(backup => !backup.IsFull).OrderBy(delta => delta.From));
        Part? part = null;
        var reached = 0L;
        foreach (var full in all.Where(backup => backup.IsFull).OrderBy(full => (full.To, full.Time)))
        {
            // A full backup may alone have what came after the last delta.
            if (part is not null && full.To > reached && !(part.HasDeltas && full.Compacted <= reached))
            {
                yield return part;
                part = null;
            }
            part = part?.To(full)
                ?? new(
                    new(Second(full.Time), Second(full.Time)),
                    full.History,
                    HasDeltas: false,
                    full.Compacted,
                    full.To
                );
            reached = Math.Max(reached, full.To);
            while (deltas.TryPeek(out var delta) && delta.From <= reached)
            {
                _ = deltas.Dequeue();
                if (delta.To < reached)
                    continue;
                part = part.To(delta);
                reached = delta.To;
            }
        }
        if (part is not null)
            yield return part;
    }

    static DateTimeOffset Later(DateTimeOffset one, DateTimeOffset other) => one > other ? one : other;

    static DateTimeOffset Second(DateTimeOffset time) =>
        time.AddTicks((TimeSpan.TicksPerSecond - time.Ticks % TimeSpan.TicksPerSecond) % TimeSpan.TicksPerSecond);
}
