using System.Buffers.Binary;

namespace Store.State;

/// <summary>
/// HashKV as etcd computes it: CRC-32C over the bucket's name and then each row, key and value in etcd's layout, up to
/// the revision. Of the rows that compaction may touch only those count that are still visible at the revision, so the
/// hash is the same however far members have physically compacted.
/// </summary>
static class HashReader
{
    /// <summary>Null when compaction deleted a row that this view wanted.</summary>
    /// <param name="rowsBefore">The rows of <see cref="Table.Revisions"/> up to a key that is not among them.</param>
    /// <param name="compacting">Whether this is what etcd sums up while it compacts at the revision.</param>
    public static HashResult? Hash(
        Func<byte[], IEnumerable<EngineRow>> rowsBefore,
        RangeReader reader,
        long revision,
        bool compacting = false,
        Func<bool>? isGone = null
    )
    {
        var error = reader.Check(revision);
        if (error != StoreError.None)
            return new(error, 0, new(reader.Compacted), new(revision), new(reader.Current));
        if (revision <= 0)
            revision = reader.Current;
        // The rows at or below the compacted revision that count, ascending.
        var (kept, nextKept) = (Kept(reader, revision, compacting), 0);
        var crc = Crc32C.Add(Crc32C.Start, "key"u8);
        var end = Row.EngineKey(new(new(revision + 1), 0));
        foreach (var (key, row) in rowsBefore(end))
        {
            if (isGone?.Invoke() == true)
                throw new OperationCanceledException();
            var (id, value) = (Row.ReadKey(key), Row.Checked(row));
            if (id.Main.Value <= reader.Compacted)
            {
                if (nextKept == kept.Count || kept[nextKept] != id)
                    continue;
                nextKept++;
            }
            crc = AddRow(crc, id, value);
        }
        if (nextKept < kept.Count)
            return null;
        return new(StoreError.None, Crc32C.Finish(crc), new(reader.Compacted), new(revision), new(reader.Current));
    }

    /// <summary>
    /// What is visible at the revision. When nothing at all is, etcd takes what was visible at the compacted revision
    /// instead; not so while it compacts, if something was deleted just there.
    /// </summary>
    static List<RowId> Kept(RangeReader reader, long revision, bool compacting)
    {
        var visitor = new VisibleRows(revision, []);
        // Parts of the index with deleted keys alone are passed over when a revision is named.
        var seen = compacting ? long.MinValue : revision;
        IndexReader.Walk(reader.Root, new([], [0]), seen, descending: false, ref visitor);
        if (visitor.Found.Count == 0 && !(compacting && visitor.Deleted))
        {
            visitor = new(reader.Compacted, []);
            IndexReader.Walk(reader.Root, new([], [0]), revision: long.MinValue, descending: false, ref visitor);
        }
        visitor.Found.RemoveAll(id => id.Main.Value > reader.Compacted);
        visitor.Found.Sort();
        return visitor.Found;
    }

    static uint AddRow(uint crc, RowId id, byte[] row)
    {
        // etcd's row key: main, an underscore, sub, and a 't' behind those of tombstones.
        Span<byte> key = stackalloc byte[18];
        BinaryPrimitives.WriteInt64BigEndian(key, id.Main.Value);
        key[8] = (byte)'_';
        BinaryPrimitives.WriteInt64BigEndian(key[9..], id.Sub);
        key[17] = (byte)'t';
        var encoded = Row.KeyValue(row).Span;
        // etcd's tombstones hold nothing but the key.
        return Row.IsTombstone(row)
            ? Crc32C.Add(Crc32C.Add(crc, key), encoded[..KeyValueCodec.KeyFieldSize(Row.Fields(row).Key)])
            : Crc32C.Add(Crc32C.Add(crc, key[..17]), encoded);
    }

    struct VisibleRows(long revision, List<RowId> found) : IEntryVisitor
    {
        public readonly List<RowId> Found = found;

        /// <summary>Whether the revision itself deleted something.</summary>
        public bool Deleted { get; private set; }

        public bool Visit(in KeyEntry entry)
        {
            if (entry.TryAt(revision, out var id))
                Found.Add(id);
            else if (id.Main.Value == revision)
                Deleted = true;
            return true;
        }
    }
}
