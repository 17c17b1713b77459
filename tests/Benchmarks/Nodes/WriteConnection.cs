namespace Benchmarks;

/// <summary>The connection of a <see cref="ResourceClient"/> to one member. It reconnects automatically.</summary>
sealed class WriteConnection(ResourceClient client, EventLoop loop, int member) : IStreamHandler
{
    const int KeptResponseBytes = 512;

    /// <summary>The initial backoff of gRPC clients.</summary>
    static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    readonly Dictionary<int, Write> sent = [];
    Http2Connection? connection;
    int lastTag;
    bool isClosed;

    public int Member => member;

    public bool IsReady => connection is { IsDraining: false };

    public void Open(TimeSpan delay) => loop.Connect(member, delay, "/etcdserverpb.KV/Txn", this, Connected, Lost);

    public void Close()
    {
        isClosed = true;
        if (connection is not null)
            loop.Close(connection);
    }

    public bool TrySend(Write write, ReadOnlySpan<byte> request)
    {
        if (connection?.TryOpen(++lastTag, request, endStream: true) != true)
            return false;
        (sent[lastTag], write.Response) = (write, []);
        return true;
    }

    public void Received(int tag, ReadOnlySpan<byte> body)
    {
        var write = sent[tag];
        var count = Math.Min(body.Length, KeptResponseBytes - write.Response.Length);
        write.Response = [.. write.Response, .. body[..count]];
    }

    public void Ended(int tag, bool reset) => client.Complete(Remove(tag));

    public void Refused(int tag) => client.Retry(Remove(tag));

    Write Remove(int tag) => sent.Remove(tag, out var write) ? write : throw new KeyNotFoundException();

    void Connected(Http2Connection opened)
    {
        connection = opened;
        if (isClosed)
            loop.Close(opened);
    }

    void Lost()
    {
        connection = null;
        foreach (var tag in sent.Keys.ToList())
            Ended(tag, reset: true);
        if (!isClosed)
            Open(Backoff);
    }
}
