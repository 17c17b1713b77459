namespace Operator.Core;

/// <summary>True when every certificate is there and holds; the message says what is under way. Null without TLS: then
/// there is nothing to say.</summary>
static class CertificatesReadyCondition
{
    public static ConditionValue? Judge(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (!view.Spec.WithTls().Any())
            return null;
        if (view.SecretsRefused is { } refused)
            return new ConditionValue("Unknown", Reason.SecretsUnreadable, refused);
        foreach (var side in view.Spec.WithTls())
        {
            if (CertificateRules.Flaw(diagnosis, side) is { } wrong)
                return new ConditionValue("False", wrong.Reason, wrong.Message);
        }

        foreach (var wanted in view.Spec.WithTls().SelectMany(side => WantedCertificate.Of(diagnosis, side)))
        {
            if (
                Certificate.Read(
                    view.Secret(wanted.Secret),
                    CertificateSecret.CertificateEntry,
                    CertificateSecret.KeyEntry
                )
                is not { } leaf
            )
                return new ConditionValue(
                    "False",
                    Reason.CertificatePending,
                    $"certificate {wanted.Secret} is being signed"
                );
            if (leaf.NotAfter <= view.ObservedAt)
                return new ConditionValue(
                    "False",
                    Reason.CertificateExpired,
                    $"certificate {wanted.Secret} expired at {leaf.NotAfter:u}"
                );
        }

        foreach (var side in view.Spec.WithTls())
        {
            if (view.Status.Tls?.Of(side)?.Rotation is { } rotation)
                return new ConditionValue(
                    "True",
                    Reason.CARotating,
                    $"the {side.Word()} authority is being replaced ({rotation.Phase}): {rotation.Reason}"
                );
            if (
                diagnosis.Members.FirstOrDefault(member =>
                    member.Ready && !CertificateReport.Loaded(view, member.Name, side)
                ) is
                { } loading
            )
                return new ConditionValue(
                    "True",
                    Reason.CertificateNotLoaded,
                    $"{loading.Name} has yet to show its {side.Word()} certificate"
                );
        }

        var leftOut = diagnosis.Members.Select(member => CertificateNames.LeftOut(view, member.Name));
        if (leftOut.OfType<string>().FirstOrDefault() is { } name)
            return new ConditionValue("True", Reason.CertificateNameDenied, name);
        return new ConditionValue(
            "True",
            Reason.CertificatesIssued,
            diagnosis.Members.Any(member => member.Ready)
                ? "every certificate is there, and each member that serves shows its own"
                : "every certificate is there; no member serves yet, so none was seen to show its own"
        );
    }
}
