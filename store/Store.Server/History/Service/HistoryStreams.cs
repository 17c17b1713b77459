using Google.Protobuf;
using Google.Protobuf.Collections;
using Grpc.Core;
using Store.Protocol.History;
using Store.State;

namespace Store.Server;

/// <summary>Implements storecluster.history.HistoryService.</summary>
sealed partial class HistoryStreams(
    INode loop,
    AccessControl access,
    MemberIdentity identity,
    ApiOptions options,
    FlowController flow,
    AgentPool agents
)
{
    const int ChangesByDefault = 1_000,
        ChangesMax = 100_000;

    /// <summary>Of one message, unless a single change is longer.</summary>
    const int PieceBytes = 256 << 10;

    /// <summary>Of what is known of a change before it is read.</summary>
    const int FoundBytes = 64;

    public async ValueTask<RpcResult> BoundsAsync(BoundsRequest request, RpcCall call)
    {
        var response = new BoundsResponse();
        await AnswerAsync(call, 0, read =>
        {
            (response.Header, response.Oldest, response.Newest) = (
                read.Header,
                read.History.Oldest,
                read.History.Newest
            );
            return Task.CompletedTask;
        });
        return RpcResult.Of(response);
    }

    public Task ChangesAsync(ChangesRequest request, IServerStreamWriter<ChangesResponse> responseStream, RpcCall call)
    {
        var limit = request.Limit is > 0 and < ChangesMax ? (int)request.Limit : ChangesMax;
        if (request.Limit == 0)
            limit = ChangesByDefault;
        responseStream = Shown(responseStream, request.Yaml, static r => r.Changes);
        var cost = limit * FoundBytes + YamlBytes(request.Yaml);
        return AnswerAsync(call, cost, async read =>
        {
            var response = new ChangesResponse { Header = read.Header };
            var after = Revision.None;
            if (request.Since is not null || request.WithBackups)
            {
                if (!read.TryFind(request.Since ?? Beginning, out var since))
                {
                    await ChangesWithBackupsAsync(read, request, limit, response, responseStream);
                    return;
                }
                if (request.Since is not null)
                    (response.Since, after) = (since, new(since.Revision));
            }
            var changes = read.History.Changes(Wanted(request, after, limit), out var more);
            response = await SendAsync(
                changes.ToAsyncEnumerable(),
                response,
                static r => r.Changes,
                responseStream,
                read.Ended
            );
            response.More = more;
            await SendAsync(response, responseStream, read.Ended);
        });
    }

    static ChangeQuery Wanted(ChangesRequest request, Revision after, int limit) =>
        new(
            request.Key.Memory,
            request.RangeEnd.Memory,
            after,
            request.Before is { } position ? new(new(position.Revision), (int)position.Number) : RowId.None,
            limit,
            request.DeletionsOnly,
            request.KeysOnly
        );

    public Task DifferenceAsync(
        DifferenceRequest request,
        IServerStreamWriter<DifferenceResponse> responseStream,
        RpcCall call
    )
    {
        var cost = PageBytes(request.RangeEnd) + YamlBytes(request.Yaml);
        return AnswerAsync(call, cost, async read =>
        {
            if (!read.TryFind(request.From, out var from))
            {
                responseStream = Shown(responseStream, request.Yaml, static r => r.Changes);
                await DifferenceWithBackupsAsync(read, request, responseStream);
                return;
            }
            var to = read.Find(request.To);
            RequireOrder(from, to);
            var response = new DifferenceResponse
            {
                Header = read.Header,
                From = from,
                To = to,
            };
            var (start, end) = (new Revision(from.Revision), new Revision(to.Revision));
            if (request.CountOnly)
            {
                response.Totals = await CountAsync(read, request, start, end);
                await SendAsync(response, responseStream, read.Ended);
                return;
            }
            var writer = call.Http.Response.BodyWriter;
            await new DifferenceWriter(writer, flow.SendTimeout, request.Yaml, read.Ended).SendAsync(
                response,
                read.History.Difference(request.Key, request.RangeEnd, start, end, request.KeysOnly)
            );
        });
    }

    static async Task<DifferenceTotals> CountAsync(
        HistoryContext read,
        DifferenceRequest request,
        Revision from,
        Revision to
    )
    {
        var totals = new DifferenceTotals();
        foreach (var page in read.History.Count(request.Key, request.RangeEnd, from, to))
        {
            totals.Created += page.Created;
            totals.Changed += page.Changed;
            totals.Deleted += page.Deleted;
            // Others have the thread in between.
            read.Ended.ThrowIfCancellationRequested();
            await Task.Yield();
        }
        return totals;
    }

    public Task ContentAsync(ContentRequest request, IServerStreamWriter<ContentResponse> responseStream, RpcCall call)
    {
        if (request.Yaml)
            responseStream = new YamlResponseWriter<ContentResponse>(responseStream, static r => r.Kvs);
        var cost = PageBytes(request.RangeEnd) + YamlBytes(request.Yaml);
        return AnswerAsync(call, cost, async read =>
        {
            await using var content = await ReadAsync(read, request.At, request.Key, request.RangeEnd);
            var response = await SendAsync(
                content.Keys,
                new() { Header = read.Header, At = content.At },
                static r => r.Kvs,
                responseStream,
                read.Ended
            );
            await SendAsync(response, responseStream, read.Ended);
        });
    }

    static IServerStreamWriter<T> Shown<T>(
        IServerStreamWriter<T> stream,
        bool isYaml,
        Func<T, IEnumerable<Change>> changesOf
    ) =>
        isYaml
            ? new YamlResponseWriter<T>(stream, message =>
                changesOf(message).SelectMany(change => new[] { change.Before, change.After })
            )
            : stream;

    /// <summary>One value at a time is converted to YAML.</summary>
    long YamlBytes(bool isYaml) => isYaml ? YamlValue.MemoryBytes(options.RequestBytesMax) : 0;

    long PageBytes(ByteString rangeEnd) => rangeEnd.IsEmpty ? 0 : RangePageBytes;

    int RangePageBytes => (int)Math.Min(options.Memory.Answers, HistoryReader.PageBytesMax);

    static void RequireOrder(ResolvedRevision from, ResolvedRevision to)
    {
        if (from.Revision > to.Revision)
            throw new RpcException(
                new(
                    StatusCode.InvalidArgument,
                    $"from is revision {from.Revision} and lies behind to, which is {to.Revision}: swap them"
                )
            );
    }

    /// <summary>Sends all but the last piece, which is returned for what comes behind.</summary>
    async Task<TResponse> SendAsync<TResponse, TItem>(
        IAsyncEnumerable<TItem> items,
        TResponse response,
        Func<TResponse, RepeatedField<TItem>> itemsOf,
        IServerStreamWriter<TResponse> stream,
        CancellationToken cancellationToken
    )
        where TResponse : new()
        where TItem : IMessage
    {
        var bytes = 0;
        await foreach (var item in items)
        {
            var size = item.CalculateSize();
            if (bytes > 0 && bytes + size > PieceBytes)
            {
                await SendAsync(response, stream, cancellationToken);
                (response, bytes) = (new(), 0);
            }
            itemsOf(response).Add(item);
            bytes += size;
        }
        return response;
    }

    Task SendAsync<T>(T response, IServerStreamWriter<T> stream, CancellationToken cancellationToken) =>
        flow.SendTimeout.SendAsync(stream.WriteAsync(response, cancellationToken));

    /// <summary>Linearizable: everything is there that was acknowledged before the call.</summary>
    /// <param name="cost">Memory beside the rows that are on their way.</param>
    async Task AnswerAsync(RpcCall call, long cost, Func<HistoryContext, Task> answer)
    {
        var error = await loop.ReadIndexAsync(call.Aborted);
        if (error != StoreError.None)
            throw StatusMapping.ToException(error);
        using var memory = new ResponseReservation(flow.Bytes.Responses, call.Client);
        await memory.HoldAsync(4L * options.RequestBytesMax + cost, call.Aborted);
        using var view = flow.PinnedViews.Pin(loop, call.Http);
        call.Stream?.ThrowIfRevoked();
        var mayReadCompacted =
            Authorization.Check(view.View.Auth, call.Credentials, RequiredAccess.ReadCompacted, static _ => null)
            == StoreError.None;
        var now = loop.Clock;
        await answer(
            new(
                new(view, now.WallMs, RangePageBytes) { Clock = now },
                identity.Header(view.View.Revision, loop.Status),
                view.View,
                memory,
                agents.For(call.Client, mayReadCompacted),
                now.WallMs,
                call.Aborted
            )
        );
    }
}
