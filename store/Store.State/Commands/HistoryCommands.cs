using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Auth;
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
                FeatureLevel = FeatureLevels.First,
                Prepare = (command, settings) => command.RetainHistory = settings.RetainsHistory(command),
                Growth = NoGrowth,
                IsLeaderOnly = false,
                Validate = AlwaysValid,
                IsWellFormed = AlwaysWellFormed,
                Footprint = (state, command) => new Footprint { Barrier = state.Compactions.TargetOf(command) },
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesWrites,
                Permission = command => IfFromUser(command, RequiredAccess.Compact),
                Cost = BoundedCost,
                TenantLimit = NoTenantLimit,
                QuotaCost = NoQuotaCost,
                IsAllowedOverQuota = Never,
                Handler = (state, command, _) =>
                    new(state.Compactions.Compact(command), new CompactionResponse { Header = state.Header() }),
            },
            new()
            {
                Operation = Operation.Trim,
                FeatureLevel = FeatureLevels.First,
                Prepare = NothingToPrepare,
                Growth = NoGrowth,
                IsLeaderOnly = false,
                Validate = AlwaysValid,
                IsWellFormed = AlwaysWellFormed,
                Footprint = (state, command) => new Footprint { Barrier = state.Compactions.TargetOf(command.Trim) },
                IsAllowedWhenCorrupt = true,
                Keyspace = KeyspaceRules.ServesReads,
                Permission = RootOrMember,
                Cost = BoundedCost,
                TenantLimit = NoTenantLimit,
                QuotaCost = NoQuotaCost,
                IsAllowedOverQuota = Never,
                Handler = Trim,
            },
            new()
            {
                Operation = Operation.Restore,
                FeatureLevel = FeatureLevels.First,
                Prepare = (command, settings) =>
                {
                    command.SliceKeys = settings.SliceKeys;
                    command.MaxResponseBytes = settings.LimitsRevisions ? settings.MaxResponseBytes : 0;
                },
                Growth = AddsEntries,
                IsLeaderOnly = false,
                Validate = AlwaysValid,
                IsWellFormed = AlwaysWellFormed,
                Footprint = (_, command) =>
                    Footprint.None.WithConditionalWrites([new(command.Restore.Key, command.Restore.RangeEnd)]),
                IsAllowedWhenCorrupt = false,
                Keyspace = KeyspaceRules.ServesKeys,
                Permission = command => RequiredAccess.For(command.Restore),
                Cost = BoundedCost,
                TenantLimit = TenantLimitInHandler,
                QuotaCost = QuotaInHandler,
                IsAllowedOverQuota = Never,
                Handler = Restore,
            },
        ];

    /// <summary>Every restore counts as large, because only its plan shows its size.</summary>
    static Outcome Restore(AppliedState state, Command command, LogIndex index) =>
        state.Slices.CanStart(command)
            ? new Outcome(state.Slices.StartRestore(command, out var response), response)
            : Outcome.AwaitsTurn;

    static Outcome Trim(AppliedState state, Command command, LogIndex index)
    {
        state.Compactions.Trim(command.Trim);
        return StoreError.None;
    }
}
