using Google.Protobuf;
using Grpc.Core;
using Store.History.Browsing;
using Store.Protocol.Authpb;
using Store.Protocol.History;
using Xunit;
using static Store.Server.Tests.StoredObjects;
using PermissionType = Store.Protocol.Authpb.Permission.Types.Type;

namespace Store.Server.Tests;

/// <summary>Tests the permissions, the search and the values with which the console browses keys.</summary>
[Tier2]
public sealed class BrowsingTests(ConsoleMember member) : IClassFixture<ConsoleMember>
{
    static readonly ByteString Zero = ByteString.CopyFrom(0);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    UserClient Root => member.Cluster.Root;

    [Fact]
    public async Task A_search_finds_a_part_of_a_name_in_any_case_and_in_pages()
    {
        var tenant = await member.Cluster.CreateTenantAsync("finder");
        foreach (var key in new[] { "/a/Müller", "/a/x", "/b/deep/MÜLLER.json", "/c/müller", "/d/müllerin" })
            await tenant.PutAsync(key, "müller");
        await tenant.RemoveAsync("/c/müller");
        await tenant.Kv.PutAsync(new() { Key = ByteString.CopyFrom(0x65, 0xfe, 0x65) }, cancellationToken: Token);

        var pages = await SearchAsync(tenant, new() { Text = Bytes("müller"), Limit = 2 });
        Assert.Equal(
            [
                ["/a/Müller", "/b/deep/MÜLLER.json"],
                ["/d/müllerin"],
            ],
            pages.Select(NamesOf)
        );
        var deleted = await SearchAsync(tenant, new() { Text = Bytes("/c/"), WithDeleted = true });
        Assert.Equal(new() { Key = Bytes("/c/müller"), Deleted = true }, Assert.Single(deleted[0].Keys));
        Assert.Single((await SearchAsync(tenant, new() { Text = ByteString.CopyFrom(0xfe) }))[0].Keys);
        foreach (var client in new[] { tenant, Root })
            Assert.Empty((await SearchAsync(client, new() { Text = Bytes("tenants/") }))[0].Keys);
    }

    [Fact]
    public async Task A_search_names_no_key_whose_deletion_is_compacted()
    {
        var tenant = await member.Cluster.CreateTenantAsync("compactor");
        foreach (var key in new[] { "a", "b-gone", "c" })
            await tenant.PutAsync(key);
        await tenant.RemoveAsync("b-gone");
        await tenant.Kv.CompactAsync(new() { Revision = await tenant.PutAsync("c") }, cancellationToken: Token);

        var pages = await SearchAsync(tenant, new() { WithDeleted = true, Limit = 1 });
        Assert.Equal(
            [
                ["a"],
                ["c"],
            ],
            pages.Select(NamesOf)
        );
        Assert.Equal(Bytes("c"), pages[0].NextKey);
    }

    [Fact]
    public async Task A_restricted_user_gets_its_merged_ranges_and_finds_only_their_keys()
    {
        foreach (var key in new[] { "/r/a1", "/r/b1", "/r/c1", "/r/d1", "/r/one", "/r/one1", "/r/w1" })
            await Root.PutAsync(key);
        await Root.Auth.RoleAddAsync(new() { Name = "some" }, cancellationToken: Token);
        await GrantAsync(PermissionType.Read, "/r/b", "/r/c");
        await GrantAsync(PermissionType.Readwrite, "/r/c", "/r/d");
        await GrantAsync(PermissionType.Read, "/r/one", "");
        await GrantAsync(PermissionType.Write, "/r/w", "/r/x");
        await member.Cluster.AddUserAsync("some", "some");
        var user = await member.Cluster.ConnectAsync("some");

        var permissions = await user.History.PermissionsAsync(new(), cancellationToken: Token);
        Assert.Equal([("/r/b", "/r/d"), ("/r/one", "/r/one\0")], permissions.Readable.Select(BoundsOf));
        Assert.Equal([("/r/c", "/r/d"), ("/r/w", "/r/x")], permissions.Writable.Select(BoundsOf));
        Assert.Empty(permissions.Tenants);
        var pages = await SearchAsync(user, new() { Text = Bytes("/r/"), Limit = 2 });
        Assert.Equal(
            [
                ["/r/b1", "/r/c1"],
                ["/r/one"],
            ],
            pages.Select(NamesOf)
        );
        Assert.Equal(Bytes("/r/one"), pages[0].NextKey);

        async Task GrantAsync(PermissionType type, string key, string end)
        {
            var permission = new Permission
            {
                PermType = type,
                Key = Bytes(key),
                RangeEnd = Bytes(end),
            };
            await Root.Auth.RoleGrantPermissionAsync(
                new() { Name = "some", Perm = permission },
                cancellationToken: Token
            );
        }
    }

