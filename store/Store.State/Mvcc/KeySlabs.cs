namespace Store.State.Mvcc;

/// <summary>
/// Allocates memory for leaf keys from shared arrays called slabs. Slabs are large enough that the garbage collector
/// does not move them, except when the index is small. Slabs are never reused. The garbage collector frees a slab once
/// no leaf in any view references it.
/// </summary>
sealed class KeySlabs
{
    /// <summary>
    /// The maximum slab size, in bytes. The value cache and the Raft log use the same slab size, so memory that one
    /// component frees can be reused by the others.
    /// </summary>
    public const int MaxSlabBytes = 256 << 10;

    byte[] current = [];
    int used;

    /// <summary>The size of the next slab, in bytes. A small index uses small slabs.</summary>
    public int SlabBytes { get; set; }

    /// <summary>Allocates uninitialized memory. A leaf with very long keys gets a dedicated array.</summary>
    public ArraySegment<byte> Allocate(int length)
    {
        if (length > IndexNode.MaxBytes)
            return GC.AllocateUninitializedArray<byte>(length);
        if (current.Length - used < length)
        {
            current = GC.AllocateUninitializedArray<byte>(Math.Max(length, SlabBytes));
            used = 0;
        }
        used += length;
        return new(current, used - length, length);
    }
}
