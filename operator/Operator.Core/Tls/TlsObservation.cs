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

    /// <summary>The error from reading the Secrets, or <c>null</c> if the read succeeded.</summary>
    public string? SecretsError { get; init; }

    /// <summary>
    /// The results of the handshakes that the operator performed (see <see cref="HandshakeRequest"/>).
    /// </summary>
    public IReadOnlyDictionary<(MemberName Member, TlsSide Side), Handshake> Handshakes { get; init; } =
        new Dictionary<(MemberName, TlsSide), Handshake>();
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
            view.Spec.Issuer(side).Provided is { } refs
                ? view.Tls.ExternalSecrets.GetValueOrDefault(refs.Member.Name)
                : view.Issued(side, SecretNames.Member(member, side));

        /// <summary>
        /// The Secret with the certificate that the operator presents to members, or <c>null</c> if it does not exist.
        /// </summary>
        public V1Secret? OperatorCertificate =>
            view.Spec.Issuer(TlsSide.Client).Provided is { } refs
                ? view.Tls.ExternalSecrets.GetValueOrDefault(ProvidedCertificates.OperatorSecretName(refs))
                : view.Issued(TlsSide.Client, SecretNames.Operator(view.Name));

        /// <summary>
        /// Returns the Secret of a certificate that the operator or cert-manager issued, or <c>null</c> if it does not
        /// exist.
        /// </summary>
        public V1Secret? Issued(TlsSide side, string name) =>
            view.Spec.Issuer(side) is { CertManager: not null }
                ? view.Tls.ExternalSecrets.GetValueOrDefault(name)
                : view.Secret(name);
    }
}
