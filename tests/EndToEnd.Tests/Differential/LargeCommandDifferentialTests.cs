using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Compares commands that the store applies in slices with etcd, which applies them at once. The random requests of
/// <see cref="DifferentialTests"/> never change enough keys for that.
/// </summary>
[Soak(Shard.Compatibility)]
public sealed class LargeCommandDifferentialTests
{
    /// <summary>More than the 2,000 keys of a slice.</summary>
    const int Keys = 2_400;
    const int PutsPerTransaction = 120;
    const long Lease = 5_000;

    static readonly ByteString Unbounded = ByteString.CopyFrom(0);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Large_deletions_and_revocations_have_the_same_results_as_in_etcd(bool asTenant)
    {
        await using var run = await DifferentialRun.StartAsync(
            Product.Store,
            members: 1,
            TestContext.Current.CancellationToken,
            asTenant: asTenant
        );
        foreach (var step in Steps(run.Model).Where(step => !asTenant || TenantUnderTest.IsPermitted(step)))
        {
            var successes = run.SuccessCount;
            Assert.Null(await run.ExecuteAsync(step));
            Assert.True(step is not Step.Unary || run.SuccessCount > successes, $"both servers rejected {step}");
        }
        Assert.Null(await run.FinishAsync());
    }

    static IEnumerable<Step> Steps(ClientModel known)
    {
        yield return new Step.Unary(new LeaseGrantRequest { ID = Lease, TTL = 3_600 });
        yield return Watch(0, 0, Keys, startRevision: 0);
        var revisions = new List<long>();
        foreach (var command in LargeCommands())
        {
            foreach (var keys in Enumerable.Range(0, Keys).Chunk(PutsPerTransaction))
                yield return new Step.Unary(new TxnRequest { Success = { keys.Select(Put) } });
            yield return new Step.Unary(command);
            revisions.Add(known.Revision);
            yield return new Step.Unary(Read(0, Keys));
            yield return new Step.Unary(new RangeRequest(Read(1_990, 2_010)) { Revision = known.Revision - 1 });
            yield return new Step.Unary(new HashKVRequest());
        }
        yield return Watch(1, 1_900, 2_300, revisions[0]);
        yield return new Step.Snapshot(revisions[^2]);
        yield return new Step.Unary(new HashKVRequest());
    }

    static IMessage[] LargeCommands() =>
        [
            Delete(0, Keys, withPrevious: false),
            Delete(10, Keys - 10, withPrevious: true),
            new TxnRequest
            {
                Success =
                {
                    new RequestOp { RequestDeleteRange = Delete(500, 600, withPrevious: true) },
                    new RequestOp { RequestRange = Read(490, 610) },
                    Put(5),
                    new RequestOp { RequestDeleteRange = Delete(100, 2_250, withPrevious: true) },
                    new RequestOp { RequestDeleteRange = Delete(2_200, 2_300, withPrevious: false) },
                    new RequestOp { RequestRange = Read(0, Keys) },
                    Put(2_350),
                },
            },
            // etcd lets a put overlap a deletion that has no upper bound.
            new TxnRequest
            {
                Success =
                {
                    Put(2_100),
                    new RequestOp
                    {
                        RequestDeleteRange = new(Delete(10, Keys, withPrevious: true)) { RangeEnd = Unbounded },
                    },
                },
            },
            new LeaseRevokeRequest { ID = Lease },
        ];

    static Step.WatchCreate Watch(int stream, int from, int to, long startRevision) =>
        new(
            stream,
            new()
            {
                Key = Key(from),
                RangeEnd = Key(to),
                StartRevision = startRevision,
                PrevKv = true,
                Filters = { WatchCreateRequest.Types.FilterType.Noput },
            }
        );

    /// <summary>Every tenth key has no lease and must survive the revocation.</summary>
    static RequestOp Put(int key) =>
        new()
        {
            RequestPut = new()
            {
                Key = Key(key),
                Value = Key(key),
                Lease = key % 10 == 0 ? 0 : Lease,
            },
        };

    static DeleteRangeRequest Delete(int from, int to, bool withPrevious) =>
        new()
        {
            Key = Key(from),
            RangeEnd = Key(to),
            PrevKv = withPrevious,
        };

    static RangeRequest Read(int from, int to) => new() { Key = Key(from), RangeEnd = Key(to) };

    static ByteString Key(int number) => ByteString.CopyFromUtf8($"k{number:D4}");
}
