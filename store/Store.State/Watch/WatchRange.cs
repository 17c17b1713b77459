namespace Store.State.Watch;

/// <summary>
/// The keys that a watcher observes. This can be a single key, the range [key, end), or all keys greater than or equal
/// to a given key. As in etcd's API, an empty key denotes the lowest key, and a range_end of a single zero byte denotes
/// an unbounded range.
/// </summary>
public sealed class WatchRange : IEquatable<WatchRange>, IComparable<WatchRange>
{
    static readonly byte[] LowestKey = [0];

    readonly byte[] key;

    /// <summary>
    /// The exclusive end of the range. It is <c>null</c> for a single key and empty for an unbounded range.
    /// </summary>
    readonly byte[]? end;

    WatchRange(byte[] key, byte[]? end)
    {
        this.key = key;
        this.end = end;
    }

    public static WatchRange Create(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        new(
            key.IsEmpty ? LowestKey : key.ToArray(),
            rangeEnd switch
            {
                [] => null,
                [0] => [],
                _ => rangeEnd.ToArray(),
            }
        );

    public ReadOnlySpan<byte> Key => key;

    /// <summary>The end of the range in etcd API form.</summary>
    internal ReadOnlySpan<byte> RangeEnd => end is [] ? LowestKey : end;

    internal byte[] KeyBytes => key;

    internal int Bytes => key.Length + (end?.Length ?? 0);

    public bool IsSingle => end is null;

    /// <summary>Whether the range can never match a key, as with [b, a) and [a, a).</summary>
    public bool IsEmpty => end is { Length: > 0 } && key.AsSpan().SequenceCompareTo(end) >= 0;

    public bool Contains(ReadOnlySpan<byte> candidate)
    {
        if (end is null)
            return candidate.SequenceEqual(key);
        return candidate.SequenceCompareTo(key) >= 0 && EndsAfter(candidate);
    }

    /// <summary>Returns whether the range ends after the given key. Not valid for single keys.</summary>
    internal bool EndsAfter(ReadOnlySpan<byte> candidate) =>
        end is { Length: 0 } || candidate.SequenceCompareTo(end) < 0;

    /// <summary>Returns the range with the greater end.</summary>
    internal static WatchRange Furthest(WatchRange a, WatchRange b) => CompareEnds(a.end, b.end) >= 0 ? a : b;

    public int CompareTo(WatchRange? other)
    {
        if (other is null)
            return 1;
        var byKey = key.AsSpan().SequenceCompareTo(other.key);
        return byKey != 0 ? byKey : CompareEnds(end, other.end);
    }

    public bool Equals(WatchRange? other) => other is not null && CompareTo(other) == 0;

    public override bool Equals(object? obj) => Equals(obj as WatchRange);

    public override int GetHashCode() => HashCode.Combine(SeededHash.Of(key), SeededHash.Of(end ?? key));

    static int CompareEnds(byte[]? a, byte[]? b) =>
        (a, b) switch
        {
            (null, null) => 0,
            (null, _) => -1,
            (_, null) => 1,
            ({ Length: 0 }, { Length: 0 }) => 0,
            ({ Length: 0 }, _) => 1,
            (_, { Length: 0 }) => -1,
            _ => a.AsSpan().SequenceCompareTo(b),
        };
}
