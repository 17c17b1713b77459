using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Requests;
using Store.State.Writes;

namespace Store.State.Slicing;

/// <summary>
/// Applies a command that changes many keys in slices, so that other commands can run in between. The command's own
/// entry takes its revision and locks its keys. The leader then proposes one <see cref="NextSlice"/> entry after
/// another, each of which adds rows to that revision. At most one sliced command runs at a time.
/// </summary>
/// <remarks>
/// The progress is replicated state, so restarts, snapshots and leader changes need no special handling, and every
/// member finds the same commands locked. See docs/design/large-commands.md.
/// </remarks>
/// <param name="continueReplicated">Writes the next slice of a revision that a standby has received.</param>
sealed class SliceRunner(
    AppliedBatch batch,
    MvccStore store,
    LeaseTable leases,
    KeyValueWriter writer,
    RestoreRunner restores,
    Func<SlicedCommand, StoreError> continueReplicated,
    ResponseMemoryLimit responseLimit
)
{
    /// <summary>The number of bytes of keys and values after which a slice ends.</summary>
    public const long MaxSliceBytes = 2 << 20;

    SlicedCommand? running;

    /// <summary>The response under construction. It is lost in a restart, together with the waiting request.</summary>
    PendingResponse? pending;

    public KeyLocks? Locks { get; private set; }

    public bool IsRunning => running is not null;

    /// <summary>Whether the current log entry must call <see cref="Next"/>.</summary>
    public bool IsDue { get; private set; }

    /// <summary>
    /// Loads the running command. The key index must be restored afterward, to attach a lease's keys.
    /// </summary>
    public void Restore(IKeyValueEngine engine)
    {
        if (engine.Get(Table.Meta, MetaKeys.SlicedCommand) is not { } row)
            return;
        running = SlicedCommand.Parser.ParseFrom(row);
        Locks = new(running);
        if (running.Command.LeaseRevoke is { } revoke)
            leases.Revoking = new LeaseInfo(new LeaseId(revoke.ID), 0, 0);
    }

    /// <summary>Makes the current log entry apply the next slice, if a command is running.</summary>
    public void RequestNext() => IsDue = IsRunning;

    public StoreError StartDeletion(Command command, Tenant? tenant, out IMessage? response)
    {
        var sliced = Create(command);
        DeferredDeletions? deletions = null;
        if (command.DeleteRange is { } delete)
            response = (deletions = new(store, writer, [])).DeleteRange(delete);
        else if (
            writer.Txn(command.Txn, tenant, out response, puts => deletions = new(store, writer, puts))
            is not StoreError.None
                and var error
        )
            return error;
        sliced.Remaining.AddRange(deletions!.Ranges);
        if (sliced.Remaining.Count > 0)
            Start(sliced, new(response!, deletions));
        else
            deletions.CompleteResponses();
        return StoreError.None;
    }

    public StoreError StartRevocation(Command command, out IMessage? response)
    {
        var sliced = Create(command);
        var lease = leases.Revoking = leases.Find(new(command.LeaseRevoke.ID))!;
        writer.Remove(lease);
        sliced.Command.LeaseRevoke = command.LeaseRevoke;
        sliced.Remaining.Add(
            new SlicedRange
            {
                Key = lease.Span.From,
                RangeEnd = lease.Span.RangeEnd,
                NextSub = store.Reserve(lease.KeyCount),
            }
        );
        response = new LeaseRevokeResponse { Header = Responses.Header(sliced.Revision) };
        Start(sliced, new(response, null));
        return StoreError.None;
    }

    /// <summary>Applies a restore at once if its plan fits into one slice, and otherwise starts planning it.</summary>
    public StoreError StartRestore(Command command, out IMessage? response)
    {
        var sliced = Create(command);
        sliced.Command = command;
        sliced.Revision = 0;
        sliced.Totals = new();
        sliced.Remaining.Add(new SlicedRange { Key = command.Restore.Key, RangeEnd = command.Restore.RangeEnd });
        var error = restores.Start(sliced);
        response = error == StoreError.None ? RestoreRunner.ResponseOf(sliced, store.Reader.Current) : null;
        if (error == StoreError.None && sliced.Remaining.Count > 0)
            Start(sliced, null);
        return error;
    }

    /// <summary>Takes the next revision for the changes that a standby's source has made in it.</summary>
    /// <param name="keys">A span that contains all changed keys.</param>
    public void StartReplicated(Command command, KeySpan keys, int changes)
    {
        var sliced = Create(command);
        sliced.Command.Replication = new();
        sliced.Remaining.Add(
            new SlicedRange
            {
                Key = keys.From,
                RangeEnd = keys.RangeEnd,
                NextSub = store.Reserve(changes),
            }
        );
        var response = new FenceResponse { Header = Responses.Header(sliced.Revision) };
        Start(sliced, new PendingResponse(response, Deletions: null));
    }

    /// <summary>Applies the next slice of the running command.</summary>
    /// <param name="isAwaited">Returns whether a local request with the given ID is waiting for the response.</param>
    public SliceResult Next(Func<ulong, bool> isAwaited)
    {
        var sliced = running!;
        IsDue = false;
        responseLimit.Resume(pending?.Limit ?? default, pending is not null && isAwaited(sliced.Command.RequestId));
        var error = StoreError.None;
        if (sliced.Command.Restore is not null)
            error = restores.Continue(sliced);
        else if (sliced.Command.Replication is not null)
            error = continueReplicated(sliced);
        else
            Delete(sliced);
        if (error != StoreError.None || sliced.Remaining.Count == 0)
            return Finish(sliced, error);
        pending?.Limit = responseLimit.Suspend();
        Locks = new(sliced);
        batch.Put(Table.Meta, MetaKeys.SlicedCommand, sliced.ToByteArray());
        return new(sliced.Command, IsLast: false, StoreError.None, null);
    }

    SlicedCommand Create(Command command) =>
        new()
        {
            Command = new()
            {
                RequestId = command.RequestId,
                QuotaBytes = command.QuotaBytes,
                SliceKeys = command.SliceKeys,
            },
            Revision = store.Revision + 1,
            SupersededBytes = store.Space.SupersededBytes,
        };

    void Start(SlicedCommand sliced, PendingResponse? response)
    {
        var keys = sliced.Command.Restore is { } restore
            ? KeySpan.Of(restore.Key, restore.RangeEnd)
            : sliced.Remaining.Select(range => KeySpan.Of(range.Key, range.RangeEnd)).Aggregate(KeySpan.Enclosing);
        sliced.Key = keys.From;
        sliced.RangeEnd = keys.RangeEnd;
        running = sliced;
        pending = response;
        IsDue = true;
        pending?.Limit = responseLimit.Suspend();
    }

    SliceResult Finish(SlicedCommand sliced, StoreError error)
    {
        pending?.Deletions?.CompleteResponses();
        var response = sliced.Command.Restore is null
            ? pending?.Response
            : RestoreRunner.ResponseOf(sliced, sliced.Revision > 0 ? sliced.Revision : store.Revision);
        running = null;
        pending = null;
        Locks = null;
        leases.Revoking = null;
        batch.Delete(Table.Meta, MetaKeys.SlicedCommand);
        return new(sliced.Command, IsLast: true, error, response);
    }

    /// <summary>Deletes the next keys of the first remaining range.</summary>
    void Delete(SlicedCommand sliced)
    {
        var range = sliced.Remaining[0];
        var receiver = pending?.Deletions?.Receivers[^sliced.Remaining.Count];
        var maxKeys = (int)Math.Min(sliced.Command.SliceKeys, ushort.MaxValue);
        var deleted = 0;
        var bytes = 0L;
        store.BeginSlice(new RowId(new Revision(sliced.Revision), range.NextSub), sliced.SupersededBytes);
        foreach (var entry in NextKeys(range, sliced.Revision, maxKeys + 1))
        {
            if (deleted == maxKeys || bytes >= MaxSliceBytes)
            {
                (range.Key, range.NextSub) = (UnsafeByteOperations.UnsafeWrap(entry.Key), store.EndSlice());
                return;
            }
            writer.Delete(entry, receiver);
            // Values count even if they are not read, because all members must end the slice at the same key.
            deleted = deleted + 1;
            bytes = bytes + entry.KeyBytes + entry.Change.ValueBytes / 4;
        }
        store.EndSlice();
        sliced.Remaining.RemoveAt(0);
    }

    /// <summary>
    /// Returns the first keys that are still to be deleted. Keys created after the revision are skipped.
    /// </summary>
    IEnumerable<KeyEntry> NextKeys(SlicedRange range, long revision, int count) =>
        (
            leases.Revoking?.KeysFrom(range.Key.ToByteArray(), count)
            ?? store.Reader.Page(new(range.Key.Span, range.RangeEnd.Span), revision, count).Select(row => row.Entry.Key)
        ).Select(key => store.Find(key)!.Value);

    sealed record PendingResponse(IMessage Response, DeferredDeletions? Deletions)
    {
        public ResponseMemoryLimit.Usage Limit { get; set; }
    }
}

/// <summary>The outcome of a slice.</summary>
/// <param name="Command">The identifying fields of the sliced command.</param>
/// <param name="Response">
/// The response after the last slice. It is <c>null</c> if this member's state was opened after the command started.
/// </param>
readonly record struct SliceResult(Command Command, bool IsLast, StoreError Error, IMessage? Response);
