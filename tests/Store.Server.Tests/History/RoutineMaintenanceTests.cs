using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Follows etcd's runbooks, which must work and must not shorten the history that undo needs.</summary>
[Tier2]
public sealed class RoutineMaintenanceTests
{
    const int ValueBytes = 100_000;

    readonly Random random = new(1);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("compact 3 --physical")]
    [InlineData("compact 3", "defrag")]
    public async Task Compaction_and_defragmentation_keep_the_history(params string[] commands)
    {
        await using var member = await MemberProcess.StartSingleAsync();
        await EtcdctlAsync(member, ["put key old", "del key", .. commands]);
        await member.WaitForLogAsync("\"msg\":\"finished scheduled compaction\",\"compact-revision\":3");

        Assert.Equal("old\n", Show(member, "key", revision: 2));
        Assert.True(await member.MetricAsync("etcd_debugging_mvcc_db_compaction_last") > 0);
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task The_runbook_for_a_full_quota_resumes_writes_and_keeps_recent_history()
    {
        const long QuotaBytes = 4_000_000;
        await using var member = await MemberProcess.StartSingleAsync($"--quota-backend-bytes={QuotaBytes}");
        await OverwriteAsync(member, keys: 1, rounds: 39);
        await EtcdctlAsync(member, "put key old", "del key");
        await Assert.ThrowsAsync<Grpc.Core.RpcException>(() => OverwriteAsync(member, keys: 1, rounds: 1));
        var full = await member.StatusAsync(Token);
        Assert.InRange(full.DbSize, 0.95 * QuotaBytes, 1.5 * QuotaBytes);

        await EtcdctlAsync(member, $"compact {full.Header.Revision}");
        // The history exceeds its limit. The older part becomes free space when it is removed, a few seconds later.
        await Wait.UntilAsync(async () =>
            await member.MetricAsync("storecluster_history_retained_bytes") <= QuotaBytes / 4
        );
        await EtcdctlAsync(member, "defrag", "alarm disarm", "put other value");

        var status = await member.StatusAsync(Token);
        Assert.Empty(status.Errors);
        Assert.InRange(status.DbSize, status.DbSizeInUse, QuotaBytes / 10);
        Assert.Equal("old\n", Show(member, "key", full.Header.Revision - 1));
    }

    /// <summary>etcd's alert fires if less than half of the database is in use.</summary>
    [Fact]
    [Soak(Shard.History)]
    public async Task Retained_history_is_not_fragmentation_but_erased_history_is_until_a_defragmentation()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        var revision = await OverwriteAsync(member, keys: 20, rounds: 10);
        await EtcdctlAsync(member, $"compact {revision - 1}");
        Assert.InRange(await ShareInUseAsync(member), 0.5, 1);

        await EtcdctlAsync(member, "defrag");
        member.Kill();
        member.Start();
        await member.WaitUntilReadyAsync(Token);
        Assert.InRange(await ShareInUseAsync(member), 0.9, 1);

        await member.Channel.EraseHistoryAsync(revision);
        Assert.InRange(await ShareInUseAsync(member), 0, 0.5);
        await EtcdctlAsync(member, "defrag");
        Assert.InRange(await ShareInUseAsync(member), 0.9, 1);
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task The_history_of_a_tenant_is_not_fragmentation()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        var tenant = await cluster.CreateTenantAsync("shop");
        for (var round = 0; round < 20; round++)
            await tenant.Kv.PutAsync(RandomPut(key: 0), cancellationToken: Token);
        await cluster.Root.Maintenance.DefragmentAsync(new(), cancellationToken: Token);

        var status = await cluster.Root.Maintenance.StatusAsync(new(), cancellationToken: Token);
        Assert.InRange(status.DbSize, status.DbSizeInUse, 1.5 * status.DbSizeInUse);
    }

    static async Task<double> ShareInUseAsync(MemberProcess member) =>
        await member.MetricAsync("etcd_mvcc_db_total_size_in_use_in_bytes")
        / await member.MetricAsync("etcd_mvcc_db_total_size_in_bytes");

    static async Task EtcdctlAsync(MemberProcess member, params string[] commands)
    {
        foreach (var command in commands)
            (await Etcdctl.RunAsync("3.5", member.Endpoint, command.Split(' '))).Succeeded();
    }

    static string Show(MemberProcess member, string key, long revision)
    {
        string[] flags = [$"--at={revision}", $"--endpoints={member.ClientUrl}", "--dial-timeout=30s"];
        return Shell.Run(Binaries.Store, ["show", key, .. flags]).Succeeded().Output;
    }

    async Task<long> OverwriteAsync(MemberProcess member, int keys, int rounds)
    {
        var kv = new KV.KVClient(member.Channel);
        var revision = 0L;
        for (var n = 0; n < keys * rounds; n++)
            revision = (await kv.PutAsync(RandomPut(n % keys), cancellationToken: Token)).Header.Revision;
        return revision;
    }

    /// <summary>Like an encrypted Secret, the value cannot be compressed.</summary>
    PutRequest RandomPut(int key)
    {
        var value = new byte[ValueBytes];
        random.NextBytes(value);
        return new() { Key = ByteString.CopyFromUtf8($"large{key}"), Value = ByteString.CopyFrom(value) };
    }
}
