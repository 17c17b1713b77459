using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Watches a range on the leader and counts the events. It does not decode them, because the garbage collections would
/// delay the writers in this process.
/// </summary>
sealed class EventCounter : IStreamHandler, IDisposable
{
    static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);

    readonly Http2Connection connection;
    readonly Poller poller;
    readonly MessageAssembler assembler = new();
    bool created;
    int events;

    public EventCounter(Target target, ByteString key, ByteString rangeEnd)
    {
        var server = new IPEndPoint(IPAddress.Loopback, target.Leader.ClientPort);
        connection = new(server, "/etcdserverpb.Watch/Watch", this, certificates: target.Cluster.Certificates);
        poller = new([connection]);
        var request = new WatchRequest
        {
            CreateRequest = new() { Key = key, RangeEnd = rangeEnd },
        };
        byte[] body = [.. new byte[GrpcFraming.PrefixSize], .. request.ToByteArray()];
        GrpcFraming.WritePrefix(body, body.Length - GrpcFraming.PrefixSize);
        connection.TryOpen(0, body, endStream: false);
        PollUntil(() => created, CancellationToken.None);
    }

    /// <summary>Runs an operation, and receives the expected number of events on a dedicated thread.</summary>
    /// <exception cref="TimeoutException">The events did not arrive within a minute.</exception>
    public async Task ReceiveDuringAsync(Func<Task> act, int expected, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var receiving = Task.Factory.StartNew(
            () => PollUntil(() => events >= expected, end.Token),
            end.Token,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        try
        {
            await act();
            await receiving;
        }
        finally
        {
            // The thread must have stopped before the connection is disposed.
            await end.CancelAsync();
            await receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Received(int tag, ReadOnlySpan<byte> body) => assembler.Append(body, Count);

    public void Ended(int tag, bool reset) => throw new IOException("The server closed a watch stream.");

    public void Dispose() => connection.Dispose();

    void Count(ReadOnlySpan<byte> message)
    {
        for (var response = new ProtobufReader(message); response.Next(); )
        {
            created |= response.Field == WatchResponse.CreatedFieldNumber;
            if (response.Field == WatchResponse.EventsFieldNumber)
                events++;
        }
    }

    void PollUntil(Func<bool> condition, CancellationToken cancellationToken)
    {
        for (var started = Stopwatch.StartNew(); !condition(); poller.Poll(timeoutMilliseconds: 20))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (started.Elapsed > Limit)
                throw new TimeoutException($"A watcher received only {events:N0} events within a minute.");
        }
    }
}
