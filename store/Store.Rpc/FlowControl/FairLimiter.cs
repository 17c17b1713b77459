using Microsoft.AspNetCore.Http;

namespace Store.Rpc.FlowControl;

/// <summary>
/// A weighted concurrency limiter that divides its capacity fairly among clients. It is a thread-safe, asynchronous
/// wrapper around a <see cref="FairQueue"/>.
/// </summary>
public sealed class FairLimiter(FairLimits limits, TimeProvider time)
{
    const int MaxQueueLength = 4096;

    static readonly TimeSpan PreemptionInterval = TimeSpan.FromMilliseconds(50);

    readonly Lock gate = new();
    readonly FairQueue queue = new(limits);
    readonly Preemption preemption = new(time);
    bool isPreempting;

    /// <summary>Selects the clients that are subject to <see cref="Preemption"/>, if any.</summary>
    public Func<Client, bool>? Preempts { get; init; }

    /// <summary>Whether each millisecond for which a permit is held delays its client like one more request.</summary>
    public bool ChargesTime { get; init; }

    /// <summary>The number of permits that have been released, as a measure of activity.</summary>
    public long Released { get; private set; }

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
    public ClientLimiter For(HttpContext http) => new(this, ClientConnection.GetClient(http)) { Request = http };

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
        return (int)(queue.LimitOf(share) - share.InUse - share.Waiting - pending);
    }

    /// <summary>Acquires a permit without waiting. Returns <c>false</c> if the client would have to wait.</summary>
    public bool TryAcquire(Client client, long cost, out Permit permit)
    {
        var share = client.ShareOf(this);
        cost = Math.Clamp(cost, 0, Budget);
        lock (gate)
        {
            var acquired = queue.TryAcquire(share, cost);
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

    /// <summary>Acquires a permit for a request, which <see cref="Preemption"/> can abort.</summary>
    /// <param name="request">The permit must be disposed before this request completes.</param>
    public ValueTask<Permit> AcquireAsync(
        Client client,
        long cost,
        IPreemptible? request,
        CancellationToken cancellationToken
    )
    {
        var permit = AcquireAsync(client, cost, cancellationToken);
        return request is not null && IsPreemptible(client, cost) ? RegisterAsync(permit, request) : permit;
    }

    /// <summary>Like <see cref="TryAcquire(Client, long, out Permit)"/>, but subject to preemption.</summary>
    public bool TryAcquire(Client client, long cost, IPreemptible request, out Permit permit)
    {
        if (!TryAcquire(client, cost, out permit))
            return false;
        if (IsPreemptible(client, cost))
            permit = Register(permit, request);
        return true;
    }

    /// <summary>A single seat is not worth taking back, because every client is guaranteed one.</summary>
    bool IsPreemptible(Client client, long cost) => cost > 1 && Preempts?.Invoke(client) == true;

    async ValueTask<Permit> RegisterAsync(ValueTask<Permit> permit, IPreemptible request) =>
        Register(await permit, request);

    Permit Register(Permit permit, IPreemptible request)
    {
        lock (gate)
            return permit with { Holder = preemption.Add(permit.Share, permit.Cost, request) };
    }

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

    long Milliseconds => ChargesTime ? (long)time.GetElapsedTime(0).TotalMilliseconds : 0;

    void Release(in Permit permit)
    {
        lock (gate)
        {
            Released++;
            if (permit.Holder is { } holder)
                preemption.Remove(holder);
            queue.Release(permit.Share, permit.Cost, Milliseconds - permit.GrantedAt);
            GrantWaiting();
        }
    }

    void GrantWaiting()
    {
        while (queue.Next() is Waiter next)
            next.Resume(granted: true);
        if (Preempts is null || isPreempting || queue.Blocked is null)
            return;
        isPreempting = true;
        _ = PreemptAsync();
    }

    async Task PreemptAsync()
    {
        while (true)
        {
            await Task.Delay(PreemptionInterval, time);
            lock (gate)
            {
                preemption.MakeRoom(queue);
                isPreempting = queue.Blocked is not null;
                if (!isPreempting)
                    return;
            }
        }
    }

    /// <summary>
    /// Holds part of the capacity until it is disposed. It must be disposed exactly once. The default value holds no
    /// capacity.
    /// </summary>
    public readonly struct Permit(FairLimiter limiter, FairShare share, long cost) : IDisposable
    {
        readonly FairLimiter limiter = limiter;

        internal FairShare Share => share;

        internal long Cost => cost;

        internal long GrantedAt { get; } = limiter.Milliseconds;

        internal LinkedListNode<Preemption.Holder>? Holder { get; init; }

        public void Dispose()
        {
            if (cost > 0)
                limiter.Release(this);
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
    /// <summary>The stream's request, whose tenant may become known only after the stream has started.</summary>
    public HttpContext? Request { get; init; }

    public ValueTask<FairLimiter.Permit> AcquireAsync(CancellationToken cancellationToken, long cost = 1) =>
        Limiter?.AcquireAsync(
            Request?.Features.Get<ClientConnection>()?.Share?.Client ?? Client!,
            cost,
            Request is null ? null : new PreemptibleRequest(Request),
            cancellationToken
        )
        ?? default;

    sealed class PreemptibleRequest(HttpContext http) : IPreemptible
    {
        public bool IsProposing => false;

        public void Abort() => http.Abort();
    }
}
