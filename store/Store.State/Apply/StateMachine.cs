using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

public sealed record StateOptions
{
    /// <summary>Newest encoded values are kept in memory up to this many bytes; the rest is read from the
    /// engine.</summary>
    public long ValueCacheBytes { get; init; } = 40 << 20;

    /// <summary>The newest events are kept in memory for watchers up to this many bytes.</summary>
    public long EventTailBytes { get; init; } = 8 << 20;

    /// <summary>What a command changes waits in memory up to so many bytes, and goes to the engine before it is done
    /// beyond them.</summary>
    public long BatchBytesMax { get; init; } = 4 << 20;

    /// <summary>Quota for live bytes; zero or less: none.</summary>
    public long QuotaBytes { get; init; } = 2L << 30;

    /// <summary>Limit for <see cref="StateView.ResidentBytes"/>. Commands that would add to it are rejected before
    /// they are proposed.</summary>
    public long ResidentBytesMax { get; init; } = long.MaxValue / 2;

    /// <summary>Memory for the answer to one command.</summary>
    public long AnswerBytesMax { get; init; } = 128 << 20;

    /// <summary>Floor for lease TTLs in seconds: 1.5 election timeouts, rounded up.</summary>
    public long LeaseTtlMinSeconds { get; init; } = 2;
}

/// <summary>
/// The replicated state: applies committed entries in order and publishes immutable views of the result. Deterministic:
/// the same entries give the same rows, answers and hashes on every member, whatever their options. One caller at a
/// time; views may be read by anybody.
/// </summary>
public sealed partial class StateMachine
{
    /// <summary>Retained bytes that count as one change. A few bytes in the log may be a megabyte here: a role is
    /// rewritten whole, <c>ignore_value</c> copies a value, and a transaction reads a range.</summary>
    const long BytesOfChange = 4 << 10;

    readonly IKeyValueEngine engine;
    readonly StateOptions options;
    readonly ViewSources published;
    readonly AppliedBatch batch = new();
    readonly MvccStore store;
    readonly Compactor compactor;
    readonly LeaseTable leases;
    readonly ClusterTable cluster;
    readonly AuthTable auth;
    readonly Quota quota;
    readonly RevisionTimeWriter times;
    readonly ResponseMemoryLimit responses;
    readonly CommandApplier commands;
    readonly HashHistory trail = new();

    StateMachine(IKeyValueEngine engine, StateOptions options)
    {
        this.engine = engine;
        this.options = options;
        published = new(engine, options.EventTailBytes, options.ValueCacheBytes);
        store = new(published, batch, options.BatchBytesMax);
        compactor = new(published, store);
        leases = new(batch);
        cluster = new(batch);
        auth = new(batch);
        quota = new(store, leases, cluster);
        times = new(batch, engine);
        responses = new(options.AnswerBytesMax);
        commands = new(store, leases, cluster, new(auth, leases), quota, times, responses);
    }

    /// <summary>
    /// Opens the state in the engine, or makes a new one: reads the rows and builds the index of keys. Throws
    /// <see cref="StateFormatException"/> when the state was written by a version with another format.
    /// </summary>
    public static StateMachine Open(IKeyValueEngine engine, StateOptions options)
    {
        var machine = new StateMachine(engine, options);
        machine.Restore();
        return machine;
    }

    /// <summary>Index and term of the last entry that is part of the state (in the same engine batch as its
    /// effects).</summary>
    public LogIndex Applied { get; private set; }

    public Term AppliedTerm { get; private set; }

    /// <summary>Votes as of <see cref="Applied"/>; empty in a new state.</summary>
    public MembershipConfig Config => cluster.Config;

    /// <summary>The newest view. Replaced as a whole after each <see cref="Apply"/>.</summary>
    public StateView View => published.Latest;

    /// <summary>In order of their ids. For the caller of <see cref="Apply"/> only, like
    /// <see cref="FindLease"/>.</summary>
    public IEnumerable<LeaseInfo> Leases => leases.All;

    /// <inheritdoc cref="IKeyValueEngine.IsCorrupt"/>
    public bool IsCorrupt => engine.IsCorrupt;

    /// <summary>Bytes that the cache of newest values holds.</summary>
    public long CachedBytes => store.CachedBytes;

    /// <summary>The running hash right after the entry was applied; null for what is not applied yet, was long ago, or
    /// before this member started.</summary>
    public ulong? HashAt(LogIndex index) => trail.At(index);

    /// <summary>The newest revision of which it is known when it was made.</summary>
    public TimedRevision? Timed => times.Newest;

    /// <inheritdoc cref="LeaseTable.From"/>
    internal IEnumerable<LeaseInfo> LeasesFrom(LeaseId first) => leases.From(first);

    public LeaseInfo? FindLease(LeaseId id) => leases.Find(id);

    /// <summary>Whether the encoded command would add to a state that already takes its share of memory.</summary>
    /// <param name="tolerance">Bytes by which the state may exceed <see cref="StateOptions.ResidentBytesMax"/>.</param>
    internal bool LacksMemoryFor(ReadOnlyMemory<byte> command, long tolerance = 0)
    {
        var free = options.ResidentBytesMax + tolerance - View.ResidentBytes;
        var hasRoom = View.ResidentBytes - tolerance < StatePressure.EntriesBytesMax(options.ResidentBytesMax);
        if (hasRoom || LoggedCommand.TryRead(command) is not { } decoded)
            return false;
        return new StateGrowth(store).Of(decoded) is var growth
            && (growth == Growth.Entries || (growth == Growth.History && free <= 0));
    }

