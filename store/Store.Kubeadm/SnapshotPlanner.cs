using Store.Config;
using Store.Migrate;
using Store.Node.Bootstrap;
using Store.State.EtcdFormat;
using Store.Storage.Import;

namespace Store.Kubeadm;

/// <summary>The user's request to start etcd on a snapshot instead of the current data.</summary>
/// <param name="InitialCluster">All members of the new cluster, in the syntax of etcd's flag.</param>
sealed record SnapshotRequest(string File, string InitialCluster);

/// <summary>Describes how etcdutl restores a snapshot. Only the file's path can differ between nodes.</summary>
/// <param name="Token">
/// Derived from the content, so that members that were restored from different files reject each other.
/// </param>
sealed record SnapshotPlan(string File, string Token, ulong ClusterId, long BumpRevision);

/// <summary>Plans a rollback from a snapshot, without a running member or API server.</summary>
static class SnapshotPlanner
{
    /// <summary>Verifies the file, and returns its plan and the nodes of the new cluster.</summary>
    public static (SnapshotPlan Snapshot, IReadOnlyList<ControlPlaneNode> Nodes) Plan(
        SnapshotRequest request,
        EtcdManifest manifest
    )
    {
        using var snapshot = SnapshotArchive.Open(request.File, HashCheck.Required);
        var status = snapshot.Status();
        var token = $"rollback-{status.Revision}-{status.Hash:x8}";
        var (clusterId, _, members) = InitialMembership.FromOptions(
            CommandLine.Read([
                $"--name={manifest.Name}",
                $"--initial-advertise-peer-urls={manifest.PeerUrl}",
                $"--initial-cluster={request.InitialCluster}",
                $"--initial-cluster-token={token}",
            ])
        );
        if (members.FirstOrDefault(member => member.PeerUrls.Length > 1) is { } several)
            throw new MigrationException($"--initial-cluster must contain only one peer URL for {several.Name}");
        // etcdutl adds to the revision of the last row, which is below the compacted revision of an exported file.
        var bump =
            Math.Max(0, BackendRows.CompactedRevision(snapshot.Read) - status.Revision)
            + RestoreOptions.Default.BumpRevision;
        var nodes = members.Select(member =>
            member.Name == manifest.Name ? manifest.Node : manifest.NodeAt(member.Name, member.PeerUrls[0])
        );
        return (
            new SnapshotPlan(Path.GetFullPath(request.File), token, clusterId, bump),
            [.. nodes.OrderBy(node => node.Name, StringComparer.Ordinal)]
        );
    }
}
