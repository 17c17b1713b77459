using Store.State.Mvcc;

namespace Store.State.Watch;

[Flags]
public enum WatchFilter : byte
{
    None = 0,
    NoPut = 1,
    NoDelete = 2,
}

/// <summary>The parameters of a request to create a watcher.</summary>
/// <param name="Start">The first revision to deliver, or zero to start after the current revision.</param>
/// <param name="RequestedId">The watch ID chosen by the client, or zero to assign one automatically.</param>
public sealed record WatchSpec(WatchRange Range, long Start, long RequestedId)
{
    public WatchFilter Filter { get; init; }
    public bool PrevKv { get; init; }
    public bool Fragment { get; init; }
    public bool ProgressNotify { get; init; }

    /// <summary>The authorization error for this watcher, or None if the client is permitted to create it.</summary>
    public StoreError Denied { get; init; }
}

/// <summary>
/// A cursor into the event log. A watcher has no queue; undelivered events are read from the event log.
/// </summary>
sealed class Watcher(long id, WatchSpec spec, WatcherGroup group, Revision next)
{
    public readonly long Id = id;
    public readonly WatcherGroup Group = group;
    public readonly WatchFilter Filter = spec.Filter;
    public readonly bool PrevKv = spec.PrevKv;
    public readonly bool Fragment = spec.Fragment;
    public readonly bool ProgressNotify = spec.ProgressNotify;

    /// <summary>
    /// The lowest revision to deliver. While the watcher is catching up, this field is the watcher's cursor. Once the
    /// watcher is synced, it uses the stream's cursor, and this field only filters out events before the start
    /// revision.
    /// </summary>
    public Revision Next = next;

    /// <summary>Whether the watcher is still reading historical events in separate batches.</summary>
    public bool CatchingUp;

    /// <summary>
    /// The approximate memory used by the watcher in bytes, including its share of the group and its key index entries.
    /// </summary>
    public int Bytes => 512 + Group.Range.Bytes;

    /// <summary>Whether no event has been sent to the watcher in the current progress notification interval.</summary>
    public bool Quiet = true;
}

/// <summary>
/// The watchers of one stream that watch the same range. Each change is matched once for the whole group, and the
/// watchers share one event list.
/// </summary>
sealed class WatcherGroup(WatchRange range)
{
    public readonly WatchRange Range = range;
    public readonly List<Watcher> Watchers = new(1);

    /// <summary>The number of watchers in the group that are catching up.</summary>
    public int CatchingUp;

    /// <summary>The events in the current batch that match this range, or <c>null</c> between batches.</summary>
    public List<WatchEvent>? Found;

    /// <summary>Whether a watcher needs the previous values of <see cref="Found"/>.</summary>
    public bool NeedsPrevious;

    public bool Has(bool catchingUp) => catchingUp ? CatchingUp > 0 : Watchers.Count > CatchingUp;
}
