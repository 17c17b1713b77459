using Store.Rpc.FlowControl;

namespace Store.Rpc.Calls;

/// <summary>Tracks the deadline and the memory reservation of a request message that is still being received.</summary>
public sealed class IncomingMessage : IDisposable
{
    readonly TimeSpan timeout;
    readonly CancellationTokenSource deadline;
    FairLimiter.Permit memory;

    public IncomingMessage(TimeSpan timeout, CancellationToken cancellationToken)
    {
        this.timeout = timeout;
        deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
    }

    public CancellationToken Deadline => deadline.Token;

    public bool HasMemoryPermit { get; private set; }

    /// <summary>
    /// Reserves memory for a large message. The deadline is suspended while the call waits for the reservation.
    /// </summary>
    public async ValueTask ReserveAsync(Func<ValueTask<FairLimiter.Permit>> acquire)
    {
        // Release the current permit first, because two calls that each hold memory while waiting for more could
        // deadlock.
        memory.Dispose();
        memory = default;
        deadline.CancelAfter(Timeout.InfiniteTimeSpan);
        memory = await acquire();
        HasMemoryPermit = true;
        deadline.CancelAfter(timeout);
    }

    public void Dispose()
    {
        memory.Dispose();
        deadline.Dispose();
    }
}
