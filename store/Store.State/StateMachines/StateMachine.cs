using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Auth;
using Store.State.Commands;
using Store.State.Engine;
using Store.State.Integrity;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Requests;
using Store.State.Time;
using Store.State.Views;

namespace Store.State.StateMachines;

public sealed record StateOptions
{
    /// <summary>
    /// The size of the in-memory cache of current values, in bytes. Other values are read from the engine.
    /// </summary>
    public long ValueCacheBytes { get; init; } = 40 << 20;

    /// <summary>The size of the in-memory buffer of recent events for watchers, in bytes.</summary>
    public long EventTailBytes { get; init; } = 8 << 20;

    /// <summary>
    /// The maximum number of bytes of changes to buffer in memory. A command that exceeds this size is written to the
    /// engine in parts before it completes.
    /// </summary>
    public long MaxBatchBytes { get; init; } = 4 << 20;

    /// <summary>
    /// The number of key changes above which a command that this member proposes is applied in slices of that size, or
    /// zero to apply every command at once. See <see cref="SliceRunner"/>.
    /// </summary>
    public uint SliceKeys { get; init; }

    /// <summary>The quota on live bytes. Zero or a negative value disables the quota.</summary>
    public long QuotaBytes { get; init; } = 2L << 30;

    /// <summary>
    /// The limit for <see cref="StateView.ResidentBytes"/>. Commands that would exceed it are rejected before they are
    /// proposed.
    /// </summary>
    public long MaxResidentBytes { get; init; } = long.MaxValue / 2;

    /// <summary>The maximum memory for the response to one command, in bytes.</summary>
    public long MaxResponseBytes { get; init; } = 128 << 20;

    /// <summary>The minimum lease TTL in seconds, which is 1.5 election timeouts rounded up.</summary>
    public long MinLeaseTtlSeconds { get; init; } = 2;

    /// <summary>
    /// Whether the compactions that this member proposes retain their history. If so, the leader must propose
    /// <see cref="TrimHistory"/> commands to remove it.
    /// </summary>
    public bool RetainsHistory { get; init; }
}

/// <summary>
/// The replicated state machine, which applies committed entries in order and publishes immutable views of the result.
/// It is deterministic: the same entries produce the same rows, responses and hashes on every member, regardless of the
/// member's options. The class is not thread-safe, but its views can be read from any thread.
/// </summary>
public sealed partial class StateMachine
{
    /// <summary>
    /// The number of retained bytes that count as one change toward the batch limit. A log entry of a few bytes can
    /// retain a megabyte of memory. For example, a role change rewrites the whole role, <c>ignore_value</c> copies a
    /// value, and a transaction can read a range.
    /// </summary>
    const long BytesPerChange = 4 << 10;

    readonly IKeyValueEngine engine;
    readonly StateOptions options;
    readonly AppliedBatch batch = new();
    readonly ResponseMemoryLimit responses;
    readonly HashHistory hashHistory = new();

    // The remaining fields are replaced when a standby discards its data.
    volatile ViewSources published;
    MvccStore store;
    Compactor compactor;
    LeaseTable leases;
    ClusterTable cluster;
    AuthTable auth;
    UsageTable usage;
    ReplicationTable replication;
    Quota quota;
    RevisionTimeWriter times;
    CommandApplier commands;

    StateMachine(IKeyValueEngine engine, StateOptions options)
    {
        (this.engine, this.options) = (engine, options);
        responses = new(options.MaxResponseBytes);
        Load(CreateSources());
    }

    /// <summary>
    /// Opens the state stored in the engine, or creates an empty state, and builds the key index from the rows.
    /// </summary>
    /// <exception cref="StateFormatException">The state was written in an unsupported format.</exception>
    public static StateMachine Open(IKeyValueEngine engine, StateOptions options) => new(engine, options);

    /// <summary>
    /// The index of the last applied entry. The index and the term are stored in the same engine batch as the entry's
    /// changes.
    /// </summary>
    public LogIndex Applied { get; private set; }

    public Term AppliedTerm { get; private set; }

    /// <summary>The Raft membership configuration as of <see cref="Applied"/>. It is empty in a new state.</summary>
    public MembershipConfig Config => cluster.Config;

    /// <summary>The latest view, which is replaced atomically after each <see cref="Apply"/>.</summary>
    public StateView View => published.Latest;

