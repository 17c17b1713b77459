using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Creates Events in random namespaces. Like kube-apiserver, it requires that each key is new, and attaches 1,000
/// Events to one lease.
/// </summary>
sealed class EventLoad(MemberProcess member, ObjectText text) : GrowingLoad(member, batch: 1_000, concurrency: 4)
{
    public const int PerTransaction = 125;

    const int ValueBytes = 500;

    protected override async Task AddAsync(int first, int count, CancellationToken stop)
    {
        var leases = new Lease.LeaseClient(Member.Channel);
        var lease = await leases.LeaseGrantAsync(new() { TTL = 3_660 }, cancellationToken: stop);
        foreach (var numbers in Enumerable.Range(first, count).Chunk(PerTransaction))
        {
            var transaction = new TxnRequest();
            foreach (var number in numbers)
            {
                var key = KeyOf(number);
                transaction.Compare.Add(
                    new Compare
                    {
                        Key = key,
                        Target = Compare.Types.CompareTarget.Mod,
                        ModRevision = 0,
                    }
                );
                transaction.Success.Add(Put(key, text.Slice(Scatter(number), ValueBytes), lease.ID));
            }
            RequireCount(numbers.Length, (await Kv.TxnAsync(transaction, cancellationToken: stop)).Responses.Count);
        }
    }

    /// <summary>The name is that of a pod, which has five Events, and a time in nanoseconds.</summary>
    static ByteString KeyOf(int number)
    {
        var pod = Scatter(number / 5);
        var workload = pod % 5_000;
        return ByteString.CopyFromUtf8(
            $"/registry/events/namespace-{workload % 200:d3}/workload-{Scatter((int)workload):x8}-{pod >> 12:x5}"
                + $".{0x1800_0000_0000_0000 + number * 7_654_321L:x16}"
        );
    }
}
