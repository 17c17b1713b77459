using System.Text;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;
using Store.State.Membership;
using Store.State.Requests;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Commands;

/// <summary>
/// Validates entries before they are appended to the Raft log. Every member applies every entry and replays it at
/// startup, so an entry that cannot be applied would put the whole cluster in a crash loop. Requests from this member's
/// clients are validated on arrival, but a faulty peer can forward proposals that were never validated.
/// </summary>
public static class ProposalCheck
{
    /// <summary>The maximum length of a version string, which is stored with a one-byte length prefix.</summary>
    const int MaxVersionBytes = byte.MaxValue;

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
        if (PutCommand.TryRead(entry.Data.Span, out _, out _, out var put))
            return Describe(RequestValidation.CheckPut(put));
        if (LoggedCommand.TryRead(entry.Data) is not { } command)
            return "the entry is not a valid command";
        return command.OperationCase switch
        {
            Operation.None => "the command has no operation that this version supports",
            Operation.LeaseCheckpoint
            or Operation.ClusterVersion
            or Operation.Divergence
            or Operation.RevisionTime
            or Operation.NextSlice
            or Operation.Incarnation => $"only the leader may propose {command.OperationCase}",
            _ when !IsApplicable(command) => $"the {command.OperationCase} command cannot be applied",
            _ => Describe(Check(command, Math.Max(maxOperations, MinOperations))),
        };
    }

    /// <summary>
    /// Returns whether the command is valid in at least one software version. The result must depend only on the
    /// command's bytes, or members would diverge.
    /// </summary>
    internal static bool IsApplicable(Command command) =>
        command.OperationCase switch
        {
            Operation.None => LoggedCommand.IsFromLaterVersion(command),
            Operation.Txn => HasOperations(command.Txn),
            Operation.MemberAttributes => command.MemberAttributes.Version is var version
                && version.Length <= MaxVersionBytes
                && Ascii.IsValid(version),
            _ => true,
        };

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

    static StoreError Check(Command command, int maxOperations) =>
        command.OperationCase switch
        {
            Operation.Put => RequestValidation.CheckPut(command.Put),
            Operation.DeleteRange => RequestValidation.CheckDeleteRange(command.DeleteRange),
            Operation.Txn => RequestValidation.CheckTxn(command.Txn, maxOperations, isTranslated: true),
            Operation.LeaseGrant when command.LeaseGrant is { ID: 0 } or { TTL: <= 0 } => StoreError.LeaseNotFound,
            Operation.UserAdd => RequestValidation.CheckName(command.UserAdd.Name),
            Operation.RoleAdd => RequestValidation.CheckName(command.RoleAdd.Name),
            Operation.Downgrade when command.Downgrade.Version is { Length: > 0 } version => Downgrades.Normalize(
                version
            ) == version
                ? StoreError.None
                : StoreError.WrongDowngradeVersionFormat,
            _ => StoreError.None,
        };

    static string? Describe(StoreError error) => error == StoreError.None ? null : $"the request is invalid: {error}";

    static bool HasOperations(TxnRequest request) =>
        AllHaveRequests(request.Success) && AllHaveRequests(request.Failure);

    static bool AllHaveRequests(RepeatedField<RequestOp> operations)
    {
        foreach (var operation in operations)
        {
            if (
                operation.RequestCase == RequestOp.RequestOneofCase.None
                || (operation.RequestTxn is { } nested && !HasOperations(nested))
            )
                return false;
        }
        return true;
    }
}
