namespace Store.State.Engine;

/// <summary>
/// Gives one generation of views access to the engine. When a standby discards its data, the same row IDs come to mean
/// other rows. Older views then find the engine closed and retry against the new state, as they do after a snapshot.
/// </summary>
/// <remarks>
/// The flag is checked after each read. It is set before the data is discarded, so a read that passes the check has
/// seen the old data. A scan is consistent, so only its first row needs the check.
/// </remarks>
sealed class RevocableEngine(IKeyValueEngine engine) : IKeyValueEngine
{
    volatile bool isRevoked;

    public long AllocatedBytes => engine.AllocatedBytes;

    public bool IsCorrupt => engine.IsCorrupt;

    public void Revoke() => isRevoked = true;

    public void Write(EngineBatch batch) => engine.Write(batch);

    public byte[]? Get(Table table, ReadOnlySpan<byte> key)
    {
        var value = engine.Get(table, key);
        ObjectDisposedException.ThrowIf(isRevoked, this);
        return value;
    }

    public IEnumerable<EngineRow> Scan(Table table, ReadOnlyMemory<byte> from, ReadOnlyMemory<byte>? to)
    {
        using var rows = engine.Scan(table, from, to).GetEnumerator();
        var hasRow = rows.MoveNext();
        ObjectDisposedException.ThrowIf(isRevoked, this);
        for (; hasRow; hasRow = rows.MoveNext())
            yield return rows.Current;
    }

    /// <summary>Needs no check, because <see cref="PinnedView"/> compares the snapshot's applied index.</summary>
    public IEngineSnapshot Snapshot() => engine.Snapshot();

    public void Save(IEnumerable<ReadOnlyMemory<byte>> chunks) => engine.Save(chunks);

    public IEnumerable<byte[]> ReadSaved() => engine.ReadSaved();
}
