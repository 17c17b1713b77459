using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>
/// Provides the TLS configuration of a member's pod: the mounted Secrets and the store's flags. The store reads the
/// files at every handshake, so updated certificates require no restart.
/// </summary>
static class MemberTls
{
    public static IEnumerable<string> Arguments(StoreCluster cluster)
    {
        foreach (var argument in ClientModes.Arguments(cluster.Spec.Tls.Client.Mode))
            yield return argument;
        var directory = DirectoryPath(TlsSide.Peer);
        yield return $"--peer-cert-file={directory}/{CertificateSecret.CertificateEntry}";
        yield return $"--peer-key-file={directory}/{CertificateSecret.KeyEntry}";
        yield return $"--peer-trusted-ca-file={directory}/{CertificateSecret.CAEntry}";
        yield return "--peer-client-cert-auth";
        // The peer CA signs certificates only for this cluster's members, so checking the source address would add no
        // security. The check would also fail after a pod restart until DNS returns the pod's new address.
        yield return "--peer-skip-client-san-verification";
        // A cert-manager issuer may also sign certificates for other workloads.
        if (cluster.Spec.Issuer(TlsSide.Peer).CertManager is not null)
            yield return $"--peer-cert-allowed-hostname={CertificateNames.SharedPeerName(cluster)}";
    }

    /// <summary>
    /// Returns the volume mount for the client or peer certificate. The mount is present in every client TLS mode,
    /// because the backup agent needs the client-side certificate even in Plaintext mode.
    /// </summary>
    public static V1VolumeMount Mount(TlsSide side) => PodVolumes.ReadOnly(Volume(side), DirectoryPath(side));

    /// <summary>Returns a member's volumes. The operator maintains their Secrets, whatever the issuer.</summary>
    public static IEnumerable<V1Volume> Volumes(MemberName member) =>
        TlsSides.All.Select(side => Mounted(side, SecretNames.Member(member, side)));

    static V1Volume Mounted(TlsSide side, string secret) =>
        PodVolumes.Secret(
            Volume(side),
            secret,
            [CertificateSecret.CertificateEntry, CertificateSecret.KeyEntry, CertificateSecret.CAEntry]
        );

    static string Volume(TlsSide side) => $"tls-{side.ToName()}";

    public static string DirectoryPath(TlsSide side) => $"/etc/store/tls/{side.ToName()}";
}
