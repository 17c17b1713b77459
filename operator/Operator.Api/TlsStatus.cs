using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

public sealed record TlsStatus
{
    [Doc("The certificate or CA that has to be renewed next.")]
    public CertificateStatus? NextRenewal { get; init; }

    [Doc("Fingerprints of the certificates that members have presented. It saves the operator further handshakes.")]
    public string? Loaded { get; init; }

    [JsonPropertyName("clientCARotation")]
    [Doc("The rotation of the client CA, while one is in progress.")]
    public RotationStatus? ClientRotation { get; init; }

    [JsonPropertyName("peerCARotation")]
    [Doc("The rotation of the peer CA, while one is in progress.")]
    public RotationStatus? PeerRotation { get; init; }
}

/// <summary>See <see cref="CARotation"/>.</summary>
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

    [Doc("Key ID of the old CA. Confirm the rotation with this value in storecluster.io/confirm-ca-rotation.")]
    public required string Replaces { get; init; }

    [Doc("Why the CA is rotated.")]
    public string? Reason { get; init; }

    [JsonPropertyName("startTime")]
    [Doc("When the rotation started.")]
    public DateTime? StartedAt { get; init; }

    [JsonPropertyName("overlapEndTime")]
    [Doc("In WaitingForClients: when the rotation continues without confirmation.")]
    public DateTime? OverlapEndsAt { get; init; }
}

public sealed record CertificateStatus
{
    [JsonPropertyName("secretName")]
    [Doc("The Secret that contains it.")]
    public required string Name { get; init; }

    [Doc("When it expires.")]
    public required DateTime NotAfter { get; init; }

    [JsonPropertyName("renewalTime")]
    [Doc("When it is due for renewal: after two thirds of its lifetime.")]
    public required DateTime RenewAt { get; init; }
}
