using System.Diagnostics;
using System.Net;

namespace Benchmarks;

/// <summary>
/// Measures the fan-out of events to many watchers of one key. As in etcd's client, the watchers are multiplexed over a
/// few connections, each with one watch stream.
/// A writer sends its next put only after its previous put has reached every watcher. A server therefore cannot build
/// up a backlog of undelivered events, but it can batch events if there are several writers. Latency is the time from
/// sending a put until the last watcher receives the event.
/// </summary>
sealed class WatchFanOut : IStreamHandler, IDisposable
{
    const int RecentRevisions = 1024;
    static readonly byte[] Key = Keys.Create("watched", 0);
    static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(10);

    readonly int watchers;
    readonly Http2Connection[] connections;
    readonly Http2Connection writerConnection;
    readonly MessageAssembler[] assemblers;
    readonly Writer[] writers;
    readonly Poller poller;
    readonly byte[] request = new byte[4096];
    readonly byte[] value = Keys.Value(new Random(5));

    // These arrays are indexed by the revision modulo the array length. For each revision, they record how many
    // watchers have received it and which writer created it.
    readonly int[] delivered = new int[RecentRevisions];
    readonly Writer?[] owners = new Writer?[RecentRevisions];
    Histogram latency = new();
    int created;
    long events;
    bool issuing;
    bool measuring;

    public WatchFanOut(
        IPEndPoint server,
        ClusterCertificates? certificates,
        int watchers,
        int connectionCount,
        int writerCount
    )
    {
        this.watchers = watchers;
        var watching = Enumerable
            .Range(0, connectionCount)
            .Select(_ => new Http2Connection(server, "/etcdserverpb.Watch/Watch", this, certificates: certificates))
            .ToArray();
        writerConnection = new Http2Connection(server, "/etcdserverpb.KV/Put", this, certificates: certificates);
        connections = [.. watching, writerConnection];
        poller = new Poller(connections);
        assemblers = [.. watching.Select(_ => new MessageAssembler())];
        writers = [.. Enumerable.Range(0, writerCount).Select(n => new Writer(connectionCount + n))];
        for (var connection = 0; connection < connectionCount; connection++)
            OpenWatches(connection, watchers / connectionCount);
        RunUntil(() => created == watchers, StepTimeout, "not all watches were created");
    }

    /// <inheritdoc cref="LoadLoop.Run"/>
    public LoadResult Run(TimeSpan ramp, TimeSpan measured, Action onMeasureStart, Action onMeasureEnd)
    {
        (latency, measuring, issuing) = (new Histogram(), false, true);
        foreach (var writer in writers)
            Put(writer);
        RunFor(ramp);
        onMeasureStart();
        (measuring, events) = (true, 0);
        var started = Stopwatch.GetTimestamp();
        RunFor(measured);
        var elapsed = Stopwatch.GetElapsedTime(started);
        onMeasureEnd();
        var delivering = events;
        (measuring, issuing) = (false, false);
        RunUntil(() => writers.All(w => !w.Outstanding), StepTimeout, "a put did not reach every watcher");
        return new LoadResult(delivering, 0, elapsed, latency);
    }

    public void Received(int tag, ReadOnlySpan<byte> body)
    {
        if (tag < assemblers.Length)
            assemblers[tag].Append(body, HandleWatchResponse);
        else
            writers[tag - assemblers.Length].Response.Append(body, message => HandlePutResponse(tag, message));
    }

    public void Ended(int tag, bool reset)
    {
        if (tag < assemblers.Length)
            throw new IOException("The server closed a watch stream.");
        // The next put may be sent before the trailers of the previous one arrive, so responses are counted instead of
        // being tracked with a flag.
        var writer = writers[tag - assemblers.Length];
        if (reset || ++writer.Ended > writer.ResponseCount)
            throw new IOException("A put to the watched key failed.");
    }

    public void Dispose()
    {
        foreach (var connection in connections)
            connection.Dispose();
    }

