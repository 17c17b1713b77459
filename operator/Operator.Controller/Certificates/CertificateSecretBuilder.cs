using k8s.Models;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Controller.Certificates;

/// <summary>Builds the Secrets, with new keys and certificates, that the planner requests.</summary>
static class CertificateSecretBuilder
{
    /// <summary>A new authority, alone or beside the one that it is to replace.</summary>
    public static V1Secret Authority(ClusterView view, CreateCA mint)
    {
        var name = $"{view.Namespace}/{view.Name} {mint.Side.Word()} CA";
        var made = CertificateSigner.Authority(name, Lifetime.OfAuthority(view.Spec, mint.Side), view.ObservedAt);
        var authority = mint.Beside is { } beside
            ? beside with
            {
                Next = made,
            }
            : new CertificateAuthority(made, Next: null, Previous: null);
        return authority.Secret(view.Cluster, mint.Side, mint.Version);
    }

    public static V1Secret Leaf(ClusterView view, IssueCertificate issue)
    {
        var wanted = issue.Wanted;
        var (pem, key) = CertificateSigner.Leaf(
            issue.Signer,
            wanted.CommonName,
            wanted.Names,
            Lifetime.OfLeaf(view.Spec, wanted.Side),
            view.ObservedAt
        );
        return CertificateSecret.OfLeaf(view.Cluster, wanted.Secret, pem, key, issue.Bundle, view.ObservedAt);
    }
}
