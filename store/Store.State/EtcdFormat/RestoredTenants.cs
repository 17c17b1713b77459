using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.Auth;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>
/// Restores the tenants of a backend as they were at the revision of its keys. Throws
/// <see cref="BackendFormatException"/> if they contradict each other or the users and roles.
/// </summary>
/// <remarks>
/// A tenant that was fenced at that revision is never served half changed. A deletion resumes. A restore or import
/// cannot resume, because its source belongs to the former cluster. It is rolled back if the backend has the history.
/// Otherwise, it becomes an interrupted import, which stays fenced until the tenant is imported again or deleted.
/// </remarks>
sealed class RestoredTenants
{
    /// <summary>
    /// The number of tenant IDs that are skipped when the revision is bumped. The former cluster may have assigned
    /// them after the snapshot was taken.
    /// </summary>
    const uint IdBump = 1 << 16;

    /// <summary>The index of a new log's first entry, which adds a member and cannot start another operation.</summary>
    const ulong FormerOperationId = 1;

    const string RolledBack = "the cluster was restored to a point during a restore or import, which was rolled back";
    const string Interrupted =
        "the cluster was restored to a point during a restore or import, so the tenant's data is incomplete;"
        + " import the tenant again or delete it";

    readonly TenantBucket bucket;
    readonly long oldest;

    /// <summary>The revision to which each tenant is rolled back, by tenant ID.</summary>
    readonly Dictionary<uint, long> rollbacks = [];

    /// <param name="compacted">The compacted revision of the backend.</param>
    public RestoredTenants(Func<string, IEnumerable<BackendPair>> read, RestoreOptions options, long compacted)
    {
        bucket = new(options.IsPartial ? [] : read(BackendKeys.Tenants));
        // A rollback leaves gaps in the revisions, which only a compacted history may have.
        oldest = options.MarkCompacted ? compacted : long.MaxValue;
        Auth = AuthRestore.Read(read) with { Tenants = TenantDirectory.Empty with { Catalog = bucket.Catalog } };
        Require(bucket.Catalog.LastId <= int.MaxValue, "the last tenant ID is out of range");
        Require(
            Auth.Enabled || (bucket.Tenants.Count == 0 && !HasRoleTenants),
            "tenants require authentication, but it is disabled"
        );
        foreach (var record in bucket.Tenants)
            Add(Checked(record));
        if (bucket.IsRewound)
            ReinstateRemoved();
        var tenants = Auth.Tenants.All.Aggregate(Auth.Tenants, (all, each) => all.With(Rewind(each)));
        if (options.BumpRevision > 0 && tenants.IsInUse)
            tenants = tenants with { Catalog = new(tenants.Catalog) { LastId = tenants.Catalog.LastId + IdBump } };
        Auth = Auth with { Tenants = tenants };
    }

    /// <summary>The restored users, roles and tenants.</summary>
    public AuthView Auth { get; private set; }

    /// <summary>The number of tenants that were rolled back.</summary>
    public int Rollbacks => rollbacks.Count;

    bool HasRoleTenants => bucket.Catalog.Settings?.RoleTenants == true;

    /// <summary>Returns whether a change belongs to an operation that is rolled back.</summary>
    public bool IsRolledBack(ReadOnlySpan<byte> key, Revision revision) =>
        rollbacks.Count > 0
        && Auth.Tenants.OwnerOf(key) is { } tenant
        && revision.Value > rollbacks.GetValueOrDefault(tenant.Id, long.MaxValue);

    /// <summary>Returns a lease's owner, or 0 if the ID could still be assigned to another tenant.</summary>
    public uint OwnerOf(LeaseInfo lease) => lease.Tenant <= bucket.Catalog.LastId ? lease.Tenant : 0;

    Tenant Checked(TenantRecord record)
    {
        var tenant = new Tenant(record);
        var isNamed = tenant.IsRoleTenant
            ? tenant.Name.Length > 0 && RolePrefixes.PrefixOf(TenantRepair.RoleOf(tenant)) is not null
            : Tenant.IsValidName(tenant.Name);
        Require(isNamed, $"tenant {tenant.Id} has an invalid name or prefix");
        Require(tenant.Id > 0 && tenant.Id <= bucket.Catalog.LastId, $"tenant ID {tenant.Id} was never assigned");
        Require(record.LeaseMask > 0, $"tenant {tenant.Id} has an invalid lease mask");
        return tenant;
    }