    [Fact]
    public async Task Only_root_gets_the_names_of_tenants_and_a_tenant_may_access_its_whole_keyspace()
    {
        var tenant = await member.Cluster.CreateTenantAsync("named");
        var own = await tenant.History.PermissionsAsync(new(), cancellationToken: Token);
        Assert.Equal([("\0", "\0"), ("\0", "\0")], own.Readable.Concat(own.Writable).Select(BoundsOf));
        Assert.Empty(own.Tenants);

        var prefix = (await Root.Tenants.GetAsync(new() { Name = "named" }, cancellationToken: Token)).Tenant.Prefix;
        var all = await Root.History.PermissionsAsync(new(), cancellationToken: Token);
        Assert.Contains(new TenantName { Name = "named", Prefix = prefix }, all.Tenants);
        Assert.Equal([("\0", "\0")], all.Writable.Select(BoundsOf));
    }

    [Fact]
    public async Task A_search_ends_its_page_after_a_bounded_amount_of_work()
    {
        // A long key counts as several.
        const int keyBytes = 64 << 10;
        var padding = new string('x', keyBytes);
        var count = KeySearch.PageWork / (keyBytes / 64) + 1;
        foreach (var chunk in Enumerable.Range(0, count).Chunk(16))
            await Root.PutManyAsync(chunk.Select(number => $"/long/{number}{padding}"), "");
        await Root.PutAsync("/long/wanted");

        var request = new SearchRequest { Key = Bytes("/long/"), RangeEnd = EndOf("/long/") };
        var pages = await SearchAsync(Root, new(request) { Text = Bytes("wanted") });
        Assert.Equal(
            [
                [],
                ["/long/wanted"],
            ],
            pages.Select(NamesOf)
        );
        var error = await Assert.ThrowsAsync<RpcException>(() =>
            SearchAsync(Root, new() { Text = Bytes(new('x', KeySearch.MaxTextBytes + 1)) })
        );
        Assert.Equal(StatusCode.InvalidArgument, error.StatusCode);
        await Root.RemoveAsync("/long/", isPrefix: true);
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task A_search_finds_every_match_among_a_million_keys()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        var keys = Enumerable.Range(0, 1_000_000).Select(number => $"/orders/{number % 1_000:d3}/{number:d7}").ToList();
        await cluster.Root.PutManyAsync(keys, "");

        var pages = await SearchAsync(cluster.Root, new() { Text = Bytes("77777") });
        var expected = keys.Where(key => key.Contains("77777", StringComparison.Ordinal));
        Assert.Equal(expected.Order(StringComparer.Ordinal), pages.SelectMany(NamesOf));
        Assert.InRange(pages.Count, keys.Count / KeySearch.PageWork, keys.Count / KeySearch.PageWork + 1);
    }

    [Fact]
    public async Task The_JSON_of_other_applications_is_returned_as_it_is_stored()
    {
        string[] values =
        [
            """{"kind":"Config","apiVersion":"v1","version":1.10}""",
            $$"""{"numbers":[{{string.Join(',', Enumerable.Repeat(1, 200_000))}}]}""",
        ];
        foreach (var value in values)
        {
            await Root.PutAsync("/app/settings", value);
            var request = new ContentRequest { Key = Bytes("/app/settings"), Yaml = true };
            var content = await Root.History.Content(request, cancellationToken: Token).MergedAsync();
            Assert.Equal((Bytes(value), false), (content.Kvs[0].Value, content.Kubernetes));
        }
    }

    [Fact]
    public async Task A_change_reports_a_difference_that_its_YAML_omits()
    {
        const string key = "/hidden/configmaps/shop/settings";
        await WriteAsync("kubectl");
        Assert.Equal((true, false), (await WriteAsync("helm"), await WriteAsync("helm")));

        async Task<bool> WriteAsync(string manager)
        {
            var metadata = $$""" "metadata":{"managedFields":[{"manager":"{{manager}}"}]} """;
            await Root.PutAsync(key, Json("v1", "ConfigMap", metadata));
            var request = new ChangesRequest { Key = Bytes(key), Yaml = true };
            return (await Root.History.Changes(request, cancellationToken: Token).MergedAsync())
                .Changes[0]
                .HasHiddenDifference;
        }
    }

    /// <summary>Reads all pages. The range defaults to all keys.</summary>
    static async Task<List<SearchResponse>> SearchAsync(UserClient client, SearchRequest request)
    {
        if (request.Key.IsEmpty)
            (request.Key, request.RangeEnd) = (Zero, Zero);
        List<SearchResponse> pages = [];
        while (!request.Key.IsEmpty)
        {
            pages.Add(await client.History.Search(request, cancellationToken: Token).MergedAsync());
            request.Key = pages[^1].NextKey;
        }
        return pages;
    }

    static string[] NamesOf(SearchResponse page) => [.. page.Keys.Select(found => found.Key.ToStringUtf8())];

    static (string, string) BoundsOf(PermittedRange range) => (range.Key.ToStringUtf8(), range.RangeEnd.ToStringUtf8());
}
