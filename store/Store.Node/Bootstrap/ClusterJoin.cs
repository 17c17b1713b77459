using Store.Net.Dialing;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol;
using Store.Raft;
using Store.State.Membership;

namespace Store.Node.Bootstrap;

/// <summary>
/// Queries running members for the membership when a member starts with an empty data directory. It uses etcd's GET
/// /members on the peer port.
/// </summary>
static class ClusterJoin
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(60);

    /// <summary>
    /// The timeout for querying the members of a new cluster. It is short because most of them are not running yet.
    /// </summary>
    static readonly TimeSpan BootstrapTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Returns the members of a new cluster from the flags. Fails if a running member reports that this member was
    /// bootstrapped before. This check prevents data loss in the following scenario:
    /// <list type="number">
    /// <item>Members 1 and 2 acknowledge a write while member 3 is down. Then all members stop, and member 2 loses its
    /// disk.</item>
    /// <item>Members 2 and 3 start first. If member 2 bootstrapped again, it would vote for member 3, and the write
    /// would be lost.</item>
    /// </list>
    /// Members that are not listening yet are queried later by <see cref="BootstrapGuard"/>, when they send their first
    /// message.
    /// </summary>
    public static async Task<(ulong ClusterId, NodeId Self, IReadOnlyList<ClusterMember> Members)> BootstrapAsync(
        NodeOptions options,
        HttpDialer tls,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var first = InitialMembership.FromOptions(options);
        using var timeout = new CancellationTokenSource(BootstrapTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        var responses = await Task.WhenAll(
            OtherPeerUrls(options).Select(url => PeerMemberList.FetchAsync(tls, url, linearizable: false, linked.Token))
        );
        cancellationToken.ThrowIfCancellationRequested();
        foreach (var running in responses.Select(response => response.List).OfType<PeerMemberList>())
        {
            if (running.ClusterId == first.ClusterId)
                RequireNew(options, running.Members.FirstOrDefault(member => member.Id == first.Self));
            else
                RequireNotAdded(options, running);
        }
        return first;
    }

    /// <summary>
    /// Throws if a running cluster has added this member, which has no name there until it joins. Two such members
    /// would otherwise bootstrap a second, empty cluster.
    /// </summary>
    static void RequireNotAdded(NodeOptions options, PeerMemberList running)
    {
        if (
            running.Members.Any(member =>
                member.Name.Length == 0 && PeerUrls.AreSame(member.PeerUrls, options.InitialAdvertisePeerUrls)
            )
        )
            throw new BootException(
                $"this member was added to the running cluster {running.ClusterId:x}, but would bootstrap another one;"
                    + " start it with --initial-cluster-state=existing"
            );
    }

    /// <summary>
    /// Throws if this member has already published its client URLs, which means that it has served requests and voted.
    /// </summary>
    /// <param name="self">This member's entry in another member's member list.</param>
    public static void RequireNew(NodeOptions options, ClusterMember? self)
    {
        if (self is { ClientUrls.Length: > 0 })
            throw DiskLost(
                options,
                $"member {self.Id} has already been bootstrapped",
                "and start it with --initial-cluster-state=existing"
            );
    }

    static BootException DiskLost(NodeOptions options, string reason, string nextStep) =>
        new(
            $"{reason}, but its data directory ({options.DataDirectory}) is empty: restore the directory or, if the"
                + $" data is lost, remove the member (etcdctl member remove), add it again {nextStep}",
            ExitCode.DataMissing
        );

    public static List<string> OtherPeerUrls(NodeOptions options) =>
        [
            .. options
                .InitialCluster.SelectMany(member => member.PeerUrls)
                .Except(options.InitialAdvertisePeerUrls, StringComparer.Ordinal),
        ];

    /// <summary>
    /// Queries the members in --initial-cluster until their member list shows whether this member may join.
    /// </summary>
    /// <exception cref="BootException">The responses were inconclusive, or this member is not a new one.</exception>
    public static async Task<(ulong ClusterId, NodeId Self, IReadOnlyList<ClusterMember> Members)> FetchMembersAsync(
        NodeOptions options,
        HttpDialer tls,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        InitialMembership.RequireSelf(options);
        if (options.MemberDiscovery is { FindsRunningClusters: false })
            throw new BootException(
                "--discovery-token can only bootstrap a new cluster; to join an existing cluster, list its members in"
                    + " --initial-cluster instead of using --discovery-endpoints and --discovery-token"
            );
        var others = OtherPeerUrls(options);
        // If --initial-cluster lists no other members, this member was expected to have a data directory. The
        // Kubernetes operator starts existing members with such flags.
        if (others.Count == 0)
            throw DiskLost(
                options,
                $"{options.Name} is configured as an existing member",
                "and list the other members in --initial-cluster"
            );
        var started = time.GetTimestamp();
        string? failure;
        do
        {
            (var list, failure) = await FetchNewestAsync(tls, others, cancellationToken);
            if (list is not null && FeatureLevels.CheckCluster(list.FeatureLevel) is { } problem)
                throw new BootException(problem, ExitCode.DataIncompatible);
            if (list is not null && FindSelf(list, options) is { } self)
            {
                MemoryShortage.RequireRoomToJoin(options.Memory, list.StateBytes, list.StateLimit, list.FeatureLevel);
                return (list.ClusterId, self.Id, list.Members);
            }
            await Task.Delay(PollInterval, time, cancellationToken);
        } while (time.GetElapsedTime(started) < PollTimeout);
        throw new BootException(
            $"cannot fetch cluster info from peer urls {string.Join(',', others)}:"
                + $" {failure ?? "the cluster has no quorum"}; check that the other members are running"
        );
    }

    /// <summary>
    /// Polls the URLs until a running member of the cluster responds, and returns its member list. Returns <c>null</c>
    /// if no member responds within a minute.
    /// </summary>
    public static async Task<IReadOnlyList<ClusterMember>?> FindRunningAsync(
        ulong clusterId,
        IReadOnlyList<string> urls,
        HttpDialer tls,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var started = time.GetTimestamp();
        do
        {
            await foreach (
                var request in Task.WhenEach(
                    urls.Select(url => PeerMemberList.FetchAsync(tls, url, linearizable: false, cancellationToken))
                )
            )
            {
                if ((await request).List is { Members.Count: > 0 } running && running.ClusterId == clusterId)
                    return running.Members;
            }
            await Task.Delay(PollInterval, time, cancellationToken);
        } while (time.GetElapsedTime(started) < PollTimeout);
        return null;
    }

    /// <summary>Returns the first current list, or else the newest list, or else the reason for having none.</summary>
    static async Task<(PeerMemberList? List, string? Failure)> FetchNewestAsync(
        HttpDialer tls,
        List<string> urls,
        CancellationToken cancellationToken
    )
    {
        var requests = urls.ConvertAll(url =>
            PeerMemberList.FetchAsync(tls, url, linearizable: true, cancellationToken)
        );
        await foreach (var request in Task.WhenEach(requests))
        {
            if (await request is { List.IsCurrent: true } response)
                return response;
        }
        cancellationToken.ThrowIfCancellationRequested();
        return (await Task.WhenAll(requests)).MaxBy(response => response.List?.Applied.Value);
    }

    /// <summary>
    /// Returns this member's entry, or <c>null</c> if the list is inconclusive. A list that no quorum has confirmed can
    /// lack this member or show a removed one with the same URLs, so it is never a reason to reject the member. It is
    /// accepted only for a new voter, because the cluster may have no quorum until that voter has joined.
    /// </summary>
    static ClusterMember? FindSelf(PeerMemberList list, NodeOptions options)
    {
        var own = options.InitialAdvertisePeerUrls;
        var self = list.Members.FirstOrDefault(member => PeerUrls.AreSame(own, member.PeerUrls));
        if (!list.IsCurrent)
            return self is { IsLearner: false, ClientUrls.Length: 0 } ? self : null;
        RequireNew(options, self);
        return self
            ?? throw new BootException(
                $"no member of cluster {list.ClusterId:x} has the peer URLs {string.Join(',', own)}; first add the"
                    + $" member (etcdctl member add) with the URLs in --initial-advertise-peer-urls"
            );
    }
}
