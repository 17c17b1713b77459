using System.Net.Sockets;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Store.Raft;
using Store.Telemetry.Throttling;

namespace Store.Node.Peers;

/// <summary>
/// The accepting side of the peer protocol: checks the <see cref="PeerHandshake"/>, upgrades the connection, and serves
/// its frames directly on Kestrel's pipes.
/// </summary>
sealed class PeerServer(PeerNetwork network, ILogger logger)
{
    static readonly byte[] NotAnUpgrade =
        "this path is for cluster members; a proxy must pass WebSocket upgrades and all request headers\n"u8.ToArray();

    readonly Lock gate = new();
    readonly HashSet<(NodeId From, PeerChannel Channel, string Reason)> refusalsLogged = [];
    readonly TokenBucket refusals = TokenBucket.ForLogLines(TimeProvider.System);

    /// <summary>Whether the exception is a normal way for a peer connection to end.</summary>
    public static bool EndsConnection(Exception exception) =>
        exception
            is IOException
                or SocketException
                or InvalidDataException
                or OperationCanceledException
                or ObjectDisposedException;

    /// <summary>Handles a request for <see cref="PeerHandshake.Path"/>. Completes when the connection ends.</summary>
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
        var refusal =
            headers[PeerHeaders.Protocol] == PeerHandshake.Protocol ? Check(hello) : HandshakeResult.UnsupportedVersion;
        var answer = new HandshakeResponse(refusal, network.ClusterId, network.Self, network.Cluster.Incarnation);
        foreach (var (name, value) in answer.Headers(headers[PeerHeaders.Key].ToString()))
            http.Response.Headers[name] = value;
        if (refusal != HandshakeResult.Accepted)
        {
            http.Response.StatusCode = StatusCodes.Status412PreconditionFailed;
            LogRejection(hello, refusal);
            return;
        }
        try
        {
            await upgrade.UpgradeAsync();
            await ServeUpgradedAsync(http, hello);
        }
        catch (Exception e) when (EndsConnection(e))
        {
            network.ConnectionEnded(hello.From, e);
            http.Abort();
        }
    }

    async Task ServeUpgradedAsync(HttpContext http, PeerHandshake hello)
    {
        // The stream that the upgrade returns would add a copy of every message.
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
        if (network.Cluster.FormerIncarnations.Contains(hello.Incarnation))
            return HandshakeResult.FormerCluster;
        return network.IsAlone ? HandshakeResult.UnknownMember : HandshakeResult.Accepted;
    }

    void LogRejection(PeerHandshake hello, HandshakeResult refusal)
    {
        var reason = refusal switch
        {
            HandshakeResult.ClusterIdMismatch =>
                $"cluster ID mismatch: it belongs to cluster {hello.ClusterId:x}, this member to {network.ClusterId:x}",
            HandshakeResult.UnknownMember => $"unknown member: it looks for {hello.To}, this is {network.Self}",
            HandshakeResult.RemovedMember => "removed member",
            HandshakeResult.FormerCluster => $"it {PeerNetwork.FormerData}",
            _ => "it speaks another version of the peer protocol",
        };
        int suppressed;
        lock (gate)
        {
            // Strangers can make up ids: the memory of whom was told what is bounded, and so are the lines.
            if (refusalsLogged.Count > 1_000)
                refusalsLogged.Clear();
            var refused = (hello.From, hello.Channel, reason);
            if (!refusalsLogged.Add(refused))
                return;
            if (!refusals.TryAcquire(out suppressed))
            {
                // A member of ours comes again, and is told of then.
                refusalsLogged.Remove(refused);
                return;
            }
        }
        PeerLog.PeerTurnedAway(logger, hello.From.ToString(), reason, suppressed);
    }
}
