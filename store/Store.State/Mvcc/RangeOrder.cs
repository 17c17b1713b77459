namespace Store.State.Mvcc;

/// <summary>
/// Verifies that keys from an external source form a valid range result. The keys must be within the range, sorted and
/// unique.
/// </summary>
/// <param name="key">The start of the range. The start and the end follow the etcd API conventions.</param>
public sealed class RangeOrder(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> rangeEnd)
{
    ReadOnlyMemory<byte>? last;

    public bool Accepts(ReadOnlyMemory<byte> next)
    {
        if (
            !new KeyRange(key.Span, rangeEnd.Span).Contains(next.Span)
            || last is { } before && before.Span.SequenceCompareTo(next.Span) >= 0
        )
            return false;
        last = next;
        return true;
    }
}
