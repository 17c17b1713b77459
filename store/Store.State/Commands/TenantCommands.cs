using Store.Protocol;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.Raft;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Requests;
using static Store.State.Commands.Columns;
using Kind = Store.Protocol.Replicated.TenantCommand.KindOneofCase;

namespace Store.State.Commands;

/// <summary>The command with which root and the leader's jobs manage tenants.</summary>
static class TenantCommands
{
    public static IEnumerable<CommandType> Rows =>
        [
            new()
            {
                Operation = Command.OperationOneofCase.Tenant,
                FeatureLevel = FeatureLevels.First,
                Prepare = NothingToPrepare,
                Growth = (store, command) => GrowthOf(store, command.Tenant),
                IsLeaderOnly = false,
                Validate = AlwaysValid,
                IsWellFormed = AlwaysWellFormed,
                Footprint = (state, command) => FootprintOf(state, command.Tenant),
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesWrites,
                Permission = RootOrMember,
                Cost = BoundedCost,
                TenantLimit = NoTenantLimit,
                QuotaCost = command => command.Tenant.Batch is { } batch ? QuotaCostOf(batch) : 0,
                IsAllowedOverQuota = IsRollback,
                Handler = Apply,
            },
        ];

    /// <summary>The response is a <see cref="TenantResponse"/> that has only a header.</summary>
    static Outcome Apply(AppliedState state, Command command, LogIndex index)
    {
        if (state.TenantQuota.AdmitImport(command) is not StoreError.None and var excess)
            return excess;
        var error = state.Auth.View.Enabled ? Run(state, command.Tenant, index) : StoreError.TenantsRequireAuth;
        var started = command.Tenant.Batch?.Leases.Select(grant => state.Leases.Find(new LeaseId(grant.ID)));
        return new(error, new TenantResponse { Header = state.Header() })
        {
            Started = started?.OfType<LeaseInfo>().ToList() ?? state.ReplicatedLeases.TakeReleased(),
        };
    }

    static StoreError Run(AppliedState state, TenantCommand command, LogIndex index) =>
        command.KindCase switch
        {
            Kind.Create => state.Tenants.Create(command.Create, command.Seed),
            Kind.Update => Update(state, command.Update),
            Kind.Configure => state.TenantRoles.Configure(command.Configure, command.Seed),
            // A move must be canceled instead of replaced, or its source could stay fenced.
            Kind.Begin when IsReceivingMove(state, command.Begin.Name) => StoreError.TenantBusy,
            Kind.Begin => state.TenantOperations.Begin(command.Begin, index),
            Kind.Batch => state.TenantOperations.Write(command.Batch),
            Kind.End => state.TenantOperations.End(command.End),
            Kind.RollBack => state.TenantOperations.RollBack(command.RollBack, index),
            _ => StoreError.UnknownMethod,
        };

    /// <summary>The leases of a resumed tenant start over, because their holders could not renew them.</summary>
    static StoreError Update(AppliedState state, TenantUpdateRequest request)
    {
        var before = state.Auth.View.Tenants.Find(request.Name);
        var error = state.Tenants.Update(request);
        if (before is { IsSuspended: true } && state.KeyspaceStateOf(before.Id).Leases == StoreError.None)
            state.ReplicatedLeases.Release(before.Id);
        return error;
    }

    static bool IsReceivingMove(AppliedState state, string name) =>
        state.Auth.View.Tenants.Find(name) is { } tenant && state.Links.View.Links.ContainsKey(tenant.Id);

    static Growth GrowthOf(MvccStore store, TenantCommand command) =>
        command.Create is not null ? Growth.Entries
        : command.Batch is { } batch ? batch.Puts.Select(put => StateGrowth.Of(store, put)).DefaultIfEmpty().Max()
        : Growth.None;

    /// <summary>A command for one tenant does not wait for the sliced command of another.</summary>
    static Footprint FootprintOf(AppliedState state, TenantCommand command)
    {
        var tenants = state.Auth.View.Tenants;
        return command.KindCase switch
        {
            Kind.Update => Footprint.None,
            Kind.Configure when !command.Configure.HasRoleTenants => Footprint.None,
            Kind.Create when tenants.IsInUse => Footprint.CompleteKeys(tenants.KeysOf(tenants.Catalog.LastId + 1)),
            Kind.Begin => Footprint.CompleteKeys(tenants.Find(command.Begin.Name)?.Keys),
            Kind.Batch => FootprintOf(state, command.Batch),
            Kind.End => Footprint.CompleteKeys(tenants.KeysOf(command.End.Tenant)),
            Kind.RollBack => Footprint.CompleteKeys(tenants.KeysOf(command.RollBack.Tenant)),
            _ => Footprint.CompleteState,
        };
    }

    /// <summary>Leases and the revision are shared. For example, root can attach any key to a tenant's lease.</summary>
    static Footprint FootprintOf(AppliedState state, TenantBatch batch)
    {
        var keys = state.Auth.View.Tenants.KeysOf(batch.Tenant);
        var usage = state.Usage[batch.Tenant];
        var changesLeases = batch.Leases.Count > 0 || (batch.Purge > usage.Keys && usage.Leases > 0);
        var skipsRevisions = batch.AboveRevision >= state.Store.Revision - 1;
        var footprint = changesLeases || skipsRevisions ? Footprint.CompleteState : Footprint.CompleteKeys(keys);
        var written = batch.Puts.Select(put => put.Key).Concat(batch.Deletes).Select(KeyOrRange.Single);
        return footprint.WithConditionalWrites(
            batch.Purge > 0 ? written.Prepend(new(keys.From, keys.RangeEnd)) : written
        );
    }

    static long QuotaCostOf(TenantBatch batch) =>
        batch.Puts.Sum(RequestValidation.QuotaCost) + batch.Leases.Count * (long)LeaseTable.Cost;

    /// <summary>
    /// Returns whether the command undoes a failed restore. The restore may have raised the NOSPACE alarm, which only
    /// the rollback can resolve.
    /// </summary>
    static bool IsRollback(AppliedState state, Command command) =>
        command.Tenant.Batch is { } batch
        && state.Auth.View.Tenants.Find(batch.Tenant)
            is { State: TenantState.Restoring, Record.Operation.Failure.Length: > 0 };
}
