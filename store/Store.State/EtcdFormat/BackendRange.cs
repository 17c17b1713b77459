using Google.Protobuf;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>Selects the rows of a backend by their keys. See <see cref="RestoreOptions.IsPartial"/>.</summary>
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
                    .Where(row => !row.Value.IsEmpty && new KeyRange(key.Span, rangeEnd.Span).Contains(KeyOf(row)));

    /// <summary>Validates a pair of the bucket of key rows, and returns the key that it changes.</summary>
    /// <exception cref="BackendFormatException">The row is malformed.</exception>
    public static ReadOnlySpan<byte> KeyOf(BackendPair row)
    {
        var (id, tombstone) = BackendKeys.ReadRevision(row.Key.Span);
        return BackendRows.Fields(id, tombstone, row.Value.Span).Key;
    }

    /// <inheritdoc cref="KeyOf" path="/exception"/>
    public static long RevisionOf(BackendPair row) => BackendKeys.ReadRevision(row.Key.Span).Id.Main.Value;
}
