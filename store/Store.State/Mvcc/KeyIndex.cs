namespace Store.State.Mvcc;

/// <summary>
/// The ordered key index, implemented as a copy-on-write B+tree whose nodes store key counts. A single writer modifies
/// <see cref="Root"/>. <see cref="Freeze"/> returns an immutable root that any number of readers can traverse with
/// <see cref="IndexReader"/> while the writer continues.
/// </summary>
/// <remarks>
/// For example, a batch of ten puts to one leaf copies the path to that leaf once. The copied nodes belong to the
/// current write cycle, so the other nine puts modify them in place and replace only the leaf. The next batch copies
/// the path again, because a published view may reference those nodes.
/// <para>The nodes are in native memory, so the garbage collector neither traces nor moves them, and its pauses do not
/// grow with the keys.</para>
/// </remarks>
sealed class KeyIndex
{
    readonly IndexMemory memory;
    readonly NodeFactory nodes;
    readonly KeyWriter writer = new();
    IndexNode root;

    /// <summary>Stays set if a change runs out of memory, after which the tree may contain retired nodes.</summary>
    bool isChanging = true;

    /// <param name="hasReaders">
    /// Whether an entry or root may be used after the next change. Otherwise, replaced nodes are freed at once.
    /// </param>
    public KeyIndex(bool hasReaders = true)
    {
        memory = new IndexMemory(this, hasReaders);
        nodes = new NodeFactory(memory);
        root = nodes.Leaf(default, maxMod: 0);
        isChanging = false;
    }

#pragma warning disable MA0055 // Views can be held indefinitely, so only the garbage collector knows the last use.
    ~KeyIndex()
#pragma warning restore MA0055
    {
        if (isChanging)
            return;
        RetireAll(root);
        memory.Close();
    }

    enum EditKind
    {
        /// <summary>Sets the latest change, and discards all earlier ones.</summary>
        Replace,

        /// <summary>Sets the latest change, and appends the previous one to the older rows.</summary>
        Supersede,
        Trim,
        Remove,
    }

    public IndexRoot Root => new(memory.Version, root);

    /// <summary>The memory of the current version. The nominal sizes are not set.</summary>
    public KeyMemory Memory =>
        new()
        {
            Bytes = memory.Bytes,
            HistoryBytes = nodes.HistoryBytes,
            TombstoneBytes = nodes.TombstoneBytes,
            LiveKeys = Root.Live,
        };

    /// <inheritdoc cref="IndexMemory.RetainedBytes"/>
    public long RetainedBytes => memory.RetainedBytes;

    /// <inheritdoc cref="IndexMemory.ReplacedBytes"/>
    public long ReplacedBytes => memory.ReplacedBytes;

    public IndexRoot Freeze()
    {
        memory.Freeze();
        return Root;
    }

    /// <inheritdoc cref="IndexMemory.Sweep"/>
    public void Sweep()
    {
        memory.Sweep();
        GC.KeepAlive(this);
    }

    public KeyEntry? Find(ReadOnlySpan<byte> key) => IndexReader.Find(Root, key);

    /// <summary>Fills an empty index. It has the added keys once the loader is disposed.</summary>
    public IndexLoader Load() => new(nodes, loaded =>
        {
            nodes.Retire(root);
            root = loaded;
        });

    /// <summary>Inserts a key or sets its latest change.</summary>
    /// <param name="keepsHistory">Whether the key's earlier changes remain as its older rows.</param>
    public void Set(ReadOnlySpan<byte> key, in KeyChange change, bool keepsHistory) =>
        Apply(key, new Edit(keepsHistory ? EditKind.Supersede : EditKind.Replace, change));

    /// <summary>Keeps only the newest older rows of a key, which must exist.</summary>
    public void Trim(ReadOnlySpan<byte> key, int keptRows) => Apply(key, new Edit(EditKind.Trim, default, keptRows));

    /// <summary>Removes a key, which must exist.</summary>
    public void Remove(ReadOnlySpan<byte> key) => Apply(key, new Edit(EditKind.Remove, default));

    /// <summary>Removes all keys. Without readers, their memory is freed before the index is collected.</summary>
    public void Clear()
    {
        if (isChanging)
            return;
        isChanging = true;
        RetireAll(root);
        root = nodes.Leaf(default, maxMod: 0);
        memory.EndChange();
        isChanging = false;
    }

    void Apply(ReadOnlySpan<byte> key, in Edit edit)
    {
        isChanging = true;
        root = Apply(root, key, edit, out var right);
        if (right is { } sibling)
            root = nodes.Inner([new Branch([], root), sibling]);
        while (!root.IsLeaf && root.Header.Count <= 1)
        {
            nodes.Retire(root);
            root = root.Children is [var only] ? only : nodes.Leaf(default, maxMod: 0);
        }
        memory.EndChange();
        isChanging = false;
    }

