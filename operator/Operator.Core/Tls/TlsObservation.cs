using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Certificates that others issue, and what members present.</summary>
public sealed record TlsObservation
{
    /// <summary>cert-manager's Certificates with the cluster's label; read only where it signs.</summary>
    public IReadOnlyList<ManagedCertificate> Certificates { get; init; } = [];

    /// <summary>Why they could not be read: CertManagerMissing, CertManagerForbidden or CertManagerUnreadable, and a
    /// sentence; null when they were.</summary>
    public (Reason Reason, string Message)? CertificatesError { get; init; }

    /// <summary>The Secrets that somebody else keeps, people or cert-manager, as far as they exist.</summary>
    public IReadOnlyDictionary<string, V1Secret> ExternalSecrets { get; init; } = new Dictionary<string, V1Secret>();

    /// <summary>Why they could not be read; null when they were.</summary>
    public string? SecretsError { get; init; }

    /// <summary>Those that were wanted (<see cref="HandshakeRequest"/>) and came about.</summary>
    public IReadOnlyDictionary<(MemberName Member, TlsSide Side), Handshake> Handshakes { get; init; } =
        new Dictionary<(MemberName, TlsSide), Handshake>();
}

public static class TlsView
{
    extension(ClusterView view)
    {
        public TlsObservation Tls => view.Observed<TlsObservation>() ?? new();

        /// <summary>The Secret that a member shows on a side; null when it is not there.</summary>
        public V1Secret? Shown(MemberName member, TlsSide side) =>
            view.Spec.Issuer(side).Provided is { } refs
                ? view.Tls.ExternalSecrets.GetValueOrDefault(refs.Member.Name)
                : view.Issued(side, SecretNames.Member(member, side));

        /// <summary>The Secret that the operator shows to members; null when it is not there.</summary>
        public V1Secret? ShownByOperator =>
            view.Spec.Issuer(TlsSide.Client).Provided is { } refs
                ? view.Tls.ExternalSecrets.GetValueOrDefault(ProvidedCertificates.OfOperator(refs))
                : view.Issued(TlsSide.Client, SecretNames.Operator(view.Name));

        /// <summary>The Secret of a certificate that the operator signed, or had cert-manager sign; null when it is not
        /// there.</summary>
        public V1Secret? Issued(TlsSide side, string name) =>
            view.Spec.Issuer(side) is { CertManager: not null }
                ? view.Tls.ExternalSecrets.GetValueOrDefault(name)
                : view.Secret(name);
    }
}
