using System.Threading.Channels;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Watch;

namespace Store.Api.Watches;

/// <summary>
/// Serves one client watch stream for its whole lifetime. A single task repeatedly applies the client's requests,
/// collects the pending responses, and writes them. A client that does not read blocks only its own session.
/// </summary>
sealed class WatchSession : IDisposable
{
    /// <summary>
    /// The maximum number of queued requests. When the queue is full because the client is not reading responses, the
    /// session stops reading requests.
    /// </summary>
    const int MaxQueuedRequests = 64;

    readonly WatchFeed feed;
    readonly WatchOutput output;
    readonly TimeProvider time;
    readonly TimeSpan progressInterval;
    readonly Func<bool> isAuthorized;
    readonly AsyncAutoResetEvent wake = new();
    readonly WatchStream stream;
    readonly Channel<(WatchRequest Request, StoreError Denied, long Bytes)> inbox = Channel.CreateBounded<(
        WatchRequest,
        StoreError,
        long
    )>(new BoundedChannelOptions(MaxQueuedRequests) { SingleReader = true, SingleWriter = true });
    readonly List<Action<WatchStream>> requests = new(1);
    readonly List<WatchReply> responses = new(1);
    ITimer? progressTimer;
    volatile bool progressDue;

    /// <summary>The <see cref="Tenant.Since"/> value under which the current watchers were created.</summary>
    ulong tenantSince;

    /// <summary>Whether the next events must be read from disk.</summary>
    bool readsDisk;

    /// <summary>Whether the next iteration needs a permit from the <see cref="ScanLimiter"/>.</summary>
    bool isScan;

    /// <summary>Creates a session and opens its stream on the watch feed.</summary>
    /// <param name="isAuthorized">
    /// A callback that runs before each write. If it returns <c>false</c>, the session stops.
    /// </param>
    public WatchSession(
        WatchFeed feed,
        WatchOutput output,
        TimeProvider time,
        TimeSpan progressInterval,
        WatchLimits limits,
        Func<bool>? isAuthorized = null
    )
    {
        this.isAuthorized = isAuthorized ?? (static () => true);
        this.feed = feed;
        this.output = output;
        this.time = time;
        this.progressInterval = progressInterval;
        stream = feed.Open(limits, wake.Set);
    }

    /// <summary>The watch limit of the client's tenant, or <c>null</c> for no limit.</summary>
    public TenantWatchLimit? WatchLimit { get; init; }

    /// <summary>
    /// The limiter for iterations that read from disk or have many matches. Other iterations take no turn, because they
    /// are short, and must not wait behind the writes of their own client, which produce more events.
    /// </summary>
    public ClientLimiter ScanLimiter { get; init; }

    /// <summary>The memory account that is charged for queued requests, or <c>null</c> for no limit.</summary>
    public ConnectionMemory? Memory { get; init; }

    /// <summary>The account of the watchers, which charges <see cref="Memory"/> for what it cannot borrow.</summary>
    public WatcherMemory.Account? WatcherAccount { get; init; }

    /// <summary>
    /// Returns whether the client's keyspace serves watches, and the current definition of its tenant if it has one.
    /// </summary>
    public Func<(bool IsServed, Tenant? Tenant)> CurrentKeyspace { get; init; } = static () => (true, null);

    bool IsMemoryFull => Memory?.HasCapacity(MemoryUse.LongLived) == false;

    /// <summary>Queues a client request, and waits if the queue is full.</summary>
    /// <param name="denied">The reason why the client may not create the watcher, or None if it is allowed.</param>
    public async ValueTask ReceiveAsync(WatchRequest request, StoreError denied, CancellationToken cancellationToken)
    {
        if (request.CreateRequest is { } create)
        {
            if (denied == StoreError.None && IsMemoryFull)
                denied = StoreError.TooManyRequests;
            // Discard the keys of a denied request, because they may be long and the rejection does not need them. The
            // request stays in the queue until the client reads its responses.
            if (denied != StoreError.None)
                request.CreateRequest = new() { StartRevision = create.StartRevision };
        }
        var bytes = BytesOf(request);
        Memory?.Add(bytes);
        try
        {
            await inbox.Writer.WriteAsync((request, denied, bytes), cancellationToken);
        }
        catch
        {
            Memory?.Add(-bytes);
            throw;
        }
        wake.Set();
    }

