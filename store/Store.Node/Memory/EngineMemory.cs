namespace Store.Node.Memory;

/// <summary>The memory of RocksDB and the WAL, in bytes.</summary>
/// <param name="Basis">The memory from which the sizes are derived.</param>
public readonly record struct EngineMemory(long Basis)
{
    const long MiB = 1 << 20;

    /// <summary>The size of the block cache, including table indexes.</summary>
    public long Blocks => Basis / 32;

    /// <summary>The size of one memtable. There are two memtables of this size and two of half this size.</summary>
    public long Memtable => Math.Min(Basis / 64, 64 * MiB);

    /// <summary>Allows for two engines during snapshot installation, and for flush and compaction buffers.</summary>
    public long Total => 2 * (Blocks + 3 * Memtable) + 8 * MiB;

    /// <summary>
    /// The size of one WAL segment. After a restart, the in-memory log can be up to one segment larger than it was
    /// before.
    /// </summary>
    public int WalSegment => (int)(Math.Min(Basis / 32 / MiB, 64) * MiB);

    /// <summary>
    /// Returns the number of files that RocksDB keeps open. It grows with the block cache, which holds their indexes.
    /// Two engines must fit into the quarter of the file descriptors that connections cannot use.
    /// </summary>
    public int OpenFiles(double descriptorLimit) => (int)Math.Max(512, Math.Min(Blocks >> 14, descriptorLimit / 10));
}
