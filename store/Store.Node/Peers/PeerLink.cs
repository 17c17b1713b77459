using System.IO.Pipelines;
using Store.Raft;
using Store.Raft.Messages;

namespace Store.Node.Peers;

/// <summary>
/// Manages the connections that carry Raft messages between this member and one peer. Each member dials the other and
/// normally sends on its outgoing connection. While that connection is missing or unresponsive, the member sends on the
/// incoming connection instead. Two members can therefore communicate as long as either peer port is reachable.
/// </summary>
/// <remarks>
/// Messages are dropped instead of queued while there is no connection. Raft recovers from lost messages, and
/// delivering stale messages later would have no benefit.
/// </remarks>
sealed class PeerLink : IAsyncDisposable
{
    /// <summary>
    /// The outbox limit for a peer that is known only from its own handshake. The limit is low because any caller can
    /// send a handshake.
    /// </summary>
    const int MaxUnknownPeerOutboxBytes = 4 << 20;

    internal static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The time after which a connection that does not respond to pings is closed, regardless of its TCP state.
    /// </summary>
    internal static readonly TimeSpan LivenessTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The minimum time that a connection must last to reset the dial backoff.</summary>
    static readonly TimeSpan BackoffResetThreshold = TimeSpan.FromSeconds(3);

    readonly PeerNetwork network;
    readonly CancellationTokenSource stopping = new();
    readonly Lock gate = new();
    readonly List<Accepted> accepted = [];
    readonly OneWayLinkReporter oneWay;
    readonly Task dialing;
    PeerConnection? dialed;
    volatile PeerConnection? route;

    /// <summary>
    /// The connection to a peer whose identity could not be verified. It is used only when no verified connection
    /// exists, and it carries only Raft responses.
    /// </summary>
    volatile PeerConnection? responseRoute;
    volatile string? connectedUrl;
    volatile bool prefersDialBack;
    string dialError = "";
    TaskCompletionSource woken = NewWake();

    public PeerLink(PeerNetwork network, NodeId id, IReadOnlyList<string> urls)
    {
        this.network = network;
        Id = id;
        Urls = urls;
        Stopping = stopping.Token;
        oneWay = new(id, network.Time, network.Logger);
        dialing = Task.Run(DialLoopAsync);
    }

    public NodeId Id { get; }

    public IReadOnlyList<string> Urls { get; set; }

    /// <summary>
    /// Whether the peer is listed in the Raft log or, on the first start, in the flags. If <c>false</c>, the peer is
    /// known only from its own handshake.
    /// </summary>
    public bool IsKnownMember { get; set; }

    public bool IsConnected => route is not null;

    /// <summary>The URL of the dialed connection, or null if there is none.</summary>
    public string? ConnectedUrl => connectedUrl;

    /// <summary>
    /// A token that is canceled when the peer is removed or this member stops, which closes all connections to the
    /// peer.
    /// </summary>
    public CancellationToken Stopping { get; }

    /// <summary>
    /// Interrupts the dial backoff. Called when the peer has just connected, which proves that it is running.
    /// </summary>
    public void Wake() => Volatile.Read(ref woken).TrySetResult();

    /// <summary>Queues a message until <see cref="Flush"/> is called.</summary>
    public void Add(Message message) =>
        (route ?? (IsResponse(message) ? responseRoute : null))?.Add(
            message,
            IsKnownMember ? network.MaxOutboxBytes : MaxUnknownPeerOutboxBytes
        );

    public void Flush() => (route ?? responseRoute)?.Flush();

    /// <summary>
    /// Returns whether the message is a Raft response. Responses contain no user data, so they may be sent to an
    /// unverified peer. This matters when a lagging member knows only an old address of the leader, which the leader's
    /// certificate does not list. The member learns the new address from the log, but the leader replicates the log
    /// only to members that respond.
    /// </summary>
    static bool IsResponse(Message message) =>
        message
            is Message.AppendAccepted
                or Message.AppendRejected
                or Message.HeartbeatReply
                or Message.PreVoteReply
                or Message.VoteReply;

    /// <inheritdoc cref="PeerNetwork.DialAsync"/>
    public async Task<Stream> OpenAsync(PeerChannel channel, CancellationToken cancellationToken)
    {
        if (!prefersDialBack && connectedUrl is { } url)
        {
            try
            {
                if (await network.Dialer.DialAsync(url, Id, channel, cancellationToken) is { Stream: { } stream })
                    return stream;
            }
            catch (IOException)
            {
                // Fall back to a dial-back. A stateful firewall can allow established connections while it blocks new
                // ones.
            }
        }
        prefersDialBack = false;
        var messages = route ?? throw new IOException("the member is not connected");
        var dialedBack = await network.DialBacks.RequestAsync(Id, channel, messages, cancellationToken);
        prefersDialBack = true;
        return dialedBack;
    }

