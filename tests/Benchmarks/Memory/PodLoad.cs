using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>Writes pods of 10 KB, and lists each of them once, in pages of 500.</summary>
sealed class PodLoad(MemberProcess member, ObjectText text) : GrowingLoad(member, PerTransaction, concurrency: 4)
{
    public const int PerTransaction = 50;

    const int ValueBytes = 10_000;
    const int PageKeys = 500;

    int listed;

    public override async Task UseAsync(CancellationToken stop)
    {
        while (listed < Size)
        {
            var count = Math.Min(PageKeys, Size - listed);
            var page = new RangeRequest { Key = KeyOf(listed), RangeEnd = KeyOf(listed + count) };
            RequireCount(count, (await Kv.RangeAsync(page, cancellationToken: stop)).Kvs.Count);
            listed += count;
        }
    }

    protected override async Task AddAsync(int first, int count, CancellationToken stop)
    {
        var puts = Enumerable.Range(first, count).Select(n => Put(KeyOf(n), text.Slice(Scatter(n), ValueBytes)));
        await Kv.TxnAsync(new() { Success = { puts } }, cancellationToken: stop);
    }

    static ByteString KeyOf(int number) => ByteString.CopyFrom(ReusableDataset.KeyOf(number));
}
