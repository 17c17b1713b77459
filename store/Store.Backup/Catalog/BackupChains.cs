using Store.Backup.Format;

namespace Store.Backup.Catalog;

/// <summary>Builds the chains of backups that lead to the states of one history.</summary>
sealed class BackupChains(IReadOnlyCollection<Manifest> backups)
{
    /// <summary>
    /// The backups, newest first. Of those that end with the same state, the one with the shortest chain comes first.
    /// The order does not depend on the listing, so every restore makes the same choice.
    /// </summary>
    List<Manifest> History =>
        field ??= [
            .. backups
                .OrderByDescending(backup => (backup.Position, backup.IsFull, backup.Level, backup.Time))
                .ThenBy(backup => backup.Id, StringComparer.Ordinal),
        ];

    /// <summary>
    /// The full backups, newest first. A chain from an older one never reaches further than one from a newer one.
    /// </summary>
    IEnumerable<Manifest> FullBackups => History.Where(backup => backup.IsFull);

    /// <summary>Returns the plan for the last state that can be restored.</summary>
    public RecoveryPlan? Newest()
    {
        // This runs at every step, so the backups before the last full one are not even sorted.
        var start = backups.Where(backup => backup.IsFull).Max(full => (Position?)full.Position);
        var recent = new BackupChains([.. backups.Where(backup => backup.Position >= start)]);
        return recent
            .History.Select(backup => recent.PlanFor(backup, BackupStates.Last(backup), backup.To))
            .FirstOrDefault(plan => plan is not null);
    }

    /// <summary>
    /// Returns the plan for a revision, with the first state at or after that revision. Later backups therefore do not
    /// change the result.
    /// </summary>
    /// <param name="asOf">See <see cref="RecoveryTarget.Revision.AsOf"/>.</param>
    public RecoveryPlan? AtRevision(long revision, DateTimeOffset? asOf)
    {
        var candidates = History
            .SelectMany(backup => StatesFor(backup, revision, asOf).Select(state => (Backup: backup, State: state)))
            .OrderBy(each => (each.State.Position, !each.Backup.IsFull, each.State.Time))
            .ToList();
        var wanted = candidates
            .Where(each => each.State.Revision == revision && each.State.Time <= asOf)
            .OrderByDescending(each => each.State.Time)
            .SelectMany(each => candidates.Where(same => same.State.Position == each.State.Position));
        return wanted
            .Concat(candidates)
            .Select(each => PlanFor(each.Backup, each.State, revision))
            .FirstOrDefault(plan => plan is not null);
    }

    /// <inheritdoc cref="RecoveryPlan.Covering"/>
    public RecoveryPlan? Covering(long since, long until) =>
        FullBackups
            .Where(full => full.Compacted <= since)
            .Take(1)
            .SelectMany(full =>
                new[] { History.Where(backup => !backup.IsFull), History }.Select(steps => Extend(full, steps, until))
            )
            .Where(chain => chain[^1].To >= until)
            .Select(chain => new RecoveryPlan(chain, until))
            .FirstOrDefault();

    /// <summary>
    /// Returns the states at a revision, or else the next state if the backup has that revision's keys.
    /// </summary>
    static IEnumerable<RecoveryPoint> StatesFor(Manifest backup, long revision, DateTimeOffset? asOf)
    {
        if (revision < backup.From || revision > backup.To)
            return [];
        var states = BackupStates.Of(backup).Where(state => state.Revision >= revision).ToList();
        if (states[0].Revision == revision)
            return states.TakeWhile(state => state.Revision == revision);
        // A full backup also has the keys of revisions that earlier backups cover, but not their users and leases.
        var isSuperseded = revision <= backup.Previous && !(backup.Time <= asOf);
        return revision == backup.From || (backup.IsFull && (revision < backup.Compacted || isSuperseded))
            ? []
            : [states[0]];
    }

    /// <summary>
    /// Returns the plan that ends with a state of a backup, or <c>null</c> if no full backup leads to it. The chain
    /// includes the preceding state, whose leases the keys of an earlier revision may need.
    /// </summary>
    RecoveryPlan? PlanFor(Manifest last, RecoveryPoint state, long revision)
    {
        if (last.IsFull)
            return new([last], revision) { State = state };
        var steps = History.Where(backup =>
            !backup.IsFull && backup.Position < state.Position && (backup.To < revision || backup.To <= last.From)
        );
        return FullBackups
            .Where(full => full.To <= revision && full.Position <= state.Position)
            .Take(1)
            .Select(full => Extend(full, steps, until: long.MaxValue))
            .Where(chain => chain[^1].To >= last.From)
            .Select(chain => new RecoveryPlan([.. chain, last], revision) { State = state })
            .FirstOrDefault();
    }

    /// <summary>
    /// Adds the backup that reaches furthest without a gap, until there is none or a revision is reached.
    /// </summary>
    /// <param name="steps">The candidates, newest first.</param>
    static List<Manifest> Extend(Manifest full, IEnumerable<Manifest> steps, long until)
    {
        // A step is useful only if it starts before all newer ones, so these are ordered by both start and end.
        Stack<Manifest> useful = [];
        foreach (var step in steps.TakeWhile(step => step.Position > full.Position))
            if (!useful.TryPeek(out var newer) || StartOf(step) < StartOf(newer))
                useful.Push(step);
        List<Manifest> chain = [full];
        while (chain[^1] is var end && end.To < until)
        {
            var next = end;
            while (useful.TryPeek(out var step) && StartOf(step) <= end.To)
                next = useful.Pop();
            if (next.Position <= end.Position)
                break;
            chain.Add(next);
        }
        return chain;
    }

    static long StartOf(Manifest step) => step.IsFull ? step.Compacted : step.From;
}
