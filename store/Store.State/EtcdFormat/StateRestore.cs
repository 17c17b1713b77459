using System.Buffers;
using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Engine;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>Controls how the restored state differs from the snapshot.</summary>
/// <param name="BumpRevision">The amount to add to the latest revision.</param>
/// <param name="MarkCompacted">Whether to mark all revisions up to the new revision as compacted.</param>
public sealed record RestoreOptions(long BumpRevision, bool MarkCompacted)
{
    /// <summary>
    /// The TTL, in seconds, for a lease that must be recreated because it was granted and removed between two backups.
    /// The TTL is short so that the lease's keys expire soon, as they did in the original cluster.
    /// </summary>
    public const long LostLeaseSeconds = 60;

    /// <summary>
    /// The lease bucket from an earlier point in time. It supplies any leases that keys still reference but that are
    /// missing from the current bucket. The value is <c>null</c> if the keys and the leases are from the same point in
    /// time. In that case, a key whose lease is missing never expires.
    /// </summary>
    public IEnumerable<BackendPair>? FormerLeases { get; init; }

    /// <summary>
    /// The highest revision that the cluster being restored has already issued. The snapshot's revision is raised to
    /// this value before <see cref="BumpRevision"/> is added.
    /// </summary>
    public long AboveRevision { get; init; }

    /// <summary>Whether <see cref="ClockRevisions.BumpFor"/> replaces <see cref="BumpRevision"/>.</summary>
    public bool HasAutomaticBump { get; init; }

    /// <summary>
    /// The time from which to derive the revision, for data that no member starts on. The members of a cluster are
    /// restored at different times, so they derive it together when they start.
    /// </summary>
    public long? NowMs { get; init; }

    /// <summary>
    /// Whether the rows of other keys are empty or absent. A partial state can be read but not compacted.
    /// </summary>
    public bool IsPartial { get; init; }

    /// <summary>The revision of a partial backend, whose last row may be older.</summary>
    public long PartialRevision { get; init; }

    /// <summary>Whether the backend was salvaged, so that any of its revisions may lack changes.</summary>
    public bool IsSalvaged { get; init; }

    /// <summary>Receives the size of the state before the restore completes, and throws to reject it.</summary>
    public Action<StateSize>? RequireRoom { get; init; }

    /// <summary>
    /// The memory of the key index above which the restore stops writing, and from then on only measures the remaining
    /// rows. It then fails with <see cref="StateTooLargeException"/>, unless <see cref="RequireRoom"/> throws first.
    /// </summary>
    public long MaxIndexBytes { get; init; } = long.MaxValue;

    /// <summary>
    /// The default options, which bump the revision by one billion and mark it as compacted. A restored cluster must
    /// not reuse revisions. Otherwise, clients that saw later revisions would wait forever or treat new changes as
    /// already seen. Marking the revision as compacted forces every watcher to resync.
    /// </summary>
    public static readonly RestoreOptions Default = new(ClockRevisions.Bump, MarkCompacted: true);
}

/// <summary>Summarizes a completed restore.</summary>
/// <param name="Revision">The revision of the restored state.</param>
/// <param name="SnapshotRevision">The original revision of the snapshot.</param>
/// <param name="DroppedAlarms">The number of alarms that were dropped because their members no longer exist.</param>
public readonly record struct RestoredState(
    Revision Revision,
    Revision SnapshotRevision,
    long Rows,
    int Leases,
    int DroppedAlarms
)
{
    public StateSize Size { get; init; }

    public int Tenants { get; init; }

    /// <summary>The number of tenants whose unfinished restore or import was rolled back.</summary>
    public int RolledBackTenants { get; init; }

    /// <summary>
    /// The number of tenants that are fenced because their restore, import or deletion is unfinished.
    /// </summary>
    public int FencedTenants { get; init; }
}

/// <summary>
/// Builds a StoreCluster state from the buckets of an etcd backend. The state includes the key rows, leases and state
/// metadata, and each row is linked to the row that it supersedes. Members are not restored, because the new cluster
/// has its own membership. The same buckets and options always produce the same rows and hash. Invalid data causes a
/// <see cref="BackendFormatException"/>. The key bucket is enumerated once. The key index is built in the same pass and
/// saved, so that opening the state reads no rows.
/// </summary>
public sealed class StateRestore
{
    readonly IKeyValueEngine engine;
    readonly RestoredTenants tenants;
    readonly IndexBuilder keys;

