using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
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

/// <summary>
/// The replicated state machine, which applies committed entries in order and publishes immutable views of the result.
/// It is deterministic: the same entries produce the same rows, responses and hashes on every member, regardless of the
/// member's options. The class is not thread-safe, but its views can be read from any thread.
/// </summary>
public sealed class StateMachine
{
    /// <summary>
    /// The number of retained bytes that count as one change toward the batch limit. A log entry of a few bytes can
    /// retain a megabyte of memory. For example, a role change rewrites the whole role, <c>ignore_value</c> copies a
    /// value, and a transaction can read a range.
    /// </summary>
    const long BytesPerChange = 4 << 10;

    /// <summary>The number of key visits that take as long as one change.</summary>
    const long VisitsPerChange = 100;

    readonly IKeyValueEngine engine;
    readonly StateOptions options;
    readonly AppliedBatch batch = new();
    readonly ResponseMemoryLimit responses;
    readonly ProposalSettings settings;
    readonly HashHistory hashHistory = new();
    volatile Entry? applying;
    MemberLimits limits;

    // The remaining fields are replaced when a standby discards its data.
    volatile ViewSources published;
    AppliedState state;
    Compactor compactor;
    CommandApplier commands;

    StateMachine(IKeyValueEngine engine, StateOptions options)
    {
        this.engine = engine;
        this.options = options;
        OwnLimits = new MemberLimits(options.MaxResidentBytes, options.CeilingBytes, Math.Max(0, options.QuotaBytes))
        {
            FirstLevelStateBytes = options.FirstLevelResidentBytes ?? options.MaxResidentBytes,
        };
        limits = OwnLimits;
        responses = new ResponseMemoryLimit(options.MaxResponseBytes);
        settings = new ProposalSettings(
            options.SliceKeys,
            options.MaxResponseBytes,
            options.MaxDeletedKeys,
            options.MinLeaseTtlSeconds,
            LeaseId.None,
            RetainsHistory
        );
        Load(CreateSources());
    }

    /// <summary>
    /// Opens the state stored in the engine, or creates an empty state, and builds the key index from the rows.
    /// </summary>
    /// <exception cref="StateFormatException">The state was written in an unsupported format.</exception>
    /// <exception cref="StateTooLargeException">The state exceeds <see cref="StateOptions.CeilingBytes"/>.</exception>
    public static StateMachine Open(IKeyValueEngine engine, StateOptions options) => new(engine, options);

    internal MemberLimits OwnLimits { get; }

    /// <summary>Publishes a view with other <see cref="StateView.Limits"/>, which affect only proposals.</summary>
    public void SetLimits(MemberLimits smallest)
    {
        limits = smallest;
        Publish();
    }

    /// <summary>
    /// The index of the last applied entry. The index and the term are stored in the same engine batch as the entry's
    /// changes.
    /// </summary>
    public LogIndex Applied { get; private set; }

    public Term AppliedTerm { get; private set; }

    /// <summary>
    /// The entry that is being applied, or whose command has thrown an exception. It can be read from any thread.
    /// </summary>
    public Entry? Applying => applying;

    /// <summary>The Raft membership configuration as of <see cref="Applied"/>. It is empty in a new state.</summary>
    public MembershipConfig Config => state.Cluster.Config;

    /// <summary>The latest view, which is replaced atomically after each <see cref="Apply"/>.</summary>
    public StateView View => published.Latest;

    /// <summary>
    /// The leases, ordered by ID. Like <see cref="FindLease"/>, this property is safe only on the thread that calls
    /// <see cref="Apply"/>.
    /// </summary>
    public IEnumerable<LeaseInfo> Leases => state.Leases.All;

    /// <inheritdoc cref="IKeyValueEngine.IsCorrupt"/>
    public bool IsCorrupt => engine.IsCorrupt;

    /// <summary>The current size of the value cache, in bytes.</summary>
    public long CachedBytes => state.Store.CachedBytes;

    /// <summary>
    /// Evicts all but the newest events from memory. Watchers read older events from the engine. This method is safe
    /// only on the thread that calls <see cref="Apply"/>.
    /// </summary>
    public void TrimEvents() => published.Tail.Trim();

    /// <summary>Moves the limit of the value cache toward a size, and frees old versions of the key index.</summary>
    public void ReleaseMemory(long cacheBytes)
    {
        published.LimitCache(cacheBytes);
        state.Store.SweepIndex();
    }

    /// <summary>
    /// Returns the running hash immediately after the given entry was applied. Returns <c>null</c> if the entry has not
    /// been applied yet, is too old, or was applied before this member started.
    /// </summary>
    public ulong? HashAt(LogIndex index) => hashHistory.At(index);

