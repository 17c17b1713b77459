using System.Threading.Channels;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;

namespace Store.Api.Watches;

/// <summary>
/// One client stream from its first request to its end. A single task takes turns: apply what the client has asked,
/// pull what is to be said, write it. A client that does not read holds up its own turns and nothing else.
/// </summary>
sealed class WatchSession : IDisposable
{
    /// <summary>Requests that wait while the client does not read its answers; then its requests are not read
    /// either.</summary>
    const int RequestsMax = 64;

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
    )>(new BoundedChannelOptions(RequestsMax) { SingleReader = true, SingleWriter = true });
    readonly List<Action<WatchStream>> requests = new(1);
    readonly List<WatchAnswer> answers = new(1);
    ITimer? progressTimer;
    long chargedBytes;
    volatile bool progressDue;

    /// <summary>The next events are not in memory.</summary>
    bool readsDisk;

    /// <param name="isAuthorized">Checked before each write. If it returns false, the session ends.</param>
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

    /// <summary>Where each turn waits, so that a client with thousands of streams is served like any other.</summary>
    public ClientLimiter Limiter { get; init; }

    /// <summary>The same of turns that read events from the disk.</summary>
    public ClientLimiter DiskLimiter { get; init; }

    /// <summary>Is charged for the watchers, and for requests that wait to become watchers. Null: no limit.</summary>
    public ConnectionMemory? Memory { get; init; }

    bool IsMemoryFull => Memory?.HasRoom(MemoryUse.LongLived) == false;

    /// <summary>Takes a request of the client; waits while too many are not worked off.</summary>
    /// <param name="denied">Why the client may not create the watcher; None when it may.</param>
    public async ValueTask ReceiveAsync(WatchRequest request, StoreError denied, CancellationToken cancellationToken)
    {
        if (request.CreateRequest is { } create)
        {
            if (denied == StoreError.None && IsMemoryFull)
                denied = StoreError.TooManyRequests;
            // Its keys may be long, and are not needed for the refusal. That may wait for as long as the client likes.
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

    /// <summary>Runs until the client is gone or the token is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var _ = cancellationToken.UnsafeRegister(static state => ((AsyncAutoResetEvent)state!).Set(), wake);
        while (!cancellationToken.IsCancellationRequested)
        {
            if (Memory is not null && !await Memory.WaitForRoomAsync(TimeSpan.MaxValue, cancellationToken))
                return;
            var limiter = Limiter;
            if (readsDisk)
            {
                // Whatever is waiting for a thread comes first: the turns before may have found nothing to write.
                await Task.Yield();
                await output.HoldAsync(cancellationToken);
                limiter = DiskLimiter;
            }
            else if (stream.PostponedBytes > 0)
                await output.HoldAsync(stream.PostponedBytes, cancellationToken);
            bool more;
            using (await limiter.AcquireAsync(cancellationToken))
                more = Turn();
            if (stream.IsOverloaded)
                throw StatusMapping.ToException(StoreError.TooManyRequests);
            if (answers.Count == 0)
                output.Release();
            else if (!isAuthorized() || !await output.WriteAsync(answers, stream.PulledBytes, cancellationToken))
                return;
            if (!more)
                await wake.WaitAsync();
        }
    }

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

    /// <summary>True: there is more to do at once.</summary>
    bool Turn()
    {
        var waited = 0L;
        while (requests.Count < RequestsMax && inbox.Reader.TryRead(out var received))
        {
            requests.Add(ToAction(received.Request, received.Denied));
            waited += received.Bytes;
        }
        if (progressDue)
        {
            progressDue = false;
            stream.TickProgress();
        }
        feed.Take(stream, requests);
        // The next turn may be days away.
        requests.Clear();
        ChargeWatchers();
        Memory?.Add(-waited);
        var history = feed.History;
        readsDisk = !output.HoldsMemory && stream.ReadsDisk(history);
        if (readsDisk)
            return true;
        var more = stream.Pull(history, answers, output.HoldsMemory ? long.MaxValue : WatchOutput.SmallPieceBytes);
        readsDisk = more && stream.ReadsDisk(history);
        return more || inbox.Reader.TryPeek(out _);
    }

    void ChargeWatchers()
    {
        Memory?.Add(stream.WatcherBytes - chargedBytes);
        chargedBytes = stream.WatcherBytes;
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
                return stream => stream.Create(spec);
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                var id = request.CancelRequest.WatchId;
                return stream => stream.Cancel(id);
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                return static stream => stream.RequestProgress();
            default:
                // As etcd: what a later version may ask is passed over.
                return static _ => { };
        }
    }

    /// <summary>A filter is a byte in the message, and up to eight in memory.</summary>
    static long BytesOf(WatchRequest request) =>
        request.CalculateSize() + 8L * (request.CreateRequest?.Filters.Count ?? 0);

    static WatchSpec SpecOf(WatchCreateRequest request)
    {
        var filter = WatchFilter.None;
        foreach (var unwanted in request.Filters)
        {
            filter |= unwanted switch
            {
                WatchCreateRequest.Types.FilterType.Noput => WatchFilter.NoPut,
                WatchCreateRequest.Types.FilterType.Nodelete => WatchFilter.NoDelete,
                _ => WatchFilter.None,
            };
        }
        return new(WatchRange.Of(request.Key.Span, request.RangeEnd.Span), request.StartRevision, request.WatchId)
        {
            Filter = filter,
            PrevKv = request.PrevKv,
            Fragment = request.Fragment,
            ProgressNotify = request.ProgressNotify,
        };
    }

    /// <summary>Up to a tenth longer than asked, so that streams opened together do not all speak at once.</summary>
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
