using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Starts the replacement of an authority, or takes it to its next phase.</summary>
public sealed record Rotate(TlsSide Side, RotationStatus Rotation)
    : Step.Journal($"rotating the {Side.Word()} CA ({Rotation.Phase}): {Rotation.Reason}")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Tls = (status.Tls ?? new()).With(Side, Rotation),
        };
}

public sealed record FinishRotation(TlsSide Side) : Step.Journal($"the {Side.Word()} CA was rotated")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Tls = status.Tls?.With(Side, rotation: null),
        };
}

/// <summary>Makes a new authority, with a new key.</summary>
/// <param name="Beside">The one that it is to replace; null when it is the first.</param>
/// <param name="Version">Of the Secret that holds it; null when there is none yet.</param>
public sealed record CreateCA(TlsSide Side, CertificateAuthority? Beside, string? Version)
    : Step.CertificateChange($"creating a {Side.Word()} CA");

/// <summary>Makes a key and signs a certificate for it.</summary>
public sealed record IssueCertificate(DesiredCertificate Wanted, Certificate Signer, string Bundle, string Why)
    : Step.CertificateChange($"signing certificate {Wanted.Secret}: {Why}")
{
    public bool IsRenewal { get; init; }

    public override string ToString() => $"IssueCertificate {Wanted.Secret}: {Why}";
}

/// <summary>Has a pod's kubelet bring what its Secrets hold now: see <see cref="CertificateDelivery"/>.</summary>
/// <param name="Contents">Their fingerprint, which goes to the pod as an annotation.</param>
public sealed record RefreshPod(string Pod, string Uid, string Contents)
    : Step.CertificateChange($"bringing new certificates to {Pod}");

public sealed record DeleteSecret(string Secret, string Uid) : Step.CertificateChange($"deleting Secret {Secret}");

/// <summary>One that cert-manager keeps up, of a member that is gone.</summary>
public sealed record DeleteManagedCertificate(string Certificate, string Uid)
    : Step.CertificateChange($"deleting Certificate {Certificate}");
