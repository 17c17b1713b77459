namespace Operator.Core;

public abstract partial record Step
{
    /// <summary>A change of certificates, or of who has them.</summary>
    public abstract record CertificateChange : Step
    {
        private protected CertificateChange() { }
    }

    /// <summary>Starts the replacement of an authority, or takes it to its next phase.</summary>
    public sealed record Rotate(TlsSide Side, RotationStatus Rotation) : Journal
    {
        public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
            status with
            {
                Tls = (status.Tls ?? new()).With(Side, Rotation),
            };
    }

    public sealed record FinishRotation(TlsSide Side) : Journal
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
    public sealed record CreateCA(TlsSide Side, CertificateAuthority? Beside, string? Version) : CertificateChange;

    /// <summary>Makes a key and signs a certificate for it.</summary>
    public sealed record IssueCertificate(DesiredCertificate Wanted, Certificate Signer, string Bundle, string Why)
        : CertificateChange
    {
        public bool IsRenewal { get; init; }

        public override string ToString() => $"IssueCertificate {Wanted.Secret}: {Why}";
    }

    /// <summary>Has a pod's kubelet bring what its Secrets hold now: see <see cref="CertificateDelivery"/>.</summary>
    /// <param name="Contents">Their fingerprint, which goes to the pod as an annotation.</param>
    public sealed record RefreshPod(string Pod, string Uid, string Contents) : CertificateChange;

    /// <summary>See <see cref="SecretRetention"/>.</summary>
    public sealed record OwnSecret(string Secret, string Uid, bool Owned) : CertificateChange;

    public sealed record DeleteSecret(string Secret, string Uid) : CertificateChange;

    /// <summary>One that cert-manager keeps up, of a member that is gone.</summary>
    public sealed record DeleteManagedCertificate(string Certificate, string Uid) : CertificateChange;
}
