using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.ObjectPool;

namespace Store.Rpc.FlowControl;

/// <summary>The direction of the data in a stream buffer.</summary>
public enum BufferUse
{
    Request,
    Response,
}

/// <summary>
/// Pools buffers for HTTP streams and charges them to a connection while they are in use. Unlike Kestrel's pool, it
/// retains only a bounded amount of memory after a burst.
/// </summary>
public sealed class StreamBufferPool : PooledObjectPolicy<StreamBufferPool.Block>
{
    internal const int SmallBytes = 4 << 10;
    const int MaxPooledBytes = 128 << 10;

    readonly long retainedBytes;
    DefaultObjectPool<Block> blocks;
    ArrayPool<byte> large;

    public StreamBufferPool(long retainedBytes)
    {
        this.retainedBytes = retainedBytes;
        Clear();
    }

    /// <summary>Drops the unused buffers. Buffers that are in use are pooled again when they are returned.</summary>
    [MemberNotNull(nameof(blocks), nameof(large))]
    public void Clear()
    {
        blocks = new(this, (int)Math.Max(1, retainedBytes / 2 / SmallBytes));
        large = ArrayPool<byte>.Create(MaxPooledBytes, (int)Math.Max(1, retainedBytes / 4 / MaxPooledBytes));
    }

    public IMemoryOwner<byte> Rent(int minBytes, ConnectionMemory account, BufferUse use) =>
        blocks.Get().Open(minBytes, account, use);

    public override Block Create() => new(this);

    public override bool Return(Block obj) => true;

    public sealed class Block(StreamBufferPool pool) : IMemoryOwner<byte>
    {
        readonly byte[] small = new byte[SmallBytes];
        byte[]? larger;
        ConnectionMemory? account;
        BufferUse use;

        public Memory<byte> Memory => larger ?? small;

        int Bytes => SmallBytes + (larger?.Length ?? 0);

        public Block Open(int minBytes, ConnectionMemory charged, BufferUse chargedAs)
        {
            larger = minBytes > SmallBytes ? pool.large.Rent(minBytes) : null;
            account = charged;
            use = chargedAs;
            charged.AddBuffer(Bytes, use);
            return this;
        }

        public void Dispose()
        {
            if (account is not { } charged)
                return;
            charged.AddBuffer(-Bytes, use);
            if (larger is not null)
                pool.large.Return(larger);
            account = null;
            larger = null;
            pool.blocks.Return(this);
        }
    }
}
