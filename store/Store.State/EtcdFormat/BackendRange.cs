using Google.Protobuf;

namespace Store.State;

/// <summary>A backend of which only the keys of a range are of interest. The revisions of others stay, without their
/// content, so that the counting has no gap.</summary>
public static class BackendRange
{
    /// <param name="read">The pairs of a bucket in order; none when there is no such bucket.</param>
    /// <param name="key">As in etcd's RangeRequest, like <paramref name="rangeEnd"/>.</param>
    public static Func<string, IEnumerable<BackendPair>> Of(
        Func<string, IEnumerable<BackendPair>> read,
        ByteString key,
        ByteString rangeEnd
    ) =>
        bucket =>
            bucket != BackendKeys.Key
                ? read(bucket)
                : read(bucket)
                    .Select(pair =>
                        pair.Value.IsEmpty || new KeyRange(key.Span, rangeEnd.Span).Contains(KeyOf(pair))
                            ? pair
                            : pair with
                            {
                                Value = default,
                            }
                    );

    static ReadOnlySpan<byte> KeyOf(BackendPair pair)
    {
        var (id, tombstone) = BackendKeys.ReadRevision(pair.Key.Span);
        return BackendRows.Fields(id, tombstone, pair.Value.Span).Key;
    }
}
