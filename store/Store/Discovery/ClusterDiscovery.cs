using System.Collections.Immutable;
using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Store.Node.Bootstrap;
using Store.Node.Configuration;

namespace Store.Discovery;

/// <summary>Finds the members of a new cluster when --initial-cluster does not list them.</summary>
static class ClusterDiscovery
{
    /// <summary>In name order.</summary>
    /// <exception cref="BootException">It cannot be found out.</exception>
    public static Task<ImmutableArray<InitialMember>> FindAsync(
        DiscoveryOptions discovery,
        NodeOptions options,
        TimeProvider time,
        ILogger logger,
        CancellationToken cancellationToken
    )
    {
        // Without --initial-cluster a member knows of itself alone.
        var self = options.InitialCluster.Single();
        return discovery switch
        {
            DiscoveryOptions.Service service => new DiscoveryService(
                service,
                self,
                InitialMembership.Of(options).Self,
                time,
                logger
            ).FindAsync(cancellationToken),
            DiscoveryOptions.Srv srv => new SrvDiscovery(srv, self, SrvResolver.OfSystem()).FindAsync(
                cancellationToken
            ),
            _ => throw new UnreachableException(),
        };
    }
}
