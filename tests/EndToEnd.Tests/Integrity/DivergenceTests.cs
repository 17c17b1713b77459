using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Changes a value on one of three members while keeping all checksums on its disk valid. The cluster must detect the
/// divergence, and the member must stop serving and be rebuilt automatically.
/// </summary>
public sealed class DivergenceTests
{
    /// <summary>
    /// The number of writes that is needed for a graceful shutdown to flush the data to the state files. If the data
    /// existed only in the WAL, replaying the WAL would undo the modification.
    /// </summary>
    const int WritesUntilFlushed = 1_500;

    static readonly TimeSpan RebuildTimeout = TimeSpan.FromMinutes(3);

    /// <summary>
    /// The member rejects requests, so that its clients and their watches fail over to another member.
    /// </summary>
    [Fact]
    public async Task A_diverged_member_stops_serving_and_is_rebuilt()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, cancellationToken);
        await WriteAsync(cluster[0], cancellationToken);
        var victim = await PickFollowerAsync(cluster, cancellationToken);
        await EditAsync(victim, cancellationToken);

        using var seen = new Observer(victim);
        // So far, all members have applied the same changes. This transaction compares the modified value, so the
        // victim executes a different branch than the other members.
        await RunDivergingTxnAsync(cluster.Members.First(member => member != victim), cancellationToken);
        await WaitForRebuildAsync(victim, cancellationToken);
        await seen.StopAsync();

        const string RebuildingError =
            "Unavailable: etcdserver: this member's database is corrupt and is being rebuilt; use another member";
        Assert.Contains(seen.Puts, error => error.Contains("is being rebuilt", StringComparison.Ordinal));
        Assert.Contains(RebuildingError, seen.Ranges);
        Assert.Equal(RebuildingError, seen.WatchError);
        Assert.Contains(seen.Probes, probe =>
            probe.Contains("[-]data_corruption failed: alarm activated: CORRUPT", StringComparison.Ordinal)
        );
        Assert.Contains("/Diverged\"", victim.Log(), StringComparison.Ordinal);
        Assert.Contains("installed snapshot", victim.Log(), StringComparison.Ordinal);
        foreach (var member in cluster.Members)
        {
            Assert.Equal("right", await ValueAsync(member, "edited", cancellationToken));
            Assert.Equal("yes", await ValueAsync(member, "branch", cancellationToken));
        }

        await AssertHashesMatchAsync(cluster, cancellationToken);
    }

    [Fact]
    [Soak(Shard.Integrity)]
    public async Task A_leader_that_diverges_from_the_majority_steps_down_and_is_rebuilt()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, cancellationToken);
        await WriteAsync(cluster[0], cancellationToken);
        var victim = await PickFollowerAsync(cluster, cancellationToken);
        await EditAsync(victim, cancellationToken);
        var id = (await victim.StatusAsync(cancellationToken)).Header.MemberId;
        var leader = await cluster.LeaderAsync(cancellationToken);
        await new Maintenance.MaintenanceClient(leader.Channel).MoveLeaderAsync(
            new MoveLeaderRequest { TargetID = id },
            cancellationToken: cancellationToken
        );

        await RunDivergingTxnAsync(victim, cancellationToken);
        await WaitForRebuildAsync(victim, cancellationToken);

        Assert.NotEqual(victim, await cluster.LeaderAsync(cancellationToken));
        Assert.Equal("yes", await ValueAsync(victim, "branch", cancellationToken));
        await AssertHashesMatchAsync(cluster, cancellationToken);
    }

    [Theory]
    [Soak(Shard.Integrity)]
    [InlineData("--corrupt-check-time=1s")]
    [InlineData("--feature-gates=InitialCorruptCheck=true")]
    [InlineData("--feature-gates=CompactHashCheck=true", "--compact-hash-check-time=1s")]
    public async Task Full_hash_checks_detect_data_that_was_modified_on_disk(params string[] flags)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, cancellationToken, null, flags);
        await WriteAsync(cluster[0], cancellationToken);
        var victim = await PickFollowerAsync(cluster, cancellationToken);
        await EditAsync(victim, cancellationToken);
        var other = cluster.Members.First(member => member != victim);
        await new KV.KVClient(other.Channel).CompactAsync(
            new CompactionRequest { Revision = 1000 },
            cancellationToken: cancellationToken
        );

        await WaitForRebuildAsync(victim, cancellationToken);
        Assert.Equal("right", await ValueAsync(victim, "edited", cancellationToken));
        await AssertHashesMatchAsync(cluster, cancellationToken);
    }

    static async Task WriteAsync(MemberProcess member, CancellationToken cancellationToken)
    {
        var kv = new KV.KVClient(member.Channel);
        await PutAsync(kv, "edited", "right", cancellationToken);
        const int BatchSize = 250;
        for (var n = 0; n < WritesUntilFlushed; n += BatchSize)
        {
            await Task.WhenAll(
                Enumerable.Range(n, BatchSize).Select(i => PutAsync(kv, $"k{i % 500}", "v", cancellationToken))
            );
        }
    }

    static async Task PutAsync(KV.KVClient kv, string key, string value, CancellationToken cancellationToken) =>
        await kv.PutAsync(
            new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) },
            cancellationToken: cancellationToken
        );

    static async Task<MemberProcess> PickFollowerAsync(LoopbackCluster cluster, CancellationToken cancellationToken)
    {
        var leader = await cluster.LeaderAsync(cancellationToken);
        return cluster.Members.First(member => member != leader);
    }

    /// <summary>
    /// Stops the member, changes a value in its files while keeping all checksums valid, and restarts it.
    /// </summary>
    static async Task EditAsync(MemberProcess victim, CancellationToken cancellationToken)
    {
        await victim.StopAsync();
        OfflineState.Replace(victim.DataDirectory, "right"u8, "wrong"u8);
        victim.Start();
        await victim.WaitUntilReadyAsync(cancellationToken);
    }

    static async Task RunDivergingTxnAsync(MemberProcess member, CancellationToken cancellationToken)
    {
        static RequestOp Put(string value) =>
            new()
            {
                RequestPut = new PutRequest
                {
                    Key = ByteString.CopyFromUtf8("branch"),
                    Value = ByteString.CopyFromUtf8(value),
                },
            };
        var txn = new TxnRequest
        {
            Compare =
            {
                new Compare
                {
                    Key = ByteString.CopyFromUtf8("edited"),
                    Target = Compare.Types.CompareTarget.Value,
                    Value = ByteString.CopyFromUtf8("right"),
                },
            },
            Success = { Put("yes") },
            Failure = { Put("no") },
        };
        await new KV.KVClient(member.Channel).TxnAsync(txn, cancellationToken: cancellationToken);
    }

    /// <summary>Waits until the member has logged that its CORRUPT alarm was cleared and no alarms remain.</summary>
    static Task WaitForRebuildAsync(MemberProcess victim, CancellationToken cancellationToken)
    {
        var maintenance = new Maintenance.MaintenanceClient(victim.Channel);
        return Wait.UntilAsync(IsRebuiltAsync, RebuildTimeout, $"the rebuild of {victim.Name}");

        async Task<bool> IsRebuiltAsync() =>
            victim.Log().Contains("/CorruptAlarmCleared\"", StringComparison.Ordinal)
            && (await maintenance.AlarmAsync(new(), cancellationToken: cancellationToken)).Alarms.Count == 0;
    }

    static async Task<string> ValueAsync(MemberProcess member, string key, CancellationToken cancellationToken) =>
        (
            await new KV.KVClient(member.Channel).RangeAsync(
                new RangeRequest { Key = ByteString.CopyFromUtf8(key) },
                cancellationToken: cancellationToken
            )
        )
            .Kvs.Single()
            .Value.ToStringUtf8();

    static async Task AssertHashesMatchAsync(LoopbackCluster cluster, CancellationToken cancellationToken)
    {
        var revision = (await cluster[0].StatusAsync(cancellationToken)).Header.Revision;
        var hashes = new HashSet<uint>();
        foreach (var member in cluster.Members)
        {
            await ValueAsync(member, "edited", cancellationToken);
            hashes.Add(
                (
                    await new Maintenance.MaintenanceClient(member.Channel).HashKVAsync(
                        new HashKVRequest { Revision = revision },
                        cancellationToken: cancellationToken
                    )
                ).Hash
            );
        }

        Assert.Single(hashes);
    }

    /// <summary>Continuously watches, reads, writes and probes a member, and records the errors.</summary>
    sealed class Observer : IDisposable
    {
        readonly CancellationTokenSource stopping = new();
        readonly HttpClient http = new();
        readonly Task watching;

        public Observer(MemberProcess member) =>
            watching = Task.WhenAll(
                Task.Run(() => RangeAsync(member)),
                Task.Run(() => WriteAsync(member)),
                Task.Run(() => ProbeAsync(member)),
                Task.Run(() => WatchAsync(member))
            );

        public ConcurrentBag<string> Ranges { get; } = [];

        public ConcurrentBag<string> Puts { get; } = [];

        public ConcurrentBag<string> Probes { get; } = [];

        public string WatchError { get; private set; } = "";

        public async Task StopAsync()
        {
            await stopping.CancelAsync();
            await watching;
        }

        async Task RangeAsync(MemberProcess member)
        {
            var kv = new KV.KVClient(member.Channel);
            while (!stopping.IsCancellationRequested)
            {
                try
                {
                    await kv.RangeAsync(
                        new RangeRequest { Key = ByteString.CopyFromUtf8("edited"), Serializable = true }
                    );
                }
                catch (RpcException e)
                {
                    Ranges.Add($"{e.StatusCode}: {e.Status.Detail}");
                }
            }
        }

        /// <summary>
        /// Sends puts continuously and records their errors. Plain puts are tested separately, because they take a
        /// faster code path than other writes.
        /// </summary>
        async Task WriteAsync(MemberProcess member)
        {
            var kv = new KV.KVClient(member.Channel);
            while (!stopping.IsCancellationRequested)
            {
                try
                {
                    await PutAsync(kv, "observed", "v", CancellationToken.None);
                }
                catch (RpcException e)
                {
                    Puts.Add(e.Status.Detail);
                }
            }
        }

        async Task WatchAsync(MemberProcess member)
        {
            using var watch = new Watch.WatchClient(member.Channel).Watch(cancellationToken: stopping.Token);
            var create = new WatchCreateRequest { Key = ByteString.CopyFromUtf8("edited") };
            try
            {
                await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = create }, stopping.Token);
                while (await watch.ResponseStream.MoveNext(stopping.Token)) { }
            }
            catch (RpcException e)
            {
                WatchError = $"{e.StatusCode}: {e.Status.Detail}";
            }
        }

        async Task ProbeAsync(MemberProcess member)
        {
            while (!stopping.IsCancellationRequested)
            {
                using var response = await http.GetAsync(new Uri($"{member.ClientUrl}/readyz?verbose"));
                if (!response.IsSuccessStatusCode)
                    Probes.Add(await response.Content.ReadAsStringAsync());
            }
        }

        public void Dispose()
        {
            http.Dispose();
            stopping.Dispose();
        }
    }
}