    /// <summary>
    /// Settles in the command what depends on this member's own options, before it enters the log: its quota, the floor
    /// of a lease's time, and the id of a lease that came without. Members with other options then still apply it
    /// alike.
    /// </summary>
    /// <param name="leaseId">Used for a grant without id: positive, chosen by the caller at random.</param>
    public void Seal(Command command, LeaseId leaseId)
    {
        command.QuotaBytes = Math.Max(0, options.QuotaBytes);
        if (command.LeaseGrant is not { } grant)
            return;
        grant.TTL = Math.Max(grant.TTL, options.LeaseTtlMinSeconds);
        if (grant.ID == 0)
            grant.ID = leaseId.Value;
    }

    /// <summary>Applies entries that follow <see cref="Applied"/> without a hole, in one engine write; entries at or
    /// below it are skipped. One result for each entry applied, in order.</summary>
    /// <param name="isAwaited">Tells by its id whether somebody waits here for the answer to a request: the others'
    /// have no rows. Null: all are awaited.</param>
    /// <param name="changesMax">Once so many changes of keys were made, or as much memory is retained, the entries
    /// that are left are not applied.</param>
    public IReadOnlyList<ApplyResult> Apply(
        IReadOnlyList<Entry> entries,
        Func<ulong, bool>? isAwaited = null,
        long changesMax = long.MaxValue
    )
    {
        isAwaited ??= static _ => true;
        store.RefreshCache();
        var results = new List<ApplyResult>(entries.Count);
        commands.Operations = 0;
        var (indexed, taken) = (store.RowsIndexed, responses.TotalTaken);
        foreach (var entry in entries)
        {
            if (entry.Index <= Applied)
                continue;
            // The batch and the changes share their rows, but only the changes keep those that were written ahead.
            var retained = Math.Max(batch.Writes.SizeBytes, store.ChangeBytes) + responses.TotalTaken - taken;
            if (store.RowsIndexed - indexed + retained / BytesOfChange >= changesMax)
                break;
            Invariant.Require(entry.Index == Applied.Next);
            results.Add(commands.Run(entry, isAwaited));
            (Applied, AppliedTerm) = (entry.Index, entry.Term);
            trail.Add(Applied, batch.Hash);
        }
        LastApplied = new(entries.Count > 0 ? entries[0] : null, results.Count, commands.Operations);
        if (results.Count == 0)
            return results;
        Write();
        Publish();
        return results;
    }

    /// <summary>With the last <see cref="Apply"/>.</summary>
    public AppliedEntries LastApplied { get; private set; }

    /// <summary>The last entry since the start that no version could apply, and that every member passes over; zero
    /// when there was none.</summary>
    public LogIndex Refused => commands.Refused;

    /// <summary>True while <see cref="CompactSome"/> has something left to delete.</summary>
    public bool IsCompacting => !compactor.IsIdle;

    /// <summary>Rows that compaction has deleted since the start.</summary>
    public long CompactedRows => compactor.Deleted;

    /// <summary>Rows that it has looked at for this: each that was written, once.</summary>
    public long CompactionVisits => compactor.Visited;

    /// <summary>
    /// Works off a bounded piece of what compaction left to delete; false when nothing is left that it may. Called
    /// between applies, also when there is nothing to apply: it takes up into the cache what readers missed.
    /// </summary>
    /// <param name="upTo">Rows of later revisions stay: a saved index needs them. Null: none does.</param>
    public bool CompactSome(int rowsMax, Revision? upTo = null)
    {
        store.RefreshCache();
        var last = upTo?.Value ?? long.MaxValue;
        if (compactor.IsIdle || compactor.Reached >= last)
            return false;
        store.BeginDeleting();
        compactor.Step(rowsMax, last);
        Publish();
        return !compactor.IsIdle && compactor.Reached < last;
    }

    void Restore()
    {
        cluster.Restore(engine);
        auth.Restore(engine);
        leases.Restore(engine);
        compactor.Restore();
        var state = StateMetadata.Of(engine.Get(Table.Meta, MetaKeys.Applied));
        (Applied, AppliedTerm) = (new(state.Index), new(state.Term));
        batch.Hash = state.Hash;
        trail.Add(Applied, state.Hash);
        times.Restore(new(state.Revision));
        quota.RefusedCost = state.RefusedCost;
        store.Restore(state, compactor.Reached, leases);
        Publish();
    }

    StateMetadata State =>
        new(
            Applied.Value,
            AppliedTerm.Value,
            store.Revision,
            store.Compacted,
            store.Space,
            quota.RefusedCost,
            batch.Hash
        );

    void Write()
    {
        batch.Writes.Put(Table.Meta, MetaKeys.Applied, State.Encode(StateFormat.Under(cluster.View.Version)));
        engine.Write(batch.Writes);
        batch.Writes.Clear();
        store.Written();
        times.Written();
    }

    void Publish() =>
        published.Latest = new(published, store.Freeze(), State, cluster.View, auth.View)
        {
            Compactions = store.Compactions,
            RowsIndexed = store.RowsIndexed,
            IndexFoundAt = new(store.IndexFoundAt),
            TotalPutBytes = store.TotalPutBytes,
            LeaseCount = leases.Count,
            Crowded = leases.Crowded,
            LiveBytes = quota.LiveBytes,
            ResidentBytes = ResidentCost.Of(store, leases, auth.View),
            HistoryBytes = store.HistoryBytes,
            IsCompacting = IsCompacting,
        };
}