    /// <summary>The latest revision that has a recorded timestamp.</summary>
    public TimedRevision? LatestTimedRevision => state.Times.Newest;

    /// <inheritdoc cref="LeaseTable.From"/>
    internal IEnumerable<LeaseInfo> LeasesFrom(LeaseId first) => state.Leases.From(first);

    public LeaseInfo? FindLease(LeaseId id) => state.Leases.Find(id);

    /// <summary>
    /// Returns why a lease can be neither renewed nor expired. See <see cref="KeyspaceState.Leases"/>.
    /// </summary>
    internal StoreError LeaseHoldReason(LeaseInfo? lease) => state.KeyspaceStateOf(lease?.Tenant ?? 0).Leases;

    /// <summary>Returns the keys and leases that an entry may read or write in the current state.</summary>
    internal Footprint FootprintOf(Entry entry) =>
        entry.Kind == EntryKind.Normal
        && LoggedCommand.TryRead(entry.Data) is { } command
        && CommandTable.Find(command.OperationCase) is { } type
            ? type.Footprint(state, command)
            : Footprint.None;

    /// <inheritdoc cref="LeaseTable.OwnedBy"/>
    public IReadOnlyCollection<LeaseId> LeasesOf(uint tenant) => state.Leases.OwnedBy(tenant);

    /// <summary>
    /// Returns whether the encoded command would grow a state that has already reached its memory limit.
    /// </summary>
    /// <param name="command">The encoded command.</param>
    /// <param name="tolerance">
    /// The number of bytes by which the state may exceed its limit. Tenants get half, so that the rest remains for root
    /// and for small tenants.
    /// </param>
    internal bool WouldExceedMemoryLimit(ReadOnlyMemory<byte> command, long tolerance = 0)
    {
        var limit = View.Limits.StateBytes;
        var hasCapacity = View.ResidentBytes - tolerance < StatePressure.MaxEntriesBytes(limit);
        var limitsTenants = View.Auth.Tenants.IsInUse && StatePressure.IsHistoryScarce(View, limit);
        if ((hasCapacity && !limitsTenants) || LoggedCommand.TryRead(command) is not { } decoded)
            return false;
        var growth = CommandTable.Find(decoded.OperationCase)?.Growth(state.Store, decoded) ?? Growth.None;
        if (growth == Growth.None)
            return false;
        var tenant = View.Auth.TenantOf(decoded.Username)?.Id ?? 0;
        if (tenant != 0 && StatePressure.OutrunsTrimming(View, limit + tolerance, tenant))
            return true;
        var threshold = growth == Growth.Entries ? StatePressure.MaxEntriesBytes(limit) : limit;
        var granted = tenant == 0 ? tolerance : tolerance / 2;
        return View.ResidentBytes
            >= threshold + Math.Max(granted, StatePressure.ToleranceFor(View, limit, tenant, threshold));
    }

    /// <inheritdoc cref="ReserveClaim.Of" path="/summary"/>
    internal ReserveClaim? ClaimOf(Command command) =>
        ReserveClaim.Of(
            state.Store,
            command,
            hasRoomAfterCompaction: View.ResidentBytes - View.HistoryBytes < View.Limits.EntriesBytes
        );

