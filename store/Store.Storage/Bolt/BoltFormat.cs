using System.Buffers.Binary;

namespace Store.Storage.Bolt;

/// <summary>
/// Defines version 2 of the bbolt file format, which etcd uses for its backend and its snapshots. All numbers are
/// little-endian.
/// <code>
///   page     offset 0: id u64, 8: flags u16, 10: count u16, 12: overflow u32, 16: content
///            (overflow is the number of additional pages that belong to this page)
///   meta     pages 0 and 1, written alternately: magic, version, page size, flags (u32 each);
///            root page, sequence, freelist page, page count, transaction (u64 each); FNV-1a checksum
///   leaf     count elements of flags (1 = bucket), position, key size, value size (u32 each),
///            followed by the keys and values (positions are relative to their element)
///   branch   count elements of position u32, key size u32, page u64,
///            followed by the first key of each child page
///   bucket   value of a bucket element: root page u64 (0 = the page is stored inline), sequence u64
/// </code>
/// The root page lists the buckets, sorted by name. etcd does not use nested buckets.
/// </summary>
static class BoltFormat
{
    internal const uint Magic = 0xED0C_DAED;
    internal const uint Version = 2;
    internal const int PageHeaderBytes = 16;
    internal const int ElementBytes = 16;
    internal const int BucketHeaderBytes = 16;
    internal const int MetaBytes = 64;
    internal const ushort BranchPage = 1,
        LeafPage = 2,
        MetaPage = 4;
    internal const uint BucketElement = 1;

    /// <summary>The first data page. Pages 0 and 1 are meta pages.</summary>
    internal const ulong FirstPage = 2;

    /// <summary>
    /// The page ID that indicates that the file has no freelist. A writer then finds free pages by scanning the tree.
    /// etcd also writes its files without a freelist.
    /// </summary>
    internal const ulong NoFreeList = ulong.MaxValue;

    internal static void WritePageHeader(Span<byte> page, ulong id, ushort flags, int count, int overflow)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(page, id);
        BinaryPrimitives.WriteUInt16LittleEndian(page[8..], flags);
        BinaryPrimitives.WriteUInt16LittleEndian(page[10..], checked((ushort)count));
        BinaryPrimitives.WriteUInt32LittleEndian(page[12..], (uint)overflow);
    }

    /// <summary>Computes the 64-bit FNV-1a hash.</summary>
    internal static ulong Checksum(ReadOnlySpan<byte> bytes)
    {
        var hash = 0xcbf2_9ce4_8422_2325;
        foreach (var b in bytes)
            hash = (hash ^ b) * 0x100_0000_01b3;
        return hash;
    }
}

/// <summary>The content of a meta page.</summary>
/// <param name="Root">The ID of the page that lists the buckets.</param>
/// <param name="Pages">The total number of pages in the file, including the meta pages.</param>
readonly record struct BoltMeta(int PageBytes, ulong Root, ulong Pages, ulong Transaction)
{
    internal void Write(Span<byte> page)
    {
        BoltFormat.WritePageHeader(page, Transaction % 2, BoltFormat.MetaPage, 0, 0);
        var meta = page[BoltFormat.PageHeaderBytes..];
        BinaryPrimitives.WriteUInt32LittleEndian(meta, BoltFormat.Magic);
        BinaryPrimitives.WriteUInt32LittleEndian(meta[4..], BoltFormat.Version);
        BinaryPrimitives.WriteUInt32LittleEndian(meta[8..], (uint)PageBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(meta[16..], Root);
        BinaryPrimitives.WriteUInt64LittleEndian(meta[32..], BoltFormat.NoFreeList);
        BinaryPrimitives.WriteUInt64LittleEndian(meta[40..], Pages);
        BinaryPrimitives.WriteUInt64LittleEndian(meta[48..], Transaction);
        BinaryPrimitives.WriteUInt64LittleEndian(meta[56..], BoltFormat.Checksum(meta[..56]));
    }

    /// <summary>Parses a meta page, or returns <c>null</c> if it is not valid.</summary>
    internal static BoltMeta? Read(ReadOnlySpan<byte> page)
    {
        var meta = page[BoltFormat.PageHeaderBytes..];
        if (meta.Length < BoltFormat.MetaBytes || BinaryPrimitives.ReadUInt32LittleEndian(meta) != BoltFormat.Magic)
            return null;
        if (BinaryPrimitives.ReadUInt32LittleEndian(meta[4..]) != BoltFormat.Version)
            return null;
        if (BinaryPrimitives.ReadUInt64LittleEndian(meta[56..]) != BoltFormat.Checksum(meta[..56]))
            return null;
        var pageBytes = BinaryPrimitives.ReadUInt32LittleEndian(meta[8..]);
        if (pageBytes is < 1024 or > 1 << 20 || !System.Numerics.BitOperations.IsPow2(pageBytes))
            return null;
        return new(
            (int)pageBytes,
            BinaryPrimitives.ReadUInt64LittleEndian(meta[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(meta[40..]),
            BinaryPrimitives.ReadUInt64LittleEndian(meta[48..])
        );
    }
}
