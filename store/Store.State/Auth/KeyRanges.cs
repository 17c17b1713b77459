using Google.Protobuf;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.Auth;

/// <summary>
/// A set of keys stored as sorted, disjoint ranges, so that many permissions can be checked at once. For example,
/// permissions for [a,c) and [c,f) merge into [a,f). The merged range allows a read of [b,d), although neither
/// permission alone would allow that read.
/// </summary>
sealed class KeyRanges
{
    /// <summary>
    /// The ranges, each with an inclusive start and an exclusive end. A <c>null</c> end means that the range is
    /// unbounded.
    /// </summary>
    readonly (byte[] From, byte[]? To)[] ranges;

    KeyRanges((byte[] From, byte[]? To)[] ranges) => this.ranges = ranges;

    /// <summary>
    /// Merges the ranges of the given permissions and omits empty ranges. Keys and range ends follow the etcd API
    /// conventions.
    /// </summary>
    public static KeyRanges FromPermissions(IEnumerable<RangePermission> permissions)
    {
        var sorted = permissions
            .Select(each => (From: each.Key.ToByteArray(), To: EndOf(each.Key.Span, each.RangeEnd.Span)))
            .Where(range => range.To is null || Compare(range.From, range.To) < 0)
            .ToList();
        sorted.Sort((a, b) => Compare(a.From, b.From));
        var merged = new List<(byte[] From, byte[]? To)>(sorted.Count);
        foreach (var range in sorted)
        {
            if (merged.Count > 0 && (merged[^1].To is not { } end || Compare(range.From, end) <= 0))
                merged[^1] = (merged[^1].From, MaxEnd(merged[^1].To, range.To));
            else
                merged.Add(range);
        }
        return new([.. merged]);
    }

    public bool IsEmpty => ranges.Length == 0;

    /// <summary>The ranges in key order.</summary>
    public IEnumerable<KeySpan> Spans =>
        ranges.Select(range => new KeySpan(
            ByteString.CopyFrom(range.From),
            range.To is null ? null : ByteString.CopyFrom(range.To)
        ));

    /// <summary>Returns the keys that are not in any of the spans, which must be disjoint and in key order.</summary>
    public KeyRanges Except(KeySpan[] spans)
    {
        var rest = new List<(byte[] From, byte[]? To)>();
        foreach (var (start, to) in ranges)
        {
            byte[]? from = start;
            foreach (var span in spans)
            {
                if (from is null || (to is not null && Compare(span.From.Span, to) >= 0))
                    break;
                if (Compare(from, span.From.Span) < 0)
                    rest.Add((from, span.From.ToByteArray()));
                from = MaxEnd(from, span.To?.ToByteArray());
            }
            if (from is not null && (to is null || Compare(from, to) < 0))
                rest.Add((from, to));
        }
        return new([.. rest]);
    }

    /// <summary>
    /// Returns whether the set contains every key of a range given in etcd API form. For an empty range, such as [b,a),
    /// the set must contain the start key.
    /// </summary>
    public bool Covers(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        Contains(key, out var to)
        && (to is null || rangeEnd.IsEmpty || (rangeEnd is not [0] && Compare(rangeEnd, to) <= 0));

    /// <summary>
    /// Returns whether the set contains every key attached to the lease. A lease can have a very large number of keys,
    /// so only the first attached key in each permitted range is checked.
    /// </summary>
    public bool Covers(LeaseInfo lease)
    {
        for (var key = lease.FirstFrom([]); key is not null; )
        {
            if (!Contains(key, out var to))
                return false;
            key = to is null ? null : lease.FirstFrom(to);
        }
        return true;
    }

    /// <summary>Returns whether the set contains the key.</summary>
    /// <param name="to">The end of the range that contains the key, or <c>null</c> if that range is unbounded.</param>
    bool Contains(ReadOnlySpan<byte> key, out byte[]? to)
    {
        var low = 0;
        var high = ranges.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (Compare(ranges[middle].From, key) <= 0)
                low = middle + 1;
            else
                high = middle;
        }
        to = low == 0 ? null : ranges[low - 1].To;
        return low > 0 && (to is null || Compare(key, to) < 0);
    }

    static byte[]? EndOf(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) =>
        rangeEnd switch
        {
            [] => [.. key, 0],
            [0] => null,
            _ => rangeEnd.ToArray(),
        };

    static byte[]? MaxEnd(byte[]? a, byte[]? b) =>
        a is null || b is null ? null
        : Compare(a, b) >= 0 ? a
        : b;

    static int Compare(ReadOnlySpan<byte> a, ReadOnlySpan<byte> b) => a.SequenceCompareTo(b);
}
