using Grpc.Core;
using Store.Protocol.History;
using Store.Rpc.Calls;
using Store.State.Auth;
using Store.State.History;
using Store.State.Mvcc;

namespace Store.History.Service;

/// <summary>
/// Lists the changes in a range, newest first. It reads the changes above the caller's horizon from the member, and
/// then older changes from backups.
/// </summary>
public sealed class ChangesHandler(HistoryContextFactory contexts)
{
    public const int MaxLimit = 100_000;

    const int DefaultLimit = 1_000;

    /// <summary>
    /// The memory in bytes that one change uses after it is found in the index and before its value is read.
    /// </summary>
    const int IndexedChangeBytes = 64;

    public async Task ChangesAsync(ChangesRequest request, RpcCall call)
    {
        request = request.Clone();
        request.Limit = request.Limit switch
        {
            _ when request.LastEdit => LastEditFinder.MaxExamined,
            0 => DefaultLimit,
            > 0 and < MaxLimit => request.Limit,
            _ => MaxLimit,
        };
        using var context = await contexts.OpenAsync(
            call,
            (request.Key, request.RangeEnd),
            request.Yaml,
            request.Limit * IndexedChangeBytes,
            request.Reveal
        );
        if (request.LastEdit)
        {
            await new LastEditFinder(context, request).SendAsync();
            return;
        }
        var response = new ChangesResponse { Header = context.Header };
        var start = request.Since ?? (request.WithBackups ? new() { Revision = Revision.Initial.Value } : null);
        if (context.Resolver.TryResolve(start, out var since))
        {
            response.Since = request.Since is null ? null : since;
            await SendStoredAsync(
                context,
                request,
                response.Since is null ? Revision.None : new(since.Revision),
                response
            );
            return;
        }
        var compacted = new Revision(context.Reader.Oldest.Revision);
        request.Limit -= await SendStoredAsync(context, request, compacted, response, backupsFollow: true);
        if (request.Limit > 0)
            await SendFromBackupsAsync(context, request, compacted);
    }

    /// <summary>Sends changes from the member's own history, and returns the number of changes sent.</summary>
    static async Task<int> SendStoredAsync(
        HistoryContext context,
        ChangesRequest request,
        Revision after,
        ChangesResponse response,
        bool backupsFollow = false
    )
    {
        var query = new ChangeQuery(
            request.Key.Memory,
            request.RangeEnd.Memory,
            after,
            request.Before is { } position ? new(new(position.Revision), (int)position.Number) : RowId.None,
            (int)request.Limit,
            request.DeletionsOnly,
            request.KeysOnly
        );
        var count = 0;
        var more = false;
        var changes = await context.ScanAsync(() => context.Reader.Changes(query, out count, out more));
        await context.Responses.SendAsync(
            response,
            context.ScanMessagesAsync(changes),
            r => r.Changes,
            last => last.More = more || (backupsFollow && count == query.Limit)
        );
        return count;
    }

    static async Task SendFromBackupsAsync(HistoryContext context, ChangesRequest request, Revision compacted)
    {
        var since = request.Since;
        request.Since = since is null ? null : context.Resolver.ToAbsolute(since);
        if (request.Before is null || request.Before.Revision > compacted.Value)
            request.Before = new() { Revision = compacted.Next.Value };
        try
        {
            await foreach (var response in context.ChangesFromBackupsAsync(request))
                await context.Responses.SendAsync(response);
        }
        catch (RpcException e) when (since is null)
        {
            // The backups cannot be queried, but the client did not request a start time. It is therefore sufficient to
            // return the versions that survived compaction.
            var scope = context.Reader.Scope;
            var lacksRole = e.StatusCode == StatusCode.PermissionDenied || scope.Floor < scope.Horizon;
            var response = new ChangesResponse { RequiredRole = lacksRole ? AuthView.History : "" };
            await SendStoredAsync(context, request, Revision.None, response);
        }
        catch (RpcException e) when (e.StatusCode != StatusCode.PermissionDenied)
        {
            // A time means "as far back as", whereas a client that passes a revision relies on a list without gaps.
            var tooOld = context.Resolver.TooOld(since, e.Status.Detail);
            if (since!.PointCase == PointInTime.PointOneofCase.Revision || tooOld.StatusCode != StatusCode.OutOfRange)
                throw tooOld;
            await context.Responses.SendAsync(new ChangesResponse { HistoryStart = tooOld.Status.Detail });
        }
    }
}
