using Store.Storage.Files;

namespace Store.Node.Maintenance;

/// <summary>
/// Decides how long deletions wait for a copy of the data directory. A member sees neither the end of a copy nor
/// whether a listing belongs to one, so it allows the time that a slow disk would need.
/// </summary>
/// <param name="Age">The time since the listing that started the hold.</param>
/// <param name="SinceListing">The time since the latest listing.</param>
/// <param name="DatabaseBytes">The size of the live database files.</param>
/// <param name="HeldBytes">The size of the obsolete database files and WAL segments.</param>
readonly record struct HoldUsage(TimeSpan Age, TimeSpan SinceListing, long DatabaseBytes, long HeldBytes)
{
    const double SlowCopyBytesPerSecond = 20 << 20;
    const int MinInodes = 256;

    /// <summary>The time for the WAL and for the other small parts of the directory.</summary>
    static readonly TimeSpan MinCopyTime = TimeSpan.FromSeconds(30);

    /// <summary>Repeated listings, as by a monitoring tool, extend a hold only up to this age.</summary>
    static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(5);

    /// <summary>Returns whether the hold may last. It ends well before the disk counts as low on space.</summary>
    public bool AllowsHold(IEnumerable<DiskHeadroom> disks) =>
        Age < MaxAge
        && SinceListing < MinCopyTime + TimeSpan.FromSeconds(DatabaseBytes / SlowCopyBytesPerSecond)
        && disks.All(HasRoom);

    bool HasRoom(DiskHeadroom disk) =>
        disk.Bytes >= 2 * Math.Max(disk.ReserveBytes, HeldBytes) && disk.Inodes >= MinInodes;
}
