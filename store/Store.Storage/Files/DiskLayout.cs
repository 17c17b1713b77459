namespace Store.Storage.Files;

/// <summary>
/// Derives size limits from the size of a file system, so that any single write operation fits within the
/// <see cref="DiskReserve"/>. The reserve and the write sizes reach their maximum at a file system size of 2 GiB.
/// </summary>
/// <param name="FileSystemBytes">The size of the file system in bytes, clamped to the supported range.</param>
public readonly record struct DiskLayout(long FileSystemBytes)
{
    const long MiB = 1 << 20;

    public long ReserveBytes => Math.Min(FileSystemBytes / 8, 256 * MiB) / MiB * MiB;

    public int SegmentBytes => (int)(ReserveBytes / 4);

    /// <summary>
    /// The maximum size of the retained Raft log in bytes, including entries that are waiting for a flush.
    /// </summary>
    public long LogBytes => FileSystemBytes / 4;

    public long MemtableBytes => FileSystemBytes / 64;

    /// <summary>
    /// The target size in bytes of RocksDB's base level. It is also the maximum input size of a compaction in the lower
    /// levels.
    /// </summary>
    public long LevelBytes => ReserveBytes / 4;

    public long TableFileBytes => ReserveBytes / 8;

    /// <summary>Returns the layout for the file system that contains <paramref name="path"/>.</summary>
    public static DiskLayout ForPath(string path)
    {
        var volume = Volume.ForPath(path);
        // Limit the size on a tmpfs, where the reserve consumes memory.
        return new(Math.Clamp(volume.TotalBytes, 64 * MiB, volume.IsMemory ? 512 * MiB : long.MaxValue));
    }
}
