namespace Testing.Load;

/// <summary>
/// Writes keys that are chosen at random from a fixed set. As in production, most puts therefore overwrite an existing
/// key.
/// </summary>
public sealed class PutWorkload(int keys, Func<int, byte[]> keyOf) : IWorkload
{
    static readonly byte[][] HotKeys = Keys.CreateMany("put", 10_000);

    readonly Random random = new(1);
    readonly byte[] value = Keys.Value(new(1));

    public PutWorkload()
        : this(HotKeys.Length, number => HotKeys[number]) { }

    public string Path => "/etcdserverpb.KV/Put";

    public int Write(int slot, Span<byte> to)
    {
        var message = new ProtobufWriter(to);
        message.Bytes(1, keyOf(random.Next(keys)));
        message.Bytes(2, value);
        return message.Length;
    }

    public bool Accept(int slot, ReadOnlySpan<byte> head, int length) => length > 0;
}
