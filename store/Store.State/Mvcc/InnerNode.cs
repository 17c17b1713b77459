using System.Runtime.CompilerServices;

namespace Store.State;

/// <summary>A node of the <see cref="KeyIndex"/> whose children are all leaves, or all nodes like itself.</summary>
sealed class InnerNode(long epoch) : IndexNode(epoch)
{
    /// <summary>Small enough that a copy for each put is cheap, large enough that ten million keys stand five levels
    /// deep.</summary>
    public const int Capacity = 32;

    const int ShortKeyBytes = 512;

    Separators separators = Separators.None;
    Slots children;

    /// <summary>The first <see cref="IndexNode.Count"/> are there.</summary>
    public Span<IndexNode> Children => children;

    public override byte[] FirstKey => Children[0].FirstKey;

    public override int Bytes => 0;

    public override int Room => Capacity;

    public static InnerNode Of(long epoch, IndexNode[] children)
    {
        var inner = new InnerNode(epoch)
        {
            separators = new(Array.ConvertAll(children, child => child.FirstKey)),
            Count = children.Length,
        };
        children.CopyTo(inner.Children);
        inner.Recount();
        return inner;
    }

    /// <summary>The slot of the child that holds the key if any does.</summary>
    public int ChildSlot(ReadOnlySpan<byte> key) => separators.SlotOf(key);

    /// <summary>No key of the child is below, and all of the child before are. Not for the first slot.</summary>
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

    /// <summary>Copies the short ones. Each would else keep old memory, where nothing else lives any more, from being
    /// given back.</summary>
    public void RenewSeparators() =>
        separators = new(Array.ConvertAll([.. separators.Keys], key => key.Length > ShortKeyBytes ? key : [.. key]));

    /// <summary>The child in the slot takes over all slots of the next one.</summary>
    public void Merge(int slot)
    {
        var (left, right) = (Children[slot].Editable(Epoch), Children[slot + 1]);
        if (left is InnerNode inner)
            inner.Append(SeparatorAt(slot + 1), (InnerNode)right);
        else
            ((LeafNode)left).Append((LeafNode)right);
        Children[slot] = left;
        RemoveAt(slot + 1);
    }

    public override IndexNode Editable(long epoch) =>
        Epoch == epoch
            ? this
            : new InnerNode(epoch)
            {
                separators = separators,
                children = children,
                Count = Count,
                Live = Live,
                Entries = Entries,
                MaxMod = MaxMod,
            };

    /// <summary>Moves the upper part, from the slot on, to a new node.</summary>
    public InnerNode SplitAt(int slot)
    {
        var right = new InnerNode(Epoch) { separators = new([.. separators.Keys[slot..]]), Count = Count - slot };
        separators = new([.. separators.Keys[..slot]]);
        Children[slot..Count].CopyTo(right.Children);
        Children[slot..Count].Clear();
        Count = slot;
        Recount();
        right.Recount();
        return right;
    }

    /// <param name="separator">Of the right node. It stands for that node's first child, whose own separator was never
    /// compared.</param>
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