    /// <summary>Without tenants, it does not matter which key a lease belongs to.</summary>
    readonly KeyRanks? ranks;
    readonly AppliedBatch batch = new();
    readonly ArrayBufferWriter<byte> rowBuffer = new();
    ReplicationRecord lineage = new();
    long compacted;
    long latest = StateMetadata.New.Revision;
    long rows;
    SpaceUsage space;

    /// <summary>Takes over from <see cref="keys"/> at <see cref="RestoreOptions.MaxIndexBytes"/>.</summary>
    StateSize.KeySample? overflow;

    StateRestore(IKeyValueEngine engine, RestoredTenants tenants, RestoreOptions options, long compacted)
    {
        this.engine = engine;
        this.tenants = tenants;
        this.compacted = compacted;
        keys = new IndexBuilder(HistoryStart(options));
        ranks = FormerLeases(options) is not null && tenants.Auth.Tenants.IsInUse ? new KeyRanks() : null;
    }

    /// <summary>Restores a backend into an engine.</summary>
    /// <param name="read">
    /// Returns the pairs of a bucket in order, or an empty sequence if the bucket does not exist.
    /// </param>
    /// <param name="engine">The destination engine, which must be empty.</param>
    public static RestoredState Run(
        Func<string, IEnumerable<BackendPair>> read,
        RestoreOptions options,
        IKeyValueEngine engine
    )
    {
        var (compacted, incarnations, featureLevel) = BackendRows.Meta(read(BackendKeys.Meta));
        var tenants = new RestoredTenants(read, options, compacted);
        var restore = new StateRestore(engine, tenants, options, compacted) { lineage = BackendRows.Replication(read) };
        restore.AddRows(read(BackendKeys.Key), options);
        var level = StateSize.LevelOf(read);
        if (restore.overflow is { } sample)
            restore.Refuse(sample.Total(leases: read(BackendKeys.Lease).Count(), restore.keys, level), options);
        var leases = restore.AddLeases(read(BackendKeys.Lease), restore.FormerLeases(options));
        AuthRestore.Write(tenants.Auth, restore.batch);
        if (!options.MarkCompacted)
            foreach (var time in BackendRows.RevisionTimes(read(BackendKeys.Meta)))
                restore.batch.Writes.Put(Table.Meta, MetaKeys.RevisionTime(time.Revision.Value), time.Encode());
        if (incarnations is not null)
            restore.batch.Writes.Put(Table.Meta, MetaKeys.FormerIncarnations, incarnations);
        return restore.Finish(options, leases, (featureLevel, level), isOwnSnapshot: incarnations is not null) with
        {
            DroppedAlarms = read(BackendKeys.Alarm).Count(),
            Tenants = tenants.Auth.Tenants.All.Length,
            RolledBackTenants = tenants.Rollbacks,
            FencedTenants = tenants.Auth.Tenants.All.Count(tenant => tenant.IsFenced),
        };
    }

    long HistoryStart(RestoreOptions options) => options.MarkCompacted ? long.MaxValue : compacted;

    /// <summary>The keys that a rollback brings back may have lost their leases.</summary>
    IEnumerable<BackendPair>? FormerLeases(RestoreOptions options) =>
        options.FormerLeases ?? (tenants.Rollbacks > 0 ? [] : null);

    void AddRows(IEnumerable<BackendPair> pairs, RestoreOptions options)
    {
        using var loader = engine.Load(Table.Revisions);
        foreach (var (id, tombstone, value) in BackendRows.Changes(pairs))
            Add(loader, id, tombstone, value.Span, options);
        loader.Finish();
    }

    /// <summary>The keys need their peak memory during a restore, even if later rows delete them.</summary>
    void Refuse(StateSize final, RestoreOptions options)
    {
        var peak = keys.Memory.ChargeAt(final.FeatureLevel);
        options.RequireRoom?.Invoke(final with { MemoryBytes = Math.Max(final.MemoryBytes, peak) });
        throw new StateTooLargeException();
    }

