using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Auth;
using Store.State.Engine;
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
                FeatureLevel = StateFormat.First,
                Cost = (view, command, maxCost) => view.EstimateCost(command.Put, maxCost),
                Prepare = NothingToPrepare,
                Growth = (store, command) => StateGrowth.Of(store, command.Put),
                IsLeaderOnly = false,
                Validate = (command, _) => RequestValidation.CheckPut(command.Put),
                IsWellFormed = AlwaysWellFormed,
                Footprint = (_, command) => Footprint.Of(command.Put),
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesKeys,
                Permission = command => RequiredAccess.For(command.Put),
                TenantLimit = (state, command, tenant) => state.TenantQuota.AdmitPuts(tenant, [command.Put]),
                QuotaCost = command => RequestValidation.QuotaCost(command.Put),
                IsAllowedOverQuota = Never,
                Handler = Put,
            },
            new()
            {
                Operation = Operation.DeleteRange,
                FeatureLevel = StateFormat.First,
                Cost = (view, command, maxCost) => view.EstimateCost(command.DeleteRange, maxCost),
                Prepare = (command, settings) =>
                    command.SliceKeys = command.DeleteRange.RangeEnd.IsEmpty ? 0 : settings.SliceKeys,
                Growth = NoGrowth,
                IsLeaderOnly = false,
                Validate = (command, _) => RequestValidation.CheckDeleteRange(command.DeleteRange),
                IsWellFormed = AlwaysWellFormed,
                Footprint = (state, command) =>
                    Footprint.Of(command.DeleteRange).NeedingCompleteState(IsSlicedDeletion(state, command)),
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesKeys,
                Permission = command => RequiredAccess.For(command.DeleteRange),
                TenantLimit = NoTenantLimit,
                QuotaCost = NoQuotaCost,
                IsAllowedOverQuota = Never,
                Handler = DeleteRange,
            },
            new()
            {
                Operation = Operation.Txn,
                FeatureLevel = StateFormat.First,
                Cost = (view, command, maxCost) => view.EstimateCost(command.Txn, maxCost),
                Prepare = (command, settings) => command.SliceKeys = DeletesRange(command.Txn) ? settings.SliceKeys : 0,
                Growth = (store, command) => StateGrowth.Of(store, command.Txn),
                IsLeaderOnly = false,
                Validate = (command, maxOperations) =>
                    RequestValidation.CheckTxn(command.Txn, maxOperations, isTranslated: true),
                IsWellFormed = command => HasNoEmptyOperation(command.Txn),
                Footprint = (state, command) =>
                    Footprint.Of(command.Txn).NeedingCompleteState(IsSlicedTxn(state, command)),
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesKeys,
                Permission = command => RequiredAccess.For(command.Txn),
                TenantLimit = TenantLimitInHandler,
                QuotaCost = command => RequestValidation.QuotaCost(command.Txn),
                IsAllowedOverQuota = Never,
                Handler = Txn,
            },
            new()
            {
                Operation = Operation.NextSlice,
                FeatureLevel = StateFormat.First,
                Cost = BoundedCost,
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
                TenantLimit = NoTenantLimit,
                QuotaCost = NoQuotaCost,
                IsAllowedOverQuota = Never,
                Handler = NextSlice,
            },
        ];

    static Outcome Put(AppliedState state, Command command, LogIndex index) =>
        state.Keys.Check(command.Put) is not StoreError.None and var error
            ? error
            : Outcome.Success(state.Keys.Put(command.Put));

    static Outcome DeleteRange(AppliedState state, Command command, LogIndex index) =>
        IsSlicedDeletion(state, command)
            ? new(state.Slices.StartDeletion(command, state.TenantOf(command), out var response), response)
            : Outcome.Success(state.Keys.DeleteRange(command.DeleteRange));

    static Outcome Txn(AppliedState state, Command command, LogIndex index)
    {
        var tenant = state.TenantOf(command);
        var error = IsSlicedTxn(state, command)
            ? state.Slices.StartDeletion(command, tenant, out var response)
            : state.Keys.Txn(command.Txn, tenant, out response);
        return new(error, response);
    }

    static Outcome NextSlice(AppliedState state, Command command, LogIndex index)
    {
        state.Slices.RequestNext();
        return StoreError.None;
    }

    static bool IsSlicedDeletion(AppliedState state, Command command) =>
        command.SliceKeys > 0 && DeferredDeletions.Count(state.Store.Reader, command.DeleteRange) > command.SliceKeys;

    static bool IsSlicedTxn(AppliedState state, Command command) =>
        command.SliceKeys > 0 && DeferredDeletions.Count(state.Store.Reader, command.Txn) > command.SliceKeys;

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
