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
/// still exceed the limit, because HTTP/2 flow control lets clients send some data in advance. Such a connection is
/// first read more slowly. If that does not help, connections are closed, starting with the largest connection of the
/// client that uses the most memory.
/// </remarks>
public sealed class ClientMemory(long maxBytes)
{
    /// <summary>The memory that every client can use without being limited, in bytes.</summary>
    const long GuaranteedBytes = 256 << 10;

    readonly Lock gate = new();
    readonly Dictionary<ConnectionMemory, (Client Client, ConnectionUsage Usage)> usages = [];
    long bytes;

    /// <summary>The memory held by open connections, which can be reclaimed by closing them.</summary>
    long openBytes;

    /// <summary>The number of clients that are charged for any memory.</summary>
    int holders;

    long limit = maxBytes;

    public long Bytes => Volatile.Read(ref bytes);

    public StreamBufferPool Blocks { get; } = new(retainedBytes: Math.Min(maxBytes / 8, 32 << 20));

    /// <summary>Whether only the margin for data that clients send in advance is left.</summary>
    public bool IsFull => Bytes > SharedBytes;

    /// <summary>Whether so much is free that responses may use more than they need, in order to be faster.</summary>
    public bool HasSpare => Bytes < Volatile.Read(ref limit) / 4;

    long SharedBytes => Volatile.Read(ref limit) / 8 * 7;

    /// <summary>Changes the limit, and closes connections if the total exceeds it.</summary>
    public void SetLimit(long limitBytes)
    {
        lock (gate)
        {
            Volatile.Write(ref limit, limitBytes);
            if (openBytes > limit)
                Shed();
        }
    }

    /// <summary>Returns whether the client of a connection is below its threshold.</summary>
    /// <remarks>
    /// A client's own unreserved request data does not count against its requests. Its amount depends on how far the
    /// connection is ahead of the handlers, so counting it would reject requests that fit, depending on scheduling.
    /// </remarks>
    public bool HasCapacity(ConnectionMemory connection, MemoryUse use)
    {
        var client = connection.Client;
        if (IsBelowThreshold(client, use, ignoredBytes: 0))
            return true;
        if (use != MemoryUse.Request)
            return false;
        lock (gate)
        {
            Update(connection);
            return IsBelowThreshold(client, use, client.UnreservedBytes);
        }
    }

    bool IsBelowThreshold(Client client, MemoryUse use, long ignoredBytes)
    {
        var used = client.ChargedBytes - ignoredBytes;
        var free = SharedBytes - Bytes + ignoredBytes;
        // A client gets this share even if the others have left nothing. The largest of them then loses a connection.
        var share = SharedBytes / 2 / (Volatile.Read(ref holders) + 1);
        return used < Math.Max(GuaranteedBytes, share) || used < (int)use * free;
    }

    /// <summary>
    /// Records the current memory usage of a connection and closes connections if the total exceeds the limit.
    /// </summary>
    public void Update(ConnectionMemory connection)
    {
        lock (gate)
        {
            Refresh(connection);
            if (openBytes > limit)
                Shed();
        }
    }

    /// <summary>Applies only the difference, so that readers without the lock never miss the connection.</summary>
    void Refresh(ConnectionMemory connection)
    {
        var client = connection.Client;
        if (usages.Remove(connection, out var old) && old.Client != client)
        {
            Replace(old.Client, old.Usage, current: default);
            old = default;
        }
        var usage = connection.Report();
        Replace(client, old.Usage, usage);
        if (usage.Bytes != 0)
            usages.Add(connection, (client, usage));
    }

    void Replace(Client client, ConnectionUsage old, ConnectionUsage current)
    {
        var before = client.ChargedBytes;
        client.ChargedBytes += current.Bytes - old.Bytes;
        holders += Math.Sign(client.ChargedBytes) - Math.Sign(before);
        client.UnreservedBytes += current.UnreservedBytes - old.UnreservedBytes;
        openBytes += current.OpenBytes - old.OpenBytes;
        Volatile.Write(ref bytes, bytes + current.Bytes - old.Bytes);
    }

    void Shed()
    {
        while (openBytes > SharedBytes)
        {
            var largest = usages
                .MaxBy(each => (!each.Value.Usage.IsClosed, each.Value.Client.ChargedBytes, each.Value.Usage.Bytes))
                .Key;
            largest.Abort();
            Refresh(largest);
            FlowControlMetrics.ConnectionsShed.Add();
        }
    }
}
