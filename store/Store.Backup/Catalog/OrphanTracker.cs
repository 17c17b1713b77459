namespace Store.Backup.Catalog;

/// <summary>
/// Protects the parts of a backup that is still being written. An object is considered garbage only after this agent
/// has seen it without a manifest for the whole grace period. The period is measured with the monotonic clock.
/// Modification times are not used, because every part would look old to an agent whose clock is ahead.
/// </summary>
sealed class OrphanTracker(TimeSpan period, TimeProvider time)
{
    Dictionary<string, long> firstSeen = [];

    public static OrphanTracker None => new(TimeSpan.Zero, TimeProvider.System);

    /// <summary>Returns the orphaned objects whose grace period has expired.</summary>
    /// <param name="orphans">The names of all objects that currently belong to no manifest.</param>
    public IReadOnlyList<string> Expired(IReadOnlyList<string> orphans)
    {
        var now = time.GetTimestamp();
        firstSeen = orphans.Distinct().ToDictionary(name => name, name => firstSeen.GetValueOrDefault(name, now));
        return [.. firstSeen.Where(seen => time.GetElapsedTime(seen.Value, now) >= period).Select(seen => seen.Key)];
    }
}