    /// <summary>
    /// The leases, ordered by ID. Like <see cref="FindLease"/>, this property is safe only on the thread that calls
    /// <see cref="Apply"/>.
    /// </summary>
    public IEnumerable<LeaseInfo> Leases => leases.All;

    /// <inheritdoc cref="IKeyValueEngine.IsCorrupt"/>
    public bool IsCorrupt => engine.IsCorrupt;

    /// <summary>The current size of the value cache, in bytes.</summary>
    public long CachedBytes => store.CachedBytes;

    /// <summary>
    /// Evicts all but the newest events from memory. Watchers read older events from the engine. This method is safe
    /// only on the thread that calls <see cref="Apply"/>.
    /// </summary>
    public void TrimEvents() => published.Tail.Trim();

    /// <summary>
    /// Returns the running hash immediately after the given entry was applied. Returns <c>null</c> if the entry has not
    /// been applied yet, is too old, or was applied before this member started.
    /// </summary>
    public ulong? HashAt(LogIndex index) => hashHistory.At(index);

    /// <summary>The latest revision that has a recorded timestamp.</summary>
    public TimedRevision? LatestTimedRevision => times.Newest;

    /// <inheritdoc cref="LeaseTable.From"/>
    internal IEnumerable<LeaseInfo> LeasesFrom(LeaseId first) => leases.From(first);

    public LeaseInfo? FindLease(LeaseId id) => leases.Find(id);

    /// <inheritdoc cref="LeaseReplicator.HoldOf"/>
    internal StoreError HoldOf(LeaseInfo? lease) => commands.Replication.Leases.HoldOf(lease);

    /// <inheritdoc cref="LeaseTable.OwnedBy"/>
    public IReadOnlyCollection<LeaseId> LeasesOf(uint tenant) => leases.OwnedBy(tenant);

    /// <summary>
    /// Returns whether the encoded command would grow a state that has already reached its memory limit.
    /// </summary>
    /// <param name="command">The encoded command.</param>
    /// <param name="tolerance">
    /// The number of bytes by which the state may exceed <see cref="StateOptions.MaxResidentBytes"/>.
    /// </param>
    internal bool WouldExceedMemoryLimit(ReadOnlyMemory<byte> command, long tolerance = 0)
    {
        var free = options.MaxResidentBytes + tolerance - View.ResidentBytes;
        var hasCapacity = View.ResidentBytes - tolerance < StatePressure.MaxEntriesBytes(options.MaxResidentBytes);
        // A tenant may not use more memory than remains free, so no tenant can fill the state for the others.
        var used = View.ResidentBytes - View.HistoryBytes - tolerance;
        var tenantLimit = StatePressure.MaxEntriesBytes(options.MaxResidentBytes) - used;
        var limitsTenants = used > tenantLimit && !auth.View.Tenants.All.IsEmpty;
        if ((hasCapacity && !limitsTenants) || LoggedCommand.TryRead(command) is not { } decoded)
            return false;
        if (
            hasCapacity
            && (auth.View.TenantOf(decoded.Username) is not { } tenant || usage[tenant.Id].ResidentBytes <= tenantLimit)
        )
            return false;
        return new StateGrowth(store).Classify(decoded) is var growth
            && (growth == Growth.Entries || (growth == Growth.History && free <= 0));
    }

    /// <summary>
    /// Fills in the fields of a command that depend on this member's options: the quota, history retention, the slice
    /// size and the minimum lease TTL. Also assigns a lease ID if the client did not provide one. The fields are set
    /// before the command is appended to the Raft log, so that members with different options apply it identically.
    /// </summary>
    /// <param name="leaseId">A random positive ID, which is used if a lease grant has no ID.</param>
    public void PrepareProposal(Command command, LeaseId leaseId)
    {
        command.QuotaBytes = Math.Max(0, options.QuotaBytes);
        if (MayChangeManyKeys(command))
            command.SliceKeys = options.SliceKeys;
        if (command.Compaction is not null || command.Replication?.Step is not null)
            command.RetainHistory =
                options.RetainsHistory && StatePressure.CanRetainHistory(View, options.MaxResidentBytes);
        if (command.LeaseGrant is not { } grant)
            return;
        grant.TTL = Math.Max(grant.TTL, options.MinLeaseTtlSeconds);
        if (grant.ID == 0)
            grant.ID = leaseId.Value;
    }

