using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Store.State.Membership;

/// <summary>Determines the <see cref="ClusterView.Incarnation"/> that a cluster should have.</summary>
/// <remarks>
/// Suppose that Velero copies a cluster and its volumes from the Kubernetes namespace "shop" to the namespace "trial".
/// The copy inherits the incarnation ID and would write its backups to the original cluster's directory. The leader of
/// the copy detects this situation and assigns a new incarnation ID, because the Raft log still contains peer URLs such
/// as http://orders-2-0.orders-peers.shop.svc:2380. The low 32 bits of the new ID are derived from the namespace, so
/// later leaders can see that the ID has already been changed.
/// </remarks>
static class IncarnationRule
{
    /// <summary>Returns the incarnation that the cluster should have.</summary>
    /// <param name="random">The value to use if the cluster has no incarnation yet.</param>
    /// <param name="namespace">The namespace in which this member runs, or empty outside Kubernetes.</param>
    public static ulong Next(ClusterView cluster, ulong random, string @namespace) =>
        cluster.Incarnation == 0 ? random
        : @namespace.Length > 0
        && cluster.Members.Values.Any(member => member.PeerUrls.Any(url => IsInOtherNamespace(url, @namespace)))
            ? (cluster.Incarnation & 0xFFFF_FFFF_0000_0000) | NamespaceHash(@namespace)
        : cluster.Incarnation;

    /// <summary>
    /// Returns whether a URL refers to another namespace. Only the DNS names of pods behind a headless Service are
    /// recognized.
    /// </summary>
    static bool IsInOtherNamespace(string url, string @namespace) =>
        Uri.TryCreate(url, UriKind.Absolute, out var address)
        && address.Host.Split('.') is [_, _, var other, "svc", ..]
        && !other.Equals(@namespace, StringComparison.OrdinalIgnoreCase);

    static uint NamespaceHash(string @namespace) =>
        BinaryPrimitives.ReadUInt32BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(@namespace)));
}
