using System.Diagnostics.CodeAnalysis;

namespace Store.State.Watch;

/// <summary>
/// Finds the values registered for a key, using a hash table for single keys and an interval tree for ranges. The hash
/// table is never enumerated, so its order cannot affect behavior. Both structures are created lazily, because most
/// streams have only one watcher.
/// </summary>
sealed class RangeIndex<T>
    where T : class
{
    Dictionary<byte[], T>? singles;
    IntervalTree<T>? ranges;

    public T? Find(WatchRange range) =>
        range.IsSingle ? singles?.GetValueOrDefault(range.KeyBytes) : ranges?.Find(range);

    public void Add(WatchRange range, T value)
    {
        if (range.IsSingle)
            (singles ??= new(1, KeyComparer.Instance)).Add(range.KeyBytes, value);
        else
            (ranges ??= new()).Add(range, value);
    }

    public void Remove(WatchRange range)
    {
        if (range.IsSingle)
            singles?.Remove(range.KeyBytes);
        else
            ranges?.Remove(range);
    }

    public void Match(ReadOnlySpan<byte> key, List<T> found)
    {
        if (
            singles is { Count: > 0 }
            && singles.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var single)
        )
            found.Add(single);
        ranges?.Match(key, found);
    }

    /// <summary>Adds the values of all ranges that contain any key in [low, high].</summary>
    public void MatchSpan(ReadOnlySpan<byte> low, ReadOnlySpan<byte> high, List<T> found)
    {
        foreach (var (key, value) in singles ?? [])
            if (low.SequenceCompareTo(key) <= 0 && high.SequenceCompareTo(key) >= 0)
                found.Add(value);
        ranges?.MatchSpan(low, high, found);
    }

    sealed class KeyComparer : IEqualityComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
    {
        public static readonly KeyComparer Instance = new();

        public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

        public int GetHashCode([DisallowNull] byte[] obj) => GetHashCode(obj.AsSpan());

        public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

        public int GetHashCode(ReadOnlySpan<byte> alternate) => SeededHash.Of(alternate);

        public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
    }
}