    /// <summary>
    /// Applies the entries after <see cref="Applied"/> in one engine write. Entries that have already been applied are
    /// skipped. Returns one result per applied entry, in order.
    /// </summary>
    /// <param name="isAwaited">
    /// Returns whether a local request with the given ID is waiting for its response. If no request is waiting, the
    /// response is built without rows. If this argument is <c>null</c>, all responses are built in full.
    /// </param>
    /// <param name="maxChanges">
    /// The number of key changes after which the method stops and leaves the remaining entries unapplied. Retained
    /// memory also counts toward this limit. The method also stops after a slice, and when a standby discards
    /// its data.
    /// </param>
    public IReadOnlyList<ApplyResult> Apply(
        IReadOnlyList<Entry> entries,
        Func<ulong, bool>? isAwaited = null,
        long maxChanges = long.MaxValue
    )
    {
        isAwaited ??= static _ => true;
        store.RefreshCache();
        var results = new List<ApplyResult>(entries.Count);
        (commands.Operations, commands.HasSliced) = (0, false);
        var (indexed, reservedBefore) = (store.RowsIndexed, responses.TotalReserved);
        foreach (var entry in entries)
        {
            if (entry.Index <= Applied)
                continue;
            // Use the larger size instead of the sum, because the batch and the change list reference the same rows.
            // Only the change list retains rows that have already been written to the engine.
            var retained =
                Math.Max(batch.Writes.SizeBytes, store.ChangeBytes) + responses.TotalReserved - reservedBefore;
            if (commands.HasSliced || store.RowsIndexed - indexed + retained / BytesPerChange >= maxChanges)
                break;
            Invariant.Require(entry.Index == Applied.Next);
            results.Add(commands.Run(entry, isAwaited));
            (Applied, AppliedTerm) = (entry.Index, entry.Term);
            hashHistory.Add(Applied, batch.Hash);
            if (commands.Replication.MustReset)
                break;
        }
        LastApplied = new(entries.Count > 0 ? entries[0] : null, results.Count, commands.Operations);
        if (results.Count == 0)
            return results;
        if (commands.Replication.MustReset)
            Reset();
        Write();
        Publish();
        return results;
    }

    /// <summary>Whether a command is being applied in slices, for which the leader must propose more entries.</summary>
    public bool IsSlicing => commands.Slices.IsRunning;

    /// <summary>
    /// Completes the sliced command, if there is one, with entries that are not in the Raft log. Use this method only
    /// on a copy of the state that no member runs on.
    /// </summary>
    public void FinishSlices()
    {
        var slice = new Command { NextSlice = new() }.ToByteArray();
        while (IsSlicing)
            Apply([new(AppliedTerm, Applied.Next, EntryKind.Normal, slice)], static _ => false);
    }

    /// <summary>The entries that the last call to <see cref="Apply"/> applied.</summary>
    public AppliedEntries LastApplied { get; private set; }

    /// <summary>
    /// The index of the last entry since startup that was skipped because it is invalid in every software version, or
    /// zero if no entry was skipped. All members skip the same entries.
    /// </summary>
    public LogIndex LastSkippedIndex => commands.LastSkippedIndex;

    /// <summary>Whether <see cref="CompactBatch"/> still has rows to delete.</summary>
    public bool IsCompacting => !compactor.IsIdle;

    /// <summary>The number of rows that compaction has deleted since startup.</summary>
    public long CompactedRows => compactor.Deleted;

    /// <summary>The number of rows that compaction has visited. Each written row is visited once.</summary>
    public long CompactionVisits => compactor.Visited;

    /// <summary>
    /// Deletes a bounded number of compacted rows. Returns <c>false</c> if no more rows may be deleted. Call this
    /// method between calls to <see cref="Apply"/>, even when there is nothing to compact, because it also adds rows to
    /// the cache after cache misses.
    /// </summary>
    /// <param name="upTo">
    /// The last revision whose rows may be deleted, or <c>null</c> for no limit. A saved key index needs the rows of
    /// later revisions.
    /// </param>
    public bool CompactBatch(int maxRows, Revision? upTo = null)
    {
        store.RefreshCache();
        var last = upTo?.Value ?? long.MaxValue;
        if (!compactor.IsIdle && !compactor.CanStep(last))
            return false;
        store.ForgetCompactions();
        if (compactor.IsIdle)
            return false;
        compactor.Step(maxRows, last);
        Publish();
        return compactor.CanStep(last);
    }

