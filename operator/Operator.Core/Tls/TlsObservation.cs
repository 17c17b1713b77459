using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>
/// The observed state of externally issued certificates, and of the certificates that members present.
/// </summary>
public sealed record TlsObservation : Observation.OfTls
{
    /// <summary>
    /// The cert-manager Certificates that have the cluster's label. They are read only if cert-manager is an issuer.
    /// </summary>
    public IReadOnlyList<ManagedCertificate> Certificates { get; init; } = [];

    /// <summary>
    /// The reason and message of the error from reading the Certificates, or <c>null</c> if no error occurred. The
    /// reason is CertManagerMissing, CertManagerForbidden or CertManagerUnreadable.
    /// </summary>
    public (Reason Reason, string Message)? CertificatesError { get; init; }

    /// <summary>The existing Secrets that users or cert-manager maintain, keyed by name.</summary>
    public IReadOnlyDictionary<string, V1Secret> ExternalSecrets { get; init; } = new Dictionary<string, V1Secret>();

    /// <summary>The trust bundles that the spec references.</summary>
    public IReadOnlyDictionary<TlsSide, TrustBundle> TrustBundles { get; init; } =
        new Dictionary<TlsSide, TrustBundle>();

    /// <summary>
    /// The Secrets with which the members connect to other sites or to etcd. Only the user can renew them.
    /// </summary>
    public IReadOnlyList<V1Secret> LinkSecrets { get; init; } = [];

    /// <summary>The error from reading the Secrets, or <c>null</c> if the read succeeded.</summary>
    public string? SecretsError { get; init; }

    /// <summary>
    /// The results of the handshakes that the operator performed (see <see cref="HandshakeRequest"/>).
    /// </summary>
    public IReadOnlyDictionary<(MemberName Member, TlsSide Side), Handshake> Handshakes { get; init; } =
        new Dictionary<(MemberName, TlsSide), Handshake>();

    /// <summary>The results of the handshakes with backup agents (see <see cref="AgentTrust"/>).</summary>
    public IReadOnlyDictionary<MemberName, Handshake> AgentHandshakes { get; init; } =
        new Dictionary<MemberName, Handshake>();
}

public static class TlsView
{
    extension(ClusterView view)
    {
        public TlsObservation Tls =>
            view.Observations.Tls switch
            {
                TlsObservation observed => observed,
                null => new(),
            };

        /// <summary>
        /// Returns the Secret with the certificate that a member presents on its client or peer port, or <c>null</c> if
        /// the Secret does not exist.
        /// </summary>
        public V1Secret? MemberCertificate(MemberName member, TlsSide side) =>
            view.InUse(side, SecretNames.Member(member, side));

        /// <summary>Returns the Secret of any member that has a pod, or <c>null</c> if there is none.</summary>
        public V1Secret? AnyMemberCertificate(TlsSide side) =>
            view
                .Pods.Select(pod => MemberName.FromPodName(view.Name, pod.Metadata.Name))
                .OfType<MemberName>()
                .Where(member => !view.IsRetired(member))
                .Select(member => view.MemberCertificate(member, side))
                .FirstOrDefault(secret => secret is not null);

        /// <summary>
        /// The Secret with the certificate that the operator presents to members, or <c>null</c> if it does not exist.
        /// </summary>
        public V1Secret? OperatorCertificate =>
            view.InUse(TlsSide.Client, SecretNames.Operator(view.Name))
            ?? view.Provided(ProvidedCertificates.OperatorSecretName);

        /// <summary>
        /// The CAs that the operator trusts on the client port. They come from two Secrets, so that the operator can
        /// still connect while one of them is outdated.
        /// </summary>
        public string OperatorTrust
        {
            get
            {
                var members = view.Spec.Issuer(TlsSide.Client).IsSelfSigned
                    ? CertificateAuthority.Read(view.Secret(SecretNames.CA(view.Name, TlsSide.Client)))?.Bundle
                    : TrustedCA.Join(
                        TrustedCA.In(
                            view.AnyMemberCertificate(TlsSide.Client) ?? view.Provided(refs => refs.Member.Name)
                        )
                    );
                return $"{OwnedSecret.Text(view.OperatorCertificate, CertificateSecret.CAEntry)}\n{members}";
            }
        }

        /// <summary>Returns the CAs that the user has added.</summary>
        public TrustBundle TrustBundle(TlsSide side) =>
            view.Tls.TrustBundles.GetValueOrDefault(side) ?? Core.Tls.TrustBundle.None;

        public bool IsDistrusted(string keyId) => view.Spec.Tls.DistrustedCAs?.Contains(keyId) == true;

        /// <summary>
        /// Returns one of the <see cref="CertificateCopies"/>. A Secret that a self-signed issuer left is not a copy.
        /// </summary>
        public V1Secret? Copy(string name) =>
            view.Secret(name) is { } secret && secret.GetAnnotation(Annotations.CopyOf) is not null ? secret : null;

        /// <summary>Returns the named Secret, which is not a copy if the user or cert-manager wrote it.</summary>
        V1Secret? InUse(TlsSide side, string name) =>
            view.Spec.Issuer(side).IsSelfSigned
                ? view.Secret(name)
                : view.Copy(name) ?? view.Tls.ExternalSecrets.GetValueOrDefault(name);

        V1Secret? Provided(Func<ProvidedCertificatesSpec, string> name) =>
            view.Spec.Issuer(TlsSide.Client).Provided is { } refs
                ? view.Tls.ExternalSecrets.GetValueOrDefault(name(refs))
                : null;
    }
}