    void OpenWatches(int connection, int count)
    {
        var create = new ProtobufWriter(request.AsSpan(1024));
        create.Bytes(1, Key);
        var message = new ProtobufWriter(request.AsSpan(512));
        message.Bytes(1, request.AsSpan(1024, create.Length));
        var framed = new byte[GrpcFraming.PrefixSize + message.Length];
        GrpcFraming.WritePrefix(framed, message.Length);
        request.AsSpan(512, message.Length).CopyTo(framed.AsSpan(GrpcFraming.PrefixSize));
        connections[connection]
            .TryOpen(connection, [.. Enumerable.Repeat(framed, count).SelectMany(bytes => bytes)], endStream: false);
        connections[connection].Flush();
    }

    void Put(Writer writer)
    {
        var message = new ProtobufWriter(request.AsSpan(GrpcFraming.PrefixSize));
        message.Bytes(1, Key);
        message.Bytes(2, value);
        GrpcFraming.WritePrefix(request, message.Length);
        (writer.Outstanding, writer.StartedAt) = (true, Stopwatch.GetTimestamp());
        if (
            !writerConnection.TryOpen(
                writer.Tag,
                request.AsSpan(0, GrpcFraming.PrefixSize + message.Length),
                endStream: true
            )
        )
            throw new IOException("The server's flow control window is too small for 16 small puts.");
        writerConnection.Flush();
    }

    void HandleWatchResponse(ReadOnlySpan<byte> message)
    {
        var response = new ProtobufReader(message);
        while (response.Next())
        {
            if (response.Field == 3 && response.Number != 0)
                created++;
            else if (response.Field == 11)
                HandleEvent(response.Content);
        }
    }

    void HandleEvent(ReadOnlySpan<byte> content)
    {
        events++;
        var index = (int)(ModRevision(content) % RecentRevisions);
        if (++delivered[index] == watchers)
            FinishIfDone(index);
    }

    static long ModRevision(ReadOnlySpan<byte> content)
    {
        var inEvent = new ProtobufReader(content);
        while (inEvent.Next())
        {
            if (inEvent.Field != 2)
                continue;
            var keyValue = new ProtobufReader(inEvent.Content);
            while (keyValue.Next())
            {
                if (keyValue.Field == 3)
                    return (long)keyValue.Number;
            }
        }
        throw new IOException("A watch event has no mod_revision.");
    }

    void HandlePutResponse(int tag, ReadOnlySpan<byte> message)
    {
        var writer = writers[tag - assemblers.Length];
        long revision = 0;
        var response = new ProtobufReader(message);
        while (response.Next())
        {
            if (response.Field != 1)
                continue;
            var header = new ProtobufReader(response.Content);
            while (header.Next())
            {
                if (header.Field == 3)
                    revision = (long)header.Number;
            }
        }
        writer.ResponseCount++;
        var index = (int)(revision % RecentRevisions);
        owners[index] = writer;
        FinishIfDone(index);
    }

    /// <summary>
    /// Completes a put once its response has arrived and the last watcher has received its event. These can happen in
    /// either order.
    /// </summary>
    void FinishIfDone(int index)
    {
        if (delivered[index] < watchers || owners[index] is not { } writer)
            return;
        delivered[index] = 0;
        owners[index] = null;
        writer.Outstanding = false;
        if (measuring)
            latency.Record(Histogram.NanosecondsSince(writer.StartedAt));
        if (issuing)
            Put(writer);
    }

    void RunFor(TimeSpan duration)
    {
        var end = Stopwatch.GetTimestamp() + (long)(duration.TotalSeconds * Stopwatch.Frequency);
        while (Stopwatch.GetTimestamp() < end)
            poller.Poll(timeoutMilliseconds: 20);
    }

    void RunUntil(Func<bool> condition, TimeSpan timeout, string failureMessage)
    {
        var started = Stopwatch.GetTimestamp();
        while (!condition())
        {
            if (Stopwatch.GetElapsedTime(started) > timeout)
                throw new TimeoutException($"Watch fan-out: {failureMessage} within {timeout.TotalSeconds} s.");
            poller.Poll(timeoutMilliseconds: 20);
        }
    }

    sealed class Writer(int tag)
    {
        public readonly int Tag = tag;
        public readonly MessageAssembler Response = new();
        public long ResponseCount;
        public long Ended;
        public bool Outstanding;
        public long StartedAt;
    }
}