    /// <summary>
    /// Fills in the fields of a command that depend on this member's options: the limits, history retention, the slice
    /// size and the minimum lease TTL. Also assigns a lease ID if the client did not provide one. The fields are set
    /// before the command is appended to the Raft log, so that members with different options apply it identically.
    /// </summary>
    /// <param name="leaseId">A random positive ID, which is used if a lease grant has no ID.</param>
    public void PrepareProposal(Command command, LeaseId leaseId)
    {
        command.QuotaBytes = Math.Max(0, options.QuotaBytes);
        command.MemoryBytes = View.Auth.Tenants.IsInUse ? View.SharedMemory.Total : 0;
        CommandTable
            .Find(command.OperationCase)
            ?.Prepare(command, settings with { NewLeaseId = leaseId, FeatureLevel = View.Cluster.FeatureLevel });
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
    /// memory and visited keys also count toward this limit. The method also stops after a slice, and when a standby
    /// discards its data.
    /// </param>
    public IReadOnlyList<ApplyResult> Apply(
        IReadOnlyList<Entry> entries,
        Func<ulong, bool>? isAwaited = null,
        long maxChanges = long.MaxValue
    )
    {
        isAwaited ??= static _ => true;
        state.Store.RefreshCache();
        var results = new List<ApplyResult>(entries.Count);
        commands.BeginBatch();
        var indexed = state.Store.RowsIndexed;
        var reservedBefore = responses.TotalReserved;
        var visitsBefore = state.KeyVisits;
        foreach (var entry in entries)
        {
            if (entry.Index <= Applied)
                continue;
            // Use the larger size instead of the sum, because the batch and the change list reference the same rows.
            // Only the change list retains rows that have already been written to the engine.
            var retained =
                Math.Max(batch.Writes.SizeBytes, state.Store.ChangeBytes) + responses.TotalReserved - reservedBefore;
            var work = retained / BytesPerChange + (state.KeyVisits - visitsBefore) / VisitsPerChange;
            if (commands.HasSliced || state.Store.RowsIndexed - indexed + work >= maxChanges)
                break;
            Invariant.Require(entry.Index == Applied.Next);
            results.Add(Run(entry, isAwaited));
            Applied = entry.Index;
            AppliedTerm = entry.Term;
            hashHistory.Add(Applied, batch.Hash);
            if (state.Copies.MustReset)
                break;
        }
        LastApplied = new(entries.Count > 0 ? entries[0] : null, results.Count, commands.Operations);
        if (results.Count == 0)
            return results;
        if (state.Copies.MustReset)
            Reset();
        Write();
        Publish();
        return results;
    }

    /// <summary>Whether a command is being applied in slices, for which the leader must propose more entries.</summary>
    public bool IsSlicing => state.Slices.IsRunning;

    /// <inheritdoc cref="Slicing.SliceQueue.First"/>
    public ulong? FirstTicket => state.Slices.Queue.First;

    /// <summary>
    /// Returns whether the command with the given <see cref="ApplyResult.Ticket"/> has waited enough.
    /// </summary>
    public bool IsDue(ulong ticket) => state.Slices.Queue.IsDue(ticket, IsSlicing);

    /// <summary>
    /// Completes the sliced command and discards the tickets of waiting commands, with entries that are not in the Raft
    /// log. Use this method only on a copy of the state that no member runs on.
    /// </summary>
    public void FinishSlices()
    {
        var slice = new Command { NextSlice = new() }.ToByteArray();
        while (IsSlicing || FirstTicket is not null)
            Apply([new(AppliedTerm, Applied.Next, EntryKind.Normal, slice)], static _ => false);
    }

    /// <summary>Returns the key operations that have been applied since the last call.</summary>
    public OperationCounts TakeOperations() => state.Operations.Take();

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
        state.Store.RefreshCache();
        var last = upTo?.Value ?? long.MaxValue;
        if (!compactor.IsIdle && !compactor.CanStep(last))
            return false;
        state.Store.ForgetCompactions();
        if (compactor.IsIdle)
            return false;
        compactor.Step(maxRows, last);
        Publish();
        return compactor.CanStep(last);
    }

    /// <summary>
    /// Replaces this state with <paramref name="next"/>, after which this state's engine may be closed. Readers that
    /// find the engine closed retry against the new state.
    /// </summary>
    public void ReplaceWith(StateMachine next) => published.ReplaceWith(next.published);

    ApplyResult Run(Entry entry, Func<ulong, bool> isAwaited)
    {
        foreach (var skipped in options.SkippedEntries)
            if (skipped.Matches(entry))
                entry = entry with { Data = default };
        applying = entry;
        var visitsBefore = state.KeyVisits;
        var result = commands.Run(entry, isAwaited);
        result.KeyVisits = state.KeyVisits - visitsBefore;
        applying = null;
        return result;
    }

    /// <summary>A tenant's history is removed only by <see cref="RetentionPolicy"/>, which protects backups.</summary>
    bool RetainsHistory(Command command) =>
        options.RetainsHistory
        && (
            View.Auth.TenantOf(command.Username) is not null
            || StatePressure.CanRetainHistory(View, View.Limits.StateBytes)
        );

    ViewSources CreateSources() => new(engine, options.EventTailBytes, options.ValueCacheBytes);

    [MemberNotNull(nameof(published), nameof(state), nameof(compactor), nameof(commands))]
    void Load(ViewSources sources)
    {
        published = sources;
        state = new AppliedState(engine, sources, batch, responses, options.MaxBatchBytes);
        compactor = new Compactor(sources, state.Store);
        commands = new CommandApplier(state, responses);
        Restore();
    }

