using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>
/// Computes the CertificatesReady condition, which is True if every certificate exists and is valid, and the operator's
/// handshakes with the members succeed. The reason reports any change in progress.
/// </summary>
static class CertificatesReadyCondition
{
    public static ConditionValue Evaluate(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Tls.SecretsError is { } rejected)
            return ConditionValue.Unknown(TlsReasons.SecretsUnreadable, rejected);
        foreach (var side in TlsSides.All)
        {
            if (CertificateRules.FindProblem(diagnosis, side) is { } problem)
                return ConditionValue.False(problem.Reason, problem.Message);
        }

        foreach (var desired in TlsSides.All.SelectMany(side => DesiredCertificate.IssuedByOperator(diagnosis, side)))
        {
            if (CertificateSecret.Leaf(view.Secret(desired.Secret)) is not { } leaf)
                return ConditionValue.False(
                    TlsReasons.CertificatePending,
                    $"certificate {desired.Secret} is being issued"
                );
            if (leaf.NotAfter <= view.ObservedAt)
                return ConditionValue.False(
                    TlsReasons.CertificateExpired,
                    $"certificate {desired.Secret} expired at {leaf.NotAfter:u}"
                );
        }

        foreach (var secret in view.Tls.LinkSecrets)
        {
            if (CertificateSecret.Leaf(secret) is { } leaf && leaf.NotAfter <= view.ObservedAt)
                return ConditionValue.False(
                    TlsReasons.CertificateExpired,
                    $"the certificate in Secret {secret.Metadata.Name}, which the members use for replication, expired"
                        + $" at {leaf.NotAfter:u}; replace it with a current client certificate of the other cluster"
                );
        }

        if (TrustReport.DescribeRemainingTrust(diagnosis) is { } remaining)
            return ConditionValue.False(TlsReasons.CAStillTrusted, remaining);
        if (HandshakeFailure.Describe(diagnosis) is { } failure)
            return ConditionValue.False(TlsReasons.HandshakeFailed, failure);
        foreach (var side in TlsSides.All)
        {
            if (view.Status.Rotation(side) is { Phase: RotationStatus.WaitingForClients } waiting)
                return ConditionValue.True(
                    TlsReasons.CARotationPending,
                    ClientOverlap.DescribeMembersWithoutOldCA(diagnosis) + ClientOverlap.Instructions(view, waiting)
                );
            if (view.Status.Rotation(side) is { } rotation)
                return ConditionValue.True(
                    TlsReasons.CARotating,
                    $"the {side.ToName()} CA is being rotated ({rotation.Phase}): {rotation.Reason}"
                );
            if (
                diagnosis.Members.FirstOrDefault(member =>
                    member.Ready && !CertificateReport.IsLoaded(view, member.Name, side)
                ) is
                { } loading
            )
                return ConditionValue.True(
                    TlsReasons.CertificateNotLoaded,
                    $"{loading.Name} has not loaded its current {side.ToName()} certificate"
                );
        }

        if (HandshakeFailure.FindSilent(diagnosis) is { } silent)
            return ConditionValue.Unknown(
                TlsReasons.HandshakePending,
                $"the certificates in the Secrets are valid, but {silent} does not respond to a TLS handshake; check"
                    + " its node and the NetworkPolicies between the operator and the member"
            );
        var omitted = diagnosis.Members.Select(member => CertificateNames.DescribeOmittedName(view, member.Name));
        if (omitted.OfType<string>().FirstOrDefault() is { } name)
            return ConditionValue.True(TlsReasons.CertificateNameDenied, name);
        return ConditionValue.True(
            TlsReasons.CertificatesIssued,
            diagnosis.Members.FirstOrDefault(member => member is { Report: null, AccessError: null }) is { } down
                ? $"the certificates in the Secrets are valid; the operator has no connection to {down.Name}"
                : "all certificates are valid"
        );
    }
}
