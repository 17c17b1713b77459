using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Xunit;
using static Store.Server.Tests.Sites;
using static Testing.State.Operations;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.Server.Tests;

/// <summary>Operations on more keys than a member could hold in one response or revision.</summary>
[Tier2]
public sealed class LargeOperationTests
{
    const string SmallBudget = "--memory-budget=256MiB";

    static RangeRequest Range => Prefix("k/");

    static DeleteRangeRequest Deletion => DeletePrefix("k/").RequestDeleteRange;

    [Fact]
    public async Task A_tenant_reads_deletes_and_reverts_more_than_its_response_limit()
    {
        await using var cluster = await TenantCluster.StartAsync(
            1,
            tls: false,
            Token,
            ["--max-read-response-bytes=1048576"]
        );
        await ReadDeleteAndRevertAsync(await cluster.CreateTenantAsync("shop"), keys: 5_000, valueBytes: 300);
    }

    [Theory]
    [Soak(Shard.Memory)]
    [InlineData(500, 10_000)]
    [InlineData(60_000, 2_000)]
    [InlineData(600_000, 10)]
    public async Task The_smallest_member_reads_deletes_and_reverts_any_prefix(int keys, int valueBytes)
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token, [SmallBudget]);
        await ReadDeleteAndRevertAsync(cluster.Root, keys, valueBytes);
    }

    [Theory]
    [Soak(Shard.Memory)]
    [InlineData(60_000)]
    [InlineData(600_000)]
    public async Task The_smallest_member_revokes_a_lease_with_any_number_of_keys(int keys)
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token, [SmallBudget]);
        var client = cluster.Root;
        await client.Leases.LeaseGrantAsync(new() { ID = 7, TTL = 3_600 }, Options);
        await FillAsync(client, keys, valueBytes: 10, lease: 7);

        var revoked = await client.Leases.LeaseRevokeAsync(new() { ID = 7 }, Options);

        Assert.Empty((await client.Kv.RangeAsync(Range, Options)).Kvs);
        Assert.Equal(keys, (await EventsAsync(client, revoked.Header.Revision, fragment: true)).Count);
    }

    [Fact]
    public Task A_standby_copies_and_follows_revisions_that_exceed_a_batch() =>
        FollowAsync(keys: 600, valueBytes: 10_000);

    [Fact]
    [Soak(Shard.Memory)]
    public Task The_smallest_standby_copies_and_follows_the_largest_revisions() =>
        FollowAsync(keys: 600_000, valueBytes: 100);

    [Fact]
    public async Task A_tenant_moves_with_revisions_that_exceed_a_batch()
    {
        await using var sites = await StartAsync(tls: false);
        var shop = await sites.A.CreateTenantAsync("shop");
        await FillAsync(shop, keys: 600, valueBytes: 10_000);
        await sites.FollowAsync(await DeleteAndRevertAsync(shop), "shop");
        await DeleteAndRevertAsync(shop);

        await sites.LinksOfB.SwitchOverAsync("shop", Token);

        var moved = await sites.B.ConnectAsync("shop");
        Assert.Equal(Keys("k/", 600), (await moved.Kv.RangeAsync(Range, Options)).Kvs.Select(pair => pair.Key));
    }

    static async Task FollowAsync(int keys, int valueBytes)
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        b.Erase();
        await FillAsync(a.Root, keys, valueBytes);
        var copied = await DeleteAndRevertAsync(a.Root);
        await b.StartAsync(SmallBudget);
        await b.UntilFollowingAsync(copied);

        await b.UntilFollowingAsync(await DeleteAndRevertAsync(a.Root));

        Assert.Equal(
            (await a.Root.Maintenance.HashKVAsync(new(), Options)).Hash,
            (await b.Root.Maintenance.HashKVAsync(new(), Options)).Hash
        );
    }

    static async Task ReadDeleteAndRevertAsync(UserClient client, int keys, int valueBytes)
    {
        await FillAsync(client, keys, valueBytes);
        var all = (await client.Kv.RangeAsync(Range, Options)).Kvs;
        Assert.Equal(keys, all.Count);
        var descending = new RangeRequest(Range)
        {
            SortOrder = SortOrder.Descend,
            MinModRevision = all[100].ModRevision,
        };
        Assert.Equal(
            all.Where(pair => pair.ModRevision >= descending.MinModRevision).Reverse(),
            (await client.Kv.RangeAsync(descending, Options)).Kvs
        );
        var byValue = new RangeRequest(Range) { SortOrder = SortOrder.Ascend, SortTarget = SortTarget.Value };
        var newest = new RangeRequest(Range) { SortOrder = SortOrder.Descend, SortTarget = SortTarget.Mod };
        var read = await client.Kv.TxnAsync(
            new(Txn([Read(byValue), Read(newest)])) { Compare = { Scan("k/") } },
            Options
        );
        var ranges = read.Responses[0].ResponseTxn.Responses.Select(each => each.ResponseRange).ToList();
        Assert.Equal(all.OrderBy(pair => pair.Value.ToStringUtf8(), StringComparer.Ordinal), ranges[0].Kvs);
        Assert.Equal(all.OrderByDescending(pair => pair.ModRevision), ranges[1].Kvs);
        Assert.Equal((true, keys), (read.Succeeded, (int)ranges[1].Count));

        var deleted = await client.Kv.DeleteRangeAsync(new(Deletion) { PrevKv = true }, Options);
        Assert.Equal(all, deleted.PrevKvs);
        Assert.Equal(
            all,
            (await EventsAsync(client, deleted.Header.Revision, fragment: false)).Select(each => each.PrevKv)
        );

        var reverted = await RevertAsync(client, deleted.Header.Revision);
        var restored = (await EventsAsync(client, reverted, fragment: true)).ConvertAll(each => each.Kv);
        Assert.Equal(all.Select(pair => (pair.Key, pair.Value)), restored.Select(pair => (pair.Key, pair.Value)));

        await client.PutAsync("other", "old");
        RequestOp[] operations =
        [
            new() { RequestDeleteRange = new(Deletion) { PrevKv = true } },
            new()
            {
                RequestPut = new() { Key = ByteString.CopyFromUtf8("other"), PrevKv = true },
            },
        ];
        var written = await client.Kv.TxnAsync(new() { Success = { operations } }, Options);
        Assert.Equal(restored, written.Responses[0].ResponseDeleteRange.PrevKvs);
        Assert.Equal("other", written.Responses[1].ResponsePut.PrevKv.Key.ToStringUtf8());
    }

    static Task FillAsync(UserClient client, int keys, int valueBytes, long lease = 0)
    {
        var puts = Keys("k/", keys)
            .Select(
                (key, i) =>
                    new PutRequest
                    {
                        Key = key,
                        Value = ByteString.CopyFromUtf8(
                            (i * 7919L % keys).ToString(CultureInfo.InvariantCulture).PadLeft(valueBytes)
                        ),
                        Lease = lease,
                    }
            );
        var options = new ParallelOptions { MaxDegreeOfParallelism = 4, CancellationToken = Token };
        return Parallel.ForEachAsync(puts.Chunk(100), options, async (part, _) =>
            await client.Kv.TxnAsync(
                new() { Success = { part.Select(put => new RequestOp { RequestPut = put }) } },
                Options
            )
        );
    }

    static async Task<long> DeleteAndRevertAsync(UserClient client) =>
        await RevertAsync(client, (await client.Kv.DeleteRangeAsync(Deletion, Options)).Header.Revision);

    static async Task<long> RevertAsync(UserClient client, long revision)
    {
        using var call = client.History.Revert(new() { Revision = revision }, Options);
        return Assert.Single((await call.ResponseStream.ReadAllAsync(Token).SingleAsync(Token)).Revisions);
    }

    /// <summary>Returns the events of the response for one revision, with its fragments joined.</summary>
    static async Task<List<Event>> EventsAsync(UserClient client, long revision, bool fragment)
    {
        var create = new WatchCreateRequest
        {
            Key = Range.Key,
            RangeEnd = Range.RangeEnd,
            StartRevision = revision,
            PrevKv = true,
            Fragment = fragment,
        };
        using var watch = await WatchAsync(client, create);
        List<Event> events = [];
        WatchResponse response;
        do
        {
            response = await NextAsync(watch);
            Assert.True(fragment ? response.CalculateSize() < 2 << 20 : !response.Fragment);
            events.AddRange(response.Events);
        } while (response.Fragment);
        return events;
    }
}
