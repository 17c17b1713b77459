using System.Buffers.Binary;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>
/// Computes HashKV in the same way as etcd. The hash is a CRC-32C of the bucket name followed by the key and value of
/// each row up to a given revision. Rows are hashed in etcd's layout. Compacted rows are included only if they are
/// still visible at that revision, so the hash does not depend on a member's physical compaction progress. With
/// tenants, all keys are hashed as if they had the highest compaction point.
/// </summary>
static class HashReader
{
    /// <summary>Computes the hash, or returns <c>null</c> if a concurrent compaction deleted a required row.</summary>
    /// <param name="rowsBefore">Returns the rows of <see cref="Table.Revisions"/> that precede the given key.</param>
    /// <param name="compacting">
    /// Whether to reproduce the hash that etcd calculates during a compaction to the given revision.
    /// </param>
    /// <param name="bump">The ID of an empty row to include. See <c>StateView.HashKvWithBump</c>.</param>
    public static HashResult? Hash(
        Func<byte[], IEnumerable<EngineRow>> rowsBefore,
        RangeReader reader,
        long revision,
        bool compacting = false,
        Func<bool>? isCanceled = null,
        RowId? bump = null
    )
    {
        var error = reader.Check(revision, KeySpan.All.Range);
        if (error != StoreError.None)
            return new(error, 0, new(reader.Compacted.Highest), new(revision), new(reader.Current));
        if (revision <= 0)
            revision = reader.Current;
        // These are the rows at or below the compacted revision that the hash includes, in ascending order.
        using var kept = RetainedRows(reader, revision, compacting).GetEnumerator();
        var hasKept = kept.MoveNext();
        var crc = Crc32C.Add(Crc32C.Start, "key"u8);
        var end = Row.EngineKey(RowId.FirstOf(revision + 1));
        foreach (var (key, row) in rowsBefore(end))
        {
            if (isCanceled?.Invoke() == true)
                throw new OperationCanceledException();
            var id = Row.ReadKey(key);
            var value = Row.Checked(row);
            if (bump?.CompareTo(id) < 0)
            {
                crc = AddKey(crc, bump.Value, isTombstone: false);
                bump = null;
            }
            if (id.Main.Value <= reader.Compacted.Highest)
            {
                if (!hasKept || kept.Current != id)
                    continue;
                hasKept = kept.MoveNext();
            }
            crc = AddRow(crc, id, value);
        }
        if (hasKept)
            return null;
        if (bump is { } last)
            crc = AddKey(crc, last, isTombstone: false);
        return new(
            StoreError.None,
            Crc32C.Finish(crc),
            new(reader.Compacted.Highest),
            new(revision),
            new(reader.Current)
        );
    }

    /// <summary>
    /// Returns the compacted rows that are visible at the given revision. If no key is visible, this method follows
    /// etcd and uses the rows that are visible at the compacted revision. That fallback does not apply during a
    /// compaction if a key was deleted exactly at the given revision.
    /// </summary>
    static IEnumerable<RowId> RetainedRows(RangeReader reader, long revision, bool compacting)
    {
        var compacted = reader.Compacted.Highest;
        if (compacted <= 0)
            return [];
        var hasKeys = IndexReader.Count(reader.Root, KeySpan.All.Range, revision) > 0;
        var visibleAt = hasKeys || (compacting && Rows(DeletedAtRevision).Any()) ? revision : compacted;
        return Rows((in entry) => entry.TryAt(visibleAt, out var id) && id.Main.Value <= compacted ? id : null);

        IEnumerable<RowId> Rows(RowSelector select) => new OrderedRows(reader.Root, KeySpan.All, select).Ids();

        RowId? DeletedAtRevision(in KeyEntry entry) =>
            !entry.TryAt(revision, out var id) && id.Main.Value == revision ? id : null;
    }

    static uint AddRow(uint crc, RowId id, byte[] row)
    {
        var isTombstone = Row.IsTombstone(row);
        var encoded = Row.KeyValue(row).Span;
        // etcd's tombstones contain only the key.
        var value = isTombstone ? encoded[..KeyValueCodec.KeyFieldSize(Row.Fields(row).Key)] : encoded;
        return Crc32C.Add(AddKey(crc, id, isTombstone), value);
    }

    static uint AddKey(uint crc, RowId id, bool isTombstone)
    {
        // etcd's row key is the main revision, an underscore and the sub revision, followed by 't' for a tombstone.
        Span<byte> key = stackalloc byte[18];
        BinaryPrimitives.WriteInt64BigEndian(key, id.Main.Value);
        key[8] = (byte)'_';
        BinaryPrimitives.WriteInt64BigEndian(key[9..], id.Sub);
        key[17] = (byte)'t';
        return Crc32C.Add(crc, isTombstone ? key : key[..17]);
    }
}
