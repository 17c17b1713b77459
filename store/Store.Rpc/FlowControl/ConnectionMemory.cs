using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Store.Telemetry.Throttling;

namespace Store.Rpc.FlowControl;

/// <summary>
/// Tracks the memory usage of one connection and reports it to <see cref="ClientMemory"/>. This class is also the pool
/// from which Kestrel rents the buffers for the connection's streams. It is thread-safe.
/// </summary>
/// <param name="client">
/// Returns the client that owns the connection. The owner changes when a user authenticates.
/// </param>
/// <param name="abort">Closes the connection.</param>
public sealed class ConnectionMemory(
    ClientMemory clientMemory,
    Func<Client> client,
    Action<ConnectionAbortedException> abort
) : MemoryPool<byte>, IMemoryPoolFeature
{
    /// <summary>The estimated memory that one call allocates, including Kestrel's objects, in bytes.</summary>
    public const int CallBytes = 8 << 10;

    /// <summary>
    /// The smallest change that is reported to <see cref="ClientMemory"/>, so that a steady flow of small requests
    /// needs no locking.
    /// </summary>
    const int ReportThresholdBytes = 32 << 10;

    static readonly Backoff PollBackoff = new(TimeSpan.FromMilliseconds(2), TimeSpan.FromSeconds(1), Jitter: 0);

    /// <summary>Set in the execution context in which Kestrel reads a connection, and cleared in handlers.</summary>
    static readonly AsyncLocal<ConnectionMemory?> Receiver = new();

    long objectBytes;
    long requestBytes;
    long responseBytes;

    /// <summary>
    /// The memory that admitted requests have reserved for the data that HTTP/2 flow control lets their client send.
    /// The data is part of <see cref="requestBytes"/> once it arrives, so only the larger of the two values is charged.
    /// </summary>
    long windowBytes;
    long reported;
    volatile bool isClosed;

    public Client Client => client();

    public long Bytes => Measure().Bytes;

    /// <summary>Whether request data arrives faster than requests take or discard it, and memory runs out.</summary>
    public bool IsOverrun => clientMemory.IsFull && Measure().UnreservedBytes >= ReportThresholdBytes;

    /// <inheritdoc cref="ClientMemory.HasSpare"/>
    public bool HasSpare => clientMemory.HasSpare;

    public MemoryPool<byte> MemoryPool => this;

    /// <summary>
    /// The maximum buffer size, which is unlimited. With a limit, pipes would allocate larger buffers outside this
    /// pool, where they are not tracked.
    /// </summary>
    public override int MaxBufferSize => int.MaxValue;

    /// <summary>
    /// Counts the buffers that the current execution context rents as request data. Kestrel uses one pool for both
    /// directions, but it copies request data in the context of the connection, while handlers write the responses.
    /// </summary>
    public void EnterConnectionContext() => Receiver.Value = this;

    /// <summary>Counts the buffers that the current execution context rents as response data.</summary>
    public static void EnterHandlerContext() => Receiver.Value = null;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) =>
        clientMemory.Blocks.Rent(minBufferSize, this, Receiver.Value == this ? BufferUse.Request : BufferUse.Response);

    public bool HasCapacity(MemoryUse use) => clientMemory.HasCapacity(this, use);

    /// <summary>
    /// Charges memory to the connection if the client has not exhausted its share. To release the memory, call
    /// <see cref="Add"/> with a negative value.
    /// </summary>
    /// <returns><c>false</c> if the client has already exhausted its share.</returns>
    public bool TryAdd(long added, MemoryUse use)
    {
        if (!HasCapacity(use))
        {
            FlowControlMetrics.RejectedForMemory.Add();
            return false;
        }
        Add(added);
        return true;
    }

    /// <summary>Charges the connection for memory that is used by objects, as opposed to buffers.</summary>
    /// <param name="added">The number of bytes. A negative value releases memory.</param>
    public void Add(long added)
    {
        Interlocked.Add(ref objectBytes, added);
        ReportIfChanged();
    }

    /// <summary>Charges the connection for memory that is used by buffers. A negative value releases memory.</summary>
    public void AddBuffer(long added, BufferUse use)
    {
        Interlocked.Add(ref use == BufferUse.Request ? ref requestBytes : ref responseBytes, added);
        ReportIfChanged();
    }

    /// <summary>Reserves memory for request data that the client is entitled to send.</summary>
    /// <returns><c>false</c> if the client has already exhausted its share.</returns>
    public bool TryAddWindow(long bytes)
    {
        if (!TryAdd(0, MemoryUse.Request))
            return false;
        AddWindowBytes(bytes);
        return true;
    }

    public void RemoveWindow(long bytes) => AddWindowBytes(-bytes);

    void AddWindowBytes(long added)
    {
        Interlocked.Add(ref windowBytes, added);
        ReportIfChanged();
    }

    void ReportIfChanged()
    {
        if (isClosed || Math.Abs(Bytes - Volatile.Read(ref reported)) >= ReportThresholdBytes)
            clientMemory.Update(this);
    }

    /// <summary>
    /// Whether another response may be produced. A connection whose client reads its responses always makes progress.
    /// </summary>
    bool CanRespond => Volatile.Read(ref responseBytes) < ReportThresholdBytes || HasCapacity(MemoryUse.Response);

    /// <summary>
    /// Waits until the client has read enough of its responses that another response can be produced.
    /// </summary>
    /// <returns><c>false</c> if the timeout expires or the connection is closed.</returns>
    public ValueTask<bool> WaitForCapacityAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        CanRespond ? new(true) : new(PollAsync(timeout, cancellationToken));

    /// <summary>
    /// Polls until memory is available. Polling is used because any client can release memory, and notifying waiters
    /// would add overhead to every release.
    /// </summary>
    async Task<bool> PollAsync(TimeSpan left, CancellationToken cancellationToken)
    {
        for (var poll = 0; !CanRespond; poll++)
        {
            if (isClosed || left <= TimeSpan.Zero)
                return false;
            var pause = PollBackoff.Delay(poll);
            await Task.Delay(pause, cancellationToken);
            left -= pause;
        }
        return true;
    }

    /// <summary>Returns the usage that <see cref="ClientMemory"/> records for this connection.</summary>
    internal ConnectionUsage Report()
    {
        var usage = Measure();
        Volatile.Write(ref reported, usage.Bytes);
        return usage;
    }

    ConnectionUsage Measure()
    {
        var objects = Volatile.Read(ref objectBytes);
        // A call that is waiting for the Raft log can outlive its connection, and remains charged until it completes.
        if (isClosed)
            return new ConnectionUsage(objects, UnreservedBytes: 0, IsClosed: true);
        var windows = Volatile.Read(ref windowBytes);
        var unreserved = Math.Max(0, Volatile.Read(ref requestBytes) - windows);
        var bytes = objects + Volatile.Read(ref responseBytes) + windows + unreserved;
        return new ConnectionUsage(bytes, unreserved, IsClosed: false);
    }

    /// <summary>Closes the connection on another thread, because the caller may hold Kestrel's locks.</summary>
    internal void Abort()
    {
        isClosed = true;
        ThreadPool.QueueUserWorkItem(_ => abort(new("the client exceeded its share of the member's memory")));
    }

    /// <summary>
    /// Marks the connection as closed and stops charging the client for its buffers. Kestrel does not always return
    /// every buffer.
    /// </summary>
    protected override void Dispose(bool disposing)
    {
        isClosed = true;
        clientMemory.Update(this);
    }
}
