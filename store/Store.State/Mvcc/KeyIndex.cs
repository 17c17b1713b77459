namespace Store.State.Mvcc;

/// <summary>
/// The ordered key index, implemented as a copy-on-write B+tree whose nodes store key counts. A single writer modifies
/// <see cref="Root"/>. <see cref="Freeze"/> returns an immutable root that any number of readers can traverse with
/// <see cref="IndexReader"/> while the writer continues.
/// </summary>
/// <remarks>
/// For example, a batch of ten puts to one leaf copies the path to that leaf once. The copied nodes belong to the
/// current write cycle, so the other nine puts modify them in place. The next batch copies the path again, because a
/// published view may reference those nodes.
/// <para>As keys change, a cursor sweeps the leaves in key order and repacks them into new slabs (large shared arrays).
/// Old slabs are therefore freed one after another, and nearly all of the index stays in memory that the garbage
/// collector never moves. With one array per leaf, an index of ten million keys lost three times its size to heap
/// fragmentation, and compacting the heap paused the member for 1.5 s.</para>
/// </remarks>
sealed class KeyIndex
{
    /// <summary>
    /// The number of key changes after which the sweep repacks one more leaf. A slower sweep copies less data but lets
    /// more small objects be promoted to older GC generations.
    /// </summary>
    const int ChangesPerSweptLeaf = 2;

    /// <summary>
    /// The number of bytes that the sweep may repack per key change. This limit slows the sweep down when leaves are
    /// large.
    /// </summary>
    const int SweptBytesPerChange = 2 << 10;

    /// <summary>
    /// The maximum number of bytes that the sweep copies in one write cycle. The latest view still references the old
    /// slabs. Without this limit, a command with a million changes would keep two copies of the whole index in memory.
    /// </summary>
    const long MaxSweptBytesPerCycle = 4 << 20;

    /// <summary>
    /// The factor that scales the slab size with the index, in bytes per key. The result is capped at the maximum slab
    /// size.
    /// </summary>
    const long SlabBytesPerKey = 4;

    readonly KeySlabs slabs = new();

    /// <summary>
    /// The slabs for leaves that must be repacked before the sweep reaches them. Using separate slabs for these leaves
    /// allows the sweep's own slabs to be freed in order.
    /// </summary>
    readonly KeySlabs earlySlabs = new();
    long cycle = 1;

    /// <summary>The key at which the sweep resumes.</summary>
    byte[] sweepCursor = [];
    int changesUntilSweep = ChangesPerSweptLeaf;

    /// <summary>
    /// The number of bytes that the sweep may still copy in this write cycle. It is unlimited at startup, when no view
    /// exists.
    /// </summary>
    long sweepBudget = long.MaxValue;

    public IndexNode Root { get; private set; } = new LeafNode(1);

    public IndexNode Freeze()
    {
        cycle++;
        sweepBudget = MaxSweptBytesPerCycle;
        return Root;
    }

    public KeyEntry? Find(ReadOnlySpan<byte> key) => IndexReader.Find(Root, key);

    /// <summary>Builds the tree from its leaves, which must be in key order.</summary>
    public void Load(IReadOnlyList<IndexNode> leaves)
    {
        var level = leaves;
        while (level.Count > 1)
            level = [.. level.Chunk(InnerNode.Capacity * 3 / 4).Select(children => InnerNode.Create(cycle, children))];
        if (level.Count == 1)
            Root = level[0];
    }

    /// <summary>Inserts a key or replaces its entry.</summary>
    public void Set(ReadOnlySpan<byte> key, in KeyChange change, OlderRows older)
    {
        Root = Set(Root, key, change, older, out var right);
        if (right is not null)
            Root = InnerNode.Create(cycle, [Root, right]);
        AdvanceSweep();
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        Root = Remove(Root, key);
        while (Root is InnerNode { Count: 1 } inner)
            Root = inner.Children[0];
        if (Root is InnerNode { Count: 0 })
            Root = new LeafNode(cycle);
        AdvanceSweep();
    }

    void AdvanceSweep()
    {
        if (sweepBudget <= 0 || --changesUntilSweep > 0)
            return;
        slabs.SlabBytes = earlySlabs.SlabBytes = (int)Math.Min(Root.Entries * SlabBytesPerKey, KeySlabs.MaxSlabBytes);
        var from = sweepCursor;
        sweepCursor = [];
        Root = Repack(Root, from);
    }

