using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.State;

namespace Store.Server;

/// <content>
/// Restore and revert from backups. The members do not have the old values, so these go through the log: as
/// transactions that compare each key that they write, and as one of them where it is not too much.
/// </content>
sealed partial class HistoryStreams
{
    async Task RestoreFromBackupsAsync(
        HistoryContext read,
        RestoreRequest request,
        IServerStreamWriter<RestoreResponse> responseStream,
        RpcCall call
    )
    {
        await using var then = await ReadAsync(read, request.To, request.Key, request.RangeEnd);
        var restore = new Restore
        {
            Key = request.Key,
            RangeEnd = request.RangeEnd,
            ToRevision = then.At.Revision,
            PlannedRevision = request.PlannedRevision,
            OnlyDeleted = request.OnlyDeleted,
            DeleteNew = request.DeleteNew,
        };
        var now = read.History.Content(request.Key, request.RangeEnd, read.View.Revision).ToAsyncEnumerable();
        var putBack = new BackupRestorePlan(
            restore,
            KeyMergeJoin.Join(then.Keys, now),
            then.At,
            request.DryRun,
            request.Raw
        );
        await PutBackAsync(read, putBack, responseStream, call);
    }

    /// <summary>Where a key was changed again since, it is kept.</summary>
    async Task RevertFromBackupsAsync(
        HistoryContext read,
        RevertRequest request,
        IServerStreamWriter<RestoreResponse> responseStream,
        RpcCall call
    )
    {
        var before = new PointInTime { Revision = request.Revision - 1 };
        var question = new ChangesRequest
        {
            Key = Everything,
            RangeEnd = Everything,
            Since = before,
            Before = new() { Revision = request.Revision + 1 },
            Limit = ChangesMax,
        };
        var (pairs, kept, at) = (new List<KeyVersions>(), new List<Change>(), default(ResolvedRevision));
        var (keys, isWhole, bytes) = (new List<ByteString>(), true, 0L);
        try
        {
            await foreach (var piece in read.Agent.AskAsync(new() { Changes = question }, read.Ended))
            {
                at = piece.Changes.Since ?? at;
                isWhole &= !piece.Changes.More;
                if ((bytes += piece.CalculateSize()) > flow.Bytes.Responses.Budget)
                    throw TooMuch(bytes);
                foreach (var change in piece.Changes.Changes)
                {
                    // Else an agent could have any key written by naming its newest revision.
                    if (change.After is { } after && after.ModRevision != request.Revision)
                        throw AgentPool.SomethingElse;
                    keys.Add(change.Key);
                    var now = read.History.Now(change.Key);
                    var last = read.History.LastWrite(
                        now is null ? ChangeKind.Deleted : ChangeKind.Changed,
                        change.Key
                    );
                    // What was deleted may have been written and deleted again since.
                    if (now?.ModRevision == change.After?.ModRevision && !(last.Position?.Revision > request.Revision))
                        pairs.Add(new(change.Before, now));
                    else
                        kept.Add(last);
                }
            }
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.OutOfRange)
        {
            throw read.TooOld(before, e.Status.Detail);
        }
        if (!isWhole)
            throw Refused(
                $"revision {request.Revision} has changed more than {ChangesMax} keys: restore their ranges to"
                    + $" revision {before.Revision} instead"
            );
        pairs.RemoveAll(pair => pair is { Then: null, Now: null });
        if (!access.IsOff)
            foreach (var some in keys.Chunk(1_000))
                await RequireAsync(some, request.DryRun, call);
        var restore = new Restore
        {
            ToRevision = before.Revision,
            PlannedRevision = request.PlannedRevision,
            DeleteNew = true,
            UndoneRevision = request.Revision,
        };
        var putBack = new BackupRestorePlan(restore, pairs.ToAsyncEnumerable(), at!, request.DryRun, request.Raw);
        putBack.Totals.Kept = kept.Count;
        kept.ForEach(change => putBack.Kept.Add(change, change.Key.Length));
        await PutBackAsync(read, putBack, responseStream, call);
    }

    async Task PutBackAsync(
        HistoryContext read,
        BackupRestorePlan putBack,
        IServerStreamWriter<RestoreResponse> responseStream,
        RpcCall call
    )
    {
        var response = new RestoreResponse { Header = read.Header, To = putBack.To };
        var changes = putBack.PlanAsync(read.History, read.View.Revision);
        if (putBack.IsDryRun)
        {
            response = await SendAsync(changes, response, static r => r.Changes, responseStream, read.Ended);
            response.Kept.AddRange(putBack.Kept.First);
        }
        else
            await WriteAsync(read, await CollectAsync(read, putBack, changes), response, responseStream, call);
        response.Totals = putBack.Totals;
        await SendAsync(response, responseStream, read.Ended);
    }

    /// <summary>All of it is known before the first key is written.</summary>
    async Task<List<Change>> CollectAsync(
        HistoryContext read,
        BackupRestorePlan putBack,
        IAsyncEnumerable<Change> changes
    )
    {
        const long heldAtFirst = 4 << 20;
        var found = new List<Change>();
        var (bytes, held) = (0L, 0L);
        await foreach (var change in changes)
        {
            if (KubernetesKeys.Contains(change.Key.Span) && !putBack.IsRaw)
                throw GoesPastKubernetes;
            var planned = putBack.Restore.PlannedRevision;
            if (planned != 0 && change.Position?.Revision > planned)
                throw StatusMapping.ToException(StoreError.PlanOutdated);
            bytes += FoundBytes + change.CalculateSize();
            if (bytes > flow.Bytes.Responses.Budget)
                throw TooMuch(bytes);
            if (bytes > held)
                await read.Memory.HoldAsync(
                    held = Math.Min(flow.Bytes.Responses.Budget, Math.Max(heldAtFirst, 4 * held)),
                    read.Ended
                );
            found.Add(change);
        }
        return found;
    }

    async Task WriteAsync(
        HistoryContext read,
        List<Change> changes,
        RestoreResponse response,
        IServerStreamWriter<RestoreResponse> responseStream,
        RpcCall call
    )
    {
        try
        {
            foreach (var txn in BackupRestorePlan.Transactions(changes, options.RequestBytesMax))
            {
                response.Header = await WriteAsync(read, txn, isFirst: response.Revisions.Count == 0, call);
                response.Revisions.Add(response.Header.Revision);
            }
        }
        // Whoever restores has to know what was written until then, to undo it.
        catch when (response.Revisions.Count > 0 && !call.Aborted.IsCancellationRequested)
        {
            await SendAsync(response, responseStream, CancellationToken.None);
            throw;
        }
    }

    async Task<ResponseHeader> WriteAsync(HistoryContext read, TxnRequest txn, bool isFirst, RpcCall call)
    {
        await access.RequireAsync(call, RequiredAccess.Of(txn));
        var command = new Command { Txn = txn };
        read.Ended.ThrowIfCancellationRequested();
        var reply = await loop.ProposeAsync(command, call);
        if (reply.Error != StoreError.None)
            throw StatusMapping.ToException(reply.Error);
        var written = (TxnResponse)reply.Result!.Response!;
        if (!written.Succeeded)
            throw isFirst
                ? StatusMapping.ToException(StoreError.PlanOutdated)
                : new RpcException(
                    new(
                        StatusCode.Aborted,
                        "keys have changed since the plan was made, and only a part was restored: look at a"
                            + " new plan for the rest"
                    )
                );
        identity.Stamp(written.Header, loop.Status);
        return written.Header;
    }
}
