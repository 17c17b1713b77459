using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Store.Telemetry.Throttling;

namespace Store.Rpc.FlowControl;

/// <summary>One connection's account in <see cref="ClientMemory"/>. It is also the pool from which Kestrel takes the
/// buffers of the connection's streams. Thread-safe.</summary>
/// <param name="client">Returns the client that the connection belongs to; it changes with authentication.</param>
/// <param name="abort">Closes the connection.</param>
public sealed class ConnectionMemory(ClientMemory all, Func<Client> client, Action<ConnectionAbortedException> abort)
    : MemoryPool<byte>,
        IMemoryPoolFeature
{
    /// <summary>The objects of one call, in Kestrel and here.</summary>
    public const int CallBytes = 8 << 10;

    /// <summary>Smaller changes are not reported, so that a steady flow of small requests takes no lock.</summary>
    const int StepBytes = 32 << 10;

    static readonly Backoff Polls = new(TimeSpan.FromMilliseconds(2), TimeSpan.FromSeconds(1), Jitter: 0);

    long objectBytes;
    long bufferBytes;
    long reported;
    volatile bool isClosed;

    public Client Client => client();

    public long Bytes => Volatile.Read(ref objectBytes) + Volatile.Read(ref bufferBytes);

    public MemoryPool<byte> MemoryPool => this;

    /// <summary>A pipe would take larger buffers from elsewhere, where they are not counted.</summary>
    public override int MaxBufferSize => int.MaxValue;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) => all.Blocks.Rent(minBufferSize, this);

    public bool HasRoom(MemoryUse use) => all.HasRoom(Client, use);

    /// <returns>False if the client holds its share already. Otherwise the caller gives the bytes back with
    /// <see cref="Add"/>.</returns>
    public bool TryAdd(long added, MemoryUse use)
    {
        if (!HasRoom(use))
        {
            FlowControlMetrics.RejectedForMemory.Add();
            return false;
        }
        Add(added);
        return true;
    }

    /// <param name="added">Negative for memory that is released.</param>
    public void Add(long added)
    {
        Interlocked.Add(ref objectBytes, added);
        ReportIfChanged();
    }

    /// <summary>The same for buffers.</summary>
    public void AddBuffer(long added)
    {
        Interlocked.Add(ref bufferBytes, added);
        ReportIfChanged();
    }

    void ReportIfChanged()
    {
        if (isClosed || Math.Abs(Bytes - Volatile.Read(ref reported)) >= StepBytes)
            all.Update(this);
    }

    /// <summary>A connection whose client reads its responses always makes progress.</summary>
    bool MayRespond => Volatile.Read(ref bufferBytes) < StepBytes || HasRoom(MemoryUse.Response);

    /// <summary>Waits until the client has read enough of its responses for another one to be produced.</summary>
    /// <returns>False after the timeout, or when the connection is closed.</returns>
    public ValueTask<bool> WaitForRoomAsync(TimeSpan timeout, CancellationToken cancellationToken = default) =>
        MayRespond ? new(true) : new(PollAsync(timeout, cancellationToken));

    /// <summary>Room appears when any client releases memory. Polling keeps that path free of notifications.</summary>
    async Task<bool> PollAsync(TimeSpan left, CancellationToken cancellationToken)
    {
        for (var poll = 0; !MayRespond; poll++)
        {
            if (isClosed || left <= TimeSpan.Zero)
                return false;
            var pause = Polls.Delay(poll);
            await Task.Delay(pause, cancellationToken);
            left -= pause;
        }
        return true;
    }

    /// <summary>The balance that <see cref="ClientMemory"/> counts from now on. A call that waits for the log outlives
    /// its connection, so its objects count until it ends.</summary>
    internal (long Bytes, bool IsClosed) Report()
    {
        var closed = isClosed;
        var balance = closed ? Volatile.Read(ref objectBytes) : Bytes;
        Volatile.Write(ref reported, balance);
        return (balance, closed);
    }

    /// <summary>Closes the connection on another thread: the caller may hold Kestrel's locks.</summary>
    internal void Abort()
    {
        isClosed = true;
        ThreadPool.QueueUserWorkItem(_ => abort(new("the client holds too much of the member's memory")));
    }

    /// <summary>The connection has ended. Buffers that Kestrel never returns must not count forever.</summary>
    protected override void Dispose(bool disposing)
    {
        isClosed = true;
        all.Update(this);
    }
}
