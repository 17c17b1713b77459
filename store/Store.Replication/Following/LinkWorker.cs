using Store.Protocol.Replication;
using Store.State;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.Telemetry.Throttling;

namespace Store.Replication.Following;

/// <summary>
/// Copies a source, follows its changes and switches over. Sites, shadows, tenant moves and migrations differ
/// only in how they choose and check their source. See docs/design/replication.md.
/// </summary>
/// <remarks>
/// The work runs in sessions. Each starts from the link in the replicated state, so recovering from an error, a crash
/// or a leader change is the same as starting. The class starts no threads and reads no clock, so that the simulator
/// can run it deterministically.
/// </remarks>
/// <param name="tenant">The ID of the tenant whose link is served, or 0 for the whole cluster.</param>
public abstract class LinkWorker(IChangeTarget target, uint tenant)
{
    /// <summary>
    /// Jitter would make the simulator's runs irreproducible, and each link has only one link worker.
    /// </summary>
    static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2), Jitter: 0);
    static readonly TimeSpan MonitorInterval = TimeSpan.FromSeconds(1);

    /// <summary>A session that has run for this long resets the backoff when it fails.</summary>
    const long HealthySessionMs = 5_000;

    int failures;

    protected IChangeTarget Target => target;

    /// <summary>Runs one session, reports its failure, and waits until the next session is due.</summary>
    public async Task RunOnceAsync(CancellationToken canceled)
    {
        var started = target.Now.MonotonicMs;
        try
        {
            if (await RunSessionAsync(canceled) is { Action: LinkAction.Wait })
                await target.DelayAsync(MonitorInterval, canceled);
            failures = 0;
        }
        catch (ReplicationException failure)
        {
            failures = target.Now.MonotonicMs - started > HealthySessionMs ? 0 : failures + 1;
            if (!failure.IsOutdated)
                await ReportAsync(failure.Problem, canceled);
            await target.DelayAsync(Retries.Delay(failures), canceled);
        }
    }

    /// <summary>
    /// Runs until the link's state changes, for example when a copy or a switchover has completed. Returns what the
    /// session did, or <c>null</c> if it had nothing to plan.
    /// </summary>
    /// <exception cref="ReplicationException">The session failed. Another one can be started.</exception>
    public async Task<LinkPlan?> RunSessionAsync(CancellationToken canceled)
    {
        if (await target.ReadIndexAsync(canceled) is not StoreError.None and var error)
            throw LinkWriter.Rejected(error);
        if (!target.View.Replication.Links.TryGetValue(tenant, out var link))
            return null;
        var writer = new LinkWriter(target, link, canceled);
        try
        {
            if (link.IsCanceling)
                await EndCancellationAsync(link, writer, canceled);
            else if (link.Link.Copy is { IsStaged: true })
                await EndCopyAsync(link, writer);
            else
                return await ReplicateAsync(link, writer, canceled);
            return null;
        }
        catch (BackendFormatException e)
        {
            throw new ReplicationException(ProblemReason.Failed, $"the source's data is invalid: {e.Message}", e);
        }
    }

    /// <summary>Records a problem in the link's progress, unless the target cannot be written either.</summary>
    async Task ReportAsync(Problem problem, CancellationToken canceled)
    {
        try
        {
            if (target.View.Replication.Links.TryGetValue(tenant, out var link))
                await new LinkWriter(target, link, canceled).ReportAsync(new(link.Progress) { Problem = problem });
        }
        catch (ReplicationException)
        {
            // The next session reports its own problem.
        }
    }

    private protected abstract Task<LinkPlan?> ReplicateAsync(
        LinkState link,
        LinkWriter writer,
        CancellationToken canceled
    );

    /// <summary>Sends the request to the source that a switchover may have fenced.</summary>
    private protected abstract Task UnfenceAsync(LinkState link, UnfenceRequest request, CancellationToken canceled);

    /// <summary>Cancels a switchover that cannot start, so that it does not happen unexpectedly much later.</summary>
    private protected static Task FailSwitchoverAsync(LinkWriter writer, Problem? problem) =>
        writer.Current.Link is { Intent: LinkIntent.SwitchOver } link && problem is not null
            ? writer.FailAsync(link, problem)
            : Task.CompletedTask;

    /// <summary>Loads a complete staged copy, or deletes one that was interrupted.</summary>
    static async Task EndCopyAsync(LinkState link, LinkWriter writer)
    {
        if (link.IsStaging)
            await writer.StepAsync(new() { AbandonCopy = true });
        while (writer.Current.IsInstalling)
            await writer.StepAsync(new() { Install = true });
    }

    async Task EndCancellationAsync(LinkState link, LinkWriter writer, CancellationToken canceled)
    {
        var attempt = new Attempt { Link = link.Link.Id, Number = link.Link.Attempt };
        if (link.Link.IsFencing)
            await UnfenceAsync(link, new() { Tenant = link.Link.Identity?.Tenant ?? 0, Attempt = attempt }, canceled);
        if (link.Link is { Intent: LinkIntent.CancelMove, CreatedTenant: false })
            await writer.PurgeAsync();
        await writer.StepAsync(new() { EndCancellation = attempt.Number });
    }
}
