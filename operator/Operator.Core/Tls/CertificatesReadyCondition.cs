using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>True when every certificate exists and is valid. The reason reports what is in progress.</summary>
static class CertificatesReadyCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Tls.SecretsError is { } refused)
            return ConditionValue.Unknown(TlsReasons.SecretsUnreadable, refused);
        foreach (var side in TlsSides.All)
        {
            if (CertificateRules.Flaw(diagnosis, side) is { } wrong)
                return ConditionValue.False(wrong.Reason, wrong.Message);
        }

        foreach (var wanted in TlsSides.All.SelectMany(side => DesiredCertificate.Of(diagnosis, side)))
        {
            if (CertificateSecret.Leaf(view.Secret(wanted.Secret)) is not { } leaf)
                return ConditionValue.False(
                    TlsReasons.CertificatePending,
                    $"certificate {wanted.Secret} is being issued"
                );
            if (leaf.NotAfter <= view.ObservedAt)
                return ConditionValue.False(
                    TlsReasons.CertificateExpired,
                    $"certificate {wanted.Secret} expired at {leaf.NotAfter:u}"
                );
        }

        foreach (var side in TlsSides.All)
        {
            if (view.Status.Rotation(side) is { Phase: RotationStatus.WaitingForClients } waiting)
                return ConditionValue.True(TlsReasons.CARotationPending, ClientOverlap.Instructions(view, waiting));
            if (view.Status.Rotation(side) is { } rotation)
                return ConditionValue.True(
                    TlsReasons.CARotating,
                    $"the {side.Word()} CA is being rotated ({rotation.Phase}): {rotation.Reason}"
                );
            if (
                diagnosis.Members.FirstOrDefault(member =>
                    member.Ready && !CertificateReport.Loaded(view, member.Name, side)
                ) is
                { } loading
            )
                return ConditionValue.True(
                    TlsReasons.CertificateNotLoaded,
                    $"{loading.Name} has not loaded its current {side.Word()} certificate"
                );
        }

        var leftOut = diagnosis.Members.Select(member => CertificateNames.LeftOut(view, member.Name));
        if (leftOut.OfType<string>().FirstOrDefault() is { } name)
            return ConditionValue.True(TlsReasons.CertificateNameDenied, name);
        return ConditionValue.True(TlsReasons.CertificatesIssued, "all certificates are valid");
    }
}
