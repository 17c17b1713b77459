using Store.Protocol.Etcdserverpb;
using Store.Protocol.V3electionpb;
using Xunit;
using static Testing.State.Operations;

namespace Store.Server.Tests;

/// <summary>Small requests that take a lot of time must not occupy all threads.</summary>
[Tier2]
public sealed class TenantScanTests : IAsyncLifetime
{
    TenantCluster cluster = null!;
    UserClient tenant = null!;
    long firstRevision;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        // No limit of a tenant exempts it from taking turns.
        tenant = await cluster.CreateTenantAsync("evil", new() { WriteBytesPerSecond = 1 << 30 });
        firstRevision = await tenant.PutAsync("election/1");
        foreach (var keys in Keys("k/", 40_000).Chunk(2_000))
            await tenant.Kv.TxnAsync(Txn(keys.Select(Put)), cancellationToken: Token);
    }

    public ValueTask DisposeAsync() => cluster.DisposeAsync();

    [Fact]
    public async Task Every_kind_of_scan_takes_turns_although_seats_are_free()
    {
        using var http = new HttpClient();
        var count = new RangeRequest(Prefix("k/")) { Revision = firstRevision, CountOnly = true };
        var read = new TxnRequest { Compare = { Scan("k/00"), Scan("k/01") } };
        var write = new TxnRequest
        {
            Compare = { Scan("k/000"), Scan("k/001"), Scan("k/002"), Scan("k/003") },
            Success = { AuthMachine.Put("a") },
        };
        var election = new Election.ElectionClient(tenant.Invoker);
        var invalid = Txn([.. Keys("a", 500).Select(Delete), .. Keys("b", 500).Concat(Keys("a", 1)).Select(Put)]);
        var json = $"{{\"compare\":[{string.Join(',', Enumerable.Repeat("{}", 5_000))}]}}";

        await AssertQueuesAsync("old counts", async () => await tenant.Kv.RangeAsync(count, cancellationToken: Token));
        await AssertQueuesAsync("reads", async () => await tenant.Kv.TxnAsync(read, cancellationToken: Token));
        await AssertQueuesAsync("writes", async () => await tenant.Kv.TxnAsync(write, cancellationToken: Token));
        await AssertQueuesAsync("validations", () =>
            Assert.ThrowsAsync<Grpc.Core.RpcException>(async () =>
                await tenant.Kv.TxnAsync(invalid, cancellationToken: Token)
            )
        );
        await AssertQueuesAsync("elections", async () =>
            await election.LeaderAsync(new() { Name = Machine.Text("k") }, cancellationToken: Token)
        );
        await AssertQueuesAsync("conversions", () =>
            http.PostAsync(cluster.Members[0].ClientUrl + "/v3/kv/txn", new StringContent(json), Token)
        );
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task Observers_do_not_read_a_large_deletion_of_other_keys()
    {
        const string Allocated = "dotnet_gc_heap_total_allocated_bytes_total";
        var election = new Election.ElectionClient(tenant.Invoker);
        var observers = Enumerable
            .Range(0, 100)
            .Select(_ => election.Observe(new() { Name = Machine.Text("election") }, cancellationToken: Token))
            .ToList();
        await ReceiveAsync();
        var before = await MetricAsync(Allocated);

        await tenant.Kv.TxnAsync(Txn([DeletePrefix("k/")]), cancellationToken: Token);
        await tenant.PutAsync("election/1", "proclaimed");
        await ReceiveAsync();

        Assert.All(observers, observer =>
            Assert.Equal("proclaimed", observer.ResponseStream.Current.Kv.Value.ToStringUtf8())
        );
        Assert.InRange(await MetricAsync(Allocated) - before, 1, 400 << 20);

        Task ReceiveAsync() => Task.WhenAll(observers.Select(observer => observer.ResponseStream.MoveNext(Token)));
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task Expensive_revocations_enter_the_log_one_at_a_time()
    {
        const string Syncs = "etcd_disk_wal_fsync_duration_seconds_count";
        var leases = Enumerable.Range(1, 20).ToList();
        foreach (var id in leases)
        {
            await tenant.Leases.LeaseGrantAsync(new() { ID = id, TTL = 600 }, cancellationToken: Token);
            var puts = Keys($"l{id}/", 2_000)
                .Select(key => new RequestOp
                {
                    RequestPut = new() { Key = key, Lease = id },
                });
            await tenant.Kv.TxnAsync(Txn(puts), cancellationToken: Token);
        }
        var before = await MetricAsync(Syncs);

        await Task.WhenAll(
            leases.Select(id =>
                tenant.Leases.LeaseRevokeAsync(new() { ID = id }, cancellationToken: Token).ResponseAsync
            )
        );

        Assert.InRange(await MetricAsync(Syncs) - before, leases.Count, double.MaxValue);
    }

    Task<double> MetricAsync(string name) => cluster.Members[0].MetricAsync(name, cluster.Root.Token);

    async Task AssertQueuesAsync(string kind, Func<Task> send)
    {
        const string Queued = "storecluster_requests_queued_total";
        var before = await MetricAsync(Queued);
        await Wait.UntilAsync(
            async () =>
            {
                await Task.WhenAll(Enumerable.Range(0, 12 * Environment.ProcessorCount).Select(_ => send()));
                return await MetricAsync(Queued) > before;
            },
            TimeSpan.FromSeconds(60),
            $"{kind} are queued"
        );
    }
}
