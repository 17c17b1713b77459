using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.Rpc.Pipeline;
using Store.State;
using Store.State.Links;

namespace Store.Replication.Service;

/// <summary>
/// Records a member's sites when it starts, and keeps its <see cref="Confirmation"/> up to date. After a start or an
/// interruption, the member does not serve as the primary until its <see cref="SiteWait"/> has ended.
/// </summary>
public sealed class SiteStartup(
    INode node,
    PeerConfirmations peers,
    IChangeTarget target,
    SourceFactory sources,
    Confirmation confirmation,
    ILogger logger
)
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    bool hasJoined;

    /// <summary>Whether this process has created the cluster's link, and has not been confirmed since.</summary>
    bool isNewSite;

    /// <summary>Runs until the member stops, unless it has no sites.</summary>
    public async Task RunAsync(TimeSpan electionTimeout, CancellationToken stopping)
    {
        peers.Report(() => confirmation.IsValid);
        if (sources.Sites is null)
        {
            confirmation.Settle();
            if (sources.Shadow is { } shadow)
                await BecomeShadowAsync(shadow.Options, stopping);
            if (!await HasSitesInStateAsync(stopping))
            {
                confirmation.Grant();
                return;
            }
            ReplicationLog.SitesMissing(logger, target.View.Replication.Site);
        }
        // Several elections may be needed to replace a leader, which is no interruption.
        var watch = new QuorumWatch(limitMs: 5 * Math.Max(1_000, (long)electionTimeout.TotalMilliseconds));
        while (true)
        {
            confirmation.Revoke();
            do await target.DelayAsync(RetryDelay / 4, stopping);
            while (IsInterrupted(watch));
            await ConfirmUntilInterruptedAsync(watch, stopping);
        }
    }

    bool IsInterrupted(QuorumWatch watch) => watch.Observe(node.Clock.MonotonicMs, node.HasLeader, peers.IsConnected);

    /// <summary>An interruption also ends the wait, because what it has learned so far may be outdated.</summary>
    async Task ConfirmUntilInterruptedAsync(QuorumWatch watch, CancellationToken stopping)
    {
        using var interrupted = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var wait = WaitAsync(interrupted.Token);
        while (!IsInterrupted(watch))
        {
            if (wait.Exception is { } failure)
            {
                ReplicationLog.WorkerFailed(logger, failure);
                await target.DelayAsync(10 * RetryDelay, stopping);
                break;
            }
            stopping.ThrowIfCancellationRequested();
            var delay = target.DelayAsync(RetryDelay, stopping);
            if (!wait.IsCompletedSuccessfully)
            {
                await Task.WhenAny(wait, delay);
                continue;
            }
            confirmation.Grant(watch.IntactUntilMs);
            isNewSite = false;
            await delay;
        }
        await interrupted.CancelAsync();
    }

    async Task WaitAsync(CancellationToken canceled)
    {
        await CatchUpAsync(canceled);
        // Joining again gives the wait an ID of its own. It must not undo the detachment of a running cluster.
        var own = target.View.Replication;
        if (sources.Sites is { } sites && (!hasJoined || own is { OwnsEpoch: true, Cluster: not null }))
        {
            isNewSite |= own.Cluster is null;
            await JoinAsync(sites, canceled);
            hasJoined = true;
        }
        await new SiteWait(target, peers, sources, confirmation, logger).RunAsync(isNewSite, canceled);
    }

    /// <summary>A shadow that has replaced etcd keeps serving with the flag, so that a restart is no outage.</summary>
    async Task BecomeShadowAsync(ShadowOptions shadow, CancellationToken stopping)
    {
        var create = new CreateLink
        {
            Id = target.NewId(),
            Source = new() { IsEtcd = true, Urls = { shadow.Urls } },
        };
        await CreateLinkAsync(new() { Create = create }, () => ReplicationLog.NotAShadow(logger), stopping);
        if (target.View.Replication.HasReplacedEtcd)
            ReplicationLog.NoLongerAShadow(logger);
    }

    async Task<bool> HasSitesInStateAsync(CancellationToken stopping)
    {
        while (node.IsReplaying)
            await target.DelayAsync(RetryDelay, stopping);
        if (target.View.Replication.Cluster is not null)
            await CatchUpAsync(stopping);
        return target.View.Replication.Site.Length > 0;
    }

    /// <summary>A restored cluster counts as replaying until it has raised its revision.</summary>
    async Task CatchUpAsync(CancellationToken canceled)
    {
        while (node.IsReplaying || await target.ReadIndexAsync(canceled) != StoreError.None)
            await target.DelayAsync(RetryDelay, canceled);
    }

    async Task JoinAsync(SiteOptions sites, CancellationToken stopping)
    {
        var join = new JoinSites
        {
            Link = target.NewId(),
            Site = sites.Name,
            TimeMs = target.Now.WallMs,
            Others = { sites.Others },
        };
        await CreateLinkAsync(
            new() { Join = join },
            () => ReplicationLog.WrongSite(logger, target.View.Replication.Site, sites.Name),
            stopping
        );
    }

    /// <param name="logConflict">Called while the cluster's data contradicts the member's flags.</param>
    async Task CreateLinkAsync(ReplicationCommand command, Action logConflict, CancellationToken stopping)
    {
        while (await target.ProposeAsync(command.Clone(), stopping) is not StoreError.None and var error)
        {
            if (error == StoreError.LinkBusy)
            {
                confirmation.Settle();
                logConflict();
            }
            await target.DelayAsync(error == StoreError.LinkBusy ? TimeSpan.FromMinutes(1) : RetryDelay, stopping);
        }
    }
}
