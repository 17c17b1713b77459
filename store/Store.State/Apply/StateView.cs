using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <summary>
/// The state at one moment: immutable, readable from any number of places at once. A view may be kept for any time.
/// When a snapshot has replaced its state and the engine is closed, the newest view answers in its place.
/// </summary>
public sealed partial class StateView
{
    readonly ViewSources published;
    readonly RangeReader reader;

    internal StateView(ViewSources published, IndexNode root, StateMetadata applied, ClusterView cluster, AuthView auth)
    {
        this.published = published;
        reader = new(root, applied.Revision, applied.Compacted, published.Rows);
        Revision = new(applied.Revision);
        Compacted = new(applied.Compacted);
        Applied = new(applied.Index);
        StateHash = applied.Hash;
        Cluster = cluster;
        Auth = auth;
    }

    public Revision Revision { get; }

    /// <summary>Reads below this revision are refused. -1 before the first compaction, as etcd reports it.</summary>
    public Revision Compacted { get; }

    /// <summary>The last compactions, as long as every row that they give up is still there.</summary>
    public IReadOnlyList<Compaction> Compactions { get; internal init; } = [];

    /// <summary>So many rows a start would read that finds the index as it was when this process began.</summary>
    public long RowsIndexed { get; internal init; }

    /// <inheritdoc cref="MvccStore.IndexFoundAt"/>
    public Revision IndexFoundAt { get; internal init; }

    /// <inheritdoc cref="MvccStore.TotalPutBytes"/>
    public long TotalPutBytes { get; internal init; }

    public LogIndex Applied { get; }

    public int LeaseCount { get; internal init; }

    public LargeLeases Crowded { get; internal init; } = LargeLeases.None;

    /// <summary>Estimated memory of what cannot be evicted: the key index, leases, users and roles. It differs between
    /// members while they compact.</summary>
    public long ResidentBytes { get; internal init; }

    /// <summary>The part of <see cref="ResidentBytes"/> that compaction can free.</summary>
    public long HistoryBytes { get; internal init; }

    /// <summary>Rows of compacted revisions are still being deleted.</summary>
    public bool IsCompacting { get; internal init; }

    /// <summary>Bytes that the quota counts: keys, values and what they cost, live and not yet compacted, and
    /// leases.</summary>
    public long LiveBytes { get; internal init; }

    /// <summary>Hash over everything that was ever applied up to <see cref="Applied"/>; members that differ at the same
    /// index have diverged.</summary>
    public ulong StateHash { get; }

    public ClusterView Cluster { get; }

    public AuthView Auth { get; }

    public EventLog Events => published.Events;

    /// <summary>When revisions were made.</summary>
    public RevisionTimeReader Times => new((from, to) => published.Engine.Scan(Table.Meta, from, to));

    /// <summary>Keys that are not deleted.</summary>
    public long KeyCount => reader.Root.Live;

    /// <summary>
    /// Answers a Range that was already checked for a key; encoded rows are not decoded. Errors: Compacted,
    /// FutureRevision, InvalidSortOption. When compaction overtakes a read of the newest revision, the answer is that
    /// of a later view.
    /// </summary>
    /// <param name="costMax">AnswerTooLarge when the rows would take more memory.</param>
    public RangeResult Range(RangeRequest request, long costMax = long.MaxValue) =>
        Read((request, costMax), static (view, asked) => IfAny(view.reader.Range(asked.request, asked.costMax)));

    /// <summary>Keys that a search through the range looks at, deleted ones too. They are not looked at for
    /// this.</summary>
    public long KeysOf(RangeRequest request) =>
        IndexReader.CountEntries(reader.Root, new(request.Key.Span, request.RangeEnd.Span));

    /// <summary>Whether the path that the transaction takes here puts or deletes something. Only the comparisons are
    /// looked at.</summary>
    public bool WouldWrite(TxnRequest request) =>
        Read(request, static (view, request) => IfAny(TxnPlan.Make(view.reader, request))).Writes;

    /// <summary>
    /// Answers a transaction whose taken path only reads, without the log; null when it would write and so must be
    /// proposed. The request was checked by <see cref="RequestValidation.CheckTxn"/>.
    /// </summary>
    /// <param name="costMax">AnswerTooLarge when the answer would take more memory.</param>
    public TxnResult? Txn(TxnRequest request, long costMax = long.MaxValue) =>
        Read((request, costMax), static (view, asked) =>
            (TxnReader.TryRead(view.reader, asked.request, asked.costMax, out var result), result)
        );

