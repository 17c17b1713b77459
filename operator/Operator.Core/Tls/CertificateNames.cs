using System.Security.Cryptography;
using System.Text;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>The subjects and subject alternative names of a cluster's certificates.</summary>
public static class CertificateNames
{
    /// <summary>
    /// Returns the name that all member certificates of this cluster share. No other certificate contains this name. If
    /// one CA signs certificates for several clusters, members use the name to recognize their peers.
    /// </summary>
    public static string SharedPeerName(StoreCluster cluster) =>
        $"{Names.PeerService(cluster.Metadata.Name)}.{cluster.Metadata.NamespaceProperty}.svc";

    /// <summary>
    /// Returns the user name for a client certificate. If the CA signs for several clusters, the name is qualified so
    /// that a user of one cluster is not valid in another.
    /// </summary>
    /// <param name="name">The unqualified name, which is used if the CA is exclusive to this cluster.</param>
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
        // X.509 limits the common name to 64 characters.
        if (own.Length <= 64)
            return own;
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(own)));
        return $"{name[..Math.Min(name.Length, 47)]}.{hash[..16]}";
    }

    internal static string ClientUser(StoreCluster cluster) =>
        User(cluster, $"{cluster.Metadata.Name}-client", isOperator: false);

    /// <summary>Returns every name that a client or peer may use to connect to a member.</summary>
    public static IReadOnlyList<string> ForMember(ClusterView view, MemberName member, TlsSide side)
    {
        var cluster = view.Cluster;
        var name = view.Name;
        var ns = view.Namespace;
        var host = member.Host(ns);
        var domain = view.Platform.ClusterDomain;
        if (side == TlsSide.Peer)
            return
            [
                host,
                $"{host}.{domain}",
                "localhost",
                "127.0.0.1",
                .. cluster.Spec.Issuer(side).CertManager is null ? Array.Empty<string>() : [SharedPeerName(cluster)],
            ];
        var service = Names.ClientService(name);
        return
        [
            .. new[]
            {
                host,
                $"{host}.{domain}",
                $"{member.Pod}.{Names.PeerService(name)}",
                service,
                $"{service}.{ns}",
                $"{service}.{ns}.svc",
                $"{service}.{ns}.svc.{domain}",
                "localhost",
                "127.0.0.1",
            }
                .Concat(AdditionalNames(view, member).Where(added => CheckName(view, added) is null))
                .Distinct(StringComparer.Ordinal),
        ];
    }

    /// <summary>
    /// Describes the first requested name that was omitted from the member's certificate, including the reason. Returns
    /// <c>null</c> if no name was omitted.
    /// </summary>
    internal static string? DescribeOmittedName(ClusterView view, MemberName member) =>
        AdditionalNames(view, member)
            .Select(name =>
                CheckName(view, name) is { } violation
                    ? $"the certificate of {member} does not include {name}, which {violation}"
                    : null
            )
            .FirstOrDefault(message => message is not null);

    /// <summary>
    /// Returns why a name is not allowed. Names that the cluster's certificates already contain are always allowed,
    /// because clients use them and a Service can briefly lose its address.
    /// </summary>
    static string? CheckName(ClusterView view, string name) =>
        view.Tls.Certificates.Any(certificate =>
            view.Owns(certificate)
            && (
                certificate.Spec.DnsNames?.Contains(name) == true
                || certificate.Spec.IpAddresses?.Contains(name) == true
            )
        )
            ? null
            : view.Platform.CheckName(view, name);

    /// <summary>
    /// Returns the extra names from the spec and the load balancer's address. Both are untrusted input, because some
    /// cloud providers read the address from an annotation.
    /// </summary>
    static IEnumerable<string> AdditionalNames(ClusterView view, MemberName member) =>
        [
            .. view.Spec.Tls.ExtraSans ?? [],
            .. member.ExternalAddress(view.Cluster) is { } address ? new[] { address } : [],
        ];
}