    static bool MayChangeManyKeys(Command command) =>
        command.Txn is { } txn
            ? DeletesRange(txn.Success) || DeletesRange(txn.Failure)
            : command is { DeleteRange.RangeEnd.IsEmpty: false } or { LeaseRevoke: not null } or { Restore: not null };

    static bool DeletesRange(RepeatedField<RequestOp> operations)
    {
        for (var i = 0; i < operations.Count; i++)
            if (
                operations[i].RequestDeleteRange is { RangeEnd.IsEmpty: false }
                || (operations[i].RequestTxn is { } txn && (DeletesRange(txn.Success) || DeletesRange(txn.Failure)))
            )
                return true;
        return false;
    }

    ViewSources CreateSources() => new(engine, options.EventTailBytes, options.ValueCacheBytes);

    [MemberNotNull(nameof(published), nameof(store), nameof(compactor), nameof(leases), nameof(cluster), nameof(auth))]
    [MemberNotNull(nameof(usage), nameof(replication), nameof(quota), nameof(times), nameof(commands))]
    void Load(ViewSources sources)
    {
        published = sources;
        auth = new(batch);
        usage = new(batch, auth);
        store = new(sources, batch, usage.Record, options.MaxBatchBytes);
        compactor = new(sources, store);
        leases = new(batch);
        cluster = new(batch);
        replication = new(batch);
        quota = new(store, leases, cluster);
        times = new(batch, engine);
        commands = new(batch, new(store, leases, cluster, auth, usage, replication), quota, times, responses);
        Restore();
    }

    void Restore()
    {
        cluster.Restore(engine);
        replication.Restore(engine);
        auth.Restore(engine);
        leases.Restore(engine);
        commands.Slices.Restore(engine);
        compactor.Restore();
        var state = StateMetadata.FromRow(engine.Get(Table.Meta, MetaKeys.Applied));
        (Applied, AppliedTerm) = (new(state.Index), new(state.Term));
        batch.Hash = state.Hash;
        hashHistory.Add(Applied, state.Hash);
        times.Restore(new(state.Revision));
        quota.RejectedCost = state.RejectedCost;
        store.Restore(state, compactor.DeletedUpTo, replication.View.Record.Generation, AttachKey);
        compactor.RestoreSpans();
        usage.Restore(engine, store.Reader.Root, leases);
        Publish();

        void AttachKey(long lease, byte[] key) => leases.Attach(new LeaseId(lease), key);
    }

    StateMetadata State =>
        new(
            Applied.Value,
            AppliedTerm.Value,
            store.Revision,
            store.Floors.Lowest,
            store.Space,
            quota.RejectedCost,
            batch.Hash
        );

    void Write()
    {
        usage.Save();
        batch.Writes.Put(
            Table.Meta,
            MetaKeys.Applied,
            State.Encode(StateFormat.ForClusterVersion(ClusterVersions.Parse(cluster.View.Version)))
        );
        engine.Write(batch.Writes);
        batch.Writes.Clear();
        store.OnBatchWritten();
        times.OnBatchWritten();
    }

    void Publish() =>
        published.Latest = new(published, store.Freeze(), State, store.Points, cluster.View, auth.View)
        {
            HistoryFloors = store.Floors,
            Locks = commands.Slices.Locks is { Incomplete: not null } locks ? locks : null,
            Usage = usage.Saved,
            Replication = replication.View,
            LeaseDigest = leases.Digest,
            Compactions = store.Compactions,
            RowsIndexed = store.RowsIndexed,
            BytesIndexed = store.BytesIndexed,
            SavedIndexRevision = new(store.SavedIndexRevision),
            TotalPutBytes = store.TotalPutBytes,
            LeaseCount = leases.Count,
            LargeLeases = leases.LargeLeases,
            LiveBytes = quota.LiveBytes,
            ResidentBytes = ResidentCost.Total(store.ResidentBytes, leases.Count, auth.View.Bytes),
            HistoryBytes = store.HistoryBytes,
            IsCompacting = IsCompacting,
        };
}
