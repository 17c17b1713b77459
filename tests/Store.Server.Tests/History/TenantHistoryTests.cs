using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.State.Auth;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>Tests the history service for tenants that write the same keys on one member.</summary>
[Tier2]
public sealed class TenantHistoryTests(TenantHistoryTests.Member member) : IClassFixture<TenantHistoryTests.Member>
{
    static readonly ByteString All = ByteString.CopyFrom(0);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    TenantCluster Cluster => member.Cluster;

    [Fact]
    public async Task Every_query_returns_only_the_tenants_keys_and_leases_in_its_own_form()
    {
        var (own, other) = (await Cluster.CreateTenantAsync("reads"), await Cluster.CreateTenantAsync("reads-other"));
        await own.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, cancellationToken: Token);
        var first = await own.PutAsync("a", "one");
        await other.PutAsync("a", "secret");
        await own.PutAsync("a", "two", lease: 7);
        await other.PutAsync("b", "secret");

        Assert.Equal(["a one>two", "a >one"], (await ChangesAsync(own)).Select(Format));
        foreach (var isYaml in new[] { false, true })
        {
            var request = new DifferenceRequest
            {
                Key = All,
                RangeEnd = All,
                From = At(first),
                Yaml = isYaml,
            };
            var difference = await ReadAsync(own.History.Difference(request, cancellationToken: Token));
            var change = Assert.Single(difference.Changes);
            Assert.Equal(("a one>two", Text("a"), 7), (Format(change), change.After.Key, change.After.Lease));
            Assert.Equal(new() { Changed = 1 }, difference.Totals);
        }
        Assert.Equal(["a=one"], await ContentAsync(own, At(first)));

