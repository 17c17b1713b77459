using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>A certificate with the trusted CA at which its chain ends.</summary>
sealed record AnchoredCertificate(Certificate Leaf, TrustedCA CA)
{
    public DateTime ExpiresAt => Leaf.NotAfter < CA.NotAfter ? Leaf.NotAfter : CA.NotAfter;
}

/// <summary>One of the <see cref="CertificateCopies"/>.</summary>
/// <param name="Source">The name of the Secret that the user or cert-manager maintains.</param>
sealed record CertificateCopy(string Secret, string Source, MemberName? Member)
{
    /// <summary>The certificate that is in use, or <c>null</c> if it is missing or no longer valid.</summary>
    public AnchoredCertificate? Current { get; init; }

    /// <summary>The certificate in the source, or <c>null</c> if it is missing or invalid.</summary>
    public AnchoredCertificate? Offered { get; init; }

    /// <summary>
    /// The CA that <see cref="Offered"/> replaces, or <c>null</c> if the certificate can be copied without a rotation.
    /// </summary>
    public TrustedCA? Replaces { get; init; }
}
