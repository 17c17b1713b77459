using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Testing.State;
using static Store.Protocol.Etcdserverpb.RangeRequest.Types;

namespace Benchmarks;

/// <summary>
/// Writes keys with values of 100 bytes. One request each then reads all of them in descending order, sorted by value
/// and in a transaction, and deletes them.
/// </summary>
sealed class SmallKeyLoad(MemberProcess member, ObjectText text) : GrowingLoad(member, PerTransaction, concurrency: 8)
{
    public const int PerTransaction = 125;

    const string Prefix = "/registry/pods/";
    const int ValueBytes = 100;

    public override async Task UseAsync(CancellationToken stop)
    {
        var all = Operations.Prefix(Prefix);
        RangeRequest[] sorted =
        [
            new(all) { SortOrder = SortOrder.Descend },
            new(all) { SortOrder = SortOrder.Ascend, SortTarget = SortTarget.Value },
        ];
        foreach (var range in sorted)
            RequireCount(Size, (await Kv.RangeAsync(range, cancellationToken: stop)).Kvs.Count);
        var read = await Kv.TxnAsync(new() { Success = { Operations.Read(all) } }, cancellationToken: stop);
        RequireCount(Size, read.Responses[0].ResponseRange.Kvs.Count);
    }

    public override async Task FinishAsync(CancellationToken stop)
    {
        var all = Operations.DeletePrefix(Prefix).RequestDeleteRange;
        RequireCount(Size, (await Kv.DeleteRangeAsync(all, cancellationToken: stop)).Deleted);
    }

    protected override async Task AddAsync(int first, int count, CancellationToken stop)
    {
        var puts = Enumerable
            .Range(first, count)
            .Select(n => Put(ByteString.CopyFrom(ReusableDataset.KeyOf(n)), text.Slice(Scatter(n), ValueBytes)));
        await Kv.TxnAsync(new() { Success = { puts } }, cancellationToken: stop);
    }
}
