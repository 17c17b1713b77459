using System.CommandLine;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Links;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.Cli.Standby;

/// <summary>An invocation of a <c>store standby</c> command.</summary>
sealed record StandbyInvocation(ParseResult Parsed, MemberConnection Connection) : Invocation(Parsed, Connection)
{
    public LinkClient Link => field ??= new(this, tenant: "");

    /// <summary>Returns the cluster's link.</summary>
    public static LinkStatus RequireLink(ReplicationStatus status) =>
        status.Cluster
        ?? throw new ConfigurationException(
            "this cluster has no source; run 'store standby follow' with the client URLs of the other cluster"
        );
}
