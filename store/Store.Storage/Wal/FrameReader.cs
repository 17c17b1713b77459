using System.Buffers.Binary;
using System.Collections.Immutable;
using Store.Raft;
using Store.Raft.Log;

namespace Store.Storage.Wal;

/// <summary>
/// Reads the items in one record's payload. The reader takes ownership of the bytes, because the returned entries are
/// slices of them.
/// </summary>
ref struct FrameReader(ReadOnlyMemory<byte> payload)
{
    ReadOnlySpan<byte> rest = payload.Span;

    internal readonly bool AtEnd => rest.IsEmpty;

    internal FrameItem Kind() => (FrameItem)Byte();

    internal HardState HardState() => new(new(UInt64()), new(UInt64()), new(UInt64()));

    internal SnapshotMetadata Point() => new(new(UInt64()), new(UInt64()), new([.. Nodes()], [.. Nodes()]));

    internal (LogIndex First, int Count) EntriesHeader() => (new(UInt64()), Int32());

    internal Entry Entry(LogIndex index)
    {
        var term = new Term(UInt64());
        var kind = (EntryKind)Byte();
        var length = Int32();
        var data = payload.Slice(payload.Length - rest.Length, length);
        rest = rest[length..];
        return new(term, index, kind, data);
    }

    ImmutableArray<NodeId> Nodes()
    {
        var nodes = ImmutableArray.CreateBuilder<NodeId>();
        for (var left = Int32(); left > 0; left--)
            nodes.Add(new(UInt64()));
        return nodes.ToImmutable();
    }

    byte Byte() => ReadBytes(1)[0];

    int Int32() => BinaryPrimitives.ReadInt32LittleEndian(ReadBytes(4));

    ulong UInt64() => BinaryPrimitives.ReadUInt64LittleEndian(ReadBytes(8));

    ReadOnlySpan<byte> ReadBytes(int bytes)
    {
        var span = rest[..bytes];
        rest = rest[bytes..];
        return span;
    }
}
