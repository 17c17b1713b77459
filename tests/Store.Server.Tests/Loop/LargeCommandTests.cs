using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests commands that are applied in slices, on a real member.</summary>
[Tier2]
public sealed class LargeCommandTests
{
    const int Keys = 30_000,
        KeysPerTxn = 125;
    const long LeaseId = 7;

    static readonly ByteString First = ByteString.CopyFromUtf8("a/"),
        End = ByteString.CopyFromUtf8("a0");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Readers_see_all_keys_or_none_while_other_writes_take_later_revisions()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var kv = await FillAsync(cluster[0]);

        var deletion = kv.DeleteRangeAsync(new() { Key = First, RangeEnd = End }, cancellationToken: Token);
        await WaitForFirstSliceAsync(kv);
        var count = CountAsync(kv);
        var last = kv.RangeAsync(new() { Key = Key(Keys - 1), Serializable = true }, cancellationToken: Token);
        var hash = new Maintenance.MaintenanceClient(cluster[0].Channel).HashKVAsync(new(), cancellationToken: Token);
        var overwrite = await kv.PutAsync(new() { Key = Key(Keys - 2), PrevKv = true }, cancellationToken: Token);

        Assert.Equal(Keys, (await deletion).Deleted);
        Assert.InRange(await count, 0, 1);
        Assert.Empty((await last).Kvs);
        Assert.Null(overwrite.PrevKv);
        Assert.Equal((await deletion).Header.Revision + 1, overwrite.Header.Revision);
        var again = await new Maintenance.MaintenanceClient(cluster[0].Channel).HashKVAsync(
            new() { Revision = (await hash).HashRevision },
            cancellationToken: Token
        );
        Assert.Equal((await hash).Hash, again.Hash);
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task A_revocation_that_is_interrupted_by_a_kill_is_completed_at_one_revision()
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, Token);
        var (member, kv) = (cluster[0], await FillAsync(cluster[0]));
        var revision = (await member.StatusAsync(Token)).Header.Revision + 1;

        using var revocation = new Lease.LeaseClient(member.Channel).LeaseRevokeAsync(
            new() { ID = LeaseId },
            cancellationToken: Token
        );
        await WaitForFirstSliceAsync(kv);
        member.Kill();
        member.Start();
        await member.WaitUntilReadyAsync(Token);

        using var channel = member.NewChannel();
        using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: Token);
        var create = new WatchCreateRequest
        {
            Key = First,
            RangeEnd = End,
            StartRevision = revision,
        };
        await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, Token);
        var response = await watch.ResponseStream.ReadAllAsync(Token).FirstAsync(each => !each.Created, Token);
        Assert.Equal(
            Enumerable.Range(0, Keys).Select(number => (Key(number), revision)),
            response.Events.Select(change => (change.Kv.Key, change.Kv.ModRevision))
        );
        Assert.Equal(0, await CountAsync(new(channel)));
    }

    static async Task<KV.KVClient> FillAsync(MemberProcess member)
    {
        var kv = new KV.KVClient(member.Channel);
        await new Lease.LeaseClient(member.Channel).LeaseGrantAsync(
            new() { ID = LeaseId, TTL = 1_000 },
            cancellationToken: Token
        );
        foreach (var numbers in Enumerable.Range(0, Keys).Chunk(KeysPerTxn))
        {
            var puts = numbers.Select(number => new RequestOp
            {
                RequestPut = new() { Key = Key(number), Lease = LeaseId },
            });
            await kv.TxnAsync(new() { Success = { puts } }, cancellationToken: Token);
        }
        return kv;
    }

    static async Task WaitForFirstSliceAsync(KV.KVClient kv)
    {
        while ((await kv.RangeAsync(new() { Key = Key(0) }, cancellationToken: Token)).Count > 0) { }
    }

    static async Task<long> CountAsync(KV.KVClient kv)
    {
        var request = new RangeRequest
        {
            Key = First,
            RangeEnd = End,
            CountOnly = true,
        };
        return (await kv.RangeAsync(request, cancellationToken: Token)).Count;
    }

    static ByteString Key(int number) => ByteString.CopyFromUtf8($"a/{number:d5}");
}
