using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Store.Rpc.Wire;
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

    long objectBytes;
    long bufferBytes;

    /// <summary>
    /// The flow control windows of the requests that wait for memory. Their data is part of <see cref="bufferBytes"/>
    /// once it arrives, so only the larger of the two values is charged.
    /// </summary>
    long windowBytes;
    long reported;
    volatile bool isClosed;

    public Client Client => client();

    public long Bytes =>
        Volatile.Read(ref objectBytes) + Math.Max(Volatile.Read(ref bufferBytes), Volatile.Read(ref windowBytes));

    public MemoryPool<byte> MemoryPool => this;

    /// <summary>
    /// The maximum buffer size, which is unlimited. With a limit, pipes would allocate larger buffers outside this
    /// pool, where they are not tracked.
    /// </summary>
    public override int MaxBufferSize => int.MaxValue;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => clientMemory.Blocks.Rent(minBufferSize, this);

    public bool HasCapacity(MemoryUse use) => clientMemory.HasCapacity(Client, use);

    /// <summary>The number of new requests that fit into the client's share if each of them fills its window.</summary>
    public long RequestHeadroom =>
        clientMemory.Headroom(Client, MemoryUse.Request) / (CallBytes + GrpcFrame.SmallMessageBytes);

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
    public void AddBuffer(long added)
    {
        Interlocked.Add(ref bufferBytes, added);
        ReportIfChanged();
    }

    /// <summary>Charges the connection for a stream window that the client is entitled to fill.</summary>
    /// <returns><c>false</c> if the client has already exhausted its share.</returns>
    public bool TryAddWindow()
    {
        if (!TryAdd(0, MemoryUse.Request))
            return false;
        AddWindowBytes(GrpcFrame.SmallMessageBytes);
        return true;
    }

    public void RemoveWindow() => AddWindowBytes(-GrpcFrame.SmallMessageBytes);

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
    bool CanRespond => Volatile.Read(ref bufferBytes) < ReportThresholdBytes || HasCapacity(MemoryUse.Response);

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

    /// <summary>
    /// Returns the usage that <see cref="ClientMemory"/> records for this connection. A call that is waiting for the
    /// Raft log can outlive its connection, so the call's memory remains charged until the call completes.
    /// </summary>
    internal (long Bytes, bool IsClosed) Report()
    {
        var closed = isClosed;
        var balance = closed ? Volatile.Read(ref objectBytes) : Bytes;
        Volatile.Write(ref reported, balance);
        return (balance, closed);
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
