using Microsoft.AspNetCore.Http;

namespace Store.Rpc.FlowControl;

/// <summary>
/// A weighted concurrency limiter that divides its capacity fairly between clients. It is the thread-safe,
/// asynchronous shell around a <see cref="FairQueue"/>.
/// </summary>
public sealed class FairLimiter(FairLimits limits, TimeProvider time)
{
    const int QueueLengthMax = 4096;

    readonly Lock gate = new();
    readonly FairQueue queue = new(limits);

    /// <summary>The most that one client can hold.</summary>
    public long Budget => limits.PerClient;

    public int Waiting
    {
        get
        {
            lock (gate)
                return queue.Waiting;
        }
    }

    /// <summary>Binds the limiter to the client that sent a request.</summary>
    public ClientLimiter For(HttpContext http) => new(this, ClientConnection.Of(http));

    /// <summary>Returns true if the caller should reject the client's request instead of queueing it.</summary>
    public bool IsQueueFull(Client client) => client.ShareOf(this).Waiting >= QueueLengthMax;

    /// <summary>Returns how many more requests the client could start at once. Negative if some have to wait.</summary>
    /// <param name="pending">Requests that were read from a connection and have not reached the limiter yet.</param>
    public int Available(Client client, int pending)
    {
        var share = client.ShareOf(this);
        var used = share.Held + share.Waiting + pending;
        if (used < limits.PerClientContended)
            return (int)(limits.PerClientContended - used);
        lock (gate)
            return (int)(queue.LimitOf(share, time.GetTimestamp()) - used);
    }

    /// <summary>Returns false if the client would have to wait.</summary>
    public bool TryAcquire(Client client, long cost, out Permit permit)
    {
        var share = client.ShareOf(this);
        cost = Math.Clamp(cost, 0, Budget);
        lock (gate)
        {
            var acquired = queue.TryAcquire(share, cost, time.GetTimestamp());
            permit = acquired ? new(this, share, cost) : default;
            return acquired;
        }
    }

    /// <param name="cost">A cost above the budget counts as the budget, so it is granted once the client holds nothing
    /// else.</param>
    public ValueTask<Permit> AcquireAsync(Client client, long cost, CancellationToken cancellationToken) =>
        TryAcquire(client, cost, out var permit)
            ? new(permit)
            : new(WaitAsync(new(client.ShareOf(this), Math.Clamp(cost, 0, Budget)), cancellationToken));

    async Task<Permit> WaitAsync(Waiter waiter, CancellationToken cancellationToken)
    {
        LinkedListNode<FairQueueEntry> node;
        lock (gate)
        {
            node = queue.Enqueue(waiter);
            GrantWaiting();
        }
        FlowControlMetrics.Waited.Add();
        await using var registration = cancellationToken.UnsafeRegister(_ => Cancel(node, cancellationToken), null);
        await waiter.Granted.Task;
        return new(this, waiter.Share, waiter.Cost);
    }

    void Cancel(LinkedListNode<FairQueueEntry> node, CancellationToken cancellationToken)
    {
        lock (gate)
        {
            if (!queue.Cancel(node))
                return; // The permit was granted first, and the call will receive it.
            GrantWaiting();
        }

        ((Waiter)node.Value).Granted.TrySetCanceled(cancellationToken);
    }

    void Release(FairShare share, long cost)
    {
        lock (gate)
        {
            queue.Release(share, cost);
            GrantWaiting();
        }
    }

    void GrantWaiting()
    {
        while (queue.Waiting > 0 && queue.Next(time.GetTimestamp()) is Waiter next)
            next.Granted.SetResult();
    }

    /// <summary>Holds part of the capacity until it is disposed, which must happen once. The default holds
    /// nothing.</summary>
    public readonly struct Permit(FairLimiter limiter, FairShare share, long cost) : IDisposable
    {
        public void Dispose()
        {
            if (cost > 0)
                limiter.Release(share, cost);
        }
    }

    sealed class Waiter(FairShare share, long cost) : FairQueueEntry(share, cost)
    {
        public TaskCompletionSource Granted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}

/// <summary>A limiter that is bound to one client, for the lifetime of a stream. The default never waits.</summary>
public readonly record struct ClientLimiter(FairLimiter? Limiter, Client? Client)
{
    public ValueTask<FairLimiter.Permit> AcquireAsync(CancellationToken cancellationToken, long cost = 1) =>
        Limiter?.AcquireAsync(Client!, cost, cancellationToken) ?? default;
}
