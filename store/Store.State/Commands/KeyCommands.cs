using System.Runtime.InteropServices;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Auth;
using Store.State.Requests;
using Store.State.Slicing;
using static Store.State.Commands.Columns;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Commands;

/// <summary>The commands of etcd's key-value API.</summary>
static class KeyCommands
{
    public static IEnumerable<CommandType> Rows =>
        [
            new()
            {
                Operation = Operation.Put,
                FeatureLevel = FeatureLevels.First,
                Prepare = PreparePut,
                Growth = (store, command) => StateGrowth.Of(store, command.Put),
                IsLeaderOnly = false,
                Validate = (command, _) => RequestValidation.CheckPut(command.Put),
                IsWellFormed = AlwaysWellFormed,
                Footprint = (_, command) => Footprint.Of(command.Put),
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesKeys,
                Permission = command => RequiredAccess.For(command.Put),
                Cost = (state, command) => CostOf(state, command, command.Put),
                TenantLimit = (state, command, tenant) => state.TenantQuota.AdmitPuts(command, tenant, [command.Put]),
                QuotaCost = command => RequestValidation.QuotaCost(command.Put),
                IsAllowedOverQuota = Never,
                Handler = Put,
            },
            new()
            {
                Operation = Operation.DeleteRange,
                FeatureLevel = FeatureLevels.First,
                Prepare = (command, settings) => Prepare(command, settings, !command.DeleteRange.RangeEnd.IsEmpty),
                Growth = NoGrowth,
                IsLeaderOnly = false,
                Validate = (command, _) => RequestValidation.CheckDeleteRange(command.DeleteRange),
                IsWellFormed = AlwaysWellFormed,
                Footprint = (_, command) => Footprint.Of(command.DeleteRange),
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesKeys,
                Permission = command => RequiredAccess.For(command.DeleteRange),
                Cost = (state, command) => CostOf(state, command, command.DeleteRange),
                TenantLimit = NoTenantLimit,
                QuotaCost = NoQuotaCost,
                IsAllowedOverQuota = Never,
                Handler = DeleteRange,
            },
            new()
            {
                Operation = Operation.Txn,
                FeatureLevel = FeatureLevels.First,
                Prepare = (command, settings) => Prepare(command, settings, DeletesRange(command.Txn)),
                Growth = (store, command) => StateGrowth.Of(store, command.Txn),
                IsLeaderOnly = false,
                Validate = (command, maxOperations) =>
                    RequestValidation.CheckTxn(command.Txn, maxOperations, isTranslated: true),
                IsWellFormed = command => HasNoEmptyOperation(command.Txn),
                Footprint = (_, command) => Footprint.Of(command.Txn),
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesKeys,
                Permission = command => RequiredAccess.For(command.Txn),
                Cost = (state, command) => CostOf(state, command, command.Txn),
                TenantLimit = TenantLimitInHandler,
                QuotaCost = command => RequestValidation.QuotaCost(command.Txn),
                IsAllowedOverQuota = Never,
                Handler = Txn,
            },
            new()
            {
                Operation = Operation.NextSlice,
                FeatureLevel = FeatureLevels.First,
                Prepare = NothingToPrepare,
                Growth = NoGrowth,
                IsLeaderOnly = true,
                Validate = AlwaysValid,
                IsWellFormed = AlwaysWellFormed,
                // The sliced command was admitted at its own entry, and nothing may keep it from finishing.
                Footprint = NoKeys,
                IsAllowedWhenCorrupt = true,
                Keyspace = KeyspaceRules.AnyState,
                Permission = Anyone,
                Cost = BoundedCost,
                TenantLimit = NoTenantLimit,
                QuotaCost = NoQuotaCost,
                IsAllowedOverQuota = Never,
                Handler = NextSlice,
            },
        ];

    /// <summary>A plain put needs no limits, because its cost does not depend on the state.</summary>
    static void PreparePut(Command command, ProposalSettings settings)
    {
        if (command.Put is not { Lease: 0, PrevKv: false, IgnoreValue: false })
            Prepare(command, settings, deletesRange: false);
    }

