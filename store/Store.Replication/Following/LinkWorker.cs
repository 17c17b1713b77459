using Store.Protocol.Replication;
using Store.State;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.Telemetry.Throttling;

namespace Store.Replication.Following;

/// <summary>
/// Copies a source, follows its changes and switches over. This is the only implementation: standbys, tenant moves and
/// migrations from etcd differ only in their source and target. See docs/design/replication.md.
/// </summary>
/// <remarks>
/// The work runs in sessions. Each starts from the link in the replicated state, so recovering from an error, a crash
/// or a leader change is the same as starting. The class starts no threads and reads no clock, so that the simulator
/// can run it deterministically.
/// </remarks>
/// <param name="tenant">The ID of the tenant whose link is served, or 0 for the whole cluster.</param>
public sealed class LinkWorker(IChangeSource source, IChangeTarget target, uint tenant)
{
    /// <summary>
    /// Jitter would make the simulator's runs irreproducible, and each link has only one link worker.
    /// </summary>
    static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2), Jitter: 0);
    static readonly TimeSpan MonitorInterval = TimeSpan.FromSeconds(1);

    /// <summary>A session that has run for this long resets the backoff when it fails.</summary>
    const long HealthySessionMs = 5_000;

    int failures;

    /// <summary>Runs until the link has been removed or the token is canceled.</summary>
    /// <exception cref="OperationCanceledException">The token was canceled.</exception>
    public async Task RunAsync(CancellationToken canceled)
    {
        while (target.View.Replication.Links.ContainsKey(tenant))
            await RunOnceAsync(canceled);
    }

    /// <summary>Runs one session, reports its failure, and waits until the next session is due.</summary>
    public async Task RunOnceAsync(CancellationToken canceled)
    {
        var started = target.Now.MonotonicMs;
        try
        {
            if (await RunSessionAsync(canceled) is { Action: LinkAction.Wait or LinkAction.Supersede })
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
    /// session did, or <c>null</c> if it ended a cancellation or found no link.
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
            if (!link.IsCanceling)
                return await ReplicateAsync(link, writer, canceled);
            await EndCancellationAsync(link, writer, canceled);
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

    async Task<LinkPlan> ReplicateAsync(LinkState link, LinkWriter writer, CancellationToken canceled)
    {
        var (revision, checksum) = LatestChecksum();
        var info = await source.DescribeAsync(revision, canceled);
        var planner = new LinkPlanner(target.View, info, target.QuotaBytes);
        var plan = planner.Plan(link, checksum);
        var stream = new ChangeStream(source, target, writer, info, canceled);
        if (plan.Action == LinkAction.Follow && !await stream.FollowAsync())
            plan = planner.Copy(link);
        await (
            plan.Action switch
            {
                LinkAction.Copy => stream.CopyAsync(),
                LinkAction.Adopt => writer.StepAsync(new() { Adopt = info }),
                LinkAction.StepDown => writer.ProposeAsync(new() { Fence = new() { SupersededBy = { info.Epochs } } }),
                LinkAction.Supersede => SupersedeAsync(canceled),
                LinkAction.Wait => ReportContactAsync(writer, info, plan.Problem),
                _ => Task.CompletedTask,
            }
        );
        return plan;
    }

    (long Revision, uint? Checksum) LatestChecksum()
    {
        if (tenant != 0 || target.View.Replication.Role != ClusterRole.Standby)
            return (0, null);
        using var pinned = target.View.Pin();
        var revision = pinned.View.CompleteRevision.Value;
        return (revision, ChangeReader.ChecksumOf(pinned, revision));
    }

    async Task SupersedeAsync(CancellationToken canceled)
    {
        if (source.CanFence)
            await source.FenceAsync(new() { SupersededBy = { Lineage.Of(target.View) } }, canceled);
    }

    /// <summary>
    /// Records the source's role and any problem. A switchover that cannot start is canceled, so that it does not
    /// happen unexpectedly much later.
    /// </summary>
    static async Task ReportContactAsync(LinkWriter writer, SourceInfo info, Problem? problem)
    {
        var link = writer.Current;
        if (link.Link.Intent == LinkIntent.SwitchOver && problem is not null)
            await writer.StepAsync(
                new()
                {
                    Fail = new() { Attempt = link.Link.Attempt, Problem = problem },
                }
            );
        // A new source revision alone is not recorded. Otherwise, a primary that monitors its standby would append to
        // its log every second.
        var contact = new LinkProgress(link.Progress) { SourceRole = info.Role, Problem = problem };
        if (!contact.Equals(link.Progress) || contact.SourceRevision == 0)
            await writer.ReportAsync(new(contact) { SourceRevision = info.Revision });
    }

    async Task EndCancellationAsync(LinkState link, LinkWriter writer, CancellationToken canceled)
    {
        var attempt = new Attempt { Link = link.Link.Id, Number = link.Link.Attempt };
        if (link.Link.IsFencing)
            await source.UnfenceAsync(new() { Tenant = link.Link.Identity?.Tenant ?? 0, Attempt = attempt }, canceled);
        if (link.Link is { Intent: LinkIntent.CancelMove, CreatedTenant: false })
            await writer.PurgeAsync();
        await writer.StepAsync(new() { EndCancellation = attempt.Number });
    }
}
