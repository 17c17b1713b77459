using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.History;
using Store.State;

namespace Store.Server;

/// <content>What the backup agent beside this member tells: of the backups, and of moments before the last
/// compaction.</content>
sealed partial class HistoryStreams
{
    /// <summary>Where this is still in the member's own history, all is.</summary>
    static readonly PointInTime Beginning = new() { Revision = Revision.Initial.Value };

    /// <summary>Whoever has lost the leader may need the backups: none is asked for.</summary>
    public async ValueTask<RpcResult> BackupsAsync(BackupsRequest request, RpcCall call)
    {
        var taker = await access.AdmitAsync(call.Http, RequiredAccess.BackUp);
        var agent = agents.For(call.Client, mayReadData: false);
        var told = await AskForBackupsAsync(agent, request, call.Aborted);
        told.Header = identity.Header(loop.View.Revision, loop.Status);
        if (taker.Error != StoreError.None)
            Narrow(told);
        return RpcResult.Of(told);
    }

    static async Task<BackupsResponse> AskForBackupsAsync(
        AgentPool.Asker agent,
        BackupsRequest request,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var piece = await agent
                .AskAsync(new() { Backups = request }, cancellationToken)
                .FirstAsync(cancellationToken);
            return piece.Backups;
        }
        catch (RpcException e)
        {
            return new() { UnavailableReason = e.Status.Detail };
        }
    }

    /// <summary>Where the backups lie, and what is wrong there, is for those who may take them.</summary>
    static void Narrow(BackupsResponse told)
    {
        told.Location = "";
        told.LastVerification?.Problem = "";
        told.LastFailure?.Problem = "";
        told.Unusable.Clear();
    }

    static async Task<RangeSnapshot> ReadAsync(
        HistoryContext read,
        PointInTime? moment,
        ByteString key,
        ByteString rangeEnd
    )
    {
        if (read.TryFind(moment, out var found))
            return new(found, read.History.Content(key, rangeEnd, new(found.Revision)).ToAsyncEnumerable());
        try
        {
            return await RangeSnapshot.AskAsync(read.Agent, read.Settled(moment!), key, rangeEnd, read.Ended);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.PermissionDenied)
        {
            throw read.TooOld(moment, e.Status.Detail);
        }
    }

    async Task DifferenceWithBackupsAsync(
        HistoryContext read,
        DifferenceRequest request,
        IServerStreamWriter<DifferenceResponse> responseStream
    )
    {
        await using var from = await ReadAsync(read, request.From, request.Key, request.RangeEnd);
        await using var to = await ReadAsync(read, request.To, request.Key, request.RangeEnd);
        RequireOrder(from.At, to.At);
        var totals = new DifferenceTotals();
        var changes = KeyMergeJoin
            .Join(from.Keys, to.Keys)
            .Where(pair => pair.Differs)
            .Select(pair =>
            {
                var change = Told(read, pair, new(to.At.Revision), request.KeysOnly);
                DifferenceWriter.Count(change.Kind, totals);
                return change;
            });
        var response = new DifferenceResponse
        {
            Header = read.Header,
            From = from.At,
            To = to.At,
        };
        if (request.CountOnly)
            await foreach (var _ in changes) { }
        else
            response = await SendAsync(changes, response, static r => r.Changes, responseStream, read.Ended);
        response.Totals = totals;
        await SendAsync(response, responseStream, read.Ended);
    }

    static Change Told(HistoryContext read, KeyVersions pair, Revision at, bool keysOnly)
    {
        var kind =
            pair.Then is null ? ChangeKind.Created
            : pair.Now is null ? ChangeKind.Deleted
            : ChangeKind.Changed;
        if (keysOnly)
        {
            pair.Then?.Value = ByteString.Empty;
            pair.Now?.Value = ByteString.Empty;
        }
        return read.History.Describe(kind, pair.Key, pair.Then, pair.Now, at);
    }

    /// <summary>First what was written since the last compaction, then what the backups tell of before.</summary>
    async Task ChangesWithBackupsAsync(
        HistoryContext read,
        ChangesRequest request,
        int limit,
        ChangesResponse response,
        IServerStreamWriter<ChangesResponse> responseStream
    )
    {
        var border = new Revision(read.History.Oldest.Revision);
        var found = 0;
        var newer = read
            .History.Changes(Wanted(request, border, limit), out var more)
            .Select(change =>
            {
                found++;
                return change;
            });
        response = await SendAsync(
            newer.ToAsyncEnumerable(),
            response,
            static r => r.Changes,
            responseStream,
            read.Ended
        );
        if (more || found == limit)
        {
            response.More = true;
            await SendAsync(response, responseStream, read.Ended);
            return;
        }
        await SendAsync(response, responseStream, read.Ended);
        var older = request.Clone();
        (older.Since, older.Limit) = (request.Since is null ? null : read.Settled(request.Since), limit - found);
        if (older.Before is null || older.Before.Revision > border.Value)
            older.Before = new() { Revision = border.Next.Value };
        try
        {
            await foreach (var piece in read.Agent.AskAsync(new() { Changes = older }, read.Ended))
                await SendAsync(piece.Changes, responseStream, read.Ended);
        }
        catch (RpcException e) when (request.Since is not null && e.StatusCode != StatusCode.PermissionDenied)
        {
            throw read.TooOld(request.Since, e.Status.Detail);
        }
        catch (RpcException) when (request.Since is null)
        {
            // Nobody has asked for a certain moment: what compaction has left of the older ones is all there is.
            var left = read.History.Changes(Wanted(older, Revision.None, (int)older.Limit), out more);
            response = await SendAsync(
                left.ToAsyncEnumerable(),
                new(),
                static r => r.Changes,
                responseStream,
                read.Ended
            );
            response.More = more;
            await SendAsync(response, responseStream, read.Ended);
        }
    }
}
