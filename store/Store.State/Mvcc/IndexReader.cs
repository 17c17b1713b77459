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
    /// <summary>The write cycle of the nodes that <see cref="Without(IndexNode, KeyRange)"/> copies.</summary>
    const long DetachedCycle = -1;

    public static KeyEntry? Find(IndexNode node, ReadOnlySpan<byte> key)
    {
        while (node is InnerNode inner)
            node = inner.Children[inner.ChildSlot(key)];
        var leaf = (LeafNode)node;
        var slot = leaf.LowerBound(key, out var found);
        return found ? leaf.At(slot) : null;
    }

    /// <summary>
    /// Counts the keys in a range that existed at a revision. Takes O(log n) time if the range has not changed since
    /// then.
    /// </summary>
    public static long Count(IndexNode root, KeyRange range, long revision)
    {
        if (range.IsEmpty)
            return 0;
        if (range.IsSingle)
            return Find(root, range.From) is { } entry && entry.TryAt(revision, out _) ? 1 : 0;
        return Count(root, range, revision, isFirst: true, isLast: !range.IsUnbounded);
    }

    /// <summary>Counts the index entries in a range, including deleted keys, in O(log n) time.</summary>
    public static long CountEntries(IndexNode root, KeyRange range) =>
        range.IsEmpty ? 0
        : range.IsSingle ? 1
        : CountEntries(root, range, isFirst: true, isLast: !range.IsUnbounded);

    /// <summary>
    /// Visits every key in the range that may exist at the revision, in ascending or descending order.
    /// </summary>
    public static void Walk<TVisitor>(
        IndexNode root,
        KeyRange range,
        long revision,
        bool descending,
        ref TVisitor visitor
    )
        where TVisitor : struct, IEntryVisitor, allows ref struct
    {
        if (range.IsEmpty)
            return;
        if (range.IsSingle)
        {
            if (Find(root, range.From) is { } entry)
                visitor.Visit(entry);
            return;
        }
        Walk(
            root,
            range,
            revision,
            unchangedMax: -1,
            descending,
            isFirst: true,
            isLast: !range.IsUnbounded,
            ref visitor
        );
    }

    /// <summary>
    /// Visits, in order, every key in the range that changed after the revision, including deleted keys. Some unchanged
    /// keys may also be visited.
    /// </summary>
    public static void WalkChanged<TVisitor>(IndexNode root, KeyRange range, long after, ref TVisitor visitor)
        where TVisitor : struct, IEntryVisitor, allows ref struct
    {
        if (range.IsSingle)
            Walk(root, range, revision: -1, descending: false, ref visitor);
        else if (!range.IsEmpty)
            Walk(
                root,
                range,
                revision: -1,
                after,
                descending: false,
                isFirst: true,
                isLast: !range.IsUnbounded,
                ref visitor
            );
    }

    /// <summary>Returns a tree without the keys of a range, in O(log n) time. The given tree is not modified.</summary>
    public static IndexNode Without(IndexNode root, KeyRange range) =>
        Without(root, range, isFirst: true, isLast: !range.IsUnbounded);

    static IndexNode Without(IndexNode node, KeyRange range, bool isFirst, bool isLast)
    {
        if (!isFirst && !isLast)
            return new LeafNode(DetachedCycle);
        var (from, to) = Slots(node, range, isFirst, isLast);
        var copy = node.Editable(DetachedCycle);
        for (var slot = to; slot >= from; slot--)
        {
            if (copy is InnerNode inner)
                inner.Children[slot] = Without(
                    inner.Children[slot],
                    range,
                    isFirst && slot == from,
                    isLast && slot == to
                );
            else
                ((LeafNode)copy).RemoveAt(slot);
        }
        copy.Recount();
        return copy;
    }

    /// <summary>Counts the matching keys in one subtree.</summary>
    /// <param name="isFirst">Whether this node is on the path to the start of the range.</param>
    /// <param name="isLast">Whether this node is on the path to the end of the range.</param>
    static long Count(IndexNode node, KeyRange range, long revision, bool isFirst, bool isLast)
    {
        if (node.MaxMod <= revision && (node.Live == 0 || (!isFirst && !isLast)))
            return node.Live;
        var (from, to) = Slots(node, range, isFirst, isLast);
        long count = 0;
        if (node is InnerNode inner)
        {
            for (var slot = from; slot <= to; slot++)
                count += Count(inner.Children[slot], range, revision, isFirst && slot == from, isLast && slot == to);
            return count;
        }
        var leaf = (LeafNode)node;
        if (leaf.MaxMod <= revision)
            return leaf.CandidatesAt(revision, from, to).Count;
        for (var slot = from; slot <= to; slot++)
            if (leaf.At(slot).TryAt(revision, out _))
                count++;
        return count;
    }

    static long CountEntries(IndexNode node, KeyRange range, bool isFirst, bool isLast)
    {
        if (!isFirst && !isLast)
            return node.Entries;
        var (from, to) = Slots(node, range, isFirst, isLast);
        if (node is not InnerNode inner)
            return to - from + 1;
        long count = 0;
        for (var slot = from; slot <= to; slot++)
            count += CountEntries(inner.Children[slot], range, isFirst && slot == from, isLast && slot == to);
        return count;
    }

    /// <summary>Visits the matching keys in one subtree.</summary>
    /// <param name="unchangedMax">Nodes with no change after this revision are skipped.</param>
    static bool Walk<TVisitor>(
        IndexNode node,
        KeyRange range,
        long revision,
        long unchangedMax,
        bool descending,
        bool isFirst,
        bool isLast,
        ref TVisitor visitor
    )
        where TVisitor : struct, IEntryVisitor, allows ref struct
    {
        if (node.IsEmptyAt(revision) || node.MaxMod <= unchangedMax)
            return true;
        var (from, to) = Slots(node, range, isFirst, isLast);
        var (start, step) = descending ? (to, -1) : (from, 1);
        if (node is InnerNode inner)
        {
            for (var slot = start; slot >= from && slot <= to; slot += step)
            {
                var first = isFirst && slot == from;
                var last = isLast && slot == to;
                if (!Walk(inner.Children[slot], range, revision, unchangedMax, descending, first, last, ref visitor))
                    return false;
            }
            return true;
        }
        var leaf = (LeafNode)node;
        for (var slots = leaf.CandidatesAt(revision, from, to); !slots.IsEmpty; )
        {
            var slot = descending ? slots.Highest : slots.Lowest;
            if (!visitor.Visit(leaf.At(slot)))
                return false;
            slots = slots.Without(slot);
        }
        return true;
    }

    /// <summary>Returns the first and last slot that overlap the range.</summary>
    static (int From, int To) Slots(IndexNode node, KeyRange range, bool isFirst, bool isLast)
    {
        if (node is InnerNode inner)
            return (isFirst ? inner.ChildSlot(range.From) : 0, isLast ? inner.ChildSlot(range.To) : inner.Count - 1);
        var leaf = (LeafNode)node;
        return (
            isFirst ? leaf.LowerBound(range.From, out _) : 0,
            (isLast ? leaf.LowerBound(range.To, out _) : leaf.Count) - 1
        );
    }
}
