using System.Security.Cryptography;
using k8s.Models;
using Operator.Core.Model;
using Operator.Core.Tenants;
using Operator.Core.Tls;

namespace Operator.Controller.Certificates;

/// <summary>Builds the Secrets with new keys and certificates that the planner requests.</summary>
static class CertificateSecretBuilder
{
    /// <summary>
    /// Builds the Secret for a new CA. During a CA rotation, the Secret also keeps the CA that is being replaced.
    /// </summary>
    public static V1Secret BuildCA(ClusterView view, CreateCA step)
    {
        var name = $"{view.Namespace}/{view.Name} {step.Side.ToName()} CA";
        var certificate = CertificateSigner.CreateCA(name, Lifetime.ForCA(view.Spec, step.Side), view.ObservedAt);
        var ca = step.Existing is { } existing
            ? existing with
            {
                Next = certificate,
            }
            : new CertificateAuthority(certificate, Next: null, Previous: null);
        return ca.Secret(view.Cluster, step.Side, step.Version);
    }

    public static V1Secret BuildLeaf(ClusterView view, IssueCertificate issue)
    {
        var desired = issue.Desired;
        var (pem, key) = CertificateSigner.CreateLeaf(
            issue.Signer,
            desired.CommonName,
            desired.Names,
            Lifetime.ForLeaf(view.Spec, desired.Side),
            view.ObservedAt
        );
        return CertificateSecret.ForLeaf(view.Cluster, desired.Secret, pem, key, issue.Bundle, view.ObservedAt);
    }

    public static V1Secret BuildDataStore(ClusterView view, IssueDataStoreSecret issue)
    {
        var validity = Lifetime.ForLeaf(view.Spec, TlsSide.Client);
        var (pem, key) = CertificateSigner.CreateLeaf(
            issue.Signer,
            DataStoreSecret.User,
            [],
            validity,
            view.ObservedAt
        );
        return DataStoreSecret.Build(view.Cluster, issue.Bundle, ToSec1(issue.Signer.KeyPem!), new(pem, ToSec1(key)));
    }

    static string ToSec1(string keyPem)
    {
        using var key = ECDsa.Create();
        key.ImportFromPem(keyPem);
        return key.ExportECPrivateKeyPem() + "\n";
    }
}
