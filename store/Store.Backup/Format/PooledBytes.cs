using System.Buffers;

namespace Store.Backup.Format;

/// <summary>
/// A buffer from the shared pool. Blocks are too large for the young generation, so allocating each one would cause
/// frequent full collections. A buffer that is never disposed is simply collected.
/// </summary>
sealed class PooledBytes(int capacity) : IDisposable
{
    byte[] array = ArrayPool<byte>.Shared.Rent(capacity);

    public int Length { get; set; }

    /// <summary>The first <see cref="Length"/> bytes.</summary>
    public Memory<byte> Memory => array.AsMemory(0, Length);

    /// <summary>The space after them.</summary>
    public Span<byte> Free => array.AsSpan(Length);

    public void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(Free);
        Length += bytes.Length;
    }

    public void Dispose()
    {
        ArrayPool<byte>.Shared.Return(array);
        array = [];
    }
}
