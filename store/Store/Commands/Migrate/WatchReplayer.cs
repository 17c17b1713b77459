using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Commands.Migrate;

/// <summary>
/// Applies etcd's watch events to a copy, one transaction per revision. Revisions and versions therefore match, and
/// watchers can resume on the copy. The copy is not served meanwhile, so its leases do not expire.
/// </summary>
/// <param name="secondsOf">What a lease was granted for; zero when it is gone.</param>
sealed class WatchReplayer(StateMachine state, Func<long, Task<long>> secondsOf)
{
    const int RowsAtOnce = 10_000;

    public long Revision => state.View.Revision.Value;

    /// <param name="changes">In order, each revision whole.</param>
    public async Task TakeAsync(IEnumerable<Event> changes)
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
                    $"revision {last + 1} is missing in what etcd tells; with authentication on, --user must be root"
                );
            commands[^1].Txn.Success.Add(Repeated(change));
        }
        Run(commands);
        if (Revision != last)
            throw new MigrationException($"the copy is at revision {Revision} where etcd is at {last}; begin anew");
    }

    /// <summary>Leases that no key told of, or that are gone with their last key.</summary>
    public async Task TakeLeasesAsync(IReadOnlyList<long> leases)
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

    /// <summary>Gives up what etcd's compaction has given up.</summary>
    public void Compact(long revision)
    {
        if (revision > state.View.Compacted.Value)
            Run([new() { Compaction = new() { Revision = revision } }]);
        while (state.CompactSome(RowsAtOnce)) { }
    }

    async Task GrantAsync(long lease)
    {
        if (state.FindLease(new(lease)) is not null)
            return;
        var seconds = await secondsOf(lease);
        Run([
            new()
            {
                LeaseGrant = new() { ID = lease, TTL = seconds > 0 ? seconds : RestoreOptions.LostLeaseSeconds },
            },
        ]);
    }

    static RequestOp Repeated(Event change) =>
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
        if (state.Apply(entries, static _ => false).FirstOrDefault(one => one.Error != StoreError.None) is { } refused)
            throw new MigrationException($"the copy refuses what etcd has done: {refused.Error}; begin anew");
    }
}