    /// <summary>Returns the node that replaces the given one, and its new right sibling if it was split.</summary>
    IndexNode Apply(IndexNode node, ReadOnlySpan<byte> key, in Edit edit, out Branch? right) =>
        node.IsLeaf ? ApplyToLeaf(node, key, edit, out right) : ApplyToInner(node, key, edit, out right);

    IndexNode ApplyToLeaf(IndexNode leaf, ReadOnlySpan<byte> key, in Edit edit, out Branch? right)
    {
        var at = leaf.Keys.Find(key);
        Raft.Invariant.Require(at.IsFound || edit.Kind is EditKind.Replace or EditKind.Supersede);
        var old = at.IsFound ? EntryCodec.Read(new EntryAddress(memory.Version, leaf, at.Offset)) : default;
        var count = leaf.Header.Count;
        writer.Clear();
        if (edit.Kind == EditKind.Remove)
        {
            nodes.Retire(old.Older);
            leaf.Keys.WriteWithout(at.Offset, writer);
            count--;
        }
        else
        {
            var payload = PayloadAfter(stackalloc byte[EntryCodec.MaxBytes], old, edit, at.IsFound);
            leaf.Keys.WriteWith(at, key, payload, writer);
            count += at.IsFound ? 0 : 1;
        }
        nodes.Retire(leaf);
        return nodes.Leaves(writer.Written, count, Math.Max(leaf.Header.MaxMod, edit.Change.Id.Main.Value), out right);
    }

    ReadOnlySpan<byte> PayloadAfter(Span<byte> buffer, scoped in KeyEntry old, scoped in Edit edit, bool exists)
    {
        var rows = old.Older.Bytes;
        if (edit.Kind == EditKind.Trim)
            return nodes.Payload(buffer, old.Change, old.Older, rows[^(edit.KeptRows * OlderRow.Bytes)..], added: []);
        if (edit.Kind == EditKind.Replace || !exists)
            return nodes.Payload(buffer, edit.Change, old.Older, kept: [], added: []);
        Span<byte> superseded = stackalloc byte[OlderRow.Bytes];
        new OlderRow(old.Id, old.Tombstone).Write(superseded);
        return nodes.Payload(buffer, edit.Change, old.Older, rows, superseded);
    }

    IndexNode ApplyToInner(IndexNode inner, ReadOnlySpan<byte> key, in Edit edit, out Branch? right)
    {
        right = null;
        inner = nodes.Editable(inner);
        var slot = inner.ChildSlot(key);
        var before = inner.Children[slot].Header;
        var child = inner.Children[slot] = Apply(inner.Children[slot], key, edit, out var split);
        var merged = edit.Kind == EditKind.Remove ? SlotToMerge(inner.Children, slot) : -1;
        if (split is null && merged < 0 && child.Header.Count > 0)
        {
            inner.Header.Live += child.Header.Live - before.Live;
            inner.Header.Entries += child.Header.Entries - before.Entries;
            inner.Header.MaxMod = Math.Max(inner.Header.MaxMod, child.Header.MaxMod);
            return inner;
        }
        var branches = inner.ToBranches();
        if (split is { } sibling)
            branches.Insert(slot + 1, sibling);
        else if (child.Header.Count == 0)
        {
            nodes.Retire(child);
            branches.RemoveAt(slot);
        }
        else
        {
            var left = branches[merged];
            branches[merged] = left with { Node = nodes.Merge(left.Node, branches[merged + 1]) };
            branches.RemoveAt(merged + 1);
        }
        nodes.Retire(inner);
        return nodes.Inners(branches, out right);
    }

    /// <summary>Returns the left slot of a sparse child and a sibling that fit into one node, or -1.</summary>
    static int SlotToMerge(ReadOnlySpan<IndexNode> children, int slot)
    {
        var maxCount = children[slot].MaxCount;
        if (children.Length < 2 || children[slot].Header.Count >= maxCount / 4)
            return -1;
        slot = Math.Min(slot, children.Length - 2);
        var (left, right) = (children[slot].Header, children[slot + 1].Header);
        return left.Count + right.Count <= maxCount * 3 / 4 && left.KeyBytes + right.KeyBytes <= IndexNode.MaxKeyBytes
            ? slot
            : -1;
    }

    void RetireAll(IndexNode node)
    {
        if (!node.IsLeaf)
            foreach (var child in node.Children)
                RetireAll(child);
        else if (node.Header.HistoryBytes > 0)
            foreach (var record in node.Keys)
                nodes.Retire(EntryCodec.Read(new EntryAddress(memory.Version, node, record.Offset)).Older);
        nodes.Retire(node);
    }

    readonly record struct Edit(EditKind Kind, KeyChange Change, int KeptRows = 0);
}
