using System.Buffers.Binary;
using Store.State.Engine;

namespace Store.State.Mvcc;

/// <summary>
/// Tracks the quota bytes that sliced revisions have superseded, until a compaction frees them. These bytes cannot be
/// part of <see cref="SpaceUsage.SupersededBytes"/>, because that total must grow in revision order.
/// </summary>
sealed class SlicedHistory(AppliedBatch batch)
{
    const int RecordBytes = 2 * sizeof(long);

    readonly List<(long Revision, long Bytes)> revisions = [];

    public long Bytes { get; private set; }

    public void Restore(IKeyValueEngine engine)
    {
        for (var row = engine.Get(Table.Meta, MetaKeys.SlicedHistory).AsSpan(); !row.IsEmpty; row = row[RecordBytes..])
            revisions.Add((BinaryPrimitives.ReadInt64BigEndian(row), BinaryPrimitives.ReadInt64BigEndian(row[8..])));
        Bytes = revisions.Sum(each => each.Bytes);
    }

    public void Add(long revision, long bytes)
    {
        if (bytes == 0)
            return;
        if (revisions is [.., var last] && last.Revision == revision)
            revisions[^1] = (revision, last.Bytes + bytes);
        else
            revisions.Add((revision, bytes));
        Save();
    }

    public void FreeUpTo(long revision)
    {
        if (revisions.RemoveAll(each => each.Revision <= revision) > 0)
            Save();
    }

    /// <summary>Writes the row. It is kept even if it is empty; see <see cref="LostRowScan"/>.</summary>
    void Save()
    {
        Bytes = revisions.Sum(each => each.Bytes);
        var row = new byte[revisions.Count * RecordBytes];
        for (var i = 0; i < revisions.Count; i++)
        {
            BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(i * RecordBytes), revisions[i].Revision);
            BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(i * RecordBytes + 8), revisions[i].Bytes);
        }
        batch.Put(Table.Meta, MetaKeys.SlicedHistory, row);
    }
}
