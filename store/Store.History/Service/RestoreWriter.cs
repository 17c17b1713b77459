using Google.Protobuf;
using Grpc.Core;
using Store.Api;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.Rpc.Calls;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;

namespace Store.History.Service;

/// <summary>Checks the permissions and limits of a restore plan, and writes it through the log.</summary>
/// <param name="bytesMax">The memory that one restore may take.</param>
public sealed class RestoreWriter(
    INode node,
    MemberIdentity identity,
    AccessControl access,
    long bytesMax,
    ApiOptions options
)
{
    /// <summary>The memory of a planned change in addition to its encoded size.</summary>
    const int ChangeOverheadBytes = 64;

    const long FirstReservationBytes = 4 << 20;

    /// <summary>A revert needs permissions for each key of its revision, but not for the keys between them.</summary>
    /// <returns>The first and the last key, or nulls if there are none.</returns>
    public async Task<(ByteString? First, ByteString? Last)> AuthorizeKeysAsync(
        RpcCall call,
        IEnumerable<ByteString> keys,
        bool isDryRun
    )
    {
        Func<ByteString, ByteString, RequiredAccess> accessTo = isDryRun ? RequiredAccess.Read : RequiredAccess.Restore;
        (ByteString? First, ByteString? Last) ends = default;
        foreach (var page in keys.Chunk(1_000))
        {
            call.Aborted.ThrowIfCancellationRequested();
            ends = (ends.First ?? page[0], page[^1]);
            var required = page.SelectMany(key => accessTo(key, ByteString.Empty).Keys);
            if (!access.IsOff)
                await access.RequireAsync(call, new(AccessKind.Keys) { Keys = [.. required] });
        }
        return ends;
    }

    public void RequireWithinLimit(long bytes, long deletedKeys = 0)
    {
        if (bytes > bytesMax || deletedKeys > options.Memory.DeletedKeys)
            throw StatusMapping.ToException(
                StatusCode.ResourceExhausted,
                $"this writes {bytes >> 20} MiB at once, and the limit is {bytesMax >> 20} MiB: "
                    + "restore smaller ranges one after the other, or raise --read-response-bytes-max"
            );
    }

    /// <summary>
    /// Applies a plan from the member's history as one command. Its size is checked before it enters the log, and
    /// cannot grow afterwards: the command fails if a key has changed since the plan.
    /// </summary>
    public async Task ApplyAsync(
        HistoryContext context,
        RestorePlan plan,
        Restore restore,
        RestoreResponse response,
        bool isRaw
    )
    {
        plan.Measure();
        response.Totals = plan.Totals;
        if (plan.Totals is not { Recreated: 0, Changed: 0, Deleted: 0 })
        {
            RequireAllowed(plan.WritesObjects && !isRaw, plan.IsOutdated);
            RequireWithinLimit(plan.Bytes, plan.Totals.Deleted);
            await context.ReserveAsync(plan.Bytes);
            if (restore.PlannedRevision == 0)
                restore.PlannedRevision = context.Revision.Value;
            var command = new Command { Restore = restore };
            var result = await ProposeAsync<RestoreResponse>(context, command, RequiredAccess.Of(restore));
            (response.Header, response.Totals) = (result.Header, result.Totals);
            response.Revisions.Add(result.Header.Revision);
        }
        await context.Responses.SendAsync(response);
    }

    /// <summary>Applies a plan from backups. Members do not have its values, so they are written in transactions that
    /// compare each key.</summary>
    public async Task ApplyAsync(
        HistoryContext context,
        BackupRestorePlan plan,
        IAsyncEnumerable<Change> changes,
        RestoreResponse response,
        bool isRaw
    )
    {
        var all = await CollectAsync(context, changes, plan.PlannedRevision, isRaw);
        try
        {
            foreach (var txn in BackupRestorePlan.Transactions(all, options.RequestBytesMax))
            {
                var command = new Command { Txn = txn };
                var result = await ProposeAsync<TxnResponse>(context, command, RequiredAccess.Of(txn));
                if (!result.Succeeded)
                    throw response.Revisions.Count == 0 ? StatusMapping.ToException(StoreError.PlanOutdated) : Partial;
                response.Header = result.Header;
                response.Revisions.Add(result.Header.Revision);
            }
        }
        // The client needs the revisions that were written to undo them.
        catch when (response.Revisions.Count > 0 && !context.Call.Http.RequestAborted.IsCancellationRequested)
        {
            await context.Responses.SendAsync(response, CancellationToken.None);
            throw;
        }
        response.Totals = plan.Totals;
        await context.Responses.SendAsync(response);
    }

    /// <summary>Checks the whole plan before the first key is written.</summary>
    async Task<List<Change>> CollectAsync(
        HistoryContext context,
        IAsyncEnumerable<Change> changes,
        long plannedRevision,
        bool isRaw
    )
    {
        var all = new List<Change>();
        var (bytes, reserved) = (0L, 0L);
        await foreach (var change in changes)
        {
            var isOutdated = plannedRevision != 0 && change.Position?.Revision > plannedRevision;
            RequireAllowed(KubernetesKeys.Contains(change.Key.Span) && !isRaw, isOutdated);
            RequireWithinLimit(bytes += ChangeOverheadBytes + change.CalculateSize());
            if (bytes > reserved)
                await context.ReserveAsync(
                    reserved = Math.Min(bytesMax, Math.Max(FirstReservationBytes, 4 * reserved))
                );
            all.Add(change);
        }
        return all;
    }

    /// <summary>Authorizes again, because the state machine rejects credentials from before a change of users or roles.
    /// </summary>
    async Task<TResponse> ProposeAsync<TResponse>(HistoryContext context, Command command, RequiredAccess required)
    {
        await access.RequireAsync(context.Call, required);
        // A restore in several transactions stops when its call is canceled or its permission is revoked.
        context.Call.Aborted.ThrowIfCancellationRequested();
        context.Call.Stream?.ThrowIfRevoked();
        var result = await node.ProposeAsync(command, context.Call, identity);
        return result.Failed ? throw new RpcException(result.Status) : (TResponse)result.Message!;
    }

    static void RequireAllowed(bool bypassesApiServer, bool isOutdated)
    {
        if (bypassesApiServer)
            throw StatusMapping.ToException(
                StatusCode.FailedPrecondition,
                "these keys belong to a Kubernetes, and writing them goes past its API server: "
                    + "take the objects' YAML and kubectl apply, or ask for raw keys (--raw)"
            );
        if (isOutdated)
            throw StatusMapping.ToException(StoreError.PlanOutdated);
    }

    static RpcException Partial =>
        StatusMapping.ToException(
            StatusCode.Aborted,
            "keys have changed since the plan was made, and only a part was restored: look at a new plan for the"
                + " rest"
        );
}
