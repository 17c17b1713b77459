using System.Buffers;
using Store.State.Engine;

namespace Store.State.EtcdFormat;

/// <summary>
/// Consecutive pairs of a bucket, each as the length of its key, the key, the length of its value and the value. The
/// lengths are varints. Unlike etcd's file format, chunks can be written and read in one pass.
/// </summary>
public readonly record struct BucketChunk(string Bucket, ReadOnlyMemory<byte> Bytes)
{
    /// <summary>The bucket with the changes of keys. It has nearly all the data.</summary>
    public const string Rows = BackendKeys.Key;

    /// <summary>Keeps a chunk of small pairs off the large object heap of the process that receives it.</summary>
    const int MaxBytes = 64 << 10;

    const int MaxLengthBytes = 5;

    /// <summary>Encodes buckets, <see cref="Rows"/> first. A chunk is valid until the next one is requested.</summary>
    public static IEnumerable<BucketChunk> Encode(IEnumerable<BackendBucket> buckets)
    {
        var chunk = new ArrayBufferWriter<byte>();
        foreach (var bucket in buckets.OrderBy(bucket => bucket.Name != Rows))
        {
            foreach (var (key, value) in bucket.Pairs)
            {
                if (chunk.WrittenCount > 0 && chunk.WrittenCount + key.Length + value.Length > MaxBytes)
                {
                    yield return new(bucket.Name, chunk.WrittenMemory);
                    chunk.ResetWrittenCount();
                }
                Write(chunk, key.Span);
                Write(chunk, value.Span);
            }
            if (chunk.WrittenCount > 0)
                yield return new(bucket.Name, chunk.WrittenMemory);
            chunk.ResetWrittenCount();
        }
    }

    /// <summary>Returns the pairs, which point into <see cref="Bytes"/>.</summary>
    /// <exception cref="BackendFormatException">The chunk ends within a pair.</exception>
    public IEnumerable<BackendPair> Pairs()
    {
        for (var rest = Bytes; !rest.IsEmpty; )
            yield return new(Read(ref rest), Read(ref rest));
    }

    static void Write(ArrayBufferWriter<byte> chunk, ReadOnlySpan<byte> field)
    {
        var free = chunk.GetSpan(MaxLengthBytes + field.Length);
        var lengthBytes = Varint.Write(free, (ulong)field.Length);
        field.CopyTo(free[lengthBytes..]);
        chunk.Advance(lengthBytes + field.Length);
    }

    static ReadOnlyMemory<byte> Read(ref ReadOnlyMemory<byte> rest)
    {
        var after = rest.Span;
        if (!Varint.TryRead(ref after, out var length) || length > (ulong)after.Length)
            throw new BackendFormatException("a block ends in the middle of a row");
        var start = rest.Length - after.Length;
        var field = rest.Slice(start, (int)length);
        rest = rest[(start + (int)length)..];
        return field;
    }
}
