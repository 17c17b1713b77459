using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>
/// Ranks the live keys of a restore. A new key takes the rank of the most recently deleted key that has no successor
/// yet, or else the next unused rank. The lowest rank among the keys of a lost lease decides the lease's tenant, so
/// the ranks must be the same in every version.
/// </summary>
sealed class KeyRanks
{
    /// <summary>Has each key's rank as its version.</summary>
    readonly KeyIndex ranks = new(hasReaders: false);
    readonly Stack<int> free = new();
    int next;

    public int this[ReadOnlySpan<byte> key] => (int)ranks.Find(key)!.Value.Change.Version;

    public void Free() => ranks.Clear();

    public void OnChanged(ReadOnlySpan<byte> key, bool wasLive, bool isLive)
    {
        if (wasLive && !isLive)
        {
            free.Push(this[key]);
            ranks.Remove(key);
        }
        else if (isLive && !wasLive)
        {
            var rank = free.TryPop(out var reused) ? reused : next++;
            ranks.Set(key, default(KeyChange) with { Version = rank }, keepsHistory: false);
        }
    }
}
