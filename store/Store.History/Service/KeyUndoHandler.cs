using Google.Protobuf;
using Grpc.Core;
using Store.Api.Backups;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.Rpc.Calls;
using Store.Rpc.Wire;
using Store.State.History;

namespace Store.History.Service;

/// <summary>
/// Plans restores and reverts. For a dry run, the plan is returned to the client. Otherwise, the plan is passed to
/// <see cref="KeyUndoWriter"/>.
/// </summary>
public sealed class KeyUndoHandler(HistoryContextFactory contexts, KeyUndoWriter writer)
{
    public async Task RestoreAsync(RestoreRequest request, RpcCall call)
    {
        using var context = await contexts.OpenAsync(call, (request.Key, request.RangeEnd), request.Yaml);
        var mode = new KeyUndoMode(request.DryRun, request.CheckOnly, request.Raw);
        var restore = new Restore
        {
            Key = request.Key,
            RangeEnd = request.RangeEnd,
            PlannedRevision = request.PlannedRevision,
            OnlyDeleted = request.OnlyDeleted,
            DeleteNew = request.DeleteNew,
        };
        if (context.Resolver.TryResolve(request.To, out var to))
        {
            // A role tenant can start with keys, so its first revision is not always empty.
            if (context.Resolver.IsTimeOfFirstRevision(request.To, to) && !await HadKeysAsync(context, request, to))
                throw context.Resolver.BeforeFirstWrite(request.To);
            await RunAsync(context, restore, to, mode);
            return;
        }
        await using var old = await context.ReadRangeAsync(request.To, request.Key, request.RangeEnd);
        var current = context.ScanMessagesAsync(
            context.Reader.KeyValuesAt(request.Key, request.RangeEnd, context.Revision)
        );
        var plan = new BackupKeyUndoPlan(context.Reader, restore);
        await RunAsync(context, plan, KeyMergeJoin.Join(old.Keys, current), old.At, mode);
    }

    public async Task RevertAsync(RevertRequest request, RpcCall call)
    {
        // Only the caller's keyspace is searched, so another tenant's revision looks like one without changes.
        var own = HistoryScope.KeysOf(call.Tenant, call.Keyspace);
        using var context = await contexts.OpenAsync(call, own, request.Yaml);
        if (call.Tenant is not null && request.Revision <= context.Reader.Scope.Created)
            throw context.Resolver.BeforeCreation(new() { Revision = request.Revision });
        var mode = new KeyUndoMode(request.DryRun, request.CheckOnly, request.Raw);
        var restore = new Restore
        {
            PlannedRevision = request.PlannedRevision,
            DeleteNew = true,
            RevertedRevision = request.Revision,
        };
        // TryResolve throws if the revision is in the future.
        _ = context.Resolver.TryResolve(new() { Revision = request.Revision }, out _);
        if (context.Resolver.TryResolve(new() { Revision = request.Revision - 1 }, out var to))
        {
            var keys = context.Reader.KeysChangedAt(own.Key, own.RangeEnd, new(request.Revision));
            var (first, last) = await writer.AuthorizeKeysAsync(context, keys, request.DryRun);
            restore.Key = first ?? own.Key;
            restore.RangeEnd = last is null ? ByteString.Empty : ByteString.CopyFrom([.. last.Span, 0]);
            await RunAsync(context, restore, to, mode);
            return;
        }
        (to, var changes) = await ReadFromBackupsAsync(context, own, request.Revision);
        await writer.AuthorizeKeysAsync(context, changes.Select(change => change.Key), request.DryRun);
        var plan = new BackupKeyUndoPlan(context.Reader, restore);
        await RunAsync(context, plan, plan.Revertible(changes).ToAsyncEnumerable(), to, mode);
    }

    static ValueTask<bool> HadKeysAsync(HistoryContext context, RestoreRequest request, ResolvedRevision at) =>
        context.ScanAsync(() => context.Reader.KeyValuesAt(request.Key, request.RangeEnd, new(at.Revision)).Any());

    /// <summary>Reads the changes of a compacted revision from backups. Also returns the preceding revision.</summary>
    async Task<(ResolvedRevision, List<Change>)> ReadFromBackupsAsync(
        HistoryContext context,
        (ByteString Key, ByteString RangeEnd) keys,
        long revision
    )
    {
        var query = new ChangesRequest
        {
            Key = keys.Key,
            RangeEnd = keys.RangeEnd,
            Since = new() { Revision = revision - 1 },
            Before = new() { Revision = revision + 1 },
            Limit = ChangesHandler.MaxLimit,
        };
        var all = new ChangesResponse();
        var bytes = 0L;
        try
        {
            await foreach (var response in context.ChangesFromBackupsAsync(query))
            {
                writer.RequireWithinLimit(bytes += response.CalculateSize());
                all.MergeFrom(response);
            }
            // Without this check, an agent could overwrite any key by reporting a change at that key's current
            // revision.
            if (all.Changes.Any(change => change.After is { } after && after.ModRevision != revision))
                throw AgentErrors.InvalidResponse;
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.OutOfRange)
        {
            throw context.Resolver.TooOld(query.Since, e.Status.Detail);
        }
        return all.More
            ? throw StatusMapping.ToException(
                StatusCode.FailedPrecondition,
                $"revision {revision} changed more than {query.Limit} keys; restore the affected ranges to revision"
                    + $" {revision - 1} instead"
            )
            : (all.Since, [.. all.Changes]);
    }

    /// <summary>Restores from the member's history.</summary>
    Task RunAsync(HistoryContext context, Restore restore, ResolvedRevision to, KeyUndoMode mode)
    {
        restore.ToRevision = to.Revision;
        var response = new RestoreResponse { Header = context.Header, To = to };
        var plan = context.Reader.Plan(restore);
        if (!mode.IsDryRun)
            return writer.ApplyAsync(context, plan, restore, response, mode);
        var changes = context.ScanMessagesAsync(context.Reader.Changes(plan));
        return context.Responses.SendAsync(
            response,
            changes,
            r => r.Changes,
            last =>
            {
                last.Kept.AddRange(context.Reader.Kept(plan));
                last.Totals = plan.Totals;
            }
        );
    }

    /// <summary>Restores from backups.</summary>
    Task RunAsync(
        HistoryContext context,
        BackupKeyUndoPlan plan,
        IAsyncEnumerable<KeyVersions> keys,
        ResolvedRevision to,
        KeyUndoMode mode
    )
    {
        var response = new RestoreResponse { Header = context.Header, To = to };
        var changes = plan.ChangesAsync(keys, context.Revision);
        if (!mode.IsDryRun)
            return writer.ApplyAsync(context, plan, changes, response, mode);
        return context.Responses.SendAsync(
            response,
            changes,
            r => r.Changes,
            last =>
            {
                last.Kept.AddRange(plan.Kept.First);
                last.Totals = plan.Totals;
            }
        );
    }
}
