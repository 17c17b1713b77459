using System.CommandLine;
using Store.History.Cli.Links;
using Store.History.Connections;
using Store.Protocol;
using Store.Protocol.Replication;

namespace Store.History.Cli.Standby;

/// <summary>An invocation of a <c>store standby</c> command.</summary>
sealed record StandbyInvocation(ParseResult Parsed, HistoryConnection Connection) : Invocation(Parsed, Connection)
{
    public LinkClient Link => field ??= new(this, tenant: "");

    /// <summary>Returns the cluster's link.</summary>
    public static LinkStatus RequireLink(ReplicationStatus status) =>
        status.Cluster
        ?? throw new ConfigurationException(
            "this cluster has no source; run 'store standby follow' with the client URLs of the other cluster"
        );
}
