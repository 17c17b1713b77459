using System.Runtime.InteropServices;
using Google.Protobuf;

namespace Store.State.Mvcc;

/// <summary>Visits the keys of an index traversal. Returning <c>false</c> stops the traversal.</summary>
interface IEntryVisitor
{
    bool Visit(in KeyEntry entry);
}

/// <summary>
/// Reads the key index without locking. A frozen tree can be read from any thread. The writer's tree can be read only
/// on the writer's thread.
/// </summary>
static class IndexReader
{
    public static KeyEntry? Find(IndexRoot root, ReadOnlySpan<byte> key)
    {
        foreach (var hidden in root.Hidden.AsSpan())
            if (hidden.Contains(key))
                return null;
        var node = root.Node;
        while (!node.IsLeaf)
            node = node.Children[node.ChildSlot(key)];
        var at = node.Keys.Find(key);
        GC.KeepAlive(root.Version);
        return at.IsFound ? EntryCodec.Read(new EntryAddress(root.Version, node, at.Offset)) : null;
    }

    /// <summary>
    /// Counts the keys in a range that existed at a revision. Takes O(log n) time if the range has not changed since
    /// then.
    /// </summary>
    public static long Count(IndexRoot root, KeyRange range, long revision)
    {
        if (range.IsEmpty)
            return 0;
        if (range.IsSingle)
            return Find(root, range.From) is { } entry && entry.TryAt(revision, out _) ? 1 : 0;
        if (root.Hidden is not null)
            return VisibleParts(root, range).Sum(part => Count(root with { Hidden = null }, part.Range, revision));
        var count = Count(root.Version, root.Node, range, revision, Edges.Of(range));
        GC.KeepAlive(root.Version);
        return count;
    }

    /// <summary>Counts the index entries in a range, including deleted and hidden keys, in O(log n) time.</summary>
    public static long CountEntries(IndexRoot root, KeyRange range)
    {
        var count =
            range.IsEmpty ? 0
            : range.IsSingle ? 1
            : CountEntries(root.Node, range, Edges.Of(range));
        GC.KeepAlive(root.Version);
        return count;
    }

    /// <summary>
    /// Visits every key in the range that may exist at the revision, in ascending or descending order.
    /// </summary>
    public static void Walk<TVisitor>(
        IndexRoot root,
        KeyRange range,
        long revision,
        bool descending,
        ref TVisitor visitor
    )
        where TVisitor : struct, IEntryVisitor, allows ref struct =>
        Walk(root, range, new Traversal(root.Version, revision, UnchangedMax: -1, descending), ref visitor);

    /// <summary>
    /// Visits, in order, every key in the range that changed after the revision, including deleted keys. Some unchanged
    /// keys may also be visited.
    /// </summary>
    public static void WalkChanged<TVisitor>(IndexRoot root, KeyRange range, long after, ref TVisitor visitor)
        where TVisitor : struct, IEntryVisitor, allows ref struct =>
        Walk(root, range, new Traversal(root.Version, Revision: -1, after, Descending: false), ref visitor);

    /// <summary>Returns the entries of each leaf in key order. The list is reused for the next leaf.</summary>
    public static IEnumerable<List<KeyEntry>> Leaves(IndexRoot root)
    {
        List<KeyEntry> entries = [];
        foreach (var leaf in LeavesOf(root.Node))
        {
            entries.Clear();
            foreach (var record in leaf.Keys)
                entries.Add(EntryCodec.Read(new EntryAddress(root.Version, leaf, record.Offset)));
            yield return entries;
        }
        GC.KeepAlive(root.Version);
    }

    public static long CountLeaves(IndexRoot root)
    {
        var count = LeavesOf(root.Node).LongCount();
        GC.KeepAlive(root.Version);
        return count;
    }

    static IEnumerable<IndexNode> LeavesOf(IndexNode node) =>
        !node.IsLeaf ? node.Children.ToArray().SelectMany(LeavesOf)
        : node.Header.Count > 0 ? [node]
        : [];

    /// <summary>Returns the parts of a range between the hidden spans, in key order.</summary>
    static List<KeySpan> VisibleParts(IndexRoot root, KeyRange range)
    {
        var whole = KeySpan.Of(ByteString.CopyFrom(range.From), ByteString.CopyFrom(range.To));
        List<KeySpan> parts = [];
        var from = ByteString.Empty;
        foreach (var hidden in root.Hidden!)
        {
            // No key is less than a single zero byte, which as a range end would mean that there is no upper bound.
            if (hidden.From.Span is not ([] or [0]))
                parts.Add(new KeySpan(from!, hidden.From));
            from = hidden.To;
        }
        if (from is not null)
            parts.Add(new KeySpan(from, To: null));
        return [.. parts.Where(part => part.Overlaps(whole.Range)).Select(whole.Intersect)];
    }

