namespace Store.State.Engine;

/// <summary>A list of writes that are applied atomically, in the order in which they were added.</summary>
public sealed class EngineBatch
{
    readonly List<Operation> operations = [];

    public IReadOnlyList<Operation> Operations => operations;

    public long SizeBytes { get; private set; }

    /// <summary>Adds a put.</summary>
    /// <param name="value">The value, which must not be modified until <see cref="Clear"/> is called.</param>
    public void Put(Table table, byte[] key, ReadOnlyMemory<byte> value)
    {
        operations.Add(new(table, key, value, null));
        SizeBytes += key.Length + value.Length;
    }

    public void Delete(Table table, byte[] key)
    {
        operations.Add(new(table, key, null, null));
        SizeBytes += key.Length;
    }

    /// <summary>
    /// Deletes the keys in [from, to). The end must not precede the start, because engines handle that case
    /// differently.
    /// </summary>
    public void DeleteRange(Table table, byte[] from, byte[] to)
    {
        Raft.Invariant.Require(from.AsSpan().SequenceCompareTo(to) <= 0);
        operations.Add(new(table, from, null, to));
        SizeBytes += from.Length + to.Length;
    }

    /// <summary>Removes the operations for one table and returns them as a new batch.</summary>
    public EngineBatch Extract(Table table)
    {
        var extracted = new EngineBatch();
        extracted.AddRange(operations.Where(operation => operation.Table == table));
        var left = operations.FindAll(operation => operation.Table != table);
        Clear();
        AddRange(left);
        return extracted;
    }

    void AddRange(IEnumerable<Operation> added)
    {
        foreach (var operation in added)
        {
            operations.Add(operation);
            SizeBytes += operation.Key.Length + (operation.Value?.Length ?? operation.RangeEnd?.Length ?? 0);
        }
    }

    public void Clear()
    {
        operations.Clear();
        SizeBytes = 0;
    }

    /// <summary>A single put, delete or range deletion.</summary>
    /// <param name="Value">The value to write, or <c>null</c> for a deletion.</param>
    /// <param name="RangeEnd">The exclusive end key. Set only for a range deletion.</param>
    public readonly record struct Operation(Table Table, byte[] Key, ReadOnlyMemory<byte>? Value, byte[]? RangeEnd);
}
