using Store.State.Mvcc;
using Store.State.Views;

namespace Store.Node.Persistence;

/// <summary>
/// Tracks how far the saved key index lags behind the state, and decides when to save a new one. The default value
/// represents the index found at startup, if any.
/// </summary>
/// <param name="Rows">The result of <see cref="RowsIndexed"/> when the index was saved.</param>
readonly record struct IndexAge(Revision Revision, long Rows)
{
    /// <summary>
    /// The base limit on the number of rows that must be read at startup before a new index is saved. The limit
    /// increases by one row for every <see cref="KeysPerExtraRow"/> keys, because a large index is expensive to save.
    /// </summary>
    internal const long MaxRowsToRead = 50_000;
    const long KeysPerExtraRow = 16;

    /// <summary>
    /// The size of the values that take as long to read as one row takes to index. Large values count as additional
    /// rows, because a few thousand of them can amount to gigabytes.
    /// </summary>
    internal const long BytesPerRow = 8 << 10;

    public static IndexAge SavedAt(StateView view) => new(view.Revision, RowsIndexed(view));

    public bool IsWorthSaving(StateView view) => RowsToRead(view) > MaxRowsToRead + view.KeyCount / KeysPerExtraRow;

    /// <summary>
    /// Returns whether saving the index at shutdown is worth the time. Saving 100 keys of the index takes about as long
    /// as reading one row at startup.
    /// </summary>
    public bool IsWorthSavingAtShutdown(StateView view) => RowsToRead(view) > MaxRowsToRead + view.KeyCount / 100;

    /// <summary>
    /// Returns whether the index must be saved before compaction continues. This is the case if compaction would
    /// invalidate the saved index and the store is too large to start quickly without an index.
    /// </summary>
    public bool MustSaveBeforeCompaction(StateView view) => IsBehindCompaction(view) && IsWorthSaving(view);

    public Revision RevisionFor(StateView view) =>
        Revision > view.SavedIndexRevision ? Revision : view.SavedIndexRevision;

    bool IsBehindCompaction(StateView view) => RevisionFor(view).Value < view.HistoryFloors.Highest;

    /// <summary>
    /// Returns the number of rows that would have to be read at startup. These are normally the rows written after the
    /// index was saved. If compaction has invalidated the saved index, one row must be read for every key.
    /// </summary>
    long RowsToRead(StateView view) =>
        Math.Max(RowsIndexed(view) - Rows, IsBehindCompaction(view) ? view.KeyCount + view.LiveBytes / BytesPerRow : 0);

    static long RowsIndexed(StateView view) => view.RowsIndexed + view.BytesIndexed / BytesPerRow;
}
