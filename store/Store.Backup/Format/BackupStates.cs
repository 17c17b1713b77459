using System.Collections.Immutable;

namespace Store.Backup.Format;

/// <summary>
/// Finds the states in a backup. A state is a recovery point whose leases, users, roles and tenants are stored. An
/// original backup has one, at its end, and a merged backup has those of its sources.
/// </summary>
/// <remarks>
/// Version 0.1.0 records no applied index for points and files. A backup that it has rewritten has only its last state.
/// One that it has concatenated has a state in each file, whose index is estimated from the order of the files.
/// </remarks>
static class BackupStates
{
    /// <summary>Returns the states, oldest first.</summary>
    public static IEnumerable<RecoveryPoint> Of(Manifest backup) =>
        Points(backup).Where(point => point.AppliedIndex is not null);

    /// <summary>Returns the recovery points. Those that are states have an applied index.</summary>
    public static ImmutableArray<RecoveryPoint> Points(Manifest backup)
    {
        if (backup.Points[^1] == Last(backup))
            return backup.Points;
        var points = backup.Points.ToList();
        var next = points.Count - 1;
        points[next] = Last(backup);
        foreach (var content in Contents(backup).SkipLast(1).Reverse())
            if (next > 0 && points.FindLastIndex(next - 1, point => point.Revision == content.To) is >= 0 and var found)
                points[next = found] = points[found] with { AppliedIndex = content.AppliedIndex };
        return [.. points];
    }

    public static RecoveryPoint Last(Manifest backup) =>
        backup.Points[^1] with
        {
            Revision = backup.To,
            AppliedIndex = backup.AppliedIndex,
        };

    /// <summary>Returns the snapshot files, each with the applied index of its last state.</summary>
    public static IEnumerable<BackupContent> Contents(Manifest backup) =>
        backup.Contents.Select(
            (content, i) =>
                content with
                {
                    AppliedIndex = content.AppliedIndex
                        ?? backup.AppliedIndex - Math.Min(backup.AppliedIndex, (ulong)(backup.Contents.Length - 1 - i)),
                }
        );
}
