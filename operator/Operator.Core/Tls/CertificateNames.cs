using System.Security.Cryptography;
using System.Text;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>The subjects and subject alternative names of a cluster's certificates.</summary>
public static class CertificateNames
{
    /// <summary>In the certificates of all members of one cluster and in no others: where an authority signs for
    /// several clusters, members know their own by it.</summary>
    public static string OfPeers(StoreCluster cluster) =>
        $"{Names.PeerService(cluster.Metadata.Name)}.{cluster.Metadata.NamespaceProperty}.svc";

    /// <summary>The user that a client's certificate names. An authority that signs for several clusters must not make
    /// one's user another's.</summary>
    /// <param name="name">Good where the authority is this cluster's alone.</param>
    internal static string User(StoreCluster cluster, string name, bool isOperator)
    {
        if (
            cluster.Spec.Issuer(TlsSide.Client).CertManager?.IssuerRef is not { } issuer
            || (issuer.Kind == "Issuer" && !isOperator)
        )
            return name;
        var own = isOperator
            ? $"{name}.{cluster.Metadata.Name}.{cluster.Metadata.NamespaceProperty}"
            : $"{name}.{cluster.Metadata.NamespaceProperty}";
        // X.509 has room for 64 characters.
        if (own.Length <= 64)
            return own;
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(own)));
        return $"{name[..Math.Min(name.Length, 47)]}.{hash[..16]}";
    }

    internal static string ClientUser(StoreCluster cluster) =>
        User(cluster, $"{cluster.Metadata.Name}-client", isOperator: false);

    /// <summary>Every name that somebody may dial a member by. The domain is cluster.local nearly everywhere; where it
    /// is not, the shorter names do.</summary>
    public static IReadOnlyList<string> Of(ClusterView view, MemberName member, TlsSide side)
    {
        var (cluster, name, space) = (view.Cluster, view.Name, view.Namespace);
        var host = member.Host(space);
        if (side == TlsSide.Peer)
            return
            [
                host,
                $"{host}.cluster.local",
                "localhost",
                "127.0.0.1",
                .. cluster.Spec.Issuer(side).CertManager is null ? Array.Empty<string>() : [OfPeers(cluster)],
            ];
        var service = Names.ClientService(name);
        return
        [
            .. new[]
            {
                host,
                $"{host}.cluster.local",
                $"{member.Pod}.{Names.PeerService(name)}",
                service,
                $"{service}.{space}",
                $"{service}.{space}.svc",
                $"{service}.{space}.svc.cluster.local",
                "localhost",
                "127.0.0.1",
            }
                .Concat(Added(view, member).Where(added => Objection(view, added) is null))
                .Distinct(StringComparer.Ordinal),
        ];
    }

    /// <summary>The first of the names that clients are to dial a member by and that its certificate does not have, and
    /// why; null when it has all.</summary>
    internal static string? LeftOut(ClusterView view, MemberName member) =>
        Added(view, member)
            .Select(name =>
                Objection(view, name) is { } objection
                    ? $"the certificate of {member} is not for {name}, which {objection}"
                    : null
            )
            .FirstOrDefault(said => said is not null);

    /// <summary>Null for what the cluster's certificates have already. Clients dial by it, and a Service may lose its
    /// address for a moment.</summary>
    static string? Objection(ClusterView view, string name) =>
        view.Tls.Certificates.Any(certificate =>
            view.Owns(certificate)
            && (
                certificate.Spec.DnsNames?.Contains(name) == true
                || certificate.Spec.IpAddresses?.Contains(name) == true
            )
        )
            ? null
            : view.Platform.Objection(view, name);

    /// <summary>As the spec has them, and the load balancer: some clouds give it whatever name an annotation
    /// says.</summary>
    static IEnumerable<string> Added(ClusterView view, MemberName member) =>
        [
            .. view.Spec.Tls.ExtraSans ?? [],
            .. member.ExternalAddress(view.Cluster) is { } address ? new[] { address } : [],
        ];
}
