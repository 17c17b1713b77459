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
        await using var sites = await SiteGroup.StartAsync([3, 1], "--history-retention=0s");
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
        await a.Root.Kv.CompactAsync(new() { Revision = await a.Root.PutAsync("new") }, Options);
        await b.UntilProblemAsync(ProblemReason.Diverged);
        b.Kill();
        await b.StartAsync();
        Assert.Equal(common, (await b.StatusAsync()).DivergedAfter);
        Assert.Contains("blocked by Diverged", await b.FailAsync("promote --force --yes"));
        Assert.Matches("put +old", await b.RunAsync("lost-writes"));
        await b.RunAsync("rejoin --yes");
        Assert.Equal("common first new", await KeysAsync(b));
    }

    [Theory]
    [Soak(Shard.Standby)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_primary_that_returns_to_its_disks_from_before_a_restore_serves_above_a_floor(bool hasRejoined)
    {
        await using var sites = await SiteGroup.StartAsync([1, 1]);
        var (a, b) = sites;
        var snapshot = await a.SaveSnapshotAsync();
        await b.UntilFollowingAsync(await a.Root.PutAsync("old"));
        await a.Member.StopAsync();
        var previous = a.Member.DataDirectory + ".previous";
        Shell.Run("cp", "-a", a.Member.DataDirectory, previous).Succeeded();
        await a.RestoreAsync(snapshot);
        await a.UntilRoleAsync(ClusterRole.Primary);
        var discarded = await a.Root.PutAsync("discarded");
        await b.UntilProblemAsync(ProblemReason.Diverged);
        if (hasRejoined)
        {
            await b.RunAsync("rejoin --yes");
            await b.UntilFollowingAsync(discarded);
        }

        a.Erase();
        Directory.Move(previous, a.Member.DataDirectory);
        await a.StartAsync($"--revision-floor={discarded}");

        await a.UntilAsync(status => status is { Role: ClusterRole.Primary, Latest.Cause: EpochCause.Recovery });
        var resumed = await a.Root.PutAsync("new");
        Assert.True(resumed > discarded);
        await b.UntilProblemAsync(ProblemReason.Diverged);
        await b.RunAsync("rejoin --yes");
        await b.UntilFollowingAsync(resumed);
        Assert.Equal("first new old", await KeysAsync(b));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_standby_whose_copy_is_only_in_its_log_can_be_recovered()
    {
        await using var sites = await SiteGroup.StartAsync([1, 3]);
        var (a, b) = sites;

        await b.RecoverAsync(b.Member);

        await b.UntilFollowingAsync(await a.Root.PutAsync("second"));
        Assert.Equal("first second", await KeysAsync(b));
    }

    [Fact]
    [Soak(Shard.Standby)]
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
    [Soak(Shard.Standby)]
    public async Task A_site_that_was_initialized_by_mistake_steps_down_and_is_not_copied()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        sites.Partition();
        a.Erase();
        await a.StartAsync();
        await a.UntilProblemAsync(ProblemReason.SourceUnreachable);
        Assert.Contains("starts it empty", (await a.TryAsync("promote --force --yes")).Succeeded().Error);
        await a.Root.PutAsync("unrelated");

        sites.Heal();

        Assert.Equal(ClusterRole.Fenced, (await a.UntilProblemAsync(ProblemReason.OtherIdentity)).Role);
        Assert.Equal("first", await KeysAsync(b));
        await a.RunAsync("promote --force --yes --ignore OtherIdentity,OtherSiteAhead");
        Assert.Contains("--allow-unrelated", await b.FailAsync("rejoin --yes"));
        Assert.Contains("with the 1 keys of site a", await b.RunAsync("rejoin --yes --allow-unrelated"));
    }

    [Fact]
    [Soak(Shard.Standby)]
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

    [Theory]
    [Soak(Shard.Standby)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_retired_site_does_not_displace_a_cluster_that_was_restored_without_sites(bool wasPrimary)
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        var (retired, kept) = wasPrimary ? (a, b) : (b, a);
        retired.Kill();
        if (wasPrimary)
            await kept.RunAsync("promote --force --yes");
        await kept.RunAsync("detach --yes");
        var flags = kept.Member.Environment.ToList();
        kept.Member.Environment.Clear();
        await kept.RestoreAsync(await kept.SaveSnapshotAsync());
        await kept.Root.PutAsync("alone");
        kept.Kill();
        flags.ForEach(flag => kept.Member.Environment.Add(flag.Key, flag.Value));

        await Task.WhenAll(kept.StartAsync(), retired.StartAsync());

        await retired.UntilRoleAsync(ClusterRole.Fenced);
        await kept.UntilRoleAsync(ClusterRole.Primary);
        await retired.RunAsync("rejoin --allow-unrelated --yes");
        await retired.UntilFollowingAsync(await kept.Root.PutAsync("together"));
    }

    [Fact]
    [Soak(Shard.Standby)]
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
    [Soak(Shard.Standby)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_reverted_primary_waits_if_its_standby_has_later_keys_or_users(bool addsUser)
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await RevertAsync(a, async () =>
        {
            if (addsUser)
                await AddUserAsync(a, b, "hired");
            else
                await b.UntilFollowingAsync(await a.Root.PutAsync("key"));
        });

        await a.StartAsync();

        await a.UntilAsync(status => status.Epochs[^1].Cause == EpochCause.Rollback);
        Assert.Equal(ClusterRole.Waiting, (await a.UntilProblemAsync(ProblemReason.SourceNotReady)).Role);
    }

    /// <summary>The restart usually fits between two pulls, so the standby's session continues.</summary>
    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_standby_that_missed_the_restart_of_a_reverted_primary_keeps_its_later_users()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await RevertAsync(a, () => AddUserAsync(a, b, "hired"));
        b.Proxies[0].Partition();

        await a.StartAsync();

        await a.UntilAsync(status => status.Epochs[^1].Cause == EpochCause.Rollback);
        Assert.Contains("hired", (await b.Root.Auth.UserListAsync(new(), Options)).Users);
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_reverted_primary_that_has_served_alone_and_removed_its_history_is_not_copied()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await RevertAsync(a, async () => await b.UntilFollowingAsync(await a.Root.PutAsync("good")));
        sites.Partition();
        await a.StartAsync("--site-startup-timeout=0s");
        await a.Root.PutAsync("other");
        await a.Root.PutAsync("other");
        (await a.TryEraseHistoryAsync()).Succeeded();

        sites.Heal();

        Assert.Equal(2, (await b.UntilProblemAsync(ProblemReason.Diverged)).DivergedAfter);
        Assert.Contains(
            "site b has diverged",
            (await a.UntilProblemAsync(ProblemReason.SourceNotReady)).Cluster.Progress.Problem.Message
        );
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task The_hashes_find_a_difference_that_neither_the_epochs_nor_the_last_revision_show()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await RevertAsync(a, () => WriteAsync("original"));
        await RevertAsync(b, async () =>
        {
            // An empty standby cannot reveal that the primary was reverted.
            b.Erase();
            await Task.WhenAll(a.StartAsync(), b.StartAsync());
            await WriteAsync("rewritten");
        });

        await b.StartAsync();

        Assert.Null((await b.UntilProblemAsync(ProblemReason.HashMismatch)).Cluster.Link.Verification);
        Assert.Equal(1, await b.MetricAsync("""blocked{reason="HashMismatch",tenant=""}"""));

        async Task WriteAsync(string value)
        {
            await a.Root.PutAsync("key", value);
            await b.UntilFollowingAsync(await a.Root.PutAsync("same"));
        }
    }

    /// <summary>Runs a site for a while, and then stops it and reverts its disk.</summary>
    static async Task RevertAsync(LoopbackSite site, Func<Task> undone)
    {
        var data = site.Member.DataDirectory;
        site.Kill();
        Shell.Run("cp", "-a", data, $"{data}.saved").Succeeded();
        await site.StartAsync();
        await undone();
        site.Erase();
        Directory.Move($"{data}.saved", data);
    }

    static async Task AddUserAsync(LoopbackSite primary, LoopbackSite standby, string name)
    {
        await primary.Root.Auth.UserAddAsync(new() { Name = name, Password = "secret" }, Options);
        await Wait.UntilAsync(async () => (await standby.Root.Auth.UserListAsync(new(), Options)).Users.Contains(name));
    }
}
