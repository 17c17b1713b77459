namespace Store.State.Mvcc;

/// <summary>
/// A node of the <see cref="KeyIndex"/>. A node can be modified in place only during the write cycle in which it was
/// created. Publishing a view starts a new write cycle and freezes the node.
/// </summary>
abstract class IndexNode(long cycle)
{
    /// <summary>
    /// The size, in bytes, above which a leaf is split on its next change. Repeated splits eventually move a long key
    /// into its own leaf. Otherwise, the long key would be copied on every write to an adjacent short key.
    /// </summary>
    public const int MaxBytes = 32 << 10;

    public readonly long Cycle = cycle;

    /// <summary>The number of slots in use.</summary>
    public int Count;

    /// <summary>The number of live keys in this subtree at the current revision.</summary>
    public int Live;

    /// <summary>
    /// The number of keys in this subtree, including deleted keys that have not been compacted. It can differ between
    /// members.
    /// </summary>
    public int Entries;

    /// <summary>
    /// An upper bound on the revisions in this subtree. For reads at or after this revision, the key count of the
    /// subtree equals <see cref="Live"/>.
    /// </summary>
    public long MaxMod;

    /// <summary>A copy of the first key in this subtree.</summary>
    public abstract byte[] FirstKey { get; }

    /// <summary>The size of the keys stored in this node, excluding its children, in bytes.</summary>
    public abstract int Bytes { get; }

    /// <summary>The maximum number of slots.</summary>
    public abstract int MaxSlots { get; }

    /// <summary>Returns <c>true</c> if no key in this subtree is visible at the revision.</summary>
    public bool IsEmptyAt(long revision) => Live == 0 && MaxMod <= revision;

    public abstract IndexNode Editable(long cycle);

    /// <summary>Recomputes the counts from the slots.</summary>
    public abstract void Recount();
}
