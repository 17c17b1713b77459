using Microsoft.Extensions.Logging;

namespace Store.Server;

/// <summary>Starts a node with the peer TLS, discovery and peer port that the flags describe.</summary>
static class NodeStartup
{
    public static Task<StoreNode> StartAsync(
        ServerOptions options,
        TimeProvider time,
        ILogger logger,
        CancellationToken cancellationToken
    )
    {
        var tls = PeerTls.Open(options, time, logger);
        PeerPort.RequireFree(options);
        var discovery = options.Discovery is null
            ? null
            : new MemberDiscovery(options.Discovery is DiscoveryOptions.Srv, token =>
                Discovery.FindAsync(options, time, logger, token)
            );
        return StoreNode.StartAsync(
            options with
            {
                MemberDiscovery = discovery,
            },
            tls.Dialing,
            async node => await PeerPort.OpenAsync(options, tls.Listening, node, logger, cancellationToken),
            time,
            logger,
            cancellationToken
        );
    }
}
