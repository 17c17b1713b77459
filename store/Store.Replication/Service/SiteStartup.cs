using Microsoft.Extensions.Logging;
using Store.Protocol.Replicated;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.State;

namespace Store.Replication.Service;

/// <summary>
/// Contacts the other sites when a member starts. Until then the member does not serve as the primary, because another
/// site may have been promoted while it was down.
/// </summary>
public sealed class SiteStartup(IChangeTarget target, SourceFactory sources, SiteOptions sites, ILogger logger)
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Completes when the member may act in the role that its replicated state has.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var join = new JoinSites
        {
            Link = target.NewId(),
            Site = sites.Name,
            TimeMs = target.Now.WallMs,
            Others = { sites.Others },
        };
        while (await target.ProposeAsync(new() { Join = join }, stopping) is not StoreError.None and var error)
        {
            if (error == StoreError.LinkBusy)
                ReplicationLog.WrongSite(logger, target.View.Replication.Site, sites.Name);
            await target.DelayAsync(error == StoreError.LinkBusy ? TimeSpan.FromMinutes(1) : RetryDelay, stopping);
        }
        var putBytes = target.View.TotalPutBytes;
        var deadlineMs = target.Now.MonotonicMs + (long)sites.StartupTimeout.TotalMilliseconds;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var contact = ContactAllAsync(ended.Token);
        // If other members are serving writes, only this member has restarted, and waiting would prevent nothing.
        while (
            !contact.IsCompletedSuccessfully
            && target.View is { Replication.OwnsEpoch: true } view
            && view.TotalPutBytes <= putBytes
        )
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

    async Task ContactAllAsync(CancellationToken canceled)
    {
        using var others = sources.OpenSites();
        while (true)
        {
            try
            {
                if (await others.SurveyAsync(target, checksumRevision: 0, canceled) is { Failure: null })
                    return;
            }
            catch (ReplicationException)
            {
                // This cluster has lost its leader, so the responses must be applied again.
            }
            await target.DelayAsync(RetryDelay, canceled);
        }
    }
}
