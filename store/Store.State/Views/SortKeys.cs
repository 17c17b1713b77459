using System.Security.Cryptography;
using Store.Protocol.Etcdserverpb;
using Store.State.Mvcc;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Store.State.Views;

/// <summary>What a row is sorted by. Its size does not depend on the size of the row.</summary>
/// <param name="Ordinal">The row's position in key order, which breaks ties.</param>
/// <param name="Excerpt">For a sort by value, the bytes that decide between equal numbers.</param>
readonly record struct SortKey(FoundRow Row, long Ordinal, long Number, byte[]? Excerpt = null);

/// <summary>Creates and compares the sort keys of one request in a pinned view.</summary>
/// <remarks>
/// Values often start alike, so each is described by where it departs from the first value that was seen. If that is
/// "abcd", the values "ab0", "abc0", "abcd", "abcz" and "abz" get ascending numbers, and the excerpts "0", "0", "", "z"
/// and "z". A long excerpt is cut and ends in a hash of the rest. Two rows are loaded again only if nothing but their
/// hashes differs.
/// </remarks>
sealed class SortKeys(RangeReader reader, RangeRequest request) : IComparer<SortKey>
{
    const int ExcerptBytes = 64;

    byte[]? firstValue;

    public SortKey Of(FoundRow row, long ordinal)
    {
        if (request.SortTarget == SortTarget.Value)
            return OfValue(row, ordinal);
        if (request.SortTarget == SortTarget.Mod)
            return new(row, ordinal, row.Id.Main.Value);
        var (create, version) = CreateAndVersionOf(row);
        return new(row, ordinal, request.SortTarget == SortTarget.Create ? create : version);
    }

    public int Compare(SortKey x, SortKey y)
    {
        var result = x.Number.CompareTo(y.Number);
        if (result == 0)
            result = CompareExcerpts(x, y);
        if (result == 0)
            return x.Ordinal.CompareTo(y.Ordinal);
        return request.SortOrder == SortOrder.Descend ? -result : result;
    }

    (long Create, long Version) CreateAndVersionOf(FoundRow row)
    {
        if (row.IsNewest && row.Entry.Change is var change)
            return (change.Create, change.Version);
        var fields = Row.Fields(reader.LoadPinned(row).Span);
        return (fields.Create, fields.Version);
    }

    SortKey OfValue(FoundRow row, long ordinal)
    {
        var value = ValueOf(row);
        firstValue ??= value.ToArray();
        var common = value.CommonPrefixLength(firstValue);
        var side = Math.Sign(value[common..].SequenceCompareTo(firstValue.AsSpan(common)));
        var rest = value[common..];
        byte[] excerpt = rest.Length <= ExcerptBytes ? [.. rest] : [.. rest[..ExcerptBytes], .. SHA256.HashData(rest)];
        return new(row, ordinal, side * (long)(int.MaxValue - common), excerpt);
    }

    int CompareExcerpts(in SortKey x, in SortKey y)
    {
        ReadOnlySpan<byte> first = x.Excerpt;
        ReadOnlySpan<byte> second = y.Excerpt;
        var result = first.SequenceCompareTo(second);
        var areCut = first.Length > ExcerptBytes && second.Length > ExcerptBytes;
        return result != 0 && areCut && first.CommonPrefixLength(second) >= ExcerptBytes
            ? ValueOf(x.Row).SequenceCompareTo(ValueOf(y.Row))
            : result;
    }

    ReadOnlySpan<byte> ValueOf(FoundRow row) => Row.Fields(reader.LoadPinned(row).Span).Value;
}
