using Xunit;
using static Store.Server.Tests.Sites;

namespace Store.Server.Tests;

/// <summary>A standby rarely needs a new copy, and keeps its data while it takes one.</summary>
[Soak(Shard.Standby)]
public sealed class SiteCopyTests
{
    const string CopyMessage = "no longer has the history";

    static readonly string Value = new('x', 100_000);

    [Fact]
    public async Task Maintenance_during_an_outage_does_not_remove_the_history_that_a_standby_needs()
    {
        await using var sites = await SiteGroup.StartAsync("--history-retention=0s");
        var (a, b) = sites;
        sites.Partition();
        await a.Root.PutAsync("key");
        var revision = await a.Root.PutAsync("key");
        await a.Root.Kv.CompactAsync(new() { Revision = revision, Physical = true }, Options);
        await a.Root.Maintenance.DefragmentAsync(new(), Options);

        sites.Heal();

        await b.UntilAsync(status => status.Cluster.Link.Verification?.Revision == revision);
        Assert.Equal(revision, await b.MetricAsync("""verified_revision{tenant=""}"""));
        Assert.DoesNotContain(CopyMessage, b.Member.Log());
    }

    [Fact]
    public async Task A_standby_can_fail_over_with_its_old_data_while_it_copies_again()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await BeginSlowCopyAsync(sites, bytesPerSecond: 200_000);

        Assert.Equal("first", await KeysAsync(b));
        Assert.Equal(1, await b.MetricAsync("promotable"));
        Assert.True(await b.MetricAsync("""lag_seconds{tenant=""}""") > 3);
        a.Kill();
        await b.RunAsync("promote --force --yes");
        Assert.Equal("first", await KeysAsync(b));
    }

    [Fact]
    public async Task A_copy_converges_although_more_is_written_during_it_than_the_history_retains()
    {
        await using var sites = await SiteGroup.StartAsync("--history-retention=0s");
        var (a, b) = sites;
        await BeginSlowCopyAsync(sites, bytesPerSecond: 1_000_000);
        long revision;
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(370));
        do
        {
            revision = await a.Root.PutAsync("busy", Value);
            await a.Root.Kv.CompactAsync(new() { Revision = revision, Physical = true }, Options);
        } while ((await b.StatusAsync()).Cluster.Link.Copy is not null && await pace.WaitForNextTickAsync(Token));

        await b.UntilFollowingAsync(revision);

        Assert.Equal(1, b.Member.Log().AsSpan().Count(CopyMessage));
        Assert.Equal(await ListAsync(a.Root), await ListAsync(b.Root));
    }

    static async Task BeginSlowCopyAsync(SiteGroup sites, long bytesPerSecond)
    {
        var (a, b) = sites;
        sites.Partition();
        for (var i = 0; i < 60; i++)
            await a.Root.PutAsync($"key{i}", Value);
        (await a.TryEraseHistoryAsync()).Succeeded();
        a.Proxies[0].BytesPerSecond = bytesPerSecond;
        sites.Heal();
        await b.UntilAsync(status => status.Cluster is { Link.Copy.IsStaged: true, Progress.CopiedBytes: > 0 });
    }
}
