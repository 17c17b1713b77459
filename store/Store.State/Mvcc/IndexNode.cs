namespace Store.State;

/// <summary>
/// A node of the <see cref="KeyIndex"/>. It is changed in place only in the edit epoch in which it was made; once a
/// view is published a new epoch begins and the node is frozen.
/// </summary>
abstract class IndexNode(long epoch)
{
    /// <summary>A leaf with more is split at its next change, until a long key stands alone: whoever writes a short key
    /// beside it would copy it again and again.</summary>
    public const int BytesMax = 32 << 10;

    public readonly long Epoch = epoch;

    /// <summary>Slots in use.</summary>
    public int Count;

    /// <summary>Keys below that are not deleted, at the newest revision.</summary>
    public int Live;

    /// <summary>Keys below, with deleted ones that compaction has not removed yet. Other members may have other
    /// numbers.</summary>
    public int Entries;

    /// <summary>No change below is newer. So for a read at this revision or later, <see cref="Live"/> is the count
    /// then, too.</summary>
    public long MaxMod;

    /// <summary>A copy.</summary>
    public abstract byte[] FirstKey { get; }

    /// <summary>Of the keys here, without those below.</summary>
    public abstract int Bytes { get; }

    /// <summary>Slots at most.</summary>
    public abstract int Room { get; }

    /// <summary>True when nothing below can be seen at the revision.</summary>
    public bool IsVoidAt(long revision) => Live == 0 && MaxMod <= revision;

    public abstract IndexNode Editable(long epoch);

    /// <summary>Recomputes the counts from the slots.</summary>
    public abstract void Recount();
}
