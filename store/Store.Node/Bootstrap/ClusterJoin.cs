using System.Globalization;
using System.Text.Json;
using Store.Net;
using Store.Net.Dialing;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol;
using Store.Raft;
using Store.State;

namespace Store.Node.Bootstrap;

/// <summary>
/// Queries running members for the membership when a member starts with an empty data directory. It uses etcd's GET
/// /members on the peer port.
/// </summary>
static class ClusterJoin
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);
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
            OtherPeerUrls(options).Select(url => TryFetchMembersAsync(tls, url, linked.Token))
        );
        cancellationToken.ThrowIfCancellationRequested();
        foreach (var response in responses)
        {
            if (response is { } running && running.ClusterId == first.ClusterId)
                RequireNew(options, running.Members.FirstOrDefault(member => member.Id == first.Self));
        }
        return first;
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
    /// Queries the members in --initial-cluster until one responds, and finds this member in the returned member list.
    /// </summary>
    /// <exception cref="BootException">No member responded, or this member is not in the list.</exception>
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
        string failure;
        do
        {
            failure = "";
            foreach (var url in others)
            {
                try
                {
                    return FindSelf(await FetchMembersAsync(tls, url, cancellationToken), options);
                }
                catch (Exception e) when (IsRequestFailure(e) && !cancellationToken.IsCancellationRequested)
                {
                    failure = $"{url}: {e.Message}";
                }
            }
            await Task.Delay(PollInterval, time, cancellationToken);
        } while (time.GetElapsedTime(started) < PollTimeout);
        throw new BootException(
            $"cannot fetch cluster info from peer urls {string.Join(',', others)}: {failure}; check that the other"
                + $" members are running, or use --initial-cluster-state=new"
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
                var request in Task.WhenEach(urls.Select(url => TryFetchMembersAsync(tls, url, cancellationToken)))
            )
            {
                if (await request is { Members.Count: > 0 } running && running.ClusterId == clusterId)
                    return running.Members;
            }
            await Task.Delay(PollInterval, time, cancellationToken);
        } while (time.GetElapsedTime(started) < PollTimeout);
        return null;
    }

    static bool IsRequestFailure(Exception exception) =>
        exception is HttpRequestException or JsonException or FormatException or OperationCanceledException;

    /// <summary>
    /// Fetches the cluster ID and member list from a peer. Returns <c>null</c> if there is no valid response.
    /// </summary>
    public static async Task<(ulong ClusterId, IReadOnlyList<ClusterMember> Members)?> TryFetchMembersAsync(
        HttpDialer tls,
        string url,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await FetchMembersAsync(tls, url, cancellationToken);
        }
        catch (Exception e) when (IsRequestFailure(e))
        {
            return null;
        }
    }

    static async Task<(ulong ClusterId, IReadOnlyList<ClusterMember> Members)> FetchMembersAsync(
        HttpDialer tls,
        string url,
        CancellationToken cancellationToken
    )
    {
        var peer = new Uri(url);
        using var http = new HttpClient(tls.CreateHandler(peer)) { Timeout = RequestTimeout };
        using var response = await http.GetAsync(new Uri(UnixSockets.HttpUrlOf(peer), "/members"), cancellationToken);
        response.EnsureSuccessStatusCode();
        if (!response.Headers.TryGetValues(PeerHeaders.Cluster, out var ids))
            throw new FormatException("the response contains no cluster ID");
        var clusterId = ulong.Parse(ids.First(), NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return (clusterId, MemberListJson.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken)));
    }

    static (ulong ClusterId, NodeId Self, IReadOnlyList<ClusterMember> Members) FindSelf(
        (ulong ClusterId, IReadOnlyList<ClusterMember> Members) cluster,
        NodeOptions options
    )
    {
        var own = options.InitialAdvertisePeerUrls;
        var self = cluster.Members.FirstOrDefault(member => PeerUrls.AreSame(own, member.PeerUrls))
            ?? throw new BootException(
                $"no member of cluster {cluster.ClusterId:x} has the peer URLs {string.Join(',', own)}; first add the"
                    + $" member (etcdctl member add) with the URLs in --initial-advertise-peer-urls"
            );
        RequireNew(options, self);
        return (cluster.ClusterId, self.Id, cluster.Members);
    }
}
