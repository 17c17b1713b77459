using Grpc.Core;
using Store.Protocol.Replication;
using Xunit;
using static Store.Server.Tests.Sites;

namespace Store.Server.Tests;

/// <summary>Combines sites with the procedures that drop or rewrite history.</summary>
[Tier2]
public sealed class SiteRepairTests
{
    [Fact]
    public async Task A_standby_stays_diverged_after_its_primary_was_recovered_from_a_lagging_member()
    {
        await using var sites = await SiteGroup.StartAsync([3, 1]);
        var (a, b) = sites;
        var leader = await a.Cluster.LeaderAsync(Token);
        var lagging = a.Member = a.Cluster.Members.First(member => member != leader);
        var common = await a.Root.PutAsync("common");
        await lagging.StopAsync();
        a.Member = leader;
        var lost = await a.Root.PutAsync("old");
        await b.UntilFollowingAsync(lost);

        await a.RecoverAsync(lagging);

        Assert.Equal(EpochCause.Recovery, (await a.UntilRoleAsync(ClusterRole.Primary)).Latest.Cause);
        Assert.True(await a.Root.PutAsync("new") > lost);
        await a.Root.Kv.CompactAsync(new() { Revision = await a.Root.PutAsync("new"), Physical = true }, Options);
        await b.UntilProblemAsync(ProblemReason.Diverged);
        b.Kill();
        await b.StartAsync();
        Assert.Equal(common, (await b.StatusAsync()).DivergedAfter);
        Assert.Contains("blocked by Diverged", await b.FailAsync("promote --force --yes"));
        Assert.Matches("put +old", await b.RunAsync("lost-writes"));
        await b.RunAsync("rejoin --yes");
        Assert.Equal("common first new", await KeysAsync(b));
    }

    [Fact]
    public async Task A_standby_whose_copy_is_only_in_its_log_can_be_recovered()
    {
        await using var sites = await SiteGroup.StartAsync([1, 3]);
        var (a, b) = sites;

        await b.RecoverAsync(b.Member);

        await b.UntilFollowingAsync(await a.Root.PutAsync("second"));
        Assert.Equal("first second", await KeysAsync(b));
    }

    [Fact]
    public async Task An_emptied_site_never_serves_and_the_advice_names_the_site_with_the_data()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        a.Erase();
        await a.StartAsync();

        await RejectedAsync(StatusCode.Unavailable, () => a.Root.PutAsync("key"));
        await a.UntilAsync(status => status.Cluster.Progress.Problem?.Message.Contains("(b has 1 keys at") == true);
        Assert.Equal("""503 {"role":"waiting","serving":false}""", await a.ProbeAsync());
        Assert.Contains("promote that site instead", await a.FailAsync("promote --force --yes"));
        Assert.Contains("no primary to copy", await b.FailAsync("rejoin --yes"));
        await b.RunAsync("promote --force --yes");
        await a.UntilFollowingAsync(await b.Root.PutAsync("second"));
        Assert.Equal("first second", await KeysAsync(a));
    }

    [Fact]
    public async Task A_site_that_was_initialized_by_mistake_steps_down_and_is_not_copied()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        sites.Partition();
        a.Erase();
        await a.StartAsync();
        await a.UntilProblemAsync(ProblemReason.SourceUnreachable);
        await a.RunAsync("promote --force --yes");
        await a.Root.PutAsync("unrelated");

        sites.Heal();

        Assert.Equal(ClusterRole.Fenced, (await a.UntilProblemAsync(ProblemReason.OtherIdentity)).Role);
        Assert.Equal("first", await KeysAsync(b));
        await a.RunAsync("promote --force --yes --ignore OtherIdentity,OtherSiteAhead");
        Assert.Contains("--allow-unrelated", await b.FailAsync("rejoin --yes"));
        Assert.Contains("with the 1 keys of site a", await b.RunAsync("rejoin --yes --allow-unrelated"));
    }

    [Fact]
    public async Task A_restored_site_shows_one_role_everywhere_and_can_be_promoted_without_the_other()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        var snapshot = await a.SaveSnapshotAsync();
        a.Kill();
        await b.RunAsync("promote --force --yes");
        var seen = await b.Root.PutAsync("undone");

        await b.RestoreAsync(snapshot);

        Assert.Equal(ClusterRole.Waiting, (await b.UntilProblemAsync(ProblemReason.SourceUnreachable)).Role);
        Assert.Contains("is waiting", await RejectedAsync(StatusCode.Unavailable, () => b.Root.PutAsync("key")));
        Assert.Equal("""503 {"role":"waiting","serving":false}""", await b.ProbeAsync());
        Assert.Equal(1, await b.MetricAsync("""role{role="waiting"}"""));
        Assert.StartsWith("This cluster is now the primary", await b.RunAsync("promote --force --yes"));
        Assert.True(await b.Root.PutAsync("key") > seen);
    }

    [Fact]
    public async Task A_restore_at_the_standby_keeps_the_primary_and_a_salvaged_primary_is_not_trusted()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await b.RestoreAsync(await a.SaveSnapshotAsync());

        await b.UntilProblemAsync(ProblemReason.Diverged);
        await a.Root.PutAsync("second");
        await b.RunAsync("rejoin --yes");
        await a.SalvageAsync(a.Member);

        Assert.Equal(EpochCause.Salvage, (await a.UntilRoleAsync(ClusterRole.Primary)).Latest.Cause);
        Assert.Equal(1, (await b.UntilRoleAsync(ClusterRole.Fenced)).DivergedAfter);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_primary_whose_disk_was_reverted_is_detected(bool hasServedAlone)
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        var (data, saved) = (a.Member.DataDirectory, a.Member.DataDirectory + ".saved");
        a.Kill();
        Shell.Run("cp", "-a", data, saved).Succeeded();
        await a.StartAsync();
        await b.UntilFollowingAsync(await WriteAsync("original"));
        a.Erase();
        Directory.Move(saved, data);

        if (!hasServedAlone)
        {
            await a.StartAsync("--site-startup-timeout=2m");
            Assert.Equal(
                ClusterRole.Waiting,
                (await a.UntilAsync(status => status.Epochs[^1].Cause == EpochCause.Rollback)).Role
            );
            Assert.Contains("OtherSiteAhead", await a.FailAsync("promote --force --yes"));
            return;
        }
        sites.Partition();
        await a.StartAsync("--site-startup-timeout=0s");
        await WriteAsync("rewritten");
        sites.Heal();

        Assert.Null((await b.UntilProblemAsync(ProblemReason.HashMismatch)).Cluster.Link.Verification);
        Assert.Equal(1, await b.MetricAsync("""blocked{reason="HashMismatch",tenant=""}"""));

        // The last revision is the same in both histories, so its checksum shows nothing.
        async Task<long> WriteAsync(string value)
        {
            await a.UntilRoleAsync(ClusterRole.Primary);
            await a.Root.PutAsync("key", value);
            return await a.Root.PutAsync("same");
        }
    }
}
