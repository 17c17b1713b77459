using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Engine;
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
    KeyUndoRunner restores,
    Func<SlicedCommand, StoreError> continueReplicated,
    ResponseMemoryLimit responseLimit
)
{
    readonly SlicedCommandRows rows = new(batch);

    SlicedCommand? running;

    /// <summary>The response under construction. It is lost in a restart, together with the waiting request.</summary>
    PendingResponse? pending;

    public SliceQueue Queue { get; } = new(batch);

    public KeyLocks? Locks { get; private set; }

    public bool IsRunning => running is not null;

    /// <summary>Whether the current log entry must call <see cref="Next"/>.</summary>
    public bool IsDue { get; private set; }

    /// <summary>
    /// Loads the running command. The key index must be restored afterward, to attach a lease's keys.
    /// </summary>
    public void Restore(IKeyValueEngine engine)
    {
        Queue.Restore(engine);
        running = SlicedCommandRows.Load(engine);
        if (running is null)
            return;
        Locks = new(running);
        if (running.Command.LeaseRevoke is { } revoke)
            leases.Revoking = new LeaseInfo(new LeaseId(revoke.ID), 0, 0);
    }

    /// <summary>Makes the current log entry apply the next slice, or discard the tickets if there is none.</summary>
    public void RequestNext()
    {
        IsDue = IsRunning;
        if (!IsRunning)
            Queue.Clear();
    }

    /// <summary>Returns whether it is the turn of a large command.</summary>
    public bool CanStart(Command command) => !IsRunning && Queue.IsNext(SliceQueue.TicketOf(command));

    /// <summary>Starts a deletion or a transaction, and returns the response that the last slice completes.</summary>
    /// <param name="puts">The puts that the transaction executes.</param>
    /// <param name="run">Runs the command's operations.</param>
    public IMessage StartDeletion(Command command, IEnumerable<PutRequest> puts, Func<ITxnOperations, IMessage> run)
    {
        var sliced = Create(command);
        var deletions = new DeferredDeletions(store, writer, puts);
        var response = run(deletions);
        sliced.Remaining.AddRange(deletions.Ranges);
        if (sliced.Remaining.Count > 0)
            Start(sliced, new(response, deletions));
        else
            deletions.CompleteResponses();
        return response;
    }

    public IMessage StartRevocation(Command command)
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
        var response = new LeaseRevokeResponse { Header = Responses.Header(sliced.Revision) };
        Start(sliced, new(response, null));
        return response;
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
        response = error == StoreError.None ? KeyUndoRunner.ResponseOf(sliced, store.Reader.Current) : null;
        if (error == StoreError.None && sliced.Remaining.Count > 0)
            Start(sliced, null);
        return error;
    }

    /// <summary>Takes the next revision for the changes that a standby's source has made in it.</summary>
    /// <param name="keys">A span that contains all changed keys.</param>
    public void StartReplicated(Command command, KeySpan keys, int changes, bool hasParts)
    {
        var sliced = Create(command);
        sliced.Command.Replication = new();
        sliced.HasParts = hasParts;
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
        rows.SaveProgress(sliced);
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
        rows.Add(sliced);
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
            : KeyUndoRunner.ResponseOf(sliced, sliced.Revision > 0 ? sliced.Revision : store.Revision);
        running = null;
        pending = null;
        Locks = null;
        leases.Revoking = null;
        rows.Remove();
        return new(sliced.Command, IsLast: true, error, response);
    }

    void Delete(SlicedCommand sliced)
    {
        var budget = new SliceBudget(sliced.Command.SliceKeys);
        while (sliced.Remaining.Count > 0 && TryDeleteFirstRange(sliced, ref budget))
            sliced.Remaining.RemoveAt(0);
    }

    /// <summary>Deletes the keys of the first remaining range. Returns <c>false</c> if the slice ends in it.</summary>
    bool TryDeleteFirstRange(SlicedCommand sliced, ref SliceBudget budget)
    {
        var range = sliced.Remaining[0];
        var receiver = pending?.Deletions?.Receivers[^sliced.Remaining.Count];
        store.BeginSlice(new RowId(new Revision(sliced.Revision), range.NextSub), sliced.SupersededBytes);
        foreach (var entry in NextKeys(range, sliced.Revision, budget.RemainingKeys + 1))
        {
            if (!budget.TryAdd(entry))
            {
                range.Key = UnsafeByteOperations.UnsafeWrap(entry.Key);
                range.NextSub = store.EndSlice();
                return false;
            }
            writer.Delete(entry, receiver);
        }
        store.EndSlice();
        return true;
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
