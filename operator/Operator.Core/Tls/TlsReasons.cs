using Operator.Api;

namespace Operator.Core.Tls;

public static class TlsReasons
{
    [ReasonInfo(ReasonClass.Settled)]
    public static readonly Reason CertificatesIssued = Reason.Named();

    [ReasonInfo(ReasonClass.InProgress)]
    public static readonly Reason CANotTrustedYet = Reason.Named(),
        CARotating = Reason.Named(),
        CertificateNotLoaded = Reason.Named(),
        HandshakePending = Reason.Named();

    [ReasonInfo(ReasonClass.InProgress, Troubleshooting.Security, GraceSeconds = 300)]
    public static readonly Reason CertificatePending = Reason.Named();

    [ReasonInfo(ReasonClass.Waiting)]
    public static readonly Reason CARotationPending = Reason.Named();

    [ReasonInfo(ReasonClass.Recovering)]
    public static readonly Reason CAAmbiguous = Reason.Named();

    [ReasonInfo(ReasonClass.Recovering, Troubleshooting.Security, GraceSeconds = 300)]
    public static readonly Reason HandshakeFailed = Reason.Named();

    [ReasonInfo(ReasonClass.NeedsAction, Troubleshooting.Security)]
    public static readonly Reason CAStillTrusted = Reason.Named(),
        CertificateExpired = Reason.Named(),
        CertificateNameDenied = Reason.Named(),
        CertificateUntrusted = Reason.Named(),
        CertManagerForbidden = Reason.Named(),
        CertManagerMissing = Reason.Named(),
        CertManagerUnreadable = Reason.Named(),
        SecretDeleting = Reason.Named(),
        SecretsUnreadable = Reason.Named();
}
