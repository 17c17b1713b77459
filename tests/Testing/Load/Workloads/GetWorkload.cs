namespace Testing.Load;

/// <summary>Sends linearizable reads, each for one existing key.</summary>
/// <param name="valueBytes">The size of the smallest stored value.</param>
public sealed class GetWorkload(int keys, Func<int, byte[]> keyOf, int valueBytes) : IWorkload
{
    public static readonly byte[][] StoredKeys = Keys.CreateMany("get", 10_000);

    readonly Random random = new(2);

    public GetWorkload()
        : this(StoredKeys.Length, number => StoredKeys[number], Keys.ValueBytes) { }

    public string Path => "/etcdserverpb.KV/Range";

    public int Write(int slot, Span<byte> to)
    {
        var message = new ProtobufWriter(to);
        message.Bytes(1, keyOf(random.Next(keys)));
        return message.Length;
    }

    public bool Accept(int slot, ReadOnlySpan<byte> head, int length) => length > valueBytes;
}
