using Google.Protobuf;
using Grpc.Core;
using Store.Api;
using Store.Kubernetes.Objects;
using Store.Node.Loop;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Rpc.Calls;
using Store.Rpc.Security;
using Store.Rpc.Wire;
using Store.State;
using Store.State.Auth;
using Store.State.Commands;
using Store.State.History;

namespace Store.History.Service;

/// <summary>The dry_run, check_only and raw fields of a restore or revert request.</summary>
public readonly record struct KeyUndoMode(bool IsDryRun, bool ChecksOnly, bool IsRaw);

/// <summary>Checks the permissions and limits of a restore plan, and writes it through the Raft log.</summary>
/// <param name="maxBytes">The maximum memory in bytes that a restore from backups may use.</param>
public sealed class KeyUndoWriter(
    INode node,
    MemberIdentity identity,
    AccessControl access,
    long maxBytes,
    ApiOptions options
)
{
    /// <summary>The memory in bytes that a planned change uses in addition to its encoded size.</summary>
    const int ChangeOverheadBytes = 64;

    const long FirstReservationBytes = 4 << 20;

    /// <summary>
    /// Authorizes a revert. The caller needs permission for each key that the reverted revision changed, but not for
    /// the whole range that these keys span.
    /// </summary>
    /// <returns>The first and last keys, or <c>null</c> for both if the revision changed no keys.</returns>
    public async Task<(ByteString? First, ByteString? Last)> AuthorizeKeysAsync(
        HistoryContext context,
        IEnumerable<ByteString> keys,
        bool isDryRun
    )
    {
        Func<ByteString, ByteString, RequiredAccess> accessTo = isDryRun ? RequiredAccess.Read : RequiredAccess.Restore;
        (ByteString? First, ByteString? Last) ends = default;
        using var pages = keys.Chunk(1_000).GetEnumerator();
        while (await context.ScanAsync(pages.MoveNext))
        {
            var page = pages.Current;
            ends = (ends.First ?? page[0], page[^1]);
            var required = page.SelectMany(key => accessTo(key, ByteString.Empty).Keys);
            if (!access.IsAuthDisabled)
                await access.RequireAsync(context.Call, new(AccessKind.Keys) { Keys = [.. required] });
        }
        return ends;
    }

    public void RequireWithinLimit(long bytes)
    {
        if (bytes > maxBytes)
            throw StatusMapping.ToException(
                StatusCode.ResourceExhausted,
                $"the restore would write {bytes >> 20} MiB at once, but the limit is {maxBytes >> 20} MiB; restore"
                    + $" smaller ranges one at a time, or raise --max-read-response-bytes"
            );
    }

    /// <summary>
    /// Applies a restore plan from the member's history as a single command. The size of the plan is checked before the
    /// command is proposed. The plan cannot grow afterward, because the command fails if a key has changed since the
    /// plan was computed.
    /// </summary>
    public async Task ApplyAsync(
        HistoryContext context,
        KeyUndoPlan plan,
        Restore restore,
        RestoreResponse response,
        KeyUndoMode mode
    )
    {
        RequireWritable();
        while (await context.ScanAsync(plan.Advance)) { }
        response.Totals = plan.Totals;
        RequireAllowed(plan.WritesKubernetesObjects && !mode.IsRaw, plan.IsOutdated);
        var hasChanges = plan.Totals is not { Recreated: 0, Changed: 0, Deleted: 0 };
        if (hasChanges)
            RequireRoom(plan, context.Call);
        if (hasChanges && !mode.ChecksOnly)
        {
            // The command reads the values itself, so the call needs no memory while it waits.
            await context.ReserveAsync(0);
            // The request is tiny, so the tenant's write rate is charged with the work that it causes.
            context.Call.Share?.Additions.Charge(plan.Examined.Bytes + plan.Examined.Keys * ChangeOverheadBytes);
            if (restore.PlannedRevision == 0 || restore.PlannedRevision > context.Revision.Value)
                restore.PlannedRevision = context.Revision.Value;
            var command = new Command { Restore = restore };
            var result = await ProposeAsync<RestoreResponse>(context, command, RequiredAccess.For(restore));
            response.Header = result.Header;
            response.Totals = result.Totals;
            response.Revisions.Add(result.Header.Revision);
        }
        await context.Responses.SendAsync(response);
    }

    /// <summary>
    /// Applies a plan from backups. The members no longer have the old values, so the values are written in
    /// transactions that compare each key's revision.
    /// </summary>
    public async Task ApplyAsync(
        HistoryContext context,
        BackupKeyUndoPlan plan,
        IAsyncEnumerable<Change> changes,
        RestoreResponse response,
        KeyUndoMode mode
    )
    {
        RequireWritable();
        var all = await CollectAsync(context, changes, plan.PlannedRevision, mode.IsRaw);
        if (mode.ChecksOnly)
            all.Clear();
        try
        {
            foreach (var txn in UndoTransactions.Of(all, options.MaxRequestBytes, ProposalCheck.MinOperations))
            {
                var command = new Command { Txn = txn };
                context.Call.Share?.Additions.Charge(txn.CalculateSize());
                var result = await ProposeAsync<TxnResponse>(context, command, RequiredAccess.For(txn));
                if (!result.Succeeded)
                    throw response.Revisions.Count == 0
                        ? StatusMapping.ToException(StoreError.PlanOutdated)
                        : PartialRestoreError;
                response.Header = result.Header;
                response.Revisions.Add(result.Header.Revision);
            }
        }
        // Report the revisions that were already written, so that the client can undo them.
        catch when (response.Revisions.Count > 0 && !context.Call.Http.RequestAborted.IsCancellationRequested)
        {
            await context.Responses.SendAsync(response, CancellationToken.None);
            throw;
        }
        response.Totals = plan.Totals;
        await context.Responses.SendAsync(response);
    }

    void RequireRoom(KeyUndoPlan plan, RpcCall call)
    {
        var view = node.View;
        if (view.Cluster.FeatureLevel < FeatureLevels.LargeState)
        {
            RequireWithinLimit(plan.Bytes);
            if (plan.Totals.Deleted > options.Memory.FirstLevel.DeletedKeys)
                throw StatusMapping.ToException(StoreError.TooManyDeletions);
        }
        KeyUndoCapacity.Check(view, plan, view.Auth.TenantOf(call.Credentials.User)).ThrowIfFailed();
    }

    /// <summary>Collects and checks the whole plan before the first key is written.</summary>
    async Task<List<Change>> CollectAsync(
        HistoryContext context,
        IAsyncEnumerable<Change> changes,
        long plannedRevision,
        bool isRaw
    )
    {
        var all = new List<Change>();
        var bytes = 0L;
        var reserved = 0L;
        await foreach (var change in changes)
        {
            var isOutdated = plannedRevision != 0 && change.Position?.Revision > plannedRevision;
            RequireAllowed(!isRaw && change.ObjectKey() is not null, isOutdated);
            RequireWithinLimit(bytes += ChangeOverheadBytes + change.CalculateSize());
            if (bytes > reserved)
                await context.ReserveAsync(
                    reserved = Math.Min(maxBytes, Math.Max(FirstReservationBytes, 4 * reserved))
                );
            all.Add(change);
        }
        return all;
    }

    /// <summary>
    /// Proposes a command. The call is first reauthorized, because the state machine rejects credentials that were
    /// checked before the latest change to users or roles.
    /// </summary>
    async Task<TResponse> ProposeAsync<TResponse>(HistoryContext context, Command command, RequiredAccess required)
    {
        await access.RequireAsync(context.Call, required);
        // A restore that spans several transactions stops when its call is canceled or its permission is revoked.
        context.Call.Aborted.ThrowIfCancellationRequested();
        context.Call.Stream?.ThrowIfRevoked();
        var result = await node.ProposeAsync(command, context.Call, identity);
        return result.Failed ? throw new RpcException(result.Status) : (TResponse)result.Message!;
    }

    /// <summary>The state machine rejects the write too, but only after the user has confirmed the plan.</summary>
    void RequireWritable()
    {
        var view = node.View;
        if (view.Replication.Cluster is { IsShadow: true, Link.Stage: LinkStage.Following })
            throw StatusMapping.ToException(
                StatusCode.FailedPrecondition,
                "a shadow writes no keys to etcd; run 'store restore', 'store revert' or 'store console' as root, which"
                    + " write them with your own credentials"
            );
        view.ClusterKeyspace.Writes.ThrowIfFailed();
    }

    static void RequireAllowed(bool bypassesApiServer, bool isOutdated)
    {
        if (bypassesApiServer)
            throw StatusMapping.ToException(
                StatusCode.FailedPrecondition,
                "these keys belong to Kubernetes, and writing them directly bypasses the API server; restore the"
                    + " objects with 'store restore', or use --raw to write the keys anyway"
            );
        if (isOutdated)
            throw StatusMapping.ToException(StoreError.PlanOutdated);
    }

    static RpcException PartialRestoreError =>
        StatusMapping.ToException(
            StatusCode.Aborted,
            "the restore was only partially applied because keys changed after the plan was computed; request a new"
                + " plan for the remaining keys"
        );
}
