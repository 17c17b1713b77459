using Microsoft.Extensions.Logging;
using Store.Config;
using Store.Discovery;
using Store.Node;
using Store.Node.Configuration;

namespace Store.Startup;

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
        var (acceptor, dialer) = TlsStartup.ForPeers(options, time, logger);
        PeerPort.RequireFree(options);
        var discovery = options.Discovery is null
            ? null
            : new MemberDiscovery(options.Discovery is DiscoveryOptions.Srv, token =>
                ClusterDiscovery.FindAsync(options.Discovery, options, time, logger, token)
            );
        return StoreNode.StartAsync(
            options with
            {
                MemberDiscovery = discovery,
            },
            dialer,
            async node => await PeerPort.OpenAsync(options, acceptor, node, logger, cancellationToken),
            time,
            logger,
            cancellationToken
        );
    }
}