    void Add(ITableLoader loader, RowId id, bool tombstone, ReadOnlySpan<byte> value, RestoreOptions options)
    {
        if (!options.IsPartial)
            RequireNoGap(id, isMissing: value.IsEmpty, options);
        latest = id.Main.Value;
        if (value.IsEmpty)
            return;
        var fields = BackendRows.Fields(id, tombstone, value);
        if (tenants.IsRolledBack(fields.Key, id.Main))
            return;
        if (overflow is not null)
        {
            overflow.Add(id, fields, tombstone);
            return;
        }
        Put(loader, id, fields, tombstone);
        rows++;
        if (keys.Memory.CountedBytes <= options.MaxIndexBytes)
            return;
        overflow = new StateSize.KeySample(HistoryStart(options));
        keys.ForEach(overflow.AddIndexed);
    }

    /// <summary>
    /// Verifies that the backend contains the first change of every revision above the compacted revision, except
    /// for the revisions that the cluster skipped.
    /// </summary>
    void RequireNoGap(RowId id, bool isMissing, RestoreOptions options)
    {
        var previous = Math.Max(latest, compacted);
        if (options.MarkCompacted || id.Main.Value <= compacted || id.Main.Value == latest)
            return;
        foreach (var gap in lineage.Gaps)
            if (gap.After <= previous && previous < gap.Last)
                previous = gap.Last;
        if (id.Main.Value > previous + 1 || id.Sub != 0 || isMissing)
            throw new BackendFormatException(
                $"the rows between revision {previous} and {id.Main} are missing; restore with --mark-compacted and a"
                    + $" --bump-revision greater than 0"
            );
    }

    void Put(ITableLoader loader, RowId id, in KeyValueFields fields, bool tombstone)
    {
        var previous = keys.Add(fields.Key, MvccStore.ChangeOf(id, fields, tombstone));
        ranks?.OnChanged(fields.Key, wasLive: previous is not null, isLive: !tombstone);
        Span<byte> key = stackalloc byte[Row.KeyBytes];
        Row.WriteKey(key, id);
        var size = Row.Size(fields);
        var row = rowBuffer.GetSpan(size)[..size];
        Row.Write(row, fields, tombstone, previous?.Id ?? RowId.None, space.SupersededBytes);
        batch.HashPut(key, row);
        loader.Add(key, row);

        var cost = tombstone ? 0 : SpaceUsage.CostOf(fields.Key.Length, fields.Value.Length);
        var superseded = previous is { } put ? SpaceUsage.CostOf(fields.Key.Length, put.ValueBytes) : 0;
        space = space with { PutBytes = space.PutBytes + cost, SupersededBytes = space.SupersededBytes + superseded };
        if (id.Main.Value <= compacted)
            space = space with { CompactedBytes = space.SupersededBytes };
    }

    int AddLeases(IEnumerable<BackendPair> pairs, IEnumerable<BackendPair>? former)
    {
        var leases = pairs.Select(BackendRows.Lease).ToDictionary(lease => lease.Id);
        if (former is not null)
        {
            var missing = FirstKeysOfLeases(id => !leases.ContainsKey(id));
            foreach (var (id, key) in missing)
                leases[id] = LostLease(id, key);
            foreach (var lease in former.Select(BackendRows.Lease).Where(lease => missing.ContainsKey(lease.Id)))
                leases[lease.Id] = lease;
        }
        foreach (var lease in leases.Values.OrderBy(lease => lease.Id.Value))
            LeaseTable.Save(
                batch,
                new(lease.Id, lease.GrantedSeconds, lease.RemainingSeconds) { Tenant = tenants.OwnerOf(lease) }
            );
        return leases.Count;
    }

    /// <summary>Returns the selected leases of the live keys, each with its key of the lowest rank.</summary>
    Dictionary<LeaseId, byte[]> FirstKeysOfLeases(Func<LeaseId, bool> selects)
    {
        Dictionary<LeaseId, byte[]> first = [];
        keys.ForEach(entry =>
        {
            var id = new LeaseId(entry.Change.Lease);
            if (id.IsNone || !selects(id))
                return;
            if (!first.TryGetValue(id, out var other) || ranks?[entry.Key] < ranks?[other])
                first[id] = entry.Key;
        });
        return first;
    }

