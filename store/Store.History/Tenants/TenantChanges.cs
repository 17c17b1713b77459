using System.Runtime.CompilerServices;
using Google.Protobuf;
using Store.History.Service;
using Store.Node.Loop;
using Store.Rpc.Wire;
using Store.State;
using Store.State.History;
using Store.State.Keyspaces;
using Store.State.Mvcc;
using Store.State.Tenants;
using Store.State.Views;

namespace Store.History.Tenants;

/// <summary>
/// Compares a tenant's current keys with an earlier revision, in key order and with constant memory. Each page is read
/// from the latest view, so that a long restore does not keep an old version of the index alive.
/// </summary>
sealed class TenantChanges(INode node, Tenant tenant)
{
    public Task<TenantRewindPlanner> CreatePlannerAsync() =>
        node.ReadLeasesAsync(leases => new TenantRewindPlanner(
            tenant,
            leases.View.UsageOf(tenant.Id),
            leases.OwnedBy(tenant.Id).ToHashSet()
        ));

    /// <summary>Returns whether this member's history contains the tenant's keys at a revision.</summary>
    public bool IsRetained(long revision) => revision >= node.View.HistoryFloors.HighestIn(tenant.Keys);

    /// <summary>
    /// Compares with a revision in the member's history. Keys that were not written since are omitted.
    /// </summary>
    /// <param name="revision">The earlier revision, or 0 for the state before the first write.</param>
    public async IAsyncEnumerable<KeyVersions> SinceAsync(
        long revision,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        if (await node.UnlockedViewAsync(IsLocked, cancellationToken) is null)
            throw StatusMapping.ToException(StoreError.Timeout);
        for (var rest = tenant.Keys; ReadPage(rest, revision) is [.., var last] page; )
        {
            foreach (var key in page)
                yield return key;
            rest = rest with { From = ByteString.CopyFrom([.. last.Key.Span, 0]) };
            await Task.Yield();
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Compares with the tenant's keys in a backup.</summary>
    public IAsyncEnumerable<KeyVersions> SinceAsync(RangeSnapshot backup, CancellationToken cancellationToken) =>
        KeyMergeJoin.Join(backup.Keys, SinceAsync(0, cancellationToken).Select(key => key.New!));

    bool IsLocked(StateView view) => view.Incomplete?.Keys.Overlaps(tenant.Keys) == true;

    List<KeyVersions> ReadPage(KeySpan keys, long revision)
    {
        using var view = node.View.Pin();
        return revision > 0 && revision < view.View.HistoryFloors.HighestIn(tenant.Keys)
            ? throw StatusMapping.ToException(StoreError.Compacted)
            : TenantRewindPlanner.ChangedSince(view, keys, revision);
    }
}
