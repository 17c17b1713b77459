using System.Collections.Immutable;
using System.IO.Pipelines;
using Microsoft.Extensions.Logging;
using Store.Net.Dialing;
using Store.Node.Memory;
using Store.Raft;
using Store.Raft.Messages;
using Store.State.Membership;
using Store.Telemetry.Metrics;

namespace Store.Node.Peers;

/// <summary>
/// Manages this member's connections to its peers. Each peer has one link for Raft messages, one connection for
/// requests and one for snapshots. The set of peers follows the membership in the applied state.
/// </summary>
sealed class PeerNetwork : IAsyncDisposable
{
    /// <summary>
    /// The maximum number of peers that are known only from their own handshake. An untrusted caller can invent any
    /// number of member IDs.
    /// </summary>
    const int MaxUnknownPeers = 16;

    readonly PeerStatusLogger statusLog;
    readonly Lock gate = new();
    readonly HashSet<(NodeId, HandshakeResult)> rejectionsLogged = [];
    readonly List<Task> closingLinks = [];
    ImmutableDictionary<NodeId, PeerLink> links = ImmutableDictionary<NodeId, PeerLink>.Empty;
    ImmutableDictionary<NodeId, PeerRpcClient> requests = ImmutableDictionary<NodeId, PeerRpcClient>.Empty;
    ClusterView cluster = ClusterView.Empty;
    bool stopped;

    public PeerNetwork(
        ulong clusterId,
        NodeId self,
        IReadOnlyList<string> ownPeerUrls,
        HttpDialer tls,
        TimeProvider time,
        ILogger logger
    )
    {
        ClusterId = clusterId;
        Self = self;
        Tls = tls;
        Time = time;
        Logger = logger;
        DialBacks = new(this);
        statusLog = new(self, time, logger);
        Validator = new(time, logger);
        Dialer = new(clusterId, self, ownPeerUrls, tls) { Cluster = () => Cluster };
    }

    public ulong ClusterId { get; }

    public NodeId Self { get; }

    public TimeProvider Time { get; }

    /// <inheritdoc cref="PeerUrlRewriter"/>
    /// <remarks>Empty if the peer URLs in the log need no rewriting.</remarks>
    public string Namespace { get; init; } = "";

    /// <summary>
    /// The maximum number of bytes queued for one peer. The connection is closed if the limit is exceeded.
    /// </summary>
    public long MaxOutboxBytes { get; init; } = MemoryBudget.Default.Work.PeerOutbox;

    /// <inheritdoc cref="PeerDialer.Limits"/>
    public MemberLimits? Limits
    {
        get => Dialer.Limits;
        init => Dialer.Limits = value;
    }

    /// <summary>
    /// The callback for the limits in a peer's handshake. It must be set before the first peer is added.
    /// </summary>
    public Action<NodeId, MemberLimits?> LimitsAnnounced { get; set; } = (_, _) => { };

    internal PeerDialer Dialer { get; }

    internal DialBackCoordinator DialBacks { get; }

    internal HttpDialer Tls { get; }

    internal ILogger Logger { get; }

    internal PeerMessageValidator Validator { get; init; }

    /// <summary>
    /// The callback for when a peer becomes reachable. Like <see cref="Unreachable"/>, it must be set once, before the
    /// first peer is added.
    /// </summary>
    public Action<NodeId> Reachable { get; set; } = _ => { };

    public Action<NodeId> Unreachable { get; set; } = _ => { };

    /// <summary>
    /// The callback that receives a batch of messages from one peer. It must be set once, before the first peer is
    /// added.
    /// </summary>
    public Action<IReadOnlyList<Message>> Received { get; set; } = _ => { };

    /// <summary>
    /// The callback that is invoked when a known member reports that this member was removed from the cluster. A known
    /// member is one that is listed in the Raft log or the flags. The callback is invoked on every attempt to connect
    /// to that member.
    /// </summary>
    public Action RemovalReported { get; set; } = () => { };

    /// <summary>
    /// The handler for RPC and snapshot connections, regardless of which member dialed them. It must be set once.
    /// </summary>
    public Func<NodeId, PeerChannel, PipeReader, PipeWriter, CancellationToken, Task> ServeChannel { get; set; } =
        (_, _, _, _, _) => Task.CompletedTask;

    public ClusterView Cluster => Volatile.Read(ref cluster);

    /// <summary>
    /// Whether this member is the only member in the Raft log. In that case, an unknown peer cannot be legitimate,
    /// because only this member could have added it to the cluster.
    /// </summary>
    public bool IsOnlyMember => Cluster.Members is { Count: 1 } members && members.ContainsKey(Self);

    public bool IsConnected(NodeId id) => links.TryGetValue(id, out var link) && link.IsConnected;

