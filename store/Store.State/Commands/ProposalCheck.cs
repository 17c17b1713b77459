using Google.Protobuf;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.State.Commands;

/// <summary>
/// Validates entries before they are appended to the Raft log. Every member applies every entry and replays it at
/// startup, so an entry that cannot be applied would put the whole cluster in a crash loop. Requests from this member's
/// clients are validated on arrival, but a faulty peer can forward proposals that were never validated.
/// </summary>
public static class ProposalCheck
{
    /// <summary>
    /// A forwarded transaction may always contain this many operations, even if this member's --max-txn-ops is lower.
    /// The forwarding member may have a higher limit, and it also generates some transactions internally.
    /// </summary>
    public const int MinOperations = 1_024;

    /// <summary>
    /// Returns the reason why the leader must reject a forwarded entry, or <c>null</c> if the entry is valid.
    /// </summary>
    /// <param name="maxOperations">The transaction size limit. See <see cref="RequestValidation.CheckTxn"/>.</param>
    public static string? Validate(ProposedEntry entry, int maxOperations)
    {
        if (entry.Kind != EntryKind.Normal)
            return "only the leader may propose membership changes";
        if (entry.Data.IsEmpty)
            return "the entry is empty";
        if (LoggedCommand.TryRead(entry.Data) is not { } command)
            return "the entry is not a valid command";
        if (CommandTable.Find(command.OperationCase) is not { } type)
            return "the command has no operation that this version supports";
        if (type.IsLeaderOnly)
            return $"only the leader may propose {type.Operation}";
        if (!type.IsWellFormed(command))
            return $"the {type.Operation} command cannot be applied";
        var error = type.Validate(command, Math.Max(maxOperations, MinOperations));
        return error == StoreError.None ? null : $"the request is invalid: {error}";
    }

    /// <summary>
    /// Parses the context of a membership change, which identifies the member. Returns <c>null</c> if the context is
    /// malformed.
    /// </summary>
    internal static MemberChange? TryReadContext(ConfigChange change)
    {
        try
        {
            return MemberChange.Parser.ParseFrom(change.Context.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>
    /// Validates a requested membership change. Returns <c>MemberNotFound</c> if the change does not identify a member.
    /// The URLs are not validated here, because only the caller knows which URLs a member accepts at startup.
    /// </summary>
    public static StoreError Check(ConfigChangeKind kind, MemberChange change) =>
        kind > ConfigChangeKind.Update || change.RequestId == 0 || change.Member is not { ID: not 0 }
            ? StoreError.MemberNotFound
            : StoreError.None;
}
