using System.Collections.Immutable;
using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Requests;
using Store.State.Time;

namespace Store.State.Views;

/// <summary>
/// An immutable, thread-safe view of the state at one log index. A view can be retained indefinitely. If a snapshot is
/// installed and the old engine is closed, reads on this view are served from the latest view instead.
/// </summary>
public sealed class StateView
{
    readonly ViewSources published;
    readonly RangeReader reader;

    internal StateView(
        ViewSources published,
        IndexRoot root,
        StateMetadata applied,
        RevisionMap points,
        ClusterView cluster,
        AuthView auth
    )
    {
        this.published = published;
        reader = new(root, applied.Revision, points, published.Rows);
        Revision = new(applied.Revision);

        Applied = new(applied.Index);
        StateHash = applied.Hash;
        Cluster = cluster;
        Auth = auth;
    }

    public Revision Revision { get; }

    /// <summary>The keys whose state at the <see cref="Incomplete"/> revision and later cannot be read yet.</summary>
    internal KeyLocks? Locks { get; init; }

    /// <summary>
    /// The revision that is still being applied in slices, or <c>null</c>. Anything that reads the whole state, such as
    /// a snapshot, needs a view without one.
    /// </summary>
    public IncompleteRevision? Incomplete => Locks?.Incomplete;

    /// <summary>The latest revision at which all keys can be read.</summary>
    public Revision CompleteRevision => Incomplete is { } sliced ? new(sliced.Revision.Value - 1) : Revision;

    /// <summary>Returns whether the request must wait for a later view. See <see cref="Incomplete"/>.</summary>
    public bool IsLocked(RangeRequest request) => Locks?.Blocks(reader.Root, request) == true;

    /// <inheritdoc cref="IsLocked(RangeRequest)"/>
    public bool IsLocked(TxnRequest request) => Locks?.BlocksKeys(reader.Root, Footprint.Of(request)) == true;

    /// <summary>
    /// The lowest of the <see cref="CompactionPoints"/>, which is the only one without tenants. As in etcd, it is -1
    /// before the first compaction.
    /// </summary>
    public Revision Compacted => new(CompactionPoints.Lowest);

    /// <summary>For each key, the revision below which clients' reads and watches are rejected.</summary>
    public RevisionMap CompactionPoints => reader.Compacted;

    /// <summary>
    /// For each key, the revision below which history is deleted. It never exceeds the key's compaction point.
    /// </summary>
    public RevisionMap HistoryFloors { get; internal init; } = null!;

    internal ImmutableDictionary<uint, KeyspaceUsage> Usage { get; init; } = null!;

    /// <summary>Returns the usage of a tenant, or of the keys outside all tenants for ID 0.</summary>
    public KeyspaceUsage UsageOf(uint tenant) => Usage.GetValueOrDefault(tenant, KeyspaceUsage.Empty);

    internal SharedCapacity SharedData { get; init; }

    /// <summary>
    /// The memory that tenants share. They are charged the nominal size of their keys, so what compression saves is
    /// added to the total.
    /// </summary>
    internal SharedCapacity SharedMemory =>
        new(
            Limits.EntriesBytes + (NominalBytes - KeyMemory.NominalHistoryBytes) - (ResidentBytes - HistoryBytes),
            ResidentCost.Total(KeyMemory.NominalLiveBytes, LeaseCount, authBytes: 0)
        );

    /// <summary>Each tenant's part of <see cref="KeyMemory.NominalHistoryBytes"/>.</summary>
    internal ImmutableDictionary<uint, long> HistoryMemory { get; init; } = ImmutableDictionary<uint, long>.Empty;

    /// <inheritdoc cref="SharedCapacity.DataAllowanceOf"/>
    public long DataAllowanceOf(Tenant tenant) => SharedData.DataAllowanceOf(tenant, UsageOf(tenant.Id), Auth.Tenants);

    /// <inheritdoc cref="SharedCapacity.MemoryAllowanceOf"/>
    public long MemoryAllowanceOf(Tenant tenant) => SharedMemory.MemoryAllowanceOf(UsageOf(tenant.Id), Auth.Tenants);

    /// <summary>The most recent compactions for which no rows have been physically deleted yet.</summary>
    public IReadOnlyList<Compaction> Compactions { get; internal init; } = [];

