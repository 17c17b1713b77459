using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Store.State.Mvcc;

/// <summary>
/// A node of the <see cref="KeyIndex"/>. Its block has a <see cref="NodeHeader"/>, followed by the keys of a leaf or
/// the children of an inner node. A leaf is immutable. An inner node can be modified until its write cycle ends.
/// </summary>
readonly struct IndexNode(NativeBlock block)
{
    public const int MaxKeys = 64;

    /// <summary>Copying this many children for each put is cheap, and ten million keys need only six levels.</summary>
    public const int MaxChildren = 32;

    /// <summary>
    /// The <see cref="NodeHeader.KeyBytes"/> above which a node is split on its next change. Repeated splits move a
    /// long key into its own leaf, so that writes to adjacent keys do not copy it.
    /// </summary>
    public const int MaxKeyBytes = 8 << 10;

    public static int HeaderBytes => Unsafe.SizeOf<NodeHeader>();

    public NativeBlock Block => block;

    public ref NodeHeader Header => ref MemoryMarshal.AsRef<NodeHeader>(block.Bytes);

    public bool IsLeaf => Header.Separators.IsNull;

    public int MaxCount => IsLeaf ? MaxKeys : MaxChildren;

    public SortedKeys Keys => new(block.Bytes[HeaderBytes..]);

    public Span<IndexNode> Children => MemoryMarshal.Cast<byte, IndexNode>(block.Bytes[HeaderBytes..]);

    /// <summary>The <see cref="Branch.Separator"/> of each child but the first.</summary>
    public SortedKeys Separators => new(Header.Separators.Bytes);

    /// <summary>Returns the slot of the child that would contain the key.</summary>
    public int ChildSlot(ReadOnlySpan<byte> key)
    {
        var position = Separators.Find(key);
        return position.IsFound ? position.Slot + 1 : position.Slot;
    }

    /// <summary>Returns the children. The first has an empty separator.</summary>
    public List<Branch> ToBranches()
    {
        var branches = new List<Branch>(Children.Length + 1) { new([], Children[0]) };
        foreach (var record in Separators)
        {
            byte[] separator = [.. branches[^1].Separator.AsSpan(0, record.Shared), .. record.Suffix];
            branches.Add(new Branch(separator, Children[branches.Count]));
        }
        return branches;
    }
}

[StructLayout(LayoutKind.Sequential)]
struct NodeHeader
{
    /// <summary>
    /// An upper bound on the revisions in this subtree. For reads at or after this revision, the key count of the
    /// subtree equals <see cref="Live"/>.
    /// </summary>
    public long MaxMod;

    /// <summary>The separators of an inner node, which its copies share.</summary>
    public NativeBlock Separators;

    /// <summary>The number of keys of a leaf, or of children.</summary>
    public int Count;

    /// <summary>The number of live keys in this subtree at the current revision.</summary>
    public int Live;

    /// <summary>
    /// The number of keys in this subtree, including deleted keys that have not been compacted. It can differ between
    /// members.
    /// </summary>
    public int Entries;

    /// <summary>The size of a leaf's records, or the total length of an inner node's separators.</summary>
    public int KeyBytes;

    /// <summary>A leaf's part of <see cref="KeyMemory.HistoryBytes"/>.</summary>
    public int HistoryBytes;

    /// <summary>A leaf's part of <see cref="KeyMemory.TombstoneBytes"/>.</summary>
    public int TombstoneBytes;
}

/// <summary>A child of an inner node.</summary>
/// <param name="Separator">
/// A key that is less than or equal to the child's keys, and greater than those of the previous child.
/// </param>
readonly record struct Branch(byte[] Separator, IndexNode Node);

/// <summary>The entry point of <see cref="IndexReader"/>, which keeps the nodes below it allocated.</summary>
readonly record struct IndexRoot(IndexVersion Version, IndexNode Node)
{
    /// <summary>Disjoint spans in key order, whose keys are treated as absent.</summary>
    public KeySpan[]? Hidden { get; init; }

    /// <inheritdoc cref="NodeHeader.Live"/>
    public int Live => Header.Live;

    /// <inheritdoc cref="NodeHeader.Entries"/>
    public int Entries => Header.Entries;

    NodeHeader Header
    {
        get
        {
            var header = Node.Header;
            GC.KeepAlive(Version);
            return header;
        }
    }
}
