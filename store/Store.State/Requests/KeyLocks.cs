using Google.Protobuf.Collections;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Leases;
using Store.State.Mvcc;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.State.Requests;

/// <summary>
/// The keys that a sliced command may still change. A request that reads or writes one of them must wait, because it
/// would see the state before the command. Instances are immutable.
/// </summary>
sealed class KeyLocks(SlicedCommand sliced)
{
    /// <summary>
    /// The locked spans. A restore that is being planned also locks the keys that it has already planned.
    /// </summary>
    readonly KeySpan[] spans =
        sliced.Revision == 0
            ? [KeySpan.Of(sliced.Key, sliced.RangeEnd)]
            : [.. sliced.Remaining.Select(range => KeySpan.Of(range.Key, range.RangeEnd))];
    readonly long revision = sliced.Revision;
    readonly long revokedLease = sliced.Command.LeaseRevoke?.ID ?? 0;
    readonly bool isDeletion = sliced.Command.Restore is null;

    /// <summary>The command's revision, or <c>null</c> while a restore is still being planned.</summary>
    public IncompleteRevision? Incomplete { get; } =
        sliced.Revision == 0 ? null : new(new(sliced.Revision), KeySpan.Of(sliced.Key, sliced.RangeEnd));

    public bool Blocks(IndexNode index, KeyRange range)
    {
        foreach (var span in spans)
            if (span.Overlaps(range))
                return !range.IsSingle || !isDeletion || WillDelete(IndexReader.Find(index, range.From));
        return false;
    }

    public bool Blocks(IndexNode index, RangeRequest request) =>
        (request.Revision <= 0 || request.Revision >= revision)
        && Blocks(index, new KeyRange(request.Key.Span, request.RangeEnd.Span));

    /// <summary>Returns whether either branch of the transaction touches a locked key.</summary>
    public bool Blocks(IndexNode index, TxnRequest txn) =>
        txn.Compare.Any(compare => Blocks(index, new KeyRange(compare.Key.Span, compare.RangeEnd.Span)))
        || Blocks(index, txn.Success)
        || Blocks(index, txn.Failure);

    /// <summary>
    /// Returns whether a command must wait. That is the default for a new kind of command. For example, a compaction
    /// must not pass the incomplete revision, and a new tenant could not measure its usage.
    /// </summary>
    public bool Blocks(IndexNode index, LeaseTable leases, Command command) =>
        command.OperationCase switch
        {
            Operation.Put => Blocks(index, new KeyRange(command.Put.Key.Span, [])),
            Operation.DeleteRange => Blocks(index, command.DeleteRange),
            Operation.Txn => Blocks(index, command.Txn),
            Operation.LeaseGrant => revokedLease != 0 && command.LeaseGrant.ID == revokedLease,
            Operation.LeaseRevoke => revokedLease == 0
                && leases.Find(new(command.LeaseRevoke.ID)) is { } lease
                && spans.Any(span => lease.FirstFrom(span.From.ToByteArray()) is { } key && span.Contains(key)),
            Operation.LeaseCheckpoint
            or Operation.Alarm
            or Operation.TokenGrant
            or Operation.MemberAttributes
            or Operation.ClusterVersion
            or Operation.Divergence
            or Operation.Downgrade
            or Operation.DiskSpace
            or Operation.RevisionTime
            or Operation.Incarnation => false,
            _ => true,
        };

    bool Blocks(IndexNode index, DeleteRangeRequest delete) =>
        Blocks(index, new KeyRange(delete.Key.Span, delete.RangeEnd.Span));

    bool Blocks(IndexNode index, RepeatedField<RequestOp> operations) =>
        operations.Any(operation =>
            operation.RequestCase switch
            {
                RequestOp.RequestOneofCase.RequestPut => Blocks(index, new KeyRange(operation.RequestPut.Key.Span, [])),
                RequestOp.RequestOneofCase.RequestRange => Blocks(index, operation.RequestRange),
                RequestOp.RequestOneofCase.RequestDeleteRange => Blocks(index, operation.RequestDeleteRange),
                _ => Blocks(index, operation.RequestTxn),
            }
        );

    bool WillDelete(KeyEntry? entry) =>
        entry is { Tombstone: false } live
        && live.Main < revision
        && (revokedLease == 0 || live.Change.Lease == revokedLease);
}