    /// <summary>Runs the session until the client disconnects or the token is canceled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var _ = cancellationToken.UnsafeRegister(static state => ((AsyncAutoResetEvent)state!).Set(), wake);
        while (!cancellationToken.IsCancellationRequested)
        {
            if (Memory is not null && !await Memory.WaitForCapacityAsync(TimeSpan.MaxValue, cancellationToken))
                return;
            isScan = readsDisk || stream.NeedsScan || (isScan && stream.PostponedBytes > 0);

            // Yield to other queued work, because the previous iterations may have completed without waiting for a
            // write.
            if (isScan)
                await Task.Yield();
            if (readsDisk)
                await output.ReserveMemoryAsync(cancellationToken);
            else if (stream.PostponedBytes > 0)
                await output.ReserveMemoryAsync(stream.PostponedBytes, cancellationToken);
            bool more;
            using (isScan ? await ScanLimiter.AcquireAsync(cancellationToken) : default)
                more = RunIteration();
            if (stream.IsOverloaded)
                throw StatusMapping.ToException(StoreError.TooManyRequests);
            if (responses.Count == 0)
                output.Release();
            else if (!isAuthorized() || !await output.WriteAsync(responses, stream.PulledBytes, cancellationToken))
                return;
            if (!more)
                await wake.WaitAsync();
        }
    }

    public void Wake() => wake.Set();

    public void Dispose()
    {
        progressTimer?.Dispose();
        feed.Close(stream);
        ChargeWatchers();
        inbox.Writer.TryComplete();
        while (inbox.Reader.TryRead(out var left))
            Memory?.Add(-left.Bytes);
        output.Dispose();
    }

    /// <summary>Runs one iteration. Returns <c>true</c> if more work is available immediately.</summary>
    bool RunIteration()
    {
        var dequeuedBytes = 0L;
        while (requests.Count < MaxQueuedRequests && inbox.Reader.TryRead(out var received))
        {
            requests.Add(ToAction(received.Request, received.Denied));
            dequeuedBytes += received.Bytes;
        }
        if (progressDue)
        {
            progressDue = false;
            stream.TickProgress();
        }
        FollowTenant();
        feed.Synchronize(stream, requests);
        // Release the processed requests now, because an idle session may not run again for days.
        requests.Clear();
        ChargeWatchers();
        Memory?.Add(-dequeuedBytes);
        // The keyspace is read after the stream has advanced, so no event of a restore is ever delivered.
        var (isServed, tenant) = CurrentKeyspace();
        if (!isServed || (tenant is not null && tenant.Since != tenantSince))
        {
            readsDisk = false;
            stream.PullControlReplies(responses);
            return isServed || inbox.Reader.TryPeek(out _);
        }
        var history = feed.History;
        stream.SkipUnchanged(history);
        readsDisk = !output.HasMemoryPermit && stream.ReadsDisk(history);
        if (readsDisk)
            return true;
        output.ChooseScale(Memory?.HasSpare == true);
        var more = stream.Pull(history, responses, output.MaxPullBytes, isQuick: !isScan, output.Scale);
        ChargeWatchers();
        readsDisk = more && stream.ReadsDisk(history);
        return more || inbox.Reader.TryPeek(out _);
    }

    /// <summary>Cancels the existing watchers if the tenant has been restored since they were created.</summary>
    void FollowTenant()
    {
        if (CurrentKeyspace() is not (true, { } tenant) || tenant.Since == tenantSince)
            return;
        tenantSince = tenant.Since;
        output.Keyspace = tenant.Keyspace;
        var restored = new Revision(tenant.Record.Operation?.EndRevision ?? tenant.Record.CreatedRevision);
        requests.Insert(0, stream => stream.CancelAll(restored));
    }

    void ChargeWatchers()
    {
        WatcherAccount?.Resize(stream.WatcherBytes);
        WatchLimit?.Count(stream.WatcherCount);
    }

    /// <summary>Runs under the hub's lock, so concurrent streams cannot exceed the tenant's limit together.</summary>
    void Create(WatchStream stream, WatchSpec spec)
    {
        if (spec.Denied == StoreError.None && WatchLimit?.CanAddWatcher(stream.WatcherCount) == false)
            spec = spec with { Denied = StoreError.TenantWatchLimit };
        stream.Create(spec);
        WatchLimit?.Count(stream.WatcherCount);
    }

    Action<WatchStream> ToAction(WatchRequest request, StoreError denied)
    {
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                if (denied == StoreError.None && IsMemoryFull)
                    denied = StoreError.TooManyRequests;
                var spec = SpecOf(request.CreateRequest) with { Denied = denied };
                if (spec.ProgressNotify)
                    StartProgressTimer();
                return stream => Create(stream, spec);
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                var id = request.CancelRequest.WatchId;
                return stream => stream.Cancel(id);
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                return static stream => stream.RequestProgress();
            default:
                // As in etcd, ignore unknown request types, which a later API version may add.
                return static _ => { };
        }
    }

    /// <summary>
    /// Estimates the memory of a request. A filter occupies one byte on the wire but up to eight bytes in memory.
    /// </summary>
    static long BytesOf(WatchRequest request) =>
        request.CalculateSize() + 8L * (request.CreateRequest?.Filters.Count ?? 0);

    static WatchSpec SpecOf(WatchCreateRequest request)
    {
        var filter = WatchFilter.None;
        foreach (var filterType in request.Filters)
        {
            filter |= filterType switch
            {
                WatchCreateRequest.Types.FilterType.Noput => WatchFilter.NoPut,
                WatchCreateRequest.Types.FilterType.Nodelete => WatchFilter.NoDelete,
                _ => WatchFilter.None,
            };
        }
        return new(WatchRange.Create(request.Key.Span, request.RangeEnd.Span), request.StartRevision, request.WatchId)
        {
            Filter = filter,
            PrevKv = request.PrevKv,
            Fragment = request.Fragment,
            ProgressNotify = request.ProgressNotify,
        };
    }

    /// <summary>
    /// Starts the progress timer with up to 10% jitter, so that streams that were opened together do not all send
    /// notifications at the same time.
    /// </summary>
    void StartProgressTimer()
    {
        if (progressTimer is not null)
            return;
        var period = progressInterval * (1 + Random.Shared.NextDouble() / 10);
        progressTimer = time.CreateTimer(static state => ((WatchSession)state!).TickProgress(), this, period, period);
    }

    void TickProgress()
    {
        progressDue = true;
        wake.Set();
    }
}
