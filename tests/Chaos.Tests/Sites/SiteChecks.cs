using Grpc.Core;
using Store.Protocol.Replication;
using Xunit;
using static Chaos.Tests.SiteRound;

namespace Chaos.Tests;

/// <summary>Judges two sites by the keys that clients read. It does not rely on the store's hashes.</summary>
sealed class SiteChecks(SiteGroup sites)
{
    static readonly TimeSpan ReportingLimit = TimeSpan.FromMinutes(1);

    readonly Dictionary<long, SiteWrite> revisions = [];
    readonly HashSet<(ulong Epoch, long Revision)> verified = [];
    readonly HashSet<string> listed = [];
    int divergences;

    public int VerifiedRevisions => verified.Count;

    public string Summary =>
        $"{revisions.Count} writes, {verified.Count} verified revisions compared, {divergences} divergences";

    /// <summary>
    /// Compares each revision that a standby reports as verified, while both sites can still read it.
    /// </summary>
    public async Task ObserveAsync(CancellationToken ended)
    {
        while (!ended.IsCancellationRequested)
        {
            try
            {
                await CompareVerifiedAsync();
            }
            catch (RpcException)
            {
                // A site is down, has changed its role, or has compacted the revision.
            }
            await Task.Delay(100, CancellationToken.None);
        }
    }

    /// <summary>
    /// Requires one primary, and another site that either verifies it or reports its divergence. A diverged site
    /// rejoins. Returns the primary.
    /// </summary>
    public async Task<LoopbackSite> SettleAsync()
    {
        while (true)
        {
            var (primary, other) = await Wait.ForAsync(
                ReadRolesAsync,
                IsSettled,
                ReportingLimit,
                "the sites agree on their roles",
                failure => failure is RpcException
            );
            if (other.DivergedAfter == 0)
                return SiteOf(primary);
            // Every procedure starts an epoch, so the hashes never have to reveal a difference.
            Assert.Equal(ProblemReason.Diverged, other.Cluster.Link.Divergence.Reason);
            divergences++;
            var links = SiteOf(other).Links;
            var pages = await RepeatAsync(async () =>
                await links.LostWrites(new(), Options).ResponseStream.ReadAllAsync().ToListAsync()
            );
            listed.UnionWith(pages.SelectMany(page => page.Writes).Select(write => write.Event.Kv.Key.ToStringUtf8()));
            await RepeatAsync(async () => await links.RejoinAsync(new() { Revision = other.Header.Revision }, Options));
        }
    }

    /// <summary>Checks a round after its writes have ended.</summary>
    public async Task CheckAsync(LoopbackSite primary, IReadOnlyCollection<SiteWrite> writes, SiteLoss loss)
    {
        foreach (var write in writes)
            Assert.True(revisions.TryAdd(write.Revision, write), $"{write} reuses {revisions[write.Revision]}");
        foreach (var user in loss == SiteLoss.Any ? [] : writes.Select(write => write.User).Distinct())
            Assert.DoesNotContain(await FindMissingAsync(writes, primary.As(user)), write =>
                loss == SiteLoss.None || !listed.Contains(write.Key)
            );
        var standby = sites.All.First(site => site != primary);
        var expected = await RepeatAsync(() => ListAsync(primary.Root, isStale: false));
        Assert.Empty((await standby.UntilFollowingAsync(expected.Header.Revision)).Readiness.Obstacles);
        Assert.Equal(expected.Kvs, (await RepeatAsync(() => ListAsync(standby.Root, expected.Header.Revision))).Kvs);
    }

    static bool IsSettled((ReplicationStatus Primary, ReplicationStatus Other) roles) =>
        roles is ({ Role: ClusterRole.Primary } primary, { Cluster.Link: { Copy: null, Consent: null } link } other)
        && (other.DivergedAfter > 0 || (link.Verification is not null && other.Epochs.Equals(primary.Epochs)));

    async Task CompareVerifiedAsync()
    {
        var (primary, standby) = await ReadRolesAsync();
        if (
            standby.Cluster?.Link.Verification is not { Revision: var revision }
            || !standby.Epochs.Equals(primary.Epochs)
            || verified.Contains((standby.Epochs[^1].Id, revision))
        )
            return;
        var lists = await Task.WhenAll(sites.All.Select(site => ListAsync(site.Root, revision)));
        var after = await ReadRolesAsync();
        if (!after.Primary.Epochs.Equals(primary.Epochs) || !after.Other.Epochs.Equals(primary.Epochs))
            return;
        Assert.Equal(lists[0].Kvs, lists[1].Kvs);
        verified.Add((standby.Epochs[^1].Id, revision));
    }

    async Task<(ReplicationStatus Primary, ReplicationStatus Other)> ReadRolesAsync()
    {
        var both = await Task.WhenAll(sites.All.Select(site => site.Links.StatusAsync(new(), Options).ResponseAsync));
        return both[0].Role == ClusterRole.Primary ? (both[0], both[1]) : (both[1], both[0]);
    }

    LoopbackSite SiteOf(ReplicationStatus status) => sites.All.First(site => site.Name == status.Cluster.Link.Site);
}
