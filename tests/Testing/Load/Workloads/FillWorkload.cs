namespace Testing.Load;

/// <summary>Writes new keys in sequential order.</summary>
public sealed class FillWorkload(string family) : IWorkload
{
    readonly byte[] value = Keys.Value(new Random(7));
    int next;

    public string Path => "/etcdserverpb.KV/Put";

    public int Write(int slot, Span<byte> to)
    {
        var message = new ProtobufWriter(to);
        message.Bytes(1, Keys.Create(family, next++));
        message.Bytes(2, value);
        return message.Length;
    }

    public bool Accept(int slot, ReadOnlySpan<byte> head, int length) => length > 0;
}
