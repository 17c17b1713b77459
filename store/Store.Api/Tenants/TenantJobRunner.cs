using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Protocol.History;
using Store.Protocol.Tenants;
using Store.State;
using Store.State.Keyspaces;
using Store.Telemetry.Throttling;

namespace Store.Api.Tenants;

/// <summary>
/// Runs a job for each fenced tenant while this member is the leader. The replicated state is the only record of what
/// remains to be done, so a new leader resumes an operation by starting its job again. Jobs must be idempotent. A
/// restore from backups is started on every member, because it needs a backup agent that the leader may not have.
/// </summary>
/// <param name="jobs">
/// The job for each state. A job that returns or throws before its operation has ended is retried.
/// </param>
public sealed partial class TenantJobRunner(
    INode node,
    IReadOnlyDictionary<TenantState, Func<TenantJob, Task>> jobs,
    BatchPacer pacer,
    TimeProvider time,
    ILogger logger
)
{
    /// <summary>The interval of the leadership check. A change of a tenant wakes the runner immediately.</summary>
    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(10));

    /// <summary>The running jobs by tenant and operation ID.</summary>
    readonly Dictionary<(uint, ulong), (CancellationTokenSource Cancel, Task Done)> running = [];

    /// <summary>Runs until <paramref name="stopping"/> is canceled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var changed = new SemaphoreSlim(0);
        var published = TenantDirectory.Empty;
        node.Published += view =>
        {
            if (!ReferenceEquals(published, view.Auth.Tenants) && changed.CurrentCount == 0)
                changed.Release();
            published = view.Auth.Tenants;
        };
        while (!stopping.IsCancellationRequested)
        {
            // A standby runs no jobs. Its primary runs them, and the standby replicates their results.
            var view = node.View;
            await SynchronizeAsync(view.ClusterKeyspace.ServesWrites ? view.Auth.Tenants : TenantDirectory.Empty);
            await ((Task)changed.WaitAsync(CheckInterval, stopping)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
            );
        }
        await SynchronizeAsync(TenantDirectory.Empty);
    }

    async Task SynchronizeAsync(TenantDirectory tenants)
    {
        var wanted = tenants
            .All.Where(tenant => tenant.IsFenced && jobs.ContainsKey(tenant.State))
            .Where(tenant => node.IsLeader || tenant.Record.Operation is { To.Source: Source.Backup, Failure: "" })
            .ToDictionary(tenant => (tenant.Id, tenant.Record.Operation.Id));
        foreach (var (id, (cancel, done)) in running.Where(job => !wanted.ContainsKey(job.Key)).ToList())
        {
            await cancel.CancelAsync();
            running.Remove(id);
            _ = done.ContinueWith(_ => cancel.Dispose(), TaskScheduler.Default);
        }
        foreach (var (id, tenant) in wanted.Where(operation => !running.ContainsKey(operation.Key)))
        {
            var cancel = new CancellationTokenSource();
            running[id] = (cancel, Task.Run(() => RetryAsync(new TenantJob(node, pacer, tenant, cancel.Token))));
        }
    }

    async Task RetryAsync(TenantJob job)
    {
        var name = job.Tenant.Name;
        var state = job.Operation.State;
        LogStarted(logger, name, state);
        for (var retry = 0; !job.Canceled.IsCancellationRequested; retry++)
        {
            try
            {
                // A new leader may not have applied its predecessor's last batches yet.
                if (await node.ReadIndexAsync(job.Canceled) == StoreError.None)
                    await jobs[state](job);
            }
            catch (Exception failure)
            {
                if (!job.Canceled.IsCancellationRequested)
                    LogFailed(logger, name, state, failure);
            }
            await Task.Delay(Retries.Delay(retry), time, job.Canceled)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        LogStopped(logger, name, state);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "started tenant operation")]
    static partial void LogStarted(ILogger logger, string tenant, TenantState operation);

    [LoggerMessage(Level = LogLevel.Information, Message = "stopped tenant operation")]
    static partial void LogStopped(ILogger logger, string tenant, TenantState operation);

    [LoggerMessage(Level = LogLevel.Warning, Message = "tenant operation failed; retrying")]
    static partial void LogFailed(ILogger logger, string tenant, TenantState operation, Exception exception);
}