    /// <summary>
    /// The number of rows that have been added to the key index since startup, including the rows read during startup.
    /// A restart would have to read this many rows unless a newer index has been saved.
    /// </summary>
    public long RowsIndexed { get; internal init; }

    /// <inheritdoc cref="MvccStore.BytesIndexed"/>
    public long BytesIndexed { get; internal init; }

    /// <inheritdoc cref="MvccStore.SavedIndexRevision"/>
    public Revision SavedIndexRevision { get; internal init; }

    /// <inheritdoc cref="MvccStore.TotalPutBytes"/>
    public long TotalPutBytes { get; internal init; }

    public LogIndex Applied { get; }

    public int LeaseCount { get; internal init; }

    internal KeyMemory KeyMemory { get; init; }

    /// <summary>The feature level whose state limit applies.</summary>
    public uint MemoryLevel { get; internal init; } = FeatureLevels.Oldest;

    /// <summary>
    /// The memory, in bytes, that counts toward the state limit: the key index, leases, users and roles. It can differ
    /// between members.
    /// </summary>
    public long ResidentBytes =>
        ResidentCost.ChargeAt(MemoryLevel, KeyMemory.ChargeAt(MemoryLevel), LeaseCount, Auth.Bytes);

    /// <summary>The part of <see cref="ResidentBytes"/> that compaction can free.</summary>
    public long HistoryBytes => KeyMemory.HistoryChargeAt(MemoryLevel);

    /// <summary>Like <see cref="ResidentBytes"/>, but with the <see cref="ResidentCost"/> of the keys.</summary>
    public long NominalBytes => KeyMemory.NominalBytes + ObjectBytes;

    /// <summary>Like <see cref="ResidentBytes"/>, but with the real size of the keys at every level.</summary>
    public long UsedBytes => KeyMemory.CountedBytes + ObjectBytes;

    /// <summary>The memory of the leases, users and roles, which is on the garbage collector's heap.</summary>
    public long ObjectBytes => ResidentCost.Total(keyBytes: 0, LeaseCount, Auth.Bytes);

    /// <summary>The part of <see cref="ProcessIndexes.Bytes"/> that this view needs.</summary>
    public long IndexBytes => KeyMemory.Bytes;

    /// <summary>The total size of the index nodes that were replaced since the state was opened.</summary>
    public long ReplacedIndexBytes { get; internal init; }

    /// <summary>The limits of the smallest member that this one knows of, at the <see cref="MemoryLevel"/>.</summary>
    public MemberLimits Limits { get; internal init; } = MemberLimits.None;

    /// <summary>The part of <see cref="HistoryBytes"/> that belongs to tenants, by their nominal share.</summary>
    internal long TenantHistoryBytes =>
        (long)((double)HistoryMemory.Values.Sum() * HistoryBytes / Math.Max(1, KeyMemory.NominalHistoryBytes));

    /// <summary>Whether rows of compacted revisions are still being deleted.</summary>
    public bool IsCompacting { get; internal init; }

    /// <summary>
    /// The bytes that count toward the quota: keys and values with their overhead, including uncompacted history, and
    /// leases.
    /// </summary>
    public long LiveBytes { get; internal init; }

    /// <summary>
    /// The running hash of all changes up to <see cref="Applied"/>. Members with different hashes at the same index
    /// have diverged.
    /// </summary>
    public ulong StateHash { get; }

    public ClusterView Cluster { get; }

    public AuthView Auth { get; }

    public ReplicationView Replication { get; internal init; } = ReplicationView.Empty;

    /// <summary>Returns what the keyspace of a tenant serves, or that of the cluster for ID 0.</summary>
    public KeyspaceState KeyspaceStateOf(uint tenant) => KeyspaceState.Of(Replication, Auth.Tenants, tenant);

    /// <summary>What the cluster's keyspace serves.</summary>
    public KeyspaceState ClusterKeyspace => KeyspaceStateOf(tenant: 0);

    /// <inheritdoc cref="LeaseTable.Digest"/>
    internal ulong LeaseDigest { get; init; }

    public EventLog Events => published.Events;

