using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Starts a CA rotation or advances it to the next phase.</summary>
public sealed record Rotate(TlsSide Side, RotationStatus Rotation)
    : Step.Journal($"rotating the {Side.ToName()} CA ({Rotation.Phase}): {Rotation.Reason}")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Tls = (status.Tls ?? new()).With(Side, Rotation),
        };
}

public sealed record FinishRotation(TlsSide Side) : Step.Journal($"the {Side.ToName()} CA was rotated")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Tls = status.Tls?.With(Side, rotation: null),
        };
}

/// <summary>Creates a CA with a new private key.</summary>
/// <param name="Existing">The CA that the new one will replace, or <c>null</c> for the initial CA.</param>
/// <param name="Version">
/// The resource version of the CA's Secret, or <c>null</c> if the Secret does not exist yet.
/// </param>
public sealed record CreateCA(TlsSide Side, CertificateAuthority? Existing, string? Version)
    : Step.CertificateChange($"creating a {Side.ToName()} CA");

/// <summary>Generates a private key and issues a certificate for it.</summary>
public sealed record IssueCertificate(DesiredCertificate Desired, Certificate Signer, string Bundle, string Cause)
    : Step.CertificateChange($"issuing certificate {Desired.Secret}: {Cause}")
{
    public bool IsRenewal { get; init; }

    public override string ToString() => $"IssueCertificate {Desired.Secret}: {Cause}";
}

/// <summary>Triggers the kubelet to refresh a pod's mounted Secrets. See <see cref="CertificateDelivery"/>.</summary>
/// <param name="Contents">The fingerprint of the Secrets, which is set as a pod annotation.</param>
public sealed record RefreshPod(string Pod, string Uid, string Contents)
    : Step.CertificateChange($"refreshing the certificates of pod {Pod}");

/// <summary>Makes the operator the owner of a Secret that cert-manager no longer maintains.</summary>
/// <param name="Metadata">The name of the Secret, and the labels, annotations and owners to set.</param>
public sealed record TakeOverSecret(string Uid, V1ObjectMeta Metadata)
    : Step.CertificateChange($"taking over Secret {Metadata.Name}")
{
    public override string ToString() => $"TakeOverSecret {Metadata.Name}";
}

public sealed record DeleteSecret(string Secret, string Uid) : Step.CertificateChange($"deleting Secret {Secret}");

/// <summary>Deletes the cert-manager Certificate of a removed member.</summary>
public sealed record DeleteManagedCertificate(string Certificate, string Uid)
    : Step.CertificateChange($"deleting Certificate {Certificate}");
