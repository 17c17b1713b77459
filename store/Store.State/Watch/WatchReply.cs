using Store.State.Mvcc;

namespace Store.State.Watch;

public enum WatchReplyKind : byte
{
    Created,

    /// <summary>The watcher could not be created. The watch ID is <see cref="WatchReply.NoWatcher"/>.</summary>
    Rejected,

    /// <summary>The watcher was canceled at the client's request.</summary>
    Canceled,

    /// <summary>
    /// The watcher was canceled because it needs compacted revisions or because the state was rolled back. No cancel
    /// reason is sent, because etcd clients derive their error from compact_revision.
    /// </summary>
    Compacted,

    /// <summary>
    /// A progress notification, which confirms that all events up to the revision have been sent to the watcher. If the
    /// watch ID is <see cref="WatchReply.NoWatcher"/>, the notification applies to all watchers on the stream.
    /// </summary>
    Progress,
    Events,
}

/// <summary>The reason why a watcher could not be created.</summary>
public enum WatchRejection : byte
{
    None,

    /// <summary>The start revision is negative.</summary>
    NegativeStart,
    EmptyRange,
    DuplicateId,

    /// <summary>Permission was denied. <see cref="WatchReply.Denied"/> contains the specific error.</summary>
    Denied,
}

/// <summary>An event that is ready to be delivered to watchers.</summary>
/// <param name="Previous">
/// The encoded KeyValue before the change. It is <c>null</c> if no watcher requested the previous value, if the key did
/// not exist, or if the previous version has been compacted.
/// </param>
public readonly record struct WatchEvent(StoredEvent Stored, ReadOnlyMemory<byte>? Previous)
{
    readonly IEventHistory? history;
    readonly int deferredPreviousBytes;

    /// <summary>
    /// Creates an event that does not retain its previous value but reloads it when the event is serialized.
    /// </summary>
    WatchEvent(StoredEvent stored, IEventHistory history, int previousBytes)
        : this(stored, null) => (this.history, deferredPreviousBytes) = (history, previousBytes);

    /// <summary>The size of the previous value in bytes, or zero if there is no previous value.</summary>
    public int PreviousBytes => Previous?.Length ?? deferredPreviousBytes;

    internal WatchEvent WithoutPrevious(IEventHistory history) => new(Stored, history, PreviousBytes);

    /// <summary>Returns the previous value, reloading it from the history if necessary.</summary>
    /// <exception cref="InvalidOperationException">The value was compacted after its size was recorded.</exception>
    public ReadOnlyMemory<byte> ReadPrevious()
    {
        var previous = Previous ?? history!.Previous(Stored);
        return previous?.Length == PreviousBytes
            ? previous.Value
            : throw new InvalidOperationException(
                "a previous value was compacted while the event was being sent; restart the watch"
            );
    }
}

/// <summary>
/// A message to send on a watch stream. It is sent as one WatchResponse, or as several if it is fragmented. This type
/// is a struct, and all watchers of a range share the same event list. Delivering an event to a thousand watchers of
/// one key therefore allocates only one list.
/// </summary>
/// <param name="Revision">
/// The header revision. It never decreases for a given watcher unless the state is rolled back.
/// </param>
public readonly record struct WatchReply(WatchReplyKind Kind, long WatchId, Revision Revision)
{
    public const long NoWatcher = -1;

    public WatchRejection Rejection { get; init; }

    public StoreError Denied { get; init; }

    public Revision CompactRevision { get; init; }

    /// <summary>
    /// The events in order. The list contains only complete revisions, and it is empty unless the reply kind is Events.
    /// For a large revision it is a <see cref="LazyList{T}"/>, which can throw <see cref="EventsLostException"/>.
    /// </summary>
    public IReadOnlyList<WatchEvent>? Events { get; init; }

    /// <summary>Whether the events are sent with their previous values (prev_kv).</summary>
    public bool WithPrevious { get; init; }

    /// <summary>Whether an oversized response may be split into fragments.</summary>
    public bool MayFragment { get; init; }
}
