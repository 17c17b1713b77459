using System.Net;
using Grpc.Core;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Xunit;
using static Store.Server.Tests.LongKeys;

namespace Store.Server.Tests;

/// <summary>Runs members whose budget is smaller than their data, or than that of the other members.</summary>
[Tier2]
public sealed class SmallBudgetTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restart_with_too_small_a_budget_names_one_that_works(bool wasKilled)
    {
        await using var cluster = await StartAsync(LargeBudget);
        await WriteAsync(Kv(cluster[0]), await AboveCeilingAsync());
        if (wasKilled)
            cluster[0].Kill();
        else
            await cluster[0].StopAsync();

        cluster[0].Start(SmallBudget);

        await RestartWithNamedBudgetAsync(cluster[0]);
    }

    [Theory]
    [Soak(Shard.Memory)]
    [InlineData("--snapshot-catchup-entries=5000")]
    [InlineData("--snapshot-catchup-entries=0", "--snapshot-catchup-bytes=0")]
    public async Task A_member_that_cannot_catch_up_names_a_budget_and_does_not_limit_the_others(params string[] flags)
    {
        await using var cluster = await StartAsync([LargeBudget, LargeBudget, LargeBudget], flags);
        await cluster[2].StopAsync();
        await WriteAsync(Kv(cluster[0]), await AboveCeilingAsync());
        // A member that has stopped has flushed its state, so it need not keep its log.
        foreach (var member in cluster.Members.Take(2))
        {
            await member.StopAsync();
            member.Start(LargeBudget);
        }
        await cluster[0].WaitUntilReadyAsync(Token);

        cluster[2].Start(SmallBudget);

        await cluster[2].WaitForExitAsync(Wait.DefaultTimeout);
        Assert.True(await HasRoomAsync(Kv(cluster[0])));
        await RestartWithNamedBudgetAsync(cluster[2]);
    }

    [Fact]
    [Soak(Shard.Memory)]
    public async Task A_member_does_not_join_a_cluster_that_it_would_make_full()
    {
        await using var cluster = await StartAsync(LargeBudget);
        await WriteAsync(Kv(cluster[0]), AboveLimit);
        var joining = cluster.Join("small", Ports.Allocate(), Ports.Allocate());
        var add = new MemberAddRequest { PeerURLs = { joining.PeerUrl }, IsLearner = true };
        await new Cluster.ClusterClient(cluster[0].Channel).MemberAddAsync(add, cancellationToken: Token);

        joining.Start(SmallBudget);

        await joining.WaitForExitAsync(Wait.DefaultTimeout);
        Assert.Equal((int)ExitCode.InsufficientMemory, joining.ExitCode);
        Assert.True(await HasRoomAsync(Kv(cluster[0])));
        joining.Start(BudgetIn(joining.LogTail(3)));
        await joining.WaitForLogAsync("ready to serve client requests");
    }

    [Fact]
    [Soak(Shard.Memory)]
    public async Task Mixed_budgets_reject_writes_at_the_smallest_limit_until_that_budget_is_raised()
    {
        await using var cluster = await StartAsync(LargeBudget, LargeBudget, SmallBudget);
        var (large, small) = (cluster[0], cluster[2]);
        var transfer = new MoveLeaderRequest { TargetID = (await small.StatusAsync(Token)).Header.MemberId };
        var leader = await cluster.LeaderAsync(Token);
        await new Maintenance.MaintenanceClient(leader.Channel).MoveLeaderAsync(transfer, cancellationToken: Token);

        var rejected = await Assert.ThrowsAsync<RpcException>(() => WriteAsync(Kv(large), 2 * AboveLimit));

        Assert.Equal(StatusCode.ResourceExhausted, rejected.StatusCode);
        Assert.Equal(1, await large.MetricAsync("storecluster_memory_state_full"));
        using var http = new HttpClient { BaseAddress = new(large.ClientUrl) };
        string[] probes = ["livez", "readyz", "health?exclude=NOSPACE", "health?serializable=false"];
        foreach (var probe in probes)
            await http.GetStringAsync(new Uri(probe, UriKind.Relative), Token);
        using var health = await http.GetAsync(new Uri("health", UriKind.Relative), Token);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, health.StatusCode);

        await small.StopAsync();
        small.Start(BudgetIn(await health.Content.ReadAsStringAsync(Token)));
        await small.WaitUntilReadyAsync(Token);
        await Wait.UntilAsync(() => HasRoomAsync(Kv(large)));
        await http.GetStringAsync(new Uri("health", UriKind.Relative), Token);
    }

    static async Task RestartWithNamedBudgetAsync(MemberProcess member)
    {
        await member.WaitForExitAsync(Wait.DefaultTimeout);
        Assert.Equal((int)ExitCode.InsufficientMemory, member.ExitCode);
        member.Start(BudgetIn(member.LogTail(3)));
        await member.WaitUntilReadyAsync(Token);
        await Wait.UntilAsync(() => HasRoomAsync(Kv(member)));
    }

    static KV.KVClient Kv(MemberProcess member) => new(member.Channel);

    static Task<LoopbackCluster> StartAsync(params string[] budgets) => StartAsync(budgets, flags: []);

    static async Task<LoopbackCluster> StartAsync(string[] budgets, string[] flags)
    {
        var cluster = LoopbackCluster.Create(Product.Store, budgets.Length, directory: null, flags);
        foreach (var (member, budget) in cluster.Members.Zip(budgets))
            member.Start(budget);
        await cluster.WaitUntilReadyAsync(Token);
        return cluster;
    }
}
