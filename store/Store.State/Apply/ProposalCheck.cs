using System.Text;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State;

/// <summary>
/// What may enter the log. All members apply each entry, and again at each start: one that cannot be applied would end
/// them all for ever. Commands of this member's clients were checked at its door. Those that another member forwards
/// were not, if that member lies.
/// </summary>
public static class ProposalCheck
{
    /// <summary>In one byte, before the version's text.</summary>
    const int VersionBytesMax = byte.MaxValue;

    /// <summary>Each transaction may have so many: the member that forwards may have been started with a larger
    /// --max-txn-ops, and makes some by itself.</summary>
    public const int OperationsLeast = 1_024;

    /// <summary>Why the leader must not take the forwarded entry into the log; null when it may.</summary>
    /// <param name="operationsMax">See <see cref="RequestValidation.CheckTxn"/>.</param>
    public static string? FlawOf(ProposedEntry entry, int operationsMax)
    {
        if (entry.Kind != EntryKind.Normal)
            return "changes of membership are asked for, and the leader proposes them";
        if (entry.Data.IsEmpty)
            return "it is empty";
        if (PutCommand.TryRead(entry.Data.Span, out _, out _, out var put))
            return Words(RequestValidation.CheckPut(put));
        if (LoggedCommand.TryRead(entry.Data) is not { } command)
            return "it is no command";
        return command.OperationCase switch
        {
            Operation.None => "it has no operation that this version knows",
            Operation.LeaseCheckpoint
            or Operation.ClusterVersion
            or Operation.Divergence
            or Operation.RevisionTime
            or Operation.Incarnation => $"{command.OperationCase} is for the leader alone",
            _ when !IsApplicable(command) => $"its {command.OperationCase} cannot be applied",
            _ => Words(Check(command, Math.Max(operationsMax, OperationsLeast))),
        };
    }

    /// <summary>
    /// Whether some version can apply the command. Nothing but its bytes decides: members that judged otherwise would
    /// have different states.
    /// </summary>
    internal static bool IsApplicable(Command command) =>
        command.OperationCase switch
        {
            Operation.None => LoggedCommand.IsOfLaterVersion(command),
            Operation.Txn => HasOperations(command.Txn),
            Operation.MemberAttributes => command.MemberAttributes.Version is var version
                && version.Length <= VersionBytesMax
                && Ascii.IsValid(version),
            _ => true,
        };

    /// <summary>Null when nobody can read who is meant.</summary>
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

    /// <summary>Of a change of membership that somebody asks for. MemberNotFound: it names nobody. Its URLs are for the
    /// caller, who knows what a member can be started with.</summary>
    public static StoreError Check(ConfigChangeKind kind, MemberChange change) =>
        kind > ConfigChangeKind.Update || change.RequestId == 0 || change.Member is not { ID: not 0 }
            ? StoreError.MemberNotFound
            : StoreError.None;

    static StoreError Check(Command command, int operationsMax) =>
        command.OperationCase switch
        {
            Operation.Put => RequestValidation.CheckPut(command.Put),
            Operation.DeleteRange => RequestValidation.CheckDeleteRange(command.DeleteRange),
            Operation.Txn => RequestValidation.CheckTxn(command.Txn, operationsMax),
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

    static string? Words(StoreError error) => error == StoreError.None ? null : $"its request is refused: {error}";

    static bool HasOperations(TxnRequest request) => HaveCases(request.Success) && HaveCases(request.Failure);

    static bool HaveCases(RepeatedField<RequestOp> operations)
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
