namespace Store.Agent.Catalog;

/// <summary>
/// Protects the parts of a backup that is still being written. An object is garbage once this agent has seen it without
/// a manifest for the grace period, by the monotonic clock. Modification times would make every part look old to an
/// agent whose clock is ahead.
/// </summary>
sealed class OrphanTracker(TimeSpan period, TimeProvider time)
{
    Dictionary<string, long> firstSeen = [];

    public static OrphanTracker None => new(TimeSpan.Zero, TimeProvider.System);

    /// <param name="orphans">The names of all objects that belong to no manifest now.</param>
    public IReadOnlyList<string> Expired(IReadOnlyList<string> orphans)
    {
        var now = time.GetTimestamp();
        firstSeen = orphans.Distinct().ToDictionary(name => name, name => firstSeen.GetValueOrDefault(name, now));
        return [.. firstSeen.Where(seen => time.GetElapsedTime(seen.Value, now) >= period).Select(seen => seen.Key)];
    }
}
