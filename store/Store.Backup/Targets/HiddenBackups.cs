using System.Globalization;
using Store.Backup.Format;

namespace Store.Backup.Targets;

/// <summary>Finds backups that were deleted or overwritten in a versioned bucket.</summary>
static class HiddenBackups
{
    /// <summary>The number of names that one probe reads, which is about one page of versions and markers.</summary>
    internal const int ProbeNames = 400;

    const int MaxProbes = 300,
        MaxProbesPerDirectory = 100;

    /// <summary>The length of the revision with which the names of backups start.</summary>
    const int RevisionDigits = 19;

    /// <summary>The time during which the first version of an object was current.</summary>
    internal readonly record struct Lifetime(bool IsManifest, DateTimeOffset From, DateTimeOffset Until);

    /// <inheritdoc cref="IBackupTarget.FindHiddenVersionAsync"/>
    public static async Task<DateTimeOffset?> FindAsync(ObjectStoreTarget bucket, CancellationToken cancellationToken)
    {
        var hidden = new List<Lifetime>();
        var probes = 0;
        var sets = await bucket.ListVersionedDirectoriesAsync("", cancellationToken);
        Dictionary<string, long> logStarts = [];
        // Manifests go first, so that long logs cannot use up the budget before any manifest was seen.
        foreach (var set in sets.TakeWhile(_ => probes < MaxProbes))
            await SeekEndAsync(after => ProbeAsync(BackupName.ManifestsOf(set), after));
        foreach (var (set, revision) in logStarts)
        {
            var histories = await bucket.ListVersionedDirectoriesAsync(LogName.PrefixOf(set), cancellationToken);
            foreach (var history in histories.TakeWhile(_ => probes < MaxProbes))
            {
                var prefix = LogName.PrefixOf(set, history);
                var start = LogName.Before(set, history, new(revision, AppliedIndex: 0))[prefix.Length..];
                await SeekEndAsync(after => ProbeAsync(prefix, after == "" ? start : after));
            }
        }
        return ChooseTime(hidden);

        async Task<List<string>> ProbeAsync(string prefix, string after)
        {
            probes++;
            var names = new List<string>();
            var objects = bucket.ListHistoriesAsync(
                prefix,
                after == "" ? null : prefix + after,
                DateTimeOffset.MaxValue,
                cancellationToken
            );
            await foreach (var (name, history) in objects.Take(ProbeNames))
            {
                names.Add(name[prefix.Length..]);
                if (history.Hidden is not var (from, until))
                    continue;
                hidden.Add(new(BackupName.IsOwnManifest(name), from, until));
                // Only the part of a log after the last manifest can have a later backup.
                if (hidden[^1].IsManifest && RevisionOf(names[^1]) is { } revision)
                    logStarts[BackupName.DirectoryOfObject(name)] = revision;
            }
            return names;
        }
    }

    /// <summary>
    /// Probes a directory until it has seen its last names, which are the newest backups. Listings only run forward,
    /// so it leaps ahead by a number of revisions that doubles after a full probe, and halves after an empty one.
    /// </summary>
    /// <param name="probe">Returns up to <see cref="ProbeNames"/> file names after a name.</param>
    internal static async Task SeekEndAsync(Func<string, Task<List<string>>> probe)
    {
        var names = await probe("");
        if (names.Count < ProbeNames)
            return;
        var last = names[^1];
        var leap = Math.Max(0, RevisionOf(last) - RevisionOf(names[0]) ?? 0);
        for (var probes = 1; probes < MaxProbesPerDirectory; probes++)
        {
            var isLeap = leap > 0 && RevisionOf(last) < long.MaxValue - leap;
            names = await probe(isLeap ? $"{RevisionOf(last) + leap:D19}" : last);
            if (names.Count == ProbeNames)
            {
                last = names[^1];
                leap = Math.Min(leap, long.MaxValue / 4) * 2 + 1;
            }
            else if (names.Count == 0 && isLeap)
            {
                leap /= 2;
            }
            else
            {
                return;
            }
        }
    }

    static long? RevisionOf(string name) =>
        long.TryParse(
            name.AsSpan(0, Math.Min(name.Length, RevisionDigits)),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var revision
        )
            ? revision
            : null;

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
