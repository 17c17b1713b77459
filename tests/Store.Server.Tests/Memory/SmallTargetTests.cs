using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Xunit;
using static Store.Protocol.Replication.ReplicationService;
using static Store.Server.Tests.LongKeys;

namespace Store.Server.Tests;

/// <summary>Migrates, moves and restores data to members that could not accept writes afterward.</summary>
[Tier2]
public sealed class SmallTargetTests
{
    const string SmallQuota = "--quota-backend-bytes=1000000";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_migration_leaves_etcd_writable_and_names_the_budget_that_works()
    {
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        await WriteAsync(new(etcd[0].Channel), AboveLimit);
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        string[] migrate = ["migrate", "--promote", $"--from={etcd[0].ClientUrl}", .. FlagsOf(store[0])];

        var budget = await RequireRejectedAsync(migrate);
        Assert.True(await HasRoomAsync(new(etcd[0].Channel)));

        await RequireWritableAsync(store[0], migrate, budget);
    }

    [Fact]
    public async Task A_restore_writes_nothing_and_names_the_budget_that_works()
    {
        await using var source = await MemberProcess.StartSingleAsync(LargeBudget);
        await WriteAsync(new(source.Channel), AboveLimit);
        var file = SaveSnapshot(source);
        await using var store = LoopbackCluster.Create(Product.Store, 1);
        string[] restore =
        [
            "snapshot",
            "restore",
            file,
            $"--initial-cluster={store.InitialCluster}",
            .. FlagsOf(store[0]),
        ];

        var budget = await RequireRejectedAsync(restore);
        Assert.False(Directory.Exists(store[0].DataDirectory));

        await RequireWritableAsync(store[0], restore, budget);
    }

    [Fact]
    [Soak(Shard.Memory)]
    public async Task A_shadow_does_not_fence_etcd_if_history_fills_one_of_its_followers()
    {
        await using var shadow = await LoopbackShadow.CreateAsync(size: 3);
        shadow.Cluster[2].Start(SmallBudget);
        await shadow.StartAsync(LargeBudget);
        var etcd = new KV.KVClient(shadow.Etcd[0].Channel);
        // New keys are rejected from 7/8 of the limit.
        await WriteAsync(etcd, amount: 0.93);
        var delete = Operations.DeletePrefix("long").RequestDeleteRange;
        await etcd.DeleteRangeAsync(delete, cancellationToken: Token);
        await shadow.UntilCurrentAsync();

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => shadow.Links.SwitchOverAsync("", Token));

        Assert.NotEqual(SmallBudget, BudgetIn(failure.Message));
        await shadow.PutAsync("after");
    }

    [Fact]
    [Soak(Shard.Memory)]
    public async Task A_tenant_is_not_fenced_if_it_would_exceed_its_memory_allowance_at_the_target()
    {
        await using var source = await TenantCluster.StartAsync(1, tls: false, Token, LargeBudget);
        await using var target = await TenantCluster.StartAsync(1, tls: false, Token, SmallBudget);
        var shop = await source.CreateTenantAsync("shop");
        await ExceedSmallAllowanceAsync(shop.Kv);
        var links = new ReplicationServiceClient(target.Root.Invoker);
        var follow = new FollowRequest { Tenant = "shop", Source = source.AsSource("shop") };
        await links.FollowAsync(follow, cancellationToken: Token);

        var failure = await Assert.ThrowsAsync<IOException>(() => links.SwitchOverAsync("shop", Token));

        Assert.NotEqual(SmallBudget, BudgetIn(failure.Message));
        await shop.PutAsync("after");
    }

    [Fact]
    [Soak(Shard.Memory)]
    public async Task An_import_that_does_not_fit_leaves_the_keys_of_the_tenant()
    {
        await using var source = await MemberProcess.StartSingleAsync(SmallBudget);
        await ExceedSmallAllowanceAsync(new(source.Channel));
        await using var target = await TenantCluster.StartAsync(1, tls: false, Token, SmallBudget);
        var shop = await target.CreateTenantAsync("shop");
        await shop.PutAsync("precious", "value");
        string[] import = ["tenant", "import", "shop", SaveSnapshot(source), "--replace", "--yes"];

        var result = await Commands.RunAsync(Binaries.Store, [.. import, .. target.Root.Flags], input: null, Token);

        Assert.NotEqual(SmallBudget, BudgetIn(result.Error));
        Assert.Equal("value", await shop.GetAsync("precious"));
    }

    /// <summary>Writes keys that are within the state limit, but above the half of it that a tenant gets.</summary>
    static Task ExceedSmallAllowanceAsync(KV.KVClient kv) => WriteAsync(kv, amount: 0.6, TenantKeyBytes);

    static string SaveSnapshot(MemberProcess member)
    {
        var file = Path.Combine(member.DirectoryPath, "snapshot.db");
        Shell.Run(Binaries.Etcdctl, $"--endpoints={member.Endpoint}", "snapshot", "save", file).Succeeded();
        return file;
    }

    /// <summary>
    /// Runs a command with a small quota and with a small budget, and returns the budget that it names.
    /// </summary>
    static async Task<string> RequireRejectedAsync(string[] command)
    {
        var overQuota = await Commands.RunAsync(Binaries.Store, [.. command, SmallQuota], input: null, Token);
        Assert.Equal(1, overQuota.ExitCode);
        Assert.Contains("--quota-backend-bytes", overQuota.Error, StringComparison.Ordinal);
        var overBudget = await Commands.RunAsync(Binaries.Store, [.. command, SmallBudget], input: null, Token);
        Assert.Equal(1, overBudget.ExitCode);
        return BudgetIn(overBudget.Error);
    }

    static async Task RequireWritableAsync(MemberProcess member, string[] command, string budget)
    {
        var result = await Commands.RunAsync(Binaries.Store, [.. command, budget], input: null, Token);
        Assert.True(result.ExitCode == 0, result.Error);
        member.Start(budget);
        await member.WaitUntilReadyAsync(Token);
        Assert.True(await HasRoomAsync(new(member.Channel)));
    }

    static string[] FlagsOf(MemberProcess member) =>
        [
            $"--data-dir={member.DataDirectory}",
            $"--name={member.Name}",
            $"--initial-advertise-peer-urls={member.PeerUrl}",
        ];
}
