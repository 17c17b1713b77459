using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Requests;
using Store.State.Slicing;

namespace Store.State.Commands;

/// <summary>
/// Applies one log entry: decodes it, passes it through <see cref="Admission"/> and runs its handler. The result must
/// be the same on every member.
/// </summary>
sealed class CommandApplier(AppliedState state, ResponseMemoryLimit responseLimit)
{
    /// <summary>The bit mask of the operations in the current batch. See <see cref="AppliedEntries"/>.</summary>
    public ulong Operations { get; private set; }

    /// <summary>Whether a slice has been applied, which must end the batch.</summary>
    public bool HasSliced { get; private set; }

    /// <summary>
    /// The index of the last entry that was skipped because it is invalid in every software version, or zero if no
    /// entry was skipped.
    /// </summary>
    public LogIndex LastSkippedIndex { get; private set; }

    public void BeginBatch()
    {
        Operations = 0;
        HasSliced = false;
    }

    /// <summary>Applies a log entry and returns its result.</summary>
    /// <param name="isAwaited">Returns whether a local request with the given ID is waiting for the response.</param>
    public ApplyResult Run(Entry entry, Func<ulong, bool> isAwaited)
    {
        if (entry.Kind == EntryKind.ConfigChange)
            return ApplyConfigChange(entry);
        if (entry.Data.IsEmpty)
            return WithoutResponse(entry.Index, requestId: 0, StoreError.None);
        if (LoggedCommand.TryRead(entry.Data) is not { } command)
            return Skip(entry.Index, requestId: 0);
        // Skipping a command written by a newer version would make this member diverge permanently.
        if (LoggedCommand.IsFromLaterVersion(command))
            throw new StateFormatException(
                "the Raft log contains a command from a newer version; upgrade this member to that version"
            );
        return CommandTable.Find(command.OperationCase) is { } type && type.IsWellFormed(command)
            ? Apply(type, command, entry.Index, isAwaited)
            : Skip(entry.Index, command.RequestId);
    }

    ApplyResult Apply(CommandType type, Command command, LogIndex index, Func<ulong, bool> isAwaited)
    {
        Operations |= 1UL << (int)type.Operation;
        var rejection = Admission.Check(state, type, command);
        responseLimit.Reset(isAwaited(command.RequestId));
        var outcome = rejection == StoreError.None ? type.Handler(state, command, index) : rejection;
        if (outcome.Error == StoreError.KeysLocked)
            return Enqueue(command, index, isLarge: rejection == StoreError.None);
        state.Slices.Queue.Remove(SliceQueue.TicketOf(command));
        state.Store.EndCommand();
        if (!state.Slices.IsDue)
            return Complete(index, command.RequestId, command.QuotaBytes, outcome);
        return ApplySlice(index, isAwaited) with { Revoked = outcome.Revoked };
    }

    /// <summary>An expiry has no user, so a revocation is attributed to the owner of its lease.</summary>
    ApplyResult Enqueue(Command command, LogIndex index, bool isLarge)
    {
        var ticket = SliceQueue.TicketOf(command);
        var tenant = command.LeaseRevoke is { } revoke
            ? state.Leases.Find(new(revoke.ID))?.Tenant
            : state.TenantOf(command)?.Id;
        state.Slices.Queue.Add(ticket, tenant ?? 0, isLarge);
        return WithoutResponse(index, command.RequestId, StoreError.KeysLocked) with { Ticket = ticket };
    }

    ApplyResult ApplySlice(LogIndex index, Func<ulong, bool> isAwaited)
    {
        HasSliced = true;
        var (command, isLast, error, response) = state.Slices.Next(isAwaited);
        if (!isLast)
            return WithoutResponse(index, command.RequestId, StoreError.SlicesRemain);
        state.Store.EndCommand();
        return Complete(index, response is null ? 0 : command.RequestId, command.QuotaBytes, new(error, response));
    }

    ApplyResult Complete(LogIndex index, ulong requestId, long quotaBytes, in Outcome outcome)
    {
        state.Quota.ClearAlarmIfResolved(quotaBytes);
        if (outcome.Error != StoreError.None)
            return WithoutResponse(index, requestId, outcome.Error);
        // If the response is too large or corrupt, the command still takes effect. Only the response is discarded.
        var error =
            !responseLimit.IsExceeded ? StoreError.None
            : responseLimit.IsCorrupt ? StoreError.ResponseCorrupt
            : StoreError.ResponseTooLarge;
        var response = error == StoreError.None ? outcome.Response : null;
        return new ApplyResult(index, requestId, error, new Revision(state.Store.Revision), response)
        {
            Token = outcome.Token,
            Revoked = outcome.Revoked,
            Started = outcome.Started,
        };
    }

    /// <summary>
    /// Skips an entry that is invalid in every software version. Failing instead would crash every member at each
    /// startup, because the Raft log is replayed. The decision depends only on the entry's bytes, so all members skip
    /// the same entries.
    /// </summary>
    ApplyResult Skip(LogIndex index, ulong requestId)
    {
        LastSkippedIndex = index;
        return WithoutResponse(index, requestId, StoreError.UnknownMethod);
    }

    ApplyResult WithoutResponse(LogIndex index, ulong requestId, StoreError error) =>
        new(index, requestId, error, new Revision(state.Store.Revision), Response: null);

    /// <summary>Applies a membership change. As in etcd, the response header has no revision.</summary>
    ApplyResult ApplyConfigChange(Entry entry)
    {
        if (
            ConfigChange.TryDecode(entry.Data) is not { } change
            || ProposalCheck.TryReadContext(change) is not { } context
            || !state.Cluster.KeepsVoter(change.Kind, change.Node)
        )
            return Skip(entry.Index, requestId: 0);
        state.Cluster.Apply(change.Kind, change.Node, context.Member);
        var response = MemberResponses.For(change.Kind, change.Node, state.Cluster.View);
        return new(entry.Index, context.RequestId, StoreError.None, new Revision(state.Store.Revision), response);
    }
}
