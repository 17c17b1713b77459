using Store.Raft;

namespace Store.State;

/// <summary>
/// The running hash after each of the newest entries, so that members can be compared at a common index.
/// </summary>
sealed class HashHistory
{
    const int Length = 1024;

    readonly ulong[] hashes = new ulong[Length];
    LogIndex oldest;
    LogIndex newest;

    /// <summary>Indexes follow each other; the first may be any.</summary>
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
