using Microsoft.Extensions.Logging;
using Store.Client;
using Store.Config;
using Store.Discovery;
using Store.Node;
using Store.Node.Bootstrap;
using Store.Node.Configuration;

namespace Store.Startup;

/// <summary>Starts a node with the configured peer TLS, discovery and peer listener.</summary>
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
        return StoreNode.StartAsync(
            options with
            {
                MemberDiscovery = DiscoveryOf(options, time, logger),
            },
            dialer,
            node => PeerPort.OpenAsync(options, acceptor, node, logger, cancellationToken),
            time,
            logger,
            cancellationToken
        );
    }

    static MemberDiscovery? DiscoveryOf(ServerOptions options, TimeProvider time, ILogger logger)
    {
        // Without --initial-cluster, the list contains only this member.
        InitialMember Self() => options.InitialCluster.Single();
        return options.Discovery switch
        {
            DiscoveryOptions.Service service => new(FindsRunningClusters: false, token =>
                new DiscoveryService(
                    service,
                    Self(),
                    InitialMembership.FromOptions(options).Self,
                    time,
                    logger
                ).FindAsync(token)
            ),
            DiscoveryOptions.Srv srv => new(FindsRunningClusters: true, token =>
                new SrvDiscovery(srv, Self(), SrvResolver.FromSystemConfiguration()).FindAsync(token)
            ),
            _ => null,
        };
    }
}
