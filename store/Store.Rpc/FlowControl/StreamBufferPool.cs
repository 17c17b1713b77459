using System.Buffers;
using Microsoft.Extensions.ObjectPool;

namespace Store.Rpc.FlowControl;

/// <summary>Buffers for HTTP streams, charged to a connection while they are in use. Unlike Kestrel's pool, this one
/// retains a bounded amount after a burst.</summary>
public sealed class StreamBufferPool : PooledObjectPolicy<StreamBufferPool.Block>
{
    const int SmallBytes = 4 << 10;
    const int PooledBytesMax = 128 << 10;

    readonly DefaultObjectPool<Block> blocks;
    readonly ArrayPool<byte> large;

    public StreamBufferPool(long retainedBytes)
    {
        blocks = new(this, (int)Math.Max(1, retainedBytes / 2 / SmallBytes));
        large = ArrayPool<byte>.Create(PooledBytesMax, (int)Math.Max(1, retainedBytes / 4 / PooledBytesMax));
    }

    public IMemoryOwner<byte> Rent(int bytesMin, ConnectionMemory account) => blocks.Get().Open(bytesMin, account);

    public override Block Create() => new(this);

    public override bool Return(Block obj) => true;

    public sealed class Block(StreamBufferPool pool) : IMemoryOwner<byte>
    {
        readonly byte[] small = new byte[SmallBytes];
        byte[]? larger;
        ConnectionMemory? account;

        public Memory<byte> Memory => larger ?? small;

        int Bytes => SmallBytes + (larger?.Length ?? 0);

        public Block Open(int bytesMin, ConnectionMemory charged)
        {
            larger = bytesMin > SmallBytes ? pool.large.Rent(bytesMin) : null;
            account = charged;
            charged.AddBuffer(Bytes);
            return this;
        }

        public void Dispose()
        {
            if (account is not { } charged)
                return;
            charged.AddBuffer(-Bytes);
            if (larger is not null)
                pool.large.Return(larger);
            (account, larger) = (null, null);
            pool.blocks.Return(this);
        }
    }
}