    LeaseInfo LostLease(LeaseId id, byte[] key) =>
        new(id, RestoreOptions.LostLeaseSeconds, 0) { Tenant = tenants.Auth.Tenants.OwnerOf(key)?.Id ?? 0 };

    /// <param name="levels">The feature level of the snapshot, and the one whose limits will apply.</param>
    RestoredState Finish(RestoreOptions options, int leases, (uint Stored, uint Limits) levels, bool isOwnSnapshot)
    {
        var snapshot = Math.Max(Math.Max(latest, compacted), options.IsPartial ? options.PartialRevision : 0);
        var floor = Math.Max(snapshot, options.AboveRevision);
        // etcd does not limit its revision, so its snapshots may leave no room for later writes.
        var highest = RevisionLimits.HighestAfter(isOwnSnapshot ? snapshot : Math.Min(snapshot, Revision.MaxValue / 2));
        var bump = options.HasAutomaticBump ? ClockRevisions.BumpFor(floor) : options.BumpRevision;
        if (bump > highest - floor)
            throw new BackendFormatException(
                $"cannot bump revision {floor} by {bump}; the result would exceed the maximum revision" + $" {highest}"
            );
        var revision = options.NowMs is { } nowMs ? ClockRevisions.Above(floor + bump, nowMs) : floor + bump;
        AddEpoch(options, snapshot, revision);
        if (options.MarkCompacted)
            compacted = revision;
        // See MvccStore.DiscountHistory.
        if (options.MarkCompacted || tenants.Auth.Tenants.IsInUse)
            space = space with { CompactedBytes = space.SupersededBytes };
        keys.RemoveDeleted(revision);
        var size = new StateSize(
            ResidentCost.ChargeAt(
                levels.Limits,
                StateSize.MemoryOf(keys).ChargeAt(levels.Limits),
                leases,
                authBytes: 0
            ),
            space.Live + (long)leases * LeaseTable.Cost
        )
        {
            FeatureLevel = levels.Limits,
        };
        options.RequireRoom?.Invoke(size);
        batch.Writes.Put(
            Table.Meta,
            MetaKeys.Applied,
            (
                StateMetadata.New with
                {
                    Revision = revision,
                    Compacted = compacted,
                    Space = space,
                    Hash = batch.Hash,
                    FeatureLevel = levels.Stored,
                }
            ).Encode()
        );
        engine.Write(batch.Writes);
        if (rows > 0)
            SaveIndex(revision);
        // The caller may open the state next, which needs the same memory again.
        keys.Free();
        ranks?.Free();
        return new(new(revision), new(snapshot), rows, leases, DroppedAlarms: 0) { Size = size };
    }

    void SaveIndex(long revision)
    {
        try
        {
            engine.Save(keys.Serialize(revision));
        }
        catch (EngineException)
        {
            // A disk that is too full for the index still holds a complete state, which only opens more slowly.
        }
    }

    /// <summary>
    /// Continues the epochs of a cluster that had sites, so that they can compare their data with the restored data.
    /// Any other cluster gets a new identity.
    /// </summary>
    void AddEpoch(RestoreOptions options, long snapshot, long revision)
    {
        IEnumerable<Epoch> earlier = lineage.Epochs.Any(epoch => epoch.Rank is not null) ? lineage.Epochs : [];
        // A migration from etcd continues its history.
        if (!earlier.Any() && revision == snapshot)
            return;
        var restored = new Epoch
        {
            Number = earlier.LastOrDefault()?.Number ?? 0,
            Cause = options.IsSalvaged ? EpochCause.Salvage : EpochCause.Restore,
            StartRevision = options.IsSalvaged || tenants.Rollbacks > 0 ? Revision.Initial.Value : snapshot,
            StartAuthVersion = tenants.Auth.Version,
            InitialRevision = revision,
        };
        var record = new ReplicationRecord { Epochs = { earlier, restored } };
        batch.Put(Table.Meta, MetaKeys.Replication, record.ToByteArray());
    }
}