    /// <summary>
    /// Returns the URL at which to query a member, or <c>null</c> if the member is unknown. If the member is connected,
    /// this is the URL of that connection. Otherwise, successive attempts cycle through the member's URLs.
    /// </summary>
    public string? UrlOf(NodeId id, int attempt)
    {
        if (!links.TryGetValue(id, out var link))
            return null;
        var urls = link.Urls;
        return link.ConnectedUrl ?? urls[attempt % urls.Count];
    }

    /// <summary>
    /// Updates the links after members were added, removed or updated. Links to removed members are closed after a
    /// short delay, so that those members learn of their removal.
    /// </summary>
    public void UpdateMembership(ClusterView view)
    {
        if (ReferenceEquals(view, Cluster))
            return;
        Volatile.Write(ref cluster, view);
        foreach (var member in view.Members.Values)
        {
            if (member.Id != Self)
                AddPeer(member.Id, member.PeerUrls);
        }
        foreach (var id in links.Keys)
        {
            if (view.Removed.Contains(id))
                RemoveLink(id);
        }
    }

    internal PeerLink? LinkTo(NodeId id) => links.GetValueOrDefault(id);

    /// <summary>
    /// Handles an incoming connection, which indicates that the peer can now be dialed. The URLs in the peer's
    /// handshake are used only if the peer is not yet known.
    /// </summary>
    /// <returns>
    /// The link to the peer. For an unknown peer, the result is <c>null</c> if the peer provides no URL or the limit on
    /// unknown peers has been reached.
    /// </returns>
    internal PeerLink? OnPeerDialed(NodeId id, IReadOnlyList<string> claimed)
    {
        lock (gate)
        {
            if (links.TryGetValue(id, out var link))
                link.Wake();
            else if (links.Keys.Count(known => !Cluster.Members.ContainsKey(known)) < MaxUnknownPeers)
                AddPeer(id, claimed, isKnownMember: false);
            return LinkTo(id);
        }
    }

    /// <summary>
    /// Creates or updates the link to a member with its URLs from the log or, on the first start, from the flags.
    /// </summary>
    public void AddPeer(NodeId id, IReadOnlyList<string> urls, bool isKnownMember = true)
    {
        if (Namespace.Length > 0)
            urls = [.. urls.Select(url => PeerUrlRewriter.Rewrite(url, Namespace))];
        lock (gate)
        {
            if (stopped || urls.Count == 0 || Cluster.Removed.Contains(id))
                return;
            if (links.TryGetValue(id, out var link))
            {
                link.Urls = urls;
                link.IsKnownMember = isKnownMember;
            }
            else
                links = links.Add(id, new(this, id, urls) { IsKnownMember = isKnownMember });
        }
    }

    public void Send(IReadOnlyList<Message> messages)
    {
        for (var i = 0; i < messages.Count; i++)
        {
            if (links.TryGetValue(messages[i].To, out var link))
                link.Add(messages[i]);
        }
        foreach (var link in links.Values)
            link.Flush();
    }

    /// <summary>
    /// Sends a request to a member. Returns <c>null</c> if the member is unreachable or does not respond in time.
    /// </summary>
    public Task<PeerRpcResponse?> CallAsync(
        NodeId id,
        PeerRpcRequest request,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        PeerRpcClient? channel;
        lock (gate)
        {
            if (stopped)
                return Task.FromResult<PeerRpcResponse?>(null);
            if (!requests.TryGetValue(id, out channel))
                requests = requests.Add(id, channel = new(this, id));
        }
        return channel.CallAsync(request, timeout, cancellationToken);
    }

    /// <summary>
    /// Opens a connection of the given kind to a member, either by dialing the member or by requesting a dial-back.
    /// Fails immediately if there is no Raft message connection to the member. This leaves all retries to
    /// <see cref="PeerLink"/>, which applies backoff.
    /// </summary>
    /// <exception cref="IOException">The connection cannot be opened in either direction.</exception>
    internal Task<Stream> DialAsync(NodeId id, PeerChannel channel, CancellationToken cancellationToken) =>
        LinkTo(id)?.OpenAsync(channel, cancellationToken)
        ?? Task.FromException<Stream>(new IOException("the member is not connected"));

    internal void Connected(NodeId id)
    {
        lock (gate)
        {
            rejectionsLogged.RemoveWhere(logged => logged.Item1 == id);
        }
        PeerMetrics.Active.WithLabels(("Local", Self.ToString()), ("Remote", id.ToString())).Add();
        statusLog.Connected(id);
        Reachable(id);
    }

    /// <summary>Handles the loss of the last message connection to a member.</summary>
    /// <param name="reason">The cause, or <c>null</c> if this member closed the connection deliberately.</param>
    internal void Disconnected(NodeId id, string? reason)
    {
        PeerMetrics.Active.WithLabels(("Local", Self.ToString()), ("Remote", id.ToString())).Add(-1);
        PeerMetrics.Disconnected.WithLabels(("Local", Self.ToString()), ("Remote", id.ToString())).Add();
        Unreachable(id);
        if (reason is null)
            return;
        CountSendFailure(id);
        statusLog.Lost(id, reason);
    }

