using Store.Protocol.Replication;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Upgrades a primary from the last release while its standby is down.</summary>
[Soak(Shard.Upgrades)]
public sealed class SiteUpgradeTests
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_idle_primary_does_not_wait_during_a_rolling_upgrade(bool leaderFirst)
    {
        await using var sites = await SiteGroup.StartAsync([3, 1], Binaries.PreviousStore, flags: []);
        var (a, b) = sites;
        b.Kill();
        var leader = await a.Cluster.LeaderAsync(Token);

        foreach (var member in a.Cluster.Members.OrderBy(member => leaderFirst ? member != leader : member == leader))
        {
            await member.StopAsync();
            await UpgradeAsync(a, member);
        }

        // A member that serves after a timeout starts an epoch.
        Assert.Single((await a.UntilRoleAsync(ClusterRole.Primary)).Epochs);
        await AssertServesAndReplicatesAsync(a, b);
    }

    [Fact]
    public async Task An_upgrade_that_kills_the_leader_completes_without_a_command()
    {
        await using var sites = await SiteGroup.StartAsync([3, 1], Binaries.PreviousStore, flags: []);
        var (a, b) = sites;
        b.Kill();
        var leader = await a.Cluster.LeaderAsync(Token);

        foreach (var member in a.Cluster.Members.OrderBy(member => member != leader))
        {
            member.Kill();
            await UpgradeAsync(a, member);
        }

        await AssertServesAndReplicatesAsync(a, b);
    }

    [Fact]
    public async Task The_previous_version_follows_and_runs_a_single_member_that_was_upgraded_and_resumed()
    {
        await using var sites = await SiteGroup.StartAsync([1, 1], Binaries.PreviousStore, flags: []);
        var (a, b) = sites;
        b.Kill();
        await a.Member.StopAsync();
        await UpgradeAsync(a, a.Member);
        await a.UntilWaitingAsync();

        await a.RunAsync("resume --yes");

        await AssertServesAndReplicatesAsync(a, b);
        await a.Member.StopAsync();
        a.Member.Program = Binaries.PreviousStore;
        await a.StartAsync();
        await b.UntilFollowingAsync(await a.Root.PutAsync("rolled back"));
    }

    /// <summary>Waits only for readiness, like the operator of any version.</summary>
    static async Task UpgradeAsync(LoopbackSite site, MemberProcess member)
    {
        member.Program = Binaries.Store;
        await site.StartAsync([member]);
        site.Member = member;
        await site.UntilProbeAsync("/readyz", "200 ok");
    }

    static async Task AssertServesAndReplicatesAsync(LoopbackSite primary, LoopbackSite standby)
    {
        var revision = 0L;
        foreach (var member in primary.Cluster.Members)
        {
            primary.Member = member;
            await primary.UntilRoleAsync(ClusterRole.Primary);
            revision = await primary.Root.PutAsync(member.Name);
        }
        await standby.StartAsync();
        await standby.UntilFollowingAsync(revision);
    }
}