    void Add(Tenant tenant)
    {
        if (TenantRepair.ConflictingTenants(Auth.Tenants, tenant).FirstOrDefault() is { } conflicting)
            throw Invalid($"tenants {conflicting.Id} and {tenant.Id} have the same ID, name or keys");
        Require(
            !TenantRepair.IsServerNameTaken(Auth.Tenants, tenant),
            $"tenant {tenant.Id} has the server name of another tenant"
        );
        Require(
            Auth.Roles.TryGetValue(tenant.Role, out var role)
                && (!tenant.IsRoleTenant || (HasRoleTenants && RolePrefixes.PrefixOf(role) == tenant.Keys.From)),
            $"the role of tenant {tenant.Id} is missing or has other permissions"
        );
        Auth = Auth with { Tenants = Auth.Tenants.With(tenant) };
    }

    /// <summary>
    /// Reinstates the tenants that were removed after the restored revision. The earliest removal comes last, so that
    /// its tenant replaces any successor with the same name. A removal that deleted no key has no revision of its own,
    /// and counts as later than the revision at which it happened.
    /// </summary>
    void ReinstateRemoved()
    {
        var removals = bucket.Removed.OrderByDescending(each => (each.Tenant.Operation.EndRevision, each.Tenant.Id));
        foreach (var (record, users) in removals.Select(each => (each.Tenant, each.Users)))
        {
            var isLater =
                record.Operation.EndRevision > bucket.Revision || record.Operation.StartRevision == bucket.Revision;
            if (isLater && record.CreatedRevision <= bucket.Revision && (record.RolePrefix.IsEmpty || HasRoleTenants))
                Auth = TenantRepair.Reinstate(
                    Auth,
                    Checked(record),
                    [.. users.Select(user => AuthUser.FromMessage(user, Auth.Revision))]
                );
        }
    }

    /// <summary>Returns the tenant with the operation that it had at the restored revision.</summary>
    Tenant Rewind(Tenant tenant)
    {
        var latest = tenant.Record.Operation;
        var completed = tenant.Record.CompletedOperations;
        var earlier = completed.FirstOrDefault(operation => Spans(operation.StartRevision, operation.EndRevision));
        var operation =
            earlier is not null ? Interrupt(tenant, earlier.StartRevision)
            : latest is null ? null
            // Another cluster serves a moved tenant. If it became active here, its clients could write to both.
            : tenant.State == TenantState.Moved && latest.StartRevision <= bucket.Revision
                ? Operation(TenantState.Moved, latest.StartRevision)
            : Spans(latest.StartRevision, latest.EndRevision) ? Resume(tenant, latest)
            : latest.State != TenantState.Deleting && HasEnded(latest.EndRevision)
                ? new(latest) { Id = FormerOperationId }
            : null;
        return tenant.With(record =>
        {
            record.Operation = operation;
            record.Since = Auth.Revision;
            record.CompletedOperations.Clear();
            record.CompletedOperations.Add(completed.Where(operation => HasEnded(operation.EndRevision)));
        });
    }

    bool HasEnded(long end) => end != 0 && end <= bucket.Revision;

    /// <summary>Returns whether an operation may have made only some of its changes at the restored revision.</summary>
    bool Spans(long start, long end) => start < bucket.Revision && !HasEnded(end);

    TenantOperation Resume(Tenant tenant, TenantOperation running) =>
        running.State switch
        {
            TenantState.Deleting or TenantState.Moved => Operation(running.State, running.StartRevision),
            TenantState.Receiving => new(Operation(TenantState.Importing, running.StartRevision))
            {
                Failure = Interrupted,
            },
            _ => Interrupt(tenant, running.StartRevision),
        };

    TenantOperation Interrupt(Tenant tenant, long start)
    {
        Require(start > 0, $"tenant {tenant.Id} has an invalid operation");
        if (start < oldest)
            return new(Operation(TenantState.Importing, start)) { Failure = Interrupted };
        rollbacks[tenant.Id] = start;
        return new(Operation(TenantState.Restoring, start)) { Failure = RolledBack, EndRevision = start };
    }

    /// <summary>Creates an operation without a token, so that a client that repeats its request starts over.</summary>
    static TenantOperation Operation(TenantState state, long start) =>
        new()
        {
            State = state,
            Id = FormerOperationId,
            StartRevision = start,
        };

    static void Require(bool condition, string problem)
    {
        if (!condition)
            throw Invalid(problem);
    }

    static BackendFormatException Invalid(string problem) =>
        new($"bucket '{BackendKeys.Tenants}' is invalid: {problem}");
}