    static void Prepare(Command command, ProposalSettings settings, bool deletesRange)
    {
        command.SliceKeys = deletesRange ? settings.SliceKeys : 0;
        command.MaxResponseBytes = settings.MaxResponseBytes;
        command.MaxDeletedKeys = settings.LimitsRevisions ? settings.MaxDeletedKeys : 0;
    }

    static CommandCost CostOf(AppliedState state, Command command, IMessage request)
    {
        var maxCost = command.MaxResponseBytes > 0 ? command.MaxResponseBytes : long.MaxValue;
        var maxVisits = command.MaxKeyVisits is > 0 and < CommandCost.MaxKeyVisits
            ? command.MaxKeyVisits
            : CommandCost.MaxKeyVisits;
        return CostEstimator.Estimate(state.Store.Reader, request, maxCost, maxVisits, state.Leases);
    }

    static Outcome Put(AppliedState state, Command command, LogIndex index)
    {
        if (state.Keys.Check(command.Put) is not StoreError.None and var error)
            return error;
        state.Operations.Add(OperationCounts.Of(command.Put));
        return Outcome.Success(state.Keys.Put(command.Put));
    }

    static Outcome DeleteRange(AppliedState state, Command command, LogIndex index)
    {
        var delete = command.DeleteRange;
        var isLarge = SliceBudget.IsLarge(state.Store.Reader, [delete], command.SliceKeys);
        if (isLarge && !state.Slices.CanStart(command))
            return Outcome.AwaitsTurn;
        state.Operations.Add(OperationCounts.Of(delete));
        return isLarge
            ? Outcome.Success(state.Slices.StartDeletion(command, puts: [], deferred => deferred.DeleteRange(delete)))
            : Outcome.Success(state.Keys.DeleteRange(delete));
    }

    static Outcome Txn(AppliedState state, Command command, LogIndex index)
    {
        var reader = state.Store.Reader;
        var plan = TxnPlan.Create(reader, command.Txn);
        Invariant.Require(plan is not null);
        var error = plan.Check(reader, state.Leases, command.Txn);
        if (error == StoreError.None && state.TenantOf(command) is { } tenant)
            error = state.TenantQuota.AdmitPuts(command, tenant, CollectionsMarshal.AsSpan(plan.Puts));
        if (error != StoreError.None)
            return error;
        var outcome = SliceBudget.IsLarge(reader, plan.Deletions, command.SliceKeys)
            ? SlicedTxn(state, command, plan)
            : Outcome.Success(state.Keys.Txn(command.Txn, plan, state.Keys));
        if (outcome.Error == StoreError.None)
            state.Operations.Add(OperationCounts.Of(command.Txn, plan, state.IsAwaited));
        return outcome;
    }

    static Outcome SlicedTxn(AppliedState state, Command command, TxnPlan plan)
    {
        if (!state.Slices.CanStart(command))
            return Outcome.AwaitsTurn;
        var visits = DeferredDeletions.KeyVisitsOf(plan);
        state.KeyVisits += visits;
        if (visits > CommandCost.MaxKeyVisits)
            return StoreError.TransactionTooLong;
        return Outcome.Success(
            state.Slices.StartDeletion(command, plan.Puts, deferred => state.Keys.Txn(command.Txn, plan, deferred))
        );
    }

    static Outcome NextSlice(AppliedState state, Command command, LogIndex index)
    {
        state.Slices.RequestNext();
        return StoreError.None;
    }

    static bool DeletesRange(TxnRequest txn) =>
        AnyOperation(txn, static operation => operation.RequestDeleteRange is { RangeEnd.IsEmpty: false });

    static bool HasNoEmptyOperation(TxnRequest txn) =>
        !AnyOperation(txn, static operation => operation.RequestCase == RequestOp.RequestOneofCase.None);

    /// <summary>Returns whether an operation in any branch and at any depth matches.</summary>
    static bool AnyOperation(TxnRequest txn, Func<RequestOp, bool> matches) =>
        AnyOperation(txn.Success, matches) || AnyOperation(txn.Failure, matches);

    static bool AnyOperation(RepeatedField<RequestOp> operations, Func<RequestOp, bool> matches)
    {
        for (var i = 0; i < operations.Count; i++)
            if (matches(operations[i]) || (operations[i].RequestTxn is { } nested && AnyOperation(nested, matches)))
                return true;
        return false;
    }
}
