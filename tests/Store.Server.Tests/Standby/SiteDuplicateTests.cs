using Grpc.Core;
using Store.Protocol.Replication;
using Xunit;
using static Store.Server.Tests.Sites;

namespace Store.Server.Tests;

/// <summary>Runs a second cluster with the name of a site, at an address that the other sites do not list.</summary>
[Tier2]
public sealed class SiteDuplicateTests
{
    [Fact]
    public async Task A_copy_of_the_disks_of_a_running_primary_accepts_no_write()
    {
        await using var sites = await SiteGroup.StartAsync([1, 1, 1]);
        var (a, b) = sites;
        var copy = await PrepareDuplicateAsync(sites, of: a);
        await a.StartAsync();
        await a.UntilRoleAsync(ClusterRole.Primary);

        await copy.StartAsync();

        await RejectedAsync(StatusCode.Unavailable, () => copy.Root.PutAsync("key"));
        await copy.UntilProblemAsync(ProblemReason.DuplicateSite);
        Assert.Contains("blocked by DuplicateSite", await copy.FailAsync("promote --force --yes"));
        await b.UntilFollowingAsync(await a.Root.PutAsync("key"));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_copy_that_has_served_alone_steps_down_when_the_primary_returns()
    {
        await using var sites = await SiteGroup.StartAsync([1, 1, 1]);
        var (a, b) = sites;
        var copy = await PrepareDuplicateAsync(sites, of: a);
        await copy.StartAsync("--site-startup-timeout=0s");
        await copy.Root.PutAsync("stray");
        await copy.UntilProblemAsync(ProblemReason.SourceUnreachable);

        await a.StartAsync();

        Assert.Equal(ClusterRole.Waiting, (await copy.UntilProblemAsync(ProblemReason.DuplicateSite)).Role);
        await b.UntilFollowingAsync(await a.Root.PutAsync("second"));
        Assert.Equal("first second", await KeysAsync(b));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_second_standby_with_the_same_name_stops_following_and_cannot_take_over()
    {
        await using var sites = await SiteGroup.StartAsync([1, 1, 1]);
        var (a, b) = sites;
        var copy = await PrepareDuplicateAsync(sites, of: b);
        await copy.StartAsync();
        // The copy does not respond at the address of site B, so the primary has no contact with that site.
        await a.UntilWaitingAsync();
        await a.RunAsync("resume --yes");
        await copy.UntilFollowingAsync(await a.Root.PutAsync("key"));

        await b.StartAsync();

        Assert.NotEmpty((await copy.UntilProblemAsync(ProblemReason.DuplicateSite)).Readiness.Obstacles);
        Assert.Contains("reaches another cluster as site b", await copy.FailAsync("promote"));
        copy.Kill();
        copy.Member.Environment.Clear();
        await copy.StartAsync();
        Assert.Contains("cannot check the other sites", await copy.FailAsync("promote --force --yes"));
    }

    /// <summary>Retires site C, and gives it the disk and the flags of another site. Both are left stopped.</summary>
    static async Task<LoopbackSite> PrepareDuplicateAsync(SiteGroup sites, LoopbackSite of)
    {
        var (a, b) = sites;
        foreach (var site in sites.All)
        {
            site.Kill();
            site.Member.Environment["STORE_SITES"] = $"a={a.Urls[0]},b={b.Urls[0]}";
        }
        var copy = sites.All[2];
        copy.Erase();
        copy.Member.Environment["STORE_SITE"] = of.Name;
        Shell.Run("cp", "-a", of.Member.DataDirectory, copy.Member.DataDirectory).Succeeded();
        await (of == a ? b : a).StartAsync();
        return copy;
    }
}
