using Store.Raft;

namespace Store.State.Integrity;

/// <summary>
/// Stores the running hash after each recent entry, so that members can be compared at a common index.
/// </summary>
sealed class HashHistory
{
    const int Length = 1024;

    readonly ulong[] hashes = new ulong[Length];
    LogIndex oldest;
    LogIndex newest;

    /// <summary>
    /// Records the hash at an index. Indexes are expected to be consecutive, starting from any value.
    /// </summary>
    public void Add(LogIndex index, ulong hash)
    {
        if (index != newest.Next || newest == LogIndex.Zero)
            oldest = index;
        newest = index;
        if (newest.Value - oldest.Value >= Length)
            oldest = oldest.Next;
        hashes[index.Value % Length] = hash;
    }

    public ulong? At(LogIndex index) => index >= oldest && index <= newest ? hashes[index.Value % Length] : null;
}
