using Store.Raft;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Salvage;

/// <summary>The database from which a salvage starts. It is only read.</summary>
/// <param name="IsRepaired">
/// Whether the database was assembled from the files that survived. Any row may then be missing, a deleted row may have
/// reappeared, and the tables may be from different flushes. Otherwise, it is exactly the state of one flush.
/// </param>
public sealed record SalvagedDatabase(IKeyValueEngine Engine, bool IsRepaired)
{
    internal StateMetadata Metadata { get; } = StateMetadata.FromRow(Engine.Get(Table.Meta, MetaKeys.Applied));

    internal LogIndex Index => new(Metadata.Index);

    internal IEnumerable<EngineRow> MetaRows() => Engine.Scan(Table.Meta, from: default, to: null);

    internal IEnumerable<EngineRow> RowsUpTo(long revision) =>
        Engine.Scan(Table.Revisions, from: default, to: FirstKeyAfter(revision));

    internal IEnumerable<EngineRow> RowsAfter(long revision) =>
        Engine.Scan(Table.Revisions, from: FirstKeyAfter(revision), to: null);

    static byte[] FirstKeyAfter(long revision) => Row.EngineKey(RowId.FirstOf(revision + 1));
}
