using Store.State.Engine;

namespace Store.Storage.Engine;

/// <summary>
/// Loads a table in three concurrent stages: the caller fills one native batch, a second thread inserts the other into
/// the memtable, and RocksDB compresses full memtables into files. The files do not overlap, so no compaction rewrites
/// them.
/// </summary>
/// <remarks>
/// File ingestion would skip the memtable, but the C API writes such files without their column family. The repair in
/// a salvage would then put their rows into the default family, where they are lost.
/// </remarks>
/// <param name="write">Writes a batch and translates its errors.</param>
sealed class RocksLoader(DatabaseHandle database, Table table, Action<BatchHandle> write) : ITableLoader
{
    const long BatchBytes = 2 << 20;

    BatchHandle filling = new(database);
    BatchHandle written = new(database);
    long filledBytes;

    /// <summary>Owns <see cref="written"/> until it completes.</summary>
    Task writing = Task.CompletedTask;

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        using (database.Use())
            filling.Put(table, key, value);
        filledBytes += key.Length + value.Length;
        if (filledBytes < BatchBytes)
            return;
        writing.GetAwaiter().GetResult();
        (filling, written) = (written, filling);
        filling.Clear(usedBytes: 0);
        filledBytes = 0;
        // The write blocks while RocksDB flushes, so it must not occupy the thread pool.
        writing = Task.Factory.StartNew(
            () => write(written),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    public void Finish()
    {
        writing.GetAwaiter().GetResult();
        write(filling);
    }

    public void Dispose()
    {
        // A failed write must not hide the exception that ended the load.
        writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        filling.Dispose();
        written.Dispose();
    }
}