    /// <summary>
    /// Repacks the leaf that contains the key and its siblings, and advances the sweep cursor past them.
    /// </summary>
    IndexNode Repack(IndexNode node, byte[] key)
    {
        if (node is LeafNode leaf)
        {
            // Skip a leaf with very long keys if it already has its own array. Such a leaf is expensive to copy and
            // does not prevent any slab from being freed.
            var isSkipped = leaf.Bytes > IndexNode.MaxBytes && leaf.Packed.Memory.Length == leaf.Packed.Bytes.Length;
            changesUntilSweep += Math.Max(ChangesPerSweptLeaf, isSkipped ? 0 : leaf.Bytes / SweptBytesPerChange);
            if (isSkipped)
                return leaf;
            sweepBudget -= leaf.Bytes;
            leaf = (LeafNode)leaf.Editable(cycle);
            leaf.Repack(slabs);
            return leaf;
        }
        var inner = (InnerNode)node.Editable(cycle);
        var isLowest = inner.Children[0] is LeafNode;
        var (first, count) = isLowest ? (0, inner.Count) : (inner.ChildSlot(key), 1);
        if (isLowest)
            inner.RenewSeparators();
        if (first + count < inner.Count)
            sweepCursor = inner.SeparatorAt(first + count);
        foreach (ref var child in inner.Children.Slice(first, count))
            child = Repack(child, key);
        return inner;
    }

    IndexNode Set(IndexNode node, ReadOnlySpan<byte> key, in KeyChange change, OlderRows older, out IndexNode? right) =>
        node is LeafNode leaf
            ? SetInLeaf((LeafNode)leaf.Editable(cycle), key, change, older, out right)
            : SetInInner((InnerNode)node.Editable(cycle), key, change, older, out right);

    LeafNode SetInLeaf(
        LeafNode leaf,
        ReadOnlySpan<byte> key,
        in KeyChange change,
        OlderRows older,
        out IndexNode? right
    )
    {
        right = null;
        var slot = leaf.LowerBound(key, out var found);
        var target = leaf;
        if (leaf.IsLarge || (!found && leaf.Count == LeafNode.Capacity))
        {
            // Split at the end for sequential inserts, which keeps leaves full, and in the middle otherwise.
            var at = slot == leaf.Count ? leaf.Count - 1 : leaf.Count / 2;
            right = leaf.SplitAt(at, earlySlabs);
            if (slot > at || (found && slot == at))
            {
                target = (LeafNode)right;
                slot = slot - at;
            }
        }
        if (!target.HasRecentCapacity)
            target.Repack(earlySlabs);
        if (found)
            target.Replace(slot, key, change, older);
        else
            target.Insert(slot, key, change, older);
        return leaf;
    }

    InnerNode SetInInner(
        InnerNode inner,
        ReadOnlySpan<byte> key,
        in KeyChange change,
        OlderRows older,
        out IndexNode? right
    )
    {
        right = null;
        var slot = inner.ChildSlot(key);
        var liveBefore = inner.Children[slot].Live;
        var entriesBefore = inner.Children[slot].Entries;
        var child = Set(inner.Children[slot], key, change, older, out var split);
        inner.Children[slot] = child;
        inner.Live += child.Live + (split?.Live ?? 0) - liveBefore;
        inner.Entries += child.Entries + (split?.Entries ?? 0) - entriesBefore;
        inner.MaxMod = Math.Max(inner.MaxMod, change.Id.Main.Value);
        if (split is null)
            return inner;
        if (inner.Count < InnerNode.Capacity)
            inner.Insert(slot + 1, split.FirstKey, split);
        else
        {
            var at = slot + 1 == inner.Count ? inner.Count - 1 : inner.Count / 2;
            right = inner.SplitAt(at);
            var target = slot + 1 <= at ? inner : (InnerNode)right;
            target.Insert(slot + 1 <= at ? slot + 1 : slot + 1 - at, split.FirstKey, split);
            target.Recount();
        }
        return inner;
    }

    IndexNode Remove(IndexNode node, ReadOnlySpan<byte> key)
    {
        if (node is LeafNode leaf)
        {
            var at = leaf.LowerBound(key, out var found);
            if (!found)
                return node;
            leaf = (LeafNode)leaf.Editable(cycle);
            leaf.RemoveAt(at);
            return leaf;
        }
        var inner = (InnerNode)node.Editable(cycle);
        var slot = inner.ChildSlot(key);
        inner.Children[slot] = Remove(inner.Children[slot], key);
        if (inner.Children[slot].Count == 0)
            inner.RemoveAt(slot);
        else if (inner.Children[slot].Count < inner.Children[slot].MaxSlots / 4)
            MergeWithSibling(inner, slot);
        inner.Recount();
        return inner;
    }

    static void MergeWithSibling(InnerNode inner, int slot)
    {
        if (slot + 1 == inner.Count)
            slot--;
        if (slot < 0)
            return;
        var left = inner.Children[slot];
        var right = inner.Children[slot + 1];
        if (left.Count + right.Count <= left.MaxSlots * 3 / 4 && left.Bytes + right.Bytes <= IndexNode.MaxBytes)
            inner.Merge(slot);
    }
}
