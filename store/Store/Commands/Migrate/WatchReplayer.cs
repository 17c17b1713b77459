using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Commands.Migrate;

/// <summary>
/// Applies etcd watch events to the copy, using one transaction per revision. The copy therefore has the same revisions
/// and key versions as etcd, and clients can resume their watches on it. The copy does not serve clients during
/// replication, so its leases do not expire.
/// </summary>
/// <param name="getLeaseTtl">
/// Returns the granted TTL of a lease in seconds, or zero if the lease no longer exists.
/// </param>
sealed class WatchReplayer(StateMachine state, Func<long, Task<long>> getLeaseTtl)
{
    const int CompactionBatchSize = 10_000;

    public long Revision => state.View.Revision.Value;

    /// <summary>Applies a batch of watch events, skipping revisions that the copy already has.</summary>
    /// <param name="changes">The events in revision order. A revision must not be split across batches.</param>
    public async Task ApplyAsync(IEnumerable<Event> changes)
    {
        var fresh = changes.Where(change => change.Kv.ModRevision > Revision).ToList();
        foreach (var lease in fresh.Select(change => change.Kv.Lease).Where(lease => lease != 0).Distinct())
            await GrantAsync(lease);
        var (commands, last) = (new List<Command>(), Revision);
        foreach (var change in fresh)
        {
            if (change.Kv.ModRevision == last + 1)
            {
                commands.Add(new() { Txn = new() });
                last++;
            }
            else if (change.Kv.ModRevision != last || commands.Count == 0)
                throw new MigrationException(
                    $"revision {last + 1} is missing from the etcd watch stream; if authentication is enabled, --user"
                        + $" must be root"
                );
            commands[^1].Txn.Success.Add(ToRequestOp(change));
        }
        Run(commands);
        if (Revision != last)
            throw new MigrationException(
                $"the migrated data is at revision {Revision}, but etcd is at revision {last}; restart the migration"
            );
    }

    /// <summary>
    /// Synchronizes the set of leases with etcd. This step is needed because watch events report neither lease
    /// revocations nor leases that have no keys.
    /// </summary>
    public async Task SyncLeasesAsync(IReadOnlyList<long> leases)
    {
        foreach (var lease in leases)
            await GrantAsync(lease);
        Run([
            .. state
                .Leases.Select(lease => lease.Id.Value)
                .Except(leases)
                .Select(lease => new Command { LeaseRevoke = new() { ID = lease } }),
        ]);
    }

    /// <summary>
    /// Compacts the copy up to etcd's compaction revision, or up to the copy's current revision if that is lower. The
    /// copy can lag behind, because etcd may compact revisions whose events have been sent but not yet applied.
    /// </summary>
    public void Compact(long revision)
    {
        revision = Math.Min(revision, Revision);
        if (revision > state.View.Compacted.Value)
            Run([new() { Compaction = new() { Revision = revision } }]);
        while (state.CompactBatch(CompactionBatchSize)) { }
    }

    async Task GrantAsync(long lease)
    {
        if (state.FindLease(new(lease)) is not null)
            return;
        var seconds = await getLeaseTtl(lease);
        Run([
            new()
            {
                LeaseGrant = new() { ID = lease, TTL = seconds > 0 ? seconds : RestoreOptions.LostLeaseSeconds },
            },
        ]);
    }

    static RequestOp ToRequestOp(Event change) =>
        change.Type == Event.Types.EventType.Delete
            ? new() { RequestDeleteRange = new() { Key = change.Kv.Key } }
            : new()
            {
                RequestPut = new()
                {
                    Key = change.Kv.Key,
                    Value = change.Kv.Value,
                    Lease = change.Kv.Lease,
                },
            };

    void Run(List<Command> commands)
    {
        var entries = new List<Entry>(commands.Count);
        foreach (var command in commands)
        {
            if (state.View.Auth.Enabled)
                (command.Username, command.AuthRevision) = (AuthView.Root, state.View.Auth.Revision);
            var index = new LogIndex(state.Applied.Value + (ulong)entries.Count + 1);
            entries.Add(new(state.AppliedTerm, index, EntryKind.Normal, command.ToByteArray()));
        }
        if (state.Apply(entries, static _ => false).FirstOrDefault(one => one.Error != StoreError.None) is { } rejected)
            throw new MigrationException(
                $"an etcd change could not be applied to the migrated data: {rejected.Error}; restart the migration"
            );
    }
}
