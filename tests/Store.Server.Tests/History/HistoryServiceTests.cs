using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Rpc.Wire;
using Xunit;
using static Store.Server.Tests.AuthEnabledStore;

namespace Store.Server.Tests;

/// <summary>Tests the history service of a real member through gRPC and the JSON gateway.</summary>
[Tier2]
public sealed class HistoryServiceTests : IAsyncLifetime
{
    AuthEnabledStore store = null!;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    HistoryService.HistoryServiceClient History => new(store.Channel);

    /// <summary>
    /// Starts a member and writes revisions 2 to 7. Revisions 2 to 6 change keys that the user "alice" can access, and
    /// revision 7 changes a key outside that range.
    /// </summary>
    public async ValueTask InitializeAsync()
    {
        store = await AuthEnabledStore.StartAsync();
        await PutAsync("a/1", "one");
        await PutAsync("a/2", "two");
        await PutAsync("a/1", "ONE");
        await store.Keys.DeleteRangeAsync(new() { Key = Text("a/2") }, store.Root, cancellationToken: Token);
        await PutAsync("a/3", "three");
        await PutAsync("x", "secret");
    }

    public ValueTask DisposeAsync() => store.DisposeAsync();

    /// <summary>
    /// Without this check, out-of-range times would be forwarded to the backup agent, which cannot represent them
    /// either.
    /// </summary>
    [Fact]
    public async Task Times_outside_the_representable_date_range_are_rejected()
    {
        foreach (var extreme in new[] { long.MinValue, -9_000_000_000_000_000, 9_000_000_000_000_000, long.MaxValue })
        foreach (
            var time in new PointInTime[]
            {
                new() { TimeMs = extreme },
                new() { AgeMs = extreme },
            }
        )
        {
            var request = new ContentRequest { Key = Text("a/1"), At = time };
            using var call = History.Content(request, store.Alice, cancellationToken: Token);
            var rejected = await Assert.ThrowsAsync<RpcException>(() => call.ResponseStream.MoveNext(Token));
            Assert.Equal(StatusCode.OutOfRange, rejected.StatusCode);
            Assert.Contains("9999", rejected.Status.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Changes_differences_and_content_are_returned_with_their_revisions_and_times()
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
        var response = Assert.Single(await ReadAllAsync(call));
        Assert.Equal("4 Changed a/1 one=ONE|5 Deleted a/2 two=|6 Created a/3 =three", Format(response.Changes));
        Assert.Equal((1, 1, 1), (response.Totals.Created, response.Totals.Changed, response.Totals.Deleted));
        Assert.Equal((3, 7, Source.Store), (response.From.Revision, response.To.Revision, response.To.Source));
        Assert.InRange(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds() - response.Changes[0].TimeMs, -1_000, 60_000);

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
            (await ReadAllAsync(content)).SelectMany(r => r.Kvs).Select(kv => kv.Value.ToStringUtf8())
        );
    }

    [Fact]
    public async Task The_error_for_a_compacted_or_future_point_in_time_reports_the_available_range()
    {
        await store.Channel.EraseHistoryAsync(5, store.Root);
        var bounds = await History.BoundsAsync(new(), store.Alice, cancellationToken: Token);
        Assert.Equal((5, 7), (bounds.Oldest.Revision, bounds.Newest.Revision));
        var old = await GetRejectionAsync(new() { Key = Text("a/1"), At = At(4) });
        Assert.Equal(StatusCode.OutOfRange, old.StatusCode);
        Assert.Matches(@"^revision 4 is too old.* revision 5 \(20", old.Detail);
        var future = await GetRejectionAsync(new() { Key = Text("a/1"), At = At(8) });
        Assert.Equal(StatusCode.OutOfRange, future.StatusCode);
        Assert.Matches("^revision 8 .*future.* 7$", future.Detail);
        Assert.Contains(
            "1.00:00:00 ago is too old",
            (
                await GetRejectionAsync(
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
    public async Task A_range_is_restored_after_a_dry_run_and_the_restore_can_be_reverted()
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
        Assert.Equal("4 Changed a/1 ONE=one|5 Created a/2 =two|6 Deleted a/3 three=", Format(plan.Changes));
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

        // The plan is now outdated.
        await PutAsync("a/1", "ONE");
        await AssertRejectedAsync(
            StatusCode.Aborted,
            StatusMapping.ToStatus(State.StoreError.PlanOutdated).Detail,
            () => RestoreAsync(request, store.Alice)
        );

        using var call = History.Revert(new() { Revision = 8 }, store.Alice, cancellationToken: Token);
        var undone = Assert.Single(await ReadAllAsync(call));
        Assert.Equal(
            (1, 0, 1, 1),
            (undone.Totals.Recreated, undone.Totals.Changed, undone.Totals.Deleted, undone.Totals.Kept)
        );
        Assert.Equal("a/1=ONE a/3=three", await DumpAsync());
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task A_large_deleted_prefix_is_restored_in_one_revision_without_its_leased_keys()
    {
        const int keys = 3_000;
        await store.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 600 }, store.Root, cancellationToken: Token);
        await store.PutAsync("b/lock", store.Root, lease: 7);
        foreach (var batch in Enumerable.Range(0, keys).Chunk(100))
            await store.Keys.TxnAsync(
                new() { Success = { batch.Select(i => Put($"b/{i:d4}", $"{i}")) } },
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
        var done = Assert.Single(await ReadAllAsync(call));
        Assert.Equal((keys, 1), (done.Totals.Recreated, done.Totals.Leased));
        Assert.Equal(deletion.Header.Revision + 1, done.Header.Revision);
        Assert.Equal(keys, (await store.GetAsync("b/", store.Alice, "b0")).Count);
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task A_restore_that_exceeds_the_quota_fails_its_check()
    {
        await using var small = await AuthEnabledStore.StartAsync("--quota-backend-bytes=2000000");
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
        var rejection = await Assert.ThrowsAsync<RpcException>(async () =>
        {
            using var call = new Protocol.History.HistoryService.HistoryServiceClient(small.Channel).Revert(
                new() { Revision = before.Header.Revision, CheckOnly = true },
                small.Root,
                cancellationToken: Token
            );
            await ReadAllAsync(call);
        });
        Assert.Equal(StatusCode.ResourceExhausted, rejection.StatusCode);
        Assert.Equal("etcdserver: mvcc: database space exceeded", rejection.Status.Detail);
        Assert.Equal(before.Header.Revision, (await small.GetAsync("a/", small.Root)).Header.Revision);
    }

    [Fact]
    public async Task Current_permissions_also_apply_to_historical_data()
    {
        var denied = new ContentRequest { Key = Text("x"), At = At(7) };
        foreach (var credentials in new[] { store.Alice, store.Bob })
            Assert.Equal("etcdserver: permission denied", (await GetRejectionAsync(denied, credentials)).Detail);
        // This revision changes two keys, and the user "alice" can access only one of them.
        await store.Keys.TxnAsync(
            new() { Success = { Put("a/1", "1"), Put("x", "1") } },
            store.Root,
            cancellationToken: Token
        );
        foreach (var dryRun in new[] { false, true })
            await AssertDeniedAsync(async () =>
            {
                using var call = History.Revert(
                    new() { Revision = 8, DryRun = dryRun },
                    store.Alice,
                    cancellationToken: Token
                );
                await ReadAllAsync(call);
            });
        await AssertDeniedAsync(() =>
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
        // After the role is revoked, the user "alice" can no longer read earlier revisions either.
        await store.Users.UserRevokeRoleAsync(
            new() { Name = "alice", Role = "ab" },
            store.Root,
            cancellationToken: Token
        );
        var alice = await store.AuthenticateAsync("alice");
        Assert.Equal(
            "etcdserver: permission denied",
            (await GetRejectionAsync(new() { Key = Text("a/1"), At = At(2) }, alice)).Detail
        );
    }

    [Fact]
    public async Task Kubernetes_objects_are_written_only_in_raw_mode()
    {
        foreach (var key in new[] { "/kube/configmaps/default/a", "/kube/pods/default/a" })
        {
            await PutAsync(key, "k8s\01");
            await PutAsync(key, "k8s\02");
        }
        var request = new RestoreRequest
        {
            Key = Text("/kube/"),
            RangeEnd = Text("/kube0"),
            To = At(8),
        };
        var rejection = await Assert.ThrowsAsync<RpcException>(() => RestoreAsync(request, store.Root));
        Assert.Equal(StatusCode.FailedPrecondition, rejection.StatusCode);
        Assert.Contains("--raw", rejection.Status.Detail, StringComparison.Ordinal);
        request.Raw = true;
        var done = await RestoreAsync(request, store.Root);
        Assert.Equal((1, 1), (done.Totals.Changed, done.Totals.Ephemeral));
    }

    [Fact]
    public async Task The_gateway_serves_the_history_API_as_JSON()
    {
        using var http = new HttpClient();
        async Task<string[]> PostAsync(string method, string body)
        {
            using var request = new HttpRequestMessage(
                HttpMethod.Post,
                $"{store.Process.ClientUrl}/v3/history/{method}"
            );
            request.Headers.TryAddWithoutValidation("authorization", store.Alice.Get("token")!.Value);
            request.Content = new StringContent(body, Encoding.UTF8, "application/json");
            using var response = await http.SendAsync(request, Token);
            return (await response.Content.ReadAsStringAsync(Token)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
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
    [Soak(Shard.History)]
    public async Task A_restore_is_atomic_under_concurrent_writes()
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
        var targetRevision = (await store.GetAsync("b", store.Alice)).Header.Revision;
        var (restored, rejected) = (0, 0);
        for (var round = 0; round < 60; round++)
        {
            await WriteAsync($"round {round}");
            var request = new RestoreRequest
            {
                Key = Text("b/"),
                RangeEnd = Text("b0"),
                To = At(targetRevision),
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
                rejected++;
            }
            await writing;
            var values = (await store.GetAsync("b/", store.Alice, "b0")).Kvs.Select(kv => kv.Value.ToStringUtf8());
            var others = values.Where(value => value != "other").Distinct();
            Assert.Single(others);
        }
        Assert.Equal(60, restored + rejected);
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

    async Task<RestoreResponse> RestoreAsync(RestoreRequest request, Metadata credentials)
    {
        using var call = History.Restore(request, credentials, cancellationToken: Token);
        return Assert.Single(await ReadAllAsync(call));
    }

    async Task<string> ChangesAsync(ChangesRequest request, Metadata credentials)
    {
        using var call = History.Changes(request, credentials, cancellationToken: Token);
        return Format((await ReadAllAsync(call)).SelectMany(response => response.Changes));
    }

    async Task<Status> GetRejectionAsync(ContentRequest request, Metadata? credentials = null) =>
        (
            await Assert.ThrowsAsync<RpcException>(async () =>
            {
                using var call = History.Content(request, credentials ?? store.Alice, cancellationToken: Token);
                await ReadAllAsync(call);
            })
        ).Status;

    async Task<string> DumpAsync() =>
        string.Join(
            ' ',
            (await store.GetAsync("a/", store.Alice, "a0")).Kvs.Select(kv =>
                $"{kv.Key.ToStringUtf8()}={kv.Value.ToStringUtf8()}"
            )
        );

    static async Task<List<T>> ReadAllAsync<T>(AsyncServerStreamingCall<T> call)
    {
        var all = new List<T>();
        await foreach (var response in call.ResponseStream.ReadAllAsync(Token))
            all.Add(response);
        return all;
    }

    static string Format(IEnumerable<Change> changes) =>
        string.Join(
            '|',
            changes.Select(change =>
                $"{change.Position.Revision} {change.Kind} {change.Key.ToStringUtf8()} "
                + $"{change.Before?.Value.ToStringUtf8()}={change.After?.Value.ToStringUtf8()}"
            )
        );
}
