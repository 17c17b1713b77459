using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Runs continuous client load against a set of members. For each member, one client keeps its connection open, a
/// second client reconnects after every two requests, and a third runs a long-lived watch. Any error fails the test.
/// </summary>
sealed class SteadyLoad : IAsyncDisposable
{
    const string Prefix = "load/";
    static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(20);

    readonly CancellationTokenSource stopping;
    readonly List<Task> workers = [];
    readonly List<Watcher> watchers = [];
    readonly long[] rounds;

    SteadyLoad(int workers, CancellationToken cancellationToken)
    {
        rounds = new long[workers];
        stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    }

    public static async Task<SteadyLoad> StartAsync(
        IEnumerable<MemberProcess> members,
        CancellationToken cancellationToken
    )
    {
        var targets = members.ToList();
        var load = new SteadyLoad(2 * targets.Count, cancellationToken);
        foreach (var member in targets)
            load.watchers.Add(await Watcher.OpenAsync(member, cancellationToken));
        foreach (var (n, member) in targets.SelectMany(member => new[] { member, member }).Index())
            load.workers.Add(Task.Run(() => load.RunClientAsync(n, member, keep: n % 2 == 0), cancellationToken));
        return load;
    }

    /// <summary>Waits until every client has started and completed a new round of requests.</summary>
    public async Task WaitForAllClientsAsync()
    {
        var before = rounds.Select((_, n) => Interlocked.Read(ref rounds[n])).ToArray();
        await Wait.UntilAsync(
            () =>
                workers.Any(worker => worker.IsFaulted)
                || !before.Where((count, n) => Interlocked.Read(ref rounds[n]) < count + 2).Any(),
            StepTimeout,
            "every client makes progress"
        );
        await Task.WhenAll(workers.Where(worker => worker.IsFaulted));
    }

    /// <returns>
    /// The number of completed writes, the number of completed reads, and the number of events that each watch
    /// received. The number of events equals the number of writes.
    /// </returns>
    public async Task<(long Writes, long Reads, long Seen)> StopAsync()
    {
        await stopping.CancelAsync();
        await Task.WhenAll(workers);
        var total = rounds.Sum();
        foreach (var watcher in watchers)
            await watcher.AssertEventCountAsync(total);
        return (total, total, total);
    }

    async Task RunClientAsync(int n, MemberProcess member, bool keep)
    {
        using var kept = member.NewChannel();
        var key = ByteString.CopyFromUtf8($"{Prefix}{n}");
        while (!stopping.IsCancellationRequested)
        {
            using var fresh = keep ? null : member.NewChannel();
            var kv = new KV.KVClient(fresh ?? kept);
            var put = await kv.PutAsync(
                new PutRequest { Key = key },
                deadline: DateTime.UtcNow.AddSeconds(10),
                cancellationToken: CancellationToken.None
            );
            var range = await kv.RangeAsync(
                new RangeRequest { Key = key },
                deadline: DateTime.UtcNow.AddSeconds(10),
                cancellationToken: CancellationToken.None
            );
            Assert.Equal(put.Header.Revision, range.Kvs.Single().ModRevision);
            Interlocked.Increment(ref rounds[n]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await Task.WhenAll(workers).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        foreach (var watcher in watchers)
            await watcher.DisposeAsync();
        stopping.Dispose();
    }

    /// <summary>Uses a dedicated connection to watch all keys that the clients write.</summary>
    sealed class Watcher : IAsyncDisposable
    {
        readonly Grpc.Net.Client.GrpcChannel channel;
        readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call;
        readonly Task reading;
        long seen;

        Watcher(Grpc.Net.Client.GrpcChannel channel, AsyncDuplexStreamingCall<WatchRequest, WatchResponse> call)
        {
            (this.channel, this.call) = (channel, call);
            reading = ReadAsync();
        }

        public static async Task<Watcher> OpenAsync(MemberProcess member, CancellationToken cancellationToken)
        {
            var channel = member.NewChannel();
            var call = new Watch.WatchClient(channel).Watch(cancellationToken: CancellationToken.None);
            var create = new WatchCreateRequest
            {
                Key = ByteString.CopyFromUtf8(Prefix),
                RangeEnd = ByteString.CopyFromUtf8(Prefix[..^1] + "0"),
            };
            await call.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create }, cancellationToken);
            Assert.True(await call.ResponseStream.MoveNext(cancellationToken) && call.ResponseStream.Current.Created);
            return new(channel, call);
        }

        public async Task AssertEventCountAsync(long count)
        {
            await Wait.UntilAsync(() => Interlocked.Read(ref seen) >= count || reading.IsCompleted, StepTimeout);
            Assert.Equal(count, Interlocked.Read(ref seen));
            if (reading.IsCompleted)
                await reading;
        }

        async Task ReadAsync()
        {
            while (await call.ResponseStream.MoveNext(CancellationToken.None))
                Interlocked.Add(ref seen, call.ResponseStream.Current.Events.Count);
        }

        public async ValueTask DisposeAsync()
        {
            call.Dispose();
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            channel.Dispose();
        }
    }
}
