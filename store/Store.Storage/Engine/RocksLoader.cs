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
/// <param name="run">Runs an operation and translates its errors.</param>
sealed class RocksLoader(DatabaseHandle database, Table table, Action<Action> run) : ITableLoader
{
    const long BatchBytes = 2 << 20;

    BatchHandle filling = new(database);
    BatchHandle written = new(database);
    long filledBytes;
    bool isLarge;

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
        (filledBytes, isLarge) = (0, true);
        // The write blocks while RocksDB flushes, so it must not occupy the thread pool.
        writing = Task.Factory.StartNew(
            () => run(written.WriteUnlessBroken),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    public void Finish()
    {
        writing.GetAwaiter().GetResult();
        run(filling.WriteUnlessBroken);
        // Later writes must not meet a stall, in which they could wait for disk space.
        if (isLarge)
            run(database.Flush);
    }

    public void Dispose()
    {
        // A failed write must not hide the exception that ended the load.
        writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        filling.Dispose();
        written.Dispose();
    }
}
