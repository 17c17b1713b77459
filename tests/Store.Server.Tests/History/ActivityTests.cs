using Grpc.Core;
using Store.History.Activity;
using Store.History.Service;
using Store.Protocol.History;
using Store.State.Auth;
using Xunit;
using static Store.Protocol.History.UsageRequest.Types;
using static Store.Server.Tests.StoredObjects;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;

namespace Store.Server.Tests;

/// <summary>Tests the timeline, the groups of changes and the usage that the console shows.</summary>
[Tier2]
public sealed class ActivityTests(ConsoleMember member) : IClassFixture<ConsoleMember>
{
    static readonly string ConfigMap = Json("v1", "ConfigMap"),
        Lease = Json("coordination.k8s.io/v1", "Lease"),
        Namespace = Json("v1", "Namespace"),
        Terminating = Json("v1", "Namespace", """ "metadata":{"deletionTimestamp":"2026-12-01T00:00:00Z"} """);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    UserClient Root => member.Cluster.Root;

    [Fact]
    public async Task A_namespace_deletion_is_one_group_that_starts_when_the_deletion_was_requested()
    {
        var tenant = await member.Cluster.CreateTenantAsync("shop");
        var before = await CreateShopAsync(tenant, "/a/");
        await tenant.PutAsync("/a/namespaces/shop", Terminating);
        await tenant.RemoveAsync("/a/configmaps/shop/", isPrefix: true);
        var terminating = (await ActivityAsync(tenant, "/a/")).Groups[0];
        Assert.Equal((true, before, 2), (terminating.Terminating, terminating.RestoreRevision, terminating.Restorable));

        await tenant.PutAsync("/a/configmaps/other/unrelated", ConfigMap);
        foreach (var directory in new[] { "deployments", "example.com/things", "pods", "leases" })
            await tenant.RemoveAsync($"/a/{directory}/shop/", isPrefix: true);
        await tenant.PutAsync("/a/namespaces/shop", Terminating);
        var last = await tenant.RemoveAsync("/a/namespaces/shop");

        var group = Assert.Single((await ActivityAsync(tenant, "/a/", new() { DeletionsOnly = true })).Groups);
        Assert.Equal(
            (GroupType.NamespaceDeletion, Bytes("/a/"), "shop", before, last, false),
            (group.Type, group.Prefix, group.Namespace, group.RestoreRevision, group.LastRevision, group.Terminating)
        );
        Assert.Equal((7, 5), (group.Counts.Deleted, group.Restorable));
        Assert.Equal(
            ["2 ConfigMap", "1 Deployment", "1 Thing", "1 Namespace", "1 Pod", "1 Lease"],
            group.Resources.Select(each => $"{each.Counts.Deleted} {each.Kind}")
        );
        Assert.Equal((Bytes("/a/configmaps/shop/a"), "a"), (group.Members[0].Key, group.Members[0].Name));

        await CreateShopAsync(tenant, "/a/");
        await tenant.RemoveAsync("/a/configmaps/shop/a");
        var groups = (await ActivityAsync(tenant, "/a/", new() { Namespace = "shop" })).Groups;
        Assert.Equal(0, groups.Single(each => each.Type == GroupType.NamespaceDeletion).Restorable);
        Assert.Equal(1, groups.Single(each => each.Type == GroupType.Deletions).Restorable);
        Assert.All(groups, each => Assert.Equal("shop", each.Namespace));
    }

    [Fact]
    public async Task An_update_is_recognizable_in_the_group_that_created_the_object()
    {
        var tenant = await member.Cluster.CreateTenantAsync("edited");
        foreach (var name in new[] { "a", "b", "b" })
            await tenant.PutAsync($"/a/configmaps/shop/{name}", ConfigMap);

        var group = Assert.Single((await ActivityAsync(tenant, "/a/")).Groups);

        Assert.Equal((2, 1), (group.Counts.Created, group.CreatedThenChanged));
        Assert.Equal([false, true], group.Members.Select(each => each.CreatedThenChanged));
    }

