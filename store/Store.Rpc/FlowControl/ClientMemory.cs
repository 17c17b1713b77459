namespace Store.Rpc.FlowControl;

/// <summary>
/// The purpose of a memory allocation. The numeric value sets the threshold: a client can allocate only while its usage
/// is less than the free memory multiplied by this value.
/// </summary>
public enum MemoryUse
{
    /// <summary>
    /// Memory for a stream, a watcher, or a call that waits for other clients. The client controls how long this memory
    /// stays allocated.
    /// </summary>
    LongLived = 1,
    Request = 3,

    /// <summary>Memory for a response. It has the highest threshold, so that admitted requests can complete.</summary>
    Response = 6,
}

/// <summary>
/// Tracks the memory that all clients use for requests, streams, watchers, and HTTP/2 buffers. The buffers contain
/// request bodies and unread responses.
/// </summary>
/// <remarks>
/// A client can allocate more only while its usage is below a multiple of the free memory. Network switches use the
/// same dynamic thresholds for their shared buffers. With this scheme, a single client can use most of the memory, but
/// some memory stays free regardless of the number of clients. A client with low usage is always served. The total can
/// still exceed the limit, because HTTP/2 flow control lets clients send some data in advance. In that case,
/// connections are closed, starting with the largest connection of the client that uses the most memory.
/// </remarks>
public sealed class ClientMemory(long maxBytes)
{
    /// <summary>The memory that every client can use without being limited, in bytes.</summary>
    const long GuaranteedBytes = 256 << 10;

    readonly Lock gate = new();
    readonly Dictionary<ConnectionMemory, Usage> usages = [];
    long bytes;

    /// <summary>The memory held by open connections, which can be reclaimed by closing them.</summary>
    long openBytes;

    public long Bytes => Volatile.Read(ref bytes);

    public StreamBufferPool Blocks { get; } = new(retainedBytes: Math.Min(maxBytes / 8, 32 << 20));

    public bool HasCapacity(Client client, MemoryUse use) =>
        client.ChargedBytes < GuaranteedBytes || Headroom(client, use) > 0;

    /// <summary>
    /// Returns the bytes that a client can allocate until it reaches its threshold, which falls with the free memory.
    /// The result is negative if the client is above the threshold.
    /// </summary>
    public long Headroom(Client client, MemoryUse use) =>
        ((int)use * (maxBytes / 8 * 7 - Bytes) - client.ChargedBytes) / ((int)use + 1);

    /// <summary>
    /// Records the current memory usage of a connection and closes connections if the total exceeds the limit.
    /// </summary>
    public void Update(ConnectionMemory connection)
    {
        lock (gate)
        {
            Refresh(connection);
            if (openBytes > maxBytes)
                Shed();
        }
    }

    void Refresh(ConnectionMemory connection)
    {
        if (usages.Remove(connection, out var old))
            Add(old, -old.Bytes);
        var (balance, isClosed) = connection.Report();
        var usage = new Usage(connection.Client, balance, isClosed);
        if (usage.Bytes <= 0)
            return;
        usages.Add(connection, usage);
        Add(usage, balance);
    }

    void Add(Usage usage, long added)
    {
        usage.Client.ChargedBytes += added;
        openBytes += usage.IsClosed ? 0 : added;
        Volatile.Write(ref bytes, bytes + added);
    }

    void Shed()
    {
        while (openBytes > maxBytes / 8 * 7)
        {
            var largest = usages
                .MaxBy(each => (!each.Value.IsClosed, each.Value.Client.ChargedBytes, each.Value.Bytes))
                .Key;
            largest.Abort();
            Refresh(largest);
            FlowControlMetrics.ConnectionsShed.Add();
        }
    }

    readonly record struct Usage(Client Client, long Bytes, bool IsClosed);
}
