using Store.Backup.Format;

namespace Store.Backup.Targets;

/// <summary>Finds backups that were deleted or overwritten in a versioned bucket.</summary>
static class HiddenBackups
{
    /// <summary>Bound the search to a few hundred requests.</summary>
    const int MaxSets = 32,
        MaxNamesPerDirectory = 20_000,
        MaxNames = 100_000;

    /// <summary>The time during which the first version of an object was current.</summary>
    internal readonly record struct Lifetime(bool IsManifest, DateTimeOffset From, DateTimeOffset Until);

    /// <inheritdoc cref="IBackupTarget.FindHiddenVersionAsync"/>
    public static async Task<DateTimeOffset?> FindAsync(ObjectStoreTarget bucket, CancellationToken cancellationToken)
    {
        var hidden = new List<Lifetime>();
        var remaining = MaxNames;
        var sets = await bucket.ListVersionedDirectoriesAsync("", cancellationToken);
        // Manifests go first, so that long logs cannot use up the budget before any manifest was seen.
        foreach (var directory in (string[])["backups", "log"])
        {
            foreach (var set in sets.Take(MaxSets))
            {
                var objects = bucket
                    .ListHistoriesAsync($"{set}/{directory}/", after: null, DateTimeOffset.MaxValue, cancellationToken)
                    .Take(Math.Min(remaining, MaxNamesPerDirectory));
                await foreach (var (name, history) in objects)
                {
                    remaining--;
                    if (history.Hidden is var (from, until))
                        hidden.Add(new(BackupName.IsOwnManifest(name), from, until));
                }
            }
            if (!hidden.Exists(lifetime => lifetime.IsManifest))
                return null;
        }
        return ChooseTime(hidden);
    }

    /// <summary>
    /// Returns the time just after the last hidden backup was written while a hidden manifest was still current. A
    /// later time would add no backup, and could fall after the deletion of parts. The time is a whole second if
    /// possible.
    /// </summary>
    internal static DateTimeOffset? ChooseTime(IReadOnlyList<Lifetime> hidden)
    {
        var manifests = hidden.Where(lifetime => lifetime.IsManifest).ToList();
        var newestFirst = hidden.OrderByDescending(lifetime => lifetime.From).ToList();
        foreach (var step in (long[])[TimeSpan.TicksPerSecond, TimeSpan.TicksPerMillisecond])
        {
            foreach (var (_, from, until) in newestFirst)
            {
                var time = from.AddTicks(step - from.UtcTicks % step);
                if (time <= until && manifests.Exists(manifest => manifest.From < time && time <= manifest.Until))
                    return time;
            }
        }
        // The manifests were hidden within the resolution of the server's clock, but they still must be reported.
        return manifests.Max(manifest => (DateTimeOffset?)manifest.From);
    }
}
