using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Store.Protocol;
using Store.Raft;
using Store.Telemetry.Throttling;

namespace Store.Node.Peers;

/// <summary>
/// Implements the server side of the peer protocol. It validates the <see cref="PeerHandshake"/>, upgrades the
/// connection, and serves its frames directly on Kestrel's pipes.
/// </summary>
sealed class PeerServer(PeerNetwork network, ILogger logger)
{
    static readonly byte[] NotAnUpgrade =
        "this path is for cluster members; a proxy must pass WebSocket upgrades and all request headers\n"u8.ToArray();

    readonly Lock gate = new();
    readonly HashSet<(NodeId From, PeerChannel Channel, string Reason)> rejectionsLogged = [];
    readonly TokenBucket rejections = TokenBucket.ForLogLines(TimeProvider.System);

    /// <summary>Returns whether the exception is an expected way for a peer connection to close.</summary>
    public static bool IsConnectionClosure(Exception exception) =>
        exception
            is IOException
                or SocketException
                or InvalidDataException
                or OperationCanceledException
                or ObjectDisposedException;

    /// <summary>Handles a request for <see cref="PeerHandshake.Path"/>. Completes when the connection closes.</summary>
    public async Task ServeAsync(HttpContext http)
    {
        var headers = http.Request.Headers;
        var upgrade = http.Features.GetRequiredFeature<IHttpUpgradeFeature>();
        if (!upgrade.IsUpgradableRequest || PeerHandshake.Parse(name => headers[name]) is not { } hello)
        {
            http.Response.StatusCode = upgrade.IsUpgradableRequest
                ? StatusCodes.Status400BadRequest
                : StatusCodes.Status426UpgradeRequired;
            http.Response.ContentType = "text/plain; charset=utf-8";
            http.Response.ContentLength = NotAnUpgrade.Length;
            await http.Response.Body.WriteAsync(NotAnUpgrade, http.RequestAborted);
            return;
        }
        var rejection =
            headers[PeerHeaders.Protocol] == PeerHandshake.Protocol ? Check(hello) : HandshakeResult.UnsupportedVersion;
        var response = new HandshakeResponse(rejection, network.ClusterId, network.Self, network.Cluster.Incarnation)
        {
            FeatureLevel = network.Cluster.FeatureLevel,
            Limits = network.Limits,
        };
        foreach (var (name, value) in response.Headers(headers[PeerHeaders.Key].ToString()))
            http.Response.Headers[name] = value;
        if (rejection != HandshakeResult.Accepted)
        {
            http.Response.StatusCode = StatusCodes.Status412PreconditionFailed;
            LogRejection(hello, rejection);
            return;
        }
        try
        {
            await upgrade.UpgradeAsync();
            await ServeUpgradedAsync(http, hello);
        }
        catch (Exception e) when (IsConnectionClosure(e))
        {
            network.ConnectionClosed(hello.From, e);
            http.Abort();
        }
    }

    async Task ServeUpgradedAsync(HttpContext http, PeerHandshake hello)
    {
        // Use the transport directly, because the stream returned by the upgrade would copy every message once more.
        var transport = http.Features.GetRequiredFeature<IConnectionTransportFeature>().Transport;
        await using var stream = new AcceptedStream(transport);
        if (hello.DialBackNonce != 0)
        {
            if (network.DialBacks.TryComplete(hello, stream))
                await stream.Disposed;
            http.Abort();
            return;
        }
        var link = network.OnPeerDialed(hello.From, hello.PeerUrls);
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(
            http.RequestAborted,
            link?.Stopping ?? CancellationToken.None
        );
        if (hello.Channel != PeerChannel.Messages)
        {
            await network.ServeChannel(hello.From, hello.Channel, transport.Input, transport.Output, closed.Token);
            await closed.CancelAsync();
            return;
        }
        if (link is not null)
            network.LimitsAnnounced(hello.From, hello.Limits);
        InlineCompletions.Enable(http.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket);
        var certificate = http.Connection.ClientCertificate;
        using var connection = new PeerConnection(network, hello.From, transport.Input, stream);
        await (
            link?.ServeAcceptedAsync(connection, url => network.Tls.Authenticates(certificate, url), closed.Token)
            ?? connection.RunAsync(() => { }, closed.Token)
        );
    }

    HandshakeResult Check(PeerHandshake hello)
    {
        if (hello.ClusterId != network.ClusterId)
            return HandshakeResult.ClusterIdMismatch;
        if (hello.To != network.Self || hello.From == network.Self || hello.From.IsNone)
            return HandshakeResult.UnknownMember;
        if (network.Cluster.Removed.Contains(hello.From))
            return HandshakeResult.RemovedMember;
        if (network.Cluster.Excludes(hello.Incarnation))
            return HandshakeResult.FormerCluster;
        if (hello.FeatureLevel > FeatureLevels.Newest)
            return HandshakeResult.UnsupportedVersion;
        return network.IsOnlyMember ? HandshakeResult.UnknownMember : HandshakeResult.Accepted;
    }

    void LogRejection(PeerHandshake hello, HandshakeResult rejection)
    {
        var reason = rejection switch
        {
            HandshakeResult.ClusterIdMismatch =>
                $"cluster ID mismatch: the peer belongs to cluster {hello.ClusterId:x}, but this member belongs to"
                    + $" {network.ClusterId:x}",
            HandshakeResult.UnknownMember when hello.To == network.Self =>
                "unknown member: this member is the only member of its cluster",
            HandshakeResult.UnknownMember =>
                $"unknown member: the peer expected member {hello.To}, but this member is {network.Self}",
            HandshakeResult.RemovedMember => "removed member",
            HandshakeResult.FormerCluster when network.Cluster.IsOtherRestore(hello.Incarnation) =>
                PeerNetwork.OtherRestoreMessage,
            HandshakeResult.FormerCluster => $"the peer {PeerNetwork.PreRestoreDataMessage}",
            _ => PeerNetwork.DescribeUnsupported(hello.FeatureLevel),
        };
        int suppressed;
        lock (gate)
        {
            // Untrusted callers can invent member IDs, so both the set of logged rejections and the log rate are
            // bounded.
            if (rejectionsLogged.Count > 1_000)
                rejectionsLogged.Clear();
            var rejected = (hello.From, hello.Channel, reason);
            if (!rejectionsLogged.Add(rejected))
                return;
            if (!rejections.TryAcquire(out suppressed))
            {
                // Logging is rate-limited, so do not record this rejection as logged. A legitimate member retries, and
                // its rejection is logged on a later attempt.
                rejectionsLogged.Remove(rejected);
                return;
            }
        }
        PeerLog.PeerConnectionRejected(logger, hello.From.ToString(), reason, suppressed);
        if (rejection == HandshakeResult.UnknownMember && IsMemberExpectingAnother(hello))
            PeerLog.MemberIdMismatch(logger, $"{network.Self}", $"{hello.To}", $"{hello.From}", $"{hello.ClusterId:x}");
    }

    bool IsMemberExpectingAnother(PeerHandshake hello) =>
        hello.To != network.Self && hello.From != network.Self && network.Cluster.Members.ContainsKey(hello.From);
}
