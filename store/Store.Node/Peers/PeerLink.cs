using System.IO.Pipelines;
using Store.Raft;

namespace Store.Node.Peers;

/// <summary>
/// The message connections between this member and one peer. Each member dials the other and normally sends on the
/// connection that it dialed. While that one is missing or quiet, it sends on the one that the peer dialed, so one
/// reachable peer port per pair of members is enough.
/// </summary>
/// <remarks>Without a connection messages are dropped: Raft repairs losses, and old messages only do harm.</remarks>
sealed class PeerLink : IAsyncDisposable
{
    /// <summary>For a peer that has only introduced itself, which any caller can do.</summary>
    const int UnnamedOutboxBytesMax = 4 << 20;

    internal static readonly TimeSpan PingInterval = TimeSpan.FromSeconds(1);

    /// <summary>A connection that answers no ping for this long is closed, whatever its TCP state.</summary>
    internal static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(5);

    /// <summary>A connection that fails sooner does not reset the backoff.</summary>
    static readonly TimeSpan Settled = TimeSpan.FromSeconds(3);

    readonly PeerNetwork network;
    readonly CancellationTokenSource stopping = new();
    readonly Lock gate = new();
    readonly List<Accepted> accepted = [];
    readonly OneWayLinkReporter oneWay;
    readonly Task dialing;
    PeerConnection? dialed;
    volatile PeerConnection? route;

    /// <summary>Without a route: a connection whose peer is not verified. It carries only Raft responses.</summary>
    volatile PeerConnection? responseRoute;
    volatile string? connectedUrl;
    volatile bool prefersDialBack;
    string dialError = "";
    TaskCompletionSource woken = NewWake();

    public PeerLink(PeerNetwork network, NodeId id, IReadOnlyList<string> urls)
    {
        (this.network, Id, Urls, Stopping) = (network, id, urls, stopping.Token);
        oneWay = new(id, network.Time, network.Logger);
        dialing = Task.Run(KeepDialedAsync);
    }

    public NodeId Id { get; }

    public IReadOnlyList<string> Urls { get; set; }

    /// <summary>The log names the member, or the flags of a first start do. Otherwise it has only introduced
    /// itself.</summary>
    public bool IsNamed { get; set; }

    public bool IsConnected => route is not null;

    /// <summary>The URL of the dialed connection, or null if there is none.</summary>
    public string? ConnectedUrl => connectedUrl;

    /// <summary>Canceled when the member has been removed or this one stops. All its connections end then.</summary>
    public CancellationToken Stopping { get; }

    /// <summary>Ends the backoff, because the member has just connected and is therefore running.</summary>
    public void Wake() => Volatile.Read(ref woken).TrySetResult();

    /// <summary>Queues a message until <see cref="Flush"/>.</summary>
    public void Add(Message message) =>
        (route ?? (IsResponse(message) ? responseRoute : null))?.Add(
            message,
            IsNamed ? network.OutboxBytesMax : UnnamedOutboxBytesMax
        );

    public void Flush() => (route ?? responseRoute)?.Flush();

    /// <summary>These carry no data. A lagging member may know only an old address of the leader, which the leader's
    /// certificate does not name. It learns the new one from the log, and gets the log only if it responds.</summary>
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
                // A stateful firewall can keep established connections and block new ones.
            }
        }
        prefersDialBack = false;
        var messages = route ?? throw new IOException("the member is not connected");
        var dialedBack = await network.DialBacks.RequestAsync(Id, channel, messages, cancellationToken);
        prefersDialBack = true;
        return dialedBack;
    }

    /// <summary>Serves a connection that the peer dialed until it fails, and throws the reason.</summary>
    /// <param name="proves">Whether the peer has authenticated as strongly as dialing this URL would require.</param>
    public async Task ServeAcceptedAsync(
        PeerConnection connection,
        Func<string, bool> proves,
        CancellationToken cancellationToken
    )
    {
        var entry = new Accepted(connection, proves);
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

    async Task KeepDialedAsync()
    {
        var retries = 0;
        for (var attempt = 0; !Stopping.IsCancellationRequested; attempt++)
        {
            var urls = Urls;
            if (await DialAndServeAsync(urls[attempt % urls.Count]) > Settled)
                retries = 0;
            var heard = Volatile.Read(ref woken).Task;
            await heard
                .WaitAsync(PeerDialer.Redials.Delay(retries++), network.Time, Stopping)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            // A starting member dials shortly before it listens, so the next attempts must follow quickly.
            if (heard.IsCompleted)
                retries = 0;
            Volatile.Write(ref woken, NewWake());
        }
    }

    /// <returns>How long the connection lasted.</returns>
    async Task<TimeSpan> DialAndServeAsync(string url)
    {
        try
        {
            var result = await network.Dialer.DialAsync(url, Id, PeerChannel.Messages, Stopping);
            if (result.Stream is not null)
                return await ServeDialedAsync(result, url);
            dialError = $"the member rejected the connection ({result.Answer.Result})";
            network.Refused(Id, result.Answer);
        }
        catch (Exception e)
        {
            // The link must survive any failure: the log may contain a URL that cannot be dialed.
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
        result.Socket?.Blocking = false;
        var input = PipeReader.Create(stream, PeerDialer.ReaderOptions);
        using var connection = new PeerConnection(network, Id, input, stream, result.Socket);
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

    /// <summary>Applies a change of the connections, selects the route, and reports what that changes.</summary>
    void Update(Action? change = null, string reason = "")
    {
        lock (gate)
        {
            change?.Invoke();
            var (before, after) = (route, SelectRoute());
            route = after;
            responseRoute = after is null && accepted is [.., var newest] ? newest.Connection : null;
            if (before is null && after is not null)
                network.Connected(Id);
            else if (before is not null && after is null)
                network.Disconnected(Id, Stopping.IsCancellationRequested ? null : reason);
            else if (before != after && (before!.IsQuiet || !IsOpen(before)))
                network.Rerouted(Id);
            if (IsNamed)
                oneWay.Observe(isDialed: dialed is not null, isAccepted: accepted.Count > 0, dialError);
        }
    }

    PeerConnection? SelectRoute()
    {
        if (dialed is { IsQuiet: false })
            return dialed;
        var reverse = accepted.FindLast(each => Urls.Any(each.Proves))?.Connection;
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

    sealed record Accepted(PeerConnection Connection, Func<string, bool> Proves);
}
