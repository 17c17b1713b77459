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
    static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(5);
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(60);

    /// <summary>For members of a new cluster, most of which do not run yet.</summary>
    static readonly TimeSpan BootstrapTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The members of a new cluster by the flags, unless one of them that runs knows that this one has served before:
    /// <list type="number">
    /// <item>1 and 2 have acknowledged a write, 3 was away. All stop, and 2 loses its disk.</item>
    /// <item>2 and 3 start first. If 2 began anew, it would vote for 3, and the write would be gone.</item>
    /// </list>
    /// Who does not listen yet is asked again when it speaks: <see cref="BootstrapGuard"/>.
    /// </summary>
    public static async Task<(ulong ClusterId, NodeId Self, IReadOnlyList<ClusterMember> Members)> BeginAsync(
        NodeOptions options,
        HttpDialer tls,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var first = InitialMembership.Of(options);
        using var patience = new CancellationTokenSource(BootstrapTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, patience.Token);
        var answers = await Task.WhenAll(Others(options).Select(url => TryAskAsync(tls, url, either.Token)));
        cancellationToken.ThrowIfCancellationRequested();
        foreach (var answer in answers)
        {
            if (answer is { } running && running.ClusterId == first.ClusterId)
                RequireNew(options, running.Members.FirstOrDefault(member => member.Id == first.Self));
        }
        return first;
    }

    /// <summary>Who has told its addresses has served, and voted.</summary>
    /// <param name="self">As another member knows this one.</param>
    public static void RequireNew(NodeOptions options, ClusterMember? self)
    {
        if (self is { ClientUrls.Length: > 0 })
            throw DiskLost(
                options,
                $"member {self.Id} has already been bootstrapped",
                "and start it with --initial-cluster-state=existing"
            );
    }

    static BootException DiskLost(NodeOptions options, string why, string then) =>
        new(
            $"{why}, but its disk is empty ({options.DataDirectory}): bring its data back, or, if it is lost,"
                + $" remove the member (etcdctl member remove), add it anew {then}",
            ExitCode.DataMissing
        );

    public static List<string> Others(NodeOptions options) =>
        [
            .. options
                .InitialCluster.SelectMany(member => member.PeerUrls)
                .Except(options.InitialAdvertisePeerUrls, StringComparer.Ordinal),
        ];

    /// <summary>Asks everybody named in --initial-cluster until one answers. Throws with one clear line when this
    /// member is not in the list.</summary>
    public static async Task<(ulong ClusterId, NodeId Self, IReadOnlyList<ClusterMember> Members)> AskAsync(
        NodeOptions options,
        HttpDialer tls,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        InitialMembership.RequireSelf(options);
        if (options.MemberDiscovery is { FindsRunningClusters: false })
            throw new BootException(
                "--discovery-token is for the members of a new cluster: to join one that runs, name its members in"
                    + " --initial-cluster instead of --discovery-endpoints and --discovery-token"
            );
        var others = Others(options);
        // Who starts like this is meant to find itself on its disk (the operator keeps members so).
        if (others.Count == 0)
            throw DiskLost(
                options,
                $"{options.Name} is to be an existing member",
                "and name the other members in --initial-cluster"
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
                    return FindSelf(await AskAsync(tls, url, cancellationToken), options);
                }
                catch (Exception e) when (IsNoAnswer(e) && !cancellationToken.IsCancellationRequested)
                {
                    failure = $"{url}: {e.Message}";
                }
            }
            await Task.Delay(Pause, time, cancellationToken);
        } while (time.GetElapsedTime(started) < PollTimeout);
        throw new BootException(
            $"cannot fetch cluster info from peer urls {string.Join(',', others)}: {failure}; check that the"
                + " other members run, or use --initial-cluster-state=new"
        );
    }

    /// <summary>Polls the URLs until a running member of the cluster responds, and returns its member list. Null if
    /// none has responded within a minute.</summary>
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
            await foreach (var asked in Task.WhenEach(urls.Select(url => TryAskAsync(tls, url, cancellationToken))))
            {
                if (await asked is { Members.Count: > 0 } running && running.ClusterId == clusterId)
                    return running.Members;
            }
            await Task.Delay(Pause, time, cancellationToken);
        } while (time.GetElapsedTime(started) < PollTimeout);
        return null;
    }

    static bool IsNoAnswer(Exception exception) =>
        exception is HttpRequestException or JsonException or FormatException or OperationCanceledException;

    /// <summary>Null: no answer.</summary>
    public static async Task<(ulong ClusterId, IReadOnlyList<ClusterMember> Members)?> TryAskAsync(
        HttpDialer tls,
        string url,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await AskAsync(tls, url, cancellationToken);
        }
        catch (Exception e) when (IsNoAnswer(e))
        {
            return null;
        }
    }

    static async Task<(ulong ClusterId, IReadOnlyList<ClusterMember> Members)> AskAsync(
        HttpDialer tls,
        string url,
        CancellationToken cancellationToken
    )
    {
        var peer = new Uri(url);
        using var http = new HttpClient(tls.HttpHandler(peer)) { Timeout = AskTimeout };
        using var response = await http.GetAsync(new Uri(UnixSockets.HttpUrlOf(peer), "/members"), cancellationToken);
        response.EnsureSuccessStatusCode();
        if (!response.Headers.TryGetValues(PeerHeaders.Cluster, out var ids))
            throw new FormatException("the answer names no cluster");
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
                $"no member of cluster {cluster.ClusterId:x} has the peer URLs {string.Join(',', own)}: add it"
                    + " first (etcdctl member add), with the URLs of --initial-advertise-peer-urls"
            );
        RequireNew(options, self);
        return (cluster.ClusterId, self.Id, cluster.Members);
    }
}
