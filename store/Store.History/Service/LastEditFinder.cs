using Grpc.Core;
using Store.Kubernetes.Undo;
using Store.Protocol.History;
using Store.Rpc.Wire;
using Store.State.History;
using Store.State.Mvcc;

namespace Store.History.Service;

/// <summary>Serves a <see cref="ChangesRequest"/> for the last edit of a key.</summary>
sealed class LastEditFinder(HistoryContext context, ChangesRequest request)
{
    /// <summary>The number of changes that are examined in the member's history, and again in the backups.</summary>
    public const int MaxExamined = 1_000;

    Change? newest;
    int examined;

    public async Task SendAsync()
    {
        if (!request.RangeEnd.IsEmpty || request.KeysOnly)
            throw StatusMapping.ToException(StatusCode.InvalidArgument, "last_edit requires a single key with values");
        var response = new ChangesResponse { Header = context.Header };
        if ((await FindAsync() ?? newest) is { } change)
            response.Changes.Add(change);
        await context.Responses.SendAsync(response);
    }

    async Task<Change?> FindAsync()
    {
        if (request.Since is not null && context.Resolver.TryResolve(request.Since, out var since))
            return await FirstEditAsync(StoredAsync(new(since.Revision)));
        var compacted = new Revision(context.Reader.Oldest.Revision);
        if (await FirstEditAsync(StoredAsync(compacted)) is { } edit)
            return edit;
        if (examined < MaxExamined && (request.WithBackups || request.Since is not null))
            try
            {
                if (await FirstEditAsync(FromBackupsAsync(compacted)) is { } older)
                    return older;
            }
            catch (RpcException) when (request.Since is null)
            {
                // As for a list without a start time, the member's own history suffices.
            }
        // The version that survived the compaction may be the only one.
        if (request.Since is null)
            newest ??= await StoredAsync(Revision.None).FirstOrDefaultAsync();
        return null;
    }

    async Task<Change?> FirstEditAsync(IAsyncEnumerable<Change> changes)
    {
        await foreach (var change in changes)
        {
            newest ??= change;
            examined++;
            if (await context.ScanAsync(() => Edits.IsEdit(change)))
                return change;
        }
        return null;
    }

    async IAsyncEnumerable<Change> StoredAsync(Revision after)
    {
        var before = request.Before is { } position ? new(new(position.Revision), (int)position.Number) : RowId.None;
        var query = new ChangeQuery(
            request.Key.Memory,
            request.RangeEnd.Memory,
            after,
            before,
            MaxExamined,
            false,
            false
        );
        var changes = await context.ScanAsync(() => context.Reader.Changes(query, out _, out _));
        await foreach (var change in context.ScanMessagesAsync(changes))
            yield return change;
    }

    IAsyncEnumerable<Change> FromBackupsAsync(Revision compacted)
    {
        var query = new ChangesRequest
        {
            Key = request.Key,
            Since = request.Since is { } since ? context.Resolver.ToAbsolute(since) : null,
            Before =
                request.Before?.Revision <= compacted.Value
                    ? request.Before
                    : new() { Revision = compacted.Next.Value },
            Limit = MaxExamined,
            WithBackups = true,
        };
        // An edit before a gap is not known to be the last one.
        return context
            .ChangesFromBackupsAsync(query)
            .TakeWhile(response => response.Gap is null)
            .SelectMany(response => response.Changes);
    }
}
