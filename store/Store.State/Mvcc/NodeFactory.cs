using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Store.State.Mvcc;

/// <summary>Creates and retires the nodes of one index, and adds up what their memory is used for.</summary>
sealed class NodeFactory(IndexMemory memory)
{
    readonly KeyWriter writer = new();

    /// <inheritdoc cref="KeyMemory.HistoryBytes"/>
    public long HistoryBytes { get; private set; }

    /// <inheritdoc cref="KeyMemory.TombstoneBytes"/>
    public long TombstoneBytes { get; private set; }

    public IndexNode Leaf(SortedKeys keys, long maxMod)
    {
        var leaf = new IndexNode(memory.Allocate(IndexNode.HeaderBytes + keys.Bytes.Length));
        keys.Bytes.CopyTo(leaf.Block.Bytes[IndexNode.HeaderBytes..]);
        var header = new NodeHeader { MaxMod = maxMod, KeyBytes = keys.Bytes.Length };
        for (var record = keys.GetEnumerator(); record.MoveNext(); header.Count++)
        {
            var olderBytes = EntryCodec.OlderBytes(record.Payload);
            if (!EntryCodec.IsTombstone(record.Payload))
            {
                header.Live++;
                header.HistoryBytes += olderBytes;
            }
            else if (olderBytes > 0)
                header.HistoryBytes += record.End - record.Offset;
            else
                header.TombstoneBytes += record.End - record.Offset;
        }
        header.Entries = header.Count;
        // A leaf without live keys is freed as a whole.
        if (header.Live == 0)
            (header.HistoryBytes > 0 ? ref header.HistoryBytes : ref header.TombstoneBytes) +=
                leaf.Block.Footprint - header.KeyBytes;
        leaf.Header = header;
        HistoryBytes += header.HistoryBytes;
        TombstoneBytes += header.TombstoneBytes;
        return leaf;
    }

    /// <summary>Creates a leaf, or two if the keys do not fit into one.</summary>
    public IndexNode Leaves(SortedKeys keys, int count, long maxMod, out Branch? right)
    {
        right = null;
        if (count <= IndexNode.MaxKeys && (count < 2 || keys.Bytes.Length <= IndexNode.MaxKeyBytes))
            return Leaf(keys, maxMod);
        var middle = keys.At(keys.OffsetOf(count / 2));
        writer.Clear();
        keys.WriteFrom(middle.Offset, previous: [], writer);
        right = new Branch(writer.Written.At(0).Suffix[..(middle.Shared + 1)].ToArray(), Leaf(writer.Written, maxMod));
        return Leaf(new SortedKeys(keys.Bytes[..middle.Offset]), maxMod);
    }

    public IndexNode Inner(ReadOnlySpan<Branch> branches)
    {
        var header = new NodeHeader { Count = branches.Length };
        var inner = new IndexNode(
            memory.Allocate(IndexNode.HeaderBytes + branches.Length * Unsafe.SizeOf<IndexNode>())
        );
        writer.Clear();
        for (var slot = 0; slot < branches.Length; slot++)
        {
            var (separator, child) = branches[slot];
            inner.Children[slot] = child;
            header.Live += child.Header.Live;
            header.Entries += child.Header.Entries;
            header.MaxMod = Math.Max(header.MaxMod, child.Header.MaxMod);
            if (slot == 0)
                continue;
            header.KeyBytes += separator.Length;
            writer.AddAfter(slot > 1 ? branches[slot - 1].Separator : [], separator, payload: []);
        }
        header.Separators = memory.Allocate(writer.Written.Bytes.Length);
        writer.Written.Bytes.CopyTo(header.Separators.Bytes);
        inner.Header = header;
        return inner;
    }

    /// <summary>Creates an inner node, or two if the children do not fit into one.</summary>
    public IndexNode Inners(List<Branch> branches, out Branch? right)
    {
        right = null;
        var all = CollectionsMarshal.AsSpan(branches);
        var isLarge = all.Length >= 4 && branches.Sum(branch => branch.Separator.Length) > IndexNode.MaxKeyBytes;
        if (all.Length <= IndexNode.MaxChildren && !isLarge)
            return Inner(all);
        var middle = all.Length / 2;
        right = all[middle] with { Node = Inner(all[middle..]) };
        return Inner(all[..middle]);
    }

    /// <summary>Replaces two adjacent nodes with one.</summary>
    public IndexNode Merge(IndexNode left, Branch right)
    {
        Retire(left);
        Retire(right.Node);
        if (!left.IsLeaf)
        {
            var appended = right.Node.ToBranches();
            appended[0] = right with { Node = appended[0].Node };
            return Inner([.. left.ToBranches(), .. appended]);
        }
        writer.Clear();
        writer.AddRecords(left.Keys.Bytes);
        right.Node.Keys.WriteFrom(offset: 0, left.Keys.KeyAt(left.Keys.OffsetOf(left.Header.Count - 1)), writer);
        return Leaf(writer.Written, Math.Max(left.Header.MaxMod, right.Node.Header.MaxMod));
    }

    /// <summary>Returns an inner node that can be modified, which replaces the given one if that is frozen.</summary>
    public IndexNode Editable(IndexNode inner)
    {
        if (memory.IsNew(inner.Block))
            return inner;
        var copy = memory.Allocate(inner.Block.Bytes.Length);
        inner.Block.Bytes.CopyTo(copy.Bytes);
        memory.Retire(inner.Block);
        return new IndexNode(copy);
    }

    /// <summary>Retires a node, but not its children or the blocks of its older rows.</summary>
    public void Retire(IndexNode node)
    {
        HistoryBytes -= node.Header.HistoryBytes;
        TombstoneBytes -= node.Header.TombstoneBytes;
        if (!node.IsLeaf)
            memory.Retire(node.Header.Separators);
        memory.Retire(node.Block);
    }

    /// <summary>Encodes the payload of a key whose older rows change from <paramref name="stored"/>.</summary>
    /// <param name="kept">Some of the stored rows, or rows from elsewhere if none are stored.</param>
    /// <param name="added">The rows that follow them.</param>
    public ReadOnlySpan<byte> Payload(
        Span<byte> buffer,
        scoped in KeyChange change,
        scoped in OlderRows stored,
        scoped ReadOnlySpan<byte> kept,
        scoped ReadOnlySpan<byte> added
    )
    {
        var bytes = kept.Length + added.Length;
        var block = stored.OwnBlock;
        var appends = !block.IsNull && kept.Length == stored.Bytes.Length && bytes <= block.Bytes.Length;
        if (!appends)
            Retire(stored);
        if (bytes <= OlderRows.MaxInlineBytes)
        {
            Span<byte> rows = stackalloc byte[bytes];
            kept.CopyTo(rows);
            added.CopyTo(rows[kept.Length..]);
            return EntryCodec.Write(buffer, change, bytes / OlderRow.Bytes, rows);
        }
        if (!appends)
        {
            block = memory.Allocate(bytes + bytes / 4);
            HistoryBytes += block.Footprint;
            kept.CopyTo(block.Bytes);
        }
        added.CopyTo(block.Bytes[kept.Length..]);
        var address = MemoryMarshal.AsBytes(new ReadOnlySpan<NativeBlock>(in block));
        return EntryCodec.Write(buffer, change, bytes / OlderRow.Bytes, address);
    }

    public void Retire(in OlderRows rows)
    {
        if (rows.OwnBlock.IsNull)
            return;
        HistoryBytes -= rows.OwnBlock.Footprint;
        memory.Retire(rows.OwnBlock);
    }
}
