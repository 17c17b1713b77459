using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.State.Auth;

/// <summary>
/// Keeps the definitions of removed tenants for incremental backups. Tenants have no revisions, so a backup otherwise
/// shows only those that exist when it is taken. The log lets a point-in-time restore bring back the others.
/// </summary>
sealed class RemovalLog(AppliedBatch batch)
{
    readonly SortedSet<(long Revision, uint Tenant)> stored = [];

    public void Restore(IKeyValueEngine engine) =>
        stored.UnionWith(
            engine
                .Scan(Table.Meta, MetaKeys.RemovedTenants, MetaKeys.EndOf(MetaKeys.RemovedTenants))
                .Select(row => RemovedTenant.Parser.ParseFrom(row.Value))
                .Select(removed => (removed.Tenant.Operation.EndRevision, removed.Tenant.Id))
        );

    /// <param name="before">The users and roles as they were while the tenant still had its role.</param>
    public void Add(Tenant tenant, AuthView before, long revision)
    {
        var deletion = new TenantOperation
        {
            State = TenantState.Deleting,
            StartRevision = tenant.IsFenced ? tenant.Record.Operation.StartRevision : revision,
            EndRevision = revision,
        };
        var users = before.HoldersOf(tenant.Role).OrderBy(user => user.Name, AuthView.NameOrder);
        var removed = new RemovedTenant
        {
            Tenant = new(tenant.Record) { Operation = deletion },
            Users = { users.Select(user => user.ToMessage()) },
        };
        stored.Add((revision, tenant.Id));
        batch.Put(Table.Meta, MetaKeys.RemovedTenant(revision, tenant.Id), removed.ToByteArray());
    }

    /// <summary>Forgets the removals that no incremental backup can contain any longer.</summary>
    public void Trim(RevisionMap floors)
    {
        while (stored.Count > 0 && stored.Min is var oldest && oldest.Revision < floors.Highest)
        {
            batch.Delete(Table.Meta, MetaKeys.RemovedTenant(oldest.Revision, oldest.Tenant));
            stored.Remove(oldest);
        }
    }
}
