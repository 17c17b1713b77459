using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.State;
using Store.State.Views;

namespace Store.Replication.Service;

/// <summary>
/// Contacts the other sites when a member starts. Until then the member does not serve as the primary, because another
/// site may have been promoted while it was down.
/// </summary>
public sealed class SiteStartup(INode node, IChangeTarget target, SourceFactory sources, ILogger logger)
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Completes when the member may act in the role that its replicated state has.</summary>
    public Task RunAsync(CancellationToken stopping) =>
        sources.Sites is { } sites ? ContactSitesAsync(sites, stopping)
        : sources.Shadow is { } shadow ? BecomeShadowAsync(shadow.Options, stopping)
        : AwaitDetachAsync(stopping);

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
        await AwaitDetachAsync(stopping);
    }

    async Task ContactSitesAsync(SiteOptions sites, CancellationToken stopping)
    {
        await JoinAsync(sites, stopping);
        var started = target.View;
        var deadlineMs = target.Now.MonotonicMs + (long)sites.StartupTimeout.TotalMilliseconds;
        using var others = sources.OpenSites();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var contact = others.SurveyUntilAsync(
            target,
            survey => survey is { Failure: null, IsListed: true },
            ended.Token
        );
        while (!contact.IsCompletedSuccessfully && MayBeSuperseded(started))
        {
            if (
                target.Now.MonotonicMs >= deadlineMs
                && await target.ProposeAsync(new() { Restart = target.NewEpoch() }, stopping) == StoreError.None
            )
            {
                ReplicationLog.ServingUnconfirmed(logger, sites.StartupTimeout.TotalSeconds);
                break;
            }
            await target.DelayAsync(RetryDelay / 10, stopping);
        }
        await ended.CancelAsync();
    }

    /// <summary>A site that has lost its flags could never be fenced, so its wait has no timeout.</summary>
    async Task AwaitDetachAsync(CancellationToken stopping)
    {
        while (node.IsReplaying)
            await target.DelayAsync(RetryDelay, stopping);
        while (target.View.Replication.Cluster is not null && await target.ReadIndexAsync(stopping) != StoreError.None)
            await target.DelayAsync(RetryDelay, stopping);
        var started = target.View;
        if (started.Replication.Cluster is { IsShadow: false })
            ReplicationLog.SitesMissing(logger, started.Replication.Site);
        while (MayBeSuperseded(started))
            await target.DelayAsync(RetryDelay, stopping);
    }

    /// <summary>
    /// If other members are serving writes, only this one has restarted, and waiting prevents nothing.
    /// </summary>
    bool MayBeSuperseded(StateView started) =>
        target.View is { Replication: { OwnsEpoch: true, Cluster: not null } } view
        && view.TotalPutBytes <= started.TotalPutBytes;

    async Task JoinAsync(SiteOptions sites, CancellationToken stopping)
    {
        // A restored cluster may still need its link to raise the revision.
        while (node.IsReplaying)
            await target.DelayAsync(RetryDelay / 10, stopping);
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
                logConflict();
            await target.DelayAsync(error == StoreError.LinkBusy ? TimeSpan.FromMinutes(1) : RetryDelay, stopping);
        }
    }
}
