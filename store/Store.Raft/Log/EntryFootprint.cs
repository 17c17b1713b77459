using System.Runtime.InteropServices;

namespace Store.Raft.Log;

/// <summary>
/// Estimates the memory retained by consecutive entries. An entry's data is often a slice of a larger array that is
/// shared with neighboring entries and with rejected proposals. The entire array is charged to the first entry that
/// references it.
/// </summary>
sealed class EntryFootprint
{
    /// <summary>The size of an entry object and its slots in the log's ring buffer, in bytes.</summary>
    const int EntryBytes = 104;

    /// <summary>
    /// The most recently seen shared arrays. Several arrays are tracked because they can be filled concurrently, so
    /// their entries are interleaved in the log.
    /// </summary>
    readonly byte[]?[] shared = new byte[4][];
    int next;

    /// <summary>
    /// Returns the number of bytes that the entry retains, excluding memory that was already charged to earlier
    /// entries.
    /// </summary>
    public long Add(Entry entry)
    {
        if (!MemoryMarshal.TryGetArray(entry.Data, out var segment) || segment.Array is not { } array)
            return EntryBytes + entry.Data.Length;
        foreach (var known in shared)
            if (known == array)
                return EntryBytes;
        // Do not track an array that is almost entirely used by one entry, because it would evict arrays that are
        // actually shared.
        if (segment.Count < array.Length - array.Length / 16)
        {
            shared[next] = array;
            next = (next + 1) % shared.Length;
        }
        return EntryBytes + array.Length;
    }
}
