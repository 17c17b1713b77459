using System.Runtime.Versioning;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Regression tests for request patterns that once pushed a single member over its container's memory limit.
/// </summary>
[UnsupportedOSPlatform("windows")]
public sealed class MemoryLimitTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Soak(Shard.Memory)]
    public Task Compacting_one_revision_at_a_time_uses_constant_memory() =>
        SurviveAsync(["--history-retention=0"], async (kv, member) =>
        {
            const int Revisions = 6_000;
            var put = new PutRequest { Key = ByteString.CopyFromUtf8("key") };
            await Parallel.ForAsync(0, Revisions, Concurrently(32), async (_, token) =>
                await kv.PutAsync(put, cancellationToken: token)
            );
            for (var revision = 2; revision <= Revisions; revision++)
                await kv.CompactAsync(new() { Revision = revision }, cancellationToken: Token);
            // Defragmentation triggers a flush, which makes RocksDB process all range deletions in its memtable.
            await new Maintenance.MaintenanceClient(member.Channel).DefragmentAsync(new(), cancellationToken: Token);
        });

    [Fact]
    [Soak(Shard.Memory)]
    public Task Writes_rejected_by_a_full_quota_do_not_accumulate_in_the_log() =>
        SurviveAsync(["--quota-backend-bytes=500000"], async (kv, _) =>
        {
            var put = new PutRequest
            {
                Key = ByteString.CopyFromUtf8("key"),
                Value = ByteString.CopyFrom(new byte[1_000_000]),
            };
            await Parallel.ForAsync(0, 300, Concurrently(4), async (_, token) =>
            {
                var error = await Assert.ThrowsAsync<RpcException>(async () =>
                    await kv.PutAsync(put, cancellationToken: token)
                );
                Assert.Equal("etcdserver: mvcc: database space exceeded", error.Status.Detail);
            });
        });

    [Fact]
    [Soak(Shard.Memory)]
    public Task Keys_that_exceed_the_memory_budget_are_rejected_until_other_keys_are_deleted() =>
        SurviveAsync([], async (kv, _) =>
        {
            static PutRequest Put(int n) => new() { Key = StateLimit.RandomKey("", n, 500_000) };
            var error = await Assert.ThrowsAsync<RpcException>(async () =>
            {
                for (var n = 0; n < 1_000; n++)
                    await kv.PutAsync(Put(n), cancellationToken: Token);
            });
            Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
            Assert.Contains("delete keys and compact", error.Status.Detail, StringComparison.Ordinal);

            var all = new DeleteRangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };
            var deleted = await kv.DeleteRangeAsync(all, cancellationToken: Token);
            var compaction = new CompactionRequest { Revision = deleted.Header.Revision, Physical = true };
            await kv.CompactAsync(compaction, cancellationToken: Token);
            await kv.PutAsync(Put(0), cancellationToken: Token);
        });

    [Fact]
    public async Task A_limit_below_the_minimum_is_rejected_at_startup()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        cluster.LimitMemory(128);
        cluster[0].Start();
        await cluster[0].WaitForExitAsync(TimeSpan.FromSeconds(30));
        Assert.Equal((int)ExitCode.InvalidConfiguration, cluster[0].ExitCode);
        Assert.Matches("128MiB.*minimum.*256MiB", cluster[0].Log());
    }

    /// <summary>
    /// Runs the load against a member limited to 256 MiB, and then verifies that the member recovers from a crash
    /// within the same limit.
    /// </summary>
    static async Task SurviveAsync(string[] flags, Func<KV.KVClient, MemberProcess, Task> load)
    {
        await using var cluster = LoopbackCluster.Create(
            Product.Store,
            1,
            directory: null,
            ["--unsafe-no-fsync", .. flags]
        );
        var member = cluster[0];
        cluster.LimitMemory(256);
        member.Start();
        await member.WaitUntilReadyAsync(Token);
        await load(new(member.Channel), member);
        member.Kill();
        member.Start();
        await member.WaitUntilReadyAsync(Token);
        Assert.Equal(0, member.OomKills);
    }

    static ParallelOptions Concurrently(int calls) =>
        new() { MaxDegreeOfParallelism = calls, CancellationToken = Token };
}
