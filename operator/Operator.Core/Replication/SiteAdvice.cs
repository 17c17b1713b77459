using Operator.Api;

namespace Operator.Core.Replication;

/// <summary>Describes what restoring or rebuilding a cluster means for its standbys or its source.</summary>
static class SiteAdvice
{
    /// <summary>Returns the sentences to append to a plan, or an empty string if there are no standbys.</summary>
    public static string BeforeRepair(StoreCluster cluster) =>
        StandbysOf(cluster) is { } sites
            ? $". The standby at site {sites} keeps the writes that this cluster loses, so promote it instead if you"
                + " need them. Otherwise, it stops replicating until you set its spec.replication.rejoin. This cluster"
                + " serves only after it has reached every site"
            : "";

    /// <summary>Returns the sentence to append to a quorum loss, or an empty string without replication.</summary>
    public static string AfterQuorumLoss(StoreCluster cluster)
    {
        if (cluster is { Status.Replication.Shadow: not null, Spec.Shadow.SwitchOver: false })
            return ". If etcd is intact, you can create a new shadow instead, and keep the backups of this one";
        return StandbysOf(cluster) is { } sites
            ? $". The standby at site {sites} may have newer data than a survivor or a backup, so consider a failover"
            : "";
    }

    /// <summary>Returns the sentence to append to a result, or an empty string if there are no standbys.</summary>
    public static string AfterRepair(StoreCluster cluster) =>
        StandbysOf(cluster) is { } sites
            ? $". If site {sites} reports Diverged, set its spec.replication.rejoin to copy this cluster again"
            : "";

    static string? StandbysOf(StoreCluster cluster) =>
        cluster is { IsPrimary: true, Spec.Replication: { Sites: { } sites, Site: var own } }
            ? string.Join(" or ", sites.Select(site => site.Name).Where(name => name != own))
            : null;
}
