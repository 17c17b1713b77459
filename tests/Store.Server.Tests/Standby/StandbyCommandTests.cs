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
    public async Task A_failback_lists_exactly_the_writes_that_a_failover_on_a_slow_link_lost()
    {
        await using var a = await LinkedSite.StartAsync();
        await using var b = await LinkedSite.StartAsync();
        a.Link.Delay = b.Link.Delay = TimeSpan.FromMilliseconds(100);
        var shop = await a.Cluster.CreateTenantAsync("shop");
        await a.Cluster.Root.PutAsync("doomed");
        await b.PrintsAsync($"standby follow {a.AsSource}", "is a standby of");
        await b.UntilStatusAsync("following");
        await a.PrintsAsync($"standby follow {b.AsSource}", "will become a standby of");

        var (acknowledged, failedOver) = await FailOverUnderWritesAsync(a, b, shop);
        var deletion = await a.Cluster.Root.Kv.DeleteRangeAsync(
            new() { Key = ByteString.CopyFromUtf8("doomed") },
            Options
        );
        var (root, shopAtB) = (await b.Cluster.ConnectAsync("root"), await b.Cluster.ConnectAsync("shop"));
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
        await b.PrintsAsync("standby promote --force", $"(?s)already the primary.*revision is {lost[0].Revision - 1} ");
        await root.PutAsync("after-failover");

        a.Link.Heal();
        b.Link.Heal();
        await a.UntilStatusAsync("Diverged");
        Assert.Equal(lost, Parse(await a.RunAsync("standby lost-writes -o json")));

        var declined = await a.TryAsync("standby rejoin", input: "n\n");
        Assert.Equal(1, declined.ExitCode);
        Assert.Contains($"only this cluster has: {lost.Count} ", declined.Output, StringComparison.Ordinal);
        await a.PrintsAsync("standby rejoin", "is a standby of", input: "y\n");
        var expected = await ListAsync(root);
        await a.PrintsAsync("standby promote", "No writes were lost");
        Assert.Equal(expected, await ListAsync(await a.Cluster.ConnectAsync("root")));
        await b.UntilStatusAsync("following");
    }

    [Fact]
    public async Task Lost_writes_masks_Secrets_and_reports_an_incomplete_list()
    {
        await using var a = await LinkedSite.StartAsync();
        await using var b = await LinkedSite.StartAsync();
        await b.RunAsync($"standby follow {a.AsSource}");
        await b.UntilStatusAsync("following");
        a.Link.Partition();
        await b.RunAsync("standby promote --force --yes");
        await a.Cluster.Root.PutAsync("/registry/secrets/shop/db", "overwritten");
        var revision = await a.Cluster.Root.PutAsync("/registry/secrets/shop/db", Secret);
        await a.Cluster.Root.Kv.CompactAsync(new() { Revision = revision, Physical = true }, Options);

        await a.FailsAsync("standby lost-writes", "has no lost writes");
        await a.FailsAsync($"standby follow {b.AsSource}", "was saved, but replication is blocked by Diverged");

        var table = (await a.TryAsync("standby lost-writes")).Succeeded();
        Assert.Matches(@"put +/registry/secrets/shop/db +\(masked\)", table.Output);
        Assert.StartsWith("warning: the list is incomplete", table.Error, StringComparison.Ordinal);
        var json = (await a.TryAsync("standby lost-writes -o json")).Succeeded();
        Assert.Matches(@"pin: .?\*\*\*", Parse(json.Output)[^1].Value);
        Assert.Contains("--reveal", json.Error, StringComparison.Ordinal);
        Assert.Equal(Secret, Parse(await a.RunAsync("standby lost-writes -o json --reveal"))[^1].Value);
        await b.PrintsAsync("standby detach", "Removed the link");
        await b.PrintsAsync("standby status", "Source: +none");
    }

    [Fact]
    public async Task A_switchover_can_be_canceled_and_mistakes_name_their_remedy()
    {
        await using var a = await LinkedSite.StartAsync();
        await using var b = await LinkedSite.StartAsync();
        await a.Cluster.Root.PutAsync("key");
        await b.FailsAsync($"standby follow {a.Url}", $"cannot replicate {a.Url}: .* denied access");
        await b.FailsAsync($"standby follow http://127.0.0.1:{Ports.Allocate()}", "cannot replicate .* is unavailable");
        await b.FailsAsync($"standby follow {a.Url} --credentials-dir {a.Credentials}/..", "has no credentials");
        await a.FailsAsync("standby rejoin --yes", "this cluster is the primary");
        await b.RunAsync($"standby follow {a.AsSource}");
        await b.UntilStatusAsync("following");
        await b.FailsAsync("standby detach", "promote a standby");
        await b.FailsAsync("tenant create shop", "^store tenant: [^(]*this cluster is a standby");

        // A switchover takes several round trips, so the link is cut before it can complete.
        var links = new ReplicationService.ReplicationServiceClient((await b.Cluster.ConnectAsync("root")).Invoker);
        a.Link.Delay = TimeSpan.FromMilliseconds(400);
        await links.PromoteAsync(new(), Options);
        a.Link.Partition();
        await b.PrintsAsync("standby status", "Link: +switching over");
        a.Link.Delay = TimeSpan.Zero;
        await b.PrintsAsync("standby cancel --force", "Canceled the switchover");
        await b.PrintsAsync("standby cancel", "No switchover is pending");
        await b.FailsAsync("standby promote", "use --force. The primary's writes after revision 2 ");
        await a.Cluster.Root.PutAsync("key");
    }

    [Fact]
    public async Task Follow_succeeds_although_the_copy_enables_authentication()
    {
        await using var primary = await LinkedSite.StartAsync();
        await using var standby = await LoopbackCluster.StartAsync(Product.Store, 1, Token);

        var followed = await ManagedCluster.RunStoreAsync([
            "standby",
            "follow",
            .. primary.AsSource.Split(' '),
            "--endpoints",
            standby.Endpoints,
        ]);

        Assert.Contains("is a standby of", followed.Succeeded().Output, StringComparison.Ordinal);
    }

    /// <summary>The old primary keeps accepting writes until the failover is complete.</summary>
    static async Task<(List<Write> Acknowledged, string Output)> FailOverUnderWritesAsync(
        LinkedSite a,
        LinkedSite b,
        UserClient shop
    )
    {
        using var stop = new CancellationTokenSource();
        var acknowledged = new ConcurrentQueue<Write>();
        var writers = Task.WhenAll(WriteAsync(a.Cluster.Root, ""), WriteAsync(shop, "shop"));
        var standby = await b.Cluster.ConnectAsync("shop");
        await Wait.UntilAsync(async () => (await ListAsync(standby)).Count >= 50);
        a.Link.Partition();
        b.Link.Partition();
        var output = await b.RunAsync("standby promote --force --yes");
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
