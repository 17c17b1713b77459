using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

public sealed record TlsStatus
{
    [Doc("The next certificate or CA to be renewed.")]
    public CertificateStatus? NextRenewal { get; init; }

    [Doc(
        "Fingerprints of the certificates that the members have presented. The operator uses them to avoid repeating"
            + " TLS handshakes."
    )]
    public string? Loaded { get; init; }

    [JsonPropertyName("clientCARotation")]
    [Doc("Status of the client CA rotation, if one is in progress.")]
    public RotationStatus? ClientRotation { get; init; }

    [JsonPropertyName("peerCARotation")]
    [Doc("Status of the peer CA rotation, if one is in progress.")]
    public RotationStatus? PeerRotation { get; init; }

    [JsonPropertyName("trustedCAs")]
    [Doc("The CAs in the members' trust bundles. Omitted while each port trusts only its self-signed CA.")]
    public IReadOnlyList<TrustedCAStatus>? TrustedCAs { get; init; }
}

public sealed record TrustedCAStatus
{
    [Doc("The port on which the CA is trusted: client or peer.")]
    public required string Port { get; init; }

    [JsonPropertyName("keyID")]
    [Doc("Key ID of the CA. To remove a compromised CA, add this value to spec.tls.distrustedCAs.")]
    public required string KeyId { get; init; }

    [Doc("Subject of the CA certificate.")]
    public required string Subject { get; init; }

    [Doc("Time at which the CA certificate expires.")]
    public required DateTime NotAfter { get; init; }

    [Doc(
        "Set for an intermediate CA in spec.tls.distrustedCAs whose certificates are still accepted: the key ID of the"
            + " trusted CA that signed it."
    )]
    public string? TrustedThrough { get; init; }
}

/// <summary>The progress of a CA rotation. See <see cref="CARotation"/>.</summary>
public sealed record RotationStatus
{
    public const string Announcing = "Announcing",
        WaitingForClients = "WaitingForClients",
        Reissuing = "Reissuing",
        Retiring = "Retiring";

    [Doc(
        "Announcing (members start to trust the new CA), WaitingForClients (clients can use either CA), Reissuing"
            + " (members get certificates from the new CA) or Retiring (the old CA is removed)."
    )]
    public required string Phase { get; init; }

    [Doc(
        "Key ID of the old CA. To confirm the rotation, set the storecluster.io/confirm-ca-rotation annotation to this"
            + " value."
    )]
    public required string Replaces { get; init; }

    [Doc("Explains why the CA is being rotated.")]
    public string? Reason { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("Time at which the rotation started.")]
    public DateTime? StartedAt { get; init; }

    [JsonPropertyName("overlapEndTime")]
    [Doc("Time at which the rotation continues without confirmation. Set in the WaitingForClients phase.")]
    public DateTime? OverlapEndsAt { get; init; }
}

public sealed record CertificateStatus
{
    [JsonPropertyName("secretName")]
    [Doc("Name of the Secret that contains the certificate.")]
    public required string Name { get; init; }

    [Doc("Time at which the certificate expires.")]
    public required DateTime NotAfter { get; init; }

    [JsonPropertyName("renewalTime")]
    [Doc("Time at which the certificate is due for renewal, which is after two thirds of its lifetime.")]
    public required DateTime RenewAt { get; init; }
}
