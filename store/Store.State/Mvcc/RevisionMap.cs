using System.Buffers.Binary;
using Google.Protobuf;
using Store.Protocol.Replication;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>
/// An immutable map from every possible key to a revision, stored as a sorted list of segments. It represents both the
/// compaction points and the history floors, which differ between tenants. Without tenants, it has one segment.
/// </summary>
public sealed class RevisionMap
{
    /// <summary>The value for keys that have never been compacted, as in etcd.</summary>
    public const long Never = -1;

    /// <summary>The segments. The first starts at the empty key, and neighbors have different revisions.</summary>
    readonly Segment[] segments;

    RevisionMap(Segment[] segments)
    {
        this.segments = segments;
        Lowest = long.MaxValue;
        Highest = long.MinValue;
        foreach (var segment in segments)
            (Lowest, Highest) = (Math.Min(Lowest, segment.Revision), Math.Max(Highest, segment.Revision));
    }

    public long Lowest { get; }

    public long Highest { get; }

    public bool IsUniform => segments.Length == 1;

    public IEnumerable<(KeySpan Keys, long Revision)> Spans =>
        segments.Select(
            (segment, i) =>
                (new KeySpan(segment.From, i + 1 < segments.Length ? segments[i + 1].From : null), segment.Revision)
        );

    public static RevisionMap Uniform(long revision) => new([new(ByteString.Empty, revision)]);

    /// <summary>Creates a map from disjoint spans in key order and the revision for all other keys.</summary>
    public static RevisionMap Of(IEnumerable<(KeySpan Keys, long Revision)> spans, long elsewhere)
    {
        List<Segment> segments = [new(ByteString.Empty, elsewhere)];
        foreach (var (keys, revision) in spans)
        {
            Append(segments, new(keys.From, revision));
            if (keys.To is { } end)
                Append(segments, new(end, elsewhere));
        }
        return new([.. segments]);
    }

    public long At(ReadOnlySpan<byte> key) => segments[IndexOf(key)].Revision;

    /// <summary>Returns the highest revision within a key range that is given in etcd API form.</summary>
    public long HighestIn(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => Bounds(new(key, rangeEnd)).Highest;

    public long HighestIn(KeySpan keys) => Bounds(keys.Range).Highest;

    public long LowestIn(KeySpan keys) => Bounds(keys.Range).Lowest;

    /// <summary>Returns the higher revision for each key. Returns this instance if nothing changes.</summary>
    public RevisionMap Max(RevisionMap other) => Combine(other, Math.Max);

    /// <summary>Returns the lower revision for each key. Returns this instance if nothing changes.</summary>
    public RevisionMap Min(RevisionMap other) => Combine(other, Math.Min);

    internal IEnumerable<RevisionSegment> ToMessage() =>
        segments.Select(segment => new RevisionSegment { Key = segment.From, Revision = segment.Revision });

    /// <summary>Creates a map from segments in any order. Keys before the first map to <see cref="Never"/>.</summary>
    internal static RevisionMap FromMessage(IEnumerable<RevisionSegment> message)
    {
        List<Segment> segments = [new(ByteString.Empty, Never)];
        foreach (var segment in message.OrderBy(each => each.Key, KeySpan.KeyOrder))
            Append(segments, new(segment.Key, Math.Max(Never, segment.Revision)));
        return new([.. segments]);
    }

    /// <summary>Loads a map with one row per segment. No key maps to less than <paramref name="lowest"/>.</summary>
    internal static RevisionMap Load(IKeyValueEngine engine, byte[] kind, long lowest)
    {
        List<Segment> segments = [new(ByteString.Empty, lowest)];
        foreach (var (key, value) in engine.Scan(Table.Meta, kind, MetaKeys.EndOf(kind)))
        {
            var revision = Math.Max(lowest, BinaryPrimitives.ReadInt64BigEndian(value));
            Append(segments, new(ByteString.CopyFrom(key.AsSpan(kind.Length)), revision));
        }
        return new([.. segments]);
    }

    /// <summary>Writes the segments that differ from those of the stored map.</summary>
    internal void Save(RevisionMap stored, AppliedBatch batch, byte[] kind)
    {
        foreach (var (from, now, before) in Align(stored))
        {
            if (now is { } revision && revision != before)
                batch.Put(Table.Meta, [.. kind, .. from.Span], BigEndian.GetBytes(revision));
            else if (now is null)
                batch.Delete(Table.Meta, [.. kind, .. from.Span]);
        }
    }

    RevisionMap Combine(RevisionMap other, Func<long, long, long> combine)
    {
        var combined = new List<Segment>(segments.Length + 2);
        var left = 0L;
        var right = 0L;
        var isSame = true;
        foreach (var (from, own, others) in Align(other))
        {
            left = own ?? left;
            right = others ?? right;
            var revision = combine(left, right);
            isSame &= revision == left;
            Append(combined, new(from, revision));
        }
        return isSame ? this : new([.. combined]);
    }

    /// <summary>Returns the segment boundaries of both maps in order, with the revision that starts at each.</summary>
    IEnumerable<(ByteString From, long? Own, long? Others)> Align(RevisionMap other)
    {
        var left = segments;
        var right = other.segments;
        for (int i = 0, j = 0; i < left.Length || j < right.Length; )
        {
            var order =
                i == left.Length ? 1
                : j == right.Length ? -1
                : left[i].From.Span.SequenceCompareTo(right[j].From.Span);
            var from = order <= 0 ? left[i].From : right[j].From;
            yield return (from, order <= 0 ? left[i++].Revision : null, order >= 0 ? right[j++].Revision : null);
        }
    }

    static void Append(List<Segment> segments, Segment next)
    {
        if (segments.Count > 0 && segments[^1].From == next.From)
            segments.RemoveAt(segments.Count - 1);
        if (segments.Count == 0 || segments[^1].Revision != next.Revision)
            segments.Add(next);
    }

    (long Lowest, long Highest) Bounds(KeyRange range)
    {
        var first = IndexOf(range.From);
        var lowest = segments[first].Revision;
        var highest = segments[first].Revision;
        for (var i = first + 1; i < segments.Length && range.Contains(segments[i].From.Span); i++)
            (lowest, highest) = (Math.Min(lowest, segments[i].Revision), Math.Max(highest, segments[i].Revision));
        return (lowest, highest);
    }

    int IndexOf(ReadOnlySpan<byte> key)
    {
        var low = 1;
        var high = segments.Length;
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = segments[middle].From.Span.SequenceCompareTo(key) <= 0 ? (middle + 1, high) : (low, middle);
        }
        return low - 1;
    }

    readonly record struct Segment(ByteString From, long Revision);
}
