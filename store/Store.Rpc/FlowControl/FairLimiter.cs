using Microsoft.AspNetCore.Http;

namespace Store.Rpc.FlowControl;

/// <summary>
/// A weighted concurrency limiter that divides its capacity fairly among clients. It is a thread-safe, asynchronous
/// wrapper around a <see cref="FairQueue"/>.
/// </summary>
public sealed class FairLimiter(FairLimits limits, TimeProvider time)
{
    const int MaxQueueLength = 4096;

    readonly Lock gate = new();
    readonly FairQueue queue = new(limits);

    /// <summary>The maximum capacity that one client can hold.</summary>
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
    public ClientLimiter For(HttpContext http) =>
        new(this, ClientConnection.GetClient(http)) { Connection = http.Features.Get<ClientConnection>() };

    /// <summary>Returns whether the client's next request should be rejected instead of queued.</summary>
    public bool IsQueueFull(Client client) => client.ShareOf(this).Waiting >= MaxQueueLength;

    /// <summary>
    /// Returns how many more requests the client can start immediately. The result is negative if requests must wait.
    /// </summary>
    /// <param name="pending">
    /// The number of requests that have been read from a connection but have not reached the limiter.
    /// </param>
    public int Available(Client client, int pending)
    {
        var share = client.ShareOf(this);
        var used = share.InUse + share.Waiting + pending;
        if (used < limits.PerClientContended)
            return (int)(limits.PerClientContended - used);
        lock (gate)
            return (int)(queue.LimitOf(share, time.GetTimestamp()) - used);
    }

    /// <summary>Acquires a permit without waiting. Returns <c>false</c> if the client would have to wait.</summary>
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

    /// <summary>Acquires a permit, waiting if necessary.</summary>
    /// <param name="cost">
    /// The capacity to acquire. A cost above <see cref="Budget"/> is reduced to that value, so an oversized request is
    /// granted as soon as the client holds no other permits.
    /// </param>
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
        FlowControlMetrics.RequestsQueued.Add();
        await using var registration = cancellationToken.UnsafeRegister(_ => Cancel(node), null);
        if (!await waiter.IsGranted)
            throw new OperationCanceledException(cancellationToken);
        return new(this, waiter.Share, waiter.Cost);
    }

    void Cancel(LinkedListNode<FairQueueEntry> node)
    {
        lock (gate)
        {
            if (!queue.Cancel(node))
                return; // The permit was already granted, and the caller will receive it.
            GrantWaiting();
        }

        ((Waiter)node.Value).Resume(granted: false);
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
            next.Resume(granted: true);
    }

    /// <summary>
    /// Holds part of the capacity until it is disposed. It must be disposed exactly once. The default value holds no
    /// capacity.
    /// </summary>
    public readonly struct Permit(FairLimiter limiter, FairShare share, long cost) : IDisposable
    {
        public void Dispose()
        {
            if (cost > 0)
                limiter.Release(share, cost);
        }
    }

    sealed class Waiter(FairShare share, long cost) : FairQueueEntry(share, cost), IThreadPoolWorkItem
    {
        readonly TaskCompletionSource<bool> resumed = new();
        bool isGranted;

        public Task<bool> IsGranted => resumed.Task;

        /// <summary>Continues the request behind the work that is already waiting for a thread.</summary>
        /// <remarks>
        /// A task's asynchronous continuation would go to the local queue of the releasing thread, which has priority.
        /// The threads would then pass the permits along one client's backlog, and serve no one else until it is empty.
        /// </remarks>
        public void Resume(bool granted)
        {
            isGranted = granted;
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }

        public void Execute() => resumed.SetResult(isGranted);
    }
}

/// <summary>
/// A limiter that is bound to one client for the lifetime of a stream. The default value never waits.
/// </summary>
public readonly record struct ClientLimiter(FairLimiter? Limiter, Client? Client)
{
    /// <summary>The stream's connection, whose tenant may become known only after the stream has started.</summary>
    public ClientConnection? Connection { get; init; }

    public ValueTask<FairLimiter.Permit> AcquireAsync(CancellationToken cancellationToken, long cost = 1) =>
        Limiter?.AcquireAsync(Connection?.Share?.Client ?? Client!, cost, cancellationToken) ?? default;
}