    /// <summary>
    /// Writes the current batch together with the deletion of all data, and reopens the state, when a standby begins to
    /// copy its source. Users stay until the copy replaces them, so that authentication is never disabled in between.
    /// </summary>
    void Reset()
    {
        var empty = StateMetadata.New with
        {
            Index = Applied.Value,
            Term = AppliedTerm.Value,
            RejectedCost = state.Quota.RejectedCost,
            Hash = batch.Hash,
            FeatureLevel = state.Cluster.View.FeatureLevel,
        };
        // Readers must have a state to retry with before the rows of their views disappear.
        var next = CreateSources();
        var never = RevisionMap.Uniform(RevisionMap.Never);
        next.Latest = new StateView(next, new KeyIndex().Freeze(), empty, never, state.Cluster.View, state.Auth.View)
        {
            HistoryFloors = never,
            Usage = ImmutableDictionary<uint, KeyspaceUsage>.Empty,
            Replication = state.Links.View,
            MemoryLevel = MemoryLevel,
            Limits = limits.At(MemoryLevel),
        };
        published.ReplaceWith(next);
        published.Engine.Revoke();

        var afterAllRows = RowId.FirstOf(long.MaxValue);
        batch.Writes.DeleteRange(Table.Revisions, Row.EngineKey(RowId.None), Row.EngineKey(afterAllRows));
        foreach (var kind in MetaKeys.Data)
            batch.Writes.DeleteRange(Table.Meta, kind, MetaKeys.EndOf(kind));
        WriteBatch(empty);
        Load(next);
    }

    void Restore()
    {
        state.Cluster.Restore(engine);
        state.Links.Restore(engine);
        state.Auth.Restore(engine);
        state.Leases.Restore(engine);
        state.Slices.Restore(engine);
        compactor.Restore();
        var stored = StateMetadata.FromRow(engine.Get(Table.Meta, MetaKeys.Applied));
        Applied = new LogIndex(stored.Index);
        AppliedTerm = new Term(stored.Term);
        batch.Hash = stored.Hash;
        hashHistory.Add(Applied, stored.Hash);
        state.Times.Restore(new(stored.Revision));
        state.Quota.RejectedCost = stored.RejectedCost;
        var generation = state.Links.View.Record.Generation;
        var indexBytes = options.CeilingBytes - ResidentCost.Total(0, state.Leases.Count, state.Auth.View.Bytes);
        state.Store.Restore(stored, compactor.DeletedUpTo, generation, indexBytes, AttachKey);
        compactor.RestoreSpans();
        state.Usage.Restore(engine, state.Store.Reader.Root, state.Leases);
        Publish();

        void AttachKey(long lease, byte[] key)
        {
            state.Leases.Attach(new LeaseId(lease), key);
            StateTooLargeException.ThrowIfAbove(KeyMemory.CountedBytes, indexBytes);
        }
    }

    KeyMemory KeyMemory => state.Store.Memory.WithAttachments(state.Leases.AttachmentBytes);

    uint MemoryLevel =>
        Math.Max(state.Cluster.View.FeatureLevel, state.Cluster.View.IsNew ? options.NewClusterLevel : 0);

    StateMetadata Metadata =>
        new(
            Applied.Value,
            AppliedTerm.Value,
            state.Store.Revision,
            state.Store.Floors.Lowest,
            state.Store.Space,
            state.Quota.RejectedCost,
            batch.Hash
        )
        {
            FeatureLevel = state.Cluster.View.FeatureLevel,
        };

    void Write()
    {
        state.Usage.Save();
        WriteBatch(Metadata);
        state.Store.OnBatchWritten();
        state.Times.OnBatchWritten();
    }

    void WriteBatch(StateMetadata metadata)
    {
        batch.Writes.Put(Table.Meta, MetaKeys.Applied, metadata.Encode());
        engine.Write(batch.Writes);
        batch.Writes.Clear();
    }

    void Publish() =>
        published.Latest = new(
            published,
            state.Store.Freeze(),
            Metadata,
            state.Store.Points,
            state.Cluster.View,
            state.Auth.View
        )
        {
            HistoryFloors = state.Store.Floors,
            Locks = state.Slices.Locks is { Incomplete: not null } locks ? locks : null,
            Usage = state.Usage.Saved,
            MemoryLevel = MemoryLevel,
            Limits = limits.At(MemoryLevel),
            SharedData = new SharedCapacity(options.QuotaBytes, state.Quota.LiveBytes),
            HistoryMemory = state.HistoryMemory.Snapshot(state.Auth.View.Tenants, state.Store.Reader.Root),
            Replication = state.Links.View,
            LeaseDigest = state.Leases.Digest,
            Compactions = state.Store.Compactions,
            RowsIndexed = state.Store.RowsIndexed,
            BytesIndexed = state.Store.BytesIndexed,
            SavedIndexRevision = new(state.Store.SavedIndexRevision),
            TotalPutBytes = state.Store.TotalPutBytes,
            LeaseCount = state.Leases.Count,

            LiveBytes = state.Quota.LiveBytes,
            KeyMemory = KeyMemory,
            ReplacedIndexBytes = state.Store.ReplacedIndexBytes,
            IsCompacting = IsCompacting,
        };
}
