using Store.Protocol.Mvccpb;
using Store.Protocol.Tenants;

namespace Chaos.Tests;

/// <summary>Compares the results of restores with the model's keys at the restored revision.</summary>
sealed class RestoreCheck(History history, IReadOnlyList<Replay> replays)
{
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