    static long Count(IndexVersion version, IndexNode node, KeyRange range, long revision, Edges edges)
    {
        var isUnchanged = node.Header.MaxMod <= revision;
        if (isUnchanged && (node.Header.Live == 0 || edges == default))
            return node.Header.Live;
        var (from, to) = Slots(node, range, edges);
        long count = 0;
        if (!node.IsLeaf)
        {
            for (var slot = from; slot <= to; slot++)
                count += Count(version, node.Children[slot], range, revision, edges.OfChild(slot, from, to));
            return count;
        }
        foreach (var offset in Candidates(node, from, to, revision, stackalloc int[IndexNode.MaxKeys]))
            if (isUnchanged || EntryCodec.Read(new EntryAddress(version, node, offset)).TryAt(revision, out _))
                count++;
        return count;
    }

    static long CountEntries(IndexNode node, KeyRange range, Edges edges)
    {
        if (edges == default)
            return node.Header.Entries;
        var (from, to) = Slots(node, range, edges);
        if (node.IsLeaf)
            return to - from + 1;
        long count = 0;
        for (var slot = from; slot <= to; slot++)
            count += CountEntries(node.Children[slot], range, edges.OfChild(slot, from, to));
        return count;
    }

    static void Walk<TVisitor>(IndexRoot root, KeyRange range, in Traversal walk, ref TVisitor visitor)
        where TVisitor : struct, IEntryVisitor, allows ref struct
    {
        if (range.IsEmpty)
            return;
        if (range.IsSingle)
        {
            if (Find(root, range.From) is { } entry)
                visitor.Visit(entry);
        }
        else if (root.Hidden is null)
            Walk(root.Node, range, walk, Edges.Of(range), ref visitor);
        else
        {
            var parts = VisibleParts(root, range);
            if (walk.Descending)
                parts.Reverse();
            foreach (var part in parts)
                if (!Walk(root.Node, part.Range, walk, Edges.Of(part.Range), ref visitor))
                    break;
        }
        GC.KeepAlive(root.Version);
    }

    /// <summary>Visits the matching keys in one subtree. Returns <c>false</c> if the visitor has stopped.</summary>
    static bool Walk<TVisitor>(IndexNode node, KeyRange range, in Traversal walk, Edges edges, ref TVisitor visitor)
        where TVisitor : struct, IEntryVisitor, allows ref struct
    {
        var maxMod = node.Header.MaxMod;
        if ((node.Header.Live == 0 && maxMod <= walk.Revision) || maxMod <= walk.UnchangedMax)
            return true;
        var (from, to) = Slots(node, range, edges);
        if (node.IsLeaf)
        {
            var offsets = Candidates(node, from, to, walk.Revision, stackalloc int[IndexNode.MaxKeys]);
            if (walk.Descending)
                offsets.Reverse();
            foreach (var offset in offsets)
                if (!visitor.Visit(EntryCodec.Read(new EntryAddress(walk.Version, node, offset))))
                    return false;
            return true;
        }
        var (start, step) = walk.Descending ? (to, -1) : (from, 1);
        for (var slot = start; slot >= from && slot <= to; slot += step)
            if (!Walk(node.Children[slot], range, walk, edges.OfChild(slot, from, to), ref visitor))
                return false;
        return true;
    }

    /// <summary>
    /// Returns the offsets of the slots in [from, to] whose keys may exist at a revision. Deleted keys are skipped
    /// where possible, because their number differs between members and so cannot be part of a command's cost.
    /// </summary>
    static Span<int> Candidates(IndexNode leaf, int from, int to, long revision, Span<int> offsets)
    {
        var skipsDeleted = leaf.Header.MaxMod <= revision;
        var count = 0;
        var record = leaf.Keys.GetEnumerator();
        for (var slot = 0; slot <= to && record.MoveNext(); slot++)
            if (slot >= from && !(skipsDeleted && EntryCodec.IsTombstone(record.Payload)))
                offsets[count++] = record.Offset;
        return offsets[..count];
    }

    /// <summary>Returns the first and last slot that overlap the range.</summary>
    static (int From, int To) Slots(IndexNode node, KeyRange range, Edges edges) =>
        node.IsLeaf
            ? (
                edges.IsFirst ? node.Keys.Find(range.From).Slot : 0,
                (edges.IsLast ? node.Keys.Find(range.To).Slot : node.Header.Count) - 1
            )
            : (
                edges.IsFirst ? node.ChildSlot(range.From) : 0,
                edges.IsLast ? node.ChildSlot(range.To) : node.Header.Count - 1
            );

    /// <summary>Whether a node is on the path to the start of the range, and on the path to its end.</summary>
    [StructLayout(LayoutKind.Auto)]
    readonly record struct Edges(bool IsFirst, bool IsLast)
    {
        public static Edges Of(KeyRange range) => new(IsFirst: true, IsLast: !range.IsUnbounded);

        public Edges OfChild(int slot, int from, int to) => new(IsFirst && slot == from, IsLast && slot == to);
    }

    /// <param name="UnchangedMax">Nodes with no change after this revision are skipped.</param>
    readonly record struct Traversal(IndexVersion Version, long Revision, long UnchangedMax, bool Descending);
}
