using System.Text.Json.Nodes;
using Store.Protocol.History;
using Xunit;
using static Store.Server.Tests.StoredObjects;

namespace Store.Server.Tests;

/// <summary>Tests which undo a member offers: the version, the keys of a deletion, and what cannot be undone.</summary>
[Tier2]
public sealed class ExactUndoTests(ConsoleMember member) : IClassFixture<ConsoleMember>
{
    static CancellationToken Token => TestContext.Current.CancellationToken;

    UserClient Root => member.Cluster.Root;

    [Fact]
    public async Task The_previous_version_precedes_the_last_edit_whatever_controllers_wrote_since()
    {
        const string Key = "/registry/deployments/shop/web";
        var tenant = await member.Cluster.CreateTenantAsync("edits");
        await tenant.PutAsync(Key, Deployment("v1", ready: 0));
        var created = await tenant.PutAsync(Key, Deployment("v1", ready: 1));
        Assert.Equal(ChangeKind.Created, (await LastEditAsync(tenant, Key)).Kind);
        var (code, _, error) = await member.RunAsync("restore", Key, "--previous", "--tenant=edits");
        Assert.Equal((1, true), (code, error.Contains("has no previous version", StringComparison.Ordinal)));

        var second = await tenant.PutAsync(Key, Deployment("v2", ready: 1));
        var third = await tenant.PutAsync(Key, Deployment("v3", ready: 1));
        var status = await tenant.PutAsync(Key, Deployment("v3", ready: 2));

        var edit = await LastEditAsync(tenant, Key);
        Assert.Equal((third, ""), (edit.Position.Revision, edit.UndoObstacle));
        Assert.Contains("image: v2", edit.Before.Value.ToStringUtf8(), StringComparison.Ordinal);
        Assert.Equal(second, (await LastEditAsync(tenant, Key, since: created, before: third)).Position.Revision);
        var managed = await LastEditAsync(tenant, Key, since: third);
        Assert.Equal(status, managed.Position.Revision);
        Assert.Contains("Kubernetes manages", managed.UndoObstacle, StringComparison.Ordinal);

        Assert.Equal(
            0,
            (await member.RunAsync("restore", Key, "--previous", "--raw", "--yes", "--tenant=edits")).ExitCode
        );
        Assert.Equal("v2", (string?)JsonNode.Parse((await tenant.GetAsync(Key))!)!["spec"]!["image"]);

        static string Deployment(string image, int ready) =>
            Json("apps/v1", "Deployment", $$""" "spec":{"image":"{{image}}"},"status":{"ready":{{ready}} } """);
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task The_last_edit_is_also_found_in_the_backups()
    {
        await using var store = await MemberProcess.StartSingleAsync();
        await using var agent = new BackupAgent(store, location: null);
        var kv = new Protocol.Etcdserverpb.KV.KVClient(store.Channel);
        foreach (var value in (string[])["v1", "v2", "v3", "v3", "v3"])
        {
            var put = await kv.PutAsync(new() { Key = Bytes("a"), Value = Bytes(value) }, cancellationToken: Token);
            await agent.WaitUntilBackedUpAsync(put.Header.Revision);
        }
        await UndoOffers.RunAsync(store, "erase-history", "--before=5", "--yes");

        await UndoOffers.RunAsync(store, "restore", "a", "--previous", "--yes");

        Assert.Equal(
            Bytes("v2"),
            (await kv.RangeAsync(new() { Key = Bytes("a") }, cancellationToken: Token)).Kvs[0].Value
        );
    }

    [Fact]
    public async Task A_change_that_a_restore_would_skip_has_an_obstacle()
    {
        var lease = await Root.Leases.LeaseGrantAsync(new() { TTL = 600 }, cancellationToken: Token);
        await Root.PutAsync("/offers/lock", "", lease: lease.ID);
        await Root.PutAsync("/offers/plain", "");
        await Root.PutAsync("/offers/events/shop/a", Json("v1", "Event"));
        await Root.PutAsync(
            "/offers/pods/shop/a",
            Json("v1", "Pod", """ "metadata":{"ownerReferences":[{"controller":true}]} """)
        );
        await Root.PutAsync("/offers/pods/shop/b", Json("v1", "Pod"));
        await Root.RemoveAsync("/offers/", isPrefix: true);

        var request = new ChangesRequest
        {
            Key = Bytes("/offers/"),
            RangeEnd = EndOf("/offers/"),
            DeletionsOnly = true,
            Yaml = true,
        };
        var changes = (await Root.History.Changes(request, cancellationToken: Token).MergedAsync()).Changes;

        Assert.Equal(5, changes.Count);
        Assert.Equal(
            ["/offers/plain", "/offers/pods/shop/b"],
            changes
                .Where(change => change.UndoObstacle == "")
                .Select(change => change.Key.ToStringUtf8())
                .Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task A_request_that_deletes_several_keys_and_a_deletion_after_a_pause_are_groups_of_their_own()
    {
        await Root.PutManyAsync(["/apart/a", "/apart/b/1", "/apart/b/2", "/apart/c", "/apart/d"], "");
        await Root.RemoveAsync("/apart/a");
        await Root.RemoveAsync("/apart/b/", isPrefix: true);
        await Root.RemoveAsync("/apart/c");
        var deletedMs = (await DeletionsAsync())[0].LastTimeMs;
        // The time of the last deletion can still grow by a second, until it is recorded.
        await Wait.UntilAsync(async () =>
        {
            await Root.PutAsync("/clock", $"{Guid.NewGuid()}");
            return (await LastEditAsync(Root, "/clock")).TimeMs >= deletedMs + 3_000;
        });
        await Root.RemoveAsync("/apart/d");

        Assert.Equal(
            ["/apart/d", "/apart/c", "/apart/b/1 /apart/b/2", "/apart/a"],
            (await DeletionsAsync()).Select(group =>
                string.Join(' ', group.Members.Select(each => each.Key.ToStringUtf8()))
            )
        );

        async Task<IList<ChangeGroup>> DeletionsAsync()
        {
            var request = new ActivityRequest
            {
                Key = Bytes("/apart"),
                RangeEnd = EndOf("/apart"),
                DeletionsOnly = true,
            };
            return (await Root.History.Activity(request, cancellationToken: Token).MergedAsync()).Groups;
        }
    }

    [Fact]
    public async Task A_shadow_restores_keys_through_etcd_and_never_overwrites_a_write_that_it_lacks()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        await shadow.StartAsync();
        var blue = await shadow.PutAsync("/app/color", "blue");
        await shadow.PutAsync("/app/color", "red");
        await shadow.UntilCurrentAsync();
        await using var console = await ConsoleProcess.StartAsync([
            $"--endpoints={shadow.Member.ClientUrl}",
            $"--etcd-endpoint={shadow.Etcd[0].ClientUrl}",
        ]);
        await console.OpenSessionAsync();

        var unreachable = await shadow.RunAsync(
            $"restore /app/ --at {blue} --dry-run --etcd-endpoint http://127.0.0.1:{Ports.Allocate()}"
        );
        Assert.Equal(
            (1, true),
            (unreachable.ExitCode, unreachable.Error.Contains("write to etcd", StringComparison.Ordinal))
        );
        (await shadow.RunAsync($"restore /app/ --at {blue} --dry-run")).Succeeded();
        Assert.Equal(("red", blue + 1), await ReadAsync());

        var flag = $"--etcd-endpoint {shadow.Etcd[0].ClientUrl}";
        var restored = (await shadow.RunAsync($"restore /app/ --at {blue} --yes {flag}")).Succeeded();
        Assert.Contains($"To undo: store revert {blue + 2} {flag}", restored.Output, StringComparison.Ordinal);
        Assert.Equal(("blue", blue + 2), await ReadAsync());
        var revert = await console.PostAsync("/v3/history/revert", $$"""{"revision":{{blue + 2}} }""");
        Assert.Equal($"{blue + 3}", (string?)revert.Json["result"]!["revisions"]![0]);

        shadow.Partition();
        await shadow.PutAsync("/app/color", "green");
        var outdated = await console.PostAsync("/v3/history/revert", $$"""{"revision":{{blue + 3}} }""");
        Assert.Equal((int)Grpc.Core.StatusCode.Aborted, (int?)outdated.Json["code"]);
        Assert.Equal(("green", blue + 4), await ReadAsync());

        async Task<(string, long)> ReadAsync()
        {
            var all = await LoopbackShadow.ReadAsync(shadow.Etcd[0]);
            return (all.Kvs[0].Value.ToStringUtf8(), all.Header.Revision);
        }
    }

    static async Task<Change> LastEditAsync(UserClient client, string key, long since = 0, long before = 0)
    {
        var request = new ChangesRequest
        {
            Key = Bytes(key),
            LastEdit = true,
            Yaml = true,
            Since = since > 0 ? new() { Revision = since } : null,
            Before = before > 0 ? new() { Revision = before } : null,
        };
        return Assert.Single((await client.History.Changes(request, cancellationToken: Token).MergedAsync()).Changes);
    }
}
