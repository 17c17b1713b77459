using Microsoft.Extensions.Logging;
using Store.Api.Auth;
using Store.Config;
using Store.Net.Connections;
using Store.Node.Configuration;
using Store.Node.Loop;
using Store.Protocol;
using Store.Protocol.Replication;
using Store.Replication.Access;
using Store.Rpc.Security;
using Store.State.Views;

namespace Store.Startup;

/// <summary>Keeps the ports of a shadow, a standby or a migrated member from being more open than its source.</summary>
static class CopyAccess
{
    /// <summary>Starts the gate of the client ports. Returns <c>null</c> if the member needs none.</summary>
    public static CopyGate? StartGate(ServerOptions options, INode node, ILogger logger, CancellationToken stopping)
    {
        var file = new SourceAccessFile(options.DataDirectory);
        // The migration is over once the administrator has decided, so the flags of later starts are not questioned.
        var hasDecided = options.ClientTls.RequiresClientCertificate || options.AllowsUnauthenticatedClients;
        if (hasDecided && file.Read().Certificate == CertificateRule.Inherited)
            file.Write(SourceAccess.Unknown);
        var mayBeCopy =
            options.Shadow is not null
            || options.Sites is not null
            || node.View.Replication.Cluster is not null
            || file.Read() != SourceAccess.Unknown;
        if (options.AllowsUnauthenticatedClients || !mayBeCopy)
            return null;
        var monitor = new SourceAccessMonitor(
            node,
            new(options.Shadow, options.Sites, options.ReplicationCredentials),
            file,
            options.HasOpenListener,
            TimeProvider.System,
            logger
        );
        var gate = new CopyGate(
            () => monitor.Restriction,
            TrustedUsers(options),
            requiresAuth: options.AuthRequirement is not null
        );
        _ = monitor.RunAsync(gate.EndStreams, stopping);
        return gate;
    }

    /// <summary>The socket remains after the shadow has replaced etcd, because its backup agent may use it.</summary>
    public static bool HasOwnerSocket(ServerOptions options, StateView view) =>
        options.Shadow is not null || view.Replication.Epochs is [{ Cause: EpochCause.Shadow }, ..];

    /// <summary>
    /// Rejects a new shadow of a protected etcd if other hosts could read its data as peers. An existing one only logs
    /// a warning, for the reason that <see cref="PeerSecurityCheck"/> gives.
    /// </summary>
    /// <exception cref="ConfigurationException">The peer ports are not secured.</exception>
    public static void RequireSecurePeers(ServerOptions options)
    {
        if (
            options is { Shadow.HasCredentials: true, InitialClusterState: InitialClusterState.New }
            && (options.InitialCluster.Length > 1 || options.Discovery is not null)
            && options.UnauthenticatedPeerUrl is { } url
            && !Directory.Exists(Path.Combine(options.DataDirectory, "member"))
        )
            throw new ConfigurationException($"etcd requires credentials, but {PeerSecurityCheck.Describe(url)}");
    }

    /// <summary>A peer gets all data, so the loopback address of a protected shadow is closed to other users.</summary>
    public static bool AdmitsPeer(ServerOptions options, StateView view, ConnectionOrigin origin) =>
        origin is { IsVerified: true } or { IsLocal: false }
        || options is { Shadow: null } or { AllowsUnauthenticatedPeers: true }
        || view.Replication.HasReplacedEtcd
        || !(options.Shadow.HasCredentials || view.Auth.Enabled)
        || TrustedUsers(options).Contains(origin.User);

    static LocalUsers TrustedUsers(ServerOptions options) =>
        new(options.TrustedLocalUsers, isInPod: options.PeerNamespace.Length > 0);
}
