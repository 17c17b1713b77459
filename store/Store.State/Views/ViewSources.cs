using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Views;

/// <summary>The data shared by all views of one state: the latest view and the sources of rows and events.</summary>
sealed class ViewSources : RowStorage
{
    volatile StateView? latest;
    volatile ActiveStateRef activeState;

    public ViewSources(IKeyValueEngine engine, long eventTailBytes, long cacheBytes)
        : base(engine, eventTailBytes, cacheBytes)
    {
        Events = new(this);
        activeState = new(this);
    }

    public EventLog Events { get; }

    /// <summary>
    /// The latest view. The writer publishes a view after writing its batch and before deleting any rows that the view
    /// marks as compacted. If a reader cannot find a row, this view therefore always reflects the compaction that
    /// deleted the row.
    /// </summary>
    public StateView Latest
    {
        get => latest!;
        set => latest = value;
    }

    /// <summary>
    /// The sources of the active state. This is the current instance until a snapshot replaces the state.
    /// </summary>
    public ViewSources InUse => activeState.InUse;

    /// <summary>
    /// Whether a snapshot has replaced this state, in which case its engine may be closed at any time.
    /// </summary>
    public bool IsReplaced => InUse != this;

    /// <summary>
    /// The last checksum of a large revision. Standbys and backup agents ask for it repeatedly, and computing it can
    /// take longer than they wait.
    /// </summary>
    public Checksum? LargeChecksum { get; set; }

    public void ReplaceWith(ViewSources next)
    {
        next.activeState = activeState;
        activeState.InUse = next;
    }

    public sealed record Checksum(Revision Revision, uint Value);

    /// <summary>
    /// Points to the active state. All successive states of a replica share one instance, so that an old view does not
    /// prevent the states that came after it from being garbage collected.
    /// </summary>
    sealed class ActiveStateRef(ViewSources first)
    {
        public volatile ViewSources InUse = first;
    }
}