    /// <summary>
    /// Serves an incoming connection until it fails, and then throws the exception that caused the failure.
    /// </summary>
    /// <param name="authenticates">
    /// Returns whether the peer's credentials would also be accepted on an outgoing connection to the given URL.
    /// </param>
    public async Task ServeAcceptedAsync(
        PeerConnection connection,
        Func<string, bool> authenticates,
        CancellationToken cancellationToken
    )
    {
        var entry = new Accepted(connection, authenticates);
        var reason = "the member closed the connection";
        Update(() => accepted.Add(entry));
        try
        {
            await connection.RunAsync(() => Update(), cancellationToken);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            reason = e.Message;
            throw;
        }
        finally
        {
            Update(() => accepted.Remove(entry), reason);
        }
    }

    async Task DialLoopAsync()
    {
        var retries = 0;
        for (var attempt = 0; !Stopping.IsCancellationRequested; attempt++)
        {
            var urls = Urls;
            if (await DialAndServeAsync(urls[attempt % urls.Count]) > BackoffResetThreshold)
                retries = 0;
            var wakeup = Volatile.Read(ref woken).Task;
            await wakeup
                .WaitAsync(PeerDialer.RedialBackoff.Delay(retries++), network.Time, Stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // Reset the backoff. A starting member dials its peers shortly before it starts listening, so the first
            // redial may fail and must be retried quickly.
            if (wakeup.IsCompleted)
                retries = 0;
            Volatile.Write(ref woken, NewWake());
        }
    }

    /// <summary>Dials the peer and serves the connection until it fails.</summary>
    /// <returns>The time for which the connection was open.</returns>
    async Task<TimeSpan> DialAndServeAsync(string url)
    {
        try
        {
            var result = await network.Dialer.DialAsync(url, Id, PeerChannel.Messages, Stopping);
            if (result.Stream is not null)
                return await ServeDialedAsync(result, url);
            dialError = $"the member rejected the connection ({result.Response.Result})";
            network.OnRejected(Id, result.Response);
        }
        catch (Exception e)
        {
            // The link must survive any failure, because the log may contain a URL that cannot be dialed.
            dialError = e.Message;
            if (!Stopping.IsCancellationRequested)
                network.DialFailed(Id, e);
        }
        return TimeSpan.Zero;
    }

    async Task<TimeSpan> ServeDialedAsync(DialResult result, string url)
    {
        var since = network.Time.GetTimestamp();
        await using var stream = result.Stream!;
        network.LimitsAnnounced(Id, result.Response.Limits);
        InlineCompletions.Enable(result.Socket!);
        var input = PipeReader.Create(stream, PeerDialer.ReaderOptions);
        using var connection = new PeerConnection(network, Id, input, stream);
        try
        {
            Update(() => (dialed, connectedUrl, prefersDialBack) = (connection, url, false));
            await connection.RunAsync(() => Update(), Stopping);
        }
        catch (Exception e)
        {
            dialError = e.Message;
            if (e is InvalidDataException)
                network.Validator.Reject(Id, e.Message);
        }
        Update(() => (dialed, connectedUrl) = (null, null), dialError);
        await input.CompleteAsync();
        return network.Time.GetElapsedTime(since);
    }

    /// <summary>
    /// Applies a change to the set of connections, selects the connection to send on, and reports any change in
    /// connectivity.
    /// </summary>
    void Update(Action? change = null, string reason = "")
    {
        lock (gate)
        {
            change?.Invoke();
            var before = route;
            var after = SelectRoute();
            route = after;
            responseRoute = after is null && accepted is [.., var newest] ? newest.Connection : null;
            if (before is null && after is not null)
                network.Connected(Id);
            else if (before is not null && after is null)
                network.Disconnected(Id, Stopping.IsCancellationRequested ? null : reason);
            else if (before != after && (before!.IsQuiet || !IsOpen(before)))
                network.Rerouted(Id);
            if (IsKnownMember)
                oneWay.Observe(isDialed: dialed is not null, isAccepted: accepted.Count > 0, dialError);
        }
    }

    PeerConnection? SelectRoute()
    {
        if (dialed is { IsQuiet: false })
            return dialed;
        var reverse = accepted.FindLast(each => Urls.Any(each.Authenticates))?.Connection;
        return reverse is { IsQuiet: false } ? reverse : dialed ?? reverse;
    }

    bool IsOpen(PeerConnection connection) =>
        connection == dialed || accepted.Exists(each => each.Connection == connection);

    static TaskCompletionSource NewWake() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await dialing;
        stopping.Dispose();
    }

    sealed record Accepted(PeerConnection Connection, Func<string, bool> Authenticates);
}
