using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Protocol.Replication;
using Xunit;
using static Store.Server.Tests.Sites;

namespace Store.Server.Tests;

/// <summary>Runs <c>store standby</c> against two real clusters.</summary>
[Tier2]
public sealed class StandbyCommandTests
{
    const string Secret = """{"apiVersion":"v1","kind":"Secret","metadata":{"name":"db"},"data":{"pin":"MTIzNA=="}}""";

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_failback_lists_exactly_the_writes_that_a_failover_on_a_slow_link_lost()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        a.Proxies[0].Delay = b.Proxies[0].Delay = TimeSpan.FromMilliseconds(100);
        var shop = await a.CreateTenantAsync("shop");
        await b.UntilFollowingAsync(await a.Root.PutAsync("doomed"));

        var (acknowledged, failedOver) = await FailOverUnderWritesAsync(a, b, shop);
        var deletion = await a.Root.Kv.DeleteRangeAsync(new() { Key = ByteString.CopyFromUtf8("doomed") }, Options);
        var (root, shopAtB) = (b.As("root"), b.As("shop"));
        var replicated = (await ListAsync(root))
            .Concat(await ListAsync(shopAtB))
            .Select(pair => pair.Key.ToStringUtf8())
            .ToHashSet();
        List<Write> lost =
        [
            .. acknowledged.Where(write => !replicated.Contains(write.Key)).OrderBy(write => write.Revision),
            new(deletion.Header.Revision, "", "doomed", Value: null),
        ];
        Assert.Contains("doomed", replicated);
        Assert.InRange(lost.Count, 2, acknowledged.Count);
        Assert.Contains(
            $"The last replicated revision is {lost[0].Revision - 1} (20",
            failedOver,
            StringComparison.Ordinal
        );
        Assert.Matches(
            $"(?s)already the primary.*revision is {lost[0].Revision - 1} ",
            await b.RunAsync("promote --force")
        );
        await root.PutAsync("after-failover");

        a.Proxies[0].Heal();
        b.Proxies[0].Heal();
        await a.UntilProblemAsync(ProblemReason.Diverged);
        Assert.Equal(lost, Parse(await a.RunAsync("lost-writes -o json")));

