using Store.Rpc.FlowControl;

namespace Store.Rpc.Calls;

/// <summary>The deadline and the memory of a request message that is still being received.</summary>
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

    public bool HoldsMemory { get; private set; }

    /// <summary>Reserves memory for a large message. The deadline is suspended while the server makes the client
    /// wait.</summary>
    public async ValueTask ReserveAsync(Func<ValueTask<FairLimiter.Permit>> acquire)
    {
        // Two calls that each hold memory while they wait for more could deadlock.
        memory.Dispose();
        memory = default;
        deadline.CancelAfter(Timeout.InfiniteTimeSpan);
        (memory, HoldsMemory) = (await acquire(), true);
        deadline.CancelAfter(timeout);
    }

    public void Dispose()
    {
        memory.Dispose();
        deadline.Dispose();
    }
}
