using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Store.Net;
using Store.Net.Dialing;
using Store.Raft;
using Store.State;
using Store.Telemetry.Throttling;

namespace Store.Node.Peers;

/// <param name="Stream">Null if the member rejected the connection.</param>
sealed record DialResult(Stream? Stream, HandshakeResponse Answer)
{
    /// <summary>The socket under the stream, if there is neither TLS nor a forward proxy in between.</summary>
    public Socket? Socket { get; init; }
}

/// <summary>Opens connections to other members and introduces this one. The caller retries.</summary>
sealed class PeerDialer(ulong clusterId, NodeId self, IReadOnlyList<string> ownPeerUrls, HttpDialer tls)
{
    /// <summary>20 ms to 3 s on average. A restarted member connects to its peers, which then redial at once (see
    /// <see cref="PeerLink.Wake"/>), so the long delays only matter after a network partition.</summary>
    public static readonly Backoff Redials = new(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(1.5), Jitter: 2);

    public static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(3);

    /// <summary>For reading frames from a dialed connection.</summary>
    public static readonly StreamPipeReaderOptions ReaderOptions = new(bufferSize: 64 << 10, leaveOpen: true);

    /// <summary>The cluster as this member knows it now.</summary>
    public Func<ClusterView> Cluster { get; init; } = () => ClusterView.Empty;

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
        var hello = new PeerHandshake(channel, clusterId, self, to, ownPeerUrls, Cluster().Incarnation, dialBackNonce);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(DialTimeout);
        try
        {
            return await UpgradeAsync(url, hello, limit.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Callers would take a cancellation for their own, and stop.
            throw new IOException($"no response within {DialTimeout.TotalSeconds} s");
        }
    }

    async Task<DialResult> UpgradeAsync(Uri url, PeerHandshake hello, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, TargetOf(url));
        foreach (var (name, value) in hello.Headers(Convert.ToBase64String(RandomNumberGenerator.GetBytes(16))))
            request.Headers.TryAddWithoutValidation(name, value);
        var (response, socket) = await tls.SendOnceAsync(url, request, cancellationToken);
        var answer = HandshakeResponse.Parse(name =>
            response.Headers.NonValidated.TryGetValues(name, out var values) ? values.ToString() : null
        );
        if (answer is not null && Cluster().FormerIncarnations.Contains(answer.Incarnation))
            answer = answer with { Result = HandshakeResult.FormerCluster };
        // The stream owns the connection from here on.
        if (answer is { Result: HandshakeResult.Accepted } && response.StatusCode == HttpStatusCode.SwitchingProtocols)
            return new(await response.Content.ReadAsStreamAsync(CancellationToken.None), answer) { Socket = socket };
        using (response)
        {
            return answer is { Result: not HandshakeResult.Accepted }
                ? new(null, answer)
                : throw new NotUpgradedException(url, response.StatusCode);
        }
    }

    /// <summary>With a WebSocket scheme, the handler tunnels through a forward proxy even without TLS.</summary>
    static Uri TargetOf(Uri url)
    {
        var http = UnixSockets.HttpUrlOf(url);
        return new UriBuilder(http.Scheme == "https" ? "wss" : "ws", http.Host, http.Port, PeerHandshake.Path).Uri;
    }
}

/// <summary>An HTTP server responded at a peer URL, and the connection was not upgraded by a member.</summary>
sealed class NotUpgradedException(Uri url, HttpStatusCode status)
    : IOException($"an HTTP server at {url.OriginalString} responded with status {(int)status}; {AdviceOn(status)}")
{
    /// <summary>A proxy reports that the member behind it is down, which is normal during a restart.</summary>
    public bool IsBackendDown => IsGatewayError(status);

    static bool IsGatewayError(HttpStatusCode status) =>
        status is HttpStatusCode.BadGateway or HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout;

    static string AdviceOn(HttpStatusCode status) =>
        IsGatewayError(status)
            ? "the proxy cannot reach the member behind it"
            : $"if it is a proxy, configure it to pass WebSocket upgrades for {PeerHandshake.Path} (HTTP/1.1 with the"
                + " Upgrade and Connection headers) or to forward TCP; otherwise correct the peer URL";
}
