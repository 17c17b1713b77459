using System.Diagnostics;
using System.Net;

namespace Testing.Load;

/// <summary>The result of one load measurement.</summary>
/// <param name="Succeeded">The number of calls that succeeded during the measurement period.</param>
/// <param name="Failed">
/// The number of calls that failed in any phase of the run. A call fails if it receives no response or if the workload
/// rejects the response.
/// </param>
public sealed record LoadResult(long Succeeded, long Failed, TimeSpan Elapsed, Histogram Latency)
{
    /// <summary>The longest interval without a successful response.</summary>
    public TimeSpan LongestPause { get; init; }

    public double PerSecond => Succeeded / Elapsed.TotalSeconds;
}

/// <summary>
/// A closed-loop load generator. Each slot represents one request in flight and sends its next request as soon as it
/// receives the previous response. One thread drives all connections. A successful unary gRPC call returns exactly one
/// message and a failed call returns none, so trailers do not need to be decoded.
/// </summary>
public sealed class LoadLoop : IStreamHandler, IDisposable
{
    static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(10);

    readonly IWorkload workload;
    readonly Http2Connection[] connections;
    readonly Poller poller;
    readonly Slot[] slots;
    readonly Queue<int> postponed = new();
    readonly byte[] request = new byte[64 * 1024];
    Histogram latency = new();
    long failed;
    long lastResponse;
    long longestPause;
    bool measuring;
    bool issuing;
    int outstanding;
    long budget = long.MaxValue;

    /// <summary>The timestamp at which <see cref="PerSecond"/> allows the next request.</summary>
    long nextRequest;

    /// <summary>Opens the connections.</summary>
    /// <param name="servers">The servers across which the connections are distributed.</param>
    /// <param name="from">The local address to bind to, or <c>null</c> to let the operating system choose.</param>
    /// <param name="certificates">The cluster's certificates, or <c>null</c> for plaintext.</param>
    public LoadLoop(
        IReadOnlyList<IPEndPoint> servers,
        IWorkload workload,
        int connectionCount,
        int streamsPerConnection,
        IPAddress? from = null,
        ClusterCertificates? certificates = null
    )
    {
        this.workload = workload;
        connections =
        [
            .. Enumerable
                .Range(0, connectionCount)
                .Select(n => new Http2Connection(servers[n % servers.Count], workload.Path, this, from, certificates)),
        ];
        poller = new Poller(connections);
        slots = new Slot[connectionCount * streamsPerConnection];
        for (var i = 0; i < slots.Length; i++)
            slots[i] = new Slot(connections[i % connectionCount]);
    }

    /// <summary>The maximum request rate, or zero for no limit. Requests that a stall delayed are sent later.</summary>
    public double PerSecond { get; init; }

    /// <summary>
    /// Runs the load for the ramp-up period and then for the measurement period. The callbacks run at the start and end
    /// of the measurement period, so that the caller can sample CPU time.
    /// </summary>
    public LoadResult Run(TimeSpan ramp, TimeSpan measured, Action onMeasureStart, Action onMeasureEnd) =>
        RunWhile(ramp, elapsed => elapsed < measured, onMeasureStart, onMeasureEnd);

    /// <summary>
    /// Runs the load for the ramp-up period and then measures while <paramref name="shouldContinue"/> returns
    /// <c>true</c>.
    /// </summary>
    /// <param name="shouldContinue">Receives the elapsed measurement time.</param>
    public LoadResult RunWhile(
        TimeSpan ramp,
        Func<TimeSpan, bool> shouldContinue,
        Action onMeasureStart,
        Action onMeasureEnd
    )
    {
        (latency, failed, measuring, issuing) = (new Histogram(), 0, false, true);
        nextRequest = Stopwatch.GetTimestamp();
        for (var slot = 0; slot < slots.Length; slot++)
            Issue(slot);
        FlushAll();
        PollWhile(elapsed => elapsed < ramp);
        onMeasureStart();
        measuring = true;
        var started = Stopwatch.GetTimestamp();
        (lastResponse, longestPause) = (started, 0);
        PollWhile(shouldContinue);
        var elapsed = Stopwatch.GetElapsedTime(started);
        onMeasureEnd();
        measuring = false;
        Drain();
        return new(latency.Count, failed, elapsed, latency)
        {
            LongestPause = Stopwatch.GetElapsedTime(0, longestPause),
        };
    }

