namespace Store.Storage;

/// <summary>
/// Upper bounds that follow from the size of a file system, so that every single write operation fits into the
/// <see cref="DiskReserve"/>. The reserve and the units of writing stop growing at a file system of 2 GiB.
/// </summary>
/// <param name="Basis">The size of the file system, within the limits that the layout supports.</param>
public readonly record struct DiskLayout(long Basis)
{
    const long MiB = 1 << 20;

    public long ReserveBytes => Math.Min(Basis / 8, 256 * MiB) / MiB * MiB;

    public int SegmentBytes => (int)(ReserveBytes / 4);

    /// <summary>The Raft log that may be retained, including entries that wait for a flush.</summary>
    public long LogBytes => Basis / 4;

    public long MemtableBytes => Basis / 64;

    /// <summary>RocksDB's first sorted level, and the input of a compaction below it.</summary>
    public long LevelBytes => ReserveBytes / 4;

    public long TableFileBytes => ReserveBytes / 8;

    /// <summary>The layout for the file system that contains <paramref name="path"/>.</summary>
    public static DiskLayout Of(string path)
    {
        var volume = Volume.Of(path);
        // On a tmpfs the reserve occupies memory.
        return new(Math.Clamp(volume.TotalBytes, 64 * MiB, volume.IsMemory ? 512 * MiB : long.MaxValue));
    }
}
