using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>Fills a cluster before a measurement, using concurrent transactions with many keys each.</summary>
static class DataLoader
{
    const int Writers = 8;

    /// <summary>Writes one key for each number in the range.</summary>
    /// <param name="keyOf">Returns the key for a number. Keys must be unique within a transaction.</param>
    /// <param name="lease">The lease to attach to the keys, or 0.</param>
    public static async Task WriteAsync(
        MemberProcess member,
        (int From, int To) numbers,
        int keysPerTransaction,
        Func<int, byte[]> keyOf,
        int valueBytes,
        CancellationToken cancellationToken,
        long lease = 0
    )
    {
        var kv = new KV.KVClient(member.Channel);
        var next = numbers.From;
        await Task.WhenAll(
            Enumerable.Range(0, Writers).Select(writer => Task.Run(() => WriteAllAsync(writer), cancellationToken))
        );

        async Task WriteAllAsync(int writer)
        {
            var random = new Random(writer);
            for (int first; (first = Interlocked.Add(ref next, keysPerTransaction) - keysPerTransaction) < numbers.To; )
            {
                var transaction = new TxnRequest();
                for (var n = first; n < Math.Min(first + keysPerTransaction, numbers.To); n++)
                    transaction.Success.Add(
                        new RequestOp
                        {
                            RequestPut = new()
                            {
                                Key = ByteString.CopyFrom(keyOf(n)),
                                Value = ByteString.CopyFrom(Keys.Value(random, valueBytes)),
                                Lease = lease,
                            },
                        }
                    );
                await kv.TxnAsync(transaction, cancellationToken: cancellationToken);
            }
        }
    }
}
