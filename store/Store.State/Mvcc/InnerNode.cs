using System.Runtime.CompilerServices;

namespace Store.State.Mvcc;

/// <summary>
/// An inner node of the <see cref="KeyIndex"/>. Its children are either all leaves or all inner nodes.
/// </summary>
sealed class InnerNode(long cycle) : IndexNode(cycle)
{
    /// <summary>
    /// The maximum number of children. The value is small enough that copying a node on each put is cheap, and large
    /// enough that ten million keys need only five levels.
    /// </summary>
    public const int Capacity = 32;

    const int ShortKeyBytes = 512;

    Separators separators = Separators.None;
    Slots children;

    /// <summary>The child slots, of which the first <see cref="IndexNode.Count"/> are in use.</summary>
    public Span<IndexNode> Children => children;

    public override byte[] FirstKey => Children[0].FirstKey;

    public override int Bytes => 0;

    public override int MaxSlots => Capacity;

    public static InnerNode Create(long cycle, IndexNode[] children)
    {
        var inner = new InnerNode(cycle)
        {
            separators = new(Array.ConvertAll(children, child => child.FirstKey)),
            Count = children.Length,
        };
        children.CopyTo(inner.Children);
        inner.Recount();
        return inner;
    }

    /// <summary>Returns the slot of the child that would contain the key.</summary>
    public int ChildSlot(ReadOnlySpan<byte> key) => separators.SlotOf(key);

    /// <summary>
    /// Returns the separator key of a slot. The separator is less than or equal to the child's first key and greater
    /// than all keys of the previous child. The first slot has no valid separator.
    /// </summary>
    public byte[] SeparatorAt(int slot) => separators.Keys[slot];

    public void Insert(int slot, byte[] key, IndexNode child)
    {
        separators = new([.. separators.Keys[..slot], key, .. separators.Keys[slot..]]);
        Children[slot..Count].CopyTo(Children[(slot + 1)..]);
        Children[slot] = child;
        Count++;
    }

    public void RemoveAt(int slot)
    {
        separators = new([.. separators.Keys[..slot], .. separators.Keys[(slot + 1)..]]);
        Children[(slot + 1)..Count].CopyTo(Children[slot..]);
        Children[--Count] = null!;
    }

    /// <summary>
    /// Copies the short separator keys into new arrays. The old arrays could otherwise prevent the garbage collector
    /// from releasing heap regions that are almost empty.
    /// </summary>
    public void RenewSeparators() =>
        separators = new(Array.ConvertAll([.. separators.Keys], key => key.Length > ShortKeyBytes ? key : [.. key]));

    /// <summary>Merges the child at <paramref name="slot"/> with its right sibling.</summary>
    public void Merge(int slot)
    {
        var left = Children[slot].Editable(Cycle);
        var right = Children[slot + 1];
        if (left is InnerNode inner)
            inner.Append(SeparatorAt(slot + 1), (InnerNode)right);
        else
            ((LeafNode)left).Append((LeafNode)right);
        Children[slot] = left;
        RemoveAt(slot + 1);
    }

    public override IndexNode Editable(long cycle) =>
        Cycle == cycle
            ? this
            : new InnerNode(cycle)
            {
                separators = separators,
                children = children,
                Count = Count,
                Live = Live,
                Entries = Entries,
                MaxMod = MaxMod,
            };

    /// <summary>Moves the children from <paramref name="slot"/> onward to a new node.</summary>
    public InnerNode SplitAt(int slot)
    {
        var right = new InnerNode(Cycle) { separators = new([.. separators.Keys[slot..]]), Count = Count - slot };
        separators = new([.. separators.Keys[..slot]]);
        Children[slot..Count].CopyTo(right.Children);
        Children[slot..Count].Clear();
        Count = slot;
        Recount();
        right.Recount();
        return right;
    }

    /// <summary>Appends the children of the right sibling.</summary>
    /// <param name="separator">
    /// The sibling's separator in the parent. It replaces the unused separator of the sibling's first child.
    /// </param>
    void Append(byte[] separator, InnerNode right)
    {
        separators = new([.. separators.Keys, separator, .. right.separators.Keys[1..]]);
        right.Children[..right.Count].CopyTo(Children[Count..]);
        Count += right.Count;
        Recount();
    }

    public override void Recount()
    {
        Live = 0;
        Entries = 0;
        MaxMod = 0;
        foreach (var child in Children[..Count])
        {
            Live += child.Live;
            Entries += child.Entries;
            MaxMod = Math.Max(MaxMod, child.MaxMod);
        }
    }

    [InlineArray(Capacity)]
    struct Slots
    {
        IndexNode first;
    }
}
