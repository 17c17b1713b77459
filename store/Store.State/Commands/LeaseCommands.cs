using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Auth;
using Store.State.Leases;
using Store.State.Requests;
using Store.State.Slicing;
using static Store.State.Commands.Columns;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Commands;

/// <summary>The commands that grant and revoke leases, and record their remaining time.</summary>
static class LeaseCommands
{
    public static IEnumerable<CommandType> Rows =>
        [
            new()
            {
                Operation = Operation.LeaseGrant,
                FeatureLevel = FeatureLevels.First,
                Prepare = PrepareGrant,
                Growth = AddsEntries,
                IsLeaderOnly = false,
                Validate = (command, _) =>
                    command.LeaseGrant is { ID: 0 } or { TTL: <= 0 } ? StoreError.LeaseNotFound : StoreError.None,
                IsWellFormed = AlwaysWellFormed,
                Footprint = (_, command) => new Footprint { GrantedLease = command.LeaseGrant.ID },
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesWrites,
                Permission = command => IfFromUser(command, RequiredAccess.Authenticated),
                Cost = BoundedCost,
                TenantLimit = (state, command, tenant) => state.TenantQuota.AdmitLease(command, tenant),
                QuotaCost = _ => LeaseTable.Cost,
                IsAllowedOverQuota = Never,
                Handler = Grant,
            },
            new()
            {
                Operation = Operation.LeaseRevoke,
                FeatureLevel = FeatureLevels.First,
                Prepare = (command, settings) => command.SliceKeys = settings.SliceKeys,
                Growth = NoGrowth,
                IsLeaderOnly = false,
                Validate = AlwaysValid,
                IsWellFormed = AlwaysWellFormed,
                Footprint = (_, command) => new Footprint { RevokedLease = command.LeaseRevoke.ID },
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesLease,
                Permission = command => IfFromUser(command, RequiredAccess.WriteLease(new(command.LeaseRevoke.ID))),
                Cost = BoundedCost,
                TenantLimit = NoTenantLimit,
                QuotaCost = NoQuotaCost,
                IsAllowedOverQuota = Never,
                Handler = Revoke,
            },
            ClusterCommands.Local(Operation.LeaseCheckpoint, isLeaderOnly: true, Anyone, Checkpoint),
        ];

    static void PrepareGrant(Command command, ProposalSettings settings)
    {
        // A tenant whose keys fill its memory allowance still needs a few leases, such as for a leader election.
        command.MemoryBytes += command.MemoryBytes / 64;
        var grant = command.LeaseGrant;
        grant.TTL = Math.Max(grant.TTL, settings.MinLeaseTtlSeconds);
        if (grant.ID == 0)
            grant.ID = settings.NewLeaseId.Value;
    }

    static Outcome Grant(AppliedState state, Command command, LogIndex index)
    {
        var grant = command.LeaseGrant;
        var response = new LeaseGrantResponse
        {
            Header = state.Header(),
            ID = grant.ID,
            TTL = grant.TTL,
        };
        return new(state.Keys.Grant(grant, state.TenantOf(command)?.Id ?? 0), response);
    }

    static Outcome Revoke(AppliedState state, Command command, LogIndex index)
    {
        var id = new LeaseId(command.LeaseRevoke.ID);
        var lease = state.Leases.Find(id);
        var isLarge = SliceBudget.IsLarge(lease, command.SliceKeys);
        if (isLarge && !state.Slices.CanStart(command))
            return Outcome.AwaitsTurn;
        state.Operations.Add(OperationCounts.OfRevocation(lease?.KeyCount ?? 0));
        var outcome = isLarge
            ? Outcome.Success(state.Slices.StartRevocation(command))
            : new Outcome(state.Keys.Revoke(id), new LeaseRevokeResponse { Header = state.Header() });
        return outcome with { Revoked = id };
    }

    static Outcome Checkpoint(AppliedState state, Command command, LogIndex index)
    {
        foreach (var checkpoint in command.LeaseCheckpoint.Checkpoints)
            state.Leases.Checkpoint(new LeaseId(checkpoint.ID), checkpoint.RemainingTTL);
        return Outcome.Success(new LeaseCheckpointResponse { Header = state.Header() });
    }
}
