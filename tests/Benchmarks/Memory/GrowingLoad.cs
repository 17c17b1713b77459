using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>A workload that takes more of one member's memory with each item. A refusal is an RpcException.</summary>
/// <param name="batch">The number of items that are added together. Sizes are multiples of it.</param>
/// <param name="concurrency">The number of batches in flight.</param>
abstract class GrowingLoad(MemberProcess member, int batch, int concurrency) : IDisposable
{
    int size;

    /// <summary>The number of items that the member has accepted.</summary>
    public int Size => size;

    protected MemberProcess Member => member;

    protected KV.KVClient Kv => new(member.Channel);

    /// <summary>Adds items until there are at least this many.</summary>
    public Task GrowAsync(int target, CancellationToken stop) =>
        Parallel.ForAsync(
            size / batch,
            (target + batch - 1) / batch,
            new ParallelOptions { MaxDegreeOfParallelism = concurrency, CancellationToken = stop },
            async (number, _) =>
            {
                await AddAsync(number * batch, batch, stop);
                Interlocked.Add(ref size, batch);
            }
        );

    /// <summary>Uses the items without removing them, and checks the result.</summary>
    public virtual Task UseAsync(CancellationToken stop) => Task.CompletedTask;

    /// <summary>Runs the part of the workload that cannot be repeated.</summary>
    public virtual Task FinishAsync(CancellationToken stop) => Task.CompletedTask;

    public virtual void Dispose() { }

    protected abstract Task AddAsync(int first, int count, CancellationToken stop);

    protected static RequestOp Put(ByteString key, ReadOnlyMemory<byte> value, long lease = 0) =>
        new()
        {
            RequestPut = new()
            {
                Key = key,
                Value = UnsafeByteOperations.UnsafeWrap(value),
                Lease = lease,
            },
        };

    /// <summary>Returns a number that looks random, and is the same for both products and in every run.</summary>
    protected static uint Scatter(int number) => (uint)((ulong)number * 0x9E3779B97F4A7C15 >> 32);

    protected static void RequireCount(long expected, long actual)
    {
        if (actual != expected)
            throw new InvalidDataException($"The response has {actual} keys instead of {expected}.");
    }
}
