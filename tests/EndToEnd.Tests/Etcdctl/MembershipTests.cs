using System.Text.RegularExpressions;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Scales a cluster up and down with etcdctl: learners join and are promoted, leadership is transferred, and the former
/// leader is removed.
/// </summary>
public sealed class MembershipTests(ITestOutputHelper output)
{
    [Theory]
    [Soak(Shard.Compatibility)]
    [InlineData(Product.Etcd)]
    [InlineData(Product.Store)]
    public async Task A_cluster_grows_to_three_and_shrinks_to_two_with_etcdctl(Product product)
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(product, 1, cancellationToken);
        var seed = cluster[0];
        await RunSuccessfullyAsync(seed, "put", "before", "1");

        foreach (var name in new[] { "m1", "m2" })
        {
            var (clientPort, peerPort) = (Ports.Allocate(), Ports.Allocate());
            var added = await RunSuccessfullyAsync(
                seed,
                "member",
                "add",
                name,
                "--learner",
                $"--peer-urls=http://127.0.0.1:{peerPort}"
            );
            Assert.Contains("added to cluster", added, StringComparison.Ordinal);
            Assert.Contains("ETCD_INITIAL_CLUSTER_STATE=\"existing\"", added, StringComparison.Ordinal);
            Assert.Contains("unstarted", await RunSuccessfullyAsync(seed, "member", "list"), StringComparison.Ordinal);
            var member = cluster.Join(name, clientPort, peerPort);
            member.Start();
            await PromoteAsync(seed, await IdOfAsync(seed, member));
            await member.WaitUntilReadyAsync(cancellationToken);
            Assert.Equal("1", (await RunSuccessfullyAsync(member, "get", "before", "--print-value-only")).Trim());
        }

        var leader = await cluster.LeaderAsync(cancellationToken);
        var successor = cluster.Members.First(m => m != leader);
        var moved = await RunSuccessfullyAsync(leader, "move-leader", await IdOfAsync(seed, successor));
        Assert.Contains("Leadership transferred from", moved, StringComparison.Ordinal);
        Assert.Same(successor, await cluster.LeaderAsync(cancellationToken));

        var rejected = await Etcdctl.RunAsync("3.5", leader.Endpoint, ["move-leader", await IdOfAsync(seed, leader)]);
        Assert.NotEqual(0, rejected.ExitCode);

        await RunSuccessfullyAsync(successor, "member", "remove", await IdOfAsync(seed, leader));
        await leader.WaitForExitAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(2, (await RunSuccessfullyAsync(successor, "member", "list")).Trim().Split('\n').Length);
        await RunSuccessfullyAsync(successor, "put", "after", "2");

        // A removed member also exits when it is restarted.
        var restart = leader.Log().Length;
        leader.Start();
        await leader.WaitForExitAsync(TimeSpan.FromSeconds(30));
        // Only the store exits with code 0. etcd exits with an error code, so a supervisor that restarts failed
        // processes would restart it forever.
        if (product == Product.Store)
            Assert.Equal(0, leader.ExitCode);
        Assert.Contains("removed", leader.Log()[restart..], StringComparison.OrdinalIgnoreCase);
    }

    /// <summary>
    /// On some disks, about one fsync per minute takes almost a second, which makes any server fail the check. The test
    /// therefore fails only if etcd passes the check and the store does not. This test takes a minute and needs a
    /// dedicated machine.
    /// </summary>
    [Fact]
    [Soak(Shard.Compatibility)]
    public async Task Check_perf_passes_a_small_load()
    {
        if (IsPassingResult(await CheckPerfAsync(Product.Store)))
            return;
        var again = await CheckPerfAsync(Product.Store);
        Assert.True(IsPassingResult(again) || !IsPassingResult(await CheckPerfAsync(Product.Etcd)), again);
    }

    /// <summary>Runs <c>etcdctl check perf</c> and returns the verdict that follows the progress bar.</summary>
    async Task<string> CheckPerfAsync(Product product)
    {
        await using var cluster = await LoopbackCluster.StartAsync(product, 3, TestContext.Current.CancellationToken);
        var result = (await Etcdctl.RunAsync("3.5", cluster.Endpoints, ["check", "perf", "--load=s"])).Output;
        var verdict = result[(result.LastIndexOf('%') + 1)..].Trim();
        output.WriteLine($"{product}: {verdict}");
        return verdict;
    }

    /// <summary>The check sends 150 requests per second and passes if the server sustains 90% of that rate.</summary>
    static bool IsPassingResult(string verdict) =>
        verdict.Contains("PASS: Throughput is 1", StringComparison.Ordinal)
        && verdict.Contains("PASS: Stddev", StringComparison.Ordinal);

    static async Task PromoteAsync(MemberProcess seed, string id)
    {
        // Promotion may fail only while the learner is catching up.
        const string CatchingUp = "can only promote a learner member which is in sync with leader|too many learner";
        var result = await Wait.ForAsync(
            () => Etcdctl.RunAsync("3.5", seed.Endpoint, ["member", "promote", id]),
            attempt => !Regex.IsMatch(attempt.Error, CatchingUp)
        );
        Assert.True(result.ExitCode == 0, $"{result}");
    }

    static async Task<string> IdOfAsync(MemberProcess via, MemberProcess target)
    {
        var list = await RunSuccessfullyAsync(via, "member", "list");
        var line = list.Split('\n').Single(l => l.Contains(target.PeerUrl, StringComparison.Ordinal));
        return line.Split(',')[0];
    }

    static async Task<string> RunSuccessfullyAsync(MemberProcess member, params string[] arguments)
    {
        // Membership changes are rejected until all voters have been connected for five seconds.
        var result = await Wait.ForAsync(
            () => Etcdctl.RunAsync("3.5", member.Endpoint, arguments),
            attempt => !attempt.Error.Contains("unhealthy cluster", StringComparison.Ordinal)
        );
        Assert.True(result.ExitCode == 0, $"etcdctl {string.Join(' ', arguments)}: {result}\n{member.LogTail()}");
        return result.Output;
    }
}