    /// <summary>Sends the given number of requests and waits for their responses.</summary>
    /// <exception cref="IOException">A request failed.</exception>
    public void Fill(int requests)
    {
        (failed, issuing, budget) = (0, true, requests);
        for (var slot = 0; slot < slots.Length; slot++)
            Issue(slot);
        FlushAll();
        while (outstanding > 0 || postponed.Count > 0)
            Poll();
        if (failed > 0)
            throw new IOException($"{failed} of {requests} requests to {workload.Path} failed.");
    }

    public void Received(int tag, ReadOnlySpan<byte> body)
    {
        ref var slot = ref slots[tag];
        if (slot.HeadCount < slot.Head.Length)
        {
            var taken = Math.Min(body.Length, slot.Head.Length - slot.HeadCount);
            body[..taken].CopyTo(slot.Head.AsSpan(slot.HeadCount));
            slot.HeadCount += taken;
        }
        slot.BodyBytes += body.Length;
    }

    public void Ended(int tag, bool reset)
    {
        ref var slot = ref slots[tag];
        outstanding--;
        var whole =
            !reset
            && slot.HeadCount >= GrpcFraming.PrefixSize
            && slot.BodyBytes == GrpcFraming.PrefixSize + GrpcFraming.MessageLength(slot.Head);
        if (
            whole
            && workload.Accept(
                tag,
                slot.Head.AsSpan(GrpcFraming.PrefixSize, slot.HeadCount - GrpcFraming.PrefixSize),
                slot.BodyBytes - GrpcFraming.PrefixSize
            )
        )
        {
            if (measuring)
                Record(slot.StartedAt);
        }
        else
        {
            failed++;
        }
        if (issuing)
            Issue(tag);
    }

    public void Dispose()
    {
        foreach (var connection in connections)
            connection.Dispose();
    }

    void Record(long started)
    {
        latency.Record(Histogram.NanosecondsSince(started));
        var now = Stopwatch.GetTimestamp();
        (lastResponse, longestPause) = (now, Math.Max(longestPause, now - lastResponse));
    }

    void PollWhile(Func<TimeSpan, bool> shouldContinue)
    {
        var started = Stopwatch.GetTimestamp();
        while (shouldContinue(Stopwatch.GetElapsedTime(started)))
            Poll();
    }

    void Poll()
    {
        poller.Poll(timeoutMilliseconds: PerSecond > 0 ? 1 : 20);
        for (var waiting = postponed.Count; waiting > 0; waiting--)
            Issue(postponed.Dequeue());
        FlushAll();
    }

    void Drain()
    {
        issuing = false;
        postponed.Clear();
        var started = Stopwatch.GetTimestamp();
        while (outstanding > 0 && Stopwatch.GetElapsedTime(started) < DrainTime)
            Poll();
        failed += outstanding;
        outstanding = 0;
    }

    void Issue(int tag)
    {
        if (budget == 0)
            return;
        if (PerSecond > 0 && Stopwatch.GetTimestamp() < nextRequest)
        {
            postponed.Enqueue(tag);
            return;
        }
        ref var slot = ref slots[tag];
        var length = GrpcFraming.PrefixSize + workload.Write(tag, request.AsSpan(GrpcFraming.PrefixSize));
        GrpcFraming.WritePrefix(request, length - GrpcFraming.PrefixSize);
        if (!slot.Connection.TryOpen(tag, request.AsSpan(0, length), endStream: true))
        {
            postponed.Enqueue(tag);
            return;
        }
        outstanding++;
        budget--;
        nextRequest += PerSecond > 0 ? (long)(Stopwatch.Frequency / PerSecond) : 0;
        (slot.HeadCount, slot.BodyBytes, slot.StartedAt) = (0, 0, Stopwatch.GetTimestamp());
    }

    void FlushAll()
    {
        foreach (var connection in connections)
        {
            if (connection.HasPendingWrites)
                connection.Flush();
        }
    }

    struct Slot(Http2Connection connection)
    {
        // The first bytes of the response. The buffer is large enough for the response header and the revisions of the
        // first key-value pair. The remaining bytes of the body are counted but not stored.
        public readonly byte[] Head = new byte[512];
        public readonly Http2Connection Connection = connection;
        public int HeadCount;
        public int BodyBytes;
        public long StartedAt;
    }
}
