using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>How the end of a backup is related to a member's data.</summary>
enum Relation
{
    /// <summary>The member has the same data, and can continue the backup.</summary>
    Continued,

    /// <summary>Nothing contradicts the backup, but the member has been trimmed or recovered since.</summary>
    Earlier,

    /// <summary>The backup has writes that the member has discarded, as a standby does in a rejoin.</summary>
    Different,

    /// <summary>The backup has writes that the member lacks, and the cluster that made them may still exist.</summary>
    Cloned,
}

/// <summary>Determines a member's <see cref="Lineage"/> by comparing a few backups with the member.</summary>
/// <param name="previous">The result of the previous search.</param>
sealed class LineageSearch(Histories histories, Lineage previous, Func<Manifest, Task<Relation>> compare)
{
    /// <summary>The relation of each history that was compared, and the backup that shows it.</summary>
    readonly Dictionary<string, (Relation Relation, Manifest Backup)> results = [];

    public async Task<Lineage> RunAsync()
    {
        var own = await FindOwnAsync();
        var known = histories.Combine(InheritedForks(own).Where(fork => fork.History != own));
        List<Fork> forks = [.. known];
        foreach (var other in histories.NewestFirst.Except([own, .. known.Select(fork => fork.History)]))
            if (await FindForkAsync(own, other!) is { } fork)
                forks.Add(fork);
        return new(own is null ? null : histories.EndOf(own), forks)
        {
            Checked = histories.NewestFirst,
            HasUnrecordedClone = forks.Exists(fork => fork.IsClone && !histories.AreClones(own, fork.History)),
        };
    }

    /// <summary>
    /// Returns the newest history that the member continues. A clone that has not written yet matches as well, so a
    /// history that has a fork with the best match does not count.
    /// </summary>
    async Task<string?> FindOwnAsync()
    {
        var best =
            previous.History is { } last && histories.NewestFirst.Contains(last) && await ContinuesAsync(last)
                ? last
                : null;
        List<string> continued = [];
        foreach (var history in histories.NewestFirst)
            if ((best is null || previous.Forks.All(fork => fork.History != history)) && await ContinuesAsync(history))
                continued.Add(history);
        best ??= continued.MaxBy(history => histories.EndOf(history).Position);
        return continued.Find(history => (histories.ForkOf(history, best) ?? histories.ForkOf(best, history)) is null);
    }

    /// <summary>A new history takes over the forks of the one that it follows.</summary>
    IEnumerable<Fork> InheritedForks(string? own)
    {
        if (own is not null)
            return histories.ForksOf(own).Concat(own == previous.History ? previous.Forks : []);
        var predecessor = previous.History
            ?? histories.NewestFirst.FirstOrDefault(history => results[history].Relation == Relation.Earlier);
        return previous.Forks.Concat(previous.Forks is [] ? histories.ForksOf(predecessor) : []);
    }

    async Task<Fork?> FindForkAsync(string? own, string other)
    {
        var (relation, backup) = await CompareAsync(other);
        // A history that started after the member's own one cannot be its predecessor.
        var order = own is null ? -1 : histories.FirstSequenceOf(other).CompareTo(histories.FirstSequenceOf(own));
        if (histories.ForkOf(other, own) is { } theirs && (order >= 0 || !IsDifferent(relation)))
            return theirs.IsClone || order >= 0 ? new(other, Shared: default, IsClone: true) : null;
        if (IsDifferent(relation))
            return new(other, await LastSharedAsync(backup), IsClone: relation == Relation.Cloned || order >= 0);
        return relation == Relation.Earlier && order > 0 ? new(other, Shared: default, IsClone: true) : null;
    }

    /// <summary>Returns the end of the last backup before a different one that is not different itself.</summary>
    async Task<Position> LastSharedAsync(Manifest different)
    {
        var before = histories[different.History]
            .Where(backup => backup.Position < different.Position && (different.IsFull || backup.To <= different.From))
            .OrderBy(backup => backup.Position)
            .ToList();
        var (shared, end) = (0, before.Count);
        while (shared < end)
        {
            var middle = (shared + end) / 2;
            if (IsDifferent(await compare(before[middle])))
                end = middle;
            else
                shared = middle + 1;
        }
        return shared == 0 ? default : before[shared - 1].Position;
    }

    async Task<bool> ContinuesAsync(string history) => (await CompareAsync(history)).Relation == Relation.Continued;

    /// <summary>
    /// Compares the last backup of a history. If two agents wrote at the same time, a clone's backup can also precede
    /// it: an incremental one that has a sibling, or a recent full one.
    /// </summary>
    async Task<(Relation Relation, Manifest Backup)> CompareAsync(string history)
    {
        if (results.TryGetValue(history, out var known))
            return known;
        var recent = histories[history]
            .Where(backup => backup is { IsFull: false, Level: 0 })
            .Min(backup => (long?)backup.From);
        var concurrent = histories
            .Siblings(history)
            .Concat(histories[history].Where(backup => backup.IsFull && backup.To > recent));
        foreach (var backup in concurrent.OrderBy(backup => backup.Position))
            if (await compare(backup) is var relation && IsDifferent(relation))
                return results[history] = (relation, backup);
        var end = histories.EndOf(history);
        return results[history] = (await compare(end), end);
    }

    static bool IsDifferent(Relation relation) => relation is Relation.Different or Relation.Cloned;
}
