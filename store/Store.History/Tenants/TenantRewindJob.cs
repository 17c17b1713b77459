using System.Threading.Channels;
using Grpc.Core;
using Store.Api;
using Store.Api.Backups;
using Store.Api.Tenants;
using Store.History.Service;
using Store.Node.Loop;
using Store.Protocol.Backup;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.Rpc.Wire;
using Store.State;
using Store.State.History;
using Store.State.Tenants;

namespace Store.History.Tenants;

/// <summary>
/// Writes the difference between a fenced tenant and the source of its restore. Every write moves a key to its final
/// state, so an attempt can be repeated after a crash, and concurrent attempts on two members are harmless.
/// </summary>
/// <remarks>
/// The leader restores from history. A backup is read by the member that accepted the request, because the leader may
/// have no agent. Any other member that has an agent takes over if the restore makes no progress.
/// </remarks>
public sealed class TenantRewindJob(INode node, AgentPool agents, ApiOptions options, TimeProvider time)
{
    const int MaxFailureLength = 1_000;

    /// <summary>
    /// The time without progress after which the first other member takes over. The next waits longer.
    /// </summary>
    static readonly TimeSpan TakeoverDelay = TimeSpan.FromSeconds(5);

    /// <summary>The agent serves one query per client at a time, which bounds the restores from backups.</summary>
    readonly Rpc.FlowControl.Client client = new("tenant restore");

    /// <summary>Bounds the restores from history, each of which holds a page of keys.</summary>
    readonly Channel<bool> historyReaders = Channel.CreateBounded<bool>(4);

    ulong MemberId => node.Status.Id.Value;

    public async Task RunAsync(TenantJob job)
    {
        var operation = job.Operation;
        var changes = new TenantChanges(node, job.Tenant);
        if (operation.Failure.Length > 0)
        {
            // A tenant that cannot be rolled back stays fenced, because its clients must not see half a restore.
            if (changes.IsRetained(operation.StartRevision))
                await RestoreFromHistoryAsync(job, changes, operation.StartRevision);
            return;
        }
        try
        {
            if (operation.To.Source == Source.Backup)
                await RestoreFromBackupsAsync(job, changes);
            else
                await RestoreFromHistoryAsync(job, changes, operation.To.Revision);
        }
        catch (RpcException e) when (IsPermanent(e, job))
        {
            var reason = $"cannot restore revision {operation.To.Revision}: {e.Status.Detail}";
            await job.RollBackAsync(reason[..Math.Min(reason.Length, MaxFailureLength)]);
        }
    }

    async Task RestoreFromHistoryAsync(TenantJob job, TenantChanges changes, long revision)
    {
        await historyReaders.Writer.WriteAsync(true, job.Canceled);
        try
        {
            await WriteAsync(job, changes, changes.SinceAsync(revision, job.Canceled));
        }
        finally
        {
            historyReaders.Reader.TryRead(out _);
        }
    }

    async Task RestoreFromBackupsAsync(TenantJob job, TenantChanges changes)
    {
        var isTakeover = job.Operation.MemberId != MemberId;
        var progress = job.Usage.OperationChanges;
        bool IsAdvancingElsewhere() => isTakeover && job.Usage.OperationChanges != progress;
        if (isTakeover)
        {
            var rank = node.View.Cluster.Members.Keys.Count(id => id.Value <= MemberId);
            await Task.Delay(TakeoverDelay * rank, time, job.Canceled);
            if (agents.IsEmpty || IsAdvancingElsewhere())
                return;
        }
        var keys = job.Tenant.Keys;
        var revision = job.Operation.To.Revision;
        var agent = new AgentSession(agents, client, mayReadData: true, job.Canceled);
        var at = new PointInTime { Revision = revision };
        await using var backup = await RangeSnapshot.FromBackupsAsync(agent, at, keys.From, keys.RangeEnd);
        if (backup.At.Revision != revision)
            throw AgentErrors.InvalidResponse;
        if (!IsAdvancingElsewhere())
            await WriteAsync(job, changes, changes.SinceAsync(backup, job.Canceled));
    }

    async Task WriteAsync(TenantJob job, TenantChanges changes, IAsyncEnumerable<KeyVersions> keys)
    {
        var planner = await changes.CreatePlannerAsync();
        var batcher = new TenantBatcher(options.MaxRequestBytes);
        await foreach (var key in keys)
            if (planner.Plan(key, out var put))
                await WriteAsync(job, put is null ? batcher.Add(key.Key) : batcher.Add(put));
        await WriteAsync(job, batcher.Flush());
        (await job.EndAsync(job.Operation.Failure)).ThrowIfFailed();
    }

    static async Task WriteAsync(TenantJob job, TenantBatch? batch)
    {
        if (batch is not null && await job.WriteAsync(batch) is not StoreError.None and var error)
            throw new BatchException(error);
    }

    /// <summary>
    /// Returns whether retrying is pointless. Only the agent that has read the source before can detect that it has
    /// become unreadable, because the other agents may never have had the key.
    /// </summary>
    bool IsPermanent(RpcException failure, TenantJob job) =>
        failure switch
        {
            AgentException { Failure: QueryFailure.Lost } => true,
            AgentException { Failure: QueryFailure.Unreadable } => job.Operation.MemberId == MemberId,
            BatchException { Error: StoreError.NoSpace or StoreError.RequestTooLarge } => true,
            _ => false,
        };

    sealed class BatchException(StoreError error) : RpcException(StatusMapping.ToStatus(error))
    {
        public StoreError Error => error;
    }
}
