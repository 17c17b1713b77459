using Google.Protobuf;

namespace Store.State;

/// <summary>The keys in [From, To). If <paramref name="To"/> is <c>null</c>, the span has no upper bound.</summary>
public readonly record struct KeySpan(ByteString From, ByteString? To)
{
    public static readonly KeySpan All = new(ByteString.Empty, null);
    static readonly ByteString Unbounded = ByteString.CopyFrom(0);

    /// <summary>The end of the span in the form that the etcd API uses.</summary>
    public ByteString RangeEnd => To ?? Unbounded;

    internal KeyRange Range => new(From.Span, RangeEnd.Span);

    /// <summary>Returns the span of all keys that start with the prefix.</summary>
    public static KeySpan OfPrefix(ByteString prefix)
    {
        var end = prefix.Span.TrimEnd(byte.MaxValue).ToArray();
        if (end.Length == 0)
            return new(prefix, null);
        end[^1]++;
        return new(prefix, UnsafeByteOperations.UnsafeWrap(end));
    }

    public bool Contains(ReadOnlySpan<byte> key) => Range.Contains(key);

    public bool Overlaps(KeySpan other) => Contains(other.From.Span) || other.Contains(From.Span);
}
