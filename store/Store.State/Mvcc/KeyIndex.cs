namespace Store.State;

/// <summary>
/// The keys in order: a counted B+tree, copied on write. One writer edits <see cref="Root"/>; <see cref="Freeze"/>
/// hands out a root that never changes again, which any number of readers may walk (<see cref="IndexReader"/>) while
/// the writer goes on.
/// </summary>
/// <remarks>
/// Example: a batch of ten puts under one leaf copies the path to that leaf once, since the copies carry the running
/// epoch and take the other nine in place. The next batch copies again, because a view may hold the first copies.
/// <para>
/// A hand goes round the leaves while keys change, and packs them into new slabs in their order. So old slabs become
/// free one after the other, and nearly all bytes of the index are in memory that the garbage collector never moves.
/// As an array for each leaf, ten million keys left holes of three times their size. To close those stopped the member
/// for 1.5 s.
/// </para>
/// </remarks>
sealed class KeyIndex
{
    /// <summary>The hand passes a leaf for so many changes. A slower one copies less, but lets more small objects grow
    /// old between its rounds.</summary>
    const int ChangesOfLeaf = 2;

    /// <summary>A larger leaf takes a change for so many of its bytes.</summary>
    const int BytesOfChange = 2 << 10;

    /// <summary>The hand copies no more in one epoch. The newest view keeps the old slabs meanwhile: one command with a
    /// million changes would else have the whole index twice in memory.</summary>
    const long BytesOfEpoch = 4 << 20;

    /// <summary>A slab takes so many bytes for each key of the index, until it has its full size.</summary>
    const long SlabBytesOfKey = 4;

    readonly KeySlabs slabs = new();

    /// <summary>For leaves that cannot wait for the hand. Among those that it has packed they would keep slabs from
    /// becoming free in their order.</summary>
    readonly KeySlabs earlySlabs = new();
    long epoch = 1;

    /// <summary>The hand goes on at the leaves around this key.</summary>
    byte[] hand = [];
    int changesUntilHand = ChangesOfLeaf;

    /// <summary>Without a bound at the start, when there is no view yet.</summary>
    long roomOfEpoch = long.MaxValue;

    public IndexNode Root { get; private set; } = new LeafNode(1);

    public IndexNode Freeze()
    {
        epoch++;
        roomOfEpoch = BytesOfEpoch;
        return Root;
    }

    public KeyEntry? Find(ReadOnlySpan<byte> key) => IndexReader.Find(Root, key);

    /// <summary>Puts the tree together from its leaves, in their order.</summary>
    public void Load(IReadOnlyList<IndexNode> leaves)
    {
        var level = leaves;
        while (level.Count > 1)
            level = [.. level.Chunk(InnerNode.Capacity * 3 / 4).Select(children => InnerNode.Of(epoch, children))];
        if (level.Count == 1)
            Root = level[0];
    }

    /// <summary>Inserts the key or replaces what is known of it.</summary>
    public void Set(ReadOnlySpan<byte> key, in KeyChange change, OlderRows older)
    {
        Root = Set(Root, key, change, older, out var right);
        if (right is not null)
            Root = InnerNode.Of(epoch, [Root, right]);
        Changed();
    }

    public void Remove(ReadOnlySpan<byte> key)
    {
        Root = Remove(Root, key);
        while (Root is InnerNode { Count: 1 } inner)
            Root = inner.Children[0];
        if (Root is InnerNode { Count: 0 })
            Root = new LeafNode(epoch);
        Changed();
    }

    void Changed()
    {
        if (roomOfEpoch <= 0 || --changesUntilHand > 0)
            return;
        slabs.SlabBytes = earlySlabs.SlabBytes = (int)Math.Min(Root.Entries * SlabBytesOfKey, KeySlabs.SlabBytesMax);
        var from = hand;
        hand = [];
        Root = Repack(Root, from);
    }

    /// <summary>Packs the leaves that have the same parent as that of the key, and moves the hand behind
    /// them.</summary>
    IndexNode Repack(IndexNode node, byte[] key)
    {
        if (node is LeafNode leaf)
        {
            // A leaf with very long keys is dear to copy, and keeps no slab once it has an array of its own.
            var stays = leaf.Bytes > IndexNode.BytesMax && leaf.Packed.Memory.Length == leaf.Packed.Bytes.Length;
            changesUntilHand += Math.Max(ChangesOfLeaf, stays ? 0 : leaf.Bytes / BytesOfChange);
            if (stays)
                return leaf;
            roomOfEpoch -= leaf.Bytes;
            leaf = (LeafNode)leaf.Editable(epoch);
            leaf.Repack(slabs);
            return leaf;
        }
        var inner = (InnerNode)node.Editable(epoch);
        var isLowest = inner.Children[0] is LeafNode;
        var (first, count) = isLowest ? (0, inner.Count) : (inner.ChildSlot(key), 1);
        if (isLowest)
            inner.RenewSeparators();
        if (first + count < inner.Count)
            hand = inner.SeparatorAt(first + count);
        foreach (ref var child in inner.Children.Slice(first, count))
            child = Repack(child, key);
        return inner;
    }

    IndexNode Set(IndexNode node, ReadOnlySpan<byte> key, in KeyChange change, OlderRows older, out IndexNode? right) =>
        node is LeafNode leaf
            ? SetInLeaf((LeafNode)leaf.Editable(epoch), key, change, older, out right)
            : SetInInner((InnerNode)node.Editable(epoch), key, change, older, out right);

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
            // Keys that come in order leave full leaves behind; others split in the middle.
            var at = slot == leaf.Count ? leaf.Count - 1 : leaf.Count / 2;
            right = leaf.SplitAt(at, earlySlabs);
            if (slot > at || (found && slot == at))
                (target, slot) = ((LeafNode)right, slot - at);
        }
        if (!target.HasRoomForRecent)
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
        var (liveBefore, entriesBefore) = (inner.Children[slot].Live, inner.Children[slot].Entries);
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
            leaf = (LeafNode)leaf.Editable(epoch);
            leaf.RemoveAt(at);
            return leaf;
        }
        var inner = (InnerNode)node.Editable(epoch);
        var slot = inner.ChildSlot(key);
        inner.Children[slot] = Remove(inner.Children[slot], key);
        if (inner.Children[slot].Count == 0)
            inner.RemoveAt(slot);
        else if (inner.Children[slot].Count < inner.Children[slot].Room / 4)
            MergeWithNeighbour(inner, slot);
        inner.Recount();
        return inner;
    }

    static void MergeWithNeighbour(InnerNode inner, int slot)
    {
        if (slot + 1 == inner.Count)
            slot--;
        if (slot < 0)
            return;
        var (left, right) = (inner.Children[slot], inner.Children[slot + 1]);
        if (left.Count + right.Count <= left.Room * 3 / 4 && left.Bytes + right.Bytes <= IndexNode.BytesMax)
            inner.Merge(slot);
    }
}
