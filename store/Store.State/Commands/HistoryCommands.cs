using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Requests;
using static Store.State.Commands.Columns;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Commands;

/// <summary>The commands that remove history or restore keys from it.</summary>
static class HistoryCommands
{
    public static IEnumerable<CommandType> Rows =>
        [
            new()
            {
                Operation = Operation.Compaction,
                FeatureLevel = StateFormat.First,
                Cost = BoundedCost,
                Prepare = (command, settings) => command.RetainHistory = settings.RetainsHistory(),
                Growth = NoGrowth,
                IsLeaderOnly = false,
                Validate = AlwaysValid,
                IsWellFormed = AlwaysWellFormed,
                Footprint = CompleteState,
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesWrites,
                Permission = command => IfFromUser(command, RequiredAccess.Compact),
                TenantLimit = NoTenantLimit,
                QuotaCost = NoQuotaCost,
                IsAllowedOverQuota = Never,
                Handler = (state, command, _) =>
                    new(state.Compactions.Compact(command), new CompactionResponse { Header = state.Header() }),
            },
            new()
            {
                Operation = Operation.Trim,
                FeatureLevel = StateFormat.First,
                Cost = BoundedCost,
                Prepare = NothingToPrepare,
                Growth = NoGrowth,
                IsLeaderOnly = false,
                Validate = AlwaysValid,
                IsWellFormed = AlwaysWellFormed,
                Footprint = CompleteState,
                IsAllowedWhenCorrupt = true,
                Keyspace = KeyspaceRules.ServesReads,
                Permission = RootOrMember,
                TenantLimit = NoTenantLimit,
                QuotaCost = NoQuotaCost,
                IsAllowedOverQuota = Never,
                Handler = Trim,
            },
            new()
            {
                Operation = Operation.Restore,
                FeatureLevel = StateFormat.First,
                Cost = BoundedCost,
                Prepare = (command, settings) => command.SliceKeys = settings.SliceKeys,
                Growth = AddsEntries,
                IsLeaderOnly = false,
                Validate = AlwaysValid,
                IsWellFormed = AlwaysWellFormed,
                Footprint = (_, command) => Footprint.ConditionalWrite(command.Restore.Key, command.Restore.RangeEnd),
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesKeys,
                Permission = command => RequiredAccess.For(command.Restore),
                TenantLimit = TenantLimitInHandler,
                QuotaCost = QuotaInHandler,
                IsAllowedOverQuota = Never,
                Handler = (state, command, _) => new(state.Slices.StartRestore(command, out var response), response),
            },
        ];

    static Outcome Trim(AppliedState state, Command command, LogIndex index)
    {
        state.Compactions.Trim(command.Trim);
        return StoreError.None;
    }
}
