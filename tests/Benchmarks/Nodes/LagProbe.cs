using System.Diagnostics;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;

namespace Benchmarks;

/// <summary>Writes to etcd ten times per second, and measures when each write reaches its shadow.</summary>
/// <param name="shadow">The shadow, or <c>null</c> to send only the writes.</param>
sealed class LagProbe(MemberProcess etcd, MemberProcess? shadow)
{
    static readonly TimeSpan WriteInterval = TimeSpan.FromMilliseconds(100),
        PollInterval = TimeSpan.FromMilliseconds(25);

    readonly PriorityQueue<long, long> acknowledged = new();
    readonly Lock gate = new();

    /// <summary>From etcd's response to the first poll that found the revision, so it includes the polling.</summary>
    public Histogram Lag { get; } = new();

    /// <summary>The lag in the shadow's status, which also includes the time that etcd takes to respond.</summary>
    public Histogram Reported { get; } = new();

    public static async Task<LinkStatus?> LinkAsync(MemberProcess shadow, CancellationToken stop) =>
        (
            await new ReplicationService.ReplicationServiceClient(shadow.Channel).StatusAsync(
                new(),
                cancellationToken: stop
            )
        ).Cluster;

    public async Task RunAsync(CancellationToken stop)
    {
        var polling = shadow is null ? Task.CompletedTask : PollAsync(shadow, stop);
        using var timer = new PeriodicTimer(WriteInterval);
        // The writes overlap, so that a stall does not reduce the number of samples that it affects.
        while (!polling.IsFaulted && await timer.WaitForNextTickAsync(stop))
            _ = WriteAsync(stop);
        await polling;
    }

    async Task WriteAsync(CancellationToken stop)
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8("lag") };
        var response = await new KV.KVClient(etcd.Channel).PutAsync(request, cancellationToken: stop);
        lock (gate)
            acknowledged.Enqueue(Stopwatch.GetTimestamp(), response.Header.Revision);
    }

    async Task PollAsync(MemberProcess member, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(PollInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var link = (await LinkAsync(member, stop))!;
            Reported.Record(link.LagMs * 1_000_000);
            lock (gate)
                while (acknowledged.TryPeek(out _, out var revision) && revision <= link.Progress.Revision)
                    Lag.Record(Histogram.NanosecondsSince(acknowledged.Dequeue()));
        }
    }
}