    /// <summary>A reader that maps between revisions and wall-clock times.</summary>
    public RevisionTimeReader RevisionTimes => new((from, to) => published.Engine.Scan(Table.Meta, from, to));

    /// <summary>The number of live keys.</summary>
    public long KeyCount => reader.Root.Live;

    /// <summary>
    /// Serves a validated range request without decoding the rows. Can fail with <c>Compacted</c>,
    /// <c>FutureRevision</c>, <c>InvalidSortOption</c> or <c>KeysLocked</c>. If a concurrent compaction removes rows
    /// during a read of the current revision, the read is served from a later view.
    /// </summary>
    /// <param name="maxCost">
    /// The memory limit for the rows, in bytes. A larger result fails with <see cref="StoreError.ResponseTooLarge"/>.
    /// </param>
    public RangeResult Range(RangeRequest request, long maxCost = long.MaxValue) =>
        Read((request, maxCost), static (view, args) =>
            view.IsLocked(args.request)
                ? (true, new(StoreError.KeysLocked, view.Revision, [], More: false, 0))
                : CompleteIfNotNull(view.reader.Range(args.request, args.maxCost))
        );

    /// <summary>
    /// Returns the number of keys, including deleted keys, that a scan of the range would visit. The count does not
    /// require a scan.
    /// </summary>
    public long CountKeysInRange(RangeRequest request) =>
        IndexReader.CountEntries(reader.Root, new(request.Key.Span, request.RangeEnd.Span));

    /// <inheritdoc cref="IEventHistory.FirstChangeIn"/>
    internal Revision FirstChangeIn(ReadOnlySpan<byte> key, ReadOnlySpan<byte> rangeEnd, Revision from) =>
        from.Value < CompactionPoints.HighestIn(key, rangeEnd)
            ? from
            : new(
                FirstChangeFinder.Find(
                    reader.Root,
                    new(key, rangeEnd),
                    from.Value,
                    LastSearchable(new(key, rangeEnd), from)
                )
            );

    /// <summary>Returns the revision up to which the index shows all changes of the range from a revision on.</summary>
    long LastSearchable(KeyRange range, Revision from) =>
        (
            Incomplete is { } sliced && from <= sliced.Revision && sliced.Keys.Overlaps(range)
                ? CompleteRevision
                : Revision
        ).Value;

    /// <summary>
    /// Returns whether the transaction would put or delete any key in this view. Only the comparisons are evaluated.
    /// </summary>
    public bool WouldWrite(TxnRequest request) =>
        Read(request, static (view, request) => CompleteIfNotNull(TxnPlan.Create(view.reader, request))).Writes;

    /// <summary>
    /// Serves a transaction without a log entry if the selected branches contain only reads. Returns <c>null</c> if the
    /// transaction would write or touches locked keys. The request must have passed
    /// <see cref="RequestValidation.CheckTxn"/>.
    /// </summary>
    /// <param name="maxCost">
    /// The memory limit for the response, in bytes. A larger response fails with
    /// <see cref="StoreError.ResponseTooLarge"/>.
    /// </param>
    /// <param name="scheduled">
    /// The cost that the caller has reserved. A higher one fails with <see cref="StoreError.TooManyRequests"/>.
    /// </param>
    public TxnResult? Txn(TxnRequest request, long maxCost = long.MaxValue, CommandCost? scheduled = null) =>
        Read((request, maxCost, scheduled), static (view, args) =>
            view.IsLocked(args.request)
                ? (true, null)
                : (TxnReader.TryRead(view.reader, args.request, args.maxCost, args.scheduled, out var result), result)
        );

    /// <summary>Estimates the cost of a request in this view. Only puts, deletions and transactions have one.</summary>
    /// <param name="maxCost">The response cost, in bytes, above which counting stops.</param>
    /// <param name="maxVisits">The number of key visits above which counting stops.</param>
    public CommandCost EstimateCost(IMessage? request, long maxCost, long maxVisits = CommandCost.MaxKeyVisits) =>
        Read((request, maxCost, maxVisits), static (view, args) =>
            (true, CostEstimator.Estimate(view.reader, args.request, args.maxCost, args.maxVisits))
        );

