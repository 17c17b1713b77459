using System.Buffers.Binary;
using System.IO.Hashing;
using Store.State.Engine;

namespace Store.Storage.Salvage;

/// <summary>
/// The location of one block in a RocksDB table file (block-based table, format versions 6 and 7).
/// <code>
/// block    contents, compression u8, checksum u32
/// contents entries, restart offsets (u32 each), restart count u32
/// entry    shared key length, unshared key length, value length (varints; no value length in the index), key, value
/// </code>
/// </summary>
/// <param name="Size">The size in bytes, excluding the compression and checksum trailer.</param>
readonly record struct SstBlock(int Offset, int Size)
{
    internal const int TrailerBytes = 5;
    const byte Uncompressed = 0;
    const byte Lz4 = 4;
    const int RestartInterval = 16;

    /// <summary>Masks out the flags that are stored in the upper bits of the restart count.</summary>
    const int RestartCountMask = (1 << 28) - 1;

    internal int End => Offset + Size + TrailerBytes;

    internal bool FitsIn(ReadOnlySpan<byte> file) =>
        Offset >= 0 && Size > 0 && (long)Offset + Size + TrailerBytes <= file.Length;

    /// <summary>
    /// Computes the salt that would make the block's checksum valid. All blocks in a file have the same salt.
    /// </summary>
    /// <param name="stored">The block, including its trailer.</param>
    internal uint SaltOf(ReadOnlySpan<byte> stored)
    {
        var checksum = (uint)XxHash3.HashToUInt64(stored[..Size]) ^ (stored[Size] * 0x6b9083d9u);
        return (BinaryPrimitives.ReadUInt32LittleEndian(stored[(Size + 1)..]) - checksum) ^ (uint)Offset;
    }

    /// <summary>Returns the decompressed contents, or <c>null</c> if the checksum does not match.</summary>
    /// <param name="stored">The block, including its trailer.</param>
    internal byte[]? Contents(ReadOnlySpan<byte> stored, uint salt) =>
        SaltOf(stored) != salt ? null
        : stored[Size] == Lz4 ? Lz4Block.TryDecode(stored[..Size], out _)
        : stored[Size] == Uncompressed ? stored[..Size].ToArray()
        : null;

    internal byte[]? ContentsIn(byte[] file, uint salt) => FitsIn(file) ? Contents(file.AsSpan(Offset), salt) : null;

    /// <summary>
    /// Determines the extent of the data block at the given offset by parsing its structure, without verifying its
    /// checksum.
    /// </summary>
    internal static SstBlock? Measure(byte[] file, int offset)
    {
        var rest = new ReadOnlySpan<byte>(file, offset, file.Length - offset);
        // An uncompressed block starts with a zero byte because its first entry has no shared key prefix. A compressed
        // block starts with its size.
        var isPlain = rest is [0, ..];
        var size = 0;
        if (isPlain)
            size = PlainSize(rest);
        else
            _ = Lz4Block.TryDecode(rest, out size);
        var block = new SstBlock(offset, size);
        return block.FitsIn(file) && rest[size] == (isPlain ? Uncompressed : Lz4) ? block : null;
    }

    static int PlainSize(ReadOnlySpan<byte> start)
    {
        var rest = start;
        var entries = 0;
        // Two zero bytes mark the end of the entries, because the first restart offset is zero and no entry has an
        // empty key.
        for (; rest is not [0, 0, ..]; entries++)
        {
            if (!TryReadEntry(ref rest, hasValueLength: true, out _, out _, out _))
                return 0;
        }
        var restarts = (entries + RestartInterval - 1) / RestartInterval;
        return start.Length - rest.Length + (restarts + 1) * sizeof(uint);
    }

    /// <summary>
    /// Parses the keys and values in a block's contents. Returns <c>null</c> if the contents are malformed.
    /// </summary>
    internal static List<EngineRow>? Entries(byte[]? contents, bool isIndex = false)
    {
        if (contents is not { Length: >= sizeof(int) })
            return null;
        var restarts = BinaryPrimitives.ReadInt32LittleEndian(contents.AsSpan(^sizeof(int))) & RestartCountMask;
        if ((restarts + 1L) * sizeof(int) > contents.Length)
            return null;
        ReadOnlySpan<byte> rest = contents.AsSpan(..^((restarts + 1) * sizeof(int)));
        List<EngineRow> entries = [];
        for (byte[] key = []; !rest.IsEmpty; )
        {
            if (
                !TryReadEntry(ref rest, !isIndex, out var shared, out var suffix, out var value)
                || shared > (ulong)key.Length
            )
                return null;
            key = [.. key.AsSpan(0, (int)shared), .. suffix];
            entries.Add(new(key, value.ToArray()));
        }
        return entries;
    }

    /// <summary>
    /// Parses a block handle from the index or metaindex, which consists of the offset and size as varints.
    /// </summary>
    internal static SstBlock At(ReadOnlySpan<byte> handle) =>
        Varint.TryRead(ref handle, out var offset) && Varint.TryRead(ref handle, out var size)
            ? new((int)offset, (int)size)
            : default;

    static bool TryReadEntry(
        scoped ref ReadOnlySpan<byte> rest,
        bool hasValueLength,
        out ulong shared,
        out ReadOnlySpan<byte> suffix,
        out ReadOnlySpan<byte> value
    )
    {
        suffix = value = default;
        ulong valueBytes = 0;
        if (
            !Varint.TryRead(ref rest, out shared)
            || !Varint.TryRead(ref rest, out var suffixBytes)
            || (hasValueLength && !Varint.TryRead(ref rest, out valueBytes))
            || !Varint.TryReadBytes(ref rest, suffixBytes, out suffix)
        )
            return false;
        var handle = rest;
        if (!hasValueLength && Varint.TryRead(ref handle, out _) && Varint.TryRead(ref handle, out _))
            valueBytes = (ulong)(rest.Length - handle.Length);
        return Varint.TryReadBytes(ref rest, valueBytes, out value);
    }
}
