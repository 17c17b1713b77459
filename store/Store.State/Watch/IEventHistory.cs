using Store.State.Mvcc;

namespace Store.State.Watch;

/// <summary>
/// Provides watchers with the changes that have not been compacted, oldest first. Implemented by <see cref="EventLog"/>
/// and by the reference model in the tests.
/// </summary>
public interface IEventHistory
{
    /// <summary>
    /// The lowest revision at which a new watcher can start. It can increase concurrently with reads.
    /// </summary>
    Revision Compacted { get; }

    /// <summary>The revision of which <see cref="Read"/> still returns only a part, or <c>null</c>.</summary>
    IncompleteRevision? Incomplete => null;

    /// <summary>
    /// Returns the compaction point of a range in etcd API form. With tenants, it can exceed <see cref="Compacted"/>,
    /// and <see cref="Read"/> may omit the range's earlier changes unless they are in memory.
    /// </summary>
    Revision CompactedIn(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd) => Compacted;

    /// <summary>
    /// Returns a revision, at least <paramref name="from"/>, such that no revision from <paramref name="from"/> up to
    /// but excluding the result changed the range. It does not access the disk.
    /// </summary>
    Revision FirstChangeIn(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, Revision from) => from;

    /// <summary>
    /// Returns the first revision, at least <paramref name="from"/>, that the cluster has not skipped.
    /// </summary>
    Revision AfterGap(Revision from) => from;

    /// <summary>
    /// Returns the revisions in [from, to] that contain changes, in order. Returns <c>null</c> if
    /// <paramref name="from"/> is below <see cref="Compacted"/> and is no longer in memory. Only existing watchers can
    /// read below the compaction revision. A new watcher with a compacted start revision is canceled before it reads
    /// any events.
    /// </summary>
    IEnumerable<RevisionEvents>? Read(Revision from, Revision to);

    /// <summary>
    /// Returns whether <see cref="Read"/> can start at the given revision without accessing the disk.
    /// </summary>
    bool InMemory(Revision from);

    /// <summary>
    /// Returns the encoded KeyValue that the event replaced, or <c>null</c> if the key did not exist or that version
    /// has been compacted.
    /// </summary>
    ReadOnlyMemory<byte>? Previous(StoredEvent storedEvent);
}
