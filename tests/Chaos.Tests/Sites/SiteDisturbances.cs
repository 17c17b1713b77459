using Grpc.Core;
using static Chaos.Tests.SiteRound;

namespace Chaos.Tests;

/// <summary>Events that run concurrently with a procedure, and that lose no data.</summary>
static class SiteDisturbances
{
    /// <param name="sparesMembers">Whether the procedure stops and starts members itself.</param>
    public static Task RunAsync(SiteRound round, bool sparesMembers)
    {
        Func<SiteRound, Task>[] all = [CutLinkAsync, CompactAsync, ChangePasswordAsync, EraseHistoryAsync];
        var chosen = (sparesMembers ? all : [.. all, KillMemberAsync]).Where(_ => round.Random.OneIn(2));
        return Task.WhenAll(chosen.Select(disturb => TryAsync(disturb, round with { Random = round.Random.Fork() })));
    }

    static async Task TryAsync(Func<SiteRound, Task> disturb, SiteRound round)
    {
        await round.Random.DelayAsync(0, 3);
        try
        {
            await disturb(round);
        }
        catch (RpcException)
        {
            // The procedure has stopped the site, or it is no longer the primary.
        }
    }

    static async Task CutLinkAsync(SiteRound round)
    {
        var unreachable = round.Random.OneIn(3) ? [round.Random.Pick(round.Sites.All)] : round.Sites.All;
        foreach (var proxy in unreachable.SelectMany(site => site.Proxies))
            proxy.Partition();
        await round.Random.DelayAsync(1, 7);
        round.Sites.Heal();
    }

    static async Task CompactAsync(SiteRound round)
    {
        var root = round.Primary.Root;
        var status = await root.Maintenance.StatusAsync(new(), Options);
        await root.Kv.CompactAsync(new() { Revision = status.Header.Revision, Physical = true }, Options);
        await root.Maintenance.DefragmentAsync(new(), Options);
    }

    static async Task ChangePasswordAsync(SiteRound round) =>
        await round.Primary.Root.Auth.UserChangePasswordAsync(
            new() { Name = "root", Password = $"{round.Random.Next()}" },
            Options
        );

    static async Task EraseHistoryAsync(SiteRound round) => await round.Primary.Links.EraseHistoryAsync(new(), Options);

    static async Task KillMemberAsync(SiteRound round)
    {
        var site = round.Random.Pick(round.Sites.All);
        var victim = await site.Cluster.LeaderAsync(CancellationToken.None);
        site.Member = site.Cluster.Members.First(member => member != victim);
        victim.Kill();
        await round.Random.DelayAsync(0, 3);
        await site.StartAsync([victim]);
    }
}