    [Theory]
    [InlineData("objects", "/a/configmaps/shop/")]
    [InlineData("keys", "/a/plain/")]
    public async Task Each_group_of_deletions_restores_the_versions_that_were_deleted(string name, string directory)
    {
        var tenant = await member.Cluster.CreateTenantAsync($"versions-of-{name}");
        await tenant.PutManyAsync([directory + "a1", directory + "a2", directory + "edited"], ConfigMap);
        var first = await tenant.RemoveAsync(directory + "a", isPrefix: true);
        var edit = await tenant.PutAsync(directory + "edited", Json("v1", "ConfigMap", "\"data\":{}"));
        await tenant.RemoveAsync(directory + "edited");
        var creation = await tenant.PutAsync(directory + "new", ConfigMap);
        await tenant.RemoveAsync(directory + "new");

        var groups = (await ActivityAsync(tenant, "/a/", new() { DeletionsOnly = true })).Groups;

        Assert.Equal(
            [(creation, 1, false), (edit, 1, false), (first - 1, 2L, false)],
            groups.Select(group => (group.RestoreRevision, group.Restorable, group.HasLaterVersions))
        );
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task The_deletions_of_a_queue_do_not_fill_the_page_and_its_last_group_names_only_what_it_restores()
    {
        for (var i = 0; i < 3 * ActivityPage.MaxDivisions; i++)
        {
            await Root.PutAsync($"/queue/configmaps/jobs/{i}", ConfigMap);
            await Root.RemoveAsync($"/queue/configmaps/jobs/{i}");
        }

        var groups = (await ActivityAsync(Root, "/queue/", new() { DeletionsOnly = true })).Groups;

        Assert.Equal(ActivityPage.MaxDivisions + 1, groups.Count);
        Assert.Equal([groups[^1]], groups.Where(group => group.HasLaterVersions));
        Assert.Equal("0", Assert.Single(groups[^1].Causes).Name);
        var (_, output, _) = await member.RunAsync("history", "/queue/", "--summary", "--deleted");
        Assert.Single(output.Split('\n'), line => line.Contains("last versions", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_summary_dates_a_group_by_its_last_change_which_also_orders_the_list()
    {
        var group = await Wait.ForAsync(
            async () =>
            {
                await Root.PutAsync("/dated/a", "");
                return (await ActivityAsync(Root, "/dated/")).Groups[0];
            },
            written => written.LastTimeMs - written.FirstTimeMs >= 2_000
        );

        var (_, output, _) = await member.RunAsync("history", "/dated/", "--summary");

        var first = DateTimeOffset.FromUnixTimeMilliseconds(group.FirstTimeMs).LocalDateTime;
        Assert.Contains("/dated/", output, StringComparison.Ordinal);
        Assert.DoesNotContain($"{first:HH':'mm':'ss}", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Only_the_latest_deletions_of_one_namespace_are_grouped()
    {
        var tenant = await member.Cluster.CreateTenantAsync("repeated");
        for (var i = 0; i < 40; i++)
        {
            await tenant.PutAsync("/a/namespaces/x", Namespace);
            await tenant.RemoveAsync("/a/namespaces/x");
        }

        var groups = (await ActivityAsync(tenant, "/a/", new() { DeletionsOnly = true })).Groups;

        Assert.Equal(32, groups.Count(group => group.Type == GroupType.NamespaceDeletion));
        Assert.Contains(groups, group => group.Type == GroupType.Deletions);
    }

    [Fact]
    public async Task Heartbeats_are_counted_separately_and_do_not_hide_an_earlier_deletion()
    {
        const int events = ActivityHandler.MaxChanges + 1;
        var node = Json("v1", "Node");
        await Root.PutAsync("/busy/minions/one", node);
        var before = await Root.PutAsync("/busy/configmaps/shop/a", ConfigMap);
        await Root.RemoveAsync("/busy/configmaps/shop/a");
        for (var i = 0; i < 20; i++)
        {
            await Root.PutAsync("/busy/minions/one", node);
            await Root.PutAsync("/busy/leases/kube-node-lease/one", Lease);
        }
        await Root.PutManyAsync(Enumerable.Range(0, events).Select(i => $"/busy/events/shop/{i}"), Json("v1", "Event"));

        var activity = await ActivityAsync(Root, "/busy/");
        Assert.Equal(
            [(GroupType.Deletions, "shop"), (GroupType.Writes, "shop"), (GroupType.Writes, "")],
            activity.Groups.Select(group => (group.Type, group.Namespace))
        );
        Assert.Equal((before, 0), (activity.Groups[0].RestoreRevision, activity.NextRevision));
        var all = await ActivityAsync(Root, "/busy/", new() { WithHeartbeats = true });
        Assert.All(all.Groups, group => Assert.Equal(GroupType.Heartbeats, group.Type));
        Assert.InRange(all.NextRevision, before + 1, all.Header.Revision);

        var request = new TimelineRequest { Key = Bytes("/busy/"), RangeEnd = EndOf("/busy/") };
        var buckets = (await Root.History.Timeline(request, cancellationToken: Token).MergedAsync()).Buckets;
        Assert.Equal(
            (2, 1, events + 40),
            (
                buckets.Sum(each => each.Writes),
                buckets.Sum(each => each.Deletions),
                buckets.Sum(each => each.Heartbeats)
            )
        );
        Assert.InRange(buckets.Count, 1, 60);
        Assert.InRange(buckets.Single(each => each.Deletions > 0).Revision, 1, before);

        // One revision with more changes than a page examines.
        await Root.RemoveAsync("/busy/events/", isPrefix: true);
        var huge = await ActivityAsync(Root, "/busy/", new() { WithHeartbeats = true });
        Assert.Equal((true, huge.Groups[0].RestoreRevision), (Assert.Single(huge.Groups).Truncated, huge.NextRevision));
    }

    [Fact]
    public async Task Other_keys_are_grouped_by_prefix_even_if_they_resemble_objects()
    {
        var tenant = await member.Cluster.CreateTenantAsync("plain");
        await tenant.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, cancellationToken: Token);
        await tenant.PutAsync("/locks/a", "", lease: 7);
        await tenant.PutAsync("/app/events/db/url", "1");
        await tenant.PutAsync("/app/events/web/url", "2");
        await tenant.PutAsync("top", "3");
        await tenant.RemoveAsync("/", isPrefix: true);

        var groups = (await ActivityAsync(tenant, "\0")).Groups;
        Assert.Equal(
            [
                "Deletions /app/events/ 2",
                "Deletions /locks/ 0",
                "Writes  0",
                "Writes /app/events/ 0",
                "Writes /locks/ 0",
            ],
            groups
                .Select(each => $"{each.Type} {each.Prefix.ToStringUtf8()} {each.Restorable}")
                .Order(StringComparer.Ordinal)
        );
        Assert.DoesNotContain(groups, group => group.Kubernetes);
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task Pages_list_every_group_once_and_do_not_split_a_namespace_deletion()
    {
        for (var i = 0; i < 7; i++)
            await Root.PutAsync($"/paged/configmaps/early-{i}/a", ConfigMap);
        await CreateShopAsync(Root, "/paged/");
        await Root.PutAsync("/paged/namespaces/shop", Terminating);
        await Root.RemoveAsync("/paged/configmaps/shop/", isPrefix: true);
        for (var i = 0; i < 3; i++)
            await Root.PutAsync($"/paged/configmaps/meanwhile-{i}/a", ConfigMap);
        await Root.RemoveAsync("/paged/namespaces/shop");

        List<ActivityResponse> pages = [await ActivityAsync(Root, "/paged/", new() { Limit = 2 })];
        while (pages[^1].NextRevision is > 0 and var next)
            pages.Add(await ActivityAsync(Root, "/paged/", new() { Limit = 2, UntilRevision = next }));
        Assert.InRange(pages.Count, 4, 7);
        Assert.Equal(
            (await ActivityAsync(Root, "/paged/")).Groups.Select(Identity),
            pages.SelectMany(page => page.Groups).Select(Identity)
        );

        var (code, output, _) = await member.RunAsync("history", "/paged/", "--summary", "--deleted");
        Assert.Equal(0, code);
        Assert.Contains("namespace shop deleted: 3 deleted", output, StringComparison.Ordinal);

        static string Identity(ChangeGroup group) =>
            $"{group.Type} {group.Namespace} {group.RestoreRevision} {group.Counts}";
    }

    [Fact]
    public async Task Compacted_activity_requires_the_history_role()
    {
        var tenant = await member.Cluster.CreateTenantAsync("compacted");
        await tenant.PutAsync("/c/a", "1");
        await tenant.RemoveAsync("/c/a");
        await tenant.Kv.CompactAsync(new() { Revision = await tenant.PutAsync("/d", "") }, cancellationToken: Token);
        var hidden = await ActivityAsync(tenant, "/c/");
        Assert.Equal((0, AuthView.History), (hidden.Groups.Count, hidden.RequiredRole));

        await Root.Auth.UserGrantRoleAsync(
            new() { User = "compacted", Role = hidden.RequiredRole },
            cancellationToken: Token
        );
        var retained = await ActivityAsync(await member.Cluster.ConnectAsync("compacted"), "/c/");
        Assert.Equal((1, ""), (retained.Groups[0].Restorable, retained.RequiredRole));
    }

    [Fact]
    public async Task Usage_is_reported_by_prefix_resource_and_namespace()
    {
        var tenant = await member.Cluster.CreateTenantAsync("usage");
        await CreateShopAsync(tenant, "/registry/");
        await tenant.PutAsync(
            "/registry/configmaps/other/large",
            Json("v1", "ConfigMap", $"\"a\":\"{new string('x', 999)}\"")
        );
        await tenant.PutAsync("/app/a", "12345");
        await tenant.PutAsync("/app/deleted", "12345");
        await tenant.RemoveAsync("/app/deleted");

        Assert.Equal(["/registry/ 8", "/app/ 1"], await NamesAsync("\0", new()));
        Assert.Equal(["/registry/configmaps/ 3"], await NamesAsync("/registry/", new() { Limit = 1 }));
        Assert.Equal(["other 1", "shop 6", " 1"], await NamesAsync("\0", new() { By = Grouping.Namespace }));
        Assert.Equal(["configmaps 1"], await NamesAsync("\0", new() { By = Grouping.Resource, Namespace = "other" }));
        var app = await UsageAsync("/app/", new());
        Assert.Equal((Bytes("/app/a"), 11, 11), (app.Entries.Single().Prefix, app.Entries[0].Bytes, app.Total.Bytes));

        async Task<IEnumerable<string>> NamesAsync(string prefix, UsageRequest request) =>
            (await UsageAsync(prefix, request)).Entries.Select(each =>
                $"{each.Prefix.ToStringUtf8()}{each.Name} {each.Keys}"
            );

        Task<UsageResponse> UsageAsync(string prefix, UsageRequest request)
        {
            (request.Key, request.RangeEnd) = (Bytes(prefix), prefix == "\0" ? Bytes(prefix) : EndOf(prefix));
            return tenant.History.Usage(request, cancellationToken: Token).MergedAsync();
        }
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task Usage_finds_the_largest_of_more_prefixes_than_it_keeps()
    {
        await Root.PutAsync("/many/0000-large/a", new string('x', 100));
        await Root.PutManyAsync(Enumerable.Range(1, 5_000).Select(i => $"/many/{i}/a"), "");
        var request = new UsageRequest { Key = Bytes("/many/"), RangeEnd = EndOf("/many/") };
        var usage = await Root.History.Usage(request, cancellationToken: Token).MergedAsync();
        Assert.Equal(
            (Bytes("/many/0000-large/"), 100, 5_001),
            (usage.Entries[0].Prefix, usage.Entries.Count, usage.Total.Keys)
        );
    }

    [Fact]
    public async Task A_user_cannot_summarize_keys_outside_its_permissions()
    {
        var user = await member.Cluster.CreateRoleTenantAsync("limited");
        var denied = await Assert.ThrowsAsync<RpcException>(() => ActivityAsync(user, "/"));
        Assert.Equal(StatusCode.PermissionDenied, denied.StatusCode);
        Assert.Empty((await ActivityAsync(user, "/limited/")).Groups);
    }

    [Fact]
    public async Task Root_can_open_the_console_for_one_tenant()
    {
        await (await member.Cluster.CreateTenantAsync("selected")).PutAsync("only", "");
        await using var console = await ConsoleProcess.StartAsync([.. member.Flags, "--tenant=selected"]);
        await console.OpenSessionAsync();
        var usage = await console.PostAsync("/v3/history/usage", """{"key":"AA==","range_end":"AA=="}""");
        Assert.Equal(Base64("only"), (string?)Assert.Single(usage.Json["result"]!["entries"]!.AsArray())!["prefix"]);
    }

    /// <summary>Creates a namespace with six objects, and returns the last revision.</summary>
    static async Task<long> CreateShopAsync(UserClient client, string prefix)
    {
        await client.PutAsync(prefix + "namespaces/shop", Namespace);
        await client.PutAsync(prefix + "leases/shop/leader", Lease);
        await client.PutAsync(prefix + "configmaps/shop/a", ConfigMap);
        await client.PutAsync(prefix + "configmaps/shop/b", ConfigMap);
        await client.PutAsync(prefix + "deployments/shop/web", Json("apps/v1", "Deployment"));
        await client.PutAsync(prefix + "example.com/things/shop/one", Json("example.com/v1", "Thing"));
        return await client.PutAsync(prefix + "pods/shop/web-1", Json("v1", "Pod"));
    }

    static Task<ActivityResponse> ActivityAsync(UserClient client, string prefix, ActivityRequest? request = null)
    {
        request ??= new();
        (request.Key, request.RangeEnd) = (Bytes(prefix), prefix == "\0" ? Bytes(prefix) : EndOf(prefix));
        return client.History.Activity(request, cancellationToken: Token).MergedAsync();
    }
}
