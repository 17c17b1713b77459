using Store.Protocol.Mvccpb;
using Store.Protocol.Tenants;

namespace Chaos.Tests;

/// <summary>Compares the results of restores with the model's state at the restored revision.</summary>
sealed class RestoreCheck(History history, IReadOnlyList<Replay> replays, StateModel model)
{
    /// <summary>The restored TTL of a lease that began and ended between two backups.</summary>
    const long UnknownTtl = 60;

    /// <summary>The number of restored keyspaces whose expected content was known.</summary>
    public int Compared { get; private set; }

    /// <summary>A restore from backups reproduces the keys with all their metadata.</summary>
    public IEnumerable<Violation?> CheckBackups() =>
        history.Restored.Select(restored =>
            Compare(
                $"The backup of {restored.Keyspace} at revision {restored.Revision}",
                history.Now,
                KeysAt(restored.Keyspace, restored.Revision),
                restored.Content
            )
        );

    /// <summary>A restore from backups also reproduces the leases, users, roles and tenants.</summary>
    public IEnumerable<Violation?> CheckStates() =>
        from state in history.RestoredStates
        let facts = FactsOf(state, lease => lease.Ttl != UnknownTtl || state.StateRevision == state.Revision)
        let required = model
            .Required(state.Revision, state.StateRevision)
            .Where(fact => !state.FencedTenants.Any(tenant => Facts.IsLeaseOf(tenant, fact)))
        select Describe(
            $"The state of {state.Target} at revisions {state.Revision} to {state.StateRevision}",
            [.. facts.Where(fact => !model.Allows(fact, state.Revision, state.StateRevision))],
            [.. required.Except(facts)]
        );

    /// <summary>A recovery point never changes, even where the model allows several states.</summary>
    public IEnumerable<Violation?> CheckRepeatedRestores() =>
        from point in history.RestoredStates.GroupBy(state => state.Target)
        let states = point.Select(state => FactsOf(state, lease => lease.Ttl >= UnknownTtl)).ToList()
        from later in states.Skip(1)
        select Describe(
            $"A later restore with {point.Key}",
            [.. later.Except(states[0])],
            [.. states[0].Except(later)]
        );

    /// <summary>A tenant's restore writes new revisions, and omits the keys of expired leases.</summary>
    public IEnumerable<Violation?> CheckTenants() =>
        from call in history.Calls
        let tenant = (call.Response as TenantResponse)?.Tenant
        where tenant?.Operation is { State: TenantState.Restoring, EndRevision: > 0 }
        let restore = tenant.Operation
        let target = restore.Failure is "" ? restore.To.Revision : restore.StartRevision
        select Compare(
            $"The restore of {tenant.Name} to revision {target}",
            call.End,
            UnleasedValues(KeysAt(tenant.Name, target)),
            UnleasedValues(KeysAt(tenant.Name, restore.EndRevision))
        );

    static List<string> FactsOf(RestoredState state, Func<RestoredLease, bool> counts) =>
        [
            .. state.Facts,
            .. state.Leases.Where(counts).Select(lease => Facts.Lease(lease.Keyspace, lease.Id, lease.Ttl)),
        ];

    Violation? Describe(string subject, List<string> extra, List<string> missing) =>
        missing is [] && extra is []
            ? null
            : new(
                Guarantee.Restores,
                history.Now,
                $"{subject} has [{string.Join("; ", extra)}] instead of [{string.Join("; ", missing)}]."
            );

    static IEnumerable<KeyValue>? UnleasedValues(IEnumerable<KeyValue>? keys) =>
        keys?.Where(kv => kv.Lease == 0).Select(kv => new KeyValue { Key = kv.Key, Value = kv.Value });

    IEnumerable<KeyValue>? KeysAt(string keyspace, long revision) =>
        replays.FirstOrDefault(replay => replay.Covers(keyspace, revision))?.Model.At(revision).Values;

    Violation? Compare(string subject, TimeSpan time, IEnumerable<KeyValue>? expected, IEnumerable<KeyValue>? actual)
    {
        if (expected is null || actual is null)
            return null;
        Compared++;
        var (missing, extra) = (expected.Except(actual).ToList(), actual.Except(expected).ToList());
        return missing is [] && extra is []
            ? null
            : new(
                Guarantee.Restores,
                time,
                $"{subject} has {MessageText.Of(extra)} instead of {MessageText.Of(missing)}."
            );
    }
}
