using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Xunit;
using static Store.Server.Tests.GuardedStore;

namespace Store.Server.Tests;

/// <summary>The history service of a real member, by gRPC and as JSON.</summary>
public sealed class HistoryServiceTests : IAsyncLifetime
{
    GuardedStore store = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    HistoryService.HistoryServiceClient History => new(store.Channel);

    /// <summary>Revisions 2 to 6 in the range of alice, and 7 beyond.</summary>
    public async ValueTask InitializeAsync()
    {
        store = await GuardedStore.StartAsync();
        await PutAsync("a/1", "one");
        await PutAsync("a/2", "two");
        await PutAsync("a/1", "ONE");
        await store.Keys.DeleteRangeAsync(new() { Key = Text("a/2") }, store.Root, cancellationToken: Token);
        await PutAsync("a/3", "three");
        await PutAsync("x", "secret");
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();

    /// <summary>The agent would be asked about them, and has a calendar, too.</summary>
    [Fact]
    public async Task Moments_that_no_calendar_has_are_refused()
    {
        foreach (var far in new[] { long.MinValue, -9_000_000_000_000_000, 9_000_000_000_000_000, long.MaxValue })
        foreach (
            var moment in new PointInTime[]
            {
                new() { TimeMs = far },
                new() { AgeMs = far },
            }
        )
        {
            var request = new ContentRequest { Key = Text("a/1"), At = moment };
            using var call = History.Content(request, store.Alice, cancellationToken: Token);
            var refused = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Token));
            Assert.Equal(StatusCode.OutOfRange, refused.StatusCode);
            Assert.Contains("between the years 1 and 9999", refused.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Changes_differences_and_content_are_told_with_their_moments()
    {
        var changes = await ChangesAsync(new() { Key = Text("a/"), RangeEnd = Text("a0") }, store.Alice);
        Assert.Equal(
            "6 Created a/3 =three|5 Deleted a/2 two=|4 Changed a/1 one=ONE|3 Created a/2 =two|2 Created a/1 =one",
            changes
        );
        Assert.Equal(
            "5 Deleted a/2 two=",
            await ChangesAsync(
                new()
                {
                    Key = Text("a/"),
                    RangeEnd = Text("a0"),
                    DeletionsOnly = true,
                },
                store.Alice
            )
        );

        var difference = new DifferenceRequest
        {
            Key = Text("a/"),
            RangeEnd = Text("a0"),
            From = At(3),
        };
        using var call = History.Difference(difference, store.Alice, cancellationToken: Token);
        var answer = Assert.Single(await AllAsync(call));
        Assert.Equal("4 Changed a/1 one=ONE|5 Deleted a/2 two=|6 Created a/3 =three", Told(answer.Changes));
        Assert.Equal((1, 1, 1), (answer.Totals.Created, answer.Totals.Changed, answer.Totals.Deleted));
        Assert.Equal((3, 7, Source.Store), (answer.From.Revision, answer.To.Revision, answer.To.Source));
        Assert.InRange(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - answer.Changes[0].TimeMs, -1_000, 60_000);

        using var content = History.Content(
            new()
            {
                Key = Text("a/"),
                RangeEnd = Text("a0"),
                At = At(3),
            },
            store.Alice,
            cancellationToken: Token
        );
        Assert.Equal(
            ["one", "two"],
            (await AllAsync(content)).SelectMany(r => r.Kvs).Select(kv => kv.Value.ToStringUtf8())
        );
    }

    [Fact]
    public async Task A_moment_that_is_compacted_or_to_come_says_how_far_one_can_go()
    {
        await store.Keys.CompactAsync(new() { Revision = 5 }, store.Root, cancellationToken: Token);
        var bounds = await History.BoundsAsync(new(), store.Alice, cancellationToken: Token);
        Assert.Equal((5, 7), (bounds.Oldest.Revision, bounds.Newest.Revision));
        var old = await RefusalAsync(new() { Key = Text("a/1"), At = At(4) });
        Assert.Equal(StatusCode.OutOfRange, old.StatusCode);
        Assert.StartsWith(
            "revision 4 is too old: the history of this store begins with revision 5, of 20",
            old.Detail,
            StringComparison.Ordinal
        );
        Assert.Equal(
            "revision 8 is still to come: the newest revision is 7",
            (await RefusalAsync(new() { Key = Text("a/1"), At = At(8) })).Detail
        );
        Assert.Contains(
            "1.00:00:00 ago is too old",
            (
                await RefusalAsync(
                    new()
                    {
                        Key = Text("a/1"),
                        At = new() { AgeMs = 86_400_000 },
                    }
                )
            ).Detail,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_range_is_restored_after_a_plan_and_the_restore_is_undone()
    {
        var request = new RestoreRequest
        {
            Key = Text("a/"),
            RangeEnd = Text("a0"),
            To = At(3),
            DeleteNew = true,
            DryRun = true,
        };
        var plan = await RestoreAsync(request, store.Alice);
        Assert.Equal("4 Changed a/1 ONE=one|5 Created a/2 =two|6 Deleted a/3 three=", Told(plan.Changes));
        Assert.Equal(7, plan.Header.Revision);
        Assert.Equal("a/1=ONE a/3=three", await DumpAsync());

        request.DryRun = false;
        request.PlannedRevision = plan.Header.Revision;
        var done = await RestoreAsync(request, store.Alice);
        Assert.Equal(
            (8, 1, 1, 1),
            (done.Header.Revision, done.Totals.Recreated, done.Totals.Changed, done.Totals.Deleted)
        );
        Assert.Equal("a/1=one a/2=two", await DumpAsync());

        // The plan is used up.
        await PutAsync("a/1", "ONE");
        await RefusedAsync(
            StatusCode.Aborted,
            "keys have changed since the plan was made, and nothing was written: look at a new plan",
            () => RestoreAsync(request, store.Alice)
        );

        using var call = History.Revert(new() { Revision = 8 }, store.Alice, cancellationToken: Token);
        var undone = Assert.Single(await AllAsync(call));
        Assert.Equal(
            (1, 0, 1, 1),
            (undone.Totals.Recreated, undone.Totals.Changed, undone.Totals.Deleted, undone.Totals.Kept)
        );
        Assert.Equal("a/1=ONE a/3=three", await DumpAsync());
    }

    [Fact]
    public async Task A_deleted_prefix_of_any_length_comes_back_in_one_revision_without_its_leases()
    {
        const int keys = 3_000;
        await store.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, store.Root, cancellationToken: Token);
        await store.PutAsync("b/lock", store.Root, lease: 7);
        foreach (var some in Enumerable.Range(0, keys).Chunk(100))
            await store.Keys.TxnAsync(
                new() { Success = { some.Select(i => Put($"b/{i:d4}", $"{i}")) } },
                store.Root,
                cancellationToken: Token
            );
        var deletion = await store.Keys.DeleteRangeAsync(
            new() { Key = Text("b/"), RangeEnd = Text("b0") },
            store.Root,
            cancellationToken: Token
        );
        using var call = History.Revert(
            new() { Revision = deletion.Header.Revision },
            store.Alice,
            cancellationToken: Token
        );
        var done = Assert.Single(await AllAsync(call));
        Assert.Equal((keys, 1), (done.Totals.Recreated, done.Totals.Leased));
        Assert.Equal(deletion.Header.Revision + 1, done.Header.Revision);
        Assert.Equal(keys, (await store.GetAsync("b/", store.Alice, "b0")).Count);
    }

    [Fact]
    public async Task What_this_member_could_not_hold_is_refused_before_it_is_written()
    {
        await using var small = await GuardedStore.StartAsync("--read-response-bytes-max=1048576");
        foreach (var key in Enumerable.Range(0, 4))
            await small.Keys.PutAsync(
                new() { Key = Text($"a/{key}"), Value = ByteString.CopyFrom(new byte[300_000]) },
                small.Root,
                cancellationToken: Token
            );
        var before = await small.Keys.DeleteRangeAsync(
            new() { Key = Text("a/"), RangeEnd = Text("a0") },
            small.Root,
            cancellationToken: Token
        );
        var refusal = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            using var call = new Protocol.History.HistoryService.HistoryServiceClient(small.Channel).Revert(
                new() { Revision = before.Header.Revision },
                small.Root,
                cancellationToken: Token
            );
            await AllAsync(call);
        });
        Assert.Equal(StatusCode.ResourceExhausted, refusal.StatusCode);
        Assert.Contains("restore smaller ranges", refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(before.Header.Revision, (await small.GetAsync("a/", small.Root)).Header.Revision);
    }

    [Fact]
    public async Task Present_rights_decide_also_over_what_was()
    {
        var denied = new ContentRequest { Key = Text("x"), At = At(7) };
        foreach (var who in new[] { store.Alice, store.Bob })
            Assert.Equal("etcdserver: permission denied", (await RefusalAsync(denied, who)).Detail);
        // A revision that changed something of alice's and something that is not hers.
        await store.Keys.TxnAsync(
            new() { Success = { Put("a/1", "1"), Put("x", "1") } },
            store.Root,
            cancellationToken: Token
        );
        foreach (var dryRun in new[] { false, true })
            await DeniedAsync(async () =>
            {
                using var call = History.Revert(
                    new() { Revision = 8, DryRun = dryRun },
                    store.Alice,
                    cancellationToken: Token
                );
                await AllAsync(call);
            });
        await DeniedAsync(() =>
            RestoreAsync(
                new()
                {
                    Key = Text("a"),
                    RangeEnd = Text("z"),
                    To = At(2),
                },
                store.Alice
            )
        );
        await RestoreAsync(
            new()
            {
                Key = Text("a"),
                RangeEnd = Text("z"),
                To = At(2),
            },
            store.Root
        );
        // What she could read then, and may not any more.
        await store.Users.UserRevokeRoleAsync(
            new() { Name = "alice", Role = "ab" },
            store.Root,
            cancellationToken: Token
        );
        var alice = await store.LogInAsync("alice");
        Assert.Equal(
            "etcdserver: permission denied",
            (await RefusalAsync(new() { Key = Text("a/1"), At = At(2) }, alice)).Detail
        );
    }

    [Fact]
    public async Task Objects_of_a_Kubernetes_are_written_when_asked_for_raw_keys_alone()
    {
        foreach (var key in new[] { "/registry/configmaps/default/a", "/registry/pods/default/a" })
        {
            await PutAsync(key, "1");
            await PutAsync(key, "2");
        }
        var request = new RestoreRequest
        {
            Key = Text("/registry/"),
            RangeEnd = Text("/registry0"),
            To = At(8),
        };
        var refusal = await Assert.ThrowsAsync<RpcException>(() => RestoreAsync(request, store.Root));
        Assert.Equal(StatusCode.FailedPrecondition, refusal.StatusCode);
        Assert.Contains("kubectl apply", refusal.Status.Detail, StringComparison.Ordinal);
        request.Raw = true;
        var done = await RestoreAsync(request, store.Root);
        Assert.Equal((1, 1), (done.Totals.Changed, done.Totals.Ephemeral));
    }

    [Fact]
    public async Task The_gateway_has_the_same_as_JSON()
    {
        using var http = new HttpClient();
        async Task<string[]> PostAsync(string method, string body)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"{store.Process.Url}/v3/history/{method}");
            request.Headers.TryAddWithoutValidation("authorization", store.Alice.Get("token")!.Value);
            request.Content = new StringContent(body, Encoding.UTF8, "application/json");
            using var answer = await http.SendAsync(request, Token);
            return (await answer.Content.ReadAsStringAsync(Token)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        }

        using var bounds = JsonDocument.Parse(Assert.Single(await PostAsync("bounds", "{}")));
        Assert.Equal("7", bounds.RootElement.GetProperty("newest").GetProperty("revision").GetString());
        var (key, end) = (Text("a/").ToBase64(), Text("a0").ToBase64());
        using var difference = JsonDocument.Parse(
            Assert.Single(
                await PostAsync(
                    "difference",
                    $$$"""{"key":"{{{key}}}","range_end":"{{{end}}}","from":{"revision":"5"}}"""
                )
            )
        );
        var result = difference.RootElement.GetProperty("result");
        Assert.Equal("CREATED", result.GetProperty("changes")[0].GetProperty("kind").GetString());
        Assert.Equal("STORE", result.GetProperty("from").GetProperty("source").GetString());
        var restored = Assert.Single(
            await PostAsync(
                "restore",
                $$$"""{"key":"{{{key}}}","range_end":"{{{end}}}","to":{"revision":3},"only_deleted":true}"""
            )
        );
        Assert.Contains("\"recreated\":\"1\"", restored, StringComparison.Ordinal);
        Assert.Contains(
            "permission denied",
            Assert.Single(await PostAsync("content", "{\"key\":\"eA==\"}")),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Beside_writers_a_restore_writes_everything_or_nothing()
    {
        var keys = Enumerable.Range(0, 20).Select(i => $"b/{i:d2}").ToList();
        Task WriteAsync(string value) =>
            store
                .Keys.TxnAsync(
                    new() { Success = { keys.Select(key => Put(key, value)) } },
                    store.Alice,
                    cancellationToken: Token
                )
                .ResponseAsync;
        await WriteAsync("then");
        var then = (await store.GetAsync("b", store.Alice)).Header.Revision;
        var (restored, refused) = (0, 0);
        for (var round = 0; round < 60; round++)
        {
            await WriteAsync($"round {round}");
            var request = new RestoreRequest
            {
                Key = Text("b/"),
                RangeEnd = Text("b0"),
                To = At(then),
            };
            var restoring = RestoreAsync(request, store.Alice);
            var writing = PutAsync(keys[round % keys.Count], "other");
            try
            {
                await restoring;
                restored++;
            }
            catch (RpcException exception) when (exception.StatusCode == StatusCode.Aborted)
            {
                refused++;
            }
            await writing;
            var values = (await store.GetAsync("b/", store.Alice, "b0")).Kvs.Select(kv => kv.Value.ToStringUtf8());
            var others = values.Where(value => value != "other").Distinct();
            Assert.Single(others);
        }
        Assert.Equal(60, restored + refused);
        Assert.True(restored > 0);
    }

    static PointInTime At(long revision) => new() { Revision = revision };

    static RequestOp Put(string key, string value) =>
        new()
        {
            RequestPut = new() { Key = Text(key), Value = Text(value) },
        };

    async Task PutAsync(string key, string value) =>
        await store.Keys.PutAsync(new() { Key = Text(key), Value = Text(value) }, store.Root, cancellationToken: Token);

    async Task<RestoreResponse> RestoreAsync(RestoreRequest request, Metadata who)
    {
        using var call = History.Restore(request, who, cancellationToken: Token);
        return Assert.Single(await AllAsync(call));
    }

    async Task<string> ChangesAsync(ChangesRequest request, Metadata who)
    {
        using var call = History.Changes(request, who, cancellationToken: Token);
        return Told((await AllAsync(call)).SelectMany(answer => answer.Changes));
    }

    async Task<Status> RefusalAsync(ContentRequest request, Metadata? who = null) =>
        (
            await Assert.ThrowsAsync<RpcException>(async () =>
            {
                using var call = History.Content(request, who ?? store.Alice, cancellationToken: Token);
                await AllAsync(call);
            })
        ).Status;

    async Task<string> DumpAsync() =>
        string.Join(
            ' ',
            (await store.GetAsync("a/", store.Alice, "a0")).Kvs.Select(kv =>
                $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}"
            )
        );

    static async Task<List<T>> AllAsync<T>(AsyncServerStreamingCall<T> call)
    {
        var all = new List<T>();
        await foreach (var answer in call.ResponseStream.ReadAllAsync(Token))
            all.Add(answer);
        return all;
    }

    static string Told(IEnumerable<Change> changes) =>
        string.Join(
            '|',
            changes.Select(change =>
                $"{change.Position.Revision} {change.Kind} {change.Key.ToStringUtf8()} "
                + $"{change.Before?.Value.ToStringUtf8()}={change.After?.Value.ToStringUtf8()}"
            )
        );
}
