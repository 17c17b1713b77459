using Google.Protobuf;

namespace Store.State.Mvcc;

/// <summary>The keys in [From, To). If <paramref name="To"/> is <c>null</c>, the span has no upper bound.</summary>
public readonly record struct KeySpan(ByteString From, ByteString? To)
{
    public static readonly KeySpan All = new(ByteString.Empty, null);
    static readonly ByteString Unbounded = ByteString.CopyFrom(0);

    internal static readonly Comparer<ByteString> KeyOrder = Comparer<ByteString>.Create(
        static (a, b) => a.Span.SequenceCompareTo(b.Span)
    );

    /// <summary>The end of the span in the form that the etcd API uses.</summary>
    public ByteString RangeEnd => To ?? Unbounded;

    public override int GetHashCode() => HashCode.Combine(SeededHash.Of(From.Span), SeededHash.Of(RangeEnd.Span));

    internal KeyRange Range => new(From.Span, RangeEnd.Span);

    /// <summary>Returns the span of a key or range in the form that the etcd API uses.</summary>
    internal static KeySpan Of(ByteString key, ByteString rangeEnd) =>
        new(
            key,
            rangeEnd.IsEmpty ? ByteString.CopyFrom([.. key.Span, 0])
                : rangeEnd == Unbounded ? null
                : rangeEnd
        );

    /// <summary>Returns the smallest span that contains both spans.</summary>
    internal static KeySpan Enclosing(KeySpan a, KeySpan b) =>
        new(
            KeyOrder.Compare(a.From, b.From) < 0 ? a.From : b.From,
            a.To is null || b.To is null ? null
                : KeyOrder.Compare(a.To, b.To) > 0 ? a.To
                : b.To
        );

    /// <summary>Returns the span of all keys that start with the prefix.</summary>
    public static KeySpan OfPrefix(ByteString prefix)
    {
        var end = prefix.Span.TrimEnd(byte.MaxValue).ToArray();
        if (end.Length == 0)
            return new(prefix, null);
        end[^1]++;
        return new(prefix, UnsafeByteOperations.UnsafeWrap(end));
    }

    /// <summary>Returns the common keys. If there are none, the result is an empty span at this span's start.</summary>
    internal KeySpan Intersect(KeySpan other) =>
        Overlaps(other.Range)
            ? new(
                KeyOrder.Compare(From, other.From) > 0 ? From : other.From,
                To is null || (other.To is not null && KeyOrder.Compare(other.To, To) < 0) ? other.To : To
            )
            : new(From, From);

    public bool Contains(ReadOnlySpan<byte> key) => Range.Contains(key);

    internal bool Overlaps(KeyRange range) =>
        !range.IsEmpty && !Range.IsEmpty && (Contains(range.From) || range.Contains(From.Span));

    public bool Overlaps(KeySpan other) => Contains(other.From.Span) || other.Contains(From.Span);
}