    /// <summary>What the command will take in memory, if it is applied to this view.</summary>
    /// <param name="costMax">Counted no further than a little above it.</param>
    public CommandCost Weigh(Command command, long costMax) =>
        Read((command, costMax), static (view, asked) =>
            (true, new CostEstimator(view.reader, asked.costMax).Weigh(asked.command))
        );

    /// <summary>The same of a transaction that need not become a command.</summary>
    public CommandCost Weigh(TxnRequest request, long costMax) =>
        Read((request, costMax), static (view, asked) =>
            (true, new CostEstimator(view.reader, asked.costMax).Weigh(asked.request))
        );

    /// <summary>
    /// The encoded KeyValue that a revision has found, null when there was none or compaction has removed it.
    /// </summary>
    internal ReadOnlyMemory<byte>? Before(ReadOnlyMemory<byte> key, Revision revision) =>
        Read((key, revision), static (view, asked) => (true, view.LoadBefore(asked.key.Span, asked.revision)));

    ReadOnlyMemory<byte>? LoadBefore(ReadOnlySpan<byte> key, Revision revision) =>
        IndexReader.Find(reader.Root, key) is { } entry
        && entry.TryAt(revision.Value - 1, out var id)
        && published.Rows.Load(id) is { } row
            ? Row.KeyValue(row)
            : default(ReadOnlyMemory<byte>?);

    /// <summary>CRC-32C over keys and values up to the revision, as etcd computes HashKV; zero means now. Errors:
    /// Compacted, FutureRevision.</summary>
    public HashResult HashKv(Revision revision) => HashKvUnlessGone(revision, () => false);

    /// <summary>The same for somebody who may leave before it is done.</summary>
    /// <exception cref="OperationCanceledException">Nobody waits for it any more.</exception>
    public HashResult HashKvUnlessGone(Revision revision, Func<bool> isGone) =>
        Read((revision, isGone), static (view, asked) =>
            HashReader.Hash(view.RowsUpTo, view.reader, asked.revision.Value, isGone: asked.isGone) is { } result
                ? (true, result)
                : (false, default)
        );

    IEnumerable<EngineRow> RowsUpTo(byte[] end) => published.Engine.Scan(Table.Revisions, Array.Empty<byte>(), end);

    /// <summary>This view or a later one, with its rows held for a long reader.</summary>
    public PinnedView Pin()
    {
        for (var view = this; ; view = published.InUse.Latest)
        {
            try
            {
                if (PinnedView.TryPin(view, view.published, view.reader) is { } pinned)
                    return pinned;
            }
            catch (ObjectDisposedException) when (view.published.IsReplaced)
            {
                // The state in use is pinned instead.
            }
        }
    }

    /// <summary>The index of keys for <see cref="IKeyValueEngine.Save"/>: of use to a start once everything up to this
    /// view is flushed.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Index() => SavedIndex.Of(reader.Root, Revision.Value);

    /// <summary>Reads this view, or a later one if rows of this one are gone.</summary>
    /// <param name="read">Its result is not whole when compaction has deleted a row that it needed.</param>
    T Read<TAsked, T>(TAsked asked, Func<StateView, TAsked, (bool IsWhole, T Result)> read)
    {
        for (var view = this; ; )
        {
            try
            {
                if (read(view, asked) is (true, var result))
                    return result;
                view = view.Overtaking();
            }
            catch (ObjectDisposedException) when (view.published.IsReplaced)
            {
                view = published.InUse.Latest;
            }
        }
    }

    static (bool IsWhole, T Result) IfAny<T>(T? result)
        where T : class => (result is not null, result!);

    /// <summary>The later view whose compaction deleted what this one still wanted to read.</summary>
    StateView Overtaking()
    {
        var latest = published.Latest;
        Invariant.Require(latest.Compacted > Compacted);
        return latest;
    }
}

/// <summary>The rows are encoded mvccpb.KeyValue messages as they go on the wire.</summary>
public sealed record RangeResult(
    StoreError Error,
    Revision Revision,
    IReadOnlyList<ReadOnlyMemory<byte>> KeyValues,
    bool More,
    long Count
);

public readonly record struct HashResult(
    StoreError Error,
    uint Hash,
    Revision Compacted,
    Revision HashRevision,
    Revision Current
);

/// <param name="Response">With header.revision set; null on error.</param>
public sealed record TxnResult(StoreError Error, TxnResponse? Response);
