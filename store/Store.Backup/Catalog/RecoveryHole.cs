namespace Store.Backup.Catalog;

/// <summary>
/// A period between two recovery windows whose writes are damaged or were never backed up. The times are the end and
/// the start of those windows, and can be restored.
/// </summary>
/// <param name="FirstRevision">The first revision that is in neither window.</param>
/// <param name="LastRevision">The last such revision. It is below the first one if no revision is missing.</param>
public sealed record RecoveryHole(DateTimeOffset From, DateTimeOffset Until, long FirstRevision, long LastRevision)
{
    /// <summary>Returns the holes, oldest first. The periods between old full backups are due to retention.</summary>
    public static IReadOnlyList<RecoveryHole> FindAll(IReadOnlyList<RecoveryWindow> windows) =>
        [
            .. windows
                .Zip(windows.Skip(1))
                .Where(pair => pair.First.HasIncrementals || pair.Second.StartsHistory)
                .Select(pair => new RecoveryHole(
                    pair.First.Until,
                    pair.Second.From,
                    pair.First.LastRevision + 1,
                    pair.Second.FirstRevision - 1
                )),
        ];
}
