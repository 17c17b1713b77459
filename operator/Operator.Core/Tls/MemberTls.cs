using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>TLS as a member's pod says it: Secrets mounted as folders, and the store's flags. The store reads the files
/// at every handshake, so what the kubelet brings later needs no restart.</summary>
static class MemberTls
{
    public static IEnumerable<string> Arguments(StoreCluster cluster)
    {
        foreach (var argument in ClientModes.Arguments(cluster.Spec.Tls.Client.Mode))
            yield return argument;
        var directory = Folder(TlsSide.Peer);
        yield return $"--peer-cert-file={directory}/{CertificateSecret.CertificateEntry}";
        yield return $"--peer-key-file={directory}/{CertificateSecret.KeyEntry}";
        yield return $"--peer-trusted-ca-file={directory}/{CertificateSecret.AuthorityEntry}";
        yield return "--peer-client-cert-auth";
        // The peer CA signs only for this cluster's members. A check of the source address would add nothing, and
        // would fail until DNS has a restarted pod's new address.
        yield return "--peer-skip-client-san-verification";
        // A cert-manager issuer may also sign for other workloads.
        if (cluster.Spec.Issuer(TlsSide.Peer).CertManager is not null)
            yield return $"--peer-cert-allowed-hostname={CertificateNames.OfPeers(cluster)}";
    }

    /// <summary>In every client mode: the backup agent needs the client side's certificate even in Plaintext.</summary>
    public static V1VolumeMount Mount(TlsSide side) => PodVolumes.ReadOnly(Volume(side), Folder(side));

    /// <summary>Of this member alone: where the operator signs, each has keys of its own.</summary>
    public static IEnumerable<V1Volume> Volumes(StoreClusterSpec spec, MemberName member) =>
        TlsSides
            .All.Where(side => spec.Issuer(side).Provided is null)
            .Select(side => Mounted(side, SecretNames.Member(member, side)));

    /// <summary>The same for all members. Another Secret's name is another template; other contents are not.</summary>
    public static IEnumerable<V1Volume> SharedVolumes(StoreClusterSpec spec) =>
        from side in TlsSides.All
        where spec.Issuer(side).Provided is not null
        select Mounted(side, spec.Issuer(side).Provided!.Member.Name);

    static V1Volume Mounted(TlsSide side, string secret) =>
        PodVolumes.Secret(
            Volume(side),
            secret,
            [CertificateSecret.CertificateEntry, CertificateSecret.KeyEntry, CertificateSecret.AuthorityEntry]
        );

    static string Volume(TlsSide side) => $"tls-{side.Word()}";

    public static string Folder(TlsSide side) => $"/etc/store/tls/{side.Word()}";
}
