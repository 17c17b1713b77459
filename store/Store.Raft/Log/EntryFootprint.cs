using System.Runtime.InteropServices;

namespace Store.Raft;

/// <summary>
/// Counts the memory that consecutive entries keep alive. An entry's data is often a slice of a larger array, which it
/// shares with its neighbors and with proposals that were rejected. The first entry in an array is charged all of it.
/// </summary>
sealed class EntryFootprint
{
    /// <summary>The entry object and its slots in the log's ring.</summary>
    const int EntryBytes = 104;

    /// <summary>Arrays that are filled concurrently alternate in the log.</summary>
    readonly byte[]?[] shared = new byte[4][];
    int next;

    /// <returns>Bytes that the entry adds to those before it.</returns>
    public long Add(Entry entry)
    {
        if (!MemoryMarshal.TryGetArray(entry.Data, out var segment) || segment.Array is not { } array)
            return EntryBytes + entry.Data.Length;
        foreach (var known in shared)
            if (known == array)
                return EntryBytes;
        // An array that is nearly all one entry's is not worth remembering, and would displace those that are.
        if (segment.Count < array.Length - array.Length / 16)
            (shared[next], next) = (array, (next + 1) % shared.Length);
        return EntryBytes + array.Length;
    }
}
