using System.Buffers.Binary;
using Store.State.Engine;
using Store.State.Salvage;
using Store.Storage.Files;

namespace Store.Storage.Salvage;

/// <summary>
/// Reads the intact blocks of a RocksDB table file. RocksDB's own repair is unsuitable for this purpose. It discards an
/// entire file if one block is bad, modifies the directory, and does not report which keys were lost.
/// </summary>
/// <remarks>
/// Range deletions are ignored. The state machine uses them only for rows that are harmless if they reappear.
/// </remarks>
sealed class SstFile
{
    /// <summary>
    /// The size of the footer in bytes. The footer contains the checksum salt at offset 9 and the size of the preceding
    /// metaindex block at offset 13.
    /// </summary>
    const int FooterBytes = 53;

    /// <summary>The size of the suffix on each key: a one-byte type and a seven-byte sequence number.</summary>
    const int KeySuffixBytes = 8;
    const byte PutType = 1;

    readonly List<SstBlock> intact = [];
    readonly List<(byte[]? After, byte[]? UpTo)> lost = [];
    uint salt;

    /// <summary>Reads a table file and verifies its blocks.</summary>
    /// <exception cref="StorageException">The file cannot be opened.</exception>
    internal SstFile(string path)
    {
        Path = path;
        var file = DamagedFile.Read(path).Bytes;
        if (ReadIndex(file) is { } index)
            Verify(file, index);
        else
            ScanWithoutIndex(file);
    }

    internal string Path { get; }

    /// <summary>The table to which the file belongs, or <c>null</c> if no part of the file is readable.</summary>
    internal Table? Table { get; private set; }

    /// <summary>The last intact key.</summary>
    internal byte[]? LastKey { get; private set; }

    /// <summary>
    /// The key ranges of the unreadable blocks. A <c>null</c> bound denotes the start or end of the file.
    /// </summary>
    internal IReadOnlyList<(byte[]? After, byte[]? UpTo)> Lost => lost;

    /// <summary>A description of the damage, or <c>null</c> if the file is intact.</summary>
    internal string? Problem { get; private set; }

    /// <summary>
    /// Returns the table to which a key belongs. Revision keys start with a zero byte, and <see cref="MetaKeys"/> do
    /// not.
    /// </summary>
    internal static Table TableOf(byte[] key) =>
        key is [0, ..] ? State.Engine.Table.Revisions : State.Engine.Table.Meta;

    /// <summary>Returns the intact records in key order, newest first within each key.</summary>
    internal IEnumerable<SalvagedRecord> Records()
    {
        using var file = Disk.Try(Path, "cannot be opened", () => File.OpenHandle(Path));
        foreach (var block in intact)
        {
            var stored = new byte[block.End - block.Offset];
            Disk.Try(Path, "cannot be read", () => RandomAccess.Read(file, stored, block.Offset));
            var records = RecordsOf(block.Contents(stored, salt))
                ?? throw new StorageException(
                    $"{Path}: offset {block.Offset}: two reads returned different data; copy the data directory to a"
                        + $" healthy disk and salvage the copy"
                );
            foreach (var record in records)
                yield return record;
        }
    }

    static List<SalvagedRecord>? RecordsOf(byte[]? contents) =>
        SstBlock.Entries(contents) is { Count: > 0 } entries
        && entries.TrueForAll(entry => entry.Key.Length > KeySuffixBytes && entry.Key[^KeySuffixBytes] <= PutType)
            ? entries.ConvertAll(entry => new SalvagedRecord(
                entry.Key[..^KeySuffixBytes],
                entry.Key[^KeySuffixBytes] == PutType ? entry.Value : null,
                BinaryPrimitives.ReadUInt64LittleEndian(entry.Key.AsSpan(^KeySuffixBytes)) >> 8
            ))
            : null;

    List<EngineRow>? ReadIndex(byte[] file)
    {
        if (file.Length < FooterBytes)
            return null;
        var footer = file.AsSpan(^FooterBytes);
        salt = BinaryPrimitives.ReadUInt32LittleEndian(footer[9..]);
        var size = BinaryPrimitives.ReadInt32LittleEndian(footer[13..]);
        var metaindex = new SstBlock(file.Length - FooterBytes - SstBlock.TrailerBytes - size, size);
        var index = SstBlock
            .Entries(metaindex.ContentsIn(file, salt))
            ?.Find(entry => entry.Key.AsSpan().SequenceEqual("rocksdb.index"u8));
        return index?.Value is { } handle
            ? SstBlock.Entries(SstBlock.At(handle).ContentsIn(file, salt), isIndex: true)
            : null;
    }

    void Verify(byte[] file, List<EngineRow> index)
    {
        var first = 0;
        foreach (var (upTo, handle) in index)
        {
            var block = SstBlock.At(handle);
            Table = TableOf(upTo);
            if (TryAdd(file, block))
                continue;
            first = lost.Count == 0 ? block.Offset : first;
            lost.Add((LastKey, upTo));
        }
        if (lost.Count > 0)
            Problem = $"offset {first}: checksum mismatch in {lost.Count} of {index.Count} blocks";
    }

    /// <summary>Scans a file that has no usable index, from the start up to the first bad block.</summary>
    void ScanWithoutIndex(byte[] file)
    {
        // The footer may also be damaged. If the first two blocks yield the same salt, use that value instead of the
        // salt in the footer.
        if (SstBlock.Measure(file, 0) is { } first && SstBlock.Measure(file, first.End) is { } second)
        {
            if (first.SaltOf(file) == second.SaltOf(file.AsSpan(second.Offset)))
                salt = first.SaltOf(file);
        }
        var offset = 0;
        while (SstBlock.Measure(file, offset) is { } block && TryAdd(file, block))
            offset = block.End;
        lost.Add((LastKey, null));
        Problem = $"the index is corrupt or truncated; the first {offset} of {file.Length} bytes contain intact data";
    }

    bool TryAdd(byte[] file, SstBlock block)
    {
        if (
            RecordsOf(block.ContentsIn(file, salt)) is not { } records
            || records[0].Key.AsSpan().SequenceCompareTo(LastKey) < 0
        )
            return false;
        intact.Add(block);
        LastKey = records[^1].Key;
        Table = TableOf(LastKey);
        return true;
    }
}
