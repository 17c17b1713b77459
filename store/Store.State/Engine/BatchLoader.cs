namespace Store.State.Engine;

/// <summary>Loads a table through ordinary batches.</summary>
sealed class BatchLoader(IKeyValueEngine engine, Table table) : ITableLoader
{
    const long BatchBytes = 4 << 20;

    readonly EngineBatch batch = new();

    public void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        batch.Put(table, key.ToArray(), value.ToArray());
        if (batch.SizeBytes > BatchBytes)
            Write();
    }

    public void Finish() => Write();

    public void Dispose() => batch.Clear();

    void Write()
    {
        engine.Write(batch);
        batch.Clear();
    }
}
