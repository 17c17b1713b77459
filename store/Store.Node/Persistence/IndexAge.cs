using Store.State;

namespace Store.Node.Persistence;

/// <summary>How far the saved index of keys is behind, and when to save another. The default is the one that the start
/// has found, if any.</summary>
/// <param name="Rows">What <see cref="StateView.RowsIndexed"/> was when it was saved.</param>
readonly record struct IndexAge(Revision Revision, long Rows)
{
    /// <summary>A start may read so many rows, and one for so many keys: the index of a large store is large, too, and
    /// not saved for each.</summary>
    internal const long RowsToReadMax = 50_000;
    const long KeysForOneRow = 16;

    public static IndexAge SavedAt(StateView view) => new(view.Revision, view.RowsIndexed);

    public bool IsWorthSaving(StateView view) => RowsToRead(view) > RowsToReadMax + view.KeyCount / KeysForOneRow;

    /// <summary>To save the index takes as long as to read a row for every hundredth key.</summary>
    public bool IsWorthSavingAtEnd(StateView view) => RowsToRead(view) > RowsToReadMax + view.KeyCount / 100;

    /// <summary>Compaction is going to make it useless, and the store is too large to start without one.</summary>
    public bool IsOvertaken(StateView view) => IsPassed(view) && IsWorthSaving(view);

    public Revision RevisionFor(StateView view) => Revision > view.IndexFoundAt ? Revision : view.IndexFoundAt;

    bool IsPassed(StateView view) => RevisionFor(view) < view.Compacted;

    /// <summary>By a start: those after the saved index, or one for each key when compaction has passed it.</summary>
    long RowsToRead(StateView view) => Math.Max(view.RowsIndexed - Rows, IsPassed(view) ? view.KeyCount : 0);
}