        using var http = new HttpClient();
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", own.Token);
        var body = new JsonObject
        {
            ["key"] = "AA==",
            ["range_end"] = "AA==",
            ["from"] = new JsonObject { ["revision"] = first },
        };
        using var json = await http.PostAsJsonAsync(
            $"{Cluster.Members[0].ClientUrl}/v3/history/difference",
            body,
            Token
        );
        var changes = JsonNode.Parse(await json.Content.ReadAsStringAsync(Token))!["result"]!["changes"]!.AsArray();
        Assert.Equal(Text("a").ToBase64(), (string?)Assert.Single(changes)!["key"]);
    }

    [Fact]
    public async Task Retained_history_requires_the_history_role_and_each_tenant_has_its_own_horizon()
    {
        var (own, other) = (await Cluster.CreateTenantAsync("undo"), await Cluster.CreateTenantAsync("undo-other"));
        var first = await own.PutAsync("a", "one");
        var others = await other.PutAsync("a", "kept");
        await other.PutAsync("a", "later");
        var second = await own.PutAsync("a", "two");
        await own.Kv.CompactAsync(new() { Revision = second, Physical = true }, cancellationToken: Token);

        Assert.Equal(["a=kept"], await ContentAsync(other, At(others)));
        Assert.Equal((second, first - 1), (await OldestAsync(own), await OldestAsync(other)));
        Assert.Equal(["a >two"], (await ChangesAsync(own)).Select(Format));
        var denied = await Assert.ThrowsAsync<RpcException>(() => ContentAsync(own, At(first)));
        Assert.Equal(StatusCode.PermissionDenied, denied.StatusCode);
        Assert.Equal(AuthView.History, denied.Trailers.GetValue(AuthSetup.RequiredRoleTrailer));

        await GrantHistoryAsync(own);
        Assert.Equal(first - 1, await OldestAsync(own));
        Assert.Equal(["a=one"], await ContentAsync(own, At(first)));
        await ReadAsync(own.History.Revert(new() { Revision = second }, cancellationToken: Token));
        Assert.Equal(("one", "later"), (await own.GetAsync("a"), await other.GetAsync("a")));
    }

    [Fact]
    public async Task A_revision_of_another_keyspace_looks_like_one_without_changes()
    {
        var (own, other) = (await Cluster.CreateTenantAsync("revert"), await Cluster.CreateTenantAsync("revert-other"));
        foreach (var (writer, key) in new[] { (other, "a"), (Cluster.Root, "\0") })
        foreach (var isDryRun in new[] { true, false })
        {
            var request = new RevertRequest { Revision = await writer.PutAsync(key, $"{isDryRun}"), DryRun = isDryRun };
            var response = await ReadAsync(own.History.Revert(request, cancellationToken: Token));
            Assert.Equal(
                new()
                {
                    Header = response.Header,
                    To = response.To,
                    Totals = new(),
                },
                response
            );
            Assert.Equal($"{isDryRun}", await writer.GetAsync(key));
        }
    }

    [Fact]
    public async Task Positions_in_a_revision_that_spans_tenants_page_correctly_and_do_not_count_other_keys()
    {
        var (other, own) = (await Cluster.CreateTenantAsync("span-other"), await Cluster.CreateTenantAsync("span"));
        foreach (var key in new[] { "a", "b", "c" })
            await Task.WhenAll(own.PutAsync(key), other.PutAsync(key));
        var from = (await Cluster.Root.Tenants.GetAsync(new() { Name = other.User }, cancellationToken: Token)).Tenant;
        await Cluster.Root.Kv.DeleteRangeAsync(new() { Key = from.Prefix, RangeEnd = All }, cancellationToken: Token);

        var request = new ChangesRequest
        {
            Key = All,
            RangeEnd = All,
            DeletionsOnly = true,
            Limit = 1,
        };
        foreach (var key in new[] { "c", "b", "a" })
        {
            var page = await ReadAsync(own.History.Changes(request, cancellationToken: Token));
            Assert.Equal((Text(key), key != "a"), (Assert.Single(page.Changes).Key, page.More));
            request.Before = page.Changes[0].Position;
        }
        Assert.NotEqual(3, request.Before.Number);
    }

    [Fact]
    public async Task A_role_tenant_cannot_read_the_history_of_the_previous_owner_of_its_prefix()
    {
        var written = await Cluster.Root.PutAsync("/reused/old", "secret");
        await Cluster.Root.Kv.DeleteRangeAsync(new() { Key = Text("/reused/old") }, cancellationToken: Token);
        var own = await Cluster.CreateRoleTenantAsync("reused");
        await GrantHistoryAsync(own);
        await own.PutAsync("/reused/new", "one");

        var (key, end) = (Text("/reused/"), Text("/reused0"));
        var changes = own.History.Changes(new() { Key = key, RangeEnd = end }, cancellationToken: Token);
        Assert.Equal(["/reused/new >one"], (await ReadAsync(changes)).Changes.Select(Format));
        foreach (
            var at in new[]
            {
                At(written),
                new() { AgeMs = 86_400_000 },
            }
        )
        {
            var content = own.History.Content(
                new()
                {
                    Key = key,
                    RangeEnd = end,
                    At = at,
                },
                cancellationToken: Token
            );
            Assert.Empty((await ReadAsync(content)).Kvs);
        }
        var revert = new RevertRequest { Revision = written + 1, DryRun = true };
        Assert.Equal(StatusCode.OutOfRange, await CodeAsync(own.History.Revert(revert, cancellationToken: Token)));
    }

    [Fact]
    public async Task Kubernetes_objects_of_a_tenant_require_raw_and_its_pods_are_not_restored()
    {
        var own = await Cluster.CreateTenantAsync("kube");
        await own.PutAsync("/registry/pods/shop/web", "k8s\0pod");
        var before = await own.PutAsync("/registry/configmaps/shop/web", "k8s\0map");
        await own.Kv.DeleteRangeAsync(new() { Key = All, RangeEnd = All }, cancellationToken: Token);
        var request = new RestoreRequest
        {
            Key = All,
            RangeEnd = All,
            To = At(before),
        };
        Assert.Equal(
            StatusCode.FailedPrecondition,
            await CodeAsync(own.History.Restore(request, cancellationToken: Token))
        );
        var restored = await ReadAsync(own.History.Restore(new(request) { Raw = true }, cancellationToken: Token));
        Assert.Equal(new() { Recreated = 1, Ephemeral = 1 }, restored.Totals);
        Assert.Equal(["/registry/configmaps/shop/web=k8s\0map"], await ContentAsync(own, null));
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task A_tenant_can_restore_more_keys_than_fit_into_one_slice()
    {
        var own = await Cluster.CreateTenantAsync("large", new() { WriteBytesPerSecond = -1 });
        var before = await own.PutAsync("first");
        foreach (var keys in Enumerable.Range(0, 3_000).Chunk(128))
        {
            var puts = keys.Select(key => new RequestOp { RequestPut = new() { Key = Text($"k{key}") } });
            await own.Kv.TxnAsync(new() { Success = { puts } }, cancellationToken: Token);
        }
        var request = new RestoreRequest
        {
            Key = All,
            RangeEnd = All,
            To = At(before),
            DeleteNew = true,
        };
        var restored = await ReadAsync(own.History.Restore(request, cancellationToken: Token));
        Assert.Equal(3_000, restored.Totals.Deleted);
        Assert.Single(await ContentAsync(own, null));
    }

    async Task GrantHistoryAsync(UserClient client) =>
        await Cluster.Root.Auth.UserGrantRoleAsync(
            new() { User = client.User, Role = AuthView.History },
            cancellationToken: Token
        );

    static PointInTime At(long revision) => new() { Revision = revision };

    static string Format(Change change) =>
        $"{change.Key.ToStringUtf8()} {change.Before?.Value.ToStringUtf8()}>{change.After?.Value.ToStringUtf8()}";

    static async Task<long> OldestAsync(UserClient client) =>
        (await client.History.BoundsAsync(new(), cancellationToken: Token)).Oldest.Revision;

    static async Task<IEnumerable<Change>> ChangesAsync(UserClient client) =>
        (
            await ReadAsync(client.History.Changes(new() { Key = All, RangeEnd = All }, cancellationToken: Token))
        ).Changes;

    static async Task<IEnumerable<string>> ContentAsync(UserClient client, PointInTime? at)
    {
        var call = client.History.Content(
            new()
            {
                Key = All,
                RangeEnd = All,
                At = at,
            },
            cancellationToken: Token
        );
        return (await ReadAsync(call)).Kvs.Select(each => $"{each.Key.ToStringUtf8()}={each.Value.ToStringUtf8()}");
    }

    static async Task<StatusCode> CodeAsync(AsyncServerStreamingCall<RestoreResponse> call) =>
        (await Assert.ThrowsAsync<RpcException>(() => ReadAsync(call))).StatusCode;

    /// <summary>Merges the messages of a stream into one.</summary>
    static async Task<T> ReadAsync<T>(AsyncServerStreamingCall<T> call)
        where T : IMessage<T>, new()
    {
        using (call)
        {
            var all = new T();
            await foreach (var message in call.ResponseStream.ReadAllAsync(Token))
                all.MergeFrom(message);
            return all;
        }
    }

    public sealed class Member : IAsyncLifetime
    {
        public TenantCluster Cluster { get; private set; } = null!;

        public async ValueTask InitializeAsync() =>
            Cluster = await TenantCluster.StartAsync(1, tls: false, CancellationToken.None);

        public ValueTask DisposeAsync() => Cluster.DisposeAsync();
    }
}
