using System.Diagnostics.CodeAnalysis;
using Store.Protocol;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Raft;
using Store.State.Mvcc;
using Store.State.Requests;
using static Store.State.Commands.Columns;
using Kind = Store.Protocol.Replicated.ReplicationCommand.KindOneofCase;

namespace Store.State.Commands;

/// <summary>The command for standbys and tenant moves. See docs/design/replication.md.</summary>
static class LinkCommands
{
    public static IEnumerable<CommandType> Rows =>
        [
            new()
            {
                Operation = Command.OperationOneofCase.Replication,
                FeatureLevel = FeatureLevels.First,
                Prepare = Prepare,
                Growth = (_, command) => GrowthOf(command.Replication.Step),
                IsLeaderOnly = false,
                Validate = AlwaysValid,
                IsWellFormed = AlwaysWellFormed,
                Footprint = (_, command) =>
                    command.Replication.Retain is null ? FootprintOf(command.Replication.Step) : Footprint.None,
                IsAllowedWhenCorrupt = false,
                // These commands are what changes the state of a keyspace, so each checks the state that it needs.
                Keyspace = KeyspaceRules.AnyState,
                Permission = RootOrMember,
                Cost = BoundedCost,
                TenantLimit = NoTenantLimit,
                QuotaCost = QuotaInHandler,
                IsAllowedOverQuota = Never,
                Handler = Apply,
            },
        ];

    static void Prepare(Command command, ProposalSettings settings)
    {
        if (command.Replication.Step is not { } step)
            return;
        command.RetainHistory = settings.RetainsHistory(command);
        // Only a batch without a revision of its own can be a large revision. See DecodedBatch.IsOneRevisionAbove.
        if (step is { Tenant: 0 } and ({ Batch.Revision: 0 } or { Fragment.IsLast: true }))
            command.SliceKeys = settings.SliceKeys;
    }

    /// <summary>The response is a <see cref="FenceResponse"/>, which has only a header.</summary>
    static Outcome Apply(AppliedState state, Command command, LogIndex index)
    {
        var link = command.Replication;
        var error = link.KindCase switch
        {
            Kind.Create => state.LinkRequests.Create(link.Create, index),
            Kind.Request => state.LinkRequests.Request(link.Request, index),
            Kind.Step => state.LinkSteps.Step(link.Step, command, index),
            Kind.Fence => state.Fences.Fence(link.Fence, index),
            Kind.Unfence => state.Fences.Unfence(link.Unfence),
            Kind.FailOver => state.Epochs.Fork(link.FailOver, index),
            Kind.Join => state.Sites.Join(link.Join),
            Kind.Supersede => state.Sites.Supersede(link.Supersede),
            Kind.Rollback => state.Sites.RollBack(link.Rollback),
            Kind.Restart => state.Epochs.Restart(link.Restart),
            Kind.Retain => state.Sites.Retain(link.Retain),
            Kind.Authorize => state.Fences.Authorize(link.Authorize),
            Kind.Revoke => state.Fences.Revoke(link.Revoke),
            Kind.Duplicate => state.Sites.StepDown(link.Duplicate),
            Kind.FenceMoved => state.Sites.FenceMoved(link.FenceMoved.Ids, index),
            _ => StoreError.UnknownMethod,
        };
        return new(error, new FenceResponse { Header = state.Header() })
        {
            Started = state.ReplicatedLeases.TakeReleased(),
        };
    }

    /// <summary>
    /// A standby's changes count as history, because it must keep up for as long as the memory lasts.
    /// </summary>
    static Growth GrowthOf(LinkStep? step) =>
        !HasChanges(step) ? Growth.None
        : step.Tenant == 0 ? Growth.History
        : Growth.Entries;

    /// <summary>Each step depends on the previous one, and a batch may write any key.</summary>
    static Footprint FootprintOf(LinkStep? step) =>
        HasChanges(step) || step?.Purge > 0
            ? Footprint.CompleteState.WithConditionalWrites([new(KeySpan.All.RangeEnd, KeySpan.All.RangeEnd)])
            : Footprint.CompleteState;

    static bool HasChanges([NotNullWhen(true)] LinkStep? step) =>
        step is { Batch.Changes.IsEmpty: false } or { Fragment: not null } or { Install: true };
}
