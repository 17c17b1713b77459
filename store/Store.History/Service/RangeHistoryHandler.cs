using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.Rpc.Wire;
using Store.State.History;
using Store.State.Mvcc;

namespace Store.History.Service;

/// <summary>Reads a range at one point in time, or compares it between two points in time.</summary>
public sealed class RangeHistoryHandler(HistoryContextFactory contexts)
{
    public async Task ContentAsync(ContentRequest request, RpcCall call)
    {
        using var context = await contexts.OpenAsync(
            call,
            (request.Key, request.RangeEnd),
            request.Yaml,
            contexts.PageBytesOf(request.RangeEnd),
            request.Reveal
        );
        await using var range = await context.ReadRangeAsync(request.At, request.Key, request.RangeEnd);
        var response = new ContentResponse { Header = context.Header, At = range.At };
        await context.Responses.SendAsync(response, range.Keys, r => r.Kvs);
    }

    public async Task DifferenceAsync(DifferenceRequest request, RpcCall call)
    {
        using var context = await contexts.OpenAsync(
            call,
            (request.Key, request.RangeEnd),
            request.Yaml,
            contexts.PageBytesOf(request.RangeEnd),
            request.Reveal
        );
        if (!context.Resolver.TryResolve(request.From, out var from))
        {
            await CompareWithBackupsAsync(context, request);
            return;
        }
        var response = FirstResponse(context, from, context.Resolver.Resolve(request.To));
        var start = new Revision(from.Revision);
        var end = new Revision(response.To.Revision);
        if (!request.CountOnly)
        {
            var changes = context.Reader.Difference(request.Key, request.RangeEnd, start, end, request.KeysOnly);
            await context.Responses.SendAsync(response, context.ScanBatchesAsync(changes, change => change.FieldBytes));
            return;
        }
        response.Totals = new();
        using var pages = context.Reader.Count(request.Key, request.RangeEnd, start, end).GetEnumerator();
        while (await context.ScanAsync(pages.MoveNext))
        {
            response.Totals.Created += pages.Current.Created;
            response.Totals.Changed += pages.Current.Changed;
            response.Totals.Deleted += pages.Current.Deleted;
            await Task.Yield();
        }
        await context.Responses.SendAsync(response);
    }

    static async Task CompareWithBackupsAsync(HistoryContext context, DifferenceRequest request)
    {
        await using var from = await context.ReadRangeAsync(request.From, request.Key, request.RangeEnd);
        await using var to = await context.ReadRangeAsync(request.To, request.Key, request.RangeEnd);
        var response = FirstResponse(context, from.At, to.At);
        var totals = new DifferenceTotals();
        await context.Responses.SendAsync(response, ChangesAsync(), r => r.Changes, last => last.Totals = totals);

        async IAsyncEnumerable<Change> ChangesAsync()
        {
            await foreach (var key in KeyMergeJoin.Join(from.Keys, to.Keys).Where(key => key.Differs))
            {
                var kind =
                    key.Old is null ? ChangeKind.Created
                    : key.New is null ? ChangeKind.Deleted
                    : ChangeKind.Changed;
                HistoryResponseWriter.Count(totals, kind);
                if (request.KeysOnly)
                {
                    key.Old?.Value = ByteString.Empty;
                    key.New?.Value = ByteString.Empty;
                }
                if (!request.CountOnly)
                    yield return context.Reader.Describe(kind, key.Key, key.Old, key.New, new(to.At.Revision));
            }
        }
    }

    static DifferenceResponse FirstResponse(HistoryContext context, ResolvedRevision from, ResolvedRevision to) =>
        from.Revision <= to.Revision
            ? new()
            {
                Header = context.Header,
                From = from,
                To = to,
            }
            : throw StatusMapping.ToException(
                StatusCode.InvalidArgument,
                $"'from' (revision {from.Revision}) must not be later than 'to' (revision {to.Revision})"
            );
}
