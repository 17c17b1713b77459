using System.Collections.Immutable;
using System.IO.Pipelines;
using Microsoft.Extensions.Logging;
using Store.Net.Dialing;
using Store.Node.Memory;
using Store.Raft;
using Store.State;
using Store.Telemetry.Metrics;

namespace Store.Node.Peers;

/// <summary>
/// This member's way to the others: one link a member for messages, one connection each for requests and for snapshots.
/// Follows the members that the state tells of.
/// </summary>
sealed class PeerNetwork : IAsyncDisposable
{
    /// <summary>Members that only their own introduction tells of. Strangers can make up as many as they
    /// like.</summary>
    const int UnknownMax = 16;

    readonly PeerStatusLogger statusLog;
    readonly Lock gate = new();
    readonly HashSet<(NodeId, HandshakeResult)> refusalsLogged = [];
    readonly List<Task> retiring = [];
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
        (ClusterId, Self, Tls, Time, Logger) = (clusterId, self, tls, time, logger);
        DialBacks = new(this);
        statusLog = new(self, time, logger);
        Validator = new(time, logger);
        Dialer = new(clusterId, self, ownPeerUrls, tls) { Cluster = () => Cluster };
    }

    public ulong ClusterId { get; }

    public NodeId Self { get; }

    public TimeProvider Time { get; }

    /// <inheritdoc cref="PeerUrlRewriter"/>
    /// <remarks>Empty where the log is right.</remarks>
    public string Namespace { get; init; } = "";

    /// <summary>What may be queued for one peer. Beyond it the connection is closed.</summary>
    public long OutboxBytesMax { get; init; } = MemoryBudget.Default.PeerOutbox;

    internal PeerDialer Dialer { get; }

    internal DialBackCoordinator DialBacks { get; }

    internal HttpDialer Tls { get; }

    internal ILogger Logger { get; }

    internal PeerMessageValidator Validator { get; init; }

    /// <summary>Set once, before the first member is added, like <see cref="Unreachable"/>.</summary>
    public Action<NodeId> Reached { get; set; } = _ => { };

    public Action<NodeId> Unreachable { get; set; } = _ => { };

    /// <summary>Takes a batch of messages from one peer. Set once, before the first member is added.</summary>
    public Action<IReadOnlyList<Message>> Received { get; set; } = _ => { };

    /// <summary>Another member, which the log or the flags name, says that this one was removed. Called at every
    /// attempt to reach it.</summary>
    public Action RemovalReported { get; set; } = () => { };

    /// <summary>Serves a request or snapshot connection, whichever member dialed it. Set once.</summary>
    public Func<NodeId, PeerChannel, PipeReader, PipeWriter, CancellationToken, Task> ServeChannel { get; set; } =
        (_, _, _, _, _) => Task.CompletedTask;

    public ClusterView Cluster => Volatile.Read(ref cluster);

    /// <summary>The log names this member and nobody else. Then there is nobody whom it could not know yet: others are
    /// added by itself.</summary>
    public bool IsAlone => Cluster.Members is { Count: 1 } members && members.ContainsKey(Self);

    public bool IsConnected(NodeId id) => links.TryGetValue(id, out var link) && link.IsConnected;

    /// <summary>Where to ask the member: the URL that works, or one after the other. Null for strangers.</summary>
    public string? UrlOf(NodeId id, int attempt)
    {
        if (!links.TryGetValue(id, out var link))
            return null;
        var urls = link.Urls;
        return link.ConnectedUrl ?? urls[attempt % urls.Count];
    }

    /// <summary>Members came, went or moved. Links to removed members end a little later, so that they hear of their
    /// removal.</summary>
    public void Follow(ClusterView view)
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
                Retire(id);
        }
    }

    internal PeerLink? LinkTo(NodeId id) => links.GetValueOrDefault(id);

    /// <summary>
    /// A peer has connected, so it can be dialed now. The URLs that it claims are used only if the member is unknown.
    /// </summary>
    /// <returns>Null for an unknown member that names no URL, or if there are too many unknown members.</returns>
    internal PeerLink? OnPeerDialed(NodeId id, IReadOnlyList<string> claimed)
    {
        lock (gate)
        {
            if (links.TryGetValue(id, out var link))
                link.Wake();
            else if (links.Keys.Count(known => !Cluster.Members.ContainsKey(known)) < UnknownMax)
                AddPeer(id, claimed, isNamed: false);
            return LinkTo(id);
        }
    }

    /// <summary>Makes sure that there is a link to the member at the addresses that the log, or the flags of a first
    /// start, give it.</summary>
    public void AddPeer(NodeId id, IReadOnlyList<string> urls, bool isNamed = true)
    {
        if (Namespace.Length > 0)
            urls = [.. urls.Select(url => PeerUrlRewriter.Move(url, Namespace))];
        lock (gate)
        {
            if (stopped || urls.Count == 0 || Cluster.Removed.Contains(id))
                return;
            if (links.TryGetValue(id, out var link))
                (link.Urls, link.IsNamed) = (urls, isNamed);
            else
                links = links.Add(id, new(this, id, urls) { IsNamed = isNamed });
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

    /// <summary>Returns null if the member cannot be reached or does not respond in time.</summary>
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
    /// Opens a connection of the given kind to a member, by dialing it or by having it dial back. Fails at once while
    /// there is no message connection: only the link retries an unreachable member, with backoff.
    /// </summary>
    /// <exception cref="IOException">The connection cannot be opened in either direction.</exception>
    internal Task<Stream> DialAsync(NodeId id, PeerChannel channel, CancellationToken cancellationToken) =>
        LinkTo(id)?.OpenAsync(channel, cancellationToken)
        ?? Task.FromException<Stream>(new IOException("the member is not connected"));

    internal void Connected(NodeId id)
    {
        lock (gate)
        {
            refusalsLogged.RemoveWhere(logged => logged.Item1 == id);
        }
        PeerMetrics.Active.Of(("Local", Self.ToString()), ("Remote", id.ToString())).Add();
        statusLog.Connected(id);
        Reached(id);
    }

    /// <summary>The last message connection to the member has ended.</summary>
    /// <param name="reason">Null if this member ended it on purpose.</param>
    internal void Disconnected(NodeId id, string? reason)
    {
        PeerMetrics.Active.Of(("Local", Self.ToString()), ("Remote", id.ToString())).Add(-1);
        PeerMetrics.Disconnected.Of(("Local", Self.ToString()), ("Remote", id.ToString())).Add();
        Unreachable(id);
        if (reason is null)
            return;
        CountSendFailure(id);
        statusLog.Lost(id, reason);
    }

    /// <summary>Messages now take another connection. Those on the previous one may have been lost.</summary>
    internal void Rerouted(NodeId id)
    {
        CountSendFailure(id);
        Unreachable(id);
        Reached(id);
    }

    internal void DialFailed(NodeId id, Exception reason)
    {
        PeerLog.PeerNotReached(Logger, id.ToString(), reason.Message);
        if (reason is NotUpgradedException { IsBackendDown: false })
            statusLog.NotUpgraded(id, reason.Message);
        if (IsConnected(id))
            return;
        CountSendFailure(id);
        statusLog.Unreachable(id, reason.Message);
    }

    /// <summary>A connection that this member served has ended.</summary>
    internal void ConnectionEnded(NodeId id, Exception reason)
    {
        PeerLog.PeerHungUp(Logger, id.ToString(), reason.Message);
        if (reason is InvalidDataException)
            Validator.Reject(id, reason.Message);
    }

    static void CountSendFailure(NodeId to) => PeerMetrics.SendFailures.Of(("To", to.ToString())).Add();

    internal void Refused(NodeId id, HandshakeResponse answer)
    {
        var isRemoval = answer.Result == HandshakeResult.RemovedMember;
        // Anybody can introduce himself and is dialled then. His word must not end this member, unless it has no log
        // yet and knows nobody else.
        if (isRemoval && LinkTo(id) is not { IsNamed: true } && links.Values.Any(other => other.IsNamed))
            return;
        LogRejection(id, answer);
        // Also when it is no news: it may not have been believed before.
        if (isRemoval)
            RemovalReported();
    }

    /// <summary>Says why once, not at every attempt.</summary>
    void LogRejection(NodeId id, HandshakeResponse answer)
    {
        lock (gate)
        {
            if (!refusalsLogged.Add((id, answer.Result)))
                return;
        }
        var reason = answer.Result switch
        {
            HandshakeResult.ClusterIdMismatch =>
                $"cluster ID mismatch: it belongs to cluster {answer.ClusterId:x}, this member to"
                    + $" {ClusterId:x}; check --initial-cluster-token and the data directory",
            HandshakeResult.UnknownMember =>
                $"unknown member: at that address answers member {answer.Member}; check the peer URLs",
            HandshakeResult.RemovedMember => "removed member: this member was removed from the cluster",
            HandshakeResult.FormerCluster => Cluster.FormerIncarnations.Contains(answer.Incarnation)
                ? $"it {FormerData}"
                : $"this member {FormerData}",
            _ => "it speaks another version of the peer protocol",
        };
        PeerLog.PeerRefused(Logger, id.ToString(), reason);
    }

    internal const string FormerData =
        "has the data of the cluster from before the restore; stop it, empty its data directory, and restore"
        + " it like the others";

    /// <summary>Kept by whoever has a connection: to find it takes longer than to send a message.</summary>
    internal static Counter BytesSentTo(NodeId to) => PeerMetrics.SentBytes.Of(("To", to.ToString()));

    /// <inheritdoc cref="BytesSentTo"/>
    internal static Counter BytesReceivedFrom(NodeId from) => PeerMetrics.ReceivedBytes.Of(("From", from.ToString()));

    void Retire(NodeId id)
    {
        lock (gate)
        {
            if (!links.TryGetValue(id, out var link))
                return;
            links = links.Remove(id);
            retiring.Add(RetireAsync(link));
        }
    }

    async Task RetireAsync(PeerLink link)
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
        await Task.WhenAll(retiring);
        await DialBacks.DisposeAsync();
    }
}
