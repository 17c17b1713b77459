using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;

namespace Benchmarks;

/// <summary>Writes to etcd ten times per second, and measures when each write reaches its shadow.</summary>
/// <param name="source">The member of etcd that the shadow follows.</param>
sealed class LagProbe(MemberProcess leader, MemberProcess source, MemberProcess shadow)
{
    static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(100),
        PollInterval = TimeSpan.FromMilliseconds(25);

    static readonly ByteString Key = ByteString.CopyFromUtf8("lag");

    readonly ConcurrentDictionary<long, long> toShadow = [],
        toWatch = [];
    long watchedRevision;

    /// <summary>From etcd's response to the first poll that found the revision, so it includes the polling.</summary>
    public Histogram Lag { get; } = new();

    /// <summary>The same for a watch of one key on the source, which no client of that member can outrun.</summary>
    public Histogram WatchLag { get; } = new();

    public static async Task<LinkStatus?> LinkAsync(MemberProcess shadow, CancellationToken stop) =>
        (
            await new ReplicationService.ReplicationServiceClient(shadow.Channel).StatusAsync(
                new(),
                cancellationToken: stop
            )
        ).Cluster;

    public async Task RunAsync(CancellationToken stop)
    {
        var observing = Task.WhenAny(
            WatchAsync(stop),
            PollAsync(toWatch, WatchLag, () => Task.FromResult(Volatile.Read(ref watchedRevision)), stop),
            PollAsync(toShadow, Lag, async () => (await LinkAsync(shadow, stop))!.Progress.Revision, stop)
        );
        using var timer = new PeriodicTimer(WriteInterval);
        // The writes overlap, so that a stall does not reduce the number of samples that it affects.
        while (!observing.IsCompleted && await timer.WaitForNextTickAsync(stop))
            _ = WriteAsync(stop);
        await await observing;
    }

    static async Task PollAsync(
        ConcurrentDictionary<long, long> acknowledged,
        Histogram lag,
        Func<Task<long>> readRevision,
        CancellationToken stop
    )
    {
        using var timer = new PeriodicTimer(PollInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var reached = await readRevision();
            foreach (var revision in acknowledged.Keys)
                if (revision <= reached && acknowledged.TryRemove(revision, out var timestamp))
                    lag.Record(Histogram.NanosecondsSince(timestamp));
        }
    }

    async Task WriteAsync(CancellationToken stop)
    {
        var response = await new KV.KVClient(leader.Channel).PutAsync(new() { Key = Key }, cancellationToken: stop);
        toShadow[response.Header.Revision] = toWatch[response.Header.Revision] = Stopwatch.GetTimestamp();
    }

    async Task WatchAsync(CancellationToken stop)
    {
        using var watch = new Watch.WatchClient(source.Channel).Watch(cancellationToken: stop);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key } }, stop);
        await foreach (var response in watch.ResponseStream.ReadAllAsync(stop))
            if (response.Events is [.., var latest])
                Volatile.Write(ref watchedRevision, latest.Kv.ModRevision);
    }
}