        var declined = await a.TryAsync("rejoin", input: "n\n");
        Assert.Equal(1, declined.ExitCode);
        Assert.Contains($"only this cluster has: {lost.Count}.", declined.Output, StringComparison.Ordinal);
        Assert.Matches("is a standby of", await a.RunAsync("rejoin", input: "y\n"));
        var expected = await ListAsync(root);
        Assert.Matches("No writes were lost", await a.RunAsync("promote"));
        Assert.Equal(expected, await ListAsync(a.As("root")));
        await b.UntilFollowingAsync(revision: 1);
    }

    [Fact]
    public async Task Lost_writes_masks_Secrets_and_reports_an_incomplete_list()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        sites.Partition();
        await b.RunAsync("promote --force --yes");
        await a.Root.PutAsync("/registry/secrets/shop/db", "overwritten");
        await a.Root.PutAsync("/registry/secrets/shop/db", Secret);
        (await a.TryEraseHistoryAsync()).Succeeded();

        Assert.Matches("has no lost writes", await a.FailAsync("lost-writes"));
        sites.Heal();
        await a.UntilRoleAsync(ClusterRole.Fenced);

        var table = (await a.TryAsync("lost-writes")).Succeeded();
        Assert.Matches(@"put +/registry/secrets/shop/db +\(masked\)", table.Output);
        Assert.StartsWith("warning: the list is incomplete", table.Error, StringComparison.Ordinal);
        var json = (await a.TryAsync("lost-writes -o json")).Succeeded();
        Assert.Matches(@"pin: .?\*\*\*", Parse(json.Output)[^1].Value);
        Assert.Contains("--reveal", json.Error, StringComparison.Ordinal);
        Assert.Equal(Secret, Parse(await a.RunAsync("lost-writes -o json --reveal"))[^1].Value);
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_retired_site_steps_down_and_does_not_mistake_the_detached_primary_for_a_lost_one()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        a.Kill();
        await b.RunAsync("promote --force --yes");
        await b.RunAsync("detach --yes");

        await a.StartAsync();

        await a.UntilRoleAsync(ClusterRole.Fenced);
        Assert.Contains("blocked by PrimaryResponds", await a.FailAsync("promote --force --yes"));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_member_is_not_promoted_before_it_has_started()
    {
        await using var sites = await SiteGroup.StartAsync([1, 1, 1]);
        var (_, b) = sites;
        foreach (var site in sites.All)
            site.Kill();
        // The name of another site keeps the member in its startup.
        b.Member.Environment["STORE_SITE"] = "c";
        await b.StartAsync();

        Assert.Contains("is waiting for its other sites", await b.FailAsync("promote --force --yes"));

        Assert.Equal(ClusterRole.Standby, (await b.StatusAsync()).Role);
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_primary_is_detached_only_without_contact_and_its_standby_reports_it()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        Assert.Contains("site b is still running", await a.FailAsync("detach --yes"));

        b.Proxies[0].Partition();
        await a.RunAsync("detach --yes");

        await b.UntilProblemAsync(ProblemReason.SourceNotReady);
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_primary_that_has_lost_its_flags_serves_only_after_it_is_detached()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        a.Kill();
        a.Member.Environment.Clear();
        await a.StartAsync();

        await a.UntilProblemAsync(ProblemReason.Failed);
        Assert.Equal("""503 {"role":"waiting","serving":false}""", await a.ProbeAsync());
        Assert.Matches("promote a standby before", await b.FailAsync("detach --yes"));
        Assert.Matches("no longer has sites", await a.RunAsync("detach --yes"));
        await a.Root.PutAsync("key");
        Assert.Matches("Site: +none", await a.RunAsync("status"));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_switchover_can_be_canceled_and_mistakes_name_their_remedy()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        Assert.Matches("this cluster is the primary", await a.FailAsync("rejoin --yes"));
        Assert.Matches("^store erase-history: [^(]*this cluster is a standby", (await b.TryEraseHistoryAsync()).Error);
        Assert.Matches("A switchover is possible", await b.RunAsync("promote --dry-run"));

        // A switchover takes several round trips, so the link is cut before it can complete.
        a.Proxies[0].Delay = TimeSpan.FromMilliseconds(400);
        await b.Links.PromoteAsync(new(), Options);
        a.Proxies[0].Partition();
        Assert.Matches("Link: +switching over", await b.RunAsync("status"));
        a.Proxies[0].Delay = TimeSpan.Zero;
        Assert.Matches("Canceled the switchover", await b.RunAsync("cancel --force"));
        Assert.Matches("No switchover is pending", await b.RunAsync("cancel"));
        Assert.Matches("use --force. The primary's writes after revision 2 ", await b.FailAsync("promote"));
        await a.Root.PutAsync("key");
    }

    /// <summary>The old primary keeps accepting writes until the failover is complete.</summary>
    static async Task<(List<Write> Acknowledged, string Output)> FailOverUnderWritesAsync(
        LoopbackSite a,
        LoopbackSite b,
        UserClient shop
    )
    {
        using var stop = new CancellationTokenSource();
        var acknowledged = new ConcurrentQueue<Write>();
        var writers = Task.WhenAll(WriteAsync(a.Root, ""), WriteAsync(shop, "shop"));
        var standby = b.As("shop");
        await Wait.UntilAsync(async () => (await ListAsync(standby)).Count >= 50);
        a.Proxies[0].Partition();
        b.Proxies[0].Partition();
        var output = await b.RunAsync("promote --force --yes");
        await stop.CancelAsync();
        await writers;
        return ([.. acknowledged], output);

        async Task WriteAsync(UserClient client, string tenant)
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
            for (var i = 0; !stop.IsCancellationRequested && await pace.WaitForNextTickAsync(Token); i++)
            {
                var (key, value) = ($"{client.User}/{i}", $"value {i}");
                acknowledged.Enqueue(new(await client.PutAsync(key, value), tenant, key, value));
            }
        }
    }

    static List<Write> Parse(string output) =>
        [
            .. from line in output.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            from write in JsonNode.Parse(line)!["writes"]!.AsArray()
            let pair = write!["event"]!["kv"]!
            select new Write(
                long.Parse((string)pair["mod_revision"]!, System.Globalization.CultureInfo.InvariantCulture),
                (string?)write["tenant"] ?? "",
                Decode(pair["key"]),
                (string?)write["event"]!["type"] == "DELETE" ? null : Decode(pair["value"])
            ),
        ];

    static string Decode(JsonNode? text) => Encoding.UTF8.GetString(Convert.FromBase64String((string?)text ?? ""));

    /// <param name="Value">The value of a put, or <c>null</c> for a deletion.</param>
    sealed record Write(long Revision, string Tenant, string Key, string? Value);
}
