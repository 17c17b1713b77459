using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Requests;

namespace Store.State.Tenants;

/// <summary>
/// Applies the commands that create and change tenants. Each command is validated completely before it changes
/// anything.
/// </summary>
sealed class TenantRunner(MvccStore store, AuthTable auth, LeaseTable leases, UsageTable usage)
{
    public TenantDirectory Tenants => auth.View.Tenants;

    public StoreError Create(TenantCreateRequest request, ByteString seed)
    {
        if (!Tenant.IsValidName(request.Name))
            return StoreError.TenantNameInvalid;
        if (IsTaken(request.Name))
            return StoreError.TenantExists;
        if (CheckReservedKeys() is not StoreError.None and var occupied)
            return occupied;
        if (Check(null, request.Users, request.ReuseCredentials, request.Endpoint) is not StoreError.None and var error)
            return error;
        Seed(seed);
        auth.AddRole(Tenant.RolePrefix + request.Name);
        var tenant = Add(
            new()
            {
                Name = request.Name,
                Limits = request.Limits,
                Endpoint = request.Endpoint,
                Owner = request.Owner,
            }
        );
        AddUsers(tenant, request.Users);
        return StoreError.None;
    }

    public StoreError Update(TenantUpdateRequest request)
    {
        if (Tenants.Find(request.Name) is not { } tenant)
            return StoreError.TenantNotFound;
        if (tenant.State == TenantState.Deleting)
            return StoreError.TenantBusy;
        if (
            Check(tenant, request.AddUsers, request.ReuseCredentials, request.Endpoint)
            is not StoreError.None
                and var error
        )
            return error;
        if (request.RemoveUsers.Any(user => auth.View.TenantOf(user) != tenant))
            return StoreError.RoleNotGranted;
        var updated = tenant.With(record =>
        {
            if (request.Limits is { } limits)
                (record.Limits ??= new()).MergeFrom(limits);
            record.Endpoint = request.Endpoint ?? record.Endpoint;
            record.Owner = request.HasOwner ? request.Owner : record.Owner;
            record.Suspended = request.HasSuspended ? request.Suspended : record.Suspended;
            record.SuspendedByOwner = request.HasSuspendedByOwner ? request.SuspendedByOwner : record.SuspendedByOwner;
            if ((record.Suspended || record.SuspendedByOwner) != tenant.IsSuspended)
                record.Since = auth.View.Revision + 1;
        });
        if (!updated.Record.Equals(tenant.Record))
            auth.SaveTenant(updated);
        foreach (var user in request.RemoveUsers)
            auth.RevokeRole(user, tenant.Role);
        AddUsers(tenant, request.AddUsers);
        return StoreError.None;
    }

    /// <summary>Stores the random seed for lease masks, unless the cluster already has one.</summary>
    public void Seed(ByteString seed)
    {
        if (Tenants.Catalog.Seed.IsEmpty)
            auth.SaveCatalog(new(Tenants.Catalog) { Seed = seed });
    }

    /// <summary>Checks that the first tenant does not hide keys that a client stored in the reserved range.</summary>
    public StoreError CheckReservedKeys() =>
        !Tenants.IsInUse && HasKeys(Keyspace.Reserved) ? StoreError.TenantKeysReserved : StoreError.None;

    public bool HasKeys(KeySpan keys) => IndexReader.Count(store.Reader.Root, keys.Range, store.Revision) > 0;

    /// <summary>
    /// Assigns an ID to a new tenant and adds it, together with any keys that its prefix already has.
    /// </summary>
    public Tenant Add(TenantRecord record)
    {
        record.Id = checked(Tenants.Catalog.LastId + 1);
        auth.SaveCatalog(new(Tenants.Catalog) { LastId = record.Id });
        var tenant = Save(record);
        store.DiscountHistory();
        // A role's prefix may have had another owner, whose history the new tenant must not read.
        if (tenant.IsRoleTenant)
            store.RaisePoints(Tenants.MapOf(tenant.Id, store.Revision));
        return tenant;
    }

    /// <summary>
    /// Adds an owner without users for the keys that a removed tenant left behind. It is named <c>deleted-ID</c>,
    /// because the tenant's name may have been reused.
    /// </summary>
    public Tenant AddPlaceholder(uint id)
    {
        var name = $"deleted-{id}";
        while (IsTaken(name))
            name += "_";
        auth.AddRole(Tenant.RolePrefix + name);
        return Save(new() { Id = id, Name = name });
    }

    /// <summary>Removes a tenant's definition. Its history is compacted, so that it expires like any other.</summary>
    /// <param name="before">The users and roles as they were while the tenant still had its role.</param>
    public void Remove(Tenant tenant, AuthView before)
    {
        auth.Removals.Add(tenant, before, store.Revision);
        store.RaisePoints(Tenants.MapOf(tenant.Id, store.Revision));
        auth.RemoveTenant(tenant);
        // If role tenants have been disabled, the users keep their role and its keys.
        if (!tenant.IsRoleTenant || Tenants.Catalog.Settings?.RoleTenants == true)
            auth.RecordFormerUsers(tenant, before);
        // The ledger stays until the history is trimmed. A role tenant's keys rejoin those outside all tenants.
        if (tenant.IsRoleTenant || usage[tenant.Id].History.Bytes == 0)
            usage.Remove(tenant.Id);
    }

    /// <summary>Checks that a user may join a tenant.</summary>
    /// <param name="tenant">The tenant, or <c>null</c> if it is about to be created.</param>
    /// <param name="reusesCredentials">Whether the user may have belonged to another tenant.</param>
    public StoreError CheckUser(string name, Tenant? tenant, bool reusesCredentials = false) =>
        name.Length == 0 ? StoreError.UserEmpty
        : auth.View.Users.GetValueOrDefault(name)?.IsRoot == true ? StoreError.TenantUserIsRoot
        : auth.View.TenantOf(name) is { } current && current != tenant ? StoreError.TenantUserTaken
        : !reusesCredentials && auth.View.Users.GetValueOrDefault(name)?.HasLeftOtherThan(tenant) == true
            ? StoreError.TenantUserReused
        : RequestValidation.CheckName(name);

    bool IsTaken(string name) =>
        Tenants.Find(name) is not null || auth.View.Roles.ContainsKey(Tenant.RolePrefix + name);

    Tenant Save(TenantRecord record)
    {
        var digest = SHA256.HashData([.. Tenants.Catalog.Seed.Span, .. BigEndian.GetBytes((long)record.Id)]);
        // The mask preserves the sign, because generated lease IDs must be positive.
        record.LeaseMask = (BinaryPrimitives.ReadInt64BigEndian(digest) & long.MaxValue) | 1;
        record.CreatedRevision = store.Revision;
        record.Since = auth.View.Revision + 1;
        var tenant = new Tenant(record);
        auth.SaveTenant(tenant);
        usage.Measure(tenant, store.Reader.Root, leases);
        return tenant;
    }

    StoreError Check(Tenant? tenant, IEnumerable<string> users, bool reusesCredentials, TenantEndpoint? endpoint) =>
        endpoint?.ServerNames.Any(name => (Tenants.WithServerName(name) ?? tenant) != tenant) == true
            ? StoreError.TenantServerNameTaken
            : users
                .Select(user => CheckUser(user, tenant, reusesCredentials))
                .FirstOrDefault(error => error != StoreError.None);

    void AddUsers(Tenant tenant, IEnumerable<string> users)
    {
        foreach (var user in users)
        {
            if (!auth.View.Users.ContainsKey(user))
                auth.AddUser(user, default, noPassword: true);
            auth.GrantRole(user, tenant.Role);
        }
    }
}
