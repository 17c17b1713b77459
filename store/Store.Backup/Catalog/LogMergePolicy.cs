using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>
/// Selects the backups in a history's log to merge. Original backups are merged within the log, and the whole log is
/// then merged into one backup of the catalog, which stays until it expires.
/// </summary>
/// <example>
/// With a backup every 2 s, the log has at most about 32 original and 32 merged backups. The catalog gains about 40
/// backups per day, and each change is written three times.
/// </example>
static class LogMergePolicy
{
    /// <summary>The size at which a log moves to the catalog, because a restore downloads the log first.</summary>
    const long MaxLogBytes = 1 << 30;

    /// <summary>Bounds the memory of a merge that catches up.</summary>
    const int MaxRunLength = 4 * MergePolicy.RunLength;

    /// <summary>
    /// The age at which a log moves to the catalog. An agent with only a public key can still decrypt it by then.
    /// </summary>
    static readonly TimeSpan MaxLogAge = TimeSpan.FromMinutes(40);

    /// <summary>Returns the batch to merge, or <c>null</c> if there is nothing to merge.</summary>
    /// <param name="backups">The backups of one history.</param>
    public static MergeBatch? Next(
        IReadOnlyCollection<Manifest> backups,
        DateTimeOffset now,
        Func<Manifest, bool> canDecrypt
    )
    {
        // A backup without any change stays listed after its merge, until it has been deleted.
        var moved = backups
            .Where(backup => backup is { IsInLog: false, IsFull: false })
            .Select(backup => (backup.Position, backup.Time))
            .ToHashSet();
        List<Manifest> log =
        [
            .. backups
                .Where(backup => backup.IsInLog && !moved.Contains((backup.Position, backup.Time)))
                .OrderBy(backup => (backup.Position, backup.Start, backup.Time)),
        ];
        if (log is [])
            return null;
        // Readers skip the log up to the catalog's end, so the oldest backups must move first.
        if (
            log.Count(backup => backup.Level > 0) >= MergePolicy.RunLength
            || log.Sum(backup => backup.PlainBytes) >= MaxLogBytes
            || (now - log[0].Points[0].Time).Duration() >= MaxLogAge
        )
            return BatchOf(RunOf(log), Placement.Catalog);
        // A merged backup hides the others in its range, so a run must not skip one.
        var originals = log[(log.FindLastIndex(backup => backup.Level > 0) + 1)..];
        for (var start = 0; originals.Count - start >= MergePolicy.RunLength; )
        {
            var run = RunOf(originals[start..]);
            if (run.Count >= MergePolicy.RunLength)
                return BatchOf(run, Placement.Log);
            start += run.Count;
        }
        return null;

        MergeBatch BatchOf(List<Manifest> run, Placement placement) =>
            new(run, IsRewritten: run.TrueForAll(backup => canDecrypt(backup))) { Placement = placement };
    }

    /// <summary>
    /// Returns the first chain that does not end within a slot. Readers would skip that slot, because it is named after
    /// its start. A first backup that no such chain can include is left out; the slot has its revisions.
    /// </summary>
    static List<Manifest> RunOf(List<Manifest> log)
    {
        var chain = ChainOf(log);
        var last = chain.FindLastIndex(end =>
            !log.Exists(other =>
                other.Placement == Placement.Slot && other.Start < end.Position && end.Position < other.Position
            )
        );
        return last < 0 ? RunOf(log[1..]) : chain[..(last + 1)];
    }

    /// <summary>
    /// Returns the first backups that form a chain. Two agents can have backed up the same revisions, which is no
    /// obstacle as long as the states remain in order.
    /// </summary>
    static List<Manifest> ChainOf(List<Manifest> log) =>
        [
            .. log.Take(MaxRunLength)
                .TakeWhile(
                    (backup, i) =>
                        i == 0
                        || (
                            backup.KeyId == log[0].KeyId
                            && backup.From >= log[0].From
                            && backup.From <= log[i - 1].To
                            && BackupStates.Of(backup).First().Position >= log[i - 1].Position
                        )
                ),
        ];
}
