namespace Store.State;

/// <summary>A key whose latest change differs between two revisions.</summary>
/// <param name="Before">None when the key has no history that old.</param>
/// <param name="After">Of a deletion, too.</param>
readonly record struct ChangedKey(KeyEntry Entry, RowId Before, bool Existed, RowId After, bool Exists);

/// <summary>
/// Pages through the keys of a range that differ between two revisions, in key order. It skips the subtrees of the
/// index without later writes, so it finds a few changes among millions of keys at once.
/// </summary>
/// <param name="from">Not above <paramref name="to"/>, and neither below the compacted revision.</param>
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

    /// <summary>None after the last one. Each page takes the place of the one before.</summary>
    public List<ChangedKey> Next(int keysMax)
    {
        found.Clear();
        if (isDone)
            return found;
        var page = new Page(from, to, keysMax, found);
        IndexReader.WalkChanged(reader.Root, new(next.Span, rangeEnd.Span), from, ref page);
        isDone = rangeEnd.IsEmpty || page.Found.Count < keysMax;
        if (!isDone)
            next = (byte[])[.. page.Found[^1].Entry.Key, 0];
        return page.Found;
    }

    readonly struct Page(long from, long to, int keysMax, List<ChangedKey> found) : IEntryVisitor
    {
        public readonly List<ChangedKey> Found = found;

        public bool Visit(in KeyEntry entry)
        {
            var existed = entry.TryAt(from, out var before);
            var exists = entry.TryAt(to, out var after);
            if ((existed || exists) && before != after)
                Found.Add(new(entry, before, existed, after, exists));
            return Found.Count < keysMax;
        }
    }
}
