namespace Store.Rpc.FlowControl;

/// <summary>What a client needs memory for. The value is how many times the free memory it may hold already.</summary>
public enum MemoryUse
{
    /// <summary>A stream, a watcher, or a call that waits for other clients. It lasts as long as the client
    /// likes.</summary>
    LongLived = 1,
    Request = 3,

    /// <summary>Comes last, so that requests that were admitted can finish.</summary>
    Response = 6,
}

/// <summary>
/// Accounts for the memory that all clients hold: requests, streams, watchers, and the HTTP/2 buffers of request
/// bodies and of responses that were not read yet.
/// </summary>
/// <remarks>
/// A client gets more only while it holds less than a multiple of what is still free (dynamic thresholds, as in the
/// shared buffers of network switches). One client alone can use most of the memory, any number of them leave some
/// free, and a modest client is always served. Flow control lets clients send data without asking, so the total can
/// still exceed the limit. Then the largest connections of the largest clients are closed.
/// </remarks>
public sealed class ClientMemory(long bytesMax)
{
    /// <summary>A client that holds less is never limited.</summary>
    const long GuaranteedBytes = 256 << 10;

    readonly Lock gate = new();
    readonly Dictionary<ConnectionMemory, Holding> holdings = [];
    long bytes;

    /// <summary>The part that closing connections can release.</summary>
    long openBytes;

    public long Bytes => Volatile.Read(ref bytes);

    public StreamBufferPool Blocks { get; } = new(retainedBytes: Math.Min(bytesMax / 8, 32 << 20));

    public bool HasRoom(Client client, MemoryUse use) =>
        client.HeldBytes is var held && (held < GuaranteedBytes || held < (int)use * (bytesMax / 8 * 7 - Bytes));

    /// <summary>Takes over the connection's current balance.</summary>
    public void Update(ConnectionMemory connection)
    {
        lock (gate)
        {
            Settle(connection);
            if (openBytes > bytesMax)
                Shed();
        }
    }

    void Settle(ConnectionMemory connection)
    {
        if (holdings.Remove(connection, out var old))
            Add(old, -old.Bytes);
        var (balance, isClosed) = connection.Report();
        var holding = new Holding(connection.Client, balance, isClosed);
        if (holding.Bytes <= 0)
            return;
        holdings.Add(connection, holding);
        Add(holding, balance);
    }

    void Add(Holding holding, long added)
    {
        holding.Client.HeldBytes += added;
        openBytes += holding.IsClosed ? 0 : added;
        Volatile.Write(ref bytes, bytes + added);
    }

    void Shed()
    {
        while (openBytes > bytesMax / 8 * 7)
        {
            var largest = holdings
                .MaxBy(each => (!each.Value.IsClosed, each.Value.Client.HeldBytes, each.Value.Bytes))
                .Key;
            largest.Abort();
            Settle(largest);
            FlowControlMetrics.ConnectionsShed.Add();
        }
    }

    readonly record struct Holding(Client Client, long Bytes, bool IsClosed);
}
