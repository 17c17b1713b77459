using Store.State.Mvcc;

namespace Store.State.History;

/// <summary>A key whose latest change differs between two revisions.</summary>
/// <param name="Before">The latest row at the earlier revision. Not set if the key has no history that old.</param>
/// <param name="After">The latest row at the later revision, which can be a tombstone.</param>
readonly record struct ChangedKey(KeyEntry Entry, RowId Before, bool Existed, RowId After, bool Exists);

/// <summary>
/// Returns the keys in a range that differ between two revisions, one page at a time and in key order. Index subtrees
/// that have not been written since the earlier revision are skipped, so a few changes among millions of keys are found
/// quickly.
/// </summary>
/// <param name="from">
/// The earlier revision, which must be between the compacted revision and the <paramref name="to"/> argument.
/// </param>
sealed class ChangedKeyScanner(
    RangeReader reader,
    ReadOnlyMemory<byte> key,
    ReadOnlyMemory<byte> rangeEnd,
    long from,
    long to
)
{
    readonly List<ChangedKey> found = [];
    ReadOnlyMemory<byte> next = key;
    bool isDone;

    /// <summary>The key at which the next page starts, or <c>null</c> if there are no more pages.</summary>
    public ReadOnlyMemory<byte>? NextKey => isDone ? default(ReadOnlyMemory<byte>?) : next;

    /// <summary>
    /// Returns the next page, or an empty list after the last page. The returned list is reused by the next call.
    /// </summary>
    public List<ChangedKey> Next(int maxKeys)
    {
        found.Clear();
        if (isDone)
            return found;
        var page = new Page(from, to, maxKeys, found);
        IndexReader.WalkChanged(reader.Root, new(next.Span, rangeEnd.Span), from, ref page);
        isDone = rangeEnd.IsEmpty || page.Found.Count < maxKeys;
        if (!isDone)
            next = (byte[])[.. page.Found[^1].Entry.Key, 0];
        return page.Found;
    }

    readonly struct Page(long from, long to, int maxKeys, List<ChangedKey> found) : IEntryVisitor
    {
        public readonly List<ChangedKey> Found = found;

        public bool Visit(in KeyEntry entry)
        {
            var existed = entry.TryAt(from, out var before);
            var exists = entry.TryAt(to, out var after);
            if ((existed || exists) && before != after)
                Found.Add(new(entry, before, existed, after, exists));
            return Found.Count < maxKeys;
        }
    }
}
