using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Store.Net;
using Store.Net.Dialing;
using Store.Protocol;
using Store.Raft;
using Store.State.Membership;
using Store.Telemetry.Throttling;

namespace Store.Node.Peers;

/// <summary>The result of dialing a member.</summary>
/// <param name="Stream">The upgraded connection, or <c>null</c> if the member rejected the connection.</param>
sealed record DialResult(Stream? Stream, HandshakeResponse Response)
{
    /// <summary>The underlying socket, or <c>null</c> if the member rejected the connection.</summary>
    public Socket? Socket { get; init; }
}

/// <summary>
/// Opens connections to other members and performs the peer handshake. The caller is responsible for retries.
/// </summary>
sealed class PeerDialer(ulong clusterId, NodeId self, IReadOnlyList<string> ownPeerUrls, HttpDialer tls)
{
    /// <summary>
    /// The backoff between dial attempts. The average delay grows from 20 ms to 3 s. When a member restarts, it
    /// connects to its peers, and they redial it immediately (see <see cref="PeerLink.Wake"/>). The long delays
    /// therefore matter only after a network partition.
    /// </summary>
    public static readonly Backoff RedialBackoff = new(
        TimeSpan.FromMilliseconds(10),
        TimeSpan.FromSeconds(1.5),
        Jitter: 2
    );

    public static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The options for reading frames from a dialed connection.</summary>
    public static readonly StreamPipeReaderOptions ReaderOptions = new(bufferSize: 64 << 10, leaveOpen: true);

    /// <summary>Returns this member's current view of the cluster.</summary>
    public Func<ClusterView> Cluster { get; init; } = () => ClusterView.Empty;

    /// <summary>The limits that this member announces.</summary>
    public MemberLimits? Limits { get; set; }

    /// <summary>Returns the upgraded connection, or the member's reason for rejecting it.</summary>
    /// <exception cref="IOException">No member responded.</exception>
    public async Task<DialResult> DialAsync(
        string peerUrl,
        NodeId to,
        PeerChannel channel,
        CancellationToken cancellationToken,
        ulong dialBackNonce = 0
    )
    {
        if (
            !Uri.TryCreate(peerUrl, UriKind.Absolute, out var url)
            || url.Scheme is not ("http" or "https" or "unix" or "unixs")
        )
            throw new IOException($"{peerUrl} is not a valid peer URL");
        var hello = new PeerHandshake(channel, clusterId, self, to, ownPeerUrls, Cluster().Incarnation, dialBackNonce)
        {
            FeatureLevel = Cluster().FeatureLevel,
            Limits = Limits,
        };
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(DialTimeout);
        try
        {
            return await UpgradeAsync(url, hello, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Report the timeout as an IOException. Callers would mistake an OperationCanceledException for their own
            // cancellation and stop retrying.
            throw new IOException($"no response within {DialTimeout.TotalSeconds} s");
        }
    }

    async Task<DialResult> UpgradeAsync(Uri url, PeerHandshake hello, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, TargetOf(url));
        foreach (var (name, value) in hello.Headers(Convert.ToBase64String(RandomNumberGenerator.GetBytes(16))))
            request.Headers.TryAddWithoutValidation(name, value);
        var (response, socket) = await tls.SendOnceAsync(url, request, cancellationToken);
        var reply = HandshakeResponse.Parse(name =>
            response.Headers.NonValidated.TryGetValues(name, out var values) ? values.ToString() : null
        );
        if (reply is not null && Cluster().Excludes(reply.Incarnation))
            reply = reply with { Result = HandshakeResult.FormerCluster };
        if (reply is { Result: HandshakeResult.Accepted, FeatureLevel: > FeatureLevels.Newest })
            reply = reply with { Result = HandshakeResult.UnsupportedVersion };
        // The stream owns the connection from here on.
        if (reply is { Result: HandshakeResult.Accepted } && response.StatusCode == HttpStatusCode.SwitchingProtocols)
            return new(await response.Content.ReadAsStreamAsync(CancellationToken.None), reply) { Socket = socket };
        using (response)
        {
            return reply is { Result: not HandshakeResult.Accepted }
                ? new(null, reply)
                : throw new NotUpgradedException(url, response.StatusCode);
        }
    }

    /// <summary>
    /// Returns the URL of the upgrade request. It uses a WebSocket scheme, so that the HTTP handler opens a tunnel
    /// through a forward proxy even for plaintext connections.
    /// </summary>
    static Uri TargetOf(Uri url)
    {
        var http = UnixSockets.HttpUrlOf(url);
        return new UriBuilder(http.Scheme == "https" ? "wss" : "ws", http.Host, http.Port, PeerHandshake.Path).Uri;
    }
}

/// <summary>
/// The exception that is thrown when an HTTP server other than a member responds at a peer URL and does not upgrade the
/// connection.
/// </summary>
sealed class NotUpgradedException(Uri url, HttpStatusCode status)
    : IOException($"an HTTP server at {url.OriginalString} responded with status {(int)status}; {AdviceFor(status)}")
{
    /// <summary>Whether a proxy reported that the member behind it is down, which is normal during a restart.</summary>
    public bool IsBackendDown => IsGatewayError(status);

    static bool IsGatewayError(HttpStatusCode status) =>
        status is HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;

    static string AdviceFor(HttpStatusCode status) =>
        IsGatewayError(status)
            ? "the proxy cannot reach the member behind it"
            : $"if it is a proxy, configure it to pass WebSocket upgrades for {PeerHandshake.Path} (HTTP/1.1 with the"
                + " Upgrade and Connection headers) or to forward TCP; otherwise correct the peer URL";
}
