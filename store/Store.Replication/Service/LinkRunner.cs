using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.Rpc.Pipeline;
using Store.State.Keyspaces;
using Store.State.Links;

namespace Store.Replication.Service;

/// <summary>Runs a <see cref="LinkWorker"/> for each link while this member is the leader.</summary>
/// <param name="findBackedUpRevision">Returns the latest revision in the backups, or 0 if it is unknown.</param>
public sealed class LinkRunner(
    INode node,
    IChangeTarget target,
    SourceFactory sources,
    MemberRole role,
    Func<CancellationToken, Task<long>> findBackedUpRevision,
    ILogger logger
)
{
    /// <summary>The interval between leadership checks, and between attempts to open a source.</summary>
    static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    readonly Dictionary<uint, (Job Job, CancellationTokenSource Cancel, Task Done)> running = [];

    /// <summary>Runs until <paramref name="stopping"/> is canceled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        sources.Clean();
        var changed = new SemaphoreSlim(0);
        var published = node.View.Replication;
        var wasLeader = false;
        node.Published += view =>
        {
            var isLeader = view.Replication.Links.Count > 0 && node.IsLeader;
            if ((!ReferenceEquals(published, view.Replication) || isLeader != wasLeader) && changed.CurrentCount == 0)
                changed.Release();
            published = view.Replication;
            wasLeader = isLeader;
        };
        for (var logged = ReplicationView.Empty; !stopping.IsCancellationRequested; )
        {
            var view = node.View;
            ReplicationLog.LogChanges(logger, logged, view);
            logged = view.Replication;
            await SynchronizeAsync(node.IsLeader ? view.Replication : ReplicationView.Empty);
            await ((Task)changed.WaitAsync(CheckInterval, stopping)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing
            );
        }
        await SynchronizeAsync(ReplicationView.Empty);
    }

    async Task SynchronizeAsync(ReplicationView replication)
    {
        // A move would fence the tenant at its source, in favor of a cluster that may have been replaced.
        var receivesTenants = replication.Role == ClusterRole.Primary && role.Confirmation.IsValid;
        var wanted = replication
            .Links.Values.Where(link => link.Tenant == 0 ? !RevisionJump.Owns(link) : receivesTenants)
            .ToDictionary(link => link.Tenant, link => JobOf(link, replication));
        foreach (
            var (tenant, (_, cancel, done)) in running
                .Where(each => each.Value.Job != wanted.GetValueOrDefault(each.Key))
                .ToList()
        )
        {
            await cancel.CancelAsync();
            running.Remove(tenant);
            _ = done.ContinueWith(_ => cancel.Dispose(), TaskScheduler.Default);
        }
        foreach (var (tenant, job) in wanted.Where(each => !running.ContainsKey(each.Key)))
        {
            var cancel = new CancellationTokenSource();
            running[tenant] = (job, cancel, Task.Run(() => FollowAsync(tenant, cancel.Token)));
        }
    }

    static Job JobOf(LinkState link, ReplicationView replication) =>
        new(
            link.Link.Id,
            link.Link.Source,
            link.IsCanceling ? (link.Link.Intent, link.Link.IsFencing) : null,
            replication.Latest?.Id
        );

    async Task FollowAsync(uint tenant, CancellationToken canceled)
    {
        while (!canceled.IsCancellationRequested)
        {
            try
            {
                await FollowOnceAsync(tenant, canceled);
            }
            catch (Exception failure)
            {
                if (!canceled.IsCancellationRequested)
                    ReplicationLog.WorkerFailed(logger, failure);
            }
            await target.DelayAsync(CheckInterval, canceled).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task FollowOnceAsync(uint tenant, CancellationToken canceled)
    {
        var view = node.View;
        if (tenant == 0 && view.Replication.Cluster is { IsShadow: true })
            await RunUntilDeniedAsync(CreateShadowWorker(), tenant, canceled);
        else if (tenant == 0)
        {
            using var sites = sources.OpenSites();
            await RunUntilDeniedAsync(new SiteWorker(sites, target), tenant, canceled);
        }
        else if (view.Replication.Links.GetValueOrDefault(tenant)?.Link is { } link)
        {
            using var open = sources.Open(
                link.Source,
                view.Auth.Tenants.Find(tenant)?.Name ?? "",
                link.Identity.Tenant
            );
            try
            {
                await RunUntilDeniedAsync(new MoveWorker(open.Source, target, tenant), tenant, canceled);
            }
            finally
            {
                // A move must be able to end while its source is down, so a failure only leaves the key valid.
                if (node.View.Replication is { Role: ClusterRole.Primary } now && !now.Links.ContainsKey(tenant))
                    await open
                        .Source.RevokeAsync(CancellationToken.None)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    ShadowWorker CreateShadowWorker() =>
        new(
            (link, canceled) =>
                sources.Shadow?.OpenAsync(link, node.View.Auth, canceled)
                ?? throw new ReplicationException(
                    ProblemReason.SourceNotReady,
                    "the data is a shadow of etcd, but the leader was started without --shadow-of; add the flag"
                ),
            findBackedUpRevision,
            (long)(sources.Shadow?.Options.VerificationInterval.TotalMilliseconds ?? 0),
            target
        );

    /// <summary>After a denial, the source is opened again, because files may have been added or corrected.</summary>
    async Task RunUntilDeniedAsync(LinkWorker worker, uint tenant, CancellationToken canceled)
    {
        do await worker.RunOnceAsync(canceled);
        while (
            node.View.Replication.Links.TryGetValue(tenant, out var link)
            && link.Progress.Problem?.Reason != ProblemReason.AccessDenied
        );
    }

    /// <summary>
    /// The settings with which a link worker was started. A change of them restarts the link worker, which interrupts a
    /// call to a source that does not respond. They exclude a switchover request, because a restart would discard a
    /// running copy.
    /// </summary>
    sealed record Job(ulong Link, Source? Source, (LinkIntent, bool)? Cancellation, ulong? LatestEpoch);
}