    /// <summary>
    /// Returns the encoded KeyValue that a key had before the given revision, or <c>null</c> if the key did not exist
    /// or the value has been compacted.
    /// </summary>
    internal ReadOnlyMemory<byte>? PreviousKeyValue(ReadOnlyMemory<byte> key, Revision revision) =>
        Read((key, revision), static (view, args) => (true, view.LoadBefore(args.key.Span, args.revision)));

    ReadOnlyMemory<byte>? LoadBefore(ReadOnlySpan<byte> key, Revision revision) =>
        IndexReader.Find(reader.Root, key) is { } entry
        && entry.TryAt(revision.Value - 1, out var id)
        && published.Rows.Load(id) is { } row
            ? Row.KeyValue(row)
            : default(ReadOnlyMemory<byte>?);

    /// <summary>
    /// Returns the CRC-32C of all keys and values up to a revision, computed like etcd's HashKV. Zero selects the
    /// current revision. Can fail with <c>Compacted</c>, <c>FutureRevision</c> or <c>KeysLocked</c>.
    /// </summary>
    public HashResult HashKv(Revision revision) => HashKvCancelable(revision, () => false);

    /// <summary>Computes the same hash as <see cref="HashKv"/> but supports cancellation.</summary>
    /// <exception cref="OperationCanceledException"><paramref name="isCanceled"/> returned <c>true</c>.</exception>
    public HashResult HashKvCancelable(Revision revision, Func<bool> isCanceled) => Hash(revision, isCanceled, null);

    /// <summary>
    /// Computes the hash of the etcd cluster from which this state was copied. To bump a revision, etcdutl adds an
    /// empty row, which clients cannot read and which is not copied. etcd hashes the latest such row forever.
    /// </summary>
    public HashResult HashKvWithBump(Revision revision, RowId? bump) => Hash(revision, () => false, bump);

    HashResult Hash(Revision revision, Func<bool> isCanceled, RowId? bump) =>
        Read((revision, isCanceled, bump), static (view, args) => view.Incomplete is { } sliced
            && (args.revision.Value <= 0 || args.revision >= sliced.Revision)
                ? (true, new() { Error = StoreError.KeysLocked })
            : HashReader.Hash(
                view.RowsUpTo,
                view.reader,
                args.revision.Value,
                isCanceled: args.isCanceled,
                bump: args.bump
            )
                is { } result
                ? (true, result)
            : (false, default));

    IEnumerable<EngineRow> RowsUpTo(byte[] end) => published.Engine.Scan(Table.Revisions, Array.Empty<byte>(), end);

    /// <summary>
    /// Pins this view or a later view, so that a long-running reader can access its rows regardless of compaction.
    /// </summary>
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
                // A snapshot replaced the state, so retry with the current state.
            }
        }
    }

    /// <summary>
    /// Serializes the key index for <see cref="IKeyValueEngine.Save"/>. Startup can use the saved index only after all
    /// changes up to this view have been flushed. The view must not have an <see cref="Incomplete"/> revision.
    /// </summary>
    public IEnumerable<ReadOnlyMemory<byte>> SerializeIndex()
    {
        Invariant.Require(Incomplete is null);
        return SavedIndex.Serialize(reader.Root, Revision.Value, Replication.Record.Generation);
    }

    /// <summary>
    /// Runs a read against this view. If compaction has deleted rows that the read needs, retries it against a later
    /// view.
    /// </summary>
    /// <param name="read">The read operation. It reports an incomplete result if a required row was deleted.</param>
    T Read<TArgs, T>(TArgs args, Func<StateView, TArgs, (bool IsWhole, T Result)> read)
    {
        for (var view = this; ; )
        {
            try
            {
                if (read(view, args) is (true, var result))
                    return result;
                view = view.NewerCompactedView();
            }
            catch (ObjectDisposedException) when (view.published.IsReplaced)
            {
                view = published.InUse.Latest;
            }
        }
    }

    static (bool IsWhole, T Result) CompleteIfNotNull<T>(T? result)
        where T : class => (result is not null, result!);

    /// <summary>Returns a later view to retry with after compaction has deleted rows that this view needs.</summary>
    StateView NewerCompactedView()
    {
        var latest = published.Latest;
        Invariant.Require(latest.CompactionPoints != CompactionPoints);
        return latest;
    }
}
