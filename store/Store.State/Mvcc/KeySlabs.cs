namespace Store.State;

/// <summary>
/// Memory for the keys of leaves, in arrays so large that the garbage collector does not move them, unless the index is
/// small. A slab is never used again: the collector finds out when no leaf of any view stands in it any more.
/// </summary>
sealed class KeySlabs
{
    /// <summary>As those of values and of the log, so that each fits the hole that another leaves.</summary>
    public const int SlabBytesMax = 256 << 10;

    byte[] filling = [];
    int used;

    /// <summary>Of the next slab: a small index needs no large one.</summary>
    public int SlabBytes { get; set; }

    /// <summary>So many bytes, of any content. A leaf with very long keys gets an array of its own.</summary>
    public ArraySegment<byte> Take(int length)
    {
        if (length > IndexNode.BytesMax)
            return GC.AllocateUninitializedArray<byte>(length);
        if (filling.Length - used < length)
            (filling, used) = (GC.AllocateUninitializedArray<byte>(Math.Max(length, SlabBytes)), 0);
        used += length;
        return new(filling, used - length, length);
    }
}
