namespace Store.Backup.Catalog;

/// <summary>Determines which backup sets belong to one cluster, and which of them it had at a time.</summary>
static class SetSelection
{
    /// <summary>Returns the sets that restores or cluster names connect with a set, including that set.</summary>
    public static List<BackupSet> RelativesOf(BackupSet set, IReadOnlyList<BackupSet> sets)
    {
        List<BackupSet> found = [set];
        for (var next = 0; next < found.Count; next++)
            found.AddRange(sets.Except(found).Where(other => AreRelated(found[next], other)).ToList());
        return found;
    }

    /// <summary>
    /// Returns the sets that a time may mean. Several remain if clusters ran at the same time, or if the time lies
    /// well between two sets, where another one may have been removed.
    /// </summary>
    /// <param name="sets">Related sets, starting with the one that was backed up last.</param>
    public static List<BackupSet> At(List<BackupSet> sets, DateTimeOffset time, DateTimeOffset now)
    {
        if (sets.FindAll(set => set.Covers(time, now)) is [_, ..] covering)
            return covering;
        var last = sets.Find(set => set.Began <= time) ?? sets[^1];
        var (own, others) = (
            sets.FindAll(set => set.Incarnation == last.Incarnation),
            sets.FindAll(set => set.Incarnation != last.Incarnation)
        );
        var isCertain = others.TrueForAll(other =>
            other.Began <= time ? other.Ended <= last.Began : time < last.Ended + RecoveryWindow.MinGap
        );
        // A removed set that continued this one may have been running at the time.
        isCertain &= time <= last.Ended || !others.Exists(other => DescendsThroughRemovedSet(other, last, sets));
        return isCertain ? own : sets;
    }

    static bool DescendsThroughRemovedSet(BackupSet set, BackupSet ancestor, List<BackupSet> sets) =>
        set.DescendsFrom(ancestor.Incarnation)
        && set.Ancestry!.Incarnations.TakeWhile(incarnation => incarnation != ancestor.Incarnation)
            .Any(between => !sets.Exists(known => known.Incarnation == between));

    static bool AreRelated(BackupSet one, BackupSet other) =>
        (one.ClusterName is { } name && name == other.ClusterName)
        || IncarnationsOf(one).Intersect(IncarnationsOf(other)).Any();

    static IEnumerable<string> IncarnationsOf(BackupSet set) => [set.Incarnation, .. set.Ancestry?.Incarnations ?? []];
}
