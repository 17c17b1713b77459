using Store.State.Mvcc;

namespace Store.State.History;

/// <summary>The changes of one key that the index contains, oldest first, without their values.</summary>
/// <remarks>
/// The kind of a change is reliable only above the horizon. Compaction keeps the change that was current at the
/// horizon, so a later change without a predecessor created the key.
/// </remarks>
public readonly struct KeyHistory
{
    readonly KeyEntry entry;

    internal KeyHistory(in KeyEntry entry) => this.entry = entry;

    /// <summary>A copy of the stored key.</summary>
    public byte[] Key => entry.Key;

    public int Count => entry.Older.Count + 1;

    public bool Exists => !entry.Tombstone;

    public long LastRevision => entry.Main;

    /// <summary>The size of the current value.</summary>
    public int ValueBytes => entry.Change.ValueBytes;

    /// <summary>
    /// The index from which all changes are updates. A key can have millions of them, which readers skip or count at
    /// once.
    /// </summary>
    public int FirstUpdate => Exists ? LastAt(entry.Change.Create) + 1 : Count;

    public long RevisionAt(int index) => IdAt(index).Main.Value;

    public bool IsDeletion(int index) => index == entry.Older.Count ? entry.Tombstone : entry.Older[index].Tombstone;

    public bool IsCreation(int index) => !IsDeletion(index) && (index == 0 || IsDeletion(index - 1));

    /// <summary>Returns the index of the last change at or before a revision, or -1 if there is none.</summary>
    public int LastAt(long revision) => entry.Main <= revision ? entry.Older.Count : entry.Older.LastAt(revision);

    public bool ExistedAt(long revision) => entry.TryAt(revision, out _);

    internal RowId IdAt(int index) => index == entry.Older.Count ? entry.Id : entry.Older[index].Id;

    internal readonly struct Collector(List<KeyHistory> found, int maxKeys) : IEntryVisitor
    {
        public bool Visit(in KeyEntry entry)
        {
            found.Add(new(entry));
            return found.Count < maxKeys;
        }
    }
}