    /// <summary>
    /// Called when the Raft messages for a member switch to a different connection. Messages sent on the previous
    /// connection may have been lost.
    /// </summary>
    internal void Rerouted(NodeId id)
    {
        CountSendFailure(id);
        Unreachable(id);
        Reachable(id);
    }

    internal void DialFailed(NodeId id, Exception reason)
    {
        PeerLog.DialFailed(Logger, id.ToString(), reason.Message);
        if (reason is NotUpgradedException { IsBackendDown: false })
            statusLog.NotUpgraded(id, reason.Message);
        if (IsConnected(id))
            return;
        CountSendFailure(id);
        statusLog.Unreachable(id, reason.Message);
    }

    /// <summary>Handles the closing of a connection that this member was serving.</summary>
    internal void ConnectionClosed(NodeId id, Exception reason)
    {
        PeerLog.PeerConnectionClosed(Logger, id.ToString(), reason.Message);
        if (reason is InvalidDataException)
            Validator.Reject(id, reason.Message);
    }

    static void CountSendFailure(NodeId to) => PeerMetrics.SendFailures.WithLabels(("To", to.ToString())).Add();

    internal void OnRejected(NodeId id, HandshakeResponse response)
    {
        var isRemoval = response.Result == HandshakeResult.RemovedMember;
        // This member dials any caller that sends a handshake, so an unknown peer must not be able to stop it by
        // reporting a removal. Such a report is trusted only if this member has no log yet and knows no other peer.
        if (isRemoval && LinkTo(id) is not { IsKnownMember: true } && links.Values.Any(other => other.IsKnownMember))
            return;
        LogRejection(id, response);
        // Report the removal every time, because an earlier report may have been ignored.
        if (isRemoval)
            RemovalReported();
    }

    /// <summary>Logs each rejection reason once instead of on every attempt.</summary>
    void LogRejection(NodeId id, HandshakeResponse response)
    {
        lock (gate)
        {
            if (!rejectionsLogged.Add((id, response.Result)))
                return;
        }
        if (response.Result == HandshakeResult.ClusterIdMismatch)
        {
            PeerLog.ClusterIdMismatch(Logger, $"{id}", $"{response.ClusterId:x}", $"{Self}", $"{ClusterId:x}");
            return;
        }
        var reason = response.Result switch
        {
            HandshakeResult.UnknownMember =>
                $"unknown member: member {response.Member} responded at the peer's address; check the peer URLs",
            HandshakeResult.RemovedMember => "removed member: this member was removed from the cluster",
            HandshakeResult.FormerCluster when Cluster.IsOtherRestore(response.Incarnation) => OtherRestoreMessage,
            HandshakeResult.FormerCluster => Cluster.FormerIncarnations.Contains(response.Incarnation)
                ? $"the peer {PreRestoreDataMessage}"
                : $"this member {PreRestoreDataMessage}",
            _ => DescribeUnsupported(response.FeatureLevel),
        };
        PeerLog.RejectedByPeer(Logger, id.ToString(), reason);
    }

    /// <param name="level">The feature level that the peer has reported.</param>
    internal static string DescribeUnsupported(uint level) =>
        level > Protocol.FeatureLevels.Newest
            ? Protocol.FeatureLevels.CheckCluster(level)!
            : "the peer's version does not support the cluster's feature level; upgrade the peer";

    internal const string OtherRestoreMessage =
        "this member and the peer have data from different restores; stop the one with the earlier data, clear its"
        + " data directory, and restore it like the other members";

    internal const string PreRestoreDataMessage =
        "still has data from before the cluster was restored; stop it, clear its data directory, and restore it like"
        + " the other members";

    /// <summary>
    /// Returns the byte counter of a peer. Connections cache it because the lookup costs more than sending a message.
    /// </summary>
    internal static Counter BytesSentTo(NodeId to) => PeerMetrics.SentBytes.WithLabels(("To", to.ToString()));

    /// <inheritdoc cref="BytesSentTo"/>
    internal static Counter BytesReceivedFrom(NodeId from) =>
        PeerMetrics.ReceivedBytes.WithLabels(("From", from.ToString()));

    void RemoveLink(NodeId id)
    {
        lock (gate)
        {
            if (!links.TryGetValue(id, out var link))
                return;
            links = links.Remove(id);
            closingLinks.Add(CloseLinkAsync(link));
        }
    }

    async Task CloseLinkAsync(PeerLink link)
    {
        await Task.Delay(TimeSpan.FromSeconds(1), Time);
        await link.DisposeAsync();
    }

    public async ValueTask DisposeAsync()
    {
        lock (gate)
        {
            stopped = true;
        }
        foreach (var link in links.Values)
            await link.DisposeAsync();
        foreach (var channel in requests.Values)
            await channel.DisposeAsync();
        await Task.WhenAll(closingLinks);
        await DialBacks.DisposeAsync();
    }
}
