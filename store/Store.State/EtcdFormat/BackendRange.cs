using Google.Protobuf;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>
/// Filters a backend to the keys of one range. Rows of other keys are kept with empty values, so that the revision
/// sequence has no gaps.
/// </summary>
public static class BackendRange
{
    /// <summary>Returns a bucket reader that is filtered to a key range.</summary>
    /// <param name="read">
    /// Returns the pairs of a bucket in order, or an empty sequence if the bucket does not exist.
    /// </param>
    /// <param name="key">
    /// The start of the range. This argument and <paramref name="rangeEnd"/> have the same meaning as in etcd's
    /// RangeRequest.
    /// </param>
    public static Func<string, IEnumerable<BackendPair>> Filter(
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
