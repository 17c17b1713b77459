using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.Rpc.Pipeline;
using Store.State;
using Store.Telemetry.Throttling;

namespace Store.Replication.Service;

/// <summary>
/// Waits for evidence that a member of the primary may serve after an interruption. See docs/design/sites.md.
/// </summary>
public sealed class SiteWait(
    IChangeTarget target,
    PeerConfirmations peers,
    SourceFactory sources,
    Confirmation confirmation,
    ILogger logger
)
{
    /// <summary>
    /// The time in which running sites make contact. It is also the default timeout of version 0.1.0, whose members
    /// serve after it.
    /// </summary>
    static readonly TimeSpan ContactTime = TimeSpan.FromSeconds(10);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    static readonly Backoff Retries = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(1), Jitter: 0);

    /// <summary>Completes when the member may act in the role that its replicated state has.</summary>
    /// <param name="isNewSite">Whether the cluster had no sites until now, so that none can have replaced it.</param>
    public async Task RunAsync(bool isNewSite, CancellationToken canceled)
    {
        // A forced promotion, 'store standby resume' and the timeout of any member all start an epoch.
        var epoch = target.View.Replication.Latest?.Id;
        var startedMs = target.Now.MonotonicMs;
        var reminders = TokenBucket.OncePer(TimeSpan.FromMinutes(1), TimeProvider.System);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(canceled);
        var contact = IsInDoubt() ? ContactSitesAsync(ended.Token) : Task.CompletedTask;
        while (!contact.IsCompletedSuccessfully && IsInDoubt())
        {
            var verdict = await peers.QueryAsync(canceled);
            if (verdict == PeerVerdict.Confirmed)
                break;
            canceled.ThrowIfCancellationRequested();
            confirmation.BeginWait();
            var waited = TimeSpan.FromMilliseconds(target.Now.MonotonicMs - startedMs);
            if (verdict == PeerVerdict.Unconfirmed || waited > 2 * ContactTime)
                confirmation.Settle();
            var timeout = TimeoutFor(servesAnyway: isNewSite || verdict == PeerVerdict.Unknown);
            if (waited >= timeout)
                await ServeUnconfirmedAsync(timeout.Value, canceled);
            else if (timeout is null && waited >= ContactTime)
            {
                confirmation.StopHolding();
                if (sources.Sites is not null && reminders.TryAcquire())
                    ReplicationLog.WaitingForSites(logger, target.View.Replication.Cluster?.Problem?.Message ?? "");
            }
            await Task.WhenAny(contact, target.DelayAsync(PollInterval, canceled));
            canceled.ThrowIfCancellationRequested();
            if (contact.IsFaulted)
                await contact;
        }
        await ended.CancelAsync();

        bool IsInDoubt() =>
            target.View.Replication is { OwnsEpoch: true, Cluster: not null } own && own.Latest?.Id == epoch;
    }

    /// <summary>A site that has lost its flags could never be fenced, so its wait has no timeout.</summary>
    TimeSpan? TimeoutFor(bool servesAnyway) =>
        sources.Sites is { } sites ? sites.StartupTimeout ?? (servesAnyway ? ContactTime : null) : null;

    /// <summary>A primary that is fenced for a switchover can start no epoch, and keeps waiting.</summary>
    async Task ServeUnconfirmedAsync(TimeSpan timeout, CancellationToken canceled)
    {
        if (
            target.View.ClusterKeyspace.ServesWrites
            && await target.ProposeAsync(new() { Restart = target.NewEpoch() }, canceled) == StoreError.None
        )
            ReplicationLog.ServingUnconfirmed(logger, timeout.TotalSeconds);
    }

    /// <summary>Completes when every site has responded, and one has called back.</summary>
    async Task ContactSitesAsync(CancellationToken canceled)
    {
        for (var failures = 0; ; failures++)
        {
            try
            {
                // The sites are opened each time, because their credentials may be added or corrected.
                using var sites = sources.OpenSites();
                if (await sites.SurveyAsync(target, checksumRevision: 0, canceled) is { Failure: null, IsListed: true })
                    return;
            }
            catch (ReplicationException)
            {
                // This cluster has lost its leader, so the responses must be applied again.
            }
            await target.DelayAsync(Retries.Delay(failures), canceled);
        }
    }
}
