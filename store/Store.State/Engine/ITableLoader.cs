namespace Store.State.Engine;

/// <summary>
/// Writes many rows to one table with bounded memory. The rows are not written atomically, and a loader that is
/// disposed before <see cref="Finish"/> leaves any prefix of them. Nothing else may write to the engine meanwhile.
/// </summary>
public interface ITableLoader : IDisposable
{
    /// <summary>Copies a row. Rows must be added in key order.</summary>
    void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Returns when all rows can be read. Like other writes, they are durable only after a flush.</summary>
    void Finish();
}
